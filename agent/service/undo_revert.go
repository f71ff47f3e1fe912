package service

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/operator"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/wire"
)

// maxHubCalls limits the concurrent history queries of one undo.
const maxHubCalls = 8

// Codes of versions that cannot be reverted.
const (
	codeEntry       = "undo.entry"            // comments and other entries are never reverted
	codeBaseline    = "undo.counter_baseline" // the version is a counter's baseline, or older than it
	codeOverwritten = "undo.changed"
	codeUnreadable  = "undo.unreadable"      // the previous value cannot be opened
	codeNoHistory   = "undo.history_expired" // the previous version is older than the hub's history
)

var errTooMany = adminrpc.Refusedf(adminrpc.CodeInvalid, "more than %d fields are selected", journal.UndoItemsMax).
	WithHint("select a shorter time span, one record or one field")

// revert is the plan for reverting one version.
type revert struct {
	op       crdt.Op
	users    map[crdt.OpID]string // see selection.matches
	previous value.Value          // the value to restore
	delta    int64                // for a counter, the change that op made
	code     string               // why op cannot be reverted, or ""
}

// planReverts returns the reverts for a selection, sorted by record and field.
func (s *UndoService) planReverts(ctx context.Context, sel *selection) ([]revert, error) {
	candidates, err := Read(s.Env, func(tx store.Tx) ([]revert, error) { return s.findCandidates(tx, sel) })
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxHubCalls)
	results := make([][]revert, len(candidates))
	for i := range candidates {
		group.Go(func() (err error) {
			if isCounterShare(&candidates[i].op) {
				results[i], err = s.planCounter(ctx, sel, candidates[i])
				return err
			}
			results[i] = candidates[i : i+1]
			return s.findPrevious(ctx, sel, &candidates[i])
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	reverts := slices.Concat(results...)
	if len(reverts) > journal.UndoItemsMax {
		return nil, errTooMany
	}
	slices.SortStableFunc(reverts, func(a, b revert) int {
		return cmp.Or(slices.Compare(a.op.Key.Record[:], b.op.Key.Record[:]), cmp.Compare(a.op.Key.Field, b.op.Key.Field))
	})
	return reverts, nil
}

func isCounterShare(op *crdt.Op) bool {
	_, _, ok := op.Key.Field.ShareOf()
	return ok
}

// findCandidates returns the current versions that are selected, and the counter shares
// whose earlier versions may be selected.
func (s *UndoService) findCandidates(tx store.Tx, sel *selection) (found []revert, err error) {
	err = scanRegisters(tx, sel, func(r crdt.Register) (err error) {
		if !sel.coversRegister(s.Keyring(), &r.Op) {
			return nil
		}
		if err := sel.dateConsent(tx, r.Op.Key); err != nil {
			return err
		}
		if !sel.matchesSiteSince(&r.Op) {
			return nil
		}
		var users map[crdt.OpID]string
		if sel.req.User != "" {
			if users, err = journalUsers(tx, r.Op.Key); err != nil {
				return err
			}
			users[r.Op.ID()] = cmp.Or(users[r.Op.ID()], s.EntryAuthor(sel.pact, &r.Op))
		}
		if sel.matches(&r.Op, users) || isCounterShare(&r.Op) {
			found = append(found, revert{op: r.Op, users: users})
		}
		if len(found) > journal.UndoItemsMax {
			return errTooMany
		}
		return nil
	})
	return found, err
}

// scanRegisters calls fn for the registers of the selected records and of their entries, or else
// for all registers of the pact.
func scanRegisters(tx store.Tx, sel *selection, fn func(crdt.Register) error) error {
	if sel.records == nil {
		return localfeed.Scan(tx, sel.pact.Name, nil, func(_ []byte, r crdt.Register) error { return fn(r) })
	}
	ids := maps.Clone(sel.records)
	for id := range sel.records {
		children, err := localfeed.Children(tx, sel.pact.Name, id)
		if err != nil {
			return err
		}
		for _, child := range children {
			ids[child] = true
		}
	}
	var types []crdt.Type
	for _, view := range sel.pact.Views() {
		types = append(types, view.IDTypes()...)
	}
	for id := range ids {
		for _, recordType := range types {
			registers, err := localfeed.OfRecord(tx, crdt.Key{Pact: sel.pact.Name, Type: recordType, Record: id})
			if err != nil {
				return err
			}
			for _, r := range registers {
				if err := fn(r); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// journalUsers returns the user of each version of a register that has one in the journal.
func journalUsers(tx store.Tx, key crdt.Key) (map[crdt.OpID]string, error) {
	users := map[crdt.OpID]string{}
	return users, journal.Scan(tx, key.Pact, key.Record, 0, func(l journal.Line) error {
		if l.Field == key.Field && l.By != "" {
			users[l.Op] = l.By
		}
		return nil
	})
}

// findPrevious sets r.previous to the value before the latest run of selected versions,
// or sets r.code.
func (s *UndoService) findPrevious(ctx context.Context, sel *selection, r *revert) error {
	if IsEntry(sel.pact, r.op.Key) {
		r.code = codeEntry
		return nil
	}
	if _, isBaseline := r.op.Key.Field.BaselineOf(); isBaseline {
		r.code = codeBaseline
		return nil
	}
	versions, err := s.Hubs.Versions(ctx, wire.HistoryQuery{Key: r.op.Key})
	if err != nil {
		return err
	}
	i := len(versions) - 1
	if i < 0 || versions[i].Register.Op.ID() != r.op.ID() {
		r.code = codeOverwritten
		return nil
	}
	for i >= 0 && sel.matches(&versions[i].Register.Op, r.users) {
		i--
	}
	switch {
	case i >= 0:
		var unreadable error
		if r.previous, unreadable = s.Keyring().Open(&versions[i].Register.Op); unreadable != nil {
			r.code = codeUnreadable
			return nil
		}
	case isFirstVersion(&versions[0]):
		r.previous = value.Null()
	default:
		r.code = codeNoHistory
		return nil
	}
	r.code = s.writeRefusal(sel.pact, r)
	return nil
}

// isFirstVersion reports whether the register was empty before v.
func isFirstVersion(v *wire.Version) bool { return v.Replaced == 0 && v.Millis > 0 }

// planCounter returns a revert for each selected delta of a counter share. A delta stays
// in effect until the next baseline, and is reverted at most once, by its inverse (see
// operator.CounterLedger). Inverse deltas are selected only by the ID of their undo.
func (s *UndoService) planCounter(ctx context.Context, sel *selection, share revert) ([]revert, error) {
	key := share.op.Key
	ledger, err := Read(s.Env, func(tx store.Tx) (*operator.CounterLedger, error) {
		return operator.LoadCounterLedger(tx, s.Engine.Core(), key)
	})
	if err != nil {
		return nil, err
	}
	baselines, err := s.Hubs.Versions(ctx, wire.HistoryQuery{Key: key.Sibling(crdt.BaselineField(sel.pact.FieldOf(key)))})
	if err != nil {
		return nil, err
	}
	versions, err := s.Hubs.Versions(ctx, wire.HistoryQuery{Key: key})
	if err != nil {
		return nil, err
	}
	var reverts []revert
	previousSum, previousKnown := int64(0), true
	for i := range versions {
		v := &versions[i]
		sum, unreadable := s.Keyring().Open(&v.Register.Op)
		r := revert{op: v.Register.Op, previous: sum, delta: sum.AsInt() - previousSum}
		deltaKnown := unreadable == nil && previousKnown
		previousSum, previousKnown = sum.AsInt(), unreadable == nil
		switch refusal := ledger.CheckUndo(r.op.ID()).Code; {
		case !sel.matches(&r.op, share.users), refusal == effect.RefusedAlreadyUndone, sel.ops == nil && ledger.IsReversal(r.op.ID()):
			continue
		case i == 0 && !isFirstVersion(v):
			r.code, r.delta = codeNoHistory, 0
		case !deltaKnown:
			r.code, r.delta = codeUnreadable, 0
		case len(baselines) > 0 && baselines[len(baselines)-1].Offset > v.Offset:
			r.code = codeBaseline
		default:
			r.code = cmp.Or(refusal, s.writeRefusal(sel.pact, &r))
		}
		reverts = append(reverts, r)
	}
	return reverts, nil
}

// writeRefusal returns the reason why the pact forbids this site to write r.previous, or "".
func (s *UndoService) writeRefusal(p *pact.Pact, r *revert) string {
	field, ok := p.ViewFor(r.op.Key.Type).FieldForRegister(r.op.Key.Field)
	if !ok || !field.MayWrite(s.Site) {
		return pact.ReasonWriter
	}
	if pact.CheckRegister(field, r.op.Key, r.previous) != nil {
		return pact.ReasonValue
	}
	if field.Type == pact.TypeConsent && r.previous.AsText() != pact.Unsubscribed {
		if current, _ := s.Keyring().Open(&r.op); current.AsText() == pact.Unsubscribed {
			return effect.RefusedUnsubscribed
		}
	}
	return ""
}
