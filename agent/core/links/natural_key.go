package links

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file matches records by their natural key, such as a contact's e-mail address. [MatchByKey] finds the shared record for
// a local record, and [LoadKeyMatches] finds the local records for a shared record.
//
// A key is represented by its natural ID, a hash of its values, which the code calls natural. A shared record usually has the
// natural ID as its record ID. An index lists the shared records that have another ID, for example because their key has
// changed. A second index lists the unlinked local records by natural ID.

// localNaturalKey returns the ID derived from a local record's natural key. ok is false if the pact
// has no natural key or the record lacks part of it.
func localNaturalKey(t *txn.Txn, rc *plan.Context) (natural crdt.RecordID, ok bool) {
	values, ok := localKeyValues(rc)
	if !ok {
		return natural, false
	}
	return t.NaturalID(rc.Pact, values), true
}

// localKeyValues returns the values of a local record's natural key, in the pact's form. ok is as for localNaturalKey.
func localKeyValues(rc *plan.Context) (values []value.Value, ok bool) {
	for _, f := range rc.Pact.Key {
		val, ok := model.PactValue(rc.Sys.Binding, f, rc.Rec.Fields)
		if !ok || val.IsNull() {
			return nil, false
		}
		values = append(values, val)
	}
	return values, len(values) > 0
}

// sharedNaturalKey is like localNaturalKey for the current values of a shared record.
func sharedNaturalKey(t *txn.Txn, p *pact.Pact, id crdt.RecordID) (natural crdt.RecordID, ok bool, err error) {
	return naturalKeyIn(t, p, id, t.DesiredRegister)
}

// naturalKeyIn is sharedNaturalKey for the registers that load returns.
func naturalKeyIn(t *txn.Txn, p *pact.Pact, id crdt.RecordID, load func(crdt.Key) (crdt.Register, error)) (natural crdt.RecordID, ok bool, err error) {
	values, ok, err := record.KeyValues(t, p, id, load)
	if err != nil || !ok {
		return natural, false, err
	}
	return t.NaturalID(p, values), true, nil
}

// IndexNaturalKey indexes a shared record by its natural key, after the register that the argument key names has changed. It
// does nothing unless that register is a field of the natural key. load returns the record's registers. Most records need no
// entry in the index, because their ID is derived from their natural key. A row with a primary key always needs an entry,
// because its ID also depends on the table that shared it.
func IndexNaturalKey(t *txn.Txn, p *pact.Pact, key crdt.Key, load func(crdt.Key) (crdt.Register, error)) error {
	if !slices.Contains(p.Key, key.Field) {
		return nil
	}
	natural, ok, err := naturalKeyIn(t, p, key.Record, load)
	if err != nil || !ok || natural == key.Record && !p.PrimaryKey {
		return err
	}
	return localfeed.IndexNaturalKey(t.Tx, p.Name, natural, key.Record)
}

