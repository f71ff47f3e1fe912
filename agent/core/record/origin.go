package record

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file handles a local record that is in several syncs. Data that has arrived through one sync leaves through another sync
// only if the setup allows that. For example, a comment from one customer must not reach a second customer. [LoadOrigin] finds
// the parts of a local record that other syncs have written.
//
// The evidence is what the agent has stored about its own writes for a neighbor: links, shadows and intents, and the traces of
// links that have ended. Neither a partner nor a user can forge that evidence.

// LoadOrigin sets rc.Origin, which describes the parts of rc.Rec that other syncs have written.
func LoadOrigin(t *txn.Txn, rc *plan.Context) error {
	stored, err := loadTraces(t, rc)
	if err != nil {
		return err
	}
	// named is true if a person has asked to share this very record in this sync; see ShareByName.
	named := slices.Contains(stored.SharedIn, rc.Sys.Source.PactID)
	for i := range stored.Traces {
		addTrace(t, rc, &stored.Traces[i], named)
	}
	// Without a trace, the record may still be the copy for a sync that the agent has forgotten.
	if len(stored.Traces) == 0 && !named {
		if rc.Origin.InDoubt, err = isInDoubt(t, rc); err != nil {
			return err
		}
	}
	return addNeighbors(t, rc, stored.Traces)
}

// addNeighbors adds to rc.Origin the links that rc.Rec has in other syncs, and the values and entries that must not leave those
// syncs. An ended sync keeps its links until it is removed. Such a link is skipped if traces has a trace that stands for it.
func addNeighbors(t *txn.Txn, rc *plan.Context, traces []shadow.Trace) error {
	o := &rc.Origin
	for _, n := range rc.Sys.Neighbors {
		if slices.ContainsFunc(traces, func(trace shadow.Trace) bool {
			// A retired trace is from a link that lasted until its sync ended.
			return trace.Retired && trace.Pact == n.Pact && t.Config.Pacts[n.Pact] == nil
		}) {
			continue
		}
		link, err := loadNeighborLink(t, rc, n)
		if err != nil {
			return err
		}
		if replaced, err := isPredecessor(t, rc, &link); err != nil {
			return err
		} else if replaced {
			continue
		}
		if !link.ID.IsZero() {
			o.Links = append(o.Links, link)
		}
		if n.Passes {
			continue
		}
		o.Entries = append(o.Entries, addedEntries(t, rc, &link)...)
		values := writtenValues(&link)
		arrived, err := hasArrived(t, &link, rc, len(values) > 0)
		if err != nil {
			return err
		}
		if o.Values = append(o.Values, values...); arrived {
			o.Source, o.KeptApart = n.Pact, n.KeptApart
		}
		// Undecided means that values stay behind only because nobody has allowed them to pass yet.
		o.Undecided = o.Undecided || n.Undecided && len(values) > 0
		// Note if the record is already shared with another customer.
		bothHaveCustomers := n.Role == model.RoleProvider && rc.Sys.Role == model.RoleProvider
		if link.Shadow != nil && !link.Shadow.State().IsOutOfScope() && bothHaveCustomers {
			o.Customer = n.Pact
		}
	}
	return nil
}

// isPredecessor reports whether l is a link of an ended sync, and rc's sync adopts that link as its own. The former links that
// a sync may adopt are stored under its lineage, which identifies where the records are and whom they sync with. A lineage is
// alone while the sync has no other side.
func isPredecessor(t *txn.Txn, rc *plan.Context, l *plan.NeighborLink) (bool, error) {
	if l.Shadow == nil || t.PactOf(l.System) != nil || rc.Sys.Lineage.IsAlone() {
		return false, nil
	}
	f, err := rc.Sys.Lineage.ByKey(rc.Rec.Key).Load(t.Tx)
	return f.Record == l.Shadow.Shared(), err
}

// loadNeighborLink returns the link that rc.Rec has in the neighbor n. The result has a zero ID if there is no link. It has an
// ID but no shadow if the record was unlinked there, as by an operator.
func loadNeighborLink(t *txn.Txn, rc *plan.Context, n model.Neighbor) (plan.NeighborLink, error) {
	link := plan.NeighborLink{Neighbor: n}
	id, linked, err := t.RecordByKey(n.System, rc.Rec.Key)
	if err != nil {
		return link, err
	}
	if !linked {
		// If the neighbor has another project (Apart), the same key may belong to another record there.
		if !n.Apart {
			link.ID, _, err = shadow.UnlinkedFrom(t.Tx, n.System, rc.Rec.Key)
		}
		return link, err
	}
	sh, err := t.LoadShadow(n.System, id)
	if err != nil || sh == nil {
		return link, err
	}
	created := model.Millis(rc.Rec.Created)
	bothTimesKnown := sh.Created != 0 && created != 0
	// Within one project, only two known times that differ show another record. Across projects, the times must be equal.
	if sh.Created != created && (n.Apart || bothTimesKnown) {
		return link, nil // The neighbor has linked another record with the same key.
	}
	link.ID, link.Shadow = id, sh
	link.Write, err = intents.Load(t, n.System, id)
	return link, err
}

// addedEntries returns plan.Origin.Entries for one neighbor: the collections that the binding's expressions read, and to which
// the agent may have added entries for the neighbor. The whole collection counts, because those entries look like a user's
// entries if the neighbor uses another account.
func addedEntries(t *txn.Txn, rc *plan.Context, l *plan.NeighborLink) (fields []string) {
	// b is nil if the neighbor is stopped. The neighbor may then have added to any collection.
	b := t.BindingOf(l.System)
	for _, c := range connectors.StandardCollections() {
		adds := b == nil || slices.ContainsFunc(b.Collections(), func(r model.CollectionRule) bool { return r.Collection() == c && r.Receives() })
		if _, isRead := rc.Rec.Fields[model.EntriesField(c)]; isRead && adds && !l.ID.IsZero() {
			fields = append(fields, model.EntriesField(c))
		}
	}
	return fields
}

