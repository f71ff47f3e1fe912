package reports

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file finds the changes that a system has received and not applied, such as a partner's priority that the system refuses.
// The agent lists them in the summary of its attestation, so that the sender can tell its users. The search starts in Unapplied.

// These limit the rows that Unapplied reads for one system.
const (
	maxHoldsRead = 20_000
	maxItemsRead = 2_000
)

// UnappliedHolds returns the holds of the received values that the system or the binding cannot
// accept for the record sh, ordered by field. It leaves out sets, counters and child collections.
func UnappliedHolds(tx store.Tx, p *pact.Pact, system string, sh *shadow.Record) ([]model.Hold, error) {
	all, err := waits.HoldsOfRecord(tx, system, sh.ID)
	var held []model.Hold
	for _, h := range all {
		// If the shadow has the held version, the value has arrived, and the hold is about a later change by an automation.
		if _, known := p.Field(h.Field); known && h.IsUnapplied() && plan.KindOf(p, h.Field).Versioned() && sh.Field(h.Field).Version.ID != h.Version {
			held = append(held, h)
		}
	}
	return held, err
}

// Unapplied returns the changes of other agents that a system has received and not applied, for the agent's summary. It compares
// the local feed with the shadows of the records that have a hold or pending work. A change without a hold has no SinceMillis.
// more is true if a limit has left out some of those records.
func Unapplied(t *txn.Txn, system string) (all []Change, more bool, err error) {
	held, moreHeld, err := heldRecords(t, system)
	if err != nil {
		return nil, false, err
	}
	queued, moreQueued, err := queuedRecords(t, system)
	if err != nil {
		return nil, false, err
	}
	all, moreUndecided, err := undecidedCreates(t, system)
	if err != nil {
		return nil, false, err
	}
	seen := map[crdt.RecordID]bool{}
	for i, id := range slices.Concat(held, queued) {
		if seen[id] {
			continue
		}
		// All held records are examined, but queued records only until the summary is full.
		if i >= len(held) && len(all) > MaxChanges {
			return all, true, nil
		}
		seen[id] = true
		changes, err := unappliedOf(t, system, id, false)
		if err != nil {
			return nil, false, err
		}
		all = append(all, changes...)
	}
	return all, moreHeld || moreQueued || moreUndecided, nil
}

// undecidedCreates returns the creates that wait for an operator's decision about existing records. Only one side is asked for
// that decision. These changes tell the other side why its records do not arrive. more is true if there are more than MaxChanges
// creates.
func undecidedCreates(t *txn.Txn, system string) (all []Change, more bool, err error) {
	h, asks, err := links.DecisionHold(t, system)
	if err != nil || !asks || h.Quiet {
		return nil, false, err
	}
	ids, err := links.Undecided(t, system, MaxChanges+1)
	if err != nil {
		return nil, false, err
	}
	p := t.PactOf(system)
	for _, id := range ids[:min(len(ids), MaxChanges)] {
		life, err := t.Life(p, id)
		if err != nil {
			return nil, false, err
		}
		if !t.IsOwnAuthor(life.Op.Author) {
			all = append(all, Change{Type: p.Record, Record: id, Stamp: life.Op.Stamp, Reason: ReasonHeld, SinceMillis: h.SinceMillis})
		}
	}
	return all, len(all) == MaxChanges && len(ids) > MaxChanges, nil
}

// OldestAndNewest sorts all by time, and returns at most MaxChanges elements: the oldest half and the newest half. The oldest
// changes show how long a fault has lasted. The newest changes are kept because the sender's users have not been told about them
// yet. more is true if elements were left out.
func OldestAndNewest[T any](all []T, millis func(T) int64) (kept []T, more bool) {
	slices.SortStableFunc(all, func(a, b T) int { return cmp.Compare(millis(a), millis(b)) })
	if len(all) <= MaxChanges {
		return all, false
	}
	return slices.Delete(all, MaxChanges/2, len(all)-MaxChanges/2), true
}

// heldRecords returns the records that have a hold with a reportable reason. For the hold of an entry, it also returns the
// entry's parent. more is true if a limit has left out some holds.
func heldRecords(t *txn.Txn, system string) (ids []crdt.RecordID, more bool, err error) {
	type held struct {
		record      crdt.RecordID
		key         connectors.Key
		sinceMillis int64
	}
	var all []held
	read := 0
	err = waits.EachHold(t.Tx, system, nil, func(h model.Hold) error {
		if read++; read > maxHoldsRead {
			return store.ErrStop
		}
		if reasonOf(&h) != 0 {
			all = append(all, held{h.Record, h.Key, h.SinceMillis})
		}
		return nil
	})
	if err != nil {
		return nil, false, err
	}
	all, more = OldestAndNewest(all, func(h held) int64 { return h.sinceMillis })
	for _, h := range all {
		parent, linked, err := shadow.ByKey(t.Tx, system, h.key)
		if err != nil {
			return nil, false, err
		}
		if ids = append(ids, h.record); linked {
			ids = append(ids, parent)
		}
	}
	return ids, more || read > maxHoldsRead, nil
}

