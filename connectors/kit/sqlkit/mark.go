package sqlkit

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// The entry LastTransactionKey begins with the mark that connectors.Rollback describes. Env.State has the highest mark. A standby or
// a backup that lacks synced changes therefore has a lower one, whereas a table rewrite, a restart or a lost log leaves the entry alone.
const (
	// A restore may still be loading the correlations table, and would fail on an entry that it did not write.
	markPauseAfterRestore = 5 * time.Second
	// markPauseAfterFailure keeps an account that may only read from filling the server's log.
	markPauseAfterFailure = time.Minute
	// maxRecentMarks covers a few minutes of a busy table.
	maxRecentMarks = 4096
)

// A KeySequence is an Executor whose table may take its keys from a sequence that inserts do not advance.
type KeySequence[L Loaded] interface {
	// LastKey returns the last number that the sequence has handed out, or 0 if there is none.
	LastKey(ctx context.Context, l L) (int64, error)
	// SkipKeys advances the sequence so that its next number is above last, unless it is above used already. It never sets the
	// sequence back.
	SkipKeys(ctx context.Context, l L, used, last int64) error
}

// markState is the state of a database at its highest mark.
type markState struct {
	Highest int64  `json:"highest"`            // 0 if the database is not known to have a mark
	Server  string `json:"server,omitempty"`   // "" if it is not known
	LastKey int64  `json:"last_key,omitempty"` // see KeySequence
	// FormerKey is LastKey from before the sequence may have been restarted, or 0 once the sequence has passed it; see reserveKeys.
	FormerKey int64 `json:"former_key,omitempty"`
	// Rows is where the table's rows were when they were last known not to be replaced.
	Rows storedRows `json:"rows,omitzero"`
}

// marks is what a table knows about its mark.
type marks struct {
	mu     sync.Mutex
	loaded bool
	markState
	saved       markState
	atStart     atomic.Pointer[int64] // the mark that the database had before this table wrote one; nil until it is read
	recent      []int64               // the latest marks of this run, in ascending order
	lost        int64                 // Rollback.Lost of the last rollback
	due         bool                  // the agent has seen changes since Highest was written
	pausedUntil time.Time
	dropped     bool    // see NoteDropped
	replaced    bool    // the table was truncated or replaced, and AcceptRollback was not called since
	noted       bool    // dropped or replaced was set since FindRollback has last read them
	compared    *Layout // the last layout whose Storage was compared with Rows
}

func (t *Table[L]) markKey() string { return t.StateKey + "_mark" }

// loadMarks returns the state at the highest mark that the database is known to have had.
func (t *Table[L]) loadMarks() (markState, error) {
	m := &t.marks
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.loaded {
		stored, err := t.Env.State.Get(t.markKey())
		if err == nil && stored != nil {
			err = json.Unmarshal(stored, &m.markState)
		}
		if err != nil {
			return markState{}, Misconfigured("cannot read the table's state from Entente's directory: %v", err)
		}
		m.saved, m.loaded = m.markState, true
	}
	return m.markState, nil
}

// parseMark returns 0 for an entry without a mark.
func parseMark(entry string) int64 {
	number, _, _ := strings.Cut(entry, ".")
	mark, _ := strconv.ParseInt(number, 10, 64)
	return mark
}

// saveMarks stores the state if it is new. The caller holds t.marks.mu.
func (t *Table[L]) saveMarks() error {
	m := &t.marks
	if reflect.DeepEqual(m.markState, m.saved) {
		return nil
	}
	if err := connectors.StoreJSON(t.Env.State, t.markKey(), m.markState); err != nil {
		return Misconfigured("cannot store the table's state in Entente's directory: %v", err)
	}
	m.saved = m.markState
	return nil
}

