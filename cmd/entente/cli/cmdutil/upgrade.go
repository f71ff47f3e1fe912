package cmdutil

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/upgrade"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/daemon"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/migrate"
)

const codeUpgrade = "data.upgrade"

// Upgrade converts the data directories that an earlier version has written, before a server opens them. report receives its
// progress, which also keeps systemd waiting for the start.
func Upgrade(ctx context.Context, report func(string), dataDirs ...configfile.DataDir) error {
	var dirs []migrate.Directory
	for _, d := range dataDirs {
		dirs = append(dirs, d.Directory)
		if isPending, err := d.IsPending(); err != nil {
			return err
		} else if !isPending {
			continue
		}
		if err := daemon.CheckDataDir(d.Doc, d.Path, d.Store); err != nil {
			return render.EnvironmentError(err)
		}
	}
	err := migrate.Run(ctx, migrate.Options{Space: atomicfile.Space, Now: time.Now, Report: func(text string) {
		report(text)
		_ = notify(fmt.Sprint("EXTEND_TIMEOUT_USEC=", time.Minute.Microseconds())) // NotifyStarted reports a broken socket
	}}, dirs...)
	if err == nil || errors.Is(err, configfile.ErrInvalid) || errors.Is(err, context.Canceled) {
		return err
	}
	return render.EnvironmentError(fmt.Errorf("%s: %w; no data is lost; %s", codeUpgrade, err, adviseOnUpgrade(err)))
}

// UpgradeInLog is Upgrade for a server whose output is its log.
func UpgradeInLog(ctx context.Context, log *slog.Logger, dir configfile.DataDir) error {
	return Upgrade(ctx, func(text string) { log.Warn("upgrade of the data directory", "step", text) }, dir)
}

func adviseOnUpgrade(err error) string {
	switch {
	case errors.Is(err, badgerdir.ErrLocked):
		return "stop the Entente that is running there, and start again"
	case errors.Is(err, badgerdir.ErrDiskFull), atomicfile.IsNoSpace(err):
		return "free that much space for a copy of the data, and start again"
	case errors.Is(err, migrate.ErrReadOnly):
		return "make the file writable, or make those changes yourself, and start again"
	case errors.Is(err, upgrade.ErrBusy):
		return "run 0.2 until that check has ended, and upgrade then"
	case errors.Is(err, store.ErrDamaged):
		return "move the directory store away, and start again, which rebuilds it from the hub"
	case errors.Is(err, state.ErrDamaged):
		return "replace the node, or restore a backup"
	}
	return "correct the cause and start again, or run the earlier version"
}
