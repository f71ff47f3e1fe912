package csv

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv/sheet"
	"github.com/entente-sync/entente/connectors/csv/volume"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// sink is an object that writes.
type sink struct{ *table }

// request is one call of Write that waits for a rewrite of the file.
type request struct {
	writes  []connectors.Write
	results chan []connectors.WriteResult
}

// Write implements connectors.Sink. The call that gets the lock also performs the calls that have been
// waiting for it, so that they share one rewrite.
func (t sink) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	r := &request{ws, make(chan []connectors.WriteResult, 1)}
	if err := ctx.Err(); err != nil || len(ws) == 0 {
		return t.failAll(len(ws), err)
	}
	t.queueMu.Lock()
	t.queue = append(t.queue, r)
	t.queueMu.Unlock()
	select {
	case results := <-r.results:
		return results
	case t.busy <- struct{}{}:
		t.writeQueue(ctx)
		t.unlock()
		return <-r.results
	case <-ctx.Done():
	}
	if len(t.dequeue(func(queued *request) bool { return queued == r })) == 0 {
		return t.failAll(len(ws), fmt.Errorf("%w: %w", volume.ErrAmbiguous, ctx.Err()))
	}
	return t.failAll(len(ws), ctx.Err())
}

// dequeue removes and returns the requests that match.
func (t *table) dequeue(match func(*request) bool) (removed []*request) {
	t.queueMu.Lock()
	defer t.queueMu.Unlock()
	removed = lists.Filter(t.queue, match)
	t.queue = slices.DeleteFunc(t.queue, match)
	return removed
}

func (t *table) failAll(n int, err error) []connectors.WriteResult {
	return slices.Repeat([]connectors.WriteResult{{Err: t.classify("write "+t.File, err)}}, n)
}

func (t *table) writeQueue(ctx context.Context) {
	err := t.load(ctx)
	requests := t.dequeue(func(*request) bool { return true })
	var ws []connectors.Write
	for _, r := range requests {
		ws = append(ws, r.writes...)
	}
	results := t.failAll(len(ws), err)
	if err == nil {
		t.rewrite(ctx, ws, results)
	}
	for _, r := range requests {
		n := len(r.writes)
		r.results <- results[:n:n]
		results = results[n:]
	}
}

// rewrite applies the valid writes to the file and fills in results.
func (t *table) rewrite(ctx context.Context, ws []connectors.Write, results []connectors.WriteResult) {
	var edits []rowEdit
	planned := map[connectors.Key]bool{}
	for i := range ws {
		edit, err := t.current.plan(&ws[i])
		key := edit.Key
		if err == nil && planned[key] {
			err = &connectors.Error{Class: connectors.ClassUnavailable, Message: "another write has the same key"}
		}
		if err != nil {
			results[i].Err = t.classify(ws[i].Kind.String()+" a row", err)
			continue
		}
		results[i].Key, planned[key], edits = key, true, append(edits, edit)
	}
	if len(edits) == 0 {
		return
	}
	err := t.commit(ctx, edits)
	for i := range results {
		switch r := &results[i]; {
		case r.Err != nil:
		case err != nil:
			*r = connectors.WriteResult{Err: t.classify("write "+t.File, err)}
		case t.Access != WriteOnly && ws[i].Kind != connectors.WriteDelete:
			if r.Record, _ = t.current.record(r.Key, ws[i].Select); r.Record != nil { // otherwise Read reports why
				r.Revision = r.Record.Revision
			}
		}
	}
}

// restoreLostRows appends the rows that an outdated save lacks; see pendingLost. If that fails, they stay held until
// the next call.
func (t *table) restoreLostRows(ctx context.Context) {
	var edits []rowEdit
	for _, key := range t.saved.Keys {
		if t.saved.Pending[key].Outdated {
			cells := map[string]string{}
			for name, i := range t.current.columns {
				cells[name] = t.saved.Rows[key].Cells[i]
			}
			edits = append(edits, rowEdit{Key: key, Cells: cells})
		}
	}
	if len(edits) == 0 || t.Access != ReadWrite {
		return
	}
	err := t.commit(ctx, edits)
	t.env.Log.Warn("a file was saved without rows that the agent had added, so it adds them again", "file", t.File, "rows", len(edits), "error", err)
}

