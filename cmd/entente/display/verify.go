package display

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// Verification is the verification of one system, with the agent that has its findings.
type Verification struct {
	*adminv1.Scan
	Agent *admin.API
}

// EachRecord calls fn with each record that differs. intended includes the intended differences.
func (v Verification) EachRecord(ctx context.Context, intended bool, fn func(*adminv1.DifferingRecord) error) error {
	if v.State == adminv1.Scan_STATE_SKIPPED {
		return nil
	}
	req := &adminv1.ListDifferingRecordsRequest{PageSize: adminrpc.MaxPageSize, System: v.System, Started: v.Started, Intended: intended}
	for more := true; more; more = req.PageToken != "" {
		resp, err := v.Agent.ListDifferingRecords(ctx, req)
		if err != nil {
			return err
		}
		for _, record := range resp.Records {
			if err := fn(record); err != nil {
				return err
			}
		}
		req.PageToken = resp.NextPageToken
	}
	return nil
}

// ReasonEdited is the reason for a value that a user has changed in a one-way copy.
const ReasonEdited = "edited"

// Pairs counts the shared records that verifications have compared. Each is counted once, however many systems have it.
type Pairs struct {
	// InSync counts the pairs that are what the rules produce, by their noun, such as "ticket".
	InSync map[string]int
	// These count the other pairs, by their worst difference in any system.
	Differing, Missing, Unreadable, Waiting int
	// Ended counts the pairs that no longer sync, and LeftOut the shared records that the rules do not copy.
	Ended, LeftOut int
	// Edited counts those of InSync that are one-way copies with a user's edit.
	Edited int
	// selection describes a part of the records, such as "sampled ". It is empty for all records.
	selection string
}

// pairState is the state of a pair. A pair has the highest of the states that its differences have.
type pairState int

const (
	pairInSync pairState = iota
	pairEdited
	pairLeftOut
	pairEnded
	pairWaiting
	pairUnreadable
	pairDiffering
	pairMissing
)

func stateOf(d *adminv1.RecordDifference) pairState {
	wholeRecord := strings.HasSuffix(d.Kind, "record")
	switch d.Outcome {
	case adminv1.RecordDifference_OUTCOME_DIFFERING:
		if d.Kind == "missing_record" || d.Kind == "extra_record" { // either way, one side lacks it
			return pairMissing
		}
		return pairDiffering
	case adminv1.RecordDifference_OUTCOME_UNREADABLE:
		return pairUnreadable
	case adminv1.RecordDifference_OUTCOME_UNDER_WAY:
		return pairWaiting
	}
	switch {
	case wholeRecord && (d.Reason == "excluded" || d.Reason == "one_way"):
		return pairLeftOut
	case wholeRecord:
		return pairEnded
	case d.Reason == ReasonEdited:
		return pairEdited
	}
	return pairInSync
}

