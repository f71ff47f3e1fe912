package core

import (
	"errors"
	"fmt"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	tableIntent   = 'i' // system, record -> intent
	tableIntentID = 'j' // intent id -> system, record
)

// Version 2 added the collection and the entry's digest and version. Version 3 added the name and
// size of an attachment.
const intentVersion = 3

// intentState is the progress of a write.
type intentState uint64

const (
	stateInFlight  intentState = 1 // the driver has not answered; the write may have happened
	stateDone      intentState = 2 // the write succeeded, but the record was not read back yet
	stateInDoubt   intentState = 3 // the result is ambiguous
	stateLookingUp intentState = 4 // ambiguous, with a lookup in flight
)

// intent is a write that is not confirmed yet. It is stored before the write starts. A record has
// at most one per system.
type intent struct {
	ID     IntentID
	Kind   connectors.WriteKind
	State  intentState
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
	// MayExist marks a create that was not sent, because an earlier one that the store has lost may
	// have happened. A record found for it goes through initial sync.
	MayExist bool
	Fields   map[crdt.Field]intentField
	// For a write of an entry: the collection, the input, a digest of the pact's content that the
	// input represents, and the version that caused the write.
	Collection    connectors.Collection
	Entry         connectors.EntryInput
	ContentDigest string
	EntryVersion  crdt.OpID
}

// intentField is one field of a write.
type intentField struct {
	Before  map[string]value.Value // local values when the write was planned; nil for a create
	Writes  map[string]value.Value
	Version shadow.Version // the version being written
}

// awaitsDriver reports whether a write or lookup is in flight.
func (in *intent) awaitsDriver() bool { return in.State == stateInFlight || in.State == stateLookingUp }

func (t *step) loadIntent(system string, record crdt.RecordID) (*intent, error) {
	b, ok, err := t.tx.Get(pack.Key(tableIntent, system, string(record[:])))
	if err != nil || !ok {
		return nil, err
	}
	return decodeIntent(b)
}

func (t *step) loadIntentByID(id IntentID) (system string, in *intent, err error) {
	b, ok, err := t.tx.Get(pack.Key(tableIntentID, pack.Ordered(uint64(id))))
	if err != nil || !ok {
		return "", nil, err
	}
	r := pack.NewReader(b, intentVersion)
	system, record := r.String(), r.Record()
	if err := r.Close("intent index"); err != nil {
		return "", nil, err
	}
	in, err = t.loadIntent(system, record)
	return system, in, err
}

// startWrite stores a new intent and adds its Write effect.
func (t *step) startWrite(system string, in *intent, w connectors.Write) error {
	return t.startUnguardedWrite(system, in, w, nil)
}

// startUnguardedWrite is startWrite for a write that may have unguarded fields.
func (t *step) startUnguardedWrite(system string, in *intent, w connectors.Write, u *Unguarded) error {
	if err := t.addIntent(system, in); err != nil {
		return err
	}
	var err error
	if w.Quiet, err = t.isQuietWrite(system, in); err != nil {
		return err
	}
	t.addEffect(Write{System: system, Intent: in.ID, Write: w, Unguarded: u})
	t.journalWrite(system, in, journal.Writing, nil)
	return t.addInFlight(system, t.cfg.cost(system, callWrite))
}

// addIntent assigns an ID to a new intent and stores it.
func (t *step) addIntent(system string, in *intent) error {
	t.self.NextIntent++
	in.ID, in.State, in.CalledMillis, in.Attempts = t.self.NextIntent, stateInFlight, t.now, t.attempts
	idx := pack.NewWriter(intentVersion)
	idx.String(system)
	idx.Record(in.Record)
	return errors.Join(
		t.saveIdentity(),
		t.tx.Set(pack.Key(tableIntentID, pack.Ordered(uint64(in.ID))), idx.Bytes()),
		t.saveIntent(system, in))
}

func (t *step) saveIntent(system string, in *intent) error {
	return t.tx.Set(pack.Key(tableIntent, system, string(in.Record[:])), encodeIntent(in))
}

// deleteIntent removes an intent from the store.
func (t *step) deleteIntent(system string, in *intent) error {
	return errors.Join(
		t.tx.Delete(pack.Key(tableIntent, system, string(in.Record[:]))),
		t.tx.Delete(pack.Key(tableIntentID, pack.Ordered(uint64(in.ID)))))
}

