package upcmd

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/hubcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/console/access"
	"github.com/entente-sync/entente/connectors/profiles"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/backup"
	hubconfig "github.com/entente-sync/entente/hub/config"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// The hub makes its own backups, and the agent rebuilds its store from the hub. What remains are the files that
// people write. They are kept beside the hub's backups, encrypted for the same keys.

const (
	// settingsFile is a ZIP archive, encrypted with age.
	settingsFile     = "settings.zip.age"
	settingsInterval = time.Minute
	// backupPauseFactor keeps the backups of a large hub from taking more than a hundredth of the time.
	backupPauseFactor = 100
	// lastBackupTimeout limits how long a backup of the hub delays the stop.
	lastBackupTimeout = 20 * time.Second
)

// backUpSettings keeps the backups of the settings and of the hub up to date until ctx ends. A failure does not stop the sync.
func (u *up) backUpSettings(ctx context.Context) error {
	if !u.has(hubFile) && !u.has(recipientFile) { // entente agent init has set up the directory
		return nil
	}
	var saved []byte
	var previous hubBackup
	for last := false; ; last = !retry.Sleep(ctx, settingsInterval) {
		archive, err := u.archiveSettings()
		if err == nil && !bytes.Equal(archive, saved) {
			err = u.writeSettings(archive)
			previous.next = time.Time{} // the files of a new sync cannot be used without its pact
		}
		if err == nil && saved != nil && u.node != nil {
			err = u.backUpHub(ctx, &previous)
		}
		if err != nil {
			u.log.Warn("cannot back up the settings; trying again in a minute", "error", err)
		} else {
			saved = archive
		}
		if last {
			return nil
		}
	}
}

// hubBackup has the log index that a backup covers, and the earliest time for the next.
type hubBackup struct {
	index uint64
	next  time.Time
}

// backUpHub follows the changes between two scheduled backups. No system shows the links that an operator has made, or that a new sync
// has adopted, so a restore needs them from the hub.
func (u *up) backUpHub(ctx context.Context, previous *hubBackup) error {
	index, began := u.node.Hub.Status().AppliedIndex, time.Now()
	if index == previous.index || began.Before(previous.next) && ctx.Err() == nil {
		return nil
	}
	if ctx.Err() != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), lastBackupTimeout)
		defer cancel()
	}
	if err := u.node.Hub.MakeExtraBackup(ctx); err != nil {
		return err
	}
	*previous = hubBackup{index, began.Add(backupPauseFactor * time.Since(began))}
	return nil
}

