package hubcmd

import (
	"cmp"
	"errors"
	"os"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/config"
	"github.com/entente-sync/entente/hub/admin"
)

// nodeFlag names the hub node that a command talks to: by its socket, or by its
// configuration, which says where the socket is.
type nodeFlag struct {
	socket, file string
	place        cmdutil.ContextFlag
}

func (f *nodeFlag) add(c *cobra.Command) {
	c.Flags().StringVar(&f.socket, "socket", "", "admin socket of the node (default: what its configuration says)")
	c.Flags().StringVarP(&f.file, "file", "f", "", "the node's configuration (default: "+cmdutil.HubFile+")")
	f.place.Add(c)
	for _, flag := range []string{"socket", "file", "context"} {
		render.MarkSelector(c, "hub", flag, flag)
	}
	c.MarkFlagsMutuallyExclusive("socket", "file")
	c.MarkFlagsMutuallyExclusive("context", "file")
}

// configuration is the node's file as an operator types it, FILE if it is not known.
func (f *nodeFlag) configuration() string {
	switch {
	case f.file != "":
		return f.file
	case f.socket != "":
		return "FILE"
	}
	return cmdutil.HubFile
}

// at is a command for the same node, to be typed next.
func (f *nodeFlag) at(command string) string {
	switch {
	case f.file != "":
		return command + " -f " + f.file
	case f.socket != "":
		return command + " --socket " + f.socket
	case f.place.Name != "":
		return command + " --context " + f.place.Name
	}
	return command
}

func (f *nodeFlag) client() (*admin.Client, error) {
	if f.socket != "" {
		return admin.NewClient(f.socket), nil
	}
	file := cmp.Or(f.file, cmdutil.HubFile)
	if f.file == "" {
		// What lies here is nearer than what was selected some day.
		_, err := os.Stat(cmdutil.HubFile)
		if missing := errors.Is(err, os.ErrNotExist); missing || f.place.Explicit() != "" {
			return f.placed()
		}
	}
	socket, err := config.HubSocket(file)
	if err != nil {
		return nil, err
	}
	return admin.NewClient(socket), nil
}

// placed is the client for the node of the context in use.
func (f *nodeFlag) placed() (*admin.Client, error) {
	place, name, err := f.place.Resolve()
	switch {
	case err != nil:
		return nil, err
	case place.Hub != "":
		return admin.NewClient(place.Hub), nil
	case name != "":
		return nil, render.Usagef("context %s names no hub, and none is named by -f FILE or --socket PATH", name)
	}
	return nil, render.UsageError(errors.New("which node? There is no " + cmdutil.HubFile + " here: add -f FILE or --socket PATH"))
}
