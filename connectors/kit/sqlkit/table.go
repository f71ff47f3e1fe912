package sqlkit

import (
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// TableConfig describes the object of a [Table].
type TableConfig struct {
	// Env must have its defaults.
	Env connectors.Env
	// Name is the table's name for messages.
	Name string
	// Owner identifies the object's entries in the correlations table.
	Owner string
	// StateKey is the prefix of the object's keys in Env.State.
	StateKey string
	// Counters lists the columns that take deltas.
	Counters []string
	// Cascades lists the foreign keys whose actions a write may cause; see [connectors.Referrer].
	Cascades []string
	// Quote quotes a name, which may have several parts.
	Quote func(parts ...string) string
	// ComparesRevisions means that the executor honors Statement.Revision, so that a row without children
	// need not be locked and read before it is written.
	ComparesRevisions bool
}

// Table implements the part of an object that is the same in all databases: all but its log and the checks.
// It is safe for concurrent use.
type Table[L Loaded] struct {
	TableConfig
	// Layouts caches the table's definition.
	Layouts cache.Value[L]

	exec    Executor[L]
	writing chan struct{} // admits one write transaction at a time
	poller  poller        // observes all revisions that the table returns
	warned  sync.Map      // see logOnce
	marks   marks
	recent  recent

	foreignKeys cache.Value[[]ForeignKey] // that refer to the table
}

// NewTable returns a table. It does no I/O.
func NewTable[L Loaded](config TableConfig, exec Executor[L]) *Table[L] {
	t := &Table[L]{TableConfig: config, exec: exec, writing: make(chan struct{}, 1)}
	t.Layouts.TTL, t.foreignKeys.TTL = LayoutTTL, LayoutTTL
	return t
}

// Capabilities implements connectors.Object.
func (t *Table[L]) Capabilities() connectors.Capabilities {
	return connectors.Capabilities{
		Revisions: true, Conditional: true, WriteRevision: true, Correlation: true, IdempotentCreate: true, Deletes: true, Quiet: true, Table: true,
		Deltas: slices.Clone(t.Counters), IdempotentDeltas: len(t.Counters) > 0, ReadBatch: BatchSize, WriteBatch: BatchSize,
	}
}

// Fail returns err as the error of an operation that had no effect, or nil.
func (t *Table[L]) Fail(op string, err error) error {
	if err == nil {
		return nil
	}
	e := t.exec.Classify(err).Err
	e.System, e.Op = t.Env.Name, op+" "+t.Name
	return e
}

// logOnce returns the log for the first warning about a subject, and after that one which discards.
func (t *Table[L]) logOnce(subject string) *slog.Logger {
	if _, warned := t.warned.LoadOrStore(subject, true); warned {
		return slog.New(slog.DiscardHandler)
	}
	return t.Env.Log
}

// LoadKey decodes what StoreKey has stored into key, and reports whether there is anything.
func (t *Table[L]) LoadKey(key any) (bool, error) {
	stored, err := t.Env.State.Get(t.StateKey)
	if err == nil && stored != nil {
		err = json.Unmarshal(stored, key)
	}
	if err != nil {
		return false, Misconfigured("cannot read the table's key from Entente's directory: %v", err)
	}
	return stored != nil, nil
}

// StoreKey stores a description of the table's key in Env.State, as JSON.
func (t *Table[L]) StoreKey(key any) error {
	if err := connectors.StoreJSON(t.Env.State, t.StateKey, key); err != nil {
		return Misconfigured("cannot store the table's key in Entente's directory: %v", err)
	}
	return nil
}

// Discover implements connectors.Discoverer.
func (t *Table[L]) Discover(ctx context.Context) (connectors.Schema, error) {
	l, err := t.Describe(ctx)
	if err != nil {
		return connectors.Schema{}, err
	}
	return l.Schema(), nil
}

// Describe implements Describer.
func (t *Table[L]) Describe(ctx context.Context) (*Layout, error) {
	l, err := t.Reload(ctx)
	if err != nil {
		return nil, t.Fail("discover", err)
	}
	return l.Base(), nil
}

// ColumnsDigest identifies the columns and their types as they were last loaded, or is "" if they are not. It does no I/O.
func (t *Table[L]) ColumnsDigest() string {
	var none L
	l := t.Layouts.Peek()
	if l == none {
		return ""
	}
	return l.Base().Types().Digest
}

// Reload returns the table's current definition.
func (t *Table[L]) Reload(ctx context.Context) (L, error) {
	t.Layouts.Invalidate()
	return t.Layout(ctx, nil)
}

// Layout returns the table's definition, which may be LayoutTTL old. It is current if the older one lacks
// one of the fields, which may have just been added. The caller must not hold a session, or the pool could
// run out.
func (t *Table[L]) Layout(ctx context.Context, fields []string) (L, error) {
	var none L
	if l := t.Layouts.Peek(); l != none && !l.Base().HasAll(fields) {
		t.Layouts.Invalidate()
	}
	return t.Layouts.Get(ctx, t.exec.Load)
}

// transaction is a Tx with the definition for which it was begun.
type transaction struct {
	Tx
	*TableConfig
	layout      *Layout
	recent      *recent
	foreignKeys *cache.Value[[]ForeignKey]
}

func (t *Table[L]) transact(ctx context.Context, l L, m Mode, id string, f func(context.Context, transaction) error) error {
	return t.exec.Transact(ctx, l, m, id, func(ctx context.Context, tx Tx) error {
		return f(ctx, transaction{tx, &t.TableConfig, l.Base(), &t.recent, &t.foreignKeys})
	})
}

// withLayout calls f, which must be safe to repeat, in a transaction. If the definition turns out to be
// stale, it calls f once more.
func (t *Table[L]) withLayout(ctx context.Context, m Mode, sel connectors.Selection, f func(context.Context, transaction) error) error {
	if sel.Fields == nil {
		t.Layouts.Invalidate() // "all columns" includes one that was just added
	}
	for retried := false; ; retried = true {
		l, err := t.Layout(ctx, sel.Fields)
		if err != nil {
			return err
		}
		for _, name := range sel.Fields {
			if !l.Base().Has(name) {
				t.logOnce(name).Warn("a column is not synced", "table", l.Base().Table, "column", name, "reason", "a bound column does not exist and is not synced")
			}
		}
		err = t.transact(ctx, l, m, "", f)
		if err == nil || retried || !t.exec.Classify(err).Stale {
			return connectors.NotWritten(err)
		}
		t.Layouts.Invalidate()
	}
}

// Read implements connectors.Source.
func (t *Table[L]) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadChunks(ctx, t.Env.Name, keys, BatchSize, func(ctx context.Context, keys []connectors.Key) (batch.Records, error) {
		found, err := t.readKeys(ctx, keys, sel)
		t.poller.ObserveRead(keys, found)
		results := make(batch.Records, len(found))
		for key, r := range found {
			results[key] = connectors.ReadResult{Record: *r}
		}
		return results, t.Fail("read", err)
	})
}

