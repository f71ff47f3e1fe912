package hubcmd

import (
	"log/slog"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/daemon"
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
	cmdutil.AddHubFileFlag(c, &f.file)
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

// socketPath returns the admin socket of the selected node.
func (f *nodeFlags) socketPath() (string, error) {
	file, socket, err := f.find()
	if err != nil {
		return "", err
	}
	if socket != "" {
		return socket, nil
	}
	return config.HubSocket(file)
}

// find returns either the config file or the admin socket of the selected node. In order of precedence, it uses the flags,
// ENTENTE_CONTEXT, ENTENTE_CONFIG, the working directory, the selected context, and the service of "entente up".
func (f *nodeFlags) find() (file, socket string, err error) {
	if f.socket != "" || f.file != "" {
		return f.file, f.socket, nil
	}
	if file := cmdutil.DefaultHubFile(); cmdutil.HasDefaultFile(file) && f.context.Explicit() == "" {
		return file, "", nil
	}
	target, name, err := f.context.Resolve()
	switch {
	case err != nil:
		return "", "", err
	case target.Hub != "":
		return "", target.Hub, nil
	case name != "":
		return "", "", render.Usagef("context %s has no hub socket: add -f FILE or --socket PATH", name)
	}
	// The directory of another agent does not mean the service's hub.
	if file := serviceHubFile(); file != "" && !cmdutil.HasDefaultFile(cmdutil.AgentFile) {
		return file, "", nil
	}
	return "", "", render.Usagef("no node selected, and no hub in this directory: add -f with the directory of a node or of entente up, or --socket PATH")
}

// serviceHubFile returns the file of the hub that the service of "entente up" runs, or "" if there is none.
func serviceHubFile() string {
	command := daemon.ServiceCommand(daemon.UpServiceName)
	i := slices.Index(command, "--dir")
	if i < 0 || i+1 == len(command) {
		return ""
	}
	if file := cmdutil.HubFileAt(command[i+1]); cmdutil.IsUpHub(file) {
		return file
	}
	return ""
}

// addConfigFlag adds -f to a command that opens the node's directory itself.
func addConfigFlag(c *cobra.Command, file *string) {
	*file = cmdutil.DefaultHubFile()
	cmdutil.AddHubFileFlag(c, file)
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
