package config

import (
	"cmp"
	"os"
	"time"

	"github.com/entente-sync/entente/agent/run/failover"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/auth"
	"github.com/entente-sync/entente/proto/wire"
)

type failoverFile struct {
	Enabled bool          `yaml:"enabled" doc:"sync only while this copy holds the agent's lock at the hub; set it in every copy"`
	Timeout time.Duration `yaml:"timeout" doc:"how long the active copy may be silent before a standby takes over, from 1s to 10m and the same in every copy; default 15s"`
	Copy    string        `yaml:"copy" doc:"name of this copy in the status and the log; default the host name"`
	Alone   bool          `yaml:"alone" doc:"no standby runs at present, so keep working while the hub is unreachable; a change needs no restart"`
}

// load returns nil if failover is off.
func (in failoverFile) load(r *reader) *failover.Config {
	host, _ := os.Hostname() // the name is only displayed
	c := &failover.Config{Copy: cmp.Or(in.Copy, host, "unnamed"), Timeout: cmp.Or(in.Timeout, failover.DefaultTimeout)}
	if c.Timeout < wire.MinLockTimeout || c.Timeout > wire.MaxLockTimeout {
		r.FailValue("/failover/timeout", "", "is %s, want %s to %s", c.Timeout, wire.MinLockTimeout, wire.MaxLockTimeout)
	}
	if len(c.Copy) > wire.MaxCopyNameBytes {
		r.FailValue("/failover/copy", "", "has %d bytes, want at most %d", len(c.Copy), wire.MaxCopyNameBytes)
	}
	if !in.Enabled {
		return nil
	}
	return c
}

// loginID returns agent.Connection.LoginID.
func loginID(env connectors.Env) func() string {
	if env.Auth.Method != connectors.AuthAuthorizationCode {
		return nil
	}
	return func() string { return auth.LoginID(env) }
}