// readKeys returns the records in scope that have one of up to BatchSize keys.
func (t *Table[L]) readKeys(ctx context.Context, keys []connectors.Key, sel connectors.Selection) (Records, error) {
	var list []*connectors.Record
	err := t.withLayout(ctx, ReadOnly, sel, func(ctx context.Context, tx transaction) (err error) {
		if list, err = tx.Select(ctx, keys, sel); err != nil {
			return err
		}
		return tx.complete(ctx, list, sel)
	})
	if err != nil {
		return nil, err
	}
	return ByKey(list), nil
}

// Scan implements connectors.Source.
func (t *Table[L]) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	at, err := cursor.Decode[ScanPosition](t.Env.Name, CursorVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, err
	}
	page, err := t.ScanFrom(ctx, q, &at)
	for _, item := range page.Items {
		t.poller.Observe(item.Key, item.Revision)
	}
	page.Next = cursor.Encode(CursorVersion, at)
	return page, t.Fail("scan", err)
}

// ScanFrom lists the rows after a position, and moves the position past them. It leaves Page.Next unset.
func (t *Table[L]) ScanFrom(ctx context.Context, q connectors.Query, at *ScanPosition) (connectors.Page, error) {
	return t.ScanWhere(ctx, q, at, "1 = 1")
}

// ScanWhere is ScanFrom for the rows that match an SQL condition.
func (t *Table[L]) ScanWhere(ctx context.Context, q connectors.Query, at *ScanPosition, condition string) (connectors.Page, error) {
	var list []*connectors.Record
	var more bool
	sel, start := selection(q), *at
	err := t.withLayout(ctx, ReadOnly, sel, func(ctx context.Context, tx transaction) (err error) {
		*at = start
		if err := at.resume(tx.layout, q.Select); err != nil {
			return err
		}
		if list, more, err = tx.SelectAfter(ctx, at.After, condition, q.PageSize(BatchSize), sel); err != nil {
			return err
		}
		return tx.complete(ctx, list, sel)
	})
	if err != nil {
		return connectors.Page{}, err
	}
	page := connectors.Page{More: more}
	for _, r := range list {
		page.Items, at.After = append(page.Items, listed(r, q)), r.Key
	}
	return page, nil
}

// complete adds the children and the correlations to rows.
func (tx transaction) complete(ctx context.Context, list []*connectors.Record, sel connectors.Selection) error {
	if _, err := tx.attachChildren(ctx, list, sel, false); err != nil {
		return err
	}
	return tx.markCreated(ctx, list)
}