// readMark returns the mark in the database, and the highest mark that it is known to have had, or 0.
func (t *Table[L]) readMark(ctx context.Context) (kept, highest int64, err error) {
	known, err := t.loadMarks()
	if err != nil {
		return 0, 0, err
	}
	if known.Highest == 0 && t.marks.atStart.Load() != nil {
		return 0, 0, nil
	}
	var last Entries
	err = t.withLayout(ctx, ReadOnly, NoFields(), func(ctx context.Context, tx transaction) (err error) {
		if tx.layout.HasCorrelations {
			last, err = tx.Entries(ctx, t.Owner, []connectors.Key{LastTransactionKey})
		}
		return err
	})
	if err != nil {
		return 0, 0, err
	}
	kept = parseMark(last[LastTransactionKey])
	t.marks.atStart.CompareAndSwap(nil, new(kept))
	return kept, known.Highest, nil
}

// NextMark returns the lowest mark that can follow. A database that has it also has the rows that were read before this call.
func (t *Table[L]) NextMark() int64 {
	m := &t.marks
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.Highest == 0 {
		return max(m.lost+1, t.Env.Now().UnixMilli())
	}
	return m.Highest + 1
}

// newTransactionID returns the next entry LastTransactionKey. While a rollback has not been accepted, the entry keeps the mark that
// the database has, so that a write does not hide how far it went back. The caller has called lockWrites.
func (t *Table[L]) newTransactionID(ctx context.Context) (string, error) {
	mark, highest, err := t.readMark(ctx)
	if mark >= highest { // with the time, a mark that follows a restore is also higher than those of all other dumps
		mark = max(t.NextMark()+1, t.Env.Now().UnixMilli())
	}
	return strconv.FormatInt(mark, 10) + "." + rand.Text(), err
}

// noteCommit remembers the mark of a transaction that has committed on the server of l. lastKey is 0 unless it was read.
func (t *Table[L]) noteCommit(id string, l *Layout, lastKey int64) {
	m := &t.marks
	m.mu.Lock()
	defer m.mu.Unlock()
	if mark := parseMark(id); mark > max(m.Highest, m.lost) {
		if lastKey != 0 {
			// A mark may follow a TRUNCATE before FindRollback notices it.
			if m.FormerKey = cmp.Or(m.FormerKey, m.LastKey); lastKey >= m.FormerKey {
				m.FormerKey = 0
			}
		}
		m.Highest, m.Server, m.LastKey = mark, l.Server, cmp.Or(lastKey, m.LastKey)
		m.recent = append(m.recent[max(0, len(m.recent)-maxRecentMarks):], mark)
	}
	_ = t.saveMarks() // FindRollback tries again and reports the error
}

// NoteDropped makes FindRollback report a rollback, because the database's log shows that the table was dropped. A dump may
// replace it long before the correlations table, or without that.
func (t *Table[L]) NoteDropped() {
	t.marks.mu.Lock()
	defer t.marks.mu.Unlock()
	t.marks.dropped, t.marks.noted = true, true
}

// FindRollback returns nil unless the table may have gone back to a state before a write or a call of MarkSynced, or
// was truncated or replaced. It returns a result until AcceptRollback is called. suspected means that the server was replaced. Changes that have no mark yet may then be
// lost, so the result is nil only if the table has no marks at all.
func (t *Table[L]) FindRollback(ctx context.Context, suspected bool) (*connectors.Rollback, error) {
	const op = "look for a restore of"
	kept, highest, err := t.readMark(ctx)
	if err != nil {
		return nil, t.Fail(op, err)
	}
	l, err := t.Layout(ctx, nil)
	if err != nil {
		return nil, t.Fail(op, err)
	}
	m := &t.marks
	m.mu.Lock()
	m.compareStorage(l.Base())
	m.noted = false
	dropped, replaced, server, recent, err := m.dropped, m.replaced, m.Server, m.recent, t.saveMarks()
	m.mu.Unlock()
	if err != nil {
		return nil, t.Fail(op, err)
	}
	hasMark := kept >= highest && (!suspected || highest == 0)
	if hasMark && !dropped && !replaced {
		return nil, nil //nolint:nilnil // no rollback is the usual result
	}
	if l, err = t.Reload(ctx); err != nil {
		return nil, t.Fail(op, err)
	}
	m.mu.Lock()
	m.compareStorage(l.Base())
	m.mu.Unlock()
	r := &connectors.Rollback{Lost: max(highest+1, t.Env.Now().UnixMilli()), Replaced: hasMark}
	if r.Replaced {
		return r, nil
	}
	if !dropped || kept < highest { // otherwise the table was restored, but its mark was not
		r.Kept = min(kept, highest)
	}
	r.Failover = !dropped && (suspected || server != "" && l.Base().Server != server)
	if i, found := slices.BinarySearch(recent, kept); found && i+1 < len(recent) {
		r.FirstLost = recent[i+1]
	}
	return r, nil
}

