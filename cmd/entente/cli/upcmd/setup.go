package upcmd

import (
	"context"
	"fmt"
	"os"
	"time"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/run/datadir"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/hubcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/daemon"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/cluster"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// hubFormat is the hub's file. Its arguments are the hub's address and the public key of the backups.
const hubFormat = `# Written by entente up. To list every key with its value, run: entente config show -f ` + hubFile + `
apiVersion: entente/v1
kind: Hub
dir: data
listen: {agents: %[1]q}
cluster:
  ca: ca
  name: n1
  nodes:
    n1: {agents: %[1]q}
# Smaller than the defaults, so that a machine with 1 GB of free disk space is enough.
storage: {segment_bytes: 8388608, checkpoint_bytes: 16777216, trailing_log_bytes: 8388608, ballast_bytes: 33554432, reserve_bytes: 268435456}
backup:
  to: ../` + backupsDir + `
  every: 1h
  keep: {count: 6}
  recipients: [%[2]s]    # the recovery file has the private key
`

// containerConsole ends the agent's file in a container, whose own loopback interface no browser can reach.
const containerConsole = `
# The container engine is the proxy. It must publish this port only on the host's loopback interface.
console: {listen: ":7490", url: "http://127.0.0.1:7490", behind_proxy: true}
`

const recoveryFormat = cmdutil.RecoveryFileHeader + `
# Keep it away from the machine that runs Entente. With it and the backups, anybody can read your data and credentials.
# To restore: entente restore BACKUPS --recovery-key-file THIS-FILE

# The agent's keys.
%s

# The key that opens the backups.
%s
`

const rootKeyFormat = `
# The hub's root key. If the machine is stolen, run: entente hub cert revoke --dir hub/ca --root-key-file THIS-FILE
%s
`

// enrollment is what remains of a setup once the hub runs.
type enrollment struct {
	// recovery has the keys of a restored agent, and is nil for a new one.
	recovery *credentials.Recovery
	// These two go into the recovery file of a new setup. rootKey is empty without a hub.
	rootKey   string
	backupKey *age.X25519Identity
}

// prepare writes the files of a new or restored setup. It returns nil unless the agent has yet to join its own hub.
func (u *up) prepare(c *cobra.Command) (*enrollment, error) {
	if u.restoreFrom != "" {
		return u.restore(c)
	}
	if u.isUnfinished() {
		if u.has(restoreFile) {
			return nil, render.Usagef("a restore into this directory is not finished; run entente restore again, " +
				"or choose a new directory with --dir")
		}
		if err := u.discardSetup(); err != nil {
			return nil, err
		}
	} else if err := u.checkDirectory(); err != nil {
		return nil, err
	}
	if u.has(cmdutil.AgentFile) {
		return nil, u.checkSite(c)
	}
	if err := u.checkNewSite(c); err != nil {
		return nil, err
	}
	if u.has(backupsDir + "/" + settingsFile) {
		return nil, render.Usagef("%s has the backups of an earlier setup, which a new one would overwrite; restore them with entente restore, or move them away",
			u.path(backupsDir))
	}
	if err := atomicfile.WriteFile(u.path(unfinishedFile), nil); err != nil {
		return nil, err
	}
	switch {
	case u.tokenFile != "":
		return nil, u.joinWithTokenFile(c)
	case u.code.Token != nil:
		return nil, daemon.ExplainJoin(u.joinOtherHub(c.Context(), *u.code.Token), *u.code.Token)
	}
	return u.create()
}

// isUnfinished reports whether a setup or a restore has stopped halfway. Other commands may have finished it.
func (u *up) isUnfinished() bool { return u.has(unfinishedFile) && !datadir.HasStore(u.path(dataDir)) }

// discardSetup removes the files of an unfinished setup. For another attempt with a code or a token, it keeps the key
// that was made for it, because the hub may have accepted that key without the answer having arrived.
func (u *up) discardSetup() error {
	names := []string{cmdutil.AgentFile, recipientFile, hubDir}
	if u.code.Token == nil && u.tokenFile == "" || credentials.Exist(u.path(dataDir)) {
		names = append(names, dataDir)
	}
	return u.remove(names...)
}

// remove deletes files and directories, which need not exist.
func (u *up) remove(names ...string) error {
	for _, name := range names {
		if err := os.RemoveAll(u.path(name)); err != nil {
			return err
		}
	}
	return nil
}

// checkDirectory returns an error if a new setup would overwrite files.
func (u *up) checkDirectory() error {
	if u.has(cmdutil.AgentFile) {
		if u.restoreFrom != "" {
			return render.Usagef("%s exists; choose a new directory with --dir, or start this one with entente up", u.path(cmdutil.AgentFile))
		}
		return nil
	}
	for _, name := range []string{cmdutil.HubFile, dataDir, hubDir} {
		// The container image has an empty directory hub.
		if entries, err := os.ReadDir(u.path(name)); u.has(name) && (err != nil || len(entries) > 0) {
			return render.Usagef("%s exists, but was not set up by entente up; choose a new directory with --dir", u.path(name))
		}
	}
	return nil
}

// checkNewSite returns an error unless --site and the code allow a new agent.
func (u *up) checkNewSite(c *cobra.Command) error {
	switch token := u.code.Token; {
	case u.codeText != "" && token == nil:
		return render.Usagef("this code is for a site that has joined your partner's hub already; use it in the directory or the console of that site. " +
			"If you have none, get a token from the hub's operator, and run entente agent init TOKEN here first")
	case token != nil && c.Flag("site").Changed && u.site != string(token.Agent.Site):
		return render.Usagef("--site: the code is for a site named %s; leave out --site, or ask your partner for a code for %s", token.Agent.Site, u.site)
	}
	if _, err := crdt.ParseSite(u.site); err != nil {
		return render.Usagef("--site: %w", err)
	}
	return nil
}

// checkSite returns an error if --site or the code names another site than the agent's, which cannot change.
func (u *up) checkSite(c *cobra.Command) error {
	settings, err := u.joinSettings()
	if err != nil {
		return err
	}
	site := settings.Agent.Site
	if c.Flag("site").Changed && string(site) != u.site {
		return render.Usagef("--site: this directory belongs to site %s, which cannot be renamed; leave out --site", site)
	}
	return u.code.CheckSite(site)
}

func (u *up) joinSettings() (*config.JoinSettings, error) {
	text, err := os.ReadFile(u.path(cmdutil.AgentFile))
	if err != nil {
		return nil, err
	}
	return config.ParseJoinSettings(u.path(cmdutil.AgentFile), text, nil)
}

// create writes the files of a new hub and agent.
func (u *up) create() (*enrollment, error) {
	address, err := u.newAddress()
	if err != nil {
		return nil, render.EnvironmentError(err)
	}
	e, err := u.createAgent(identity.Agent{Site: crdt.Site(u.site), Name: agentName}, []string{address})
	if err != nil {
		return nil, err
	}
	if err := atomicfile.MakePrivateDir(u.path(hubDir)); err != nil {
		return nil, err
	}
	// No operator renews the intermediate, so it lasts as long as the root.
	_, err = cluster.CADir(u.path(hubDir+"/ca")).Create(authority.RootLifetime, func(key string) error {
		e.rootKey = key
		return nil
	})
	if err != nil {
		return nil, err
	}
	return e, atomicfile.WriteFile(u.path(hubFile), fmt.Appendf(nil, hubFormat, address, e.backupKey.Recipient()))
}

// createAgent writes the files of a new agent, and makes the key of its backups.
func (u *up) createAgent(id identity.Agent, addresses []string) (*enrollment, error) {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return nil, err
	}
	if err := atomicfile.MakeDirs(u.dir, config.BindingsDir, backupsDir); err != nil {
		return nil, err
	}
	if err := atomicfile.MakePrivateDir(u.path(dataDir)); err != nil {
		return nil, err
	}
	if err := atomicfile.WriteFile(u.path(recipientFile), fmt.Appendln(nil, key.Recipient())); err != nil {
		return nil, err
	}
	agent := config.AgentTemplate{Agent: id, Dir: dataDir, Addresses: addresses}
	text := agent.Text()
	if u.container {
		text = append(text, containerConsole...)
	}
	return &enrollment{backupKey: key}, atomicfile.WriteFile(u.path(cmdutil.AgentFile), text)
}