// archiveSettings returns a ZIP archive that is the same as long as the files' contents are.
func (u *up) archiveSettings() ([]byte, error) {
	var archive bytes.Buffer
	w, dir := zip.NewWriter(&archive), os.DirFS(u.dir)
	// The certificates for the hubs of partners save asking them for tokens. The own hub issues a new one.
	roots := []string{cmdutil.AgentFile, config.BindingsDir, config.SecretsDir, recipientFile, hubFile, hubDir + "/ca", credentials.HubDir(dataDir, "")}
	roots = append(roots, profiles.Dir, dataDir+"/"+access.AccountsFile)
	if !u.has(hubFile) {
		roots = append(roots, credentials.Dir(dataDir))
	}
	for _, root := range roots {
		err := fs.WalkDir(dir, filepath.ToSlash(root), func(name string, d fs.DirEntry, err error) error {
			if errors.Is(err, fs.ErrNotExist) || err == nil && d.IsDir() {
				return nil
			} else if err != nil {
				return err
			}
			content, err := fs.ReadFile(dir, name)
			if err != nil {
				return err
			}
			f, err := w.Create(name)
			if err == nil {
				_, err = f.Write(content)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return archive.Bytes(), err
}

// backupKeys returns the public keys for which the settings are encrypted.
func (u *up) backupKeys() ([]byte, error) {
	if u.has(hubFile) {
		keys, _, err := hubconfig.HubRecipients(u.path(hubFile))
		return keys, err
	}
	return os.ReadFile(u.path(recipientFile))
}

func (u *up) writeSettings(archive []byte) error {
	keys, err := u.backupKeys()
	if err != nil {
		return err
	}
	recipients, err := backup.ParseRecipients(keys)
	if err != nil {
		return err
	}
	encrypted, err := credentials.EncryptFor(archive, recipients...)
	if err != nil {
		return fmt.Errorf("%s: backup.recipients: %w", u.path(hubFile), err)
	}
	if err := atomicfile.MakeDirs(u.dir, backupsDir); err != nil {
		return err
	}
	return atomicfile.WriteFile(u.path(backupsDir+"/"+settingsFile), encrypted)
}

// restore writes the settings and the hub's data from the backups. It returns nil if they have no hub.
func (u *up) restore(c *cobra.Command) (*enrollment, error) {
	text, err := cmdutil.ReadSecret(c, u.recoveryFile)
	if err != nil {
		return nil, render.Usagef("--recovery-key-file: %w", err)
	}
	recovery, err := credentials.ParseRecovery(cmdutil.PickKey(text, cmdutil.AgentKeyPrefix))
	if err != nil {
		return nil, render.Usagef("--recovery-key-file: %w", err)
	}
	identities, err := backup.ParseIdentities([]byte(cmdutil.PickKey(text, cmdutil.BackupKeyPrefix)))
	if err != nil {
		return nil, render.Usagef("--recovery-key-file: %w; give the file that entente up wrote", err)
	}
	if err := u.extractSettings(identities); err != nil {
		return nil, render.Usagef("--restore: %w; give a copy of the subdirectory backups, and the recovery file of the same setup", err)
	}
	if !u.has(hubFile) {
		// The agent must rebuild its store, even if the backup is from before it had one.
		if err := credentials.SetUnused(u.path(dataDir), false); err != nil {
			return nil, err
		}
		return nil, u.finishSetup()
	}
	node, err := hubcmd.LoadStoppedNode(u.path(hubFile))
	if err != nil {
		return nil, err
	}
	// Names sort by time, and only a backup that was read back has a receipt.
	receipts, _ := fs.Glob(os.DirFS(u.restoreFrom), "*.backup.verified") // the pattern is valid
	if len(receipts) == 0 {
		return nil, render.Usagef("--restore: %s has no verified backup of the hub", u.restoreFrom)
	}
	file, err := os.Open(filepath.Join(u.restoreFrom, strings.TrimSuffix(slices.Max(receipts), ".verified")))
	if err != nil {
		return nil, render.Usagef("--restore: %w", err)
	}
	defer file.Close()
	if _, err := hub.Restore(c.Context(), node, file, identities, false); err != nil {
		return nil, err
	}
	return &enrollment{recovery: &recovery}, nil
}

func (u *up) extractSettings(identities []age.Identity) error {
	encrypted, err := os.ReadFile(filepath.Join(u.restoreFrom, settingsFile))
	if err != nil {
		return err
	}
	plain, err := age.Decrypt(bytes.NewReader(encrypted), identities...)
	if err != nil {
		return fmt.Errorf("%s: %w", settingsFile, err)
	}
	content, err := io.ReadAll(plain)
	if err != nil {
		return fmt.Errorf("%s: %w", settingsFile, err)
	}
	archive, err := zip.NewReader(bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return fmt.Errorf("%s: %w", settingsFile, err)
	}
	if err := atomicfile.MakeDirs(u.dir, config.BindingsDir, backupsDir); err != nil {
		return err
	}
	// As a file system, the archive has no names that lead out of the directory.
	return fs.WalkDir(archive, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			return atomicfile.MakeDirs(u.path(name))
		}
		content, err := fs.ReadFile(archive, name)
		if err != nil {
			return err
		}
		return atomicfile.WriteFile(u.path(name), content)
	})
}
