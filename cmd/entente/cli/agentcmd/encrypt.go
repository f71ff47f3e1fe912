package agentcmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

const keySourceUsage = "source of the age key that encrypts keys and secrets: file:PATH (created if missing), env:NAME or systemd:NAME"

func newAgentEncrypt() *cobra.Command {
	var file, source string
	c := cmdutil.NewCommand("encrypt", "Encrypt an agent's keys and secrets on disk",
		`Encrypt a stopped agent's keys, pacts, OAuth tokens and secret files with a key from outside its directory,
and set encryption_key_from in its file. From then on, the agent needs that key to start, and encrypts new
secrets by itself. Synced records are not encrypted. If the command fails, run it again.`)
	c.RunE = func(c *cobra.Command, _ []string) error { return encryptAgent(c, file, source) }
	cmdutil.AddAgentFileFlag(c, &file)
	c.Flags().StringVar(&source, "key-from", "", keySourceUsage)
	render.AddOutputFlag(c)
	return c
}

func encryptAgent(c *cobra.Command, file, source string) error {
	socket, err := config.AgentSocket(file)
	if err != nil {
		return err
	}
	if conn, err := adminrpc.Dial(c.Context(), socket); err == nil {
		_ = conn.Close()
		return render.Usagef("the agent is running on %s; stop it first", socket)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if source != "" {
		if text, err = config.SetKeySource(file, text, source); err != nil {
			return err
		}
	}
	settings, err := config.ParseJoinSettings(file, text, nil)
	if err != nil {
		return err
	}
	secrets := settings.Secrets
	if secrets.Key == nil {
		return render.Usagef("%s has no encryption_key_from; pass --key-from file:PATH", file)
	}
	if source != "" {
		if err := atomicfile.Rewrite(file, text); err != nil {
			return err
		}
	}
	if err := errors.Join(secrets.EncryptData(), secrets.EncryptNamed(0)); err != nil {
		return fmt.Errorf("%w\nFix that, and run this command again", err)
	}
	summary := "encrypted the agent's keys and secrets\nKeep the key out of this directory's backups. Earlier backups still have the secrets in the clear."
	for _, path := range plainFiles(secrets.Outside...) {
		summary += "\nnot encrypted, because it is outside the agent's directory: " + path
	}
	for _, path := range plainFiles(filepath.Join(filepath.Dir(file), config.SecretsDir)) {
		summary += "\nnot encrypted, because no secret setting of the agent names it: " + path
	}
	for _, path := range secrets.RecoveryKeys() {
		summary += "\n" + exposedRecoveryKey(path)
	}
	return render.Done(c, summary, "", nil)
}

func exposedRecoveryKey(path string) string {
	return "WARNING: the recovery key in " + path + " is in every copy of the agent's directory. It opens your shared data " +
		"and can replace your keys, so move it off this machine."
}

// plainFiles returns the readable files at or below the roots that have unencrypted content.
func plainFiles(roots ...string) (paths []string) {
	for _, root := range roots {
		_ = filepath.WalkDir(root, func(path string, _ fs.DirEntry, _ error) error { // never fails
			if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && !slices.Contains(paths, path) {
				if content, _ := os.ReadFile(path); len(content) > 0 && !credentials.IsEncrypted(content) {
					paths = append(paths, path)
				}
			}
			return nil
		})
	}
	return paths
}
