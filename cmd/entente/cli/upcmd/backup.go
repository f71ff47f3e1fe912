package upcmd

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"time"

	"filippo.io/age"

	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/hub/backup"
	hubconfig "github.com/entente-sync/entente/hub/config"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// The hub makes its own backups, and the agent rebuilds its store from the hub. What remains are the settings: the
// files of listSettings. They are kept beside the hub's backups, encrypted for the same keys.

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
	var saved settingsFiles
	var previous hubBackup
	for last := false; ; last = !retry.Sleep(ctx, settingsInterval) {
		files, err := u.saveSettings(saved)
		if err == nil && !maps.Equal(files.withoutData(), saved.withoutData()) {
			previous.next = time.Time{} // the files of a new sync cannot be used without its pact
		}
		if err == nil && saved != nil && u.node != nil {
			err = u.backUpHub(ctx, &previous)
		}
		if err != nil {
			u.log.Warn("cannot back up the settings; trying again in a minute", "error", err)
		} else {
			saved = files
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

// saveSettings writes the backup of the settings, unless its files are as in saved. It returns their present state.
func (u *up) saveSettings(saved settingsFiles) (settingsFiles, error) {
	files, err := u.listSettings()
	if err != nil {
		return nil, err
	}
	if maps.Equal(files, saved) {
		return saved, nil
	}
	archive, err := u.archive(files)
	if err != nil {
		return nil, err
	}
	return files, u.writeSettings(archive, u.path(backupsDir))
}

// recipients returns the public keys for which the backups are encrypted.
func (u *up) recipients() (_ []age.Recipient, err error) {
	var keys []byte
	if u.has(hubFile) {
		keys, _, err = hubconfig.HubRecipients(u.path(hubFile))
	} else {
		keys, err = os.ReadFile(u.path(recipientFile))
	}
	if err != nil {
		return nil, err
	}
	return backup.ParseRecipients(keys)
}

// writeSettings encrypts an archive, and writes it to the directory to.
func (u *up) writeSettings(archive []byte, to string) error {
	recipients, err := u.recipients()
	if err != nil {
		return err
	}
	encrypted, err := credentials.EncryptFor(archive, recipients...)
	if err != nil {
		return fmt.Errorf("%s: backup.recipients: %w", u.path(hubFile), err)
	}
	if err := atomicfile.MakeDirs(to); err != nil {
		return err
	}
	return atomicfile.WriteFile(filepath.Join(to, settingsFile), encrypted)
}
