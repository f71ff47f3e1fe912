package erasure

import (
	"crypto/sha256"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file keeps track of copies: the local records that were linked to a record when it was erased. A copy is open until it
// is deleted, or until an operator decides to keep it. A task is the hold that asks the operator for that decision. A copy is
// not shared or linked again unless it is released, for example because an operator shares it on purpose.
//
// The purge also deletes the local keys of closed copies, because a key may be personal data. A closed copy is then known only by
// the hash of its key.

type localCopy = agentv1.ErasedCopy

// newCopy returns an open copy for a local record.
func newCopy(t *txn.Txn, system string, key connectors.Key) *localCopy {
	hash := txn.KeyHash(t, system, key)
	return &localCopy{System: system, KeyHash: hash[:], Key: string(key), State: uint32(model.CopyPending)}
}

func stateOf(c *localCopy) model.CopyState { return model.CopyState(c.State) }

// hashOf returns the hash of a copy's key, which is also the record ID of its hold and its intent.
func hashOf(c *localCopy) (id crdt.RecordID) {
	copy(id[:], c.KeyHash)
	return id
}

func itemOf(c *localCopy) model.Item { return model.KeyItem(connectors.Key(c.Key)) }

func (e *erasure) copiesIn(system string) []*localCopy {
	return lists.Without(e.Copies, func(c *localCopy) bool { return c.System != system })
}

// find returns the copy in a system whose local key has the given hash, or nil.
func (e *erasure) find(system string, hash crdt.RecordID) *localCopy {
	for _, c := range e.Copies {
		if c.System == system && hashOf(c) == hash {
			return c
		}
	}
	return nil
}

// findCopy returns the copy with a local key, and its erasure. Both are nil if the local record is no copy, or was released.
func findCopy(t *txn.Txn, system string, key connectors.Key) (*erasure, *localCopy, error) {
	id, err := txn.ErasedRecordOf(t, system, key)
	if err != nil || id.IsZero() {
		return nil, nil, err
	}
	views := []*pact.Pact{t.PactOf(system)}
	// The system's binding was removed, so its record type is unknown, and all types of the pact are tried.
	if views[0] == nil {
		name, err := pactrows.PactOf(t.Tx, system)
		if err != nil || t.Config.Pacts[name] == nil {
			return nil, nil, err
		}
		views = t.Config.Pacts[name].Views()
	}
	for _, p := range views {
		e, err := load(t.Tx, plan.RegisterKey(p, id, ""))
		if err != nil {
			return nil, nil, err
		}
		if c := e.find(system, txn.KeyHash(t, system, key)); c != nil && !c.Released {
			return e, c, nil
		}
	}
	return nil, nil, nil
}

// putCopy adds or replaces a copy. An open copy is queued for a read, which deletes it or opens its task. If its system no
// longer syncs, no read is possible, so the copy gets its task at once. The caller saves e.
func (e *erasure) putCopy(t *txn.Txn, c *localCopy) error {
	old := e.find(c.System, hashOf(c))
	e.Copies = append(slices.DeleteFunc(e.Copies, func(c *localCopy) bool { return c == old }), c)
	if err := txn.MarkKeyErased(t, c.System, hashOf(c), e.key.Record, e.first().Op.Stamp.Millis()); err != nil {
		return err
	}
	if err := e.excludeFromNextSync(t, c); err != nil {
		return err
	}
	switch err := e.requirePurge(t.Tx); {
	case err != nil || !stateOf(c).IsOpen():
		return err
	case t.PactOf(c.System) == nil:
		c.State = uint32(model.CopyTask)
		return waits.OpenHold(t, e.describe(t, c).Task(&t.Env, "its system does not sync"))
	}
	if err := waits.ResetBackoff(t, c.System, itemOf(c)); err != nil {
		return err
	}
	return waits.EnqueueNow(t, c.System, itemOf(c))
}

// closeCopy sets the state of a copy to s, which is CopyDeleted or CopyKept. It asks for another purge, because only an open
// copy needs its local key.
func (e *erasure) closeCopy(t *txn.Txn, c *localCopy, s model.CopyState) error {
	if err := waits.CloseHold(t, c.System, hashOf(c), ""); err != nil {
		return err
	}
	if err := e.requirePurge(t.Tx); err != nil {
		return err
	}
	// A copy can be closed twice, as when a kept copy is released later. restoreCopy takes the state with the greater
	// ClosedMillis as the newer state, so that time must grow even if the clock has not. Linked and Synced describe the link
	// that the copy had at the erasure, and no longer count once the copy is closed.
	c.State, c.ClosedMillis, c.Linked, c.Synced = uint32(s), max(t.Now, c.ClosedMillis+1), false, false
	if err := e.excludeFromNextSync(t, c); err != nil {
		return err
	}
	return e.saveChange(t)
}

// excludeFromNextSync keeps a copy from being shared if this pact ends, and the user sets up a new pact for the same system. It
// stores a former link, which is a note for a later pact about the link that a local record once had. The state FormerUnlinked
// makes that pact treat the copy as if an operator had unlinked it. A deleted or released copy gets no such state, and an
// expiry excludes nothing.
//
// Former links are normally stored when a pact ends. That is too late for a copy, because the purge may have removed its local
// key by then.
func (e *erasure) excludeFromNextSync(t *txn.Txn, c *localCopy) error {
	if c.Key == "" || isExpiry(t, e.tombstones) {
		return nil
	}
	f := shadow.Former{Record: e.key.Record, Created: c.CreatedMillis}
	if stateOf(c) != model.CopyDeleted && !c.Released {
		f.State = shadow.FormerUnlinked
	}
	return pactrows.PutFormer(t.Tx, c.System, connectors.Key(c.Key), f)
}

// IsCopy reports whether an unlinked local record is known as the copy of an erased record. It is false for a newer record that
// has reused the local key of a copy.
func IsCopy(tx store.Tx, cfg *model.Config, system string, rec *connectors.Record) (bool, error) {
	t := txn.New(tx, cfg, 0)
	if _, err := t.LoadIdentity(); err != nil {
		return false, err
	}
	c, err := LoadCopy(t, system, rec.Key)
	return c != nil && !c.IsReplacedBy(&t.Env, &plan.Context{View: plan.View{Rec: rec}}), err
}

// LoadCopy returns the facts about the copy with a local key, or nil if the local record is no copy or was released.
func LoadCopy(t *txn.Txn, system string, key connectors.Key) (*plan.ErasedCopy, error) {
	e, c, err := findCopy(t, system, key)
	if c == nil {
		return nil, err
	}
	return e.describe(t, proto.CloneOf(c)), nil
}

// describe returns the facts about the copy c for the stages.
func (e *erasure) describe(t *txn.Txn, c *localCopy) *plan.ErasedCopy {
	// A tombstone has the value true if its operator has asked to delete the local records too. Only this agent's operator can
	// ask that for this agent's systems.
	requested := slices.ContainsFunc(e.tombstones, func(r crdt.Register) bool {
		v, _ := t.Open(&r.Op)
		return t.IsOwnAuthor(r.Op.Author) && v.Equal(value.Bool(true))
	})
	return &plan.ErasedCopy{ErasedCopy: c, Record: e.key, Tombstones: e.tombstones, Expired: isExpiry(t, e.tombstones), Requested: requested}
}

// SaveCopy stores the progress of an open copy; see [plan.SaveCopy].
func SaveCopy(t *txn.Txn, a plan.SaveCopy) error {
	e, err := loadWith(t, a.Copy)
	if err != nil {
		return err
	}
	// The state is unchanged, so the erasure need not be continued before it is due.
	if a.Copy.Is(a.State) {
		return e.save(t.Tx, e.DueMillis)
	}
	a.Copy.State = uint32(a.State)
	return e.saveChange(t)
}

// CloseCopy stores that a copy was deleted or is kept; see [plan.CloseCopy].
func CloseCopy(t *txn.Txn, a plan.CloseCopy) error {
	e, err := loadWith(t, a.Copy)
	if err != nil {
		return err
	}
	return e.closeCopy(t, a.Copy.ErasedCopy, a.State)
}

// loadWith returns the erasure of c's record, with c in place of the stored copy.
func loadWith(t *txn.Txn, c *plan.ErasedCopy) (*erasure, error) {
	e, err := load(t.Tx, c.Record)
	if err != nil {
		return nil, err
	}
	e.Copies[slices.Index(e.Copies, e.find(c.System, c.ID()))] = c.ErasedCopy
	return e, nil
}

// Keep is called when an operator skips the hold h. If h is the task of a copy, it closes the copy as kept, and reports true.
func Keep(t *txn.Txn, h *model.Hold) (bool, error) {
	e, c, err := findCopy(t, h.System, h.Key)
	if c == nil || h.Record != hashOf(c) {
		return false, err
	}
	return true, e.closeCopy(t, c, model.CopyKept)
}

// Release lets a local record be shared or linked again, if it is a copy.
func Release(t *txn.Txn, system string, key connectors.Key) error {
	e, c, err := findCopy(t, system, key)
	if c == nil {
		return err
	}
	c.Released = true
	return e.closeCopy(t, c, model.CopyKept)
}

// Successor returns the record ID under which the unlinked record in rc may be shared or linked. id is the ID that the record
// would normally get, and is the result unless the shared record id was erased.
//
// An erased ID is never used again. A new contact with the e-mail address of an erased contact gets a successor ID instead,
// which every site derives from the erased ID in the same way.
//
// If the local record may be a copy of an erased record, copyOf is the ID of the erased record. The local record must then not
// be shared; see [AddCopy].
func Successor(t *txn.Txn, rc *plan.Context, id crdt.RecordID) (_, copyOf crdt.RecordID, err error) {
	var none crdt.RecordID
	var e *erasure
	// Follow the chain of successor IDs. Afterward, next is the first ID that is not erased, and e is the erasure of the ID
	// before it.
	next := id
	for {
		erased, err := txn.IsErased(t, plan.RegisterKey(rc.Pact, next, ""))
		if err != nil || !erased && e == nil {
			return id, none, err
		}
		if !erased {
			break
		}
		if e, err = load(t.Tx, plan.RegisterKey(rc.Pact, next, "")); err != nil {
			return none, none, err
		}
		sum := sha256.Sum256(append([]byte("entente successor 1\x00"), next[:]...))
		next = crdt.RecordID(sum[:])
	}
	// released is the erased record whose copy had this local key, or zero if the key never belonged to a copy. The stage
	// Identify stops a copy that is not released, so the result matters here only for a released copy.
	released, err := txn.ErasedRecordOf(t, rc.System, rc.Rec.Key)
	if err != nil {
		return none, none, err
	}
	// own is the record ID that is derived from the local key.
	own := t.RecordID(rc.System, rc.Rec.Key)
	// If id equals own, the erased record was first shared from this very local record, which is therefore a copy. Any other local
	// record counts as a copy too, unless one of three facts shows that it may be shared:
	//
	//   - Its local key has been released.
	//   - The erasure was an expiry, so nobody has asked for the data to be forgotten.
	//   - A user has added the local record after the erasure.
	if id == own || released.IsZero() && !isExpiry(t, e.tombstones) && !e.isNewer(t, rc) {
		return id, e.key.Record, nil
	}
	if life, err := t.LifeID(rc.Pact, next); err != nil || life.IsZero() {
		return next, none, err
	}
	// The successor ID belongs to a shared record that has another natural key by now, so the local key gives the ID.
	return Successor(t, rc, own)
}

// AddCopy notes that the unlinked record in rc is a copy of the shared record erased.
func AddCopy(t *txn.Txn, rc *plan.Context, erased crdt.RecordID) error {
	e, err := load(t.Tx, plan.RegisterKey(rc.Pact, erased, ""))
	if err != nil {
		return err
	}
	if err := e.putCopy(t, newCopy(t, rc.System, rc.Rec.Key)); err != nil {
		return err
	}
	return e.saveChange(t)
}

// isNewer reports whether a user added rc.Rec after the erasure. A record that the agent has created for the erased record is
// never newer, whenever its create took effect.
func (e *erasure) isNewer(t *txn.Txn, rc *plan.Context) bool {
	if named, ok := t.CorrelatedID(rc.Pact, rc.Rec.Correlation); ok && named == e.key.Record {
		return false
	}
	// The system reports no times. If the agent already knows which local record was the copy in this system, it takes rc.Rec,
	// which has another key, for a new record. If it knows no copy there, rc.Rec may be that copy.
	if rc.Rec.Created.IsZero() && rc.Rec.Updated.IsZero() {
		return len(e.copiesIn(rc.System)) > 0
	}
	return plan.CreatedAfter(&t.Env, rc, e.first())
}
