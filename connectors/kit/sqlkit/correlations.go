package sqlkit

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// A correlations table has the columns owner, row_key and correlation. It makes writes idempotent without
// an extra column in the user's table, because an entry commits together with its write. The owner
// identifies an object, which has these kinds of entries:
//
//   - For each row that it inserted, the Write.Correlation. The agent's delete of the row removes it.
//   - Instead, for the rows that got their Write.ImpliedKey, one entry per transaction under recentOwner, for a short time.
//   - Under positionOwner, the agent's position.
//   - Under deletedOwner, the entries of rows whose delete by a user was listed in the last days. They
//     show that a create took effect, but do not mark a new row with the same key.
//   - Under LastTransactionKey, the id of its last write transaction. After a lost response to COMMIT,
//     that entry shows whether the transaction committed. It also reveals a restore; see Table.FindRollback.
//   - Under DeltaOwner, for each row, the correlations of the latest deltas.
const (
	// LastTransactionKey is a row_key that no row has.
	LastTransactionKey = ""
	// keptDeltas is the number of deltas that are remembered per row. The agent repeats a delta before
	// it sends another for the row, so the entry that it needs is kept however long it was down.
	keptDeltas = 16
	// keptDeleted is how long the entry of a deleted row is kept after the delete was listed.
	keptDeleted = 7 * 24 * time.Hour
	// maxDeletedKey is the size in bytes of the longest key whose entry is kept. With the date, a longer
	// one might not fit into the index.
	maxDeletedKey = 1500
)

// DeltaOwner returns the owner of the entries for an object's deltas.
func DeltaOwner(owner string) string { return owner + "/deltas" }

// deletedOwner returns the owner of the entries for an object's deleted rows. Their row_key is the date of
// the listing, a space and the row's key.
func deletedOwner(owner string) string { return owner + "/deleted" }

// deletedBefore returns the row_key below which the entries of deletedOwner have expired.
func deletedBefore(now time.Time) string { return now.Add(-keptDeleted).UTC().Format(time.DateOnly) }

// candidates maps the keys of the rows that were inserted with a correlation to whether their delete was
// listed.
type candidates map[connectors.Key]bool

// add adds an entry of an object's owner or, if deleted is set, of its deletedOwner.
func (c candidates) add(rowKey string, deleted bool) {
	if !deleted {
		c[connectors.Key(rowKey)] = false
		return
	}
	_, key, _ := strings.Cut(rowKey, " ")
	if _, inserted := c[connectors.Key(key)]; !inserted {
		c[connectors.Key(key)] = true
	}
}

// found returns the result of Find, given the rows that exist with the keys. If none of the inserted rows
// is left, it returns the missing ones, so that the agent does not repeat a create that a user has undone.
func (c candidates) found(existing Records) []connectors.Key {
	var live, missing []connectors.Key
	for _, key := range lists.SortedKeys(c) {
		if existing[key] == nil {
			missing = append(missing, key)
		} else if !c[key] { // otherwise another row has the key now
			live = append(live, key)
		}
	}
	if live != nil {
		return live
	}
	return missing
}

// Entries holds entries of one owner: the correlation by row_key.
type Entries map[connectors.Key]string

// asDeleted returns the entries that replace e under deletedOwner.
func (e Entries) asDeleted(now time.Time) Entries {
	deleted := make(Entries, len(e))
	for key, correlation := range e {
		if len(key) <= maxDeletedKey {
			deleted[connectors.Key(now.UTC().Format(time.DateOnly)+" ")+key] = correlation
		}
	}
	return deleted
}

// mark sets Correlation and CreatedBy of the rows that have an entry. user is the connection's account.
func (e Entries) mark(list []*connectors.Record, user string) {
	for _, r := range list {
		if correlation, ok := e[r.Key]; ok {
			r.Correlation, r.CreatedBy = correlation, connectors.Actor{Person: connectors.Person{ID: user}, Self: true}
		}
	}
}

// applied holds the entries that show which writes of a transaction took effect earlier.
type applied struct {
	// created has the correlations of the transaction's creates with which a row exists.
	created map[string]bool
	// deltas has the entries of DeltaOwner for the rows that the transaction adds to.
	deltas Entries
}

func isIdempotentDelta(w *connectors.Write) bool {
	return w.Kind == connectors.WriteUpdate && len(w.Deltas) > 0 && w.Correlation != ""
}

