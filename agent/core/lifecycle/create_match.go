package lifecycle

import (
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/connectors"
)

// FindOwnCreate returns the open create that made an unlinked record, or nil. done reports that the
// record needs nothing else in this step: it is a duplicate, is held, or is read again once the result of a
// create has arrived.
func FindOwnCreate(t *txn.Txn, rc *record.Context) (own *plan.Intent, done bool, err error) {
	open, waiting, err := matchOpenCreate(t, rc)
	if err != nil {
		return nil, false, err
	}
	if waiting {
		return nil, true, waits.EnqueueSoon(t, rc.System, model.KeyItem(rc.Rec.Key))
	}
	unconfirmed, err := unconfirmedCreates(t, rc)
	if err != nil {
		return nil, false, err
	}
	possible := calledInTime(rc, append([]*plan.Intent{open}, unconfirmed...)) // before matchLateCreate reopens one of them
	own, done, err = matchLateCreate(t, rc, open, unconfirmed)
	if err == nil && own != nil && isUncertain(rc, own, possible[own.Record]) {
		return nil, true, holdUncertain(t, rc, own, "the system stores no correlation key")
	}
	return own, done, err
}

// matchOpenCreate returns the open create that may have made an unlinked record. waits is true while
// the result of that create is outstanding.
func matchOpenCreate(t *txn.Txn, rc *record.Context) (own *plan.Intent, waits bool, err error) {
	open, err := listPossibleIntents(t, rc)
	if err != nil {
		return nil, false, err
	}
	var candidates []*plan.Intent
	for _, in := range open {
		if in.Kind != connectors.WriteCreate || in.Key != "" {
			continue
		}
		if !rc.Sys.Capabilities.Correlation && in.MayExist && !matchesCreate(rc, in) {
			continue // any other create is the only open one: see hasOpenKeylessCreate
		}
		if foreign, err := isForeignTo(t, rc, in); err != nil {
			return nil, false, err
		} else if foreign {
			continue
		}
		if in.AwaitsDriver() {
			return nil, true, nil
		}
		candidates = append(candidates, in)
	}
	own = closestCreate(rc, candidates)
	if len(candidates) > 1 && mismatches(rc, own) > 0 {
		return nil, false, nil // HoldPossibleDuplicate handles it
	}
	return own, false, nil
}

// listPossibleIntents returns the open intents among which the create of an unlinked record must be.
func listPossibleIntents(t *txn.Txn, rc *record.Context) ([]*plan.Intent, error) {
	if !rc.Sys.Capabilities.Correlation {
		if !rc.Rec.CreatedBy.Self {
			return nil, nil
		}
		return intents.List(t.Tx, rc.System)
	}
	named, ok := t.CorrelatedID(rc.Pact, rc.Rec.Correlation)
	if !ok {
		return nil, nil
	}
	in, err := intents.Load(t, rc.System, named)
	if in == nil {
		return nil, err
	}
	return []*plan.Intent{in}, err
}

// matchLateCreate looks among the unconfirmed creates for one that made an unlinked record. open is the
// open create that may have made it, or nil. The result is the open create to link the record
// to, or nil; done means that the record needs nothing else in this step.
func matchLateCreate(t *txn.Txn, rc *record.Context, open *plan.Intent, unconfirmed []*plan.Intent) (own *plan.Intent, done bool, err error) {
	late := closestCreate(rc, unconfirmed)
	switch {
	case late == nil, open != nil && (open.Record == late.Record || mismatches(rc, open) <= mismatches(rc, late)):
		return open, false, nil
	case !rc.Sys.Capabilities.Correlation && mismatches(rc, late) > 0:
		return nil, false, nil // HoldPossibleDuplicate keeps it from being shared
	}
	if foreign, err := isForeignTo(t, rc, late); err != nil || foreign {
		return nil, false, err
	}
	sh, err := t.LoadShadow(rc.System, late.Record)
	if err != nil {
		return nil, false, err
	}
	link, err := links.Register(t, rc.System, late.Record)
	if err != nil {
		return nil, false, err
	}
	retry, err := intents.Load(t, rc.System, late.Record)
	if err != nil {
		return nil, false, err
	}
	switch {
	case sh == nil && retry != nil && retry.AwaitsDriver():
		return nil, true, waits.EnqueueSoon(t, rc.System, model.KeyItem(rc.Rec.Key))
	case sh == nil && retry != nil:
		return retry, false, nil
	case sh != nil && sh.Created == model.Millis(rc.Rec.Created) && len(rc.Pact.Key) > 0:
		return nil, false, nil // the linked record itself, moved to another key
	}
	if err := record.DropUnconfirmed(t, rc, late); err != nil {
		return nil, false, err
	}
	if sh == nil && link.IsZero() { // no retry has succeeded
		return late, false, intents.Add(t, rc.System, rc.Attempts, late)
	}
	d := &duplicate{Create: late, CreatedMillis: model.Millis(rc.Rec.Created)}
	if err := duplicates.At(rc.System, string(rc.Rec.Key)).Put(t.Tx, d); err != nil {
		return nil, false, err
	}
	record.ReportLateWrite(t, rc, late.Record, "", "a late create made the duplicate "+string(rc.Rec.Key))
	return nil, true, removeDuplicate(t, rc, d)
}