// render returns the content with the edits, and sets their Shown. Other cells keep their bytes.
func (v *version) render(edits []rowEdit) ([]byte, error) {
	for i := range edits {
		e := &edits[i]
		e.Shown = map[string]string{}
		for name, cell := range e.Cells {
			e.Shown[name] = v.column(name).display(cell)
		}
	}
	target := v.sheet
	changes := make([]sheet.Edit, len(edits))
	for i, e := range edits {
		if changes[i].Row = v.entries[e.Key].row; e.Remove {
			continue
		}
		changes[i].Cells = map[int]string{}
		for name, cell := range e.Shown {
			changes[i].Cells[v.columns[name]] = cell
			if target.Charset.CanEncode(cell) {
				continue
			}
			var ok bool
			if target, ok = target.Recode(); !ok {
				return nil, waiting(v.info.Name, "has bytes that are not valid in its encoding, which lacks a character that is to be written")
			}
		}
	}
	if v.heldEnd() != nil {
		return target.ApplyAboveLast(changes), nil
	}
	return target.Apply(changes), nil
}

// canEncode reports whether a cell can be written. If the scope names a Unicode encoding, a file that was saved
// in another is converted back once that is necessary.
func (v *version) canEncode(cell string) bool {
	return v.sheet.Charset.CanEncode(cell) || v.dialect.Charset.IsUnicode() && v.dialect.Charset.CanEncode(cell)
}

// commit replaces the file with an edited one, and makes that the current version.
func (t *table) commit(ctx context.Context, edits []rowEdit) error {
	old, rows := t.current, len(t.current.sheet.Rows)
	for _, e := range edits {
		if old.entries[e.Key].row == nil {
			rows++
		} else if e.Remove {
			rows--
		}
	}
	content, err := old.render(edits)
	if err != nil {
		return err
	}
	write := &ownWrite{Sum: checksum(content), At: max(t.env.Now().UnixNano(), t.saved.LastWrite+1)}
	if t.Access != WriteOnly {
		write.Edits = edits
	}
	v, err := t.parseVersion(old.info, content, comparison{old: t.saved.with(write), now: t.env.Now()})
	if err != nil || len(v.sheet.Rows) != rows { // a new quote has closed a stray one
		return waiting(t.File, "has a malformed row that would swallow others after this write")
	}
	if err := t.startSyncing(); err != nil {
		return err
	}
	if bytes.Equal(content, old.content) { // a cell may now mean what it has shown
		t.unsaved = true
		return t.accept(v)
	}
	// After a crash or a lost response, the content must be recognized as the agent's.
	t.journal.ownWrite = *write
	v.info, err = t.replace(ctx, old.info, old.content, content)
	if errors.Is(err, volume.ErrChanged) {
		return &connectors.Error{Class: connectors.ClassConflict, Err: err}
	}
	if err != nil {
		return err
	}
	t.seen, t.seenAt, v.next.File = v.info, time.Now(), v.info
	if err := t.accept(v); err != nil {
		return &connectors.Error{Class: connectors.ClassAmbiguous, Err: err}
	}
	t.journal.ownWrite = ownWrite{}
	t.removeReplaced(ctx)
	_ = t.saveJournal() // the stored one is valid too
	return nil
}

// plan validates a write, and returns its edit.
func (v *version) plan(w *connectors.Write) (rowEdit, error) {
	switch {
	case len(w.Deltas) > 0 || !slices.Contains([]connectors.WriteKind{connectors.WriteCreate, connectors.WriteUpdate, connectors.WriteDelete}, w.Kind):
		return rowEdit{}, invalid("", "rows can only be created, updated and deleted")
	case w.Kind == connectors.WriteCreate:
		return v.planCreate(w.Fields, w.Correlation)
	}
	if _, exists := v.entries[w.Key]; !exists && w.Kind == connectors.WriteUpdate && len(w.Previous) > 0 {
		return v.planRestore(w)
	}
	e, err := v.find(w.Key)
	if err != nil {
		return rowEdit{}, err
	}
	if w.IfRevision != "" && w.IfRevision != v.revision(e) {
		return rowEdit{}, &connectors.Error{Class: connectors.ClassConflict, Message: v.at(e.row, "the row changed since it was read")}
	}
	if w.Kind == connectors.WriteDelete {
		return rowEdit{Key: w.Key, Remove: true}, nil
	}
	return v.planUpdate(w.Key, w.Fields)
}

