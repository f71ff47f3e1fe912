package service

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/operator"
	rules "github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file plans an undo from the journal, which has a line for each version with the value that the version has replaced. An edit
// here is such a line.

// Codes of changes that an undo leaves alone.
const (
	codeEntry      = "undo.entry"            // comments and other entries are never reverted
	codeBaseline   = "undo.counter_baseline" // the version is a counter's baseline, or older than it
	codeUnreadable = "undo.unreadable"       // the old value could not be decrypted, or was erased or redacted
	codeNewRecord  = "undo.new_record"
	codeKeyStays   = "undo.key_stays" // a system would keep the row with the new primary key
	codeMessage    = "undo.message"
	codeMigrated   = "undo.migrated"
)

// maxClockLead is how much later an edit may be dated than its line in the journal, because two clocks are involved.
const maxClockLead = 5 * time.Minute

// revert is the plan for one field, one change of a counter, or one record.
type revert struct {
	key      crdt.Key
	kind     adminv1.UndoField_Kind
	op       crdt.OpID // the current version, or the change of a counter
	stamp    crdt.Stamp
	earlier  crdt.OpID   // the version to bring back
	previous value.Value // the value of earlier
	delta    int64       // for a counter, the change that op made
	code     string      // why the change is left alone, or ""
	done     crdt.OpID   // the op that has reverted the change
	// A changed primary key has two reverts. That of the deleted record is listed, and has that of the new record as its successor.
	successor  *revert
	takesKeyOf crdt.RecordID // set in a successor
}

// undoPlan has the reverts for a selection, sorted by record and field.
type undoPlan struct {
	reverts []revert
	// hash has the last page of the journal with a selected edit, and a digest of the selected edits. So a preview stays valid while
	// a busy system goes on: the undo takes back exactly the edits that were shown, and leaves the later edits alone.
	hash string
}

// lastPageOf returns the page of the journal that the hash of an undoPlan names. For any other text, it returns the highest number.
func lastPageOf(hash string) uint64 {
	page, err := strconv.ParseUint(hash[:max(len(hash)-8, 0)], 16, 64)
	if err != nil {
		return math.MaxUint64
	}
	return page
}

// planUndo plans the undo of the selected edits in the journal's pages up to lastPage.
func (s *UndoService) planUndo(ctx context.Context, tx store.Tx, sel *selection, lastPage uint64) (*undoPlan, error) {
	byRecord, digest, reached := map[crdt.RecordID][]*journal.Line{}, sha256.New(), uint64(0)
	fmt.Fprint(digest, sel.req.DeleteNew, sel.req.Field)
	collect := func(v journal.OldValue) error {
		if v.Kind != journal.Replaced || v.Page > lastPage {
			return ctx.Err()
		}
		selected, err := s.isSelected(tx, sel, &v.RecordLine)
		if selected {
			byRecord[v.Record], reached = append(byRecord[v.Record], &v.Line), max(reached, v.Page)
			fmt.Fprint(digest, v.Op)
		}
		return err
	}
	var err error
	if sel.op.IsZero() {
		err = journal.ScanOldValuesSince(tx, sel.pact.Name, sel.sinceMillis-maxClockLead.Milliseconds(), collect)
	} else {
		err = journal.ScanOldValues(tx, sel.pact.Name, sel.record, collect)
	}
	if err != nil {
		return nil, err
	}
	p := &undoPlan{hash: fmt.Sprintf("%08x%x", reached, digest.Sum(nil)[:4])}
	wholes, err := s.planLifecycles(ctx, tx, sel, byRecord)
	if err != nil {
		return nil, err
	}
	for _, id := range slices.SortedFunc(maps.Keys(byRecord), model.CompareIDs) {
		reverts, err := s.planRecord(tx, sel, id, byRecord[id], wholes[id])
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		p.reverts = append(p.reverts, reverts...)
	}
	return p, nil
}

// planRecord returns the reverts for the selected edits of one record or entry. whole is the record's entry from planLifecycles.
func (s *UndoService) planRecord(tx store.Tx, sel *selection, id crdt.RecordID, edits []*journal.Line, whole *revert) (reverts []revert, err error) {
	key := crdt.Key{Pact: sel.pact.Name, Type: edits[0].Type, Record: id}
	if IsEntry(sel.pact, key) {
		last := edits[len(edits)-1]
		return []revert{{key: key.Sibling(last.Field), op: last.Op, stamp: last.Stamp, code: codeEntry}}, nil
	}
	life, _, err := txn.Desired(tx, key.Sibling(crdt.FieldLifecycle))
	if err != nil || life.IsZero() { // the record was erased
		return nil, err
	}
	if reverts, err = s.planWhole(tx, sel, &life, edits, whole); err != nil {
		return nil, err
	}
	byField := map[crdt.Field][]*journal.Line{}
	for _, l := range editsToRevert(&life, edits, whole) {
		byField[l.Field] = append(byField[l.Field], l)
	}
	staysDeleted := rules.IsDeleted(&life) && (whole == nil || whole.code != "" || sel.req.Field != "")
	for _, f := range lists.SortedKeys(byField) {
		planned, err := s.planField(tx, sel, key.Sibling(f), byField[f])
		if err != nil {
			return nil, err
		}
		for _, r := range planned {
			if staysDeleted {
				r.code = effect.RefusedDeleted
			}
			reverts = append(reverts, r)
		}
	}
	return reverts, nil
}

