package erasure

import (
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// State is the state of the local copy of an erased record. Its values are stored and published.
type State uint32

// The states. The report of an agent with several copies has the greatest.
const (
	NoCopy  State = 1 // only in a report
	Deleted State = 2 // the system no longer returns it
	Kept    State = 3 // an operator has closed its task
	Pending State = 4 // it has yet to be read or deleted
	Task    State = 5 // it has a hold
)

// IsOpen reports whether the copy still needs the agent or an operator.
func (s State) IsOpen() bool { return s >= Pending }

type localCopy = agentv1.ErasedCopy

func newCopy(t *txn.Txn, system string, key connectors.Key) *localCopy {
	hash := txn.KeyHash(t, system, key)
	return &localCopy{System: system, KeyHash: hash[:], Key: string(key), State: uint32(Pending)}
}

func stateOf(c *localCopy) State { return State(c.State) }

// hashOf returns the hash of a copy's key, which is also the record ID of its hold and its intent.
func hashOf(c *localCopy) (id crdt.RecordID) {
	copy(id[:], c.KeyHash)
	return id
}

func itemOf(c *localCopy) model.Item { return model.KeyItem(connectors.Key(c.Key)) }

func (e *erasure) copiesIn(system string) []*localCopy {
	return slices.DeleteFunc(slices.Clone(e.Copies), func(c *localCopy) bool { return c.System != system })
}

func (e *erasure) find(system string, hash crdt.RecordID) *localCopy {
	for _, c := range e.Copies {
		if c.System == system && hashOf(c) == hash {
			return c
		}
	}
	return nil
}

// findCopy returns the copy with a local key, or nil if there is none or it was released.
func findCopy(t *txn.Txn, system string, key connectors.Key) (*erasure, *localCopy, error) {
	id, err := txn.ErasedRecordOf(t, system, key)
	if err != nil || id.IsZero() {
		return nil, nil, err
	}
	views := []*pact.Pact{t.PactOf(system)}
	if views[0] == nil { // its binding was removed, so its type is unknown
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

// putCopy adds or replaces a copy, and has it read if it is open. The caller saves e.
func (e *erasure) putCopy(t *txn.Txn, c *localCopy) error {
	old := e.find(c.System, hashOf(c))
	e.Copies = append(slices.DeleteFunc(e.Copies, func(c *localCopy) bool { return c == old }), c)
	if err := txn.MarkKeyErased(t, c.System, hashOf(c), e.key.Record, e.first().Op.Stamp.Millis()); err != nil {
		return err
	}
	switch err := e.requirePurge(t.Tx); {
	case err != nil || !stateOf(c).IsOpen():
		return err
	case t.PactOf(c.System) == nil:
		return e.openTask(t, c, "its system has no running binding")
	}
	if err := waits.ResetBackoff(t, c.System, itemOf(c)); err != nil {
		return err
	}
	return waits.EnqueueNow(t, c.System, itemOf(c))
}

// setState stores the state of a copy.
func (e *erasure) setState(t *txn.Txn, c *localCopy, s State) error {
	if stateOf(c) == s {
		return e.save(t.Tx, e.DueMillis)
	}
	c.State = uint32(s)
	return e.saveChange(t)
}

func (e *erasure) holdOf(c *localCopy, message string) model.Hold {
	return model.Hold{
		System: c.System, Record: hashOf(c), Key: connectors.Key(c.Key), Number: c.Number, Code: model.CodeErased, Version: e.first().Op.ID(),
		Message: "site " + string(e.first().Op.Author.Site) + " erased this record, " + message,
	}
}

// openTask asks the operator to delete a copy. reason tells why the agent does not.
func (e *erasure) openTask(t *txn.Txn, c *localCopy, reason string) error {
	action := "delete it in its system"
	if t.Config.Systems[c.System].Capabilities.Archives && !isExpiry(t, e.tombstones) {
		action = "delete it permanently in its system (archiving keeps its data)"
	}
	h := e.holdOf(c, "and it no longer syncs; "+action+", or skip this hold if it is anonymized or must be kept ("+reason+")")
	if err := waits.OpenHold(t, h); err != nil {
		return err
	}
	return e.setState(t, c, Task)
}

// closeCopy moves a copy to Deleted or Kept. The next purge removes its local key.
func (e *erasure) closeCopy(t *txn.Txn, c *localCopy, s State) error {
	if err := waits.CloseHold(t, c.System, hashOf(c), ""); err != nil {
		return err
	}
	if err := e.requirePurge(t.Tx); err != nil {
		return err
	}
	c.State, c.ClosedMillis, c.Linked, c.Synced = uint32(s), max(t.Now, c.ClosedMillis+1), false, false
	return e.saveChange(t)
}

// markDeleted records that the system no longer has the copy with the given key.
func (e *erasure) markDeleted(t *txn.Txn, c *localCopy, key connectors.Key) error {
	if err := waits.DropTombstone(t, c.System, key); err != nil || stateOf(c) == Deleted {
		return err
	}
	if err := links.ForgetUnlinked(t, c.System, key); err != nil {
		return err
	}
	if err := refs.ForgetTarget(t, c.System, key); err != nil {
		return err
	}
	c.Key = string(key)
	return e.closeCopy(t, c, Deleted)
}

// IsCopy reports whether an unlinked local record is known as the copy of an erased record.
func IsCopy(tx store.Tx, cfg *model.Config, system string, rec *connectors.Record) (bool, error) {
	t := txn.New(tx, cfg, 0)
	if _, err := t.LoadIdentity(); err != nil {
		return false, err
	}
	e, c, err := findCopy(t, system, rec.Key)
	return c != nil && !e.isOtherRecord(t, &plan.Context{Rec: rec}, c), err
}

// HandleRead reports whether the unlinked record rc.Rec is the copy of an erased record, and so must not
// be shared. Unless an operator keeps it, HandleRead then starts its delete or opens its task.
func HandleRead(t *txn.Txn, rc *plan.Context) (bool, error) {
	key := rc.Rec.Key
	e, c, err := findCopy(t, rc.System, key)
	if c == nil {
		return false, err
	}
	switch staleUntil := c.ClosedMillis + rc.Sys.Capabilities.MaxStaleness.Milliseconds(); {
	case rc.Rec.Deleted && !e.isArchived(t, rc, c):
		return true, e.markDeleted(t, c, key)
	case stateOf(c) == Deleted && cmp.Or(rc.ReadStartMillis, t.Now) <= staleUntil:
		return true, waits.EnqueueAt(t, rc.System, model.KeyItem(key), staleUntil+1)
	case e.isOtherRecord(t, rc, c):
		c.Released = true
		return false, e.closeCopy(t, c, Deleted)
	case stateOf(c) == Kept:
		released, err := e.releaseIfRevived(t, rc, c)
		return !released, err
	}
	c.Key, c.Number, c.CreatedMillis = string(key), rc.Rec.Number, cmp.Or(c.CreatedMillis, model.Millis(rc.Rec.Created))
	return true, e.deleteOrAsk(t, rc, c)
}

// isArchived reports whether the deleted record rc.Rec is an open copy whose data its system keeps for good.
// That is acceptable after an expiry, which nobody has asked for. A record without fields is not in the
// archive: it was not found, and stands for its tombstone.
func (e *erasure) isArchived(t *txn.Txn, rc *plan.Context, c *localCopy) bool {
	return rc.Sys.Capabilities.Archives && len(rc.Rec.Fields) > 0 && stateOf(c).IsOpen() && !isExpiry(t, e.tombstones)
}

// isOtherRecord reports whether rc.Rec is a new record under the key of c. A record that comes back from
// the trash or a backup is not, if its system has creation times.
func (e *erasure) isOtherRecord(t *txn.Txn, rc *plan.Context, c *localCopy) bool {
	created := model.Millis(rc.Rec.Created)
	switch {
	case created == 0:
		return stateOf(c) == Deleted
	case c.CreatedMillis == 0 && rc.Rec.CreatedBy.Self && stateOf(c) != Deleted: // its create was in flight
		return false
	}
	return created != c.CreatedMillis && plan.CreatedAfter(&t.Env, rc, e.first())
}

// HandleReadFailed reports whether a failed read of an unlinked key concerns a copy and needs no retry.
func HandleReadFailed(t *txn.Txn, failed *event.ReadFailed) (bool, error) {
	e, c, err := findCopy(t, failed.System, failed.Key)
	switch f := &failed.Fault; {
	case c == nil:
		return false, err
	case f.Class == connectors.ClassNotFound && f.MergedInto == "":
		return true, e.markDeleted(t, c, failed.Key)
	case f.Class != connectors.ClassNotFound && f.Class != connectors.ClassDenied && !f.IsInvalidRecord():
		return false, nil
	case !stateOf(c).IsOpen():
		return true, nil
	case f.MergedInto != "":
		return true, e.openTask(t, c, "it was merged into "+string(f.MergedInto)+", which now has its data")
	}
	return true, e.openTask(t, c, "the agent cannot read it")
}

// Keep closes the task of a copy, if h, which an operator has skipped, belongs to one.
func Keep(t *txn.Txn, h *model.Hold) (bool, error) {
	e, c, err := findCopy(t, h.System, h.Key)
	if c == nil || h.Record != hashOf(c) {
		return false, err
	}
	return true, e.closeCopy(t, c, Kept)
}

// Release lets a local record be shared or linked again, if it is a copy.
func Release(t *txn.Txn, system string, key connectors.Key) error {
	e, c, err := findCopy(t, system, key)
	if c == nil {
		return err
	}
	c.Released = true
	return e.closeCopy(t, c, Kept)
}

// Successor returns the ID under which the unlinked record in rc may be shared or linked. That is id, unless that was erased. If the
// record may be a copy of an erased one, copyOf names that, and it must not be shared; see [AddCopy].
func Successor(t *txn.Txn, rc *plan.Context, id crdt.RecordID) (_, copyOf crdt.RecordID, err error) {
	var none crdt.RecordID
	var e *erasure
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
	released, err := txn.ErasedRecordOf(t, rc.System, rc.Rec.Key)
	if err != nil {
		return none, none, err
	}
	own := t.RecordID(rc.System, rc.Rec.Key)
	if id == own || released.IsZero() && !isExpiry(t, e.tombstones) && !e.isNewer(t, rc) {
		return id, e.key.Record, nil
	}
	if life, err := txn.DesiredID(t, plan.RegisterKey(rc.Pact, next, crdt.FieldLifecycle)); err != nil || life.IsZero() {
		return next, none, err
	}
	return Successor(t, rc, own) // the successor has another natural key by now
}

// AddCopy notes that the unlinked record in rc is a copy of an erased one.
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

// Classify returns whether an unlinked record is the copy of an erased one, as [HandleRead] will find.
func Classify(t *txn.Txn, rc *plan.Context) (plan.ErasedCopy, error) {
	if erased, err := txn.ErasedRecordOf(t, rc.System, rc.Rec.Key); err != nil || erased.IsZero() {
		return plan.NeverErased, err
	}
	if still, err := HandleRead(t.ForkDryRun(), rc); err != nil || still {
		return plan.StillErased, err
	}
	return plan.ErasedBefore, nil
}

// isNewer reports whether a user added rc.Rec after the erasure. In a system without times, that is assumed
// if the erased record had another copy there.
func (e *erasure) isNewer(t *txn.Txn, rc *plan.Context) bool {
	if named, ok := t.CorrelatedID(rc.Pact, rc.Rec.Correlation); ok && named == e.key.Record {
		return false
	}
	if rc.Rec.Created.IsZero() && rc.Rec.Updated.IsZero() {
		return len(e.copiesIn(rc.System)) > 0
	}
	return plan.CreatedAfter(&t.Env, rc, e.first())
}
