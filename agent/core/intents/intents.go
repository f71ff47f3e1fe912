// Package intents stores the writes to a system that are not confirmed yet, so that a crash or a
// lost response neither loses nor repeats a write.
//
// [StartWrite] stores an [Intent] in the same transaction that requests the write. The intent stays
// open until a read shows the outcome. Then it is deleted, or, if its result is ambiguous and its
// effect is not visible, kept as an unconfirmed write (see [Abandon]).
//
// The package owns the tables Intents, SuspendedIntents, UnconfirmedIntents and BackfillTimes.
package intents

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/sorted"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// State is the progress of a write.
type State uint64

// States of a write.
const (
	StateInFlight  State = 1 // the driver has returned no result; the write may have happened
	StateDone      State = 2 // the write succeeded, but the record was not read back yet
	StateInDoubt   State = 3 // the result is ambiguous
	StateLookingUp State = 4 // ambiguous, with a lookup in flight
)

// Reply is what the response to an ambiguous write suggests.
type Reply uint64

// Values of Reply.
const (
	ReplyUnknown Reply = 0
	ReplyBounced Reply = 1 // see model.Fault.Bounced; the write is repeated after a short wait
	ReplyFailed  Reply = 2 // the system reported an internal error, which the content may have caused
)

// ReplyOf classifies the fault of an ambiguous write.
func ReplyOf(fault *model.Fault) Reply {
	const internalServerError = 500
	switch {
	case fault.Bounced:
		return ReplyBounced
	case fault.Status == internalServerError:
		return ReplyFailed
	}
	return ReplyUnknown
}

// Intent is a write that is not confirmed yet. It is stored before the write starts. A record has
// at most one per system.
type Intent struct {
	ID     model.IntentID
	Kind   connectors.WriteKind
	State  State
	Record crdt.RecordID
	Child  crdt.RecordID // set for a write of an entry
	Key    connectors.Key
	// Revision and Mark are from the read before the write. Mark is the ID of the newest history
	// entry, or the key of the newest entry in the collection being written.
	Revision, Mark string
	// CalledMillis is when the write or its last lookup started.
	CalledMillis int64
	// SinceMillis is when the write became ambiguous, or began to wait for its read-back.
	SinceMillis int64
	// Attempts counts the earlier attempts that failed temporarily.
	Attempts uint64
	Receipt  connectors.Receipt
	Reply    Reply
	// MayExist marks a create that was not sent, because the store may have lost the intent of an
	// earlier one that took effect. The record is looked up first, and goes through initial sync if
	// it is found.
	MayExist bool
	// Correlation is set for an update that may be repeated; see StartDeltas.
	Correlation string
	Fields      sorted.Map[crdt.Field, Field]
	// For a write of an entry: the collection, the input, a digest of the pact's content that the
	// input represents, and the version that caused the write.
	Collection    connectors.Collection
	Entry         connectors.EntryInput
	ContentDigest string
	EntryVersion  crdt.OpID
}

// Field is one field of a write.
type Field struct {
	Before  map[string]value.Value // local values when the write was planned; nil for a create
	Writes  map[string]value.Value
	Version shadow.Version // the version being written
}

// Ambiguous reports whether in was sent and has no known result.
func (in *Intent) Ambiguous() bool {
	return !in.MayExist && (in.State == StateInDoubt || in.State == StateLookingUp)
}

// waitsBeforeRetry reports whether in is an ambiguous write that makes a duplicate if it
// takes effect twice.
func (in *Intent) waitsBeforeRetry(c *connectors.Capabilities) bool {
	if !in.Ambiguous() {
		return false
	}
	return in.Kind == connectors.WriteAddEntry || in.Kind == connectors.WriteCreate && !c.IdempotentCreate
}

// IsLookupBeforeCreate reports whether the intent only stands for the lookup of a MayExist record.
// No create is in doubt, so the first result of that lookup is conclusive.
func (in *Intent) IsLookupBeforeCreate() bool { return in.MayExist && in.SinceMillis == 0 }

// IsEntryWrite reports whether the intent writes a child entry.
func (in *Intent) IsEntryWrite() bool {
	return in.Kind == connectors.WriteAddEntry || in.Kind == connectors.WriteUpdateEntry || in.Kind == connectors.WriteDeleteEntry
}

// Updates reports whether in, which may be nil, is an update of f.
func (in *Intent) Updates(f crdt.Field) bool {
	if in == nil || in.Kind != connectors.WriteUpdate {
		return false
	}
	ok := in.Fields.Has(f)
	return ok
}

// AppliesDelete reports whether a write carries out the delete policy.
func (in *Intent) AppliesDelete() bool {
	ok := in.Fields.Has(crdt.FieldLifecycle)
	return ok
}

// DeletesDuplicate reports whether in deletes a duplicate that a late create left.
func (in *Intent) DeletesDuplicate() bool {
	return in.Kind == connectors.WriteDelete && !in.AppliesDelete()
}

// UnsubscribesUnlinked reports whether in writes an unsubscribe to a local record that is not linked
// to in.Record. EntryVersion is the version of that unsubscribe.
func (in *Intent) UnsubscribesUnlinked() bool {
	return in.Kind == connectors.WriteUpdate && in.Fields.Len() == 0
}

