package agentcmd

import (
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/daemon"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// joinFlags are the flags of "entente agent join".
type joinFlags struct {
	initFlags // only file, tokenFile and replaceKeys are set
	name      string
}

func newAgentJoin() *cobra.Command {
	var f joinFlags
	c := cmdutil.NewCommand("join [TOKEN]", "Join a further hub with a token",
		`Join a further hub with a token from its operator. The agent gets a certificate for that hub, and keeps its
name, its fingerprint and its recovery key. The hub is added under "hubs" in the agent's file, and a running
agent connects to it within seconds. Use it with "entente sync invite --hub NAME".

If the file has an entry with this name, its addresses and proxy are used. To replace the certificate of such
a hub, stop the agent first. If the command fails, run it again with the same token.`)
	c.RunE = f.join
	cmdutil.AddAgentFileFlag(c, &f.file)
	flags := c.Flags()
	flags.StringVar(&f.name, "name", "", "this agent's name for the hub (required)")
	flags.StringVar(&f.tokenFile, "token-file", "", "file with the token, or - for standard input")
	flags.BoolVar(&f.replaceKeys, "replace-keys", false, "join with other keys than the last time, as after entente agent init --rekey")
	render.AddOutputFlag(c)
	return c
}

// join checks everything that it can before it uses the token, and writes the config file last.
func (f *joinFlags) join(c *cobra.Command, args []string) error {
	if err := config.CheckHubName(f.name); err != nil {
		return render.Usagef("--name: %w", err)
	}
	o, err := f.joinOptions(c, args)
	if err != nil {
		return err
	}
	text, err := os.ReadFile(f.file)
	if err != nil {
		return render.Usagef("%w; join the first hub with entente agent init", err)
	}
	text, settings, err := config.AddHub(f.file, text, f.name, o.Token.Addresses)
	if err != nil {
		return err
	}
	if have, want := settings.Agent, o.Token.Agent; have != want {
		return render.Usagef("the token is for agent %s/%s, but this is %s/%s; an agent has the same name at every hub, so ask for another token",
			want.Site, want.Name, have.Site, have.Name)
	}
	first, err := credentials.Load(settings.Dir, settings.Secrets.Key)
	if err != nil {
		return err
	}
	if err := f.checkIsNew(c, settings, first, o.Token, text != nil); err != nil {
		return err
	}
	o.AtRest = settings.Secrets.Key
	o.Hub, o.Mode, o.Recovery = settings.FurtherHubs[f.name], credentials.JoinAgain, &first.Recovery
	if _, err := credentials.Join(c.Context(), credentials.HubDir(settings.Dir, f.name), o); err != nil {
		return err
	}
	audit.New(settings.Dir, cmdutil.WarningLogger(c), time.Now).Record(daemon.CurrentUser(), "join", "", "hub", f.name, "fingerprint", first.Identity().Public().Fingerprint().String())
	if text != nil {
		if err := atomicfile.Rewrite(f.file, text); err != nil {
			return fmt.Errorf("the agent has joined, but its file was not changed; run this command again: %w", err)
		}
	}
	return render.Done(c, fmt.Sprintf("joined hub %s as %s/%s", f.name, first.Agent.Site, first.Agent.Name), "", nil)
}

// checkIsNew refuses a hub that the agent has under another name, a name that stands for another hub, and a
// new certificate that a running agent would not use.
func (f *joinFlags) checkIsNew(c *cobra.Command, settings *config.JoinSettings, first *credentials.Credentials, token agenttoken.Token, isNewEntry bool) error {
	if first.HasRoot(token.Pin) {
		return render.Usagef("the token is for this agent's first hub; to replace that certificate, use entente agent init --rejoin")
	}
	for name := range settings.FurtherHubs {
		creds, err := credentials.Load(credentials.HubDir(settings.Dir, name), settings.Secrets.Key)
		if err != nil {
			continue // the agent reports it, or Join does
		}
		switch same := creds.HasRoot(token.Pin); {
		case name != f.name && same:
			return render.Usagef("this agent has already joined that hub under the name %s", name)
		case name != f.name || isNewEntry:
		case !same:
			return render.Usagef("the name %s stands for another hub; choose another name", name)
		default:
			if conn, err := adminrpc.Dial(c.Context(), settings.AdminSocket); err == nil {
				_ = conn.Close()
				return render.Usagef("this agent has already joined hub %s; to replace its certificate, stop the agent first", name)
			}
		}
	}
	return nil
}