func (tx transaction) loadApplied(ctx context.Context, statements []*Statement) (a applied, err error) {
	if !tx.layout.HasCorrelations {
		return a, nil
	}
	var correlations []string
	var keys []connectors.Key
	for _, st := range statements {
		if w := st.Write; w.Kind == connectors.WriteCreate && w.Correlation != "" && !tx.layout.assignsKey(st, w.ImpliedKey) {
			correlations = append(correlations, w.Correlation)
		} else if isIdempotentDelta(w) {
			keys = append(keys, w.Key)
		}
	}
	if len(keys) > 0 {
		if a.deltas, err = tx.Entries(ctx, DeltaOwner(tx.Owner), keys); err != nil {
			return a, err
		}
	}
	if len(correlations) == 0 {
		return a, nil
	}
	if keys, err = tx.Correlated(ctx, tx.Owner, correlations); err != nil {
		return a, err
	}
	rows, err := tx.existing(ctx, keys)
	if err != nil {
		return a, err
	}
	err = tx.markCreated(ctx, rows.List())
	a.created = map[string]bool{}
	for _, r := range rows {
		a.created[r.Correlation] = r.Correlation != ""
	}
	return a, err
}

// repeated reports whether an earlier attempt at w took effect, and returns the result for that case.
// That of a create is ClassAmbiguous, which makes the agent call Find. That of a delta has no revision,
// because the row may have changed since.
func (a applied) repeated(w *connectors.Write) (connectors.WriteResult, bool) {
	switch {
	case w.Kind == connectors.WriteCreate && a.created[w.Correlation]:
		return connectors.WriteResult{Err: Problem(connectors.ClassAmbiguous, "", "an earlier attempt already inserted this row")}, true
	case isIdempotentDelta(w) && slices.Contains(strings.Fields(a.deltas[w.Key]), w.Correlation):
		return connectors.WriteResult{Receipt: connectors.Receipt{Key: w.Key}}, true
	}
	return connectors.WriteResult{}, false
}

// newEntries are the changes that one transaction makes to the correlations table.
type newEntries struct {
	created, implied, deltas Entries
	deleted                  []connectors.Key
}

// collect returns the entries for the statements that matched a row.
func (a applied) collect(l *Layout, statements []*Statement) newEntries {
	e := newEntries{created: Entries{}, implied: Entries{}, deltas: Entries{}}
	for _, st := range statements {
		if st.created != nil {
			e.deleted = append(e.deleted, st.created.Replaces)
		}
		switch w := cmp.Or(st.created, st.Write); {
		case st.Key == "":
		case w.Kind == connectors.WriteCreate && st.Key == w.ImpliedKey && l.assignsKey(st, st.Key):
			e.implied[st.Key] = w.Correlation
		case w.Kind == connectors.WriteCreate:
			e.created[st.Key] = w.Correlation
		case w.Kind == connectors.WriteDelete:
			e.deleted = append(e.deleted, st.Key)
		case isIdempotentDelta(w):
			all := append(strings.Fields(a.deltas[st.Key]), w.Correlation)
			e.deltas[st.Key] = strings.Join(all[max(0, len(all)-keptDeltas):], " ")
		}
	}
	return e
}

func (tx transaction) storeEntries(ctx context.Context, e newEntries) error {
	var positioned, hasRowEntries bool
	err := tx.withRecent(ctx, true, func(r *recent) {
		r.hasRowEntries = r.hasRowEntries || len(e.created)+len(e.deltas) > 0
		r.positioned = r.positioned || len(e.implied) > 0
		positioned, hasRowEntries = r.positioned, r.mayHaveRowEntries()
		for _, key := range e.deleted {
			delete(r.keys, r.created[key])
			delete(r.created, key)
		}
	})
	if err != nil {
		return err
	}
	if err := tx.storeRecent(ctx, e, positioned); err != nil {
		return err
	}
	if len(e.deleted) > 0 && hasRowEntries {
		if err := tx.DeleteEntries(ctx, tx.Owner, e.deleted); err != nil {
			return err
		}
	}
	if len(e.deltas) > 0 {
		if err := tx.PutEntries(ctx, DeltaOwner(tx.Owner), e.deltas, false); err != nil {
			return err
		}
	}
	if len(e.created) == 0 {
		return nil
	}
	return tx.PutEntries(ctx, tx.Owner, e.created, true)
}
