package reports

import (
	"math"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file defines the summary that an agent sends inside its attestation, and the summary's encoding.

// MaxChanges limits Summary.Changes.
const MaxChanges = 200

const (
	// maxCount limits the counts of a Check, so that their sum does not overflow.
	maxCount = 1 << 48
	// A summary is padded to a multiple of about summaryPadBytes, so that the hub cannot tell a few changes from no changes by
	// the size.
	summaryPadBytes = 1024
	// maxClockLead is how far an attestation may be dated ahead of this agent's clock. An attestation with a later date would
	// look fresh for too long, and no honest attestation could replace it.
	maxClockLead = time.Hour
)

// Summary is an agent's statement about its systems in one pact. It has no values, local keys or
// messages, and it is encrypted inside the attestation. See docs/develop/formats.md.
type Summary struct {
	Check Check
	// Obstacle is why one of the systems applies no changes now, or zero.
	Obstacle Reason
	// Changes lists received changes that are not applied.
	Changes []Change
	// More is true if there may be further changes that Changes does not list.
	More bool
}

// Check is the result of the latest comparison of an agent's systems with the pact.
type Check struct {
	AtMillis                        int64 // 0 if there has been no comparison
	Matching, Differing, Unreadable int64 // numbers of records
	// Intended counts the records that differ on purpose, and UnderWay counts the records whose changes are still being synced.
	Intended, UnderWay int64
	// Partial is true if the comparison left out records or systems.
	Partial bool
}

// Change is a received change that a system has not applied.
type Change struct {
	Type   crdt.Type
	Record crdt.RecordID
	// Field is the pact's field or collection. It is "" for the create or delete of the record.
	Field crdt.Field
	Entry crdt.RecordID // zero unless Field is a collection
	Stamp crdt.Stamp    // the stamp of the change's op

	Reason      Reason
	SinceMillis int64
}

// Reason is why a change is not applied. It is coarse on purpose.
type Reason uint8

// The reasons from ReasonWritesFailing on can also be a Summary.Obstacle. If there are several obstacles, the greatest is reported.
const (
	ReasonQueued   Reason = iota + 1 // the change waits for its turn
	ReasonRefused                    // the system or the binding does not accept the change
	ReasonHeld                       // the change waits for an operator
	ReasonDeclined                   // an operator or the binding has decided to go without the change
	ReasonWritesFailing
	ReasonSystemDown // the agent cannot reach the system or log in
	ReasonPaused
	ReasonNotSetUp // the system does not run
)

func (s *Summary) encode() value.Value {
	changes := make([]value.Value, len(s.Changes))
	for i, c := range s.Changes {
		changes[i] = value.List(value.Text(string(c.Type)), value.Bytes(c.Record[:]), value.Text(string(c.Field)), value.Bytes(c.Entry[:]),
			value.Int(int64(c.Stamp)), value.Int(int64(c.Reason)), value.Int(c.SinceMillis))
	}
	parts := map[string]value.Value{
		"checked": value.Int(s.Check.AtMillis), "partial": value.Bool(s.Check.Partial),
		"matching": value.Int(s.Check.Matching), "differing": value.Int(s.Check.Differing), "unreadable": value.Int(s.Check.Unreadable),
		"intended": value.Int(s.Check.Intended), "under_way": value.Int(s.Check.UnderWay),
		"obstacle": value.Int(int64(s.Obstacle)), "changes": value.List(changes...), "more": value.Bool(s.More),
	}
	parts["padding"] = value.Bytes(make([]byte, summaryPadBytes-value.Map(parts).Size()%summaryPadBytes))
	return value.Map(parts)
}

// Equal reports whether two summaries have the same content.
func (s *Summary) Equal(other *Summary) bool { return s.encode().Equal(other.encode()) }

// decoder checks the parts of an untrusted value. invalid is true once any part has had the wrong kind, size or range.
type decoder struct{ invalid bool }

func (d *decoder) of(v value.Value, kind value.Kind) value.Value {
	d.invalid = d.invalid || v.Kind() != kind
	return v
}

func (d *decoder) number(v value.Value, least, most int64) int64 {
	n := d.of(v, value.KindInt).AsInt()
	d.invalid = d.invalid || n < least || n > most
	return n
}

func (d *decoder) id(v value.Value) (id crdt.RecordID) {
	b := d.of(v, value.KindBytes).AsBytes()
	d.invalid = d.invalid || len(b) != len(id)
	copy(id[:], b)
	return id
}

// decodeSummary decodes the result of encode, and reports whether v is a valid summary. It ignores unknown keys.
func decodeSummary(v value.Value) (Summary, bool) {
	var d decoder
	get := func(key string) value.Value {
		part, _ := v.Get(key)
		return part
	}
	count := func(key string) int64 { return d.number(get(key), 0, maxCount) }
	s := Summary{
		Check: Check{
			AtMillis: d.number(get("checked"), 0, math.MaxInt64), Partial: d.of(get("partial"), value.KindBool).AsBool(),
			Matching: count("matching"), Differing: count("differing"),
			Unreadable: count("unreadable"), Intended: count("intended"), UnderWay: count("under_way"),
		},
		Obstacle: Reason(d.number(get("obstacle"), 0, int64(ReasonNotSetUp))), More: d.of(get("more"), value.KindBool).AsBool(),
	}
	changes := d.of(get("changes"), value.KindList)
	if d.invalid || changes.Len() > MaxChanges || s.Obstacle != 0 && s.Obstacle < ReasonWritesFailing {
		return Summary{}, false
	}
	for i := range changes.Len() {
		const parts = 7
		c := d.of(changes.At(i), value.KindList)
		if d.invalid || c.Len() < parts {
			return Summary{}, false
		}
		s.Changes = append(s.Changes, Change{
			Type: crdt.Type(d.of(c.At(0), value.KindText).AsText()), Record: d.id(c.At(1)),
			Field: crdt.Field(d.of(c.At(2), value.KindText).AsText()), Entry: d.id(c.At(3)), Stamp: crdt.Stamp(d.of(c.At(4), value.KindInt).AsInt()),
			Reason: Reason(d.number(c.At(5), int64(ReasonQueued), int64(ReasonNotSetUp))), SinceMillis: d.number(c.At(6), 0, math.MaxInt64),
		})
	}
	return s, !d.invalid
}