// joinWithTokenFile sets up an agent at the hub of --token-file.
func (u *up) joinWithTokenFile(c *cobra.Command) error {
	text, err := cmdutil.ReadSecret(c, u.tokenFile)
	if err != nil {
		return render.Usagef("--token-file: %w", err)
	}
	token, err := agenttoken.Parse(text)
	if err != nil {
		return render.Usagef("--token-file: %w", err)
	}
	if c.Flag("site").Changed && u.site != string(token.Agent.Site) {
		return render.Usagef("--site: the token is for a site named %s; use that name, or ask the hub's operator for a token for %s", token.Agent.Site, u.site)
	}
	return u.joinOtherHub(c.Context(), token)
}

// joinOtherHub sets up an agent at the hub of a token, without a hub of its own.
func (u *up) joinOtherHub(ctx context.Context, token agenttoken.Token) error {
	e, err := u.createAgent(token.Agent, token.Addresses)
	if err != nil {
		return err
	}
	return u.join(ctx, token, e)
}

// joinOwnHub lets the agent join the running hub.
func (u *up) joinOwnHub(ctx context.Context, e *enrollment) error {
	settings, err := u.joinSettings()
	if err != nil {
		return err
	}
	resp, err := hubcmd.RequestAgentToken(ctx, u.node.Client, &adminv1.CreateAgentTokenRequest{Site: string(settings.Agent.Site), Agent: string(settings.Agent.Name)})
	if err != nil {
		return err
	}
	token, err := agenttoken.Parse(resp.Token)
	if err != nil {
		return err
	}
	return u.join(ctx, token, e)
}

