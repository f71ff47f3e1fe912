package links

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	// maxCycleSearch limits the records that the search for a cycle visits.
	maxCycleSearch = 100
	// firstListing stands for a system's first listing, in place of the time at which a listing must have started.
	firstListing = 1
)

// A target is the row that a foreign key names.
type target struct {
	refs.ForeignKey
	natural crdt.RecordID
}

// isLinked reports whether a system has linked a row with the key of g, and returns the key's owner.
func isLinked(t *txn.Txn, g target) (linked bool, owner crdt.RecordID, err error) {
	owner, rivals, err := Owner(t, t.PactOf(g.System), g.natural)
	if err != nil {
		return false, owner, err
	}
	if !owner.IsZero() {
		rivals = []crdt.RecordID{owner}
	}
	for _, id := range rivals {
		if sh, err := t.LoadShadow(g.System, id); err != nil || sh != nil && (id == owner || !sh.State().IsDetached()) {
			return err == nil, owner, err
		}
	}
	return false, owner, nil
}

// DeferSharingForKeys reports whether the local row in rc must not be shared or linked yet, or, if it is linked, whether
// its changes must not be sent yet. That is so while the target of a new foreign key is held or has not been read.
// A target that a whole listing does not show is missing, and delays nothing. brief reports that the wait ends with
// that listing at the latest.
func DeferSharingForKeys(t *txn.Txn, rc *record.Context) (waiting, brief bool, err error) {
	if len(rc.Sys.KeyTargets) == 0 || txn.IsDryRun(t) { // a dry run has only this record
		return false, false, nil
	}
	h := model.Hold{System: rc.System, Key: rc.Rec.Key, Number: rc.Rec.Number, Code: model.CodeRefWaiting, Outgoing: true, Quiet: true}
	referrer := model.KeyItem(rc.Rec.Key)
	if rc.Shadow == nil {
		h.Record = t.RecordID(rc.System, rc.Rec.Key)
	} else {
		h.Record, referrer = rc.Shadow.ID, model.RecordItem(rc.Shadow.ID)
	}
	old, _, err := waits.LoadHold(t, rc.System, h.Record, "")
	if err != nil {
		return false, false, err
	}
	since := t.Now
	switch {
	case rc.Existing:
		since = firstListing
	case old.Code == h.Code:
		since = old.SinceMillis
	}
	for _, g := range newTargets(t, rc) {
		if waiting, brief, err = awaitLocalTarget(t, rc, g, since); err != nil {
			return false, false, err
		}
		if !waiting {
			continue
		}
		if err := refs.Await(t, g.System, g.natural, rc.System, referrer); err != nil {
			return false, false, err
		}
		if brief {
			if err := awaitListing(t, g.System, since, rc.System, referrer); err != nil {
				return false, false, err
			}
		}
		h.Message = fmt.Sprintf("not sent yet: field %s refers to a row of system %s that is synced first, or is held", g.Field.Name, g.System)
		return true, brief, waits.OpenHold(t, h)
	}
	if old.Code != h.Code {
		return false, false, nil
	}
	return false, false, waits.CloseHold(t, rc.System, h.Record, "")
}

// newTargets returns the targets of a local row, other than itself. Of a linked row, only edits count.
func newTargets(t *txn.Txn, rc *record.Context) (all []target) {
	for _, k := range refs.ForeignKeys(t, rc.System) {
		if rc.Shadow != nil {
			if was := rc.Shadow.Fields.Get(k.Field.Name).Observed; was == "" || was.Matches(rc.Rec.Fields, rc.Sys.Binding.Locals(k.Field.Name)) {
				continue
			}
		}
		natural, ok := k.LocalTarget(t, rc.System, rc.Rec.Fields)
		if !ok {
			continue
		}
		if k.System == rc.System {
			if own, _ := LocalKeyID(t, rc); own == natural {
				continue
			}
		}
		all = append(all, target{k, natural})
	}
	return all
}

// awaitLocalTarget is DeferSharingForKeys for one target. The listing must have started at or after sinceMillis.
func awaitLocalTarget(t *txn.Txn, rc *record.Context, g target, sinceMillis int64) (waiting, brief bool, err error) {
	if linked, _, err := isLinked(t, g); err != nil || linked {
		return false, false, err
	}
	rows, err := shadow.ListUnlinked(t.Tx, g.System, g.natural)
	if err != nil {
		return false, false, err
	}
	for _, row := range rows {
		h, held, err := waits.LoadHold(t, g.System, t.RecordID(g.System, row.Key), "")
		if err != nil || row.OutOfScope {
			return false, false, err
		}
		if held && (h.Code != model.CodeRefWaiting || rc.Pact.Precedes(g.Field.To)) { // otherwise it may wait for this row
			return true, false, nil
		}
	}
	listed, err := pollListing(t, g.System, sinceMillis)
	return !listed, true, err
}

func pollListing(t *txn.Txn, system string, sinceMillis int64) (bool, error) {
	if sinceMillis == firstListing {
		return PollInitialScan(t, system)
	}
	return waits.PollListingProcessed(t, system, sinceMillis)
}