// unconfirmedCreates returns the unconfirmed creates that may have made an unlinked record.
func unconfirmedCreates(t *txn.Txn, rc *record.Context) (creates []*plan.Intent, err error) {
	if !rc.Rec.CreatedBy.Self {
		return nil, nil
	}
	if !rc.Sys.Capabilities.Correlation {
		creates, err = intents.AllUnconfirmed(t, rc.System)
	} else if id, ok := t.CorrelatedID(rc.Pact, rc.Rec.Correlation); ok {
		creates, err = intents.UnconfirmedWrites(t, rc.System, id)
	}
	return slices.DeleteFunc(creates, func(in *plan.Intent) bool { return in.Kind != connectors.WriteCreate }), err
}

// closestCreate returns the first of the creates among writes that has the fewest
// mismatches with the record, or nil if there is no create.
func closestCreate(rc *record.Context, writes []*plan.Intent) (closest *plan.Intent) {
	for _, in := range writes {
		if in.Kind == connectors.WriteCreate && (closest == nil || mismatches(rc, in) < mismatches(rc, closest)) {
			closest = in
		}
	}
	return closest
}

// mismatches counts the fields of a create that the record did not start with, ignoring
// differences that a system's normalization can cause.
func mismatches(rc *record.Context, create *plan.Intent) (n int) {
	for f, w := range create.Fields.All() {
		if f.IsPart() {
			continue // systems spell the elements of sets in their own way
		}
		locals := slices.Collect(maps.Keys(w.Writes))
		observed, complete := model.TupleOf(rc.Rec.Fields, locals)
		if !complete || !fields.Equivalent(rc, f, plan.InitialValues(rc.Rec.History, locals, observed), w.Writes) {
			n++
		}
	}
	return n
}

// matchesCreate reports whether a record's initial values equal those that a create wrote. It is
// for systems without correlation keys.
func matchesCreate(rc *record.Context, in *plan.Intent) bool {
	for f, field := range in.Fields.All() {
		if f.IsPart() {
			continue // systems respell set elements
		}
		w := field
		observed, complete := model.TupleOf(rc.Rec.Fields, slices.Collect(maps.Keys(w.Writes)))
		if !complete {
			return false
		}
		for name, first := range plan.InitialValues(rc.Rec.History, slices.Collect(maps.Keys(w.Writes)), observed) {
			if !model.TrimTextValue(first).Equal(model.TrimTextValue(w.Writes[name])) {
				return false
			}
		}
	}
	return true
}

// SwapLateCreate handles a record that was linked to an open create although an earlier attempt
// with other values made it. The two attempts exchange their fields.
func SwapLateCreate(t *txn.Txn, rc *record.Context, in *plan.Intent) error {
	late := closestCreate(rc, append([]*plan.Intent{in}, rc.Unconfirmed...))
	if late == in || in.Receipt.Key != "" {
		return nil
	}
	in.Fields, late.Fields, late.SinceMillis = late.Fields, in.Fields, t.Now
	return intents.SaveUnconfirmed(t, rc.System, late)
}

// IsForgottenCreate reports whether a deleted record came from a create that the store has
// lost. Lookups do not find deleted records. If the record was ever linked here, the deleted one
// may be an earlier copy, and the result is false.
func IsForgottenCreate(t *txn.Txn, rc *record.Context) (bool, error) {
	id, ok := t.CorrelatedID(rc.Pact, rc.Rec.Correlation)
	if !rc.Sys.Capabilities.Correlation || !rc.Rec.CreatedBy.Self || !ok {
		return false, nil
	}
	in, err := intents.Load(t, rc.System, id)
	if err != nil || in == nil || !in.MayExist || in.Key != "" {
		return false, err
	}
	link, err := links.Register(t, rc.System, id)
	return link.IsZero(), err
}