// join redeems a token, as "entente agent init" does, and ends the setup.
func (u *up) join(ctx context.Context, token agenttoken.Token, e *enrollment) error {
	settings, err := u.joinSettings()
	if err != nil {
		return err
	}
	creds, err := credentials.Join(ctx, settings.Dir, credentials.JoinOptions{Token: token, Hub: settings.Hub, Recovery: e.recovery, AtRest: settings.Secrets.Key})
	if err != nil {
		return err
	}
	fingerprint := creds.Identity().Public().Fingerprint().String()
	audit.New(settings.Dir, u.log, time.Now).Record(daemon.CurrentUser(), "join", "", "fingerprint", fingerprint)
	if e.recovery == nil {
		text := fmt.Appendf(nil, recoveryFormat, creds.Recovery.Encode(), e.backupKey)
		if e.rootKey != "" {
			text = fmt.Appendf(text, rootKeyFormat, e.rootKey)
		}
		// With the fingerprint in its name, a new setup never overwrites the file of another.
		if err := atomicfile.WriteFile(u.path(fmt.Sprintf("entente-recovery-%.8s.txt", fingerprint)), text); err != nil {
			return err
		}
	}
	return u.finishSetup()
}

// finishSetup removes the mark durably. If it came back after a power cut, the next run would discard the agent's keys.
func (u *up) finishSetup() error {
	if u.restoreFrom != "" {
		audit.New(u.path(dataDir), u.log, time.Now).Record(daemon.CurrentUser(), "restored from a backup", "events since that backup are missing from this log")
	}
	if err := os.Remove(u.path(unfinishedFile)); err != nil {
		return err
	}
	return atomicfile.SyncDir(u.dir)
}