// queuedRecords returns the shared records that have an open write, or that wait in a system's queue. more is true if a limit has
// left out some records.
func queuedRecords(t *txn.Txn, system string) (ids []crdt.RecordID, more bool, err error) {
	open, err := intents.List(t.Tx, system)
	if err != nil {
		return nil, false, err
	}
	for _, in := range open {
		ids = append(ids, in.Record)
	}
	waiting, more, err := waits.SharedRecords(t.Tx, system, maxItemsRead)
	return append(ids, waiting...), more, err
}

// reasonOf returns the reason that the sender of a change is given if the hold h blocks the change. It returns 0 if the hold is
// not reported. Most quiet holds are not, because they are part of ordinary syncing.
func reasonOf(h *model.Hold) Reason {
	_, braked := h.Brake()
	switch {
	// The write has failed, and the hold stays quiet for a while, because a retry may succeed.
	case h.Quiet && h.Refusal.AlertMillis != 0:
		return ReasonWritesFailing
	// A brake's quiet hold, or the size limit that the user has chosen for files, keeps the change out without asking anybody.
	case h.Quiet && !h.Outgoing && (braked || h.Code == model.CodeFileSize):
		return ReasonDeclined
	// The hold is expected to end by itself.
	case h.IsWait() && !h.Outgoing:
		return ReasonQueued
	case h.Quiet && !h.IsUnapplied():
		return 0
	// The system or the binding does not accept a field's value, an entry, the create, or a part of a set or counter.
	case h.IsUnapplied(), h.IsUnappliedEntry(), h.IsRefusedCreate(), h.IsRefusal() && h.Field.IsPart():
		return ReasonRefused
	}
	return ReasonHeld
}

// workReason returns the reason for those changes of a record that no hold explains: the record is queued, or its writes are
// failing. It returns 0 if the record has no pending work.
func workReason(t *txn.Txn, system string, id crdt.RecordID) (Reason, error) {
	sh, linked, err := localfeed.Shadow(t.Tx, system, id)
	if err != nil {
		return 0, err
	}
	item := model.RecordItem(id)
	if linked {
		item = model.KeyItem(sh.Key)
	}
	state, queued, err := waits.LoadWork(t, system, item)
	if err != nil {
		return 0, err
	}
	switch in, err := intents.Load(t, system, id); {
	case err != nil, in == nil && !queued:
		return 0, err
	case state.Attempts > 0:
		return ReasonWritesFailing, nil
	}
	return ReasonQueued, nil
}

// RefusedOwn returns the changes that this agent has read in another of its systems, and that the given system has refused. The
// argument only limits the result to one record. If it is zero, the result covers all held records.
func RefusedOwn(t *txn.Txn, system string, only crdt.RecordID) (refused []Change, err error) {
	ids := []crdt.RecordID{only}
	if only.IsZero() {
		if ids, _, err = heldRecords(t, system); err != nil {
			return nil, err
		}
	}
	for _, id := range ids {
		changes, err := unappliedOf(t, system, id, true)
		if err != nil {
			return nil, err
		}
		refused = append(refused, lists.Filter(changes, func(c Change) bool { return c.Reason == ReasonRefused })...)
	}
	return refused, nil
}

// unappliedOf returns the changes of one record that a system has not applied. If the argument own is true, it returns the changes
// that this agent has emitted. Otherwise it returns the changes of other agents.
func unappliedOf(t *txn.Txn, system string, id crdt.RecordID, own bool) (changes []Change, err error) {
	keys, err := outdatedRegisters(t, system, id)
	if err != nil {
		return nil, err
	}
	pending, err := workReason(t, system, id)
	if err != nil {
		return nil, err
	}
	for _, key := range keys {
		r, err := t.DesiredRegister(key)
		if err != nil {
			return nil, err
		}
		if r.IsZero() || t.IsOwnAuthor(r.Op.Author) != own {
			continue
		}
		c, ok, err := ChangeOf(t, &r.Op)
		if err != nil {
			return nil, err
		}
		held, err := setHoldReason(t, system, key, id, &c)
		if err != nil {
			return nil, err
		}
		if !held {
			c.Reason = pending
		}
		if ok && c.Reason != 0 && !slices.ContainsFunc(changes, func(other Change) bool { return IsSameSubject(&other, &c) }) {
			changes = append(changes, c)
		}
	}
	return changes, nil
}

