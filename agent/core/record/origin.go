package record

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// What arrived through one sync leaves through another only if the setup says so. The evidence is what the agent has
// stored about its own writes for the other sync: links, shadows and intents. Neither a partner nor a user can forge that.

// Origin describes the parts of a local record that other syncs have written. The zero Origin has none.
type Origin struct {
	// Values has the local values that must not be sent, as the shadows and the intents of other syncs have them.
	Values []model.Tuple

	links    []neighborLink
	source   crdt.Pact // see neighborLink.hasArrived
	customer crdt.Pact // the pact of another customer with whom the record is linked
}

// neighborLink is the link of the same local record in another pact, or one that an operator has ended.
type neighborLink struct {
	model.Neighbor
	id     crdt.RecordID  // zero if there is neither
	shadow *shadow.Record // nil unless it is linked
	write  *plan.Intent   // nil if none is open
}

// LoadOrigin sets rc.Origin for rc.Rec.
func (rc *Context) LoadOrigin(t *txn.Txn) error {
	o := &rc.Origin
	for _, n := range rc.Sys.Neighbors {
		link, err := loadNeighborLink(t, rc, n)
		if err != nil {
			return err
		}
		if !link.id.IsZero() {
			o.links = append(o.links, link)
		}
		if n.Passes {
			continue
		}
		values := link.writtenValues()
		arrived, err := link.hasArrived(t, rc, len(values) > 0)
		if err != nil {
			return err
		}
		if o.Values = append(o.Values, values...); arrived {
			o.source = n.Pact
		}
		if link.shadow != nil && !link.shadow.State().IsOutOfScope() && n.Role == model.RoleProvider && rc.Sys.Role == model.RoleProvider {
			o.customer = n.Pact
		}
	}
	return nil
}

// Claimant returns the pact that keeps rc.Rec from entering this one, or "". A record that has been in this pact
// before may return unless another customer has it now.
func (rc *Context) Claimant() crdt.Pact {
	if rc.Shadow != nil {
		return rc.Origin.customer
	}
	return cmp.Or(rc.Origin.customer, rc.Origin.source)
}

func loadNeighborLink(t *txn.Txn, rc *Context, n model.Neighbor) (neighborLink, error) {
	link := neighborLink{Neighbor: n}
	id, linked, err := t.RecordByKey(n.System, rc.Rec.Key)
	if err != nil {
		return link, err
	}
	if !linked {
		if !n.Apart { // otherwise the key may be another record's
			link.id, _, err = shadow.UnlinkedFrom(t.Tx, n.System, rc.Rec.Key)
		}
		return link, err
	}
	sh, err := t.LoadShadow(n.System, id)
	if err != nil || sh == nil {
		return link, err
	}
	if created := model.Millis(rc.Rec.Created); sh.Created != created && (n.Apart || sh.Created != 0 && created != 0) {
		return link, nil // another record with the same key
	}
	link.id, link.shadow = id, sh
	link.write, err = intents.Load(t, n.System, id)
	return link, err
}

// writtenValues returns the local values that the agent has written for the neighbor, or is writing.
func (l *neighborLink) writtenValues() (values []model.Tuple) {
	if l.shadow == nil {
		return nil
	}
	for _, f := range l.shadow.Fields.All() {
		if f.WroteMillis != 0 {
			values = append(values, f.Observed.Tuple())
		}
	}
	if l.write != nil {
		for _, f := range l.write.Fields.All() {
			values = append(values, f.Writes)
		}
	}
	return values
}

// hasArrived reports whether the record came from the neighbor's partner, or has one of its values, which may be the
// reason why it matches here. The developers behind a desk create no ticket, and select none.
func (l *neighborLink) hasArrived(t *txn.Txn, rc *Context, wrote bool) (bool, error) {
	if l.Role == model.RoleDesk {
		return false, nil
	}
	p := t.PactOf(l.System)
	if wrote || p == nil {
		return wrote, nil
	}
	// The record may not be linked yet, or the store may have been lost.
	if id, ok := t.CorrelatedID(p, rc.Rec.Correlation); ok {
		life, err := t.DesiredRegister(Key(p, id, crdt.FieldLifecycle))
		return !life.IsZero(), err
	}
	if !l.id.IsZero() || !rc.Rec.CreatedBy.Self {
		return rc.Rec.CreatedBy.Self && l.id != t.RecordID(l.System, rc.Rec.Key), nil
	}
	open, err := intents.List(t.Tx, l.System)
	return !rc.Sys.Capabilities.Correlation && slices.ContainsFunc(open, func(in *plan.Intent) bool { return in.Kind == connectors.WriteCreate }), err
}

// SendsDelete reports whether the deletion of rc.Rec is sent. It is not if the agent has deleted the record for a sync
// that does not pass that on.
func (rc *Context) SendsDelete(t *txn.Txn) (bool, error) {
	for _, l := range rc.Origin.links {
		p := t.PactOf(l.System)
		if l.Passes || p == nil || l.shadow == nil {
			continue
		}
		life, err := t.DesiredRegister(Key(p, l.id, crdt.FieldLifecycle))
		if err != nil {
			return false, err
		}
		state, _ := crdt.DecodeLifecycle(life.Op.Value) // one that is unreadable has deleted nothing
		if sentFromHere := t.IsOwnAuthor(life.Op.Author) && life.Op.Binding == t.Config.Systems[l.System].Binding.Revision(); state.Deleted && !sentFromHere {
			return false, nil
		}
	}
	return t.Config.SendsDeletes(rc.System), nil
}

// Copies returns the local keys of the entries that the agent has added for other syncs. The value is true for those
// that may be passed on.
func (o *Origin) Copies(t *txn.Txn, collection connectors.Collection) (map[string]bool, error) {
	if len(o.links) == 0 {
		return nil, nil
	}
	copies := map[string]bool{}
	for _, l := range o.links {
		entries, err := shadow.EntryLinks(t.Tx, l.System, l.id, collection)
		if err != nil {
			return nil, err
		}
		for key, entry := range entries {
			if !entry.CreatedHere {
				copies[key] = l.Passes
			}
		}
	}
	return copies, nil
}

// IsUndecided reports whether an entry that Copies lacks may be one all the same, because another sync has not yet
// confirmed its write, or recovered its links.
func (o *Origin) IsUndecided(t *txn.Txn, collection connectors.Collection, e *connectors.Entry) bool {
	return slices.ContainsFunc(o.links, func(l neighborLink) bool {
		isAdding := l.write != nil && l.write.Kind == connectors.WriteAddEntry && l.write.Collection == collection
		return isAdding || e.Author.Self && l.shadow != nil && l.shadow.Generation < t.Self.Generation && !l.shadow.State().IsPaused()
	})
}
