package upcmd

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"time"

	"filippo.io/age"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/hub/backup"
	hubconfig "github.com/entente-sync/entente/hub/config"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// The hub makes its own backups, and the agent rebuilds its store from the hub. What remains are the settings: the
// files of listSettings. They are kept beside the hub's backups, encrypted for the same keys.

const (
	// settingsFile is a ZIP archive, encrypted with age.
	settingsFile     = "settings.zip.age"
	settingsInterval = time.Minute
	// Each hour gets a copy of settingsFile, of which the newest hourlyCopies are kept. hourlyLayout is the name of a copy, as a
	// layout of its time in UTC.
	hourlyLayout  = "settings-20060102T15.zip.age"
	hourlyPattern = "settings-????????T??.zip.age"
	hourlyCopies  = 6
	// backupPauseFactor keeps the backups of a large hub from taking more than a hundredth of the time.
	backupPauseFactor = 100
	// lastBackupTimeout limits how long a backup of the hub delays the stop.
	lastBackupTimeout = 20 * time.Second
)

// backUpSettings keeps the backups of the settings and of the hub up to date until ctx ends. A failure does not stop the sync.
func (u *up) backUpSettings(ctx context.Context) error {
	if !u.makesBackups() {
		return nil
	}
	var saved settingsFiles
	var previous hubBackup
	for last := false; ; last = !retry.Sleep(ctx, settingsInterval) {
		files, err := u.saveSettings(saved, time.Now())
		if err == nil && !maps.Equal(files.withoutData(), saved.withoutData()) {
			previous.next = time.Time{} // the files of a new sync cannot be used without its pact
		}
		if err == nil && saved != nil && u.node != nil {
			err = u.backUpHub(ctx, &previous)
		}
		if err != nil {
			u.log.Warn("cannot back up the settings; trying again in a minute", "error", err)
			u.backupFailure.Store(&err)
		} else {
			saved = files
			u.backupFailure.Store(nil)
		}
		if last {
			return nil
		}
	}
}

// makesBackups is false in a directory that "entente agent init" has set up.
func (u *up) makesBackups() bool { return u.has(hubFile) || u.has(recipientFile) }

// backupProblems reports a backup that has failed, and backups that would be lost together with the data.
func (u *up) backupProblems() (all []*adminv1.Problem) {
	if err := u.backupFailure.Load(); err != nil {
		all = append(all, &adminv1.Problem{
			Code: admin.CodeBackupFailed, Message: "the last backup failed, and is retried: " + (*err).Error(),
			Remedy: "Check the space and the permissions of " + u.path(backupsDir) + ".",
		})
	}
	// A link leads to a place that somebody has chosen for the backups.
	if info, err := os.Lstat(u.path(backupsDir)); err == nil && info.IsDir() && u.makesBackups() {
		all = append(all, &adminv1.Problem{
			Code: admin.CodeBackupLocal, Message: "the backups are in " + u.path(backupsDir) + ", beside the data",
			Remedy: "Have them copied to another machine regularly, and then dismiss this in the inbox.",
		})
	}
	return all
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

// saveSettings writes the backup of the settings, unless its files are as in saved and this hour has its copy. It returns their
// present state.
func (u *up) saveSettings(saved settingsFiles, now time.Time) (settingsFiles, error) {
	files, err := u.listSettings()
	if err != nil {
		return nil, err
	}
	hourly := backupsDir + "/" + now.UTC().Format(hourlyLayout)
	if maps.Equal(files, saved) && u.has(backupsDir+"/"+settingsFile) && u.has(hourly) {
		return saved, nil
	}
	archive, err := u.archive(files)
	if err != nil {
		return nil, err
	}
	if err := u.writeSettings(archive, u.path(backupsDir)); err != nil {
		return nil, err
	}
	if u.has(hourly) {
		return files, nil
	}
	return files, u.copySettings(hourly)
}

// copySettings copies the backup of the settings to the name of an hourly copy, and deletes the oldest copies.
func (u *up) copySettings(name string) error {
	encrypted, err := os.ReadFile(u.path(backupsDir + "/" + settingsFile))
	if err != nil {
		return err
	}
	if err := atomicfile.WriteFile(u.path(name), encrypted); err != nil {
		return err
	}
	copies, err := fs.Glob(os.DirFS(u.path(backupsDir)), hourlyPattern) // sorted by name, and so by time
	if err != nil {
		return err
	}
	for _, old := range copies[:max(0, len(copies)-hourlyCopies)] {
		if err := os.Remove(u.path(backupsDir + "/" + old)); err != nil {
			return err
		}
	}
	return nil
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