// firstOfRun returns the earliest of the edits that have led without a gap to the version current, or nil if no edit made current.
// It passes over a lifecycle that has changed nothing.
func firstOfRun(edits []*journal.Line, current crdt.OpID) (first *journal.Line) {
	for _, l := range slices.Backward(edits) {
		if l.Op != current {
			continue
		}
		if current = l.Base; l.Field != crdt.FieldLifecycle || l.Code != "" {
			first = l
		}
	}
	return first
}

// planField returns the reverts for the selected edits of one register.
func (s *UndoService) planField(tx store.Tx, sel *selection, key crdt.Key, edits []*journal.Line) ([]revert, error) {
	if _, _, isShare := key.Field.ShareOf(); isShare {
		return s.planCounter(tx, sel, key, edits)
	}
	current, _, err := txn.Desired(tx, key)
	if err != nil || current.IsZero() {
		return nil, err
	}
	migrated, err := s.migratedMillis(tx, key)
	if err != nil {
		return nil, err
	}
	// The old values up to a migration of the column are in its former unit.
	if later := lists.Filter(edits, func(l *journal.Line) bool { return l.AtMillis > migrated }); len(later) > 0 {
		edits = later
	}
	r := revert{key: key, op: current.Op.ID(), stamp: current.Op.Stamp}
	run := firstOfRun(edits, r.op)
	first := cmp.Or(run, edits[0])
	previous, unreadable := value.Decode([]byte(first.Old))
	now, _ := s.Keyring().Open(&current.Op)
	field, _ := sel.pact.FieldForKey(key)
	// Equal choices may still stand for different statuses of a system, unless an undo has restored these.
	mayDiffer := run != nil && field != nil && field.Type == pact.TypeEnum && !rules.IsRestoration(&current.Op)
	_, isBaseline := key.Field.BaselineOf()
	// An earlier version may have the words that a redaction has removed.
	isRedaction := func(l *journal.Line) bool { return l.Old == "" && field != nil && field.Type == pact.TypeRichText }
	switch r.earlier, r.previous = first.Base, previous; {
	case isBaseline:
		r.code = codeBaseline
	case unreadable != nil, slices.ContainsFunc(edits, isRedaction):
		r.code = codeUnreadable
	case now.Equal(previous) && !mayDiffer:
		return nil, nil
	case first.AtMillis <= migrated:
		r.code = codeMigrated
	case run == nil:
		r.code = effect.RefusedFieldChanged
	default:
		r.code = s.writeRefusal(sel.pact, key, previous, now)
	}
	return []revert{r}, nil
}

// migratedMillis returns when a migration has last changed the type and the values of a register's column, or 0. For a lifecycle,
// any migration of the table counts.
func (s *UndoService) migratedMillis(tx store.Tx, key crdt.Key) (millis int64, err error) {
	for _, system := range s.SystemsFor(key) {
		state, err := waits.LoadSystemState(tx, system.Name)
		if err != nil {
			return 0, err
		}
		for _, m := range state.GetSchema().GetMigrated() {
			if key.Field == crdt.FieldLifecycle || m.Field == string(key.Field) {
				millis = max(millis, m.AtMillis)
			}
		}
	}
	return millis, nil
}

// planCounter returns a revert for each selected change of a counter's share. A change stays in effect until the next baseline, and
// is reverted at most once, by its inverse; see operator.CounterLedger. Inverse changes are selected only by the ID of their undo.
func (s *UndoService) planCounter(tx store.Tx, sel *selection, key crdt.Key, edits []*journal.Line) (reverts []revert, err error) {
	ledger, err := operator.LoadCounterLedger(tx, s.Engine.Core(), key)
	if err != nil {
		return nil, err
	}
	baseline, _, err := txn.Desired(tx, key.Sibling(crdt.BaselineField(sel.pact.FieldOf(key))))
	if err != nil {
		return nil, err
	}
	for _, l := range edits {
		delta, unreadable := value.Decode([]byte(l.Old))
		r := revert{key: key, op: l.Op, stamp: l.Stamp, delta: delta.AsInt()}
		switch refusal := ledger.CheckUndo(l.Op).Code; {
		case refusal == effect.RefusedAlreadyUndone, !sel.namesOps() && ledger.IsReversal(l.Op):
			continue
		case unreadable != nil:
			r.code = codeUnreadable
		case baseline.Op.Stamp > l.Stamp:
			r.code = codeBaseline
		default:
			r.code = cmp.Or(refusal, s.writeRefusal(sel.pact, key, delta, delta))
		}
		reverts = append(reverts, r)
	}
	return reverts, nil
}

// writeRefusal returns the reason why this site may not replace the value now of a register with previous, or "".
func (s *UndoService) writeRefusal(p *pact.Pact, key crdt.Key, previous, now value.Value) string {
	field, ok := p.ViewFor(key.Type).FieldForRegister(key.Field)
	switch {
	case !ok || !field.MayWrite(s.Site):
		return pact.ReasonWriter
	case pact.CheckRegister(field, key, previous) != nil:
		return pact.ReasonValue
	case operator.Subscribes(p, key, previous), field.Type == pact.TypeConsent && now.AsText() == pact.Unsubscribed:
		return effect.RefusedUnsubscribed
	}
	return ""
}
