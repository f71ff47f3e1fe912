package hubcmd

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/hub/backup"
	"github.com/entente-sync/entente/hub/config"
)

func newBackup() *cobra.Command {
	return cmdutil.NewGroup("backup", "Save, verify and restore backups of the hub",
		"Save, verify and restore backups of the hub. After a restore, agents upload the changes that the backup lacks.",
		newBackupSave(), newBackupVerify(), newBackupRestore())
}

func newBackupSave() *cobra.Command {
	var node nodeFlags
	var recipientsFile string
	var plain bool
	c := cmdutil.NewCommand("save FILE", "Save a backup from a running node",
		`Save a running node's current data to a new file. A backup from the leader contains every
acknowledged change; one from another node may lag slightly.

The file is encrypted with age (https://age-encryption.org) for the recipients in the node's config
file or in --recipients. It gets its final name only after it has been read back and verified.`)
	c.Flags().StringVar(&recipientsFile, "recipients", "", "file with the age public keys to encrypt for, one per line")
	c.Flags().BoolVar(&plain, "plain", false, "do not encrypt the backup")
	c.MarkFlagsMutuallyExclusive("recipients", "plain")
	return node.connect(c, func(client *admin.Client, args []string) error {
		keys, err := readRecipients(&node, recipientsFile, plain)
		if err != nil {
			return err
		}
		recipients, err := backup.ParseRecipients(keys)
		if err != nil {
			return render.UsageError(err)
		}
		if _, err := os.Stat(filepath.Dir(args[0])); err != nil {
			return render.UsageError(err)
		}
		stream, err := client.OpenBackup(c.Context())
		if err != nil {
			return err
		}
		defer stream.Close()
		report, err := backup.Copy(args[0], stream, nil, recipients)
		if err != nil {
			return err
		}
		return newReportView(&report).show(c, fmt.Sprintf("saved and verified %s (%d bytes); copy it off this machine", args[0], report.Bytes))
	})
}

// readRecipients returns the age recipients from the flags or the node's config file.
// It returns none only if the user explicitly chose an unencrypted backup.
func readRecipients(node *nodeFlags, file string, plain bool) ([]byte, error) {
	switch {
	case plain:
		return nil, nil
	case file != "":
		return readFlagFile(file)
	}
	path, _, err := node.find()
	if err != nil {
		return nil, err
	}
	if path == "" {
		return nil, render.Usagef("without a config file, add --recipients FILE or --plain")
	}
	keys, plain, err := config.HubRecipients(path)
	if err == nil && len(keys) == 0 && !plain {
		return nil, render.Usagef("%s has no backup recipients: add --recipients FILE or --plain", path)
	}
	return keys, err
}

// readFlagFile reads a file named on the command line. It returns nil for an empty path.
func readFlagFile(path string) ([]byte, error) {
	if path == "" {
		return nil, nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, render.UsageError(err)
	}
	return text, nil
}

// withBackupFile adds --identity and --output to c, and makes c call run with the
// backup file that is its argument and the identities that decrypt it.
func withBackupFile(c *cobra.Command, run func(file *os.File, identities []backup.Identity) error) *cobra.Command {
	identityFile := c.Flags().String("identity", "", "file with the age private key that decrypts the backup")
	render.AddOutputFlag(c)
	c.RunE = func(_ *cobra.Command, args []string) error {
		text, err := readFlagFile(*identityFile)
		if err != nil {
			return err
		}
		identities, err := backup.ParseIdentities([]byte(cmdutil.PickKey(string(text), cmdutil.BackupKeyPrefix)))
		if err != nil {
			return render.UsageError(err)
		}
		if args[0] == "-" && c.Name() == "restore" { // verify needs a path
			return run(os.Stdin, identities)
		}
		file, err := os.Open(args[0])
		if err != nil {
			return render.UsageError(err)
		}
		defer file.Close()
		return run(file, identities)
	}
	return c
}

func newBackupVerify() *cobra.Command {
	c := cmdutil.NewCommand("verify FILE", "Check that a backup is complete and undamaged",
		`Show a backup's header and pacts, and check that it is complete and undamaged. This verifies every checksum,
and recomputes each pact's digest.`)
	return withBackupFile(c, func(file *os.File, identities []backup.Identity) error {
		r, err := backup.VerifyFile(file.Name(), identities)
		if err != nil {
			return err
		}
		return newReportView(&r).show(c, fmt.Sprintf("verified: %d pacts, %d registers, %d authors, %d replaced versions\nsha256 %x",
			r.Pacts, r.Registers, r.Authors, r.History, r.SHA256))
	})
}

func newBackupRestore() *cobra.Command {
	var configFile string
	var newCluster bool
	c := cmdutil.NewCommand("restore BACKUP", "Restore a backup into a stopped node",
		`Restore a backup into the empty data directory of a stopped node, which becomes the only member of
its hub. All other nodes must be stopped; they rejoin with empty directories. Agents then upload
the changes that the backup lacks.

The backup must belong to the hub in the node's certificate, unless you pass --new-cluster. If
BACKUP is -, it is read from standard input.`)
	addConfigFlag(c, &configFile)
	c.Flags().BoolVar(&newCluster, "new-cluster", false, "start a separate hub from a copy of another hub's data")
	return withBackupFile(c, func(file *os.File, identities []backup.Identity) error {
		cfg, err := LoadStoppedNode(configFile)
		if err != nil {
			return err
		}
		r, err := hub.Restore(c.Context(), cfg, file, identities, newCluster)
		if err != nil {
			return err
		}
		summary := fmt.Sprintf("restored into %s at log entry %d, in the new epoch %s (was %s)\n", cfg.Dir, r.NewIndex, r.NewEpoch, r.Epoch)
		if newCluster {
			summary += fmt.Sprintf("This is a copy of hub %s, whose agents cannot connect to it.\n", r.Hub)
		}
		summary += "This node is now the only member. Start it, then let the other nodes join with empty directories."
		return render.Done(c, summary, runCommand(configFile), map[string]any{
			"dir": cfg.Dir, "epoch": r.NewEpoch.String(), "old_epoch": r.Epoch.String(), "index": r.NewIndex, "pacts": newPactViews(r.Pacts),
		})
	})
}
