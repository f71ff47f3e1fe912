package sqlkit

import (
	"context"
	"crypto/rand"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// The entry LastTransactionKey begins with a mark: a number that grows with each write of the agent, and after it has
// seen changes of users. Env.State has the highest one. A dump or a backup that lacks synced changes therefore has
// a lower mark, whereas a table rewrite, a restart or a lost log leaves the entry alone.
const (
	// A restore may still be loading the correlations table, and would fail on an entry that it did not write.
	markPauseAfterRestore = 5 * time.Second
	// markPauseAfterFailure keeps an account that may only read from filling the server's log.
	markPauseAfterFailure = time.Minute
)

// marks is what a table knows about its mark.
type marks struct {
	mu             sync.Mutex
	loaded         bool
	highest, saved int64
	due            bool // the agent has seen changes since highest was written
	pausedUntil    time.Time
	dropped        bool // see NoteDropped
}

func (t *Table[L]) markKey() string { return t.StateKey + "_mark" }

// highestMark returns the highest mark that the database is known to have had, or 0.
func (t *Table[L]) highestMark() (int64, error) {
	m := &t.marks
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.loaded {
		stored, err := t.Env.State.Get(t.markKey())
		if err != nil {
			return 0, Misconfigured("cannot read the table's state from Entente's directory: %v", err)
		}
		m.highest, m.loaded = parseMark(string(stored)), true
		m.saved = m.highest
	}
	return m.highest, nil
}

// parseMark returns 0 for an entry without a mark.
func parseMark(entry string) int64 {
	number, _, _ := strings.Cut(entry, ".")
	mark, _ := strconv.ParseInt(number, 10, 64)
	return mark
}

// saveMark stores the highest mark if it is new. The caller holds t.marks.mu.
func (t *Table[L]) saveMark() error {
	m := &t.marks
	if m.highest == m.saved {
		return nil
	}
	if err := t.Env.State.Set(t.markKey(), strconv.AppendInt(nil, m.highest, 10)); err != nil {
		return Misconfigured("cannot store the table's state in Entente's directory: %v", err)
	}
	m.saved = m.highest
	return nil
}

// lacksMark reports whether the database has a lower mark than it had.
func (t *Table[L]) lacksMark(ctx context.Context) (bool, error) {
	highest, err := t.highestMark()
	if err != nil || highest == 0 {
		return false, err
	}
	var last Entries
	err = t.withLayout(ctx, ReadOnly, NoFields(), func(ctx context.Context, tx transaction) (err error) {
		if tx.layout.HasCorrelations {
			last, err = tx.Entries(ctx, t.Owner, []connectors.Key{LastTransactionKey})
		}
		return err
	})
	return err == nil && parseMark(last[LastTransactionKey]) < highest, err
}

// newTransactionID returns the next entry LastTransactionKey. It has no mark while a restore has not been accepted,
// so that a write does not hide the restore. The caller has called lockWrites.
func (t *Table[L]) newTransactionID(ctx context.Context) (string, error) {
	if restored, err := t.lacksMark(ctx); err != nil {
		return "", err
	} else if restored {
		return "0." + rand.Text(), nil
	}
	highest, err := t.highestMark()
	// With the time, a mark that follows a restore is also higher than those of all other dumps.
	return strconv.FormatInt(max(highest+1, t.Env.Now().UnixMilli()), 10) + "." + rand.Text(), err
}

// noteCommit remembers the mark of a transaction that has committed.
func (t *Table[L]) noteCommit(id string) {
	m := &t.marks
	m.mu.Lock()
	defer m.mu.Unlock()
	m.highest = max(m.highest, parseMark(id))
	_ = t.saveMark() // IsRestored tries again and reports the error
}

// NoteDropped makes IsRestored report true, because the database's log shows that the table was dropped. A dump may
// replace it long before the correlations table, or without that.
func (t *Table[L]) NoteDropped() {
	t.marks.mu.Lock()
	defer t.marks.mu.Unlock()
	t.marks.dropped = true
}

// IsRestored reports whether the table may have gone back to a state before a write or a call of MarkSynced. It
// does so until AcceptRestore is called.
func (t *Table[L]) IsRestored(ctx context.Context) (bool, error) {
	const op = "look for a restore of"
	restored, err := t.lacksMark(ctx)
	if err != nil {
		return false, t.Fail(op, err)
	}
	t.marks.mu.Lock()
	defer t.marks.mu.Unlock()
	return restored || t.marks.dropped, t.Fail(op, t.saveMark())
}

// AcceptRestore makes the table's present state the one that IsRestored compares with.
func (t *Table[L]) AcceptRestore() error {
	m := &t.marks
	m.mu.Lock()
	defer m.mu.Unlock()
	m.highest, m.dropped, m.due, m.pausedUntil = 0, false, true, t.Env.Now().Add(markPauseAfterRestore)
	return t.Fail("accept the restore of", t.saveMark())
}

// MarkSynced raises the mark if the agent has seen changes: now, or before a call that could not write. A failure
// only keeps a restore from being detected, so it is logged and does not stop the sync.
func (t *Table[L]) MarkSynced(ctx context.Context, changed bool) {
	m, now := &t.marks, t.Env.Now()
	m.mu.Lock()
	due, paused := m.due || changed, now.Before(m.pausedUntil)
	m.due = due && paused
	m.mu.Unlock()
	if !due || paused {
		return
	}
	err := t.writeMark(ctx)
	if err == nil || ctx.Err() != nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.due = true
	if f := t.exec.Classify(err); !f.Locked {
		m.pausedUntil = now.Add(markPauseAfterFailure)
		t.logOnce(t.markKey()).Warn("cannot write to the correlations table; until that works, a restore from a dump is not detected",
			"table", t.Name, "reason", f.Err.Message)
	}
}

func (t *Table[L]) writeMark(ctx context.Context) error {
	unlock, err := t.lockWrites(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if err := t.prepare(ctx, nil, Commit); err != nil {
		return err
	}
	id, err := t.newTransactionID(ctx)
	if err != nil {
		return err
	}
	l, err := t.Layout(ctx, nil)
	if err != nil {
		return err
	}
	if err := t.transact(ctx, l, Commit, id, func(context.Context, transaction) error { return nil }); err != nil {
		return err
	}
	t.noteCommit(id)
	return nil
}
