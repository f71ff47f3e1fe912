package record

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file stores and reads traces. A link that ends leaves a shadow.Trace with its local record, which says what the agent
// wrote into the record, and for which partner. So the end of a link never lets anybody get more than before. For example, a
// ticket that came from one customer is not shared with a second customer just because the first customer's sync has ended.
//
// A lineage identifies where a system's records are and whom they sync with. A sync's successor is a later sync with the same other
// side.
//
// A lineage is alone while its sync has no other side.

// KeepTrace stores the trace of a link that is about to end. The caller sets two fields that the shadow does not show:
// trace.Copy is true if another system had shared the record, and trace.Retired if the link ends because its sync or binding
// has ended. KeepTrace fills in the other fields.
func KeepTrace(tx store.Tx, system string, sh *shadow.Record, trace shadow.Trace) (err error) {
	if trace.Source, err = pactrows.SourceOf(tx, system); err != nil || trace.Account == "" {
		return err
	}
	write, err := intents.Read(tx, system, sh.ID)
	if err != nil {
		return err
	}
	trace.Created, trace.Updated, trace.InScope = sh.Created, sh.Updated, trace.Retired && !sh.State().IsOutOfScope()
	trace.Values = plan.Fingerprints(writtenValues(&plan.NeighborLink{Shadow: sh, Write: write}))
	for _, collection := range connectors.StandardCollections() {
		entries, err := shadow.EntryLinks(tx, system, sh.ID, collection)
		if err != nil {
			return err
		}
		// The order of the map does not matter, because origin.Add sorts the entries.
		for key, entry := range entries {
			if !entry.CreatedHere {
				trace.Entries = append(trace.Entries, plan.EntryFingerprint(collection, key))
			}
		}
	}
	row := trace.Account.Origin(sh.Key)
	origin, err := row.Load(tx)
	if err != nil {
		return err
	}
	origin.Add(trace)
	return row.Put(tx, origin)
}

// KeepTraceOfUnlink is KeepTrace for a link that ends while its sync goes on. A deleted local record gets no trace. Neither
// does a row with a primary key, because the next row may reuse the key.
func KeepTraceOfUnlink(t *txn.Txn, system string, sh *shadow.Record) error {
	p := t.PactOf(system)
	if p == nil || p.PrimaryKey || sh.State().IsDetached() {
		return nil
	}
	life, err := t.Life(p, sh.ID)
	if err != nil {
		return err
	}
	// The local record is a copy if a partner has shared it. In a sync without a partner, it is a copy if the record ID was not
	// derived from its own local key.
	isCopy := life.Op.Author.Site != t.Config.Site || len(p.Members) == 1 && sh.ID != t.RecordID(system, sh.Key)
	return KeepTrace(t.Tx, system, sh, shadow.Trace{Copy: isCopy && !life.IsZero()})
}

// ShareByName stores that a person has asked to share a particular unlinked record in the sync of a system, wherever the record
// came from.
func ShareByName(t *txn.Txn, system string, key connectors.Key) error {
	sys := t.Config.Systems[system]
	if _, linked, err := t.RecordByKey(system, key); err != nil || linked || sys.Source.Account == "" {
		return err
	}
	hasEarlier, err := sys.Source.Lineage.OriginV02(key).Exists(t.Tx)
	if err != nil {
		return err
	}
	row := sys.Source.Account.Origin(key)
	origin, err := row.Load(t.Tx)
	// The request is stored only if a trace, or the doubt about a missing trace, could keep the record back.
	if err != nil || len(origin.Traces) == 0 && !hasEarlier && !mayLackTraces(t, &sys) {
		return err
	}
	origin.SharedIn = lists.Add(origin.SharedIn, sys.Source.PactID)
	return row.Put(t.Tx, origin)
}

// ForgetReplacedValues removes from the traces of rc.Rec the values that the record no longer has. For example, a former
// partner set the status to Done, and a user has reopened the ticket since. A user who sets Done again later makes an edit like
// any other.
func ForgetReplacedValues(t *txn.Txn, rc *plan.Context) error {
	if !rc.Origin.HasReplacedValues {
		return nil
	}
	row := rc.Sys.Source.Account.Origin(rc.Rec.Key)
	origin, err := row.Load(t.Tx)
	if err != nil {
		return err
	}
	dropReplacedValues(rc, origin.Traces)
	return row.Put(t.Tx, origin)
}