// markInDoubt records that a write has an ambiguous result.
func (t *step) markInDoubt(system string, in *intent) error {
	in.State, in.SinceMillis = stateInDoubt, t.now
	t.addEffect(Notice{Kind: NoticeInDoubt, System: system, Record: in.Record})
	t.journalWrite(system, in, journal.InDoubt, nil)
	return t.saveIntent(system, in)
}

// clampIntentTime restarts the wait of an intent that began in the future. The clock went back, so
// the elapsed time is unknown.
func (t *step) clampIntentTime(system string, in *intent) error {
	if in.SinceMillis <= t.now {
		return nil
	}
	in.SinceMillis = t.now
	return t.saveIntent(system, in)
}

// listIntents returns all intents of a system, ordered by record.
func (t *step) listIntents(system string) ([]*intent, error) {
	return scanIntents(t.tx, pack.Key(tableIntent, system))
}

func scanIntents(tx store.Tx, prefix []byte) ([]*intent, error) {
	var out []*intent
	err := tx.Scan(prefix, nil, func(_, b []byte) error {
		in, err := decodeIntent(b)
		out = append(out, in)
		return err
	})
	return out, err
}

func encodeIntent(in *intent) []byte {
	w := pack.NewWriter(intentVersion)
	w.Uint(uint64(in.ID))
	w.Uint(uint64(in.Kind))
	w.Uint(uint64(in.State))
	w.Record(in.Record)
	w.Record(in.Child)
	w.String(string(in.Key))
	w.String(in.Revision)
	w.String(in.Mark)
	w.Int(in.CalledMillis)
	w.Int(in.SinceMillis)
	w.Uint(in.Attempts)
	w.String(string(in.Receipt.Key))
	w.String(in.Receipt.Revision)
	w.String(in.Receipt.Entry)
	w.Bool(in.MayExist)
	w.String(in.Entry.Body)
	names := sortedFields(in.Fields)
	w.Uint(uint64(len(names)))
	for _, name := range names {
		f := in.Fields[name]
		w.String(string(name))
		w.Values(f.Before)
		w.Values(f.Writes)
		w.OpID(f.Version.ID)
		w.Uint(uint64(f.Version.Stamp))
		w.Position(f.Version.Origin)
	}
	w.String(string(in.Collection))
	w.String(in.Entry.Key)
	w.Int(millis(in.Entry.At))
	w.Bool(in.Entry.Internal)
	w.Int(in.Entry.Seconds)
	w.String(in.ContentDigest)
	w.OpID(in.EntryVersion)
	w.String(in.Entry.Name)
	w.Int(in.Entry.Bytes)
	return w.Bytes()
}

func decodeIntent(b []byte) (*intent, error) {
	r := pack.NewReader(b, intentVersion)
	in := &intent{
		ID:     IntentID(r.Uint()),
		Kind:   connectors.WriteKind(r.Uint()),
		State:  intentState(r.Uint()),
		Record: r.Record(),
		Child:  r.Record(),
		Key:    connectors.Key(r.String()),
	}
	in.Revision, in.Mark = r.String(), r.String()
	in.CalledMillis, in.SinceMillis = r.Int(), r.Int()
	in.Attempts = r.Uint()
	in.Receipt.Key = connectors.Key(r.String())
	in.Receipt.Revision, in.Receipt.Entry = r.String(), r.String()
	in.MayExist = r.Bool()
	in.Entry.Body = r.String()
	in.Fields = map[crdt.Field]intentField{}
	for range r.Count() {
		name := crdt.Field(r.String())
		f := intentField{Before: r.Values(), Writes: r.Values()}
		f.Version.ID = r.OpID()
		f.Version.Stamp = crdt.Stamp(r.Uint())
		f.Version.Origin = r.Position()
		in.Fields[name] = f
	}
	if len(b) > 0 && b[0] > 1 { // added in version 2
		in.Collection, in.Entry.Key = connectors.Collection(r.String()), r.String()
		if at := r.Int(); at != 0 {
			in.Entry.At = time.UnixMilli(at).UTC()
		}
		in.Entry.Internal, in.Entry.Seconds = r.Bool(), r.Int()
		in.ContentDigest, in.EntryVersion = r.String(), r.OpID()
	}
	if len(b) > 0 && b[0] > 2 {
		in.Entry.Name, in.Entry.Bytes = r.String(), r.Int()
	}
	err := r.Close("intent")
	if err == nil && (in.State < stateInFlight || in.State > stateLookingUp) {
		err = fmt.Errorf("intent: %w: state %d", pack.ErrCorrupt, in.State)
	}
	return in, err
}