// WorkItem returns the work item that determines the outcome of a write.
func (in *Intent) WorkItem() queue.Item {
	if in.Key == "" {
		return queue.RecordItem(in.Record)
	}
	return queue.KeyItem(in.Key)
}

// AwaitsDriver reports whether a write or lookup is in flight.
func (in *Intent) AwaitsDriver() bool { return in.State == StateInFlight || in.State == StateLookingUp }

// Load returns the open intent of a record, or nil. Callers share it, so one that changes it must
// Save or Delete it.
func Load(t *txn.Txn, system string, record crdt.RecordID) (*Intent, error) {
	return openIntents.At(system, table.ID(record)).Load(t.Tx)
}

// Ref returns the name of in for effects.
func (in *Intent) Ref() model.IntentRef { return model.IntentRef{ID: in.ID, Record: in.Record} }

// LoadByRef returns the open intent that ref names, or nil.
func LoadByRef(t *txn.Txn, system string, ref model.IntentRef) (*Intent, error) {
	in, err := Load(t, system, ref.Record)
	if in == nil || in.ID != ref.ID {
		return nil, err
	}
	return in, nil
}

// StartWrite stores a new intent and adds its Write effect. attempts counts the earlier failures of
// the work item, so that the backoff keeps growing if this write fails too.
func StartWrite(t *txn.Txn, system string, attempts uint64, in *Intent, w connectors.Write) error {
	return StartUnguardedWrite(t, system, attempts, in, w, nil)
}

// StartUnguardedWrite is StartWrite for a write that could overwrite a user's edit unnoticed; see
// [effect.Unguarded]. u may be nil.
func StartUnguardedWrite(t *txn.Txn, system string, attempts uint64, in *Intent, w connectors.Write, u *effect.Unguarded) error {
	if err := Add(t, system, attempts, in); err != nil {
		return err
	}
	var err error
	if w.Quiet, err = isQuietWrite(t, system, in); err != nil {
		return err
	}
	e := effect.Write{System: system, Intent: in.Ref(), Write: w, Entry: in.Child, Unguarded: u}
	if err := addLargeValues(t, in, &e); err != nil {
		return err
	}
	t.AddEffect(e)
	t.SpendBytes(in.valueBytes())
	JournalWrite(t, system, in, journal.Writing, nil)
	return queue.AddInFlight(t, system, t.Config.Cost(system, model.CallWrite))
}

// Add assigns an ID to a new intent and stores it.
func Add(t *txn.Txn, system string, attempts uint64, in *Intent) error {
	t.Self.NextIntent++
	in.ID, in.State, in.CalledMillis, in.Attempts = t.Self.NextIntent, StateInFlight, t.Now, attempts
	if err := t.SaveIdentity(); err != nil {
		return err
	}
	return Save(t, system, in)
}

// Save stores the changes of an open intent.
func Save(t *txn.Txn, system string, in *Intent) error {
	return openIntents.At(system, table.ID(in.Record)).Put(t.Tx, in)
}

// Delete removes an intent from the store.
func Delete(t *txn.Txn, system string, in *Intent) error {
	return openIntents.At(system, table.ID(in.Record)).Delete(t.Tx)
}

// MarkInDoubt records that a write has an ambiguous result.
func MarkInDoubt(t *txn.Txn, system string, in *Intent) error {
	in.State, in.SinceMillis = StateInDoubt, t.Now
	t.AddEffect(effect.Notice{Kind: effect.NoticeInDoubt, System: system, Record: in.Record})
	JournalWrite(t, system, in, journal.InDoubt, nil)
	return Save(t, system, in)
}

// ClampTime restarts the wait of an intent that began in the future. The clock went back, so
// the elapsed time is unknown.
func ClampTime(t *txn.Txn, system string, in *Intent) error {
	if in.SinceMillis <= t.Now {
		return nil
	}
	in.SinceMillis = t.Now
	return Save(t, system, in)
}

// List returns all intents of a system, ordered by record.
func List(tx store.Tx, system string) ([]*Intent, error) { return openIntents.Range(system).List(tx) }

// CanStartCreate reports false while a system that allows one create at a time has one in flight.
// The backlog keeps its order meanwhile, and continues when the result arrives.
func CanStartCreate(t *txn.Txn, system string) (bool, error) {
	if t.Config.Systems[system].Capabilities.Correlation {
		return true, nil
	}
	open, err := List(t.Tx, system)
	return !slices.ContainsFunc(open, func(in *Intent) bool { return in.Kind == connectors.WriteCreate && in.AwaitsDriver() }), err
}

// WriteOpen reports whether a write to a record is planned, in progress or not yet verified.
func WriteOpen(tx store.Tx, system string, record crdt.RecordID) (bool, error) {
	return openIntents.At(system, table.ID(record)).Exists(tx)
}

// WriteInFlight reports whether a write to a local record is in flight.
func WriteInFlight(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	id, linked, err := t.RecordByKey(system, key)
	if err != nil || !linked {
		return false, err
	}
	in, err := Load(t, system, id)
	return in != nil && in.AwaitsDriver(), err
}

// valueBytes returns the size of the field values in an intent.
func (in *Intent) valueBytes() (n int) {
	for _, f := range in.Fields.All() {
		for _, v := range f.Before {
			n += v.Size()
		}
		for _, v := range f.Writes {
			n += v.Size()
		}
	}
	return n
}
