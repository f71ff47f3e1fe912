package links

import (
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// FollowMove handles an unlinked record that a user may have moved here from a peer, in which it is linked. It
// either gives rc the peer's link, or reports that the record waits for the peer, or does nothing. Without this, the
// partners would get the record a second time.
func FollowMove(t *txn.Txn, rc *record.Context) (waiting bool, err error) {
	for _, peer := range rc.Sys.Peers {
		id, linked, err := t.RecordByKey(peer, rc.Rec.Key)
		if err != nil {
			return false, err
		}
		if !linked || t.PactOf(peer) == nil || rc.Rec.Deleted {
			continue
		}
		sh, err := t.LoadShadow(peer, id)
		if err != nil {
			return false, err
		}
		// Two repositories may use the same keys.
		if sh.Created != 0 && sh.Created != model.Millis(rc.Rec.Created) || Admit(rc, Claim{Linked: true, Exempt: sh.Exempt || sh.IsFollower()}).Verdict != Admitted {
			continue
		}
		left, unknown, err := hasLeft(t, rc, peer, sh)
		switch {
		case err != nil:
			return false, err
		case unknown:
			return true, waits.RetryLater(t, rc.System, model.KeyItem(rc.Rec.Key), rc.Attempts, 0)
		case left:
			return false, takeLink(t, rc, peer, sh)
		}
	}
	return false, nil
}

// hasLeft reports whether a peer no longer returns its record sh, or that this is not known yet. It
// makes the peer read the record when it is first asked.
func hasLeft(t *txn.Txn, rc *record.Context, peer string, sh *shadow.Record) (left, unknown bool, err error) {
	if busy, err := intents.WriteInFlight(t, peer, sh.Key); err != nil || busy {
		return false, true, err
	}
	if leftover, err := shadow.DropLeftoverEntries(t.Tx, rc.System, sh.ID); err != nil || leftover {
		return false, true, err
	}
	r, err := t.DesiredRegister(record.Key(rc.Pact, sh.ID, crdt.AbsenceField(t.Config.Site, peer)))
	if err != nil {
		return false, false, err
	}
	if a, absent := decodeAbsence(t, &r); absent {
		return !a.merged, false, nil
	}
	if rc.Attempts == 0 {
		return false, true, waits.EnqueueNow(t, peer, model.KeyItem(sh.Key))
	}
	pending, err := waits.ReadPending(t.Tx, peer, sh.Key)
	return false, pending, err
}

// takeLink moves a link, with its shadow, entry links and open write, from a peer to rc's system.
func takeLink(t *txn.Txn, rc *record.Context, peer string, old *shadow.Record) error {
	if taken, err := t.LoadShadow(rc.System, old.ID); err != nil || taken != nil {
		return err
	}
	sh, err := Link(t, rc.System, old.ID, old.Key, old.Generation)
	if err != nil {
		return err
	}
	sh.Exempt, sh.Binding, sh.Rules, sh.Fields = old.Exempt, old.Binding, old.Rules, old.Fields
	sh.HistoryID, sh.Created, sh.Updated = old.HistoryID, old.Created, old.Updated
	if err := Follow(t, rc.System, sh, old.Follows); err != nil {
		return err
	}
	if err := copyEntryLinks(t, peer, rc.System, sh.ID); err != nil {
		return err
	}
	if err := moveIntent(t, peer, rc.System, sh.ID); err != nil {
		return err
	}
	rc.Shadow = sh
	from := record.NewContext(t, peer)
	from.Shadow = old
	if err := moveRegisters(t, from, rc); err != nil {
		return err
	}
	if err := Revoke(t, peer, old); err != nil {
		return err
	}
	return Emit(t, rc.System, sh)
}

func copyEntryLinks(t *txn.Txn, from, to string, id crdt.RecordID) error {
	for _, collection := range connectors.StandardCollections() {
		all, err := shadow.EntryLinks(t.Tx, from, id, collection)
		if err != nil {
			return err
		}
		for _, key := range slices.Sorted(maps.Keys(all)) {
			if err := shadow.PutEntryLink(t.Tx, to, id, new(all[key])); err != nil {
				return err
			}
		}
	}
	return nil
}

func moveIntent(t *txn.Txn, from, to string, id crdt.RecordID) error {
	in, err := intents.Load(t, from, id)
	if err != nil || in == nil {
		return err
	}
	if err := intents.Delete(t, from, in); err != nil {
		return err
	}
	return intents.Save(t, to, in)
}

// moveRegisters withdraws what one system has published about a record. The other one gets its cutoff, and
// publishes the rest when it syncs.
func moveRegisters(t *txn.Txn, from, to *record.Context) error {
	site := t.Config.Site
	for _, f := range []crdt.Field{crdt.NumberField(site, from.System), crdt.AbsenceField(site, from.System)} {
		r, err := t.DesiredRegister(from.Key(f))
		if err == nil && !r.IsZero() {
			err = record.SetRegister(t, from, f, value.Null())
		}
		if err != nil {
			return err
		}
	}
	if err := record.SetUnshared(t, from.System, from.Key(""), false); err != nil {
		return err
	}
	r, err := t.DesiredRegister(from.Key(crdt.CutoffField(site, from.System)))
	if cutoff, ok := txn.ReadableValue(t, from.Pact, &r); err == nil && ok {
		return record.SetRegister(t, to, crdt.CutoffField(site, to.System), cutoff)
	}
	return err
}
