package upcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	hubadmin "github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/hub/backup"
	hubconfig "github.com/entente-sync/entente/hub/config"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// NewBackup returns "entente backup".
func NewBackup() *cobra.Command {
	var file string
	c := cmdutil.NewCommand("backup [DIRECTORY]", "Save a backup now, in addition to the hourly ones",
		`Save an encrypted backup of a running entente up to a new directory, by default entente-backup-TIME. It has your
syncs, links, credentials, accounts and audit log, but not the records' own systems. To use it, pass the directory
and the recovery file to entente restore.

For a separately operated hub, use entente hub backup save.`)
	c.RunE = func(c *cobra.Command, args []string) error {
		u := &up{dir: filepath.Dir(file)}
		if !u.makesBackups() {
			return render.Usagef("entente up has not set up the directory %s; select its directory with -f, or see %sdocs/operate/backup.md", u.dir, render.RepositoryURL)
		}
		now := time.Now()
		to := cmp.Or(cmdutil.OptionalArg(args, 0), now.Format("entente-backup-20060102-150405"))
		if err := os.Mkdir(to, 0o700); err != nil {
			return render.Usagef("%w; name a new directory", err)
		}
		if err := u.saveBackup(c.Context(), to, now); err != nil {
			return errors.Join(err, os.RemoveAll(to))
		}
		return render.Done(c, "saved the backup to "+to+"; copy it off this machine, and keep the recovery file apart from it", "", map[string]string{"directory": to})
	}
	cmdutil.AddAgentFlag(c, &file)
	render.AddOutputFlag(c)
	return c
}

// saveBackup writes the files that the subdirectory backups has to the directory to. The settings come first, so that the
// hub's backup has the pact of each binding.
func (u *up) saveBackup(ctx context.Context, to string, now time.Time) error {
	files, err := u.listSettings()
	if err != nil {
		return err
	}
	archive, err := u.archive(files)
	if err != nil {
		return err
	}
	if err := u.writeSettings(archive, to); err != nil {
		return err
	}
	if !u.has(hubFile) {
		return nil
	}
	socket, err := hubconfig.HubSocket(u.path(hubFile))
	if err != nil {
		return err
	}
	recipients, err := u.recipients()
	if err != nil {
		return err
	}
	stream, err := hubadmin.NewClient(socket).OpenBackup(ctx)
	if adminrpc.CodeOf(err) == adminrpc.CodeNotRunning {
		return render.EnvironmentError(fmt.Errorf("entente up is not running; start it, or copy its last backup from %s", u.path(backupsDir)))
	} else if err != nil {
		return err
	}
	defer stream.Close()
	unnamed := filepath.Join(to, "hub")
	report, err := backup.Copy(unnamed, stream, nil, recipients)
	if err != nil {
		return err
	}
	// With the name of a scheduled backup, it sorts by time if the directory gets later ones.
	name := filepath.Join(to, backup.FileName(report.Hub, now))
	if err := os.Rename(unnamed, name); err != nil {
		return err
	}
	return atomicfile.WriteFile(name+".verified", nil) // Copy has read it back
}
