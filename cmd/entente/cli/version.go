package cli

import (
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/proto/build"
	"github.com/entente-sync/entente/proto/wire"
)

// version describes this build.
type version struct {
	build.Info
	Go       string `json:"go"`
	Platform string `json:"platform"`
	Protocol int    `json:"protocol"`
}

func (v version) String() string {
	commit := ""
	if v.Commit != "" {
		commit = "commit " + v.Revision() + ", "
	}
	if v.Modified {
		commit += "modified, "
	}
	return fmt.Sprintf("entente %s (%sprotocol %d, %s, %s)", v.Version, commit, v.Protocol, v.Go, v.Platform)
}

func readVersion() version {
	return version{Info: build.Read(), Go: runtime.Version(), Protocol: wire.Protocol, Platform: runtime.GOOS + "/" + runtime.GOARCH}
}

func newVersion() *cobra.Command {
	c := cmdutil.NewCommand("version", "Print the version",
		"Print the version of this program, its commit if that is known, and the version of its sync protocol.")
	c.RunE = func(c *cobra.Command, _ []string) error {
		v := readVersion()
		return render.Show(c, v, func(w *render.Text) { fmt.Fprintln(w, v) })
	}
	render.AddOutputFlag(c)
	return c
}
