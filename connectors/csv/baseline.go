package csv

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv/reformat"
	"github.com/entente-sync/entente/connectors/csv/sheet"
	"github.com/entente-sync/entente/connectors/csv/volume"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxOpenTime is how long a program is assumed to keep a file open: over a long weekend. A save that undoes
// an older write of the agent is an edit.
const maxOpenTime = 4 * 24 * time.Hour

// baseline describes the last accepted version, and is kept in Env.State. Without it, a row that is missing
// after a restart is not found, rather than deleted, and reformatting looks like an edit. Times are in Unix
// nanoseconds. A baseline and its rows are not changed once they are in use.
type baseline struct {
	File    volume.Info
	Sum     string
	Charset string
	Columns []string
	// Keys has the keys in the order of the file, including those of missing rows that are not deleted yet.
	Keys []connectors.Key
	// Rows has the last state of each of Keys that could be synced.
	Rows    map[connectors.Key]*knownRow
	Pending map[connectors.Key]pending
	// Removed has the time at which the agent removed a row, by removalID, until a save lacks that row too.
	Removed map[string]int64
	// LastWrite is the time of the agent's last write. Expires is when the first of those that Rows and Removed
	// describe is forgotten, or 0.
	LastWrite, Expires int64
	// Deleted has the keys whose deletion the agent has not acknowledged.
	Deleted []connectors.Key
	// Ended means that the last version of another program ended with a line ending.
	Ended bool
}

// knownRow is the meaning of a row.
type knownRow struct {
	// Cells has a text for each column, in the formats of the scope.
	Cells []string
	// Shown has the texts in the file that differ from Cells, by column.
	Shown map[string]string
	// Stale and Doubtful are as in connectors.Record.
	Stale, Doubtful []string
	// Added is when the agent added the row, and Replaced has the texts that it overwrote, oldest first. Both are
	// kept until a save shows that its program had loaded that write.
	Added    int64
	Replaced map[string][]replacedCell
}

type replacedCell struct {
	Cell string
	At   int64
}

// ownWrite describes one rewrite of the file by the agent.
type ownWrite struct {
	Sum   string    `json:"sum"` // of the new content
	At    int64     `json:"at"`
	Edits []rowEdit `json:"edits"`
}

// rowEdit adds, changes or removes a row.
type rowEdit struct {
	Key    connectors.Key `json:"key"`
	Remove bool           `json:"remove,omitempty"`
	// Cells has the new meanings by column, and Shown the new texts in the file.
	Cells map[string]string `json:"cells,omitempty"`
	Shown map[string]string `json:"shown,omitempty"`
}

// removalID stands for the key of a removed row, which may have been erased, and for what a spreadsheet makes of it.
func removalID(key connectors.Key) string {
	if reformat.HasZeroOrPlus(string(key)) {
		key = connectors.Key(strings.TrimLeft(string(key), "+0"))
	}
	return sqlkit.Digest(string(key))
}

// with returns the baseline after a write of the agent.
func (b *baseline) with(w *ownWrite) *baseline {
	next := *b
	next.Sum, next.LastWrite = w.Sum, w.At
	next.Keys, next.Rows, next.Pending, next.Removed = slices.Clone(b.Keys), cloned(b.Rows), cloned(b.Pending), cloned(b.Removed)
	removed := map[connectors.Key]bool{}
	for _, e := range w.Edits {
		row, exists := next.Rows[e.Key]
		_, lost := next.Pending[e.Key]
		delete(next.Pending, e.Key)
		switch {
		case e.Remove:
			removed[e.Key], next.Removed[removalID(e.Key)] = true, w.At
			delete(next.Rows, e.Key)
			continue
		case !exists:
			next.Keys = append(next.Keys, e.Key)
			delete(next.Removed, removalID(e.Key))
		}
		if !exists || lost {
			row = &knownRow{Cells: make([]string, len(b.Columns)), Added: w.At}
		}
		next.Rows[e.Key] = row.with(e, b.Columns, w.At)
	}
	next.Keys = slices.DeleteFunc(next.Keys, func(key connectors.Key) bool { return removed[key] })
	return &next
}

func (r *knownRow) with(e rowEdit, columns []string, at int64) *knownRow {
	next := r.clone()
	for name, cell := range e.Cells {
		i := slices.Index(columns, name)
		if i < 0 { // the baseline is older than the write
			continue
		}
		if r.Added != at && cell != r.Cells[i] {
			earlier := lists.Without(r.Replaced[name], func(c replacedCell) bool { return c.Cell == r.Cells[i] })
			next.Replaced = withEntry(next.Replaced, name, append(earlier, replacedCell{r.Cells[i], at}))
		}
		next.Cells[i] = cell
		next.unmark(name)
	}
	for name, shown := range e.Shown {
		if i := slices.Index(columns, name); i >= 0 {
			next.set(i, name, next.Cells[i], shown)
		}
	}
	return next
}