// awaitListing makes Advance wake a row. The zero ID stands for the listing of a system.
func awaitListing(t *txn.Txn, system string, sinceMillis int64, referrerSystem string, referrer model.Item) error {
	if err := refs.AwaitListing(t, system, referrerSystem, referrer); err != nil {
		return err
	}
	return waits.UpdateSystemState(t, system, func(st *waits.SystemState) {
		st.AwaitedMillis = min(cmp.Or(st.AwaitedMillis, sinceMillis), sinceMillis)
	})
}

// AdvanceForeignKeys enqueues the rows that have waited for a listing of a system, once it is processed.
func AdvanceForeignKeys(t *txn.Txn, system string) error {
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil || st.AwaitedMillis == 0 {
		return err
	}
	if listed, err := pollListing(t, system, min(st.AwaitedMillis, t.Now)); err != nil || !listed {
		return err
	}
	if more, err := refs.WakeAfterListing(t, system); err != nil || more {
		return err
	}
	return waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.AwaitedMillis = 0 })
}

// WakeForeignKeys enqueues the rows and records that wait for the linked row in rc.
func WakeForeignKeys(t *txn.Txn, rc *record.Context) error {
	if !refs.IsKeyTarget(t, rc.System) {
		return nil
	}
	natural, ok := LocalKeyID(t, rc)
	if !ok {
		return nil
	}
	if more, err := refs.WakeByID(t, rc.System, natural); err != nil || !more {
		return err
	}
	return waits.EnqueueNow(t, rc.System, model.KeyItem(rc.Rec.Key)) // the next read wakes the rest
}

// WakeByLink enqueues the records that have waited for another site to link the record of key.
func WakeByLink(t *txn.Txn, key crdt.Key) error {
	for _, system := range t.SystemsFor(key.Pact, key.Type) {
		for more := refs.IsKeyTarget(t, system); more; {
			var err error
			if more, err = refs.WakeByID(t, system, key.Record); err != nil {
				return err
			}
		}
	}
	return nil
}

// sharedTarget returns the target of a foreign key of the shared record id, and the version of that field. ok is
// false if the field is empty or not written to the system.
func sharedTarget(t *txn.Txn, system string, id crdt.RecordID, k refs.ForeignKey) (g target, r crdt.Register, ok bool, err error) {
	p := t.PactOf(system)
	if r, err = t.DesiredRegister(record.Key(p, id, k.Field.Name)); err != nil {
		return g, r, false, err
	}
	v, ok := txn.ReadableValue(t, p, &r)
	if !ok || v.IsNull() || !t.Config.Systems[system].Binding.Receives(k.Field.Name) {
		return g, r, false, nil
	}
	return target{k, t.NaturalID(t.PactOf(k.System), []value.Value{v})}, r, true, nil
}

// A blocker is a shared record for which another one waits.
type blocker struct {
	system  string
	id      crdt.RecordID
	natural crdt.RecordID // of its key
	// disputed means that it is linked here, but not at the site that set the foreign key, which means another row.
	disputed bool
	reason   string
}

// findBlocker returns what the foreign key k of the shared record id waits for, or nil.
func findBlocker(t *txn.Txn, system string, id crdt.RecordID, k refs.ForeignKey) (*blocker, error) {
	g, r, ok, err := sharedTarget(t, system, id, k)
	if err != nil || !ok {
		return nil, err
	}
	p := t.PactOf(k.System)
	owner, rivals, err := Owner(t, p, g.natural)
	if err != nil || owner.IsZero() || owner == id {
		return nil, err
	}
	sh, err := t.LoadShadow(k.System, owner)
	if err != nil {
		return nil, err
	}
	if sh == nil && !t.Config.Systems[k.System].LinkOnly {
		return &blocker{k.System, owner, g.natural, false, "a row of system " + k.System + " that is created first, or is held"}, nil
	}
	site := r.Op.Author.Site
	for _, rival := range rivals {
		life, err := txn.DesiredID(t, record.Key(p, rival, crdt.FieldLifecycle))
		if err != nil {
			return nil, err
		}
		if life.Author.Site != site || site == t.Config.Site {
			continue
		}
		linked, err := inbox.FieldsOf(t.Tx, record.Key(p, owner, ""), func(f crdt.Field) bool {
			by, _, ok := f.LinkOf()
			return ok && by == site
		})
		if err != nil || len(linked) > 0 {
			return nil, err
		}
		return &blocker{k.System, owner, g.natural, true, "a key of system " + k.System + " under which site " + string(site) + " has or had another row"}, nil
	}
	return nil, nil
}

// leadsTo reports whether the create of b waits for that of the record goal. visited has the records seen so far.
func leadsTo(t *txn.Txn, b *blocker, goal crdt.RecordID, visited *[]crdt.RecordID) (bool, error) {
	if b.id == goal || b.disputed || len(*visited) == maxCycleSearch || slices.Contains(*visited, b.id) {
		return b.id == goal, nil
	}
	*visited = append(*visited, b.id)
	for _, k := range refs.ForeignKeys(t, b.system) {
		if t.PactOf(b.system).Precedes(k.Field.To) {
			continue
		}
		next, err := findBlocker(t, b.system, b.id, k)
		if err != nil {
			return false, err
		}
		if next == nil {
			continue
		}
		if found, err := leadsTo(t, next, goal, visited); err != nil || found {
			return found, err
		}
	}
	return false, nil
}

