package service

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// maxExamples limits the examples of one effect or difference.
const maxExamples = 3

// PlanCounts converts the core's record counts.
func PlanCounts(c pipeline.Counts) *adminv1.RecordCounts {
	return &adminv1.RecordCounts{
		Shared: uint32(c.Shared), Linked: uint32(c.Linked), Changed: uint32(c.Changed), Held: uint32(c.Held),
		Unchanged: uint32(c.Unchanged), Skipped: uint32(c.Skipped), Failed: uint32(c.Failed),
	}
}

// tally sums the previews of records.
type tally struct {
	pact    *pact.Pact
	outcome *adminv1.PlanOutcome
	counts  pipeline.Counts
	// in counts the writes that would create records in the system, and out those that
	// would create its records in each other system.
	in, out intents.WriteCount
	digests map[connectors.Key][sha256.Size]byte // of the records that the candidate affects
	matched map[crdt.RecordID]bool               // shared records that local records would be linked to
}

func newTally(p *pact.Pact) *tally {
	totals := func() *adminv1.PlanTotals {
		return &adminv1.PlanTotals{Transitions: map[string]uint32{}, Holds: map[string]uint32{}}
	}
	return &tally{
		pact: p, outcome: &adminv1.PlanOutcome{Incoming: totals(), Outgoing: totals()},
		digests: map[connectors.Key][sha256.Size]byte{}, matched: map[crdt.RecordID]bool{},
	}
}

// add counts one record, given its previews under both bindings. Actions count only if
// the previews differ. current has the values of the registers that would be edited.
func (t *tally) add(key connectors.Key, number string, candidate, active *scan.PreviewResult, current map[crdt.Field]*adminv1.FieldValue) {
	if candidate.Busy || active.Busy {
		t.outcome.Busy++
		return
	}
	if candidate.Linked > 0 {
		t.matched[candidate.Record] = true
	}
	sum := digest(candidate.Actions)
	if sum == digest(active.Actions) {
		if len(candidate.Actions) == 0 || candidate.Unchanged+candidate.Skipped > 0 {
			t.counts.Add(candidate.Counts)
		} else {
			t.counts.Unchanged++ // the actions happen under either binding
		}
		return
	}
	t.counts.Add(candidate.Counts)
	t.in.Add(candidate.In)
	if active.Shared == 0 {
		t.out.Add(candidate.Out)
	}
	t.digests[key] = sum
	for i := range candidate.Actions {
		action := &candidate.Actions[i]
		if action.Internal {
			continue
		}
		example := &adminv1.PlanExample{Key: string(key), Number: number}
		if action.Value != nil {
			example.To = Value(*action.Value)
		}
		if action.Kind == journal.Edited {
			example.From = current[action.Register]
		}
		t.addToTotals(action, candidate.Shared > 0)
		t.addEffect(action, example)
	}
}

func (t *tally) addToTotals(action *scan.PlannedAction, newlyShared bool) {
	totals := t.outcome.Incoming
	if action.Outgoing {
		totals = t.outcome.Outgoing
	}
	switch field, known := t.pact.Field(action.Field); {
	case action.Kind == journal.Shared, action.Kind == journal.Created:
		totals.Creates++
	case action.Kind == journal.Held, action.Kind == journal.Refused:
		totals.Holds[action.Code]++
	case known && field.Type.IsCollection():
		totals.Entries++
	case known && (!newlyShared || !action.Outgoing):
		totals.Fields++
		if field.Type == pact.TypeEnum {
			totals.Transitions[string(action.Field)]++
		}
	}
}

func (t *tally) addEffect(action *scan.PlannedAction, example *adminv1.PlanExample) {
	effect := &adminv1.PlanEffect{Action: &adminv1.PlanAction{Kind: string(action.Kind), Code: action.Code}, Field: string(action.Field)}
	i, found := slices.BinarySearchFunc(t.outcome.Effects, effect, func(a, b *adminv1.PlanEffect) int {
		return cmp.Or(cmp.Compare(a.Action.Kind, b.Action.Kind), cmp.Compare(a.Field, b.Field), cmp.Compare(a.Action.Code, b.Action.Code))
	})
	if !found {
		t.outcome.Effects = slices.Insert(t.outcome.Effects, i, effect)
	}
	e := t.outcome.Effects[i]
	e.Count++
	e.Examples = append(e.Examples, example)
	slices.SortStableFunc(e.Examples, func(a, b *adminv1.PlanExample) int { return cmp.Compare(a.Key, b.Key) })
	e.Examples = e.Examples[:min(len(e.Examples), maxExamples)]
}

// digest identifies the actions on one record.
func digest(actions []scan.PlannedAction) [sha256.Size]byte {
	var text []byte
	for i := range actions {
		a := &actions[i]
		text = fmt.Appendf(text, "\n%s|%s|%s|%s|", a.Kind, a.Field, a.Register, a.Code)
		if a.Value != nil {
			text = hex.AppendEncode(text, a.Value.Canonical())
		}
	}
	return sha256.Sum256(text)
}

// hash identifies the outcome. Equal hashes mean the same actions on the same records;
// records without actions do not count.
func (t *tally) hash(salt []string) string {
	sum := sha256.New()
	for _, part := range salt {
		fmt.Fprintf(sum, "%d:%s|", len(part), part)
	}
	for _, key := range slices.Sorted(maps.Keys(t.digests)) {
		fmt.Fprintf(sum, "%d:%s|%x", len(key), key, t.digests[key])
	}
	return hex.EncodeToString(sum.Sum(nil)[:8])
}