// attachChildren completes parents with their child rows, and returns those for each child table.
func (tx transaction) attachChildren(ctx context.Context, parents []*connectors.Record, sel connectors.Selection, locked bool) ([]ChildRows, error) {
	all := make([]ChildRows, len(tx.layout.Children))
	if len(parents) == 0 {
		return all, nil
	}
	for i, c := range tx.layout.Children {
		rows, keySpace, err := tx.SelectChildren(ctx, i, Keys(parents), locked)
		if err != nil {
			return nil, err
		}
		all[i] = c.Group(rows)
		c.Attach(parents, all[i], keySpace, sel)
	}
	return all, nil
}

// markCreated sets Correlation and CreatedBy of the rows that the connector inserted.
func (tx transaction) markCreated(ctx context.Context, list []*connectors.Record) error {
	if !tx.layout.HasCorrelations || len(list) == 0 {
		return nil
	}
	lookUp := false
	err := tx.withRecent(ctx, false, func(r *recent) {
		r.created.mark(list, tx.Env.Auth.Username)
		lookUp = r.mayHaveRowEntries()
	})
	if err != nil || !lookUp {
		return err
	}
	entries, err := tx.Entries(ctx, tx.Owner, Keys(list))
	entries.mark(list, tx.Env.Auth.Username)
	return err
}

// existing returns the rows that have one of the keys, without any fields.
func (tx transaction) existing(ctx context.Context, keys []connectors.Key) (Records, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	list, err := tx.Select(ctx, keys, NoFields())
	return ByKey(list), err
}

// Find implements connectors.Finder. It waits for a write transaction that is still running, so an empty
// result is final. It also finds a row that a user has deleted.
func (t *Table[L]) Find(ctx context.Context, correlation string) (keys []connectors.Key, err error) {
	if correlation == "" {
		return nil, nil // creates without a correlation are stored with "", and must not match
	}
	l, err := t.Layout(ctx, nil)
	if err == nil && !l.Base().HasCorrelations {
		l, err = t.Reload(ctx)
	}
	if err != nil {
		return nil, t.Fail("find in", err)
	}
	if !l.Base().HasCorrelations { // it is created before the first write transaction begins
		return nil, nil
	}
	err = t.withLayout(ctx, Locked, NoFields(), func(ctx context.Context, tx transaction) error {
		all := candidates{}
		err := tx.withRecent(ctx, true, func(r *recent) {
			if key, ok := r.keys[correlation]; ok {
				all.add(string(key), false)
			}
		})
		if err != nil {
			return err
		}
		for _, owner := range []string{t.Owner, deletedOwner(t.Owner)} {
			rowKeys, err := tx.Correlated(ctx, owner, []string{correlation})
			if err != nil {
				return err
			}
			for _, rowKey := range rowKeys {
				all.add(string(rowKey), owner != t.Owner)
			}
		}
		existing, err := tx.existing(ctx, slices.Collect(maps.Keys(all)))
		keys = all.found(existing)
		return err
	})
	if err != nil {
		return nil, t.Fail("find in", err)
	}
	return keys, nil
}

// prune moves the entries of up to BatchSize rows that users deleted to deletedOwner, and removes those that
// have expired there. It keeps the entries of a row that exists again.
func (t *Table[L]) prune(ctx context.Context, keys []connectors.Key) error {
	if len(keys) == 0 {
		return nil
	}
	l, err := t.Layout(ctx, nil)
	if err != nil {
		return err
	}
	if !l.Base().HasCorrelations {
		return nil
	}
	var last Entries
	err = t.withLayout(ctx, ReadOnly, NoFields(), func(ctx context.Context, tx transaction) error {
		lookUp := false
		err := tx.withRecent(ctx, false, func(r *recent) { lookUp = r.mayHaveRowEntries() })
		if err == nil && lookUp {
			last, err = tx.Entries(ctx, t.Owner, []connectors.Key{LastTransactionKey})
		}
		return err
	})
	if err != nil {
		return err
	}
	if len(last) == 0 { // the object has nothing to prune, and its user may lack the right to lock
		return nil
	}
	unlock, err := t.lockWrites(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	return t.withLayout(ctx, Locked, NoFields(), func(ctx context.Context, tx transaction) error { return tx.prune(ctx, keys) })
}

func (tx transaction) prune(ctx context.Context, keys []connectors.Key) error {
	found, err := tx.existing(ctx, keys)
	if err != nil {
		return err
	}
	gone := lists.Without(keys, func(k connectors.Key) bool { return found[k] != nil })
	if len(gone) == 0 {
		return nil
	}
	owner, now := tx.Owner, tx.Env.Now()
	entries, err := tx.Entries(ctx, owner, gone)
	if err != nil {
		return err
	}
	if err := tx.DeleteEntries(ctx, owner, gone); err != nil {
		return err
	}
	if entries = entries.asDeleted(now); len(entries) == 0 {
		return nil
	}
	if err := tx.PutEntries(ctx, deletedOwner(owner), entries, false); err != nil {
		return err
	}
	return tx.ExpireEntries(ctx, deletedOwner(owner), deletedBefore(now))
}
