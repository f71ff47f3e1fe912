package links

import (
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file handles a ticket that a user moves between two projects of one binding. Each project is a system, and the other
// projects are its peers. The ticket keeps its local key, and so appears as an unlinked record in the new project. [Moves]
// finds its link in the old project, and [TakeLink] takes that link over.

// TakeLink moves a link, with its shadow, entry links and open write, from a peer to rc's system. old is the shadow in the
// peer. It sets rc.Shadow.
func TakeLink(t *txn.Txn, rc *plan.Context, peer string, old *shadow.Record) error {
	sh, err := Link(t, rc.System, old.ID, old.Key, old.Generation)
	if err != nil {
		return err
	}
	// It is the same ticket under the same binding, so the shadow's values and its place in the ticket's history stay valid.
	sh.Exempt, sh.Binding, sh.Rules, sh.Fields = old.Exempt, old.Binding, old.Rules, old.Fields.Clone()
	sh.HistoryID, sh.Created, sh.Updated = old.HistoryID, old.Created, old.Updated
	if err := Follow(t, rc.System, sh, old.Follows); err != nil {
		return err
	}
	for _, collection := range connectors.StandardCollections() {
		all, err := shadow.EntryLinks(t.Tx, peer, sh.ID, collection)
		if err != nil {
			return err
		}
		for _, key := range lists.SortedKeys(all) {
			if err := shadow.PutEntryLink(t.Tx, rc.System, sh.ID, new(all[key])); err != nil {
				return err
			}
		}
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

// moveIntent moves the open write of a record, if there is any, from one system to another system.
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

// moveRegisters withdraws what the old project (from) has published about a record: its number, that it is absent, and that it
// is no longer shared. It copies the record's crdt.CutoffField, which identifies the entries that another tool had synced, to
// the new project (to). The new project publishes its other registers when it syncs the record.
func moveRegisters(t *txn.Txn, from, to *plan.Context) error {
	site := t.Config.Site
	for _, f := range []crdt.Field{crdt.NumberField(site, from.System), crdt.AbsenceField(site, from.System)} {
		if err := record.SetRegister(t, from.System, from.Key(f), value.Null()); err != nil {
			return err
		}
	}
	if err := record.SetUnshared(t, from.System, from.Key(""), false); err != nil {
		return err
	}
	r, err := t.DesiredRegister(from.Key(crdt.CutoffField(site, from.System)))
	if cutoff, ok := txn.ReadableValue(t, from.Pact, &r); err == nil && ok {
		return record.SetRegister(t, to.System, to.Key(crdt.CutoffField(site, to.System)), cutoff)
	}
	return err
}

// IsCopyInOtherPact reports whether the agent has linked rc.Rec in another pact, as the copy of a partner's record.
func IsCopyInOtherPact(t *txn.Txn, rc *plan.Context) (bool, error) {
	created := model.Millis(rc.Rec.Created)
	for _, other := range t.Config.SystemNames() {
		if p := t.PactOf(other); p == nil || p.Name == rc.Pact.Name {
			continue
		}
		sh, err := t.ShadowByKey(other, rc.Rec.Key)
		if err != nil {
			return false, err
		}
		// Two systems may use the same key for different records, so the times of creation must be equal too. The record is a
		// copy if its record ID was not derived from its own local key.
		if sh != nil && created != 0 && sh.Created == created && sh.ID != t.RecordID(other, sh.Key) {
			return true, nil
		}
	}
	return false, nil
}

// Moves describes the links that the unlinked record in rc has in the system's peers.
func Moves(t *txn.Txn, rc *plan.Context) (moves []plan.Move, err error) {
	for _, peer := range rc.Sys.Peers {
		sh, err := t.ShadowByKey(peer, rc.Rec.Key)
		if err != nil {
			return nil, err
		}
		if sh == nil || t.PactOf(peer) == nil {
			continue
		}
		m := plan.Move{Peer: peer, Shadow: sh}
		if err := describeMove(t, rc, &m); err != nil {
			return nil, err
		}
		moves = append(moves, m)
	}
	return moves, nil
}

// describeMove sets the facts Busy, Absent, Merged and Queued of m, whose Peer and Shadow are set.
func describeMove(t *txn.Txn, rc *plan.Context, m *plan.Move) (err error) {
	if m.Busy, err = intents.WriteInFlight(t, m.Peer, m.Shadow.Key); err != nil || m.Busy {
		return err
	}
	// The move must also wait while the new project has entry links left over from an earlier link of the record.
	if m.Busy, err = shadow.HasLeftoverEntries(t.Tx, rc.System, m.Shadow.ID); err != nil {
		return err
	}
	r, err := t.DesiredRegister(plan.RegisterKey(rc.Pact, m.Shadow.ID, crdt.AbsenceField(t.Config.Site, m.Peer)))
	if err != nil {
		return err
	}
	a, absent := decodeAbsence(t, &r)
	m.Absent, m.Merged = absent, a.Merged
	m.Queued, err = waits.ReadPending(t.Tx, m.Peer, m.Shadow.Key)
	return err
}
