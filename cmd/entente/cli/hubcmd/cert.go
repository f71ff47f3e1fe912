package hubcmd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/hub/cluster"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// NewCert returns "entente hub cert".
func NewCert() *cobra.Command {
	c := cmdutil.NewGroup("cert", "Manage the hub's certificate authority",
		`Manage the hub's certificate authority (CA). With it, each node issues its own certificate
and those of agents. Both kinds renew themselves.`,
		newCertInit(), newCertRenew(), newCertRevoke())
	for _, sub := range c.Commands() {
		sub.Flags().String("dir", "ca", "directory of the CA; in the directory of entente up, the default is hub/ca")
	}
	return c
}

func caDirOf(c *cobra.Command) cluster.CADir {
	dir := c.Flag("dir")
	if file := cmdutil.DefaultHubFile(); !dir.Changed && cmdutil.IsUpHub(file) {
		return cluster.CADir(filepath.Join(filepath.Dir(file), dir.Value.String()))
	}
	return cluster.CADir(dir.Value.String())
}

// rootKey is the destination of a new root key: a file, or else the command's output.
type rootKey struct{ file, text string }

func (k *rootKey) addFlag(c *cobra.Command) {
	c.Flags().StringVar(&k.file, "root-key-file", "", "new file for the root key, outside --dir (default: print the key)")
}

// saver returns the function that saves the key of the CA in dir.
func (k *rootKey) saver(dir string) func(string) error {
	return func(text string) error {
		if k.file == "" {
			k.text = text
			return nil
		}
		absDir, dirErr := filepath.Abs(dir)
		absFile, fileErr := filepath.Abs(k.file)
		if err := errors.Join(dirErr, fileErr); err != nil {
			return err
		}
		if rel, err := filepath.Rel(absDir, absFile); err == nil && filepath.IsLocal(rel) {
			return render.Usagef("--root-key-file: %s is inside %s, but the root key must not stay with the node", k.file, absDir)
		}
		f, err := os.OpenFile(k.file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
		if err != nil {
			return render.Usagef("--root-key-file: %w", err)
		}
		return atomicfile.Fill(f, func(w io.Writer) error {
			_, err := fmt.Fprintln(w, text)
			return err
		})
	}
}

// advice returns the lines that hand the saved key over to the operator.
func (k *rootKey) advice() string {
	if k.file != "" {
		return "Move the root key " + k.file + " offline. You need it for entente hub cert renew within two years, and after a theft."
	}
	return "root key: " + k.text + "\nKeep the root key offline; it is not stored or shown again. You need it for entente hub cert renew within two years, and after a theft."
}

func newCertInit() *cobra.Command {
	var root rootKey
	c := cmdutil.NewCommand("init", "Create a certificate authority and a hub ID",
		`Create a hub ID, a root certificate and an intermediate CA, for a hub whose config file you write
yourself. Give every node the directory as cluster.ca. Its file issuer.pem is a secret.

The root key is printed once and not stored. Keep it offline.`)
	c.RunE = func(c *cobra.Command, _ []string) error {
		missing := func(path string) bool {
			_, err := os.Stat(path)
			return err != nil
		}
		if cmdutil.IfNeeded(c) && !slices.ContainsFunc(caDirOf(c).Files(), missing) {
			return render.Done(c, string(caDirOf(c))+" has a CA already, so nothing was changed", "", nil)
		}
		dir := caDirOf(c)
		id, err := dir.Create(authority.IntermediateLifetime, root.saver(string(dir)))
		if err != nil {
			return err
		}
		return render.Done(c, fmt.Sprintf("hub id %s\nwrote %s\n%s", id, strings.Join(dir.Files(), ", "), root.advice()), "", nil)
	}
	root.addFlag(c)
	cmdutil.AddIfNeededFlag(c, "the directory has a CA")
	return c
}

func newCertRenew() *cobra.Command {
	return withNewIssuer(false, cmdutil.NewCommand("renew --root-key-file FILE", "Renew the intermediate CA with the root key",
		`Replace issuer.pem in --dir with a new intermediate CA, which is valid for two years. Copy it to
cluster.ca on every node. The nodes use it without a restart.

To keep the root key off the node, run this on another machine, in a directory with a copy of ca.crt.`))
}

func newCertRevoke() *cobra.Command {
	return withNewIssuer(true, cmdutil.NewCommand("revoke --root-key-file FILE", "Revoke the intermediate CA after a theft, and create a new one",
		`Replace issuer.pem in --dir with a new intermediate CA that revokes all earlier ones. Copy it to every
node at once, because a node without it is refused.
Within seconds, each node replaces its own key and certificate, and the agents renew theirs. Nodes and
agents remember the revocation, and it cannot be undone.

To keep the root key off the node, run this on another machine, in a directory with a copy of ca.crt. That
machine's clock must be right.`))
}

// withNewIssuer makes c write a new intermediate CA.
func withNewIssuer(revoke bool, c *cobra.Command) *cobra.Command {
	var file string
	c.RunE = func(c *cobra.Command, _ []string) error {
		key, err := cmdutil.ReadSecret(c, file)
		if err != nil {
			return err
		}
		expires, err := caDirOf(c).Renew(cmdutil.PickKey(key, cmdutil.RootKeyPrefix), revoke)
		if err != nil {
			return err
		}
		summary := fmt.Sprintf("wrote %s, valid until %s", filepath.Join(string(caDirOf(c)), cluster.IssuerFile), expires.Format(time.DateOnly))
		if revoke {
			summary += "\nIt revokes all earlier intermediate CAs. Copy it to every node now; a node without it is refused."
		}
		return render.Done(c, summary, "", nil)
	}
	c.Flags().StringVar(&file, "root-key-file", "", "file with the root key, or - for standard input")
	cmdutil.RequireFlag(c, "root-key-file")
	return c
}