// dropReplacedValues removes from traces the values that rc.Rec no longer has, and reports whether it has removed any value.
func dropReplacedValues(rc *plan.Context, traces []shadow.Trace) (dropped bool) {
	for i := range traces {
		// A deleted record, or a read that is older than the trace, does not show that a value was replaced.
		if trace := &traces[i]; isTraceOf(rc, trace) && !rc.Rec.Deleted && model.Millis(rc.Rec.Updated) >= trace.Updated {
			kept := plan.WithoutReplaced(trace.Values, rc.Rec.Fields)
			trace.Values, dropped = kept, dropped || len(kept) < len(trace.Values)
		}
	}
	return dropped
}

// isTraceOf reports whether a trace under the key of rc.Rec belongs to that record, and not to another record with the same
// key. The times of creation decide if both are known. Otherwise the trace must be from the same table or project.
func isTraceOf(rc *plan.Context, trace *shadow.Trace) bool {
	if created := model.Millis(rc.Rec.Created); created != 0 && trace.Created != 0 {
		return created == trace.Created
	}
	// Traces are stored by account, and each table counts as an account, so a table sees only its own traces.
	return rc.Sys.Capabilities.Table || trace.Lineage.Alone() == rc.Sys.Source.Lineage.Alone()
}

// loadTraces returns the stored origin of rc.Rec, without the traces of other records and without replaced values. It sets
// rc.Origin.HasReplacedValues.
func loadTraces(t *txn.Txn, rc *plan.Context) (origin shadow.Origin, err error) {
	sys := &rc.Sys
	// Skipping the records with a key that cannot have a trace saves a table one lookup for each row.
	mayHaveTraces := sys.HasTraces || len(sys.Neighbors) > 0 || t.Self.IsRecovered()
	if sys.Source.Account == "" || len(rc.Pact.Key) > 0 && !mayHaveTraces {
		return origin, nil
	}
	if origin, err = sys.Source.Account.Origin(rc.Rec.Key).Load(t.Tx); err != nil {
		return origin, err
	}
	earlier, err := loadTracesV02(t, rc)
	if err != nil {
		return origin, err
	}
	origin.Traces = slices.DeleteFunc(append(origin.Traces, earlier...), func(trace shadow.Trace) bool { return !isTraceOf(rc, &trace) })
	rc.Origin.HasReplacedValues = dropReplacedValues(rc, origin.Traces)
	return origin, nil
}

// addTrace adds to rc.Origin what a trace keeps from being shared in this sync. A trace of this sync keeps nothing back, and
// neither does the trace of an ended sync whose successor this sync is.
//
// named is true if a person has asked to share this very record in this sync. If an ended sync has created the record, all of
// the record is then passed on. Any other named record is admitted, but the values and entries that the trace's partner wrote
// stay here.
func addTrace(t *txn.Txn, rc *plan.Context, trace *shadow.Trace, named bool) {
	o, own := &rc.Origin, &rc.Sys.Source
	isRunning := slices.ContainsFunc(rc.Sys.Neighbors, func(n model.Neighbor) bool { return t.Config.Systems[n.System].Source.PactID == trace.PactID })
	neitherHasPartner := len(trace.Partners) == 0 && (rc.Sys.WithinCompany || !mayHavePartner(own))
	isSuccessor := trace.Lineage.HasSameOthers(own.Lineage) || neitherHasPartner
	if trace.PactID == own.PactID || isSuccessor && !isRunning {
		return
	}
	by := rc.Rec.CreatedBy
	// The record counts as a copy only if the agent's account has created it, or if the system does not name the creator.
	isCopy := trace.Copy && (by.Self || by == connectors.Actor{})
	passes := passesOn(t, rc, trace, isRunning) || named && isCopy && !isRunning
	for _, fingerprint := range trace.Entries {
		plan.SetInMap(&o.TracedEntries, fingerprint, passes)
	}
	if passes {
		return
	}
	o.TracedValues = append(o.TracedValues, trace.Values...)
	for _, c := range connectors.StandardCollections() {
		if _, isRead := rc.Rec.Fields[model.EntriesField(c)]; isRead && len(trace.Entries) > 0 {
			o.Entries = append(o.Entries, model.EntriesField(c))
		}
	}
	role := model.Role(trace.Role)
	// wasCustomers is true if the record was shared with one customer until that sync ended, and this sync is with a customer
	// too.
	wasCustomers := trace.InScope && role == model.RoleProvider && rc.Sys.Role == model.RoleProvider
	belongsToFormerSync := isCopy || !named && (len(trace.Values) > 0 || wasCustomers)
	// FormerOwner keeps the whole record back, and names the reason. A desk's tickets never belong to the side to which it has
	// escalated them.
	if role != model.RoleDesk && belongsToFormerSync {
		o.FormerOwner = cmp.Or(strings.Join(trace.Partners, " and "), "the sync "+string(trace.Pact))
	}
}