// ReindexIfKeyChanged restarts a pact's feed and its systems' listings if the fields of a natural
// key changed, so that every record is indexed again. The caller stores f.
func ReindexIfKeyChanged(t *txn.Txn, p *pact.Pact, f *localfeed.Feed) error {
	fields := slices.Clone(p.Key)
	for _, view := range p.Views() {
		// A primary key gives other natural IDs than a natural key with the same fields, so it counts as a change.
		if view.PrimaryKey {
			fields = append(fields, "~"+crdt.Field(view.Record))
		}
	}
	// Related has the pact's further record types.
	for _, related := range p.Related {
		for _, f := range related.Key {
			fields = append(fields, crdt.Field(related.Name)+"."+f)
		}
	}
	changed, err := localfeed.SetKeyFields(t.Tx, p.Name, fields)
	if err != nil || !changed {
		return err
	}
	f.Offset, f.CaughtUp = 0, false
	for _, system := range t.SystemsOf(p.Name) {
		err := waits.UpdateSystemState(t, system, func(st *waits.SystemState) {
			st.Cursor, st.ListedMillis, st.InitialScanDone = nil, 0, false
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// recordsWithKey returns the shared records that currently have a natural key, sorted by ID.
func recordsWithKey(t *txn.Txn, p *pact.Pact, natural crdt.RecordID) ([]crdt.RecordID, error) {
	return otherRecordsWithKey(t, p, natural, crdt.RecordID{})
}

// otherRecordsWithKey is recordsWithKey without the record except.
func otherRecordsWithKey(t *txn.Txn, p *pact.Pact, natural, except crdt.RecordID) ([]crdt.RecordID, error) {
	known, err := localfeed.ByNaturalKey(t.Tx, p.Name, natural)
	if err != nil {
		return nil, err
	}
	if !p.PrimaryKey {
		// The index omits the record whose ID is the natural ID itself.
		known = append(known, natural)
	}
	slices.SortFunc(known, model.CompareIDs)
	return store.Select(slices.Compact(known), func(id crdt.RecordID) (bool, error) {
		if id == except {
			return false, nil
		}
		has, ok, err := sharedNaturalKey(t, p, id)
		return ok && has == natural, err
	})
}

// MatchByKey returns the shared record that has the natural key of the local record rc.Rec. If several shared records have the
// key, it prefers a record without a link, and then a record whose local record is gone.
//
// known is false if no shared record has the key. id is then the ID under which to share rc.Rec, which is derived from the key.
// id is zero if rc.Rec has no natural key, or if the derived ID belongs to a shared record whose key has since changed.
func MatchByKey(t *txn.Txn, rc *plan.Context) (id crdt.RecordID, known bool, err error) {
	natural, ok := localNaturalKey(t, rc)
	if !ok {
		return crdt.RecordID{}, false, nil
	}
	if rc.Pact.PrimaryKey {
		return matchByPrimaryKey(t, rc, natural)
	}
	all, err := recordsWithKey(t, rc.Pact, natural)
	if err != nil {
		return crdt.RecordID{}, false, err
	}
	if len(all) == 0 {
		life, err := t.Life(rc.Pact, natural)
		if err != nil || !life.IsZero() {
			return crdt.RecordID{}, false, err
		}
		return natural, false, nil
	}
	best, foundGone := all[0], false
	for _, id := range all {
		sh, err := t.LoadShadow(rc.System, id)
		if err != nil || sh == nil {
			return id, true, err
		}
		gone, err := refs.IsLocalRecordGone(t, rc.System, sh)
		if err != nil {
			return crdt.RecordID{}, false, err
		}
		if gone && !foundGone {
			best, foundGone = id, true
		}
	}
	return best, true, nil
}

// MayMatchSealedKey reports whether a local record may have the natural key of a shared record whose key fields the agent
// cannot decrypt yet, because it waits for an encryption key. Such a shared record may match if its ID was derived from this
// natural key, or if it had this natural key before. It may also match any key if the agent has not read it since the agent
// began to catch up.
func MayMatchSealedKey(t *txn.Txn, rc *plan.Context) (bool, error) {
	waits, err := localfeed.CountKeyWaits(t.Tx, rc.Pact.Name)
	if err != nil || waits.All == 0 {
		return false, err
	}
	natural, ok := localNaturalKey(t, rc)
	if !ok || waits.NaturalKeys > 0 {
		return ok, nil
	}
	known, err := localfeed.ByNaturalKey(t.Tx, rc.Pact.Name, natural)
	if err != nil {
		return false, err
	}
	for _, id := range append(known, natural) {
		for _, f := range rc.Pact.Key {
			r, err := t.DesiredRegister(plan.RegisterKey(rc.Pact, id, f))
			if err != nil || t.LacksKey(&r) {
				return err == nil, err
			}
		}
	}
	return false, nil
}

// IndexUnlinked indexes an unlinked local record by its natural key. If the key changed or the record was deleted, it enqueues
// the shared records that have the old key. outOfScope is true if the record does not meet the binding's match.
func IndexUnlinked(t *txn.Txn, rc *plan.Context, outOfScope bool) error {
	if len(rc.Pact.Key) == 0 {
		return nil
	}
	was, had, err := shadow.DropUnlinked(t.Tx, rc.System, rc.Rec.Key)
	if err != nil {
		return err
	}
	natural, ok := localNaturalKey(t, rc)
	// A deleted record stays in the index if its system archives it, because a create with the same key would bring it back.
	ok = ok && (!rc.Rec.Deleted || rc.Sys.Capabilities.Archives)
	if ok {
		if err := shadow.PutUnlinked(t.Tx, rc.System, natural, shadow.Unlinked{Key: rc.Rec.Key, OutOfScope: outOfScope}); err != nil {
			return err
		}
	}
	if !had || ok && was == natural {
		return nil
	}
	return enqueueUnlinkedWithKey(t, rc.System, was)
}

// enqueueUnlinkedWithKey enqueues the shared records that have a natural key and no local record.
func enqueueUnlinkedWithKey(t *txn.Txn, system string, natural crdt.RecordID) error {
	if err := wakeReferrersOfKey(t, system, natural); err != nil {
		return err
	}
	all, err := unlinkedWithKey(t, system, natural)
	for i := 0; err == nil && i < len(all); i++ {
		// The shared record was backing off because its natural key was taken, so the backoff ends now.
		if err = waits.ResetBackoff(t, system, model.RecordItem(all[i])); err == nil {
			err = waits.EnqueueRecord(t, system, all[i])
		}
	}
	return err
}

// pollInitialScan reports whether every record of the system's first listing has been read, and stores a positive result. Until
// then, the index of unlinked records is incomplete.
func pollInitialScan(t *txn.Txn, system string) (bool, error) {
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil || st.InitialScanDone || st.ListedMillis == 0 {
		return st.InitialScanDone, err
	}
	if unread, err := waits.HasUnreadUnlinked(t, system); err != nil || unread {
		return false, err
	}
	return true, waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.InitialScanDone = true })
}

// NoteTableLoaded stores that the rows of a table's first listing have been read, if they have. It must precede the items of each
// listing, so that a later row never counts as older than the sync.
func NoteTableLoaded(t *txn.Txn, system string) (err error) {
	if p := t.PactOf(system); p != nil && p.PrimaryKey {
		_, err = pollInitialScan(t, system)
	}
	return err
}

// ForgetUnlinked removes an unlinked local record from the natural key index, because it no longer
// exists or is about to be shared.
func ForgetUnlinked(t *txn.Txn, system string, key connectors.Key) error {
	natural, had, err := shadow.DropUnlinked(t.Tx, system, key)
	if err != nil || !had {
		return err
	}
	return enqueueUnlinkedWithKey(t, system, natural)
}

// FindByKey returns the shared records of type p.Record whose natural key has the given values, in the
// order of p.Key.
func FindByKey(t *txn.Txn, p *pact.Pact, values ...value.Value) ([]crdt.RecordID, error) {
	return recordsWithKey(t, p, t.NaturalID(p, values))
}

// LoadKeyMatches sets the facts about the records that have the natural key of the shared record id.
func LoadKeyMatches(t *txn.Txn, rc *plan.Context, id crdt.RecordID, facts *plan.SharedFacts) (err error) {
	var natural crdt.RecordID
	if natural, facts.HasKey, err = sharedNaturalKey(t, rc.Pact, id); err != nil || !facts.HasKey {
		return err
	}
	if facts.Scanned, err = pollInitialScan(t, rc.System); err != nil || !facts.Scanned {
		return err
	}
	if facts.Unlinked, err = shadow.ListUnlinked(t.Tx, rc.System, natural); err != nil {
		return err
	}
	if rc.Pact.PrimaryKey {
		facts.Owner, facts.Rivals, err = Owner(t, rc.Pact, natural)
	} else {
		facts.Rivals, err = otherRecordsWithKey(t, rc.Pact, natural, id)
	}
	return err
}

// BlockedByKey returns the shared records that have no local record, and have the natural key of the unlinked record rc.Rec. If
// several unlinked records have that natural key, only the first of them counts as blocking those shared records, and the
// result is nil for the others. Shorter local keys come first.
func BlockedByKey(t *txn.Txn, rc *plan.Context) (blocked []crdt.RecordID, err error) {
	natural, ok := localNaturalKey(t, rc)
	if !ok {
		return nil, nil
	}
	unlinked, err := shadow.ListUnlinked(t.Tx, rc.System, natural)
	comesEarlier := func(other connectors.Key) bool {
		return cmp.Or(cmp.Compare(len(other), len(rc.Rec.Key)), cmp.Compare(other, rc.Rec.Key)) < 0
	}
	if err != nil || len(unlinked) > 0 && comesEarlier(unlinked[0].Key) {
		return nil, err
	}
	return unlinkedWithKey(t, rc.System, natural)
}

// unlinkedWithKey returns the shared records that have a natural key and no local record.
func unlinkedWithKey(t *txn.Txn, system string, natural crdt.RecordID) ([]crdt.RecordID, error) {
	all, err := recordsWithKey(t, t.PactOf(system), natural)
	if err != nil {
		return nil, err
	}
	return store.Select(all, func(id crdt.RecordID) (bool, error) {
		sh, err := t.LoadShadow(system, id)
		return sh == nil, err
	})
}
