// Package shadow is the agent's memory of what its systems last showed: the
// link between a record and its local key, and per field the local values shown
// and the register version that they are an image of. It is passive: typed
// tables over one transaction.
package shadow

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Tables of this package; agent/DESIGN.md lists all of them.
const (
	tableRecord = 'r' // system, record -> Record
	tableKey    = 'l' // system, local key -> record
	tableEntry  = 'c' // system, parent, place -> Entry
	tableChild  = 'd' // system, child -> place
	tableTally  = '#' // system -> tally
)

const version = 1

// recordVersion 2 knows the binding, 3 when the record was created, 4 whether it is
// in the binding's match, 5 walks and drafts, 6 key spaces and field serials, 7 the
// number. A record is written in the lowest version from 4 on that can hold it.
const recordVersion = 7

// linkVersion 2 knows whether anything travels.
const linkVersion = 2

// Version is the register version that a field's local values are an image of.
// The zero Version is the image of nothing: the register was never shown.
type Version struct {
	ID    crdt.OpID
	Stamp crdt.Stamp
	// Origin is what an edit on this version states as its base: the version's own
	// birth, or, while that is unknown, the one that it inherited.
	Origin crdt.Position
}

// Base returns the base of an edit made on v.
func (v Version) Base() crdt.Base { return crdt.Base{Pred: v.ID, Origin: v.Origin} }

// Field is the shadow of one field.
type Field struct {
	// Observed are the local values last shown; nil means never compared.
	Observed map[string]value.Value
	Version  Version
	// WroteMillis is when our own write last made the image, on the system's
	// clock; 0 if a local edit did.
	WroteMillis int64
	// EchoWritten and EchoObserved are digests of the last unproven pair of what we
	// wrote and what came back (SEMANTICS rule 7); empty if there was none.
	EchoWritten, EchoObserved string
	Transition                *Transition // nil: the field is on no way
	Debounce                  *Debounce   // nil: no edit waits
	// Reverts counts the side effects that were undone since the record's last other write.
	Reverts uint64
}

// Transition is the way of a status through its workflow, from the first step that does not
// arrive until the field is an image of another version.
type Transition struct {
	Target  crdt.OpID     // the version that is to be shown
	Visited []value.Value // local statuses from which a step was made
	// Via is where the newest step leads; null if that is the end.
	Via value.Value
}

// Debounce is a local edit that has not stood for its settle time.
type Debounce struct {
	Digest     string // digest of the local values
	SeenMillis int64  // when they were first read, on the agent's clock
	// UpdatedMillis is the record's time at that read and BeforeMillis at the one before,
	// on the system's clock: the edit was made between them.
	BeforeMillis, UpdatedMillis int64
}

// Scope says why nothing travels between a record and its local one, which is there.
type Scope uint8

// Reasons of being away.
const (
	InScope          Scope = 0 // it is not away
	OutOfScope       Scope = 1 // it left the binding's match
	DeletedElsewhere Scope = 2 // it was deleted elsewhere, and that was dealt with here
	// Restricted means that the system restricts the record and the binding does not share such records.
	Restricted Scope = 3
)

// Record is the link of one record to one local key, with its shadow.
type Record struct {
	ID        crdt.RecordID
	Key       connectors.Key
	Number    string // Record.Number as last read; "" is unknown or the same as Key
	Revision  string // as last read
	HistoryID string // id of the newest history entry taken in
	Updated   int64  // Record.Updated as last read, Unix milliseconds
	Created   int64  // Record.Created as last read, Unix milliseconds; 0 unknown
	// Generation below the agent's own means that this store is an older copy of
	// itself, and the shadow is discarded at the next read. 0 means that it is being rebuilt.
	Generation uint64
	// Detached: the local record is deleted.
	Detached bool
	Scope    Scope
	// Matched: the binding's match let the local record in when it was last looked at.
	Matched bool
	// SplitWrites: the system refused a write of several fields without naming one, so
	// that they are written one by one.
	SplitWrites bool
	// Binding is the revision under which the fields were compared last; 0 is not
	// known.
	Binding uint32
	// KeySpace is Record.KeySpace as last accepted; "" accepts any.
	KeySpace string
	// FieldSerial is the highest of Record.FieldSerials as last read; 0 is unknown.
	FieldSerial int
	Fields      map[crdt.Field]Field
}

// Get returns the shadow of a record in one system.
func Get(tx store.Tx, system string, id crdt.RecordID) (*Record, bool, error) {
	b, ok, err := tx.Get(pack.Key(tableRecord, system, string(id[:])))
	if err != nil || !ok {
		return nil, false, err
	}
	r, err := decode(b)
	return r, err == nil, err
}

// Revision returns that of a record's shadow and reads no more of it: a listing asks this of
// every record. It is "" where there is none, or where Get has an error to tell.
func Revision(tx store.Tx, system string, id crdt.RecordID) (string, error) {
	b, _, err := tx.Get(pack.Key(tableRecord, system, string(id[:])))
	r := pack.NewReader(b, recordVersion)
	_, _ = r.Record(), r.String()
	return r.String(), err
}

// ByKey returns the record that a local key is linked to.
func ByKey(tx store.Tx, system string, key connectors.Key) (id crdt.RecordID, ok bool, err error) {
	b, ok, err := tx.Get(pack.Key(tableKey, system, string(key)))
	if err != nil || !ok {
		return id, false, err
	}
	id, _, _, err = decodeLink(b)
	return id, true, err
}

// idle reports whether nothing travels between a record and its local one.
func (r *Record) idle() bool { return r.Detached || r.Scope != InScope }

// decodeLink reads a row of tableKey; known is false where the row does not say
// whether the record is idle.
func decodeLink(b []byte) (id crdt.RecordID, idle, known bool, err error) {
	r := pack.NewReader(b, linkVersion)
	id = r.Record()
	if known = len(b) > 0 && b[0] > 1; known {
		idle = r.Bool()
	}
	return id, idle, known, r.Close("link")
}

// Put stores a record's shadow and both directions of its link.
func Put(tx store.Tx, system string, r *Record) error {
	if err := retally(tx, system, r.Key, one(r.idle())); err != nil {
		return err
	}
	w := pack.NewWriter(linkVersion)
	w.Record(r.ID)
	w.Bool(r.idle())
	if err := tx.Set(pack.Key(tableKey, system, string(r.Key)), w.Bytes()); err != nil {
		return err
	}
	return tx.Set(pack.Key(tableRecord, system, string(r.ID[:])), encode(r))
}

// Keys calls fn for each linked local key of a system behind the key after (nil:
// from the first), until fn returns store.ErrStop.
func Keys(tx store.Tx, system string, after *connectors.Key, fn func(connectors.Key) error) error {
	var from []byte
	if after != nil {
		from = append(pack.Key(tableKey, system, string(*after)), 0)
	}
	return tx.Scan(pack.Key(tableKey, system), from, func(key, _ []byte) error {
		parts, err := pack.Parts(key, 2)
		if err != nil {
			return err
		}
		return fn(connectors.Key(parts[1]))
	})
}