// CountPairs counts the pairs of the verifications that are done. It reads all their findings.
func CountPairs(ctx context.Context, all []Verification) (*Pairs, error) {
	p, groups := &Pairs{InSync: map[string]int{}}, map[string][]Verification{}
	for _, v := range all {
		if v.State != adminv1.Scan_STATE_DONE {
			continue
		}
		if v.Sample > 0 {
			p.selection = "sampled "
		} else if v.Since != nil {
			p.selection = "recently changed "
		}
		key := v.Pact + " " + v.RecordType
		groups[key] = append(groups[key], v)
	}
	for _, key := range lists.SortedKeys(groups) {
		if err := p.add(ctx, groups[key]); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// add counts the pairs of systems that sync one record type of one pact. Every side has compared the same shared records,
// so those are counted at the side that has the most. The records that only one side has are added to them.
func (p *Pairs) add(ctx context.Context, group []Verification) error {
	states, shared, unmatched := map[string]pairState{}, map[string]int{}, map[string]bool{}
	for _, v := range group {
		side := v.Site + " " + cmp.Or(v.Side, v.System)
		unequal := v.Intended + v.UnderWay + v.Unreadable + v.Differing
		if shared[side] += int(v.Equal + unequal); unequal == 0 {
			continue
		}
		err := v.EachRecord(ctx, true, func(record *adminv1.DifferingRecord) error {
			id := cmp.Or(record.Record, v.Site+" "+v.System+" "+record.Key)
			for _, d := range record.Differences {
				states[id] = max(states[id], stateOf(d))
			}
			if slices.ContainsFunc(record.Differences, func(d *adminv1.RecordDifference) bool { return record.Record == "" || d.Kind == "extra_record" }) {
				shared[side], unmatched[id] = shared[side]-1, true
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	inSync := slices.Max(slices.Collect(maps.Values(shared))) + len(unmatched)
	counts := map[pairState]*int{
		pairEdited: &p.Edited, pairLeftOut: &p.LeftOut, pairEnded: &p.Ended, pairWaiting: &p.Waiting,
		pairUnreadable: &p.Unreadable, pairDiffering: &p.Differing, pairMissing: &p.Missing,
	}
	for _, state := range states {
		if state != pairInSync {
			*counts[state]++
		}
		if state > pairEdited {
			inSync--
		}
	}
	p.InSync[cmp.Or(group[0].Noun, "record")] += max(inSync, 0) // each system has a sample of its own
	return nil
}

// String returns the result in sentences, such as "212 tickets in sync." or "210 tickets in sync, 1 differs, 1 is
// waiting. 3 more are no longer synced."
func (p *Pairs) String() string {
	text := strings.Join(slices.Concat(
		[]string{p.describeInSync()},
		clause(p.Differing, "differs", "differ"),
		clause(p.Missing, "is missing on one side", "are missing on one side"),
		clause(p.Waiting, "is waiting", "are waiting"),
		clause(p.Unreadable, "could not be read", "could not be read"),
	), ", ") + "."
	others := slices.Concat(
		clause(p.Ended, "more is no longer synced", "more are no longer synced"),
		clause(p.LeftOut, "more is left out by the rules", "more are left out by the rules"),
	)
	if len(others) > 0 {
		text += " " + strings.Join(others, ", and ") + "."
	}
	for _, edited := range clause(p.Edited, "one-way copy has edits of its own", "one-way copies have edits of their own") {
		text += " " + edited + "."
	}
	return text
}

// describeInSync leaves out the kinds of records of which none is in sync, unless that is true of all.
func (p *Pairs) describeInSync() string {
	nouns := lists.SortedKeys(p.InSync)
	if some := lists.Filter(nouns, func(noun string) bool { return p.InSync[noun] > 0 }); len(some) > 0 {
		nouns = some
	} else if len(nouns) != 1 {
		nouns = []string{"record"}
	}
	var parts []string
	for _, noun := range nouns {
		parts = append(parts, humanize.Comma(int64(p.InSync[noun]))+" "+p.selection+english.PluralWord(p.InSync[noun], noun, ""))
	}
	return english.WordSeries(parts, "and") + " in sync"
}

// clause returns n followed by the predicate that fits it, or nothing if n is 0.
func clause(n int, singular, plural string) []string {
	if n == 0 {
		return nil
	}
	return []string{humanize.Comma(int64(n)) + " " + english.PluralWord(n, singular, plural)}
}

// Caveats counts what the agent's list of problems adds to a verification: reasons why equal records may still be wrong.
type Caveats struct {
	// Conflicts counts the open conflicts that wait for a decision of this site. TableConflicts counts those between tables, where the
	// replaced write may have been part of a sum.
	Conflicts, TableConflicts uint32
	// PartialTables counts the tables that may have hidden rows.
	PartialTables uint32
}

// Add adds the caveats of a pact.
func (c *Caveats) Add(status *adminv1.AgentStatus, pact string) {
	for _, p := range status.Problems {
		switch {
		case p.Severity < problem.Warning, !slices.Contains(p.Pacts, pact):
		case p.Code == admin.CodeConflictsOpen:
			c.Conflicts += p.Count
			if systems := lists.FilterBy(status.Systems, (*adminv1.SystemStatus).GetPact, pact); !lists.ContainsBy(systems, (*adminv1.SystemStatus).GetTable, false) {
				c.TableConflicts += p.Count
			}
		case p.Code == admin.CodeRowsHidden:
			c.PartialTables++
		}
	}
}

// String returns the sentences that follow the result of a verification, or "" if there are no caveats.
func (c Caveats) String() string {
	var sentences []string
	if c.TableConflicts > 0 {
		sentences = append(sentences, "But a write was replaced in "+admin.Count(c.TableConflicts, "open conflict")+", so equal values may still be wrong.")
	}
	if c.PartialTables > 0 {
		sentences = append(sentences, "Row security may hide rows of "+admin.Count(c.PartialTables, "table")+", and hidden rows were not compared.")
	}
	return strings.Join(sentences, " ")
}
