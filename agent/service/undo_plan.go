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
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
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
	for _, id := range slices.SortedFunc(maps.Keys(byRecord), model.CompareIDs) {
		reverts, err := s.planRecord(tx, sel, id, byRecord[id])
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		p.reverts = append(p.reverts, reverts...)
	}
	return p, nil
}

// planRecord returns the reverts for the selected edits of one record or entry.
func (s *UndoService) planRecord(tx store.Tx, sel *selection, id crdt.RecordID, edits []*journal.Line) (reverts []revert, err error) {
	key := crdt.Key{Pact: sel.pact.Name, Type: edits[0].Type, Record: id}
	if IsEntry(sel.pact, key) {
		last := edits[len(edits)-1]
		return []revert{{key: key.Sibling(last.Field), op: last.Op, stamp: last.Stamp, code: codeEntry}}, nil
	}
	byField := map[crdt.Field][]*journal.Line{}
	for _, l := range edits {
		byField[l.Field] = append(byField[l.Field], l)
	}
	life, _, err := txn.Desired(tx, key.Sibling(crdt.FieldLifecycle))
	if err != nil || life.IsZero() { // the record was erased
		return nil, err
	}
	whole, fieldsMatter, err := s.planLifecycle(tx, sel, &life, byField[crdt.FieldLifecycle])
	if err != nil {
		return nil, err
	}
	if whole != nil && whole.kind == adminv1.UndoField_KIND_NEW_RECORD && whole.code == "" {
		if whole.code, err = checkUnedited(tx, &life, edits); err != nil {
			return nil, err
		}
	}
	if whole != nil && sel.req.Field == "" {
		reverts = append(reverts, *whole)
	}
	if delete(byField, crdt.FieldLifecycle); !fieldsMatter {
		return reverts, nil
	}
	staysDeleted := rules.IsDeleted(&life) && (len(reverts) == 0 || whole.code != "")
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

// checkUnedited returns the code for a new record that has an edit besides the selected edits, or else "". Such a record is not deleted.
func checkUnedited(tx store.Tx, life *crdt.Register, selected []*journal.Line) (code string, err error) {
	registers, err := localfeed.OfRecord(tx, life.Op.Key)
	for i := range registers {
		r := &registers[i]
		// The first values of a record precede its lifecycle in the feed.
		isLater := r.Origin.Epoch != life.Origin.Epoch || r.Origin.Offset > life.Origin.Offset
		isSelected := slices.ContainsFunc(selected, func(l *journal.Line) bool { return l.Op == r.Op.ID() })
		if isLater && !isSelected && !r.Op.Key.Field.Reserved() && !rules.IsRestoration(&r.Op) {
			code = effect.RefusedFieldChanged
		}
	}
	return code, err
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

// planLifecycle returns the revert for a record that the edits have deleted or added, or nil. fieldsMatter is false if the edits of
// the record's fields need no revert, because the record did not exist before.
func (s *UndoService) planLifecycle(tx store.Tx, sel *selection, life *crdt.Register, edits []*journal.Line) (r *revert, fieldsMatter bool, err error) {
	first, deleted := firstOfRun(edits, life.Op.ID()), rules.IsDeleted(life)
	if first == nil {
		return nil, true, nil
	}
	if existed := first.Code == journal.WasDeleted; existed != deleted { // the record is as it was
		return nil, existed, nil
	}
	r = &revert{key: life.Op.Key, kind: adminv1.UndoField_KIND_DELETED_RECORD, op: life.Op.ID(), stamp: life.Op.Stamp}
	r.code = operator.CheckRecordUndo(s.Engine.Core(), sel.pact.ViewFor(r.key.Type), deleted).Code
	if deleted {
		return r, true, nil
	}
	// A record that is older than the sync is not new, although it was shared in the period.
	isCreate := first.Code == journal.WasCreated
	mark, _, err := txn.Desired(tx, r.key.Sibling(crdt.BackfillField(first.Op.Author.Site, first.Op.Author.Agent)))
	if err != nil || isCreate && !mark.IsZero() {
		return nil, true, err
	}
	switch r.kind = adminv1.UndoField_KIND_NEW_RECORD; {
	case isCreate && first.Op.Author.Site != s.Site: // only its own site knows whether the record is really new
		r.code = effect.RefusedNotDeleted
	case r.code == "" && !sel.req.DeleteNew && sel.undo == nil:
		r.code = codeNewRecord
	}
	// The old values of a row that was inserted again belong to the deleted row.
	return r, isCreate && r.code != "", nil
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
	case run == nil:
		r.code = effect.RefusedFieldChanged
	default:
		r.code = s.writeRefusal(sel.pact, key, previous, now)
	}
	return []revert{r}, nil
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