// passesOn reports whether data that has arrived through the sync of a trace may leave through the sync of rc. isRunning is
// true if the trace's sync is still running, and its present rules then decide. For an ended sync, the data passes if the rules
// of a successor allow that. Otherwise the ended sync's last rules decide, which the trace has; see binding.Header.PassesTo.
func passesOn(t *txn.Txn, rc *plan.Context, trace *shadow.Trace, isRunning bool) bool {
	for _, n := range rc.Sys.Neighbors {
		source := t.Config.Systems[n.System].Source
		// The neighbor is the trace's own sync, or is a successor that lets data pass.
		if source.PactID == trace.PactID || !isRunning && source.Lineage.HasSameOthers(trace.Lineage) && n.Passes {
			return n.Passes
		}
	}
	// The ended sync has named this sync, or this sync escalates tickets and the ended sync did not. A former partner's data is not
	// escalated to a system of another company.
	escalates := rc.Sys.Role == model.RoleDesk && model.Role(trace.Role) != model.RoleDesk && (rc.Sys.Company == "" || len(trace.Partners) == 0)
	return slices.Contains(trace.PassTo, string(rc.Pact.Name)) || escalates
}

// mayHavePartner reports whether a sync has a partner, or still waits for its other side.
func mayHavePartner(s *shadow.Source) bool { return len(s.Partners) > 0 || s.Lineage.IsAlone() }

// mayLackTraces reports whether the agent may have created records for a sync without leaving traces. That is possible if the
// store was ever lost or restored. In a ticket system that has other traces, it is also possible for a ticket whose create was
// under way when its sync ended, or whose key a move has changed.
func mayLackTraces(t *txn.Txn, sys *model.System) bool {
	return t.Self.IsRecovered() || sys.HasTraces && sys.Capabilities.Has(connectors.Comments)
}

// isInDoubt reports whether the agent has created rc.Rec, which has no trace, for a sync that the agent no longer knows. The
// record may then belong to a former partner. This doubt has nothing to do with an intent that is in doubt.
func isInDoubt(t *txn.Txn, rc *plan.Context) (bool, error) {
	rec, sys := rc.Rec, &rc.Sys
	looksLikeCopy := rec.CreatedBy.Self && rec.Correlation != "" && !rec.IsTrial()
	if !looksLikeCopy || sys.Source.Account == "" || !mayHavePartner(&sys.Source) || !mayLackTraces(t, sys) {
		return false, nil
	}
	if _, linked, err := t.RecordByKey(rc.System, rec.Key); err != nil || linked {
		return false, err
	}
	// Siblings are the systems that sync the same local records as another record type of this pact.
	creators := append([]string{rc.System}, sys.Siblings...)
	for _, n := range sys.Neighbors {
		// The developers to whom a desk escalates create no ticket in the desk.
		if n.Role != model.RoleDesk {
			creators = append(creators, n.System)
		}
	}
	for _, system := range creators {
		if created, err := hasCreated(t, system, rec); err != nil || created {
			return false, err
		}
	}
	return true, nil
}

// hasCreated reports whether rec, which has a correlation key, is a copy in the sync of a system. It checks the link first,
// because a copy that the sync has adopted has the correlation key of an earlier sync.
func hasCreated(t *txn.Txn, system string, rec *connectors.Record) (bool, error) {
	p := t.PactOf(system)
	if p == nil {
		return false, nil
	}
	if id, linked, err := t.RecordByKey(system, rec.Key); err != nil || linked {
		return id != t.RecordID(system, rec.Key), err
	}
	id, ok := t.CorrelatedID(p, rec.Correlation)
	if !ok {
		// The correlation key is not in Entente's format, so the record is not in doubt.
		return true, nil
	}
	life, err := t.Life(p, id)
	return !life.IsZero(), err
}