// setHoldReason sets the reason and the time of c from a hold, and reports whether it has found a hold. It looks at the hold of
// the register key first, then at the holds of the register's field, of its entry, and of the record id.
func setHoldReason(t *txn.Txn, system string, key crdt.Key, id crdt.RecordID, c *Change) (bool, error) {
	for _, at := range []crdt.Key{key, key.Sibling(c.Field), key.Sibling(""), {Record: id}} {
		h, held, err := waits.LoadHold(t, system, at.Record, at.Field)
		if err != nil {
			return false, err
		}
		if !held {
			continue
		}
		decision, err := waits.DecisionOn(t.Tx, &h)
		resolved := decision.Resolves(&h)
		// If an operator has acknowledged or skipped the hold, the change no longer waits for anybody.
		if c.Reason, c.SinceMillis = reasonOf(&h), h.SinceMillis; resolved && c.Reason != 0 {
			c.Reason = ReasonDeclined
		}
		return true, err
	}
	return false, nil
}

// outdatedRegisters returns the registers of a record and of its entries whose current versions a system should have, but lacks.
// For a record that is yet to be created or deleted, it returns only the lifecycle register.
func outdatedRegisters(t *txn.Txn, system string, id crdt.RecordID) ([]crdt.Key, error) {
	rc := record.NewContext(t, system)
	lifeKey := plan.RegisterKey(rc.Pact, id, crdt.FieldLifecycle)
	life, err := t.DesiredRegister(lifeKey)
	if err != nil {
		return nil, err
	}
	sh, linked, err := localfeed.Shadow(t.Tx, system, id)
	if err != nil {
		return nil, err
	}
	switch deleted := plan.IsDeleted(&life); {
	case life.IsZero(), !linked && deleted:
		return nil, nil
	case !linked, deleted && !sh.State().IsDetached():
		return []crdt.Key{lifeKey}, nil
	// The link is detached, so the delete counts as applied, unless a hold says that the local copy was kept.
	case deleted:
		h, _, err := waits.LoadHold(t, system, id, "")
		if err != nil || !h.KeepsDeletedRecord() {
			return nil, err
		}
		return []crdt.Key{lifeKey}, nil
	case sh.State() != shadow.Synced:
		return nil, nil // the record has stopped syncing, for a reason that is this site's own business
	}
	// If the system has reported that the ticket takes no further changes (an ending), no change is expected to arrive.
	report, err := t.DesiredRegister(lifeKey.Sibling(crdt.AbsenceField(t.Config.Site, system)))
	if _, ended := model.ParseEnding(t.Open(&report.Op)); err != nil || ended {
		return nil, err
	}
	rc.Shadow = sh
	keys, err := outdatedFields(t, rc)
	if err != nil {
		return nil, err
	}
	err = pipeline.RunWithEntries(t, rc.System, sh.ID, func(p *entries.Planner) { keys = append(keys, entries.Unwritten(p)...) })
	return keys, err
}

// outdatedFields returns the registers of the fields that the system receives, and whose current versions are not in the shadow
// of rc.
func outdatedFields(t *txn.Txn, rc *plan.Context) (keys []crdt.Key, err error) {
	registers, err := localfeed.OfRecord(t.Tx, rc.Key(""))
	if err != nil {
		return nil, err
	}
	for i := range registers {
		op := &registers[i].Op
		field, known := rc.Pact.FieldForRegister(op.Key.Field)
		if !known || !rc.Sys.Binding.Receives(field.Name) {
			continue
		}
		synced, observed := rc.Shadow.Fields.Lookup(op.Key.Field)
		outdated := synced.Version.ID != op.ID()
		// A counter's shadow has a total and no versions, so only a hold shows that the counter is outdated.
		if field.Type == pact.TypeCounter {
			if _, outdated, err = waits.LoadHold(t, rc.System, rc.Shadow.ID, field.Name); err != nil {
				return nil, err
			}
		} else if v, readable := txn.ReadableValue(t, rc.Pact, &registers[i]); !observed && (!readable || v.IsNull()) {
			outdated = false // there is nothing to write, as for a label that was removed before it arrived
		}
		if outdated {
			keys = append(keys, op.Key)
		}
	}
	return keys, nil
}
