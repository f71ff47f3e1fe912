package sqlkit

import (
	"slices"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// Storage says where a database keeps the rows of a table, so that TRUNCATE and a replaced table can be told from ordinary
// writes. It is zero if the database does not show that.
type Storage struct {
	// Table changes when another table takes the name. It is "" if only Files shows that.
	Table string `json:"table,omitempty"`
	// Files has a name for the table or for each of its partitions, which changes when that is truncated or replaced. It may also
	// change when a column is altered.
	Files []string `json:"files,omitempty"`
	// Schema and Entry are set if Files also changes when another table is migrated. Schema is a digest of all definitions in the
	// database. Entry identifies the table among them, and outlasts such a migration.
	Schema string `json:"schema,omitempty"`
	Entry  string `json:"entry,omitempty"`
}

// storedRows is the Storage of a table and of its child tables, with a digest of their columns.
type storedRows struct {
	Storage
	Columns string `json:"columns,omitempty"`
}

func storedRowsOf(l *Layout) (s storedRows) {
	var columns []string
	for _, table := range l.tables() {
		for _, c := range table.Columns {
			columns = append(columns, c.Name, c.Type)
		}
		s.Files = append(s.Files, lists.Map(table.Storage.Files, func(file string) string { return table.Table + "/" + file })...)
	}
	s.Table, s.Schema, s.Entry, s.Columns = l.Storage.Table, l.Storage.Schema, l.Storage.Entry, Digest(columns...)
	return s
}

// replaces reports whether the rows in old were truncated or replaced. A new partition replaces nothing, and neither does a
// migration that has rewritten the table for its new columns.
func (s storedRows) replaces(old storedRows) bool {
	if len(old.Files) == 0 || len(s.Files) == 0 {
		return false
	}
	if s.Schema != old.Schema && s.Entry == old.Entry { // another table was migrated
		return false
	}
	isGone := func(file string) bool { return !slices.Contains(s.Files, file) }
	return s.Table != old.Table || s.Columns == old.Columns && slices.ContainsFunc(old.Files, isGone)
}

// NoteReplaced makes FindRollback report a replaced table, because the database's log shows TRUNCATE or a rename.
func (t *Table[L]) NoteReplaced() {
	t.marks.mu.Lock()
	defer t.marks.mu.Unlock()
	t.marks.replaced, t.marks.noted = true, true
}

// NoteRebuilt keeps FindRollback from taking the Storage of l for a replacement, because the database's log shows none.
func (t *Table[L]) NoteRebuilt(l *Layout) error {
	if _, err := t.loadMarks(); err != nil {
		return err
	}
	t.marks.mu.Lock()
	defer t.marks.mu.Unlock()
	t.marks.Rows, t.marks.compared = storedRowsOf(l), l
	return nil
}

// compareStorage sets m.replaced if the table with the layout l was truncated or replaced. Otherwise it remembers the table's
// Storage. The caller holds m.mu.
func (m *marks) compareStorage(l *Layout) {
	if l == m.compared {
		return
	}
	m.compared = l
	if now := storedRowsOf(l); now.replaces(m.Rows) {
		m.replaced = true
	} else if !m.replaced {
		m.Rows = now
	}
}
