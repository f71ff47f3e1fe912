package display

import (
	"cmp"
	"context"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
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

// MergeCopies returns the verifications with one in place of those whose tables have the same rows, so that a
// summary counts each row once. It reads all findings of those tables.
func MergeCopies(ctx context.Context, all []Verification) (merged []*adminv1.Scan, _ error) {
	groups := map[string][]Verification{}
	for _, v := range all {
		if v.CopyOf == "" || v.State != adminv1.Scan_STATE_DONE || v.Sample > 0 { // each table has its own sample
			merged = append(merged, v.Scan)
			continue
		}
		key := v.Pact + " " + v.CopyOf
		groups[key] = append(groups[key], v)
	}
	for _, key := range lists.SortedKeys(groups) {
		v, err := countRows(ctx, groups[key])
		if err != nil {
			return nil, err
		}
		merged = append(merged, v)
	}
	return merged, nil
}

// countRows counts each row of a group of tables under the worst outcome that it has in one of them.
func countRows(ctx context.Context, group []Verification) (*adminv1.Scan, error) {
	if len(group) == 1 {
		return group[0].Scan, nil
	}
	sum := &adminv1.Scan{State: adminv1.Scan_STATE_DONE, Since: group[0].Since, Finished: group[0].Finished}
	counts := map[adminv1.RecordDifference_Outcome]*uint32{ // among these, a worse outcome has a higher number
		adminv1.RecordDifference_OUTCOME_INTENDED:   &sum.Intended,
		adminv1.RecordDifference_OUTCOME_UNDER_WAY:  &sum.UnderWay,
		adminv1.RecordDifference_OUTCOME_UNREADABLE: &sum.Unreadable,
		adminv1.RecordDifference_OUTCOME_DIFFERING:  &sum.Differing,
	}
	worst := map[string]adminv1.RecordDifference_Outcome{} // by row
	var shared, local uint32                               // the rows that are records of the pact, and those that only one table has
	for _, v := range group {
		own := map[string]bool{}
		err := v.EachRecord(ctx, true, func(row *adminv1.DifferingRecord) error {
			id := cmp.Or(row.Record, v.Site+" "+v.System+" "+row.Key)
			for _, d := range row.Differences {
				if counts[d.Outcome] == nil {
					continue
				}
				if worst[id] = max(worst[id], d.Outcome); row.Record == "" {
					own[id] = true
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		checked := v.Equal + v.Intended + v.UnderWay + v.Unreadable + v.Differing
		shared, local = max(shared, checked-min(checked, uint32(len(own)))), local+uint32(len(own))
		sum.Uncompared = append(sum.Uncompared, v.Uncompared...)
		if v.Finished.AsTime().Before(sum.Finished.AsTime()) {
			sum.Finished = v.Finished
		}
	}
	for _, outcome := range worst {
		*counts[outcome]++
	}
	sum.Equal = shared + local - min(shared+local, sum.Intended+sum.UnderWay+sum.Unreadable+sum.Differing)
	return sum, nil
}
