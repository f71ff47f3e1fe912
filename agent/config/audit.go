package config

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"os/user"
	"path/filepath"
	"time"

	"github.com/entente-sync/entente/agent/admin/audit"
)

// AuditRead adds a command's direct read of a record to the agent's audit log; see audit.Log.RecordRead.
// It does nothing if there is no log yet, because the agent may be unable to write a file that this user
// has created. A failed write is reported on standard error.
func (s *System) AuditRead(via, system, record string) error {
	r, err := parseAgent(s.AgentFile)
	if err != nil {
		return err
	}
	dir, by := r.Path(r.decodeKeys().Dir), "operator"
	if _, err := os.Stat(filepath.Join(dir, audit.FileName)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if u, err := user.Current(); err == nil {
		by = u.Username
	}
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))
	audit.New(dir, log, time.Now).RecordRead(by, via, system, record)
	return nil
}