func (v *version) planUpdate(key connectors.Key, fields map[string]value.Value) (rowEdit, error) {
	cells, err := v.encodeAll(fields)
	if err != nil {
		return rowEdit{}, err
	}
	e := v.entries[key]
	if !v.sheet.CanEdit(e.row) {
		return rowEdit{}, invalid("", v.at(e.row, "the row has bytes that a rewrite would change; correct them or scope.encoding"))
	}
	parts, _ := sqlkit.SplitKey(key, len(v.Key)) // the row has a valid key
	for i, name := range v.Key {
		cell, written := cells[name]
		was, _ := v.decode(name, e.known.Cells[v.columns[name]])
		switch now, _ := v.decode(name, cell); {
		case !written || now.Equal(was):
			delete(cells, name) // another spelling would be another key
		case v.unescape(name, cell) != parts[i]: // otherwise the write undoes a spreadsheet's change
			return rowEdit{}, invalid(name, v.at(e.row, "the key column %q cannot be changed", name))
		}
	}
	return rowEdit{Key: key, Cells: cells}, nil
}

func (v *version) planCreate(fields map[string]value.Value, correlation string) (rowEdit, error) {
	cells, err := v.encodeAll(fields)
	if err != nil {
		return rowEdit{}, err
	}
	generated := v.GenerateKey && cells[v.Key[0]] == ""
	if generated {
		cells[v.Key[0]] = cmp.Or(correlation, schema.NewCorrelation())
	}
	parts := make([]string, len(v.Key))
	for i, name := range v.Key {
		parts[i] = v.unescape(name, cells[name])
		if _, ok := joinKey(parts[:i+1]); !ok {
			return rowEdit{}, invalid(name, fmt.Sprintf("the key column %q is empty or too long; map it in the binding, or set scope.generate_key", name))
		}
	}
	key, _ := joinKey(parts)
	e, exists := v.entries[key]
	switch {
	case !exists:
		return rowEdit{Key: key, Cells: cells}, nil
	case e.problem != "":
		return rowEdit{}, invalid("", e.problem)
	case generated || v.Access == WriteOnly: // a repetition after a lost response
		return v.planUpdate(key, fields)
	}
	return rowEdit{}, invalid("", v.at(e.row, "a row with this key exists; give the pact a natural key, so that such records are linked"))
}

// planRestore appends the whole row for an update of a write-only file whose reader has removed it.
func (v *version) planRestore(w *connectors.Write) (rowEdit, error) {
	fields := maps.Clone(w.Previous)
	maps.Copy(fields, w.Fields)
	edit, err := v.planCreate(fields, string(w.Key))
	if err == nil && edit.Key != w.Key {
		err = invalid(v.Key[0], "the key of a row cannot be changed")
	}
	return edit, err
}

// encodeAll returns the cells for fields, by column.
func (v *version) encodeAll(fields map[string]value.Value) (map[string]string, error) {
	cells := make(map[string]string, len(fields))
	for _, name := range lists.SortedKeys(fields) {
		if _, ok := v.columns[name]; !ok {
			return nil, invalid(name, fmt.Sprintf("%s needs exactly one column %q", v.info.Name, name))
		}
		cell, err := v.encode(name, fields[name])
		if err != nil {
			return nil, invalid(name, fmt.Sprintf("%s, column %q: %v", v.info.Name, name, err))
		}
		if strings.Contains(cell, "\x00") {
			return nil, invalid(name, fmt.Sprintf("%s, column %q: the text has a NUL character, which would make the file look partly written", v.info.Name, name))
		}
		if !v.canEncode(cell) {
			return nil, invalid(name, fmt.Sprintf("%s, column %q: the text has a character that the file's encoding lacks", v.info.Name, name))
		}
		cells[name] = cell
	}
	return cells, nil
}
