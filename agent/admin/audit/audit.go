// Package audit keeps a site's audit log: who accepted, changed, paused, released or revoked what,
// and when.
//
// The log is the file [FileName] in the agent's data directory, with one JSON object per line. It is
// separate from the store, so it survives a rebuild of the store. It is never truncated, and only
// [Log.Redact] changes a line.
//
// It imports nothing else of agent.
package audit

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// FileName is the name of the log in the data directory.
const FileName = "audit.jsonl"

// Actors besides operators and partners.
const (
	ByAgent = "Entente" // this agent, without an operator's command
	ByHub   = "hub"     // the hub or its operator
)

// actionDamaged stands in a listing for a line that cannot be decoded.
const actionDamaged = "damaged line in the audit log"

// line is the JSON form of an event.
type line struct {
	Time    time.Time         `json:"time"`
	By      string            `json:"by"`
	Action  string            `json:"action"`
	Reason  string            `json:"reason,omitempty"`
	Details map[string]string `json:"details,omitempty"`
}

// Log is the audit log of one agent. It is safe for concurrent use, and holds no open file. It
// implements the admin API's AuditService.
type Log struct {
	path  string
	log   *slog.Logger
	now   func() time.Time
	mu    sync.Mutex
	reads map[[4]string]time.Time // when RecordRead last recorded each read
}

// New returns the audit log in the data directory dir. Events are also written to log.
func New(dir string, log *slog.Logger, now func() time.Time) *Log {
	return &Log{path: filepath.Join(dir, FileName), log: log, now: now, reads: map[[4]string]time.Time{}}
}

// RecordCaller is like Record for an action of the admin API's caller in ctx.
func (l *Log) RecordCaller(ctx context.Context, action, reason string, details ...any) {
	l.Record(adminrpc.CallerFrom(ctx).String(), action, reason, details...)
}

// readInterval is how long a repeated read is not recorded again. The console repeats a preview at every
// edit.
const readInterval = 10 * time.Minute

// RecordRead records that an operator has read local records that are not shared, or may not be. via
// names the feature, such as "mapping preview". records has their numbers, or is "all".
func (l *Log) RecordRead(by, via, system, records string) {
	key, now := [4]string{by, via, system, records}, l.now()
	l.mu.Lock()
	maps.DeleteFunc(l.reads, func(_ [4]string, at time.Time) bool { return now.Sub(at).Abs() >= readInterval })
	_, repeated := l.reads[key]
	if !repeated {
		l.reads[key] = now
	}
	l.mu.Unlock()
	if !repeated {
		l.Record(by, "unshared records read", "", "via", via, "system", system, "records", records)
	}
}

// Record appends an event and syncs the file. action is a short phrase such as "system paused".
// details are alternating keys and values, as in package slog, and must not contain secrets or field
// values. The action has already happened, so a failed write is only logged, with the event.
func (l *Log) Record(by, action, reason string, details ...any) {
	var logged []any
	event := line{By: by, Action: action, Reason: reason, Details: map[string]string{}}
	for _, attr := range slog.Group("", details...).Value.Group() {
		text := attr.Value.Resolve().String()
		if text != "" {
			event.Details[attr.Key] = text
		}
		if attr.Value.Kind() == slog.KindAny { // a log in JSON would show a fingerprint as a list of numbers
			attr.Value = slog.StringValue(text)
		}
		logged = append(logged, attr)
	}
	l.log.Info("audit: "+action, append(logged, "by", by, "reason", reason)...)
	l.mu.Lock()
	defer l.mu.Unlock()
	event.Time = l.now().UTC().Truncate(time.Millisecond)
	if err := l.append(event); err != nil {
		l.log.Error("cannot write the audit log; the event is only in this log. Check the disk", "action", action, "error", err)
	}
}

func (l *Log) append(event line) error {
	b, err := json.Marshal(event)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(l.path, os.O_RDWR|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close() // Sync reports write errors
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if last := make([]byte, 1); size > 0 {
		if _, err := f.ReadAt(last, size-1); err != nil {
			return err
		}
		if last[0] != '\n' { // a crash cut the previous line short
			b = append([]byte{'\n'}, b...)
		}
	}
	if _, err := f.Write(append(b, '\n')); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return err
	}
	if size == 0 {
		return atomicfile.SyncDir(filepath.Dir(l.path))
	}
	return nil
}