// writtenValues returns the local values that the agent has written for the neighbor, or is writing.
func writtenValues(l *plan.NeighborLink) (values []model.Tuple) {
	if l.Shadow == nil {
		return nil
	}
	for _, f := range l.Shadow.Fields.All() {
		if f.WroteMillis != 0 {
			values = append(values, f.Observed.Tuple())
		}
	}
	if l.Write != nil {
		for _, f := range l.Write.Fields.All() {
			values = append(values, f.Writes)
		}
	}
	return values
}

// hasArrived reports whether rc.Rec came from the neighbor's partner, or has a value from that partner. Such a value may be the
// reason why the record matches in this sync. wrote is true if the agent has written values for the neighbor.
//
// It is false if the neighbor is a desk that escalates tickets, because the developers on its other side neither create nor
// select tickets.
func hasArrived(t *txn.Txn, l *plan.NeighborLink, rc *plan.Context, wrote bool) (bool, error) {
	if l.Role == model.RoleDesk {
		return false, nil
	}
	p := t.PactOf(l.System)
	if wrote || p == nil {
		return wrote, nil
	}
	// The correlation key shows a copy even if the record is not linked yet, or if the store was lost.
	if id, ok := t.CorrelatedID(p, rc.Rec.Correlation); ok {
		life, err := t.Life(p, id)
		return !life.IsZero(), err
	}
	// Otherwise the record is a copy if the agent's account has created it, and its record ID was not derived from its own
	// local key.
	if !l.ID.IsZero() || !rc.Rec.CreatedBy.Self {
		return rc.Rec.CreatedBy.Self && l.ID != t.RecordID(l.System, rc.Rec.Key), nil
	}
	// The agent's account has created the record, and the neighbor has not linked it. Without correlation keys, any open create
	// of the neighbor may have made the record.
	open, err := intents.List(t.Tx, l.System)
	return !rc.Sys.Capabilities.Correlation && slices.ContainsFunc(open, func(in *plan.Intent) bool { return in.Kind == connectors.WriteCreate }), err
}

// SendsDelete reports whether the deletion of rc.Rec is sent to the pact. The configuration usually decides. The deletion is
// not sent if the agent itself has deleted the record for a neighbor whose changes may not pass to this sync.
func SendsDelete(t *txn.Txn, rc *plan.Context) (bool, error) {
	for _, l := range rc.Origin.Links {
		p := t.PactOf(l.System)
		if l.Passes || p == nil || l.Shadow == nil {
			continue
		}
		life, err := t.Life(p, l.ID)
		if err != nil {
			return false, err
		}
		// An unreadable lifecycle has deleted nothing.
		state, _ := crdt.DecodeLifecycle(life.Op.Value)
		// If the neighbor's record is deleted, and the delete did not come from the neighbor's system, the agent has applied it
		// here.
		if sentFromHere := t.IsOwnAuthor(life.Op.Author) && life.Op.Binding == t.BindingOf(l.System).Revision(); state.Deleted && !sentFromHere {
			return false, nil
		}
	}
	if rc.Shadow != nil && rc.Sys.RestoresDeletes && rc.Sys.WithinCompany && rc.Pact.MayDelete(t.Config.Site) {
		// Both sides are this agent's systems, and this system normally gets a deleted row back. But a row that no other system
		// has, such as a row that a CRM has rejected, must not come back, so its deletion is sent.
		return isOnlyCopy(t, rc)
	}
	return t.Config.SendsDeletes(rc.System), nil
}

// isOnlyCopy reports whether the agent has other systems for the record of rc, and none of them has the record or may be
// creating it.
func isOnlyCopy(t *txn.Txn, rc *plan.Context) (bool, error) {
	others := lists.Without(t.SystemsFor(rc.Pact.Name, rc.Pact.Record), func(system string) bool { return system == rc.System })
	for _, system := range others {
		sh, err := t.LoadShadow(system, rc.Shadow.ID)
		if err != nil {
			return false, err
		}
		isWriting, err := intents.WriteOpen(t.Tx, system, rc.Shadow.ID)
		if err != nil {
			return false, err
		}
		if sh != nil || isWriting {
			return false, nil
		}
	}
	// Without other systems the answer is no, because a system whose rules have an error is not configured, but keeps its
	// records.
	return len(others) > 0, nil
}

// Copies returns the local keys of the entries in a collection of rc.Rec that the agent has added for other syncs. The map's
// value is true if the entry may be passed on to this sync.
func Copies(t *txn.Txn, rc *plan.Context, collection connectors.Collection) (map[string]bool, error) {
	o := &rc.Origin
	if len(o.Links)+len(o.TracedEntries) == 0 {
		return nil, nil
	}
	copies := map[string]bool{}
	for i := range rc.Rec.Children[collection] {
		key := rc.Rec.Children[collection][i].Key
		if passes, traced := o.TracedEntries[plan.EntryFingerprint(collection, key)]; traced {
			copies[key] = passes
		}
	}
	for _, l := range o.Links {
		entries, err := shadow.EntryLinks(t.Tx, l.System, l.ID, collection)
		if err != nil {
			return nil, err
		}
		for key, entry := range entries {
			// CreatedHere is true for an entry that a user has added in this system.
			if !entry.CreatedHere {
				copies[key] = l.Passes
			}
		}
	}
	return copies, nil
}
