package hubcmd

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/enroll"
	"github.com/entente-sync/entente/proto/identity"
)

// NewCert returns "entente hub cert".
func NewCert() *cobra.Command {
	c := cmdutil.NewGroup("cert", "Issue certificates for agents and nodes",
		`Issue certificates for agents and nodes with the hub's certificate authority (CA). For nodes,
"entente hub init" and "entente hub join" do this automatically.`,
		newCertInit(), newCertNode(), newCertAgent())
	for _, sub := range c.Commands() {
		sub.Flags().String("dir", "certs", "directory of the CA")
	}
	return c
}

func caDirOf(c *cobra.Command) enroll.CADir { return enroll.CADir(c.Flag("dir").Value.String()) }

func newCertInit() *cobra.Command {
	return &cobra.Command{
		Use:   "init",
		Short: "Create a certificate authority and a hub ID",
		Long:  "Create a certificate authority and a hub ID. Keep ca.key offline: it can give anyone access to the hub.",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			dir := caDirOf(c)
			id, _, err := dir.Create()
			if e, ok := errors.AsType[*fs.PathError](err); ok && errors.Is(e, fs.ErrExist) {
				return render.Usagef("%s exists, and a CA is never overwritten; use that CA, or choose another directory with --dir", e.Path)
			}
			if err != nil {
				return err
			}
			next := "entente hub cert node n1 127.0.0.1"
			if c.Flag("dir").Changed {
				next += " --dir " + render.Quote(string(dir))
			}
			return render.Done(c, fmt.Sprintf("hub id %s\nwrote %s", id, strings.Join(dir.Files(), ", ")), next, nil)
		},
	}
}

func newCertNode() *cobra.Command {
	return &cobra.Command{
		Use:   "node NAME HOST...",
		Short: "Issue a node certificate",
		Long:  "Issue a node's certificate and key, valid for the given DNS names and IP addresses. Existing files are never overwritten.",
		Args:  cobra.MinimumNArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			hubID, err := caDirOf(c).HubID()
			if err != nil {
				return err
			}
			id := identity.Node{Hub: hubID, Name: args[0]}
			if err := id.Validate(); err != nil {
				return render.UsageError(err)
			}
			return issue(c, args[0], id, args[1:]...)
		},
	}
}

func newCertAgent() *cobra.Command {
	return &cobra.Command{
		Use:   "agent SITE NAME",
		Short: "Issue an agent certificate",
		Long:  "Issue the certificate and key for the agent NAME of the site SITE. Existing files are never overwritten.",
		Args:  cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			id := identity.Agent{Site: crdt.Site(args[0]), Name: crdt.AgentName(args[1])}
			if err := id.Validate(); err != nil {
				return render.UsageError(err)
			}
			return issue(c, args[0]+"-"+args[1], id)
		},
	}
}

func issue(c *cobra.Command, name string, id identity.Identity, hosts ...string) error {
	base := filepath.Join(string(caDirOf(c)), name)
	err := caDirOf(c).Issue(name, id, hosts...)
	if errors.Is(err, fs.ErrExist) {
		return render.Usagef("%s already has a certificate or key, which is never overwritten; to issue a new one, move %s.crt and %s.key away first", name, base, base)
	}
	if err != nil {
		return err
	}
	return render.Done(c, fmt.Sprintf("wrote %s.crt and %s.key: %s", base, base, id), "", nil)
}