// DeferCreateForKeys reports whether the shared record id must not be created yet, because the target of a foreign key is
// shared, but not linked here. life is the version of the record's lifecycle register.
func DeferCreateForKeys(t *txn.Txn, rc *record.Context, id crdt.RecordID, life crdt.OpID) (bool, error) {
	for _, k := range refs.ForeignKeys(t, rc.System) {
		b, err := findBlocker(t, rc.System, id, k)
		if err != nil {
			return false, err
		}
		if b == nil {
			continue
		}
		if !rc.Pact.Precedes(k.Field.To) {
			if cyclic, err := leadsTo(t, b, id, new([]crdt.RecordID)); err != nil {
				return false, err
			} else if cyclic {
				continue
			}
		}
		return true, hold(t, b, model.RecordItem(id), model.Hold{
			System: rc.System, Record: id, Code: model.CodeRefWaiting, Version: life, Message: fmt.Sprintf("not created yet: field %s refers to ", k.Field.Name),
		})
	}
	return false, nil
}

// DeferLinkForKeys reports whether the unlinked row in rc must not be linked to the shared record id yet, because their
// equal foreign keys may mean different rows.
func DeferLinkForKeys(t *txn.Txn, rc *record.Context, id crdt.RecordID) (bool, error) {
	for _, k := range refs.ForeignKeys(t, rc.System) {
		b, err := findBlocker(t, rc.System, id, k)
		if err != nil {
			return false, err
		}
		if b != nil && b.disputed {
			return true, hold(t, b, model.KeyItem(rc.Rec.Key), model.Hold{
				System: rc.System, Record: t.RecordID(rc.System, rc.Rec.Key), Key: rc.Rec.Key, Number: rc.Rec.Number, Code: model.CodeRefWaiting,
				Outgoing: true, Message: fmt.Sprintf("not linked yet: field %s refers to ", k.Field.Name),
			})
		}
	}
	return false, nil
}

// DeferWriteForKeys is like DeferCreateForKeys for the update of the field f of the linked row in rc.
func DeferWriteForKeys(t *txn.Txn, rc *record.Context, f crdt.Field) (bool, error) {
	field, known := rc.Pact.Field(f)
	if !known || !field.IsForeignKey() || rc.Sys.KeyTargets[field.To] == "" {
		return false, nil
	}
	want, err := txn.DesiredID(t, rc.Key(f))
	if err != nil || want == rc.Shadow.Fields.Get(f).Version.ID {
		return false, err
	}
	b, err := findBlocker(t, rc.System, rc.Shadow.ID, refs.ForeignKey{Field: field, System: rc.Sys.KeyTargets[field.To]})
	if err != nil || b == nil {
		return false, err
	}
	if old, _, err := waits.LoadHold(t, rc.System, rc.Shadow.ID, f); err != nil || old.Outgoing {
		return true, err
	}
	return true, hold(t, b, model.RecordItem(rc.Shadow.ID), model.Hold{
		System: rc.System, Record: rc.Shadow.ID, Field: f, Key: rc.Shadow.Key, Code: model.CodeRefUnresolved, Version: want, Message: "not written yet: the new value refers to ",
	})
}

// hold opens h, whose message lacks its end, as a quiet hold until b is linked.
func hold(t *txn.Txn, b *blocker, referrer model.Item, h model.Hold) error {
	if err := refs.Await(t, b.system, b.natural, h.System, referrer); err != nil {
		return err
	}
	if b.disputed { // see WakeByLink
		if err := refs.Await(t, b.system, b.id, h.System, referrer); err != nil {
			return err
		}
	}
	h.Quiet, h.Message = true, h.Message+b.reason
	return waits.OpenHold(t, h)
}

// AwaitMissingTargets makes the arrival of a missing target retry the refused create in. It returns the fields of in
// whose targets are missing, and whether the record cannot be created without one of them.
func AwaitMissingTargets(t *txn.Txn, system string, in *plan.Intent) (missing []string, required bool, err error) {
	for _, k := range refs.ForeignKeys(t, system) {
		g, _, ok, err := sharedTarget(t, system, in.Record, k)
		if err != nil {
			return nil, false, err
		}
		if !ok || !in.Fields.Has(k.Field.Name) {
			continue
		}
		linked, owner, err := isLinked(t, g)
		if err != nil {
			return nil, false, err
		}
		if linked || owner == in.Record {
			continue
		}
		if err := refs.Await(t, g.System, g.natural, system, model.RecordItem(in.Record)); err != nil {
			return nil, false, err
		}
		missing = append(missing, string(k.Field.Name))
		required = required || k.Field.Required || k.Field.Column != nil && k.Field.Column.NotNull
	}
	return missing, required, nil
}
