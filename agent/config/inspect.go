package config

import (
	"cmp"
	"time"

	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Inspect opens an agent's file for [configfile.File.Settings], with overrides from the environment and
// defaults. It reads no other file.
func Inspect(path string, specs map[string]connectors.Spec) (*configfile.File, error) {
	var in agentFile
	r, err := open(path, &in)
	if err != nil {
		return nil, err
	}
	for _, name := range lists.SortedKeys(in.Connections) {
		c := in.Connections[name]
		c.Options = r.applyOptionsEnv(yamlfile.Join("/connections", name), specs[c.Connector])
		c.Poll, c.Timeout = cmp.Or(c.Poll, spec.DefaultPoll), cmp.Or(c.Timeout, connectors.DefaultTimeout)
		c.IdlePoll, c.Concurrency = cmp.Or(c.IdlePoll, spec.IdlePollFactor*c.Poll), cmp.Or(c.Concurrency, spec.DefaultConcurrency)
		c.Sweep, c.AmbiguousWait = cmp.Or(c.Sweep, spec.DefaultSweep), cmp.Or(c.AmbiguousWait, spec.DefaultAmbiguousWait)
		in.Connections[name] = c
	}
	in.Console.SetDefaults()
	in.Admin = cmp.Or(in.Admin, configfile.AdminSocket(in.Dir))
	in.JournalDays = cmp.Or(in.JournalDays, int(spec.DefaultJournalRetention/(24*time.Hour)))
	in.JournalBytes = cmp.Or(in.JournalBytes, spec.DefaultJournalBytes)
	in.SpoolBytes = cmp.Or(in.SpoolBytes, spec.DefaultSpoolBytes)
	return r.File, nil
}
