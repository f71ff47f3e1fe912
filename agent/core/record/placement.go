package record

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file decides which system gets a shared record. A system's intake has the binding's conditions for the shared records
// that it accepts. A binding may have several projects, each of which is a system, and these systems are each other's peers.
//
// A system's interest says how much it wants a record. From lowest to highest, it is Declined (the binding does not accept the
// record), Elsewhere (the record belongs in a peer), Tolerated (the binding has no condition), or more, such as Requested (the
// record satisfies the binding's condition).

// Place decides whether a system is to create a shared record that it does not have. A record is in at most one of several
// peers. It goes to the peer with the highest interest, or to the first by name if their interests are equal. It then stays in
// that peer.
func Place(t *txn.Txn, system string, id crdt.RecordID) (p plan.Placement, err error) {
	sys := t.Config.Systems[system]
	if sys.Intake == nil {
		p.Interest = model.Tolerated
		return p, nil
	}
	elsewhere := plan.Placement{Placement: model.Placement{Interest: model.Elsewhere}}
	if taken, err := isInPeer(t, system, id); err != nil || taken {
		return elsewhere, err
	}
	if p, err = askIntake(t, system, id); err != nil || p.Interest <= model.Elsewhere {
		return p, err
	}
	for _, peer := range sys.Peers {
		if other := t.Config.Systems[peer]; other.Intake != nil && other.Creates() {
			theirs, err := askIntake(t, peer, id)
			if err != nil {
				return p, err
			}
			// A peer whose condition cannot be evaluated may be meant to get the record, unless this system's own condition
			// selects it.
			holdsIt := theirs.Problem != nil && p.Interest < model.Requested
			winsTie := theirs.Interest == p.Interest && peer < system
			if holdsIt || theirs.Interest > p.Interest || winsTie {
				return elsewhere, nil
			}
		}
		// The record is contested if this system wants it, but a peer may be creating it already.
		open, err := intents.WriteOpen(t.Tx, peer, id)
		if err != nil {
			return p, err
		}
		p.Contested = p.Contested || open
	}
	return p, nil
}

// isInPeer reports whether a peer of a system has or had a record. A project that has been removed from the binding counts too.
func isInPeer(t *txn.Txn, system string, id crdt.RecordID) (bool, error) {
	peers := t.Config.Systems[system].Peers
	for _, peer := range peers {
		if sh, err := t.LoadShadow(peer, id); err != nil || sh != nil {
			return true, err
		}
	}
	links, err := localfeed.FieldsOf(t.Tx, plan.RegisterKey(t.PactOf(system), id, ""), func(f crdt.Field) bool {
		site, other, ok := f.LinkOf()
		isOtherOwnSystem := ok && site == t.Config.Site && other != system
		return isOtherOwnSystem && (slices.Contains(peers, other) || model.SameBinding(system, other))
	})
	return len(links) > 0, err
}

// askIntake applies the conditions of one system to a shared record.
func askIntake(t *txn.Txn, system string, id crdt.RecordID) (p plan.Placement, err error) {
	intake, shared := t.Config.Systems[system].Intake, map[crdt.Field]value.Value{}
	for _, f := range intake.Fields() {
		if shared[f], p.Problem, err = SharedValue(t, plan.RegisterKey(t.PactOf(system), id, f)); err != nil || p.Problem != nil {
			return p, err
		}
	}
	life, err := t.LifeID(t.PactOf(system), id)
	if err != nil {
		return p, err
	}
	p.Placement, p.Problem = intake.Place(shared, life.Author.Site)
	return p, nil
}

// SharedValue returns the pact's value of a field that is not a counter or a collection. A set is returned as a sorted list, an
// empty field as null, and one system's own choice of an enum (a pact.OwnValue, such as "done/redmine/Rejected") as its general
// value, which the pact lists. The Problem is set if the value cannot be read.
func SharedValue(t *txn.Txn, key crdt.Key) (_ value.Value, _ *model.Problem, err error) {
	p := t.Config.View(key.Pact, key.Type)
	field, known := p.Field(key.Field)
	isSet, registers := known && field.Type.IsSet(), make([]crdt.Register, 1)
	if isSet {
		registers, err = t.PartRegisters(key)
	} else {
		registers[0], err = t.DesiredRegister(key)
	}
	if err != nil {
		return value.Null(), nil, err
	}
	elements := map[string]bool{}
	for i := range registers {
		r := &registers[i]
		if r.IsZero() || p.FieldOf(r.Op.Key) != key.Field {
			continue
		}
		switch v, code, message := plan.CheckRegister(txn.Keys(t), p, r); {
		case code != "":
			return value.Null(), &model.Problem{Code: code, Message: string(key.Field) + ": " + message}, nil
		case !known:
			return v, nil, nil
		case !isSet:
			return field.General(v), nil, nil
		case !v.IsNull():
			elements[v.AsText()] = true
		}
	}
	list := lists.Map(lists.SortedKeys(elements), value.Text)
	if len(list) == 0 {
		return value.Null(), nil, nil
	}
	return value.List(list...), nil, nil
}
