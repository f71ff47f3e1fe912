package links

import (
	"slices"
	"strconv"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file saves a table from publishing a link register for every row. For most rows, the local key follows from the values
// of the pact's key: the shared customer with the key 42 is the local row 42. Such a link is implied, and is not published.
// Instead the table publishes a single table link, in [crdt.TableRecord], which stands for all its implied links. Any other row
// gets a link register as usual.
//
// A system's OnInitialSync is its policy for a field that already has different values on both sides.

// mayImplyLinks reports whether a system leaves out the links that follow from its records' keys.
func mayImplyLinks(t *txn.Txn, system string) bool {
	sys, p := t.Config.Systems[system], t.PactOf(system)
	// Only a table that keeps a position can restore implied links after a lost store. A merge of two shared records links a
	// row to a record whose ID does not follow from the row's key.
	if !t.KeepsPosition(system) || len(p.Key) == 0 || p.EverAllowedMerges() {
		return false
	}
	// If two sites share one natural key at once, a chosen policy needs the time of the link, which only a link register has.
	return p.PrimaryKey || createsAll(&sys) && !sys.OnInitialSync.IsChosen()
}

// createsAll reports whether a system is meant to have every record of its type. An Intake would select only some of the shared
// records.
func createsAll(sys *model.System) bool { return sys.Intake == nil && sys.Creates() }

// ImpliedKey returns the local key that follows from a shared record's key, or "" if the record cannot have an implied link.
// The caller must check the record's link register, which takes precedence.
func ImpliedKey(t *txn.Txn, system string, id crdt.RecordID) (connectors.Key, error) {
	if st, err := waits.LoadSystemState(t.Tx, system); err != nil || !st.ImpliesLinks {
		return "", err
	}
	key, _, err := deriveKey(t, system, id)
	return key, err
}

// deriveKey is ImpliedKey for a system that is known to imply links. own is true if the record's ID shows that this system has
// shared the record.
func deriveKey(t *txn.Txn, system string, id crdt.RecordID) (key connectors.Key, own bool, err error) {
	sys, p := t.Config.Systems[system], t.PactOf(system)
	values, ok, err := record.KeyValues(t, p, id, t.DesiredRegister)
	if err != nil || !ok {
		return "", false, err
	}
	// The record ID must follow from the key too, because an erasure leaves only the ID by which to find the row.
	natural := t.NaturalID(p, values)
	own = p.PrimaryKey && id == rowID(t, p, natural, t.Config.Site, system, 0)
	if !own {
		first, err := firstIDs(t, p, natural)
		if err != nil || !createsAll(&sys) || !slices.Contains(first, id) {
			return "", false, err
		}
	}
	key = rowKey(sys.Binding, p, values)
	return key, own && key != "", nil
}

// rowKey returns the local key of the row whose primary key has the given values, which are those of the pact's key. It returns
// "" if a value cannot be converted.
func rowKey(b model.Binding, p *pact.Pact, values []value.Value) connectors.Key {
	parts := make([]string, len(values))
	for i, f := range p.Key {
		var ok bool
		if parts[i], ok = keyPart(b, f, values[i]); !ok {
			return ""
		}
	}
	return connectors.JoinKey(parts)
}

// keyPart returns the value v of the key field f as the text of its local column. ok is false unless f maps to a single column,
// and v converts to an integer or a text.
func keyPart(b model.Binding, f crdt.Field, v value.Value) (text string, ok bool) {
	locals := b.Locals(f)
	if len(locals) != 1 {
		return "", false
	}
	if b.Receives(f) {
		written, problem := b.Put(f, v, nil)
		if problem != nil {
			return "", false
		}
		v = written.Get(locals[0])
	}
	if v.Kind() == value.KindInt {
		return strconv.FormatInt(v.AsInt(), 10), true
	}
	return v.AsText(), v.Kind() == value.KindText
}

// WasKeyUsedBefore reports whether an earlier row had the primary key of the linked row in rc, and was deleted.
func WasKeyUsedBefore(t *txn.Txn, rc *plan.Context) (bool, error) {
	natural, ok := localNaturalKey(t, rc)
	if !ok || !rc.Pact.PrimaryKey {
		return false, nil
	}
	ids, err := firstIDs(t, rc.Pact, natural)
	if err != nil {
		return false, err
	}
	for _, id := range ids {
		life, err := t.Life(rc.Pact, id)
		if err != nil {
			return false, err
		}
		// Either another shared record had the key, or this record's lifecycle has a base, and so was written again after the
		// record was first shared.
		if !life.IsZero() && (id != rc.Shadow.ID || life.Op.Base != crdt.Base{}) {
			return true, nil
		}
	}
	return false, nil
}

// firstIDs returns the IDs that the first shared record with a key may have. For a natural key, that is the natural ID. For a
// primary key, the ID depends on the table that shared the row, so there is an ID for each table that has announced its rows.
// Every such table has a crdt.LoadField in the pseudo-record crdt.LeaseRecord.
func firstIDs(t *txn.Txn, p *pact.Pact, natural crdt.RecordID) (ids []crdt.RecordID, err error) {
	if !p.PrimaryKey {
		return []crdt.RecordID{natural}, nil
	}
	_, err = localfeed.FieldsOf(t.Tx, plan.RegisterKey(p, crdt.LeaseRecord(), ""), func(f crdt.Field) bool {
		if site, system, ok := f.LoadOf(); ok {
			ids = append(ids, rowID(t, p, natural, site, system, 0))
		}
		return false
	})
	return ids, err
}

// isImplied reports whether the link sh is implied, and so needs no link register.
func isImplied(t *txn.Txn, system string, sh *shadow.Record) (bool, error) {
	// A key cannot show that a link is exempt from the binding's match, only follows another record, or has stopped syncing.
	if sh.Exempt || sh.IsFollower() || sh.State().IsPaused() {
		return false, nil
	}
	if key, err := ImpliedKey(t, system, sh.ID); err != nil || key != sh.Key {
		return false, err
	}
	if r, err := Register(t, system, sh.ID); err != nil || !r.IsZero() {
		return false, err
	}
	// If several shared records have had the key, the link must be published. A rebuilt store and the partners could not tell
	// otherwise which of the records has the row.
	p := t.PactOf(system)
	natural, _, err := sharedNaturalKey(t, p, sh.ID)
	if err != nil {
		return false, err
	}
	others, err := localfeed.ByNaturalKey(t.Tx, p.Name, natural)
	return !slices.ContainsFunc(others, func(id crdt.RecordID) bool { return id != sh.ID }), err
}

// EmitIfMissing is [Emit] for a link that may no longer be implied. It does nothing if the record already has a link register.
func EmitIfMissing(t *txn.Txn, system string, sh *shadow.Record) error {
	if r, err := Register(t, system, sh.ID); err != nil || !r.IsZero() {
		return err
	}
	return Emit(t, system, sh)
}

// FormerRecord returns the shared record to which the unlinked row rc.Rec may have had an implied link before the store was
// lost. It finds only a shared record that no longer has the row's key, because it was erased or got another natural key
// meanwhile. Otherwise the result is zero.
//
// certain is true if the row is the very row that was linked. If certain is false, the shared record was erased, and the row
// may be a newer row with the same key.
func FormerRecord(t *txn.Txn, rc *plan.Context) (none crdt.RecordID, certain bool, err error) {
	st, err := waits.LoadSystemState(t.Tx, rc.System)
	// RecoveryMillis is 0 unless the table is recovering its links.
	if err != nil || st.RecoveryMillis == 0 || !st.ImpliesLinks {
		return none, false, err
	}
	natural, ok := localNaturalKey(t, rc)
	if !ok {
		return none, false, nil
	}
	if current, err := recordsWithKey(t, rc.Pact, natural); err != nil || len(current) > 0 {
		return none, false, err
	}
	ids, err := firstIDs(t, rc.Pact, natural)
	if err != nil {
		return none, false, err
	}
	for _, id := range ids {
		// With a link register, the link was not implied. With this agent's report of an erasure, the agent had already dealt
		// with the row before the store was lost.
		handled, err := localfeed.FieldsOf(t.Tx, plan.RegisterKey(rc.Pact, id, ""), func(f crdt.Field) bool {
			return f == crdt.LinkField(t.Config.Site, rc.System) || f == crdt.ErasureReportField(t.Config.Site, t.Config.Agent)
		})
		if err != nil {
			return none, false, err
		}
		if len(handled) > 0 {
			continue
		}
		if erased, err := txn.IsErased(t, plan.RegisterKey(rc.Pact, id, "")); err != nil || erased {
			// Unchanged means that the row is still as it was at the table's position.
			return id, rc.Rec.Unchanged, err
		}
		if renamed, err := isRenamed(t, rc, id); err != nil || renamed {
			return id, true, err
		}
	}
	return none, false, nil
}

// isRenamed reports whether the shared record id has got another natural key, and has no linked row. id was derived from the
// natural key of rc.Rec, and the caller has checked that no shared record has that key now.
func isRenamed(t *txn.Txn, rc *plan.Context, id crdt.RecordID) (bool, error) {
	_, hasKey, err := sharedNaturalKey(t, rc.Pact, id)
	if err != nil || !hasKey || rc.Pact.PrimaryKey {
		return false, err
	}
	sh, err := t.LoadShadow(rc.System, id)
	return sh == nil, err
}
