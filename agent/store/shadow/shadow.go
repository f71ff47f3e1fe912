package shadow

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Version identifies the register version that a field's local values represent. The zero Version
// means that the system never had a version of the register.
type Version struct {
	ID    crdt.OpID
	Stamp crdt.Stamp
	// Origin is the version's origin or, while that is unknown, the origin of its base.
	Origin crdt.Position
}

// Base returns the base of an edit made on v.
func (v Version) Base() crdt.Base { return crdt.Base{Pred: v.ID, Origin: v.Origin} }

// Field is the shadow of one field.
type Field struct {
	// Observed holds the local values as last read. It is "" if the field was never compared.
	Observed Values
	Version  Version
	// WroteMillis is when the agent's own write produced the observed values, on the system's
	// clock, or 0 if a local edit did.
	WroteMillis int64
	// EchoWritten and EchoObserved are digests of the last written value and of a differing
	// read-back that is not proven to be the system's normalization of it. They are empty if there
	// is no such pair.
	EchoWritten, EchoObserved string
	Transition                *Transition // nil if no transition path is in progress
	Debounce                  *Debounce   // nil if no edit is waiting
	Person                    PersonState
	// PartnerHasOwn means that the system did not know the last person that it received, so that
	// its users have not seen that person. Local edits do not reset it.
	PartnerHasOwn bool
	// Reverts counts how often the agent undid an automation's change of this field since it last
	// wrote anything else to the record.
	Reverts uint64
	// Unshared is set if Observed is a local value that the pact never had, although the field counts
	// as having Version.
	Unshared Unshared
	// Reverting is the digest of the local values over which Observed is to be written, or "".
	Reverting string
	// Derived identifies the last result of a derived field's expression, or is "".
	Derived string
	// Past has the latest values before Observed. It is kept only for rows.
	Past Past
	// Restored is the value with which a row was found after its database went back in time. It applies while that is held.
	Restored Fingerprint
}

// Unshared is the reason why a local value was not shared. It is also the code under which the value
// is listed once the agent has overwritten it.
type Unshared string

// Reasons why a local value was not shared.
const (
	UnsharedAutomation Unshared = "overwritten.automation"   // the binding does not share changes by automations
	UnsharedOneWay     Unshared = "overwritten.one_way"      // the binding does not send the field
	UnsharedDiscarded  Unshared = "overwritten.discarded"    // an operator discarded the edit
	UnsharedUnsendable Unshared = "overwritten.unsendable"   // the edit could not be sent
	UnsharedInitial    Unshared = "overwritten.initial_sync" // it lost the initial sync, here or at another site
	UnsharedOwnAccount Unshared = "overwritten.own_account"  // it may be a write that the agent has forgotten
	UnsharedStale      Unshared = "overwritten.stale"        // see connectors.Record.Stale
	UnsharedReaction   Unshared = "overwritten.reaction"     // a rule refused the shared value, or reacted to something older
	UnsharedDefault    Unshared = "overwritten.default"      // it is the field's first value in this system
	UnsharedPerson     Unshared = "overwritten.person"       // it is a person who cannot be identified
	UnsharedWith       Unshared = "overwritten.with"         // the field is written along with a mapped one
	UnsharedFollower   Unshared = "overwritten.follower"     // it is the status of a follower, or of a tracked issue
)

// IsRoutine reports whether overwriting such a value is part of ordinary syncing, and needs no review.
func (u Unshared) IsRoutine() bool {
	return u == UnsharedReaction || u == UnsharedDefault || u == UnsharedPerson || u == UnsharedWith || u == UnsharedFollower
}

// PersonState relates the local value of a person field to its version. The two may differ for good,
// because each company has people whom the other's system does not know.
type PersonState uint8

// States of a person field.
const (
	PersonShared   PersonState = iota // the local value represents the version
	PersonKept                        // it is this site's own person, or nobody, whatever the version has
	PersonFallback                    // the agent wrote the binding's fallback user in place of the version's person
)

// Transition is the progress of a status field along a path of several workflow steps. It exists
// from the first intermediate step until the field represents another version.
type Transition struct {
	Target  crdt.OpID     // the version to reach
	Visited []value.Value // local statuses from which a step was made
	// Via is the status to which the latest step leads, or null if that is the final step.
	Via value.Value
}

// Debounce is a local edit that has not yet been stable for the debounce time. It also keeps the time of any other unsent edit
// in a record without a history.
type Debounce struct {
	Digest     string // digest of the local values
	SeenMillis int64  // when they were first read, on the agent's clock
	// UpdatedMillis is the record's update time at that read, and BeforeMillis at the read before
	// it, on the system's clock. The edit was made between them.
	BeforeMillis, UpdatedMillis int64
}

