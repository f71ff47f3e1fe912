package verified

import (
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Outcome is the result of comparing a record or a part of it. A record has the highest outcome of its parts.
// The values are stored.
type Outcome uint8

// The outcomes. [Counts] describes them.
const (
	Unsettled Outcome = iota // the record has to be compared again
	Equal
	Intended
	UnderWay
	Unreadable
	Differing
)

// Reason explains a [Difference]. The values are stored, and are part of the admin API.
type Reason string

// Reasons with the outcome Differing.
const (
	Unsent      Reason = "unsent"      // the agent has missed a local change
	Unwritten   Reason = "unwritten"   // the agent has not applied a change of the pact, and is not about to
	Drifted     Reason = "drifted"     // the values differ, although the shadow shows them as synced
	Held        Reason = "held"        // a hold stops the change, or would
	Unsupported Reason = "unsupported" // the system cannot store the value or the entry
	KeyMissing  Reason = "key_missing" // the key of the pact's value has not arrived
	Stalled     Reason = "stalled"     // syncing the record keeps failing
	Paused      Reason = "paused"      // the system is paused
	Withheld    Reason = "withheld"    // the value came through another sync, and nobody has chosen whether it passes on
)

// Reasons with the outcome UnderWay.
const (
	Sending Reason = "sending" // a local change is on its way to the hub
	Writing Reason = "writing" // a change of the pact is on its way to the system
	Waiting Reason = "waiting" // the change follows another one
)

// Reasons with the outcome Intended. Each stands for a setting of the binding, or for an operator's decision.
const (
	Kept        Reason = "kept"         // a setting or the system keeps the local value, or the shared one maps to it
	OneWay      Reason = "one_way"      // the binding does not sync in that direction
	Edited      Reason = "edited"       // a user has edited a one-way copy; a repair writes the pact's value back
	Excluded    Reason = "excluded"     // a setting leaves the record, the entry or the target of a reference out
	OutOfScope  Reason = "out_of_scope" // the pair has ended, because one side no longer syncs the record
	DeletedKept Reason = "deleted_kept" // another site deleted the record, and the binding keeps the copy
	Accepted    Reason = "accepted"     // an operator has accepted the difference
)

// Converted is the reason with the outcome Equal: the system has the value in its own format, or as much of a text as fits.
const Converted Reason = "converted"

// Unread is the reason with the outcome Unreadable.
const Unread Reason = "unread"

// Outcome returns the outcome of a difference with the reason r.
func (r Reason) Outcome() Outcome {
	switch r {
	case Converted:
		return Equal
	case Kept, OneWay, Edited, Excluded, OutOfScope, DeletedKept, Accepted:
		return Intended
	case Sending, Writing, Waiting:
		return UnderWay
	case Unread:
		return Unreadable
	default:
		return Differing
	}
}

// Kind is what differs. "Missing" and "extra" describe the system, as compared with the pact. The values are stored,
// and are part of the admin API.
type Kind string

// The kinds of differences. An entry is a comment, worklog or file.
const (
	KindField         Kind = "field"
	KindReference     Kind = "reference"
	KindRecord        Kind = "record"
	KindMissingRecord Kind = "missing_record"
	KindExtraRecord   Kind = "extra_record"
	KindEntry         Kind = "entry"
	KindMissingEntry  Kind = "missing_entry"
	KindExtraEntry    Kind = "extra_entry"
	KindListing       Kind = "listing" // the system's records could not be listed, so extra ones are unknown
)

// Difference is one part of a record that does not match the pact. It has no values.
type Difference struct {
	Kind   Kind
	Field  crdt.Field // the pact's field or collection, or ""; for a set, the register of the element
	Entry  string     // the entry's local key, or its ID if it has none
	Reason Reason
	// Code and Message are those of a hold or of a failed read. For Kept and Drifted, Code may be a shadow.Unshared.
	Code, Message string
	// Outgoing means that the change is the system's, for Drifted and Held.
	Outgoing bool
	// InInbox means that the cause is an open hold, which has an item in the inbox.
	InInbox bool
}

// OutcomeOf returns the outcome of a record with the given differences.
func OutcomeOf(differences []Difference) Outcome {
	outcome := Equal
	for i := range differences {
		outcome = max(outcome, differences[i].Reason.Outcome())
	}
	return outcome
}

// IsInInbox reports whether a record differs, and does so only because of holds that the inbox has.
func IsInInbox(differences []Difference) bool {
	isUnexplained := func(d Difference) bool { return d.Reason.Outcome() == Differing && !d.InInbox }
	return OutcomeOf(differences) == Differing && !slices.ContainsFunc(differences, isUnexplained)
}

// Subject names a record: by its local key, or by its ID if the system does not have it. The zero Subject is the
// system itself.
type Subject struct {
	Key connectors.Key
	ID  crdt.RecordID // zero if Key is set
}

// Finding is a record in which a sweep has found a Difference.
type Finding struct {
	Outcome     Outcome
	Number      string        // connectors.Record.Number
	Record      crdt.RecordID // zero if the record is not shared
	Differences []Difference
	Omitted     uint64 // the number of further differences, which did not fit
	// Fingerprint identifies the state of both sides at the last comparison, and Reads counts the reads that the
	// periodic sweep has queued. They matter while the finding is Unsettled.
	Fingerprint string
	Reads       uint64
}

// Findings are the findings of the scan in one slot of a system.
type Findings struct{ System, Slot string }

var findings = table.Convert(table.Findings, encodeFinding, decodeFinding)

// HasNoFindings reports whether the store is known to have no finding at all, which takes no read.
func HasNoFindings(tx store.Tx) bool { return findings.IsKnownEmpty(tx) }

func (f Findings) row(s Subject) table.Row[Finding] {
	return findings.At(f.System, f.Slot, string(s.Key), table.ID(s.ID))
}

// Get returns the finding of a record. ok is false if it has none.
func (f Findings) Get(tx store.Tx, s Subject) (found Finding, ok bool, err error) {
	if findings.IsKnownEmpty(tx) {
		return found, false, nil
	}
	return f.row(s).Get(tx)
}

// Put stores the finding of a record.
func (f Findings) Put(tx store.Tx, s Subject, found Finding) error { return f.row(s).Put(tx, found) }

// Delete deletes the finding of a record.
func (f Findings) Delete(tx store.Tx, s Subject) error { return f.row(s).Delete(tx) }

// Position returns the value for Each to continue after s.
func (f Findings) Position(s Subject) []byte { return f.row(s).Key() }

// Each calls fn for each finding after the given Position, or from the start if that is empty, until fn returns
// store.ErrStop.
func (f Findings) Each(tx store.Tx, after []byte, fn func(Subject, Finding) error) error {
	rows := findings.Range(f.System, f.Slot)
	if len(after) > 0 {
		rows = rows.After(after)
	}
	return rows.Scan(tx, func(key table.Key, found Finding) error {
		return fn(Subject{connectors.Key(key.Text(2)), key.ID(3)}, found)
	})
}

func encodeFinding(f Finding) *agentv1.Finding {
	m := &agentv1.Finding{Outcome: uint32(f.Outcome), Number: f.Number, Record: f.Record[:], Omitted: f.Omitted, Fingerprint: f.Fingerprint, Reads: f.Reads}
	for _, d := range f.Differences {
		m.Differences = append(m.Differences, &agentv1.Difference{
			Kind: string(d.Kind), Field: string(d.Field), Entry: d.Entry, Reason: string(d.Reason), Code: d.Code, Message: d.Message, Outgoing: d.Outgoing,
			InInbox: d.InInbox,
		})
	}
	return m
}

func decodeFinding(dec *table.Decoder, m *agentv1.Finding) Finding {
	f := Finding{
		Outcome: Outcome(min(m.Outcome, uint32(Differing))), Number: m.Number, Record: dec.ID(m.Record), Omitted: m.Omitted, Fingerprint: m.Fingerprint, Reads: m.Reads,
	}
	for _, d := range m.Differences {
		f.Differences = append(f.Differences, Difference{
			Kind: Kind(d.Kind), Field: crdt.Field(d.Field), Entry: d.Entry, Reason: Reason(d.Reason), Code: d.Code, Message: d.Message, Outgoing: d.Outgoing,
			InInbox: d.InInbox,
		})
	}
	return f
}
