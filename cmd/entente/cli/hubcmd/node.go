package hubcmd

import (
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/hub/config"
)

// nodeFlags select the running node that a command calls.
type nodeFlags struct {
	socket, file string
	context      cmdutil.ContextFlag
}

// connect adds the flags and --output to c, and makes c call run with a client for
// the selected node.
func (f *nodeFlags) connect(c *cobra.Command, run func(client *admin.Client, args []string) error) *cobra.Command {
	c.Flags().StringVar(&f.socket, "socket", "", "the node's admin socket (default: from its config file)")
	c.Flags().StringVarP(&f.file, "file", "f", "", "the node's config file (default: "+cmdutil.HubFile+")")
	f.context.Add(c)
	for _, flag := range []string{"socket", "file", "context"} {
		render.MarkSelector(c, "hub", flag, flag)
	}
	c.MarkFlagsMutuallyExclusive("socket", "file")
	c.MarkFlagsMutuallyExclusive("context", "file")
	render.AddOutputFlag(c)
	c.RunE = func(_ *cobra.Command, args []string) error {
		socket, err := f.socketPath()
		if err != nil {
			return err
		}
		return run(admin.NewClient(socket), args)
	}
	return c
}

// socketPath prefers the flags, then ENTENTE_CONFIG or hub.yaml in the current directory, then the saved context.
func (f *nodeFlags) socketPath() (string, error) {
	if f.socket != "" {
		return f.socket, nil
	}
	if f.file != "" {
		return config.HubSocket(f.file)
	}
	if cmdutil.HasDefaultFile(cmdutil.HubFile) && f.context.Explicit() == "" {
		return config.HubSocket(cmdutil.DefaultFile(cmdutil.HubFile))
	}
	target, name, err := f.context.Resolve()
	switch {
	case err != nil:
		return "", err
	case target.Hub != "":
		return target.Hub, nil
	case name != "":
		return "", render.Usagef("context %s has no hub socket: add -f FILE or --socket PATH", name)
	}
	return "", render.Usagef("no node selected, and no %s in this directory: add -f FILE or --socket PATH", cmdutil.HubFile)
}

// addConfigFlag adds -f to a command that opens the node's directory itself.
func addConfigFlag(c *cobra.Command, file *string) {
	c.Flags().StringVarP(file, "file", "f", cmdutil.DefaultFile(cmdutil.HubFile), "the node's config file")
	render.MarkSelector(c, "hub", "file", "file")
}

// LoadStoppedNode reads a config file without opening any port.
func LoadStoppedNode(file string) (hub.Config, error) {
	loaded, err := config.LoadHub(file, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	if err != nil {
		return hub.Config{}, err
	}
	if err := loaded.IssueCertificate(); err != nil {
		return hub.Config{}, err
	}
	return loaded.Config, nil
}

// runCommand returns the command line that starts a node.
func runCommand(file string) string { return "entente hub run -f " + render.Quote(file) }
