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

// createdSQL returns a text that changes when a table is created again, and needs no privilege for that. The time has
// whole seconds, so a table that was just created gets a new text at each call.
const createdSQL = "SELECT IF(CREATE_TIME < NOW() - INTERVAL 2 SECOND, UNIX_TIMESTAMP(CREATE_TIME), RAND()) FROM information_schema.TABLES" + ofTable

// dropSearch is how far the log has been searched for a DROP TABLE of one table.
type dropSearch struct {
	mu       sync.Mutex
	through  position // zero until the table has a cursor
	contents string   // Layout.Contents at that time
	created  string   // the result of createdSQL before the last search; "" at first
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

// FindRollback is like the method of sqltable.Table, but also reports a table that was dropped.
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
	replaced := l.Contents != t.drops.contents || t.drops.created != "" && created != t.drops.created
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

// searchDrop reads the log up to its end, and calls NoteDropped if the table was dropped.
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
		dropped, err := t.conn.binlog.hasDrop(ctx, l, s.through, end)
		if err != nil && connectors.ClassOf(err) != connectors.ClassCursorExpired { // a purged log cannot be searched
			return err
		}
		if dropped {
			t.NoteDropped()
		}
	}
	s.through, s.contents = end, l.Contents
	return nil
}

// hasDrop reports whether a table or one of its child tables is dropped between two positions. It opens one more connection,
// however many tables call it.
func (b *binlog) hasDrop(ctx context.Context, l *sqltable.Layout, from, to position) (bool, error) {
	d := newDecoder(l, &cascades{})
	b.probing.Lock()
	defer b.probing.Unlock()
	s, err := b.conn.openStream(ctx, []*decoder{d}, from)
	if err != nil {
		return false, err
	}
	defer s.close()
	for s.position.Before(to) {
		e, err := s.next(ctx)
		if err != nil {
			return false, err
		}
		switch event := e.Event.(type) {
		case *replication.QueryEvent:
			if dropTable.Match(event.Query) && slices.ContainsFunc(d.tables, func(t *loggedTable) bool { return isNamedIn(event, t.Database, t.mention) }) {
				return true, nil
			}
		case *replication.HeartbeatEvent: // the server has nothing more to send
			return false, nil
		}
		s.move(e)
	}
	return false, nil
}
