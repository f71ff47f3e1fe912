package systemio_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/connectors"
)

// restoredTable is a table of one row, which is restored from a dump just after the row's first read.
type restoredTable struct {
	fake
	reads    int
	accepted bool
}

func newRestoredTable() *restoredTable {
	table := &restoredTable{}
	table.read = func(context.Context) (connectors.Record, error) { return table.row(), nil }
	table.changes = func(string) (connectors.Page, error) {
		return connectors.Page{Items: []connectors.Item{{Key: "7", Record: new(table.row())}}, Next: connectors.Cursor("end")}, nil
	}
	return table
}

func (r *restoredTable) row() connectors.Record {
	if r.reads++; r.reads == 1 {
		return connectors.Record{Key: "7", Revision: "lost"}
	}
	return connectors.Record{Key: "7", Revision: "dumped"}
}

func (r *restoredTable) FindRollback(context.Context, bool) (found *connectors.Rollback, _ error) {
	if !r.accepted {
		found = &connectors.Rollback{Kept: 1, Lost: 5}
	}
	return found, nil
}

func (r *restoredTable) AcceptRollback(context.Context, *connectors.Rollback) error {
	r.accepted = true
	return nil
}

func (*restoredTable) MarkSynced(context.Context, bool) {}

func (*restoredTable) NextMark() int64 { return 6 }

// With a mark from after the restore, the lost state would look like a later write. The dump's state would then be sent as an edit.
func TestRowFromBeforeARestoreIsReadAgain(t *testing.T) {
	for name, read := range map[string]func(context.Context, *systemio.Poller) error{
		"read": func(ctx context.Context, l *systemio.Poller) error { return l.Read(ctx, effect.Read{Key: "7"})() },
		"poll": func(ctx context.Context, l *systemio.Poller) error { return l.Run(ctx) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				table := newRestoredTable()
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				if err := read(ctx, systemio.NewPoller(systemio.PollerConfig{Connector: table, Engine: table, Cursors: table, Now: time.Now})); err != nil {
					t.Fatal(err)
				}
				var rows []connectors.Record
				for _, e := range table.received() {
					switch e := e.(type) {
					case event.Observed:
						rows = append(rows, e.Record)
					case event.Listed:
						rows = append(rows, *e.Items[0].Record)
					}
				}
				if len(rows) == 0 || rows[0].Revision != "dumped" || rows[0].Mark != 6 {
					t.Errorf("the core got %+v, want the dumped row with the mark 6 first", rows)
				}
			})
		})
	}
}