func (r *knownRow) clone() *knownRow {
	return &knownRow{slices.Clone(r.Cells), maps.Clone(r.Shown), slices.Clone(r.Stale), slices.Clone(r.Doubtful), r.Added, maps.Clone(r.Replaced)}
}

// set sets the meaning and the text of the column with the given position and name.
func (r *knownRow) set(i int, name, cell, shown string) {
	r.Cells[i] = cell
	delete(r.Shown, name)
	if shown != cell {
		r.Shown = withEntry(r.Shown, name, shown)
	}
}

func (r *knownRow) markStale(name string) {
	r.Stale = lists.Add(r.Stale, name)
}

// unmark forgets the doubts about a column, whose cell has changed again.
func (r *knownRow) unmark(name string) {
	isName := func(other string) bool { return other == name }
	r.Stale, r.Doubtful = slices.DeleteFunc(r.Stale, isName), slices.DeleteFunc(r.Doubtful, isName)
}

// cloned is maps.Clone, but never returns nil.
func cloned[K comparable, V any](m map[K]V) map[K]V {
	c := make(map[K]V, len(m))
	maps.Copy(c, m)
	return c
}

// withEntry sets an entry of a map that may be nil.
func withEntry[V any](m map[string]V, key string, v V) map[string]V {
	if m == nil {
		m = map[string]V{}
	}
	m[key] = v
	return m
}

// charsetOf returns the encoding of content, whose checksum is sum. The first version of a file must be in the
// declared one, or in UTF-8. A later one may be in any code page, which the earlier texts then identify.
func (b *baseline) charsetOf(content []byte, sum string, declared sheet.Charset) sheet.Charset {
	if last, ok := sheet.LookupCharset(b.Charset); ok && b.Charset != "" && sum == b.Sum {
		return last
	}
	charset := declared.Recognize(content)
	if b.Sum == "" || charset.Name() != "utf-8" || utf8.Valid(content) {
		return charset
	}
	const maxWords = 50
	var words []string
	collect := func(cells []string) {
		for word := range strings.FieldsSeq(strings.Join(cells, " ")) {
			if !sheet.IsASCII([]byte(word)) && len(words) < maxWords && !slices.Contains(words, word) {
				words = append(words, word)
			}
		}
	}
	collect(b.Columns)
	for _, key := range b.Keys {
		if row := b.Rows[key]; row != nil && len(words) < maxWords {
			collect(row.Cells)
		}
	}
	return sheet.GuessCodePage(content, words)
}

// isDue reports whether the same content would have another result now.
func (b *baseline) isDue(c comparison) bool {
	for _, p := range b.Pending {
		if c.confirmed && p.isConfirmable() {
			return true
		}
	}
	return b.Expires != 0 && b.Expires <= c.now.UnixNano()
}

// finishBaseline completes v.next. A row that cannot be synced keeps its last state.
func (v *version) finishBaseline(old *baseline) {
	next := v.next
	next.Keys, next.LastWrite = v.keys, old.LastWrite
	note := func(at int64) {
		if expires := at + int64(maxOpenTime); at != 0 {
			next.Expires = min(cmp.Or(next.Expires, expires), expires)
		}
	}
	for _, at := range next.Removed {
		note(at)
	}
	for _, key := range v.keys {
		row := v.entries[key].known
		if row == nil {
			if row = old.Rows[key]; row != nil {
				next.Rows[key] = v.rearranged(row)
			}
			continue
		}
		next.Rows[key] = row
		note(row.Added)
		for _, cells := range row.Replaced {
			note(cells[0].At)
		}
	}
}

// rearranged returns a copy of a row of the previous version with the columns of v.
func (v *version) rearranged(old *knownRow) *knownRow {
	row := old.clone()
	row.Cells = make([]string, len(v.layout))
	for i := range v.layout {
		if c := &v.layout[i]; c.old >= 0 {
			row.Cells[i] = old.Cells[c.old]
		}
	}
	isGone := func(name string) bool { _, ok := v.columns[name]; return !ok }
	row.Stale, row.Doubtful = slices.DeleteFunc(row.Stale, isGone), slices.DeleteFunc(row.Doubtful, isGone)
	maps.DeleteFunc(row.Shown, func(name, _ string) bool { return isGone(name) })
	maps.DeleteFunc(row.Replaced, func(name string, _ []replacedCell) bool { return isGone(name) })
	return row
}