// Record is the link between a shared record and a local key, with its shadow.
type Record struct {
	ID        crdt.RecordID
	Key       connectors.Key
	Number    string // connectors.Record.Number as last read; "" if unknown or the same as Key
	Revision  string // as last read
	HistoryID string // ID of the newest history entry processed
	Updated   int64  // connectors.Record.Updated as last read, in Unix milliseconds
	Created   int64  // connectors.Record.Created as last read, in Unix milliseconds; 0 if unknown
	// Generation is lower than the agent's generation if the store was restored from a backup; the
	// shadow is then discarded at the next read. It is 0 while the shadow is being rebuilt.
	Generation uint64
	state      State
	// Exempt means that the record syncs without matching the binding, because the agent created it or an
	// operator linked it. The exemption ends when the record first matches, so that users can unshare it.
	Exempt bool
	// SplitWrites means that the system rejected a write of several fields without naming the
	// cause, so fields are written one at a time.
	SplitWrites bool
	// Partial means that the last read lacked a field that was synced before, so Fields may be older
	// than Revision.
	Partial bool
	// Binding is the binding revision with which the fields were last compared, or 0 if unknown.
	Binding uint32
	// Rules holds the digests of that revision's rules, or is "" if they are unknown.
	Rules string
	// KeySpace is connectors.Record.KeySpace as last accepted; "" accepts any. A change means that
	// the system may have reused Key.
	KeySpace string
	// FieldSerial is the highest of connectors.Record.FieldSerials as last read, or 0 if unknown. A
	// field with a higher serial was added to the system since.
	FieldSerial int
	// Existence has one entry without a value, for the last insert or delete of a row. It is "" if that is unknown.
	Existence Past
	// Accounts has each account under which the agent has read comments or files of its own in this record, by the account's ID. The
	// value is when the record had last changed at the latest such read, in Unix milliseconds. Replace the map instead of changing it.
	Accounts SortedMap[string, int64]
	// Follows is set for a follower. Its ID then is a placeholder, which has no register but the link.
	Follows Followed
	Fields  SortedMap[crdt.Field, Field]
}

// noField stands for a field that a shadow lacks.
var noField Field

// Field is Fields.Get without the copy. The result must not be modified, and is valid until r changes.
func (r *Record) Field(name crdt.Field) *Field {
	if i := r.Fields.index(name); i >= 0 {
		return &r.Fields.entries[i].value
	}
	return &noField
}

// Size estimates the bytes of r when it is stored by itself.
func (r *Record) Size() (n int) {
	const fieldOverheadBytes = 64
	for i := range r.Fields.entries {
		n += fieldOverheadBytes + len(r.Fields.entries[i].key) + len(r.Fields.entries[i].value.Observed)
	}
	return n
}

// ByKey returns the record that a local key is linked to.
func ByKey(tx store.Tx, system string, key connectors.Key) (id crdt.RecordID, ok bool, err error) {
	l, ok, err := links.At(system, string(key)).Get(tx)
	return l.record, ok, err
}

// PreloadLinks speeds up [ByKey] for the keys of a bulk change, which are often consecutive.
func PreloadLinks(tx store.Tx, system string, keys []string) error {
	return links.Range(system).Preload(tx, keys)
}

// LinkedRecords returns the records that any of the local keys are linked to.
func LinkedRecords(tx store.Tx, system string, keys []connectors.Key) ([]crdt.RecordID, error) {
	ids := make([]crdt.RecordID, 0, len(keys))
	for _, key := range keys {
		id, linked, err := ByKey(tx, system, key)
		if err != nil {
			return nil, err
		}
		if linked {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// Index is the part of a Record from which its link and its entry in the index of numbers follow.
type Index struct {
	key      connectors.Key
	number   string
	inactive bool
}

// Index returns the current Index of r.
func (r *Record) Index() Index { return Index{r.Key, r.Number, r.state != Synced} }

// PutIndex links the record's key and indexes its number.
func PutIndex(tx store.Tx, system string, r *Record) error {
	if err := setLink(tx, system, r.Key, &link{record: r.ID, inactive: r.state != Synced}); err != nil {
		return err
	}
	return indexNumber(tx, system, r)
}

// ActiveKeys is like Keys, but leaves out the records that are deleted locally or out of scope.
func ActiveKeys(tx store.Tx, system string, after connectors.Key, fn func(connectors.Key) error) error {
	return links.Range(system).After(links.At(system, string(after)).Key()).Scan(tx, func(key table.Key, l link) error {
		if l.inactive {
			return nil
		}
		return fn(connectors.Key(key.Text(1)))
	})
}

// Keys calls fn for each linked local key of a system that follows after (nil for all keys), until
// fn returns store.ErrStop.
func Keys(tx store.Tx, system string, after *connectors.Key, fn func(connectors.Key) error) error {
	rows := links.Range(system)
	if after != nil {
		rows = rows.After(links.At(system, string(*after)).Key())
	}
	return rows.Keys(tx, func(key table.Key) error { return fn(connectors.Key(key.Text(1))) })
}
