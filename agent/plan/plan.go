// Package plan says what a draft of a binding would do to live data before it is in
// force: it reads the records of a system, takes each in on a copy in memory, and
// adds up. It also compares a draft with the binding in force edit by edit: those of the past
// (replay.go), and those that come (beside.go). Nothing is written to a system or said
// to a hub.
package plan

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/dryrun"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// ExamplesMax bounds the examples of one kind of effect on one field.
const ExamplesMax = 3

// Outcome is what a draft would do.
type Outcome struct {
	Count pipeline.Counts
	// Busy records have a write under way: what would become of them is not known.
	Busy uint64
	// Effects by kind, field and code, sorted.
	Effects []Effect
	// Here is what would happen in the system, There at the other sites.
	Here, There Side
	// Asked counts the writes that the system judged in a dry run of its own.
	Asked uint64
	// In counts the writes that would create records in the system, and Out those that
	// would create its records in each other system.
	In, Out model.WriteCount
	// Warnings are those of NotificationWarnings.
	Warnings []string
	// Past is the replay of the log; nil if none was asked for.
	Past *Comparison

	records map[connectors.Key][sha256.Size]byte
}

// Effect is one kind of thing that would happen to one field.
type Effect struct {
	What  journal.Kind // see core.PlannedAction; Refused: by the system, in its dry run
	Inner bool         // see core.PlannedAction
	Field crdt.Field
	Code  string // of a hold
	Count uint64
	// Examples are the first records in the order of their keys.
	Examples []Example
}

// Example is one record that an effect would happen to.
type Example struct {
	Key  connectors.Key
	From *value.Value // what stands there now, nil if that is not known
	To   *value.Value // what would stand there; nil for a hold
}

// Side adds up what would happen on one side.
type Side struct {
	Creates uint64            // records
	Fields  uint64            // of records that are there; each element of a set counts
	Moves   map[string]uint64 // of these, by field, those of enums such as a status
	Entries uint64            // of logs
	Holds   map[string]uint64 // by code
}

// add counts a deed; born says that its record is new to the pact.
func (s *Side) add(p *pact.Pact, d *dryrun.PlannedAction, born bool) {
	field, known := p.Field(d.Field)
	switch {
	case d.Internal:
	case d.Kind == journal.Shared, d.Kind == journal.Created:
		s.Creates++
	case d.Kind == journal.Held, d.Kind == journal.Refused:
		s.Holds[d.Code]++
	case known && field.Type.IsCollection():
		s.Entries++
	case known && (!born || !d.Outgoing):
		s.Fields++
		if field.Type == pact.TypeEnum {
			s.Moves[string(d.Field)]++
		}
	}
}

// Tally adds up what becomes of records.
type Tally struct {
	pact    *pact.Pact
	out     Outcome
	effects map[effectKey]*Effect
	met     map[crdt.RecordID]bool // records of the pact that local ones would turn out to be
}

type effectKey struct {
	what  journal.Kind
	field crdt.Field
	code  string
	inner bool
}

// NewTally returns an empty tally of the records of a pact.
func NewTally(p *pact.Pact) *Tally {
	side := func() Side { return Side{Moves: map[string]uint64{}, Holds: map[string]uint64{}} }
	return &Tally{
		pact: p, effects: map[effectKey]*Effect{}, met: map[crdt.RecordID]bool{},
		out: Outcome{Here: side(), There: side(), records: map[connectors.Key][sha256.Size]byte{}},
	}
}

// Add takes in, once for each key, what would become of a record under the draft, and
// what will without it: only the difference is the draft's. before has the values that
// stand in registers of the pact.
func (t *Tally) Add(key connectors.Key, draft, now *dryrun.Result, before map[crdt.Field]*value.Value) {
	if draft.Busy || now.Busy {
		t.out.Busy++
		return
	}
	if draft.Connected > 0 {
		t.met[draft.Record] = true
	}
	sum := digest(draft.Actions)
	if sum == digest(now.Actions) {
		if len(draft.Actions) == 0 || draft.Unchanged+draft.Left > 0 {
			t.out.Count.Add(draft.Counts)
		} else {
			t.out.Count.Unchanged++ // it happens anyway
		}
		return
	}
	t.out.Count.Add(draft.Counts)
	t.out.In.Add(draft.In)
	if now.Entered == 0 {
		t.out.Out.Add(draft.Out)
	}
	t.out.records[key] = sum
	for i := range draft.Actions {
		d := &draft.Actions[i]
		side, example := &t.out.Here, Example{Key: key, To: d.Value}
		if d.Outgoing {
			side = &t.out.There
		}
		if d.Kind == journal.Edited {
			example.From = before[d.Register]
		}
		side.add(t.pact, d, draft.Entered > 0)
		t.effect(d, example)
	}
}

// digest names what would happen to a record.
func digest(deeds []dryrun.PlannedAction) [sha256.Size]byte {
	var text []byte
	for i := range deeds {
		d := &deeds[i]
		text = fmt.Appendf(text, "\n%s|%s|%s|%s|", d.Kind, d.Field, d.Register, d.Code)
		if d.Value != nil {
			text = hex.AppendEncode(text, d.Value.Canonical())
		}
	}
	return sha256.Sum256(text)
}

func (t *Tally) effect(d *dryrun.PlannedAction, e Example) {
	at := effectKey{d.Kind, d.Field, d.Code, d.Internal}
	have := t.effects[at]
	if have == nil {
		have = &Effect{What: d.Kind, Field: d.Field, Code: d.Code, Inner: d.Internal}
		t.effects[at] = have
	}
	have.Count++
	have.Examples = append(have.Examples, e)
	slices.SortFunc(have.Examples, func(a, b Example) int { return cmp.Compare(a.Key, b.Key) })
	have.Examples = have.Examples[:min(len(have.Examples), ExamplesMax)]
}

// Outcome returns what was added up.
func (t *Tally) Outcome() Outcome {
	out := t.out
	for _, e := range t.effects {
		out.Effects = append(out.Effects, *e)
	}
	slices.SortFunc(out.Effects, func(a, b Effect) int {
		return cmp.Or(cmp.Compare(a.What, b.What), cmp.Compare(a.Field, b.Field), cmp.Compare(a.Code, b.Code))
	})
	return out
}

// Hash names an outcome, and what it is of. Equal hashes mean that the same would
// happen to the same records; records to which nothing would happen do not count.
func (o *Outcome) Hash(of ...string) string {
	sum := sha256.New()
	for _, part := range of {
		fmt.Fprintf(sum, "%d:%s|", len(part), part)
	}
	for _, key := range slices.Sorted(maps.Keys(o.records)) {
		digest := o.records[key]
		fmt.Fprintf(sum, "%d:%s|", len(key), key)
		sum.Write(digest[:])
	}
	return hex.EncodeToString(sum.Sum(nil)[:8])
}
