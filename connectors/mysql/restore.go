package mysql

import (
	"context"
	"regexp"
	"slices"
	"sync"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
)

// A dump replaces one table after another, and may reach the correlations table much later. Until then, only the
// DROP TABLE in the log reveals the restore. The table's cursor does not suffice to find it: a read can overtake the
// cursor, and a new listing skips the rest of the log.

// dropTable matches DROP TABLE, whose text in the log the server generates.
var dropTable = regexp.MustCompile(`^DROP TABLE `)

// replaceRows matches the other statements that empty a table, or give its name to another table. The log has them as they were
// sent. See https://dev.mysql.com/doc/refman/8.4/en/sql-data-definition-statements.html.
var replaceRows = regexp.MustCompile(`(?is)^(\s|/\*.*?\*/|(--|#)[^\n]*\n)*(TRUNCATE|RENAME\s+TABLES?|CREATE\s+OR\s+REPLACE\s+TABLE|` +
	`ALTER\s+TABLE\s.*\s(RENAME\s+(TO|AS)|(TRUNCATE|EXCHANGE)\s+PARTITION))\b`)

// A replacement is what the log shows about a table between two positions.
type replacement struct{ dropped, replaced bool }

// createdSQL returns a text that changes when a table is created again, and needs no privilege for that. The time has
// whole seconds, so a table that was just created gets a new text at each call.
const createdSQL = "SELECT IF(CREATE_TIME < NOW() - INTERVAL 2 SECOND, UNIX_TIMESTAMP(CREATE_TIME), RAND()) FROM information_schema.TABLES" + ofTable

// dropSearch is how far the log has been searched for a DROP TABLE of one table.
type dropSearch struct {
	mu       sync.Mutex
	through  position // zero until the table has a cursor
	contents string   // Layout.Contents at that time
	created  string   // the result of createdSQL before the last search; "" at first
	due      bool     // see suspect
}

// advance notes that the table's cursor, which stops at every statement that names the table, has reached a position.
// l is the layout for which that cursor is valid, or nil if that is not known.
func (s *dropSearch) advance(to position, l *sqltable.Layout) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.through.Before(to) {
		s.through = to
	}
	if l != nil && s.contents == "" {
		s.contents = l.Contents
	}
}

// suspect makes the next call of FindRollback search the log, because the cursor has stopped at a statement that names the table.
func (s *dropSearch) suspect() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.due = true
}

// FindRollback is like the method of sqltable.Table, but learns from the log whether the table was dropped, truncated or replaced.
func (t *binlogTable) FindRollback(ctx context.Context, suspected bool) (*connectors.Rollback, error) {
	const op = "look for a restore of"
	l, err := t.Layout(ctx, nil) // with a key space, a read of a replaced table has loaded it again
	if err != nil {
		return nil, t.Fail(op, err)
	}
	created, err := t.creation(ctx, l)
	if err != nil {
		return nil, t.Fail(op, err)
	}
	t.drops.mu.Lock()
	replaced := t.drops.due || l.Contents != t.drops.contents || t.drops.created != "" && created != t.drops.created
	t.drops.mu.Unlock()
	if replaced {
		if err := t.searchDrop(ctx, l); err != nil {
			return nil, t.Fail(op, err)
		}
	}
	t.drops.mu.Lock()
	t.drops.created = created
	t.drops.mu.Unlock()
	return t.Table.FindRollback(ctx, suspected)
}

// creation returns the result of createdSQL if the layout does not show that the table was replaced, as with
// scope.stable_keys. Otherwise it returns "".
func (t *binlogTable) creation(ctx context.Context, l *sqltable.Layout) (string, error) {
	if l.HasKeySpace() {
		return "", nil
	}
	rows, err := t.conn.Query(ctx, createdSQL, l.Table)
	if err != nil {
		return "", err
	}
	if len(rows) == 0 {
		return "missing", nil
	}
	return rows[0].Text(0), nil
}

// Absent implements connectors.AbsenceChecker.
func (t *binlogTable) Absent(ctx context.Context, keys []connectors.Key) ([]connectors.Key, error) {
	absent, err := t.Table.Absent(ctx, keys)
	if err != nil {
		return nil, err
	}
	if len(absent) == 0 {
		return nil, nil
	}
	l, err := t.Layout(ctx, nil)
	if err == nil {
		err = t.searchDrop(ctx, l)
	}
	if err != nil {
		return nil, t.Fail("look for deleted rows of", err)
	}
	return absent, nil
}

// searchDrop reads the log up to its end, and tells the table whether it was dropped, replaced or neither.
func (t *binlogTable) searchDrop(ctx context.Context, l *sqltable.Layout) error {
	s := &t.drops
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.through.File == "" {
		return nil
	}
	end, err := t.conn.logEnd(ctx, l)
	if err != nil {
		return err
	}
	if s.through.Before(end) {
		found, err := t.conn.binlog.findReplacement(ctx, l, s.through, end)
		switch {
		case connectors.ClassOf(err) == connectors.ClassCursorExpired: // a purged log cannot be searched
		case err != nil:
			return err
		case found.dropped:
			t.NoteDropped()
		case found.replaced:
			t.NoteReplaced()
		default:
			if err := t.NoteRebuilt(l.Layout); err != nil {
				return err
			}
		}
	}
	s.through, s.contents, s.due = end, l.Contents, false
	return nil
}

// findReplacement reports whether a table or one of its child tables is dropped or replaced between two positions. It opens one
// more connection, however many tables call it.
func (b *binlog) findReplacement(ctx context.Context, l *sqltable.Layout, from, to position) (found replacement, err error) {
	d := newDecoder(l, &cascades{})
	b.probing.Lock()
	defer b.probing.Unlock()
	s, err := b.conn.openStream(ctx, []*decoder{d}, from)
	if err != nil {
		return found, err
	}
	defer s.close()
	for s.position.Before(to) && !found.dropped {
		e, err := s.next(ctx)
		if err != nil {
			return found, err
		}
		switch event := e.Event.(type) {
		case *replication.QueryEvent:
			dropped, replaced := dropTable.Match(event.Query), replaceRows.Match(event.Query)
			if (dropped || replaced) && slices.ContainsFunc(d.tables, func(t *loggedTable) bool { return isNamedIn(event, t.Database, t.mention) }) {
				found = replacement{dropped, replaced}
			}
		case *replication.HeartbeatEvent: // the server has nothing more to send
			return found, nil
		}
		s.move(e)
	}
	return found, nil
}
