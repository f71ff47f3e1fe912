package sqlkit

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// markDatabase is a database that has nothing but a mark.
type markDatabase struct {
	Executor[*Layout]
	Tx
	hasCorrelations bool
	last            string
	slowLoad        chan struct{} // unless it is nil, the next Load returns when it is closed
}

func (d *markDatabase) Load(context.Context) (*Layout, error) {
	l := &Layout{HasCorrelations: d.hasCorrelations}
	if wait := d.slowLoad; wait != nil {
		d.slowLoad = nil
		<-wait
	}
	return l, nil
}

func (d *markDatabase) SaveKey(context.Context) error { return nil }

func (d *markDatabase) CreateCorrelations(context.Context) error {
	d.hasCorrelations = true
	return nil
}

func (d *markDatabase) Transact(ctx context.Context, _ *Layout, m Mode, id string, f func(context.Context, Tx) error) error {
	if m == Commit {
		d.last = id
	}
	return f(ctx, d)
}

func (d *markDatabase) Entries(context.Context, string, []connectors.Key) (Entries, error) {
	return Entries{LastTransactionKey: d.last}, nil
}

// overlappedDatabase calls overlap just before it creates the correlations table.
type overlappedDatabase struct {
	*markDatabase
	overlap func()
}

func (d overlappedDatabase) CreateCorrelations(ctx context.Context) error {
	d.overlap()
	return d.markDatabase.CreateCorrelations(ctx)
}

// A definition that was read before the correlations table existed must not make the first mark look lost.
func TestFirstMarkDuringAReloadIsNoRestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, loaded := &markDatabase{}, make(chan struct{})
		var table *Table[*Layout]
		env := connectors.Env{State: &connectors.MemoryState{}}.WithDefaults()
		table = NewTable[*Layout](TableConfig{Env: env}, overlappedDatabase{db, func() {
			db.slowLoad = loaded
			go func() { _, _ = table.Reload(t.Context()) }()
			synctest.Wait()
		}})
		go table.MarkSynced(t.Context(), true)
		time.Sleep(time.Millisecond)
		close(loaded)
		synctest.Wait()

		if restored, err := table.FindRollback(t.Context(), false); restored != nil || err != nil || db.last == "" {
			t.Errorf("with the mark %q, FindRollback returns %v, %v", db.last, restored, err)
		}
		db.last = ""
		if restored, err := table.FindRollback(t.Context(), false); restored == nil || err != nil {
			t.Errorf("without the mark, FindRollback returns %v, %v", restored, err)
		}
	})
}

// A dump restores the correlations table first, and may drop the table while that first rollback is reported.
func TestDropDuringAReportIsReportedToo(t *testing.T) {
	db := &markDatabase{}
	table := NewTable[*Layout](TableConfig{Env: connectors.Env{State: &connectors.MemoryState{}}.WithDefaults()}, db)
	table.MarkSynced(t.Context(), true)
	db.last = ""
	for _, stage := range []string{"the lost mark", "the drop"} {
		found, err := table.FindRollback(t.Context(), false)
		if found == nil || err != nil {
			t.Fatalf("after %s, FindRollback returns %v, %v", stage, found, err)
		}
		if stage == "the lost mark" {
			table.NoteDropped()
		}
		if err := table.AcceptRollback(t.Context(), found); err != nil {
			t.Fatal(err)
		}
	}
	if found, err := table.FindRollback(t.Context(), false); found != nil || err != nil {
		t.Errorf("at the end, FindRollback returns %v, %v", found, err)
	}
}