// AcceptRollback makes the table's present state the one that FindRollback compares with. It also advances the table's sequence
// past the keys of the missed rows, so that new rows do not get them. r must be the result of the last call of FindRollback. A drop or
// a replacement that was noted since that call remains to be found.
func (t *Table[L]) AcceptRollback(ctx context.Context, r *connectors.Rollback) error {
	known, err := t.loadMarks()
	if err != nil {
		return t.Fail("accept the restore of", err)
	}
	if !r.Replaced { // a reload may be about to take the same keys from the sequence
		t.skipKeys(ctx, known.LastKey, known.LastKey)
	}
	t.recent.forget()
	m := &t.marks
	m.mu.Lock()
	defer m.mu.Unlock()
	if r.Replaced {
		m.FormerKey = cmp.Or(m.FormerKey, m.LastKey)
	}
	if m.replaced = m.replaced && m.noted; m.compared != nil {
		m.Rows = storedRowsOf(m.compared)
	}
	if r.Replaced && !m.dropped { // the mark stays valid
		return t.Fail("accept the restore of", t.saveMarks())
	}
	m.Highest, m.lost, m.dropped, m.due = 0, r.Lost, m.dropped && m.noted, true
	if m.pausedUntil = (time.Time{}); !r.Failover {
		m.pausedUntil = t.Env.Now().Add(markPauseAfterRestore)
	}
	return t.Fail("accept the restore of", t.saveMarks())
}

// skipKeys calls KeySequence.SkipKeys. A failure is only logged, because the check of the sequences reports it if it matters.
func (t *Table[L]) skipKeys(ctx context.Context, used, last int64) {
	sequence, ok := t.exec.(KeySequence[L])
	if !ok || last == 0 {
		return
	}
	l, err := t.Layout(ctx, nil)
	if err == nil {
		err = sequence.SkipKeys(ctx, l, used, last)
	}
	if err != nil {
		t.Env.Log.Warn("cannot advance the sequence past the ids that were used before the database went back in time",
			"table", t.Name, "reason", t.exec.Classify(err).Err.Message)
	}
}

// reserveKeys returns a restarted sequence to its former position if ws put back a row whose key it would hand out again, as after a
// rejected TRUNCATE ... RESTART IDENTITY. The keys of the other sides are above that position or below the sequence, and move nothing.
func (t *Table[L]) reserveKeys(ctx context.Context, ws []connectors.Write) {
	known, _ := t.loadMarks() // the write reports an error
	if known.FormerKey == 0 {
		return
	}
	l, err := t.Layout(ctx, nil)
	if err != nil {
		return
	}
	var used []int64
	for i := range ws {
		for _, c := range l.Base().Key {
			text, _ := literal.Format(ws[i].Fields[c.Name])
			if n, err := strconv.ParseInt(text, 10, 64); err == nil && ws[i].Kind == connectors.WriteCreate && n <= known.FormerKey {
				used = append(used, n)
			}
		}
	}
	if len(used) > 0 {
		t.skipKeys(ctx, slices.Max(used), known.FormerKey)
	}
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
	var lastKey int64
	if sequence, ok := t.exec.(KeySequence[L]); ok {
		lastKey, err = sequence.LastKey(ctx, l)
	}
	t.noteCommit(id, l.Base(), lastKey)
	return err
}
