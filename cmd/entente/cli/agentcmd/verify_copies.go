package agentcmd

import (
	"cmp"
	"context"
	"slices"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// mergeCopies returns the verifications with one in place of those whose tables have the same rows, so that the
// summary counts each row once.
func mergeCopies(ctx context.Context, all scans) (merged []*adminv1.Scan, _ error) {
	groups := map[[2]string]scans{}
	for i, v := range all.items {
		if v.CopyOf == "" || v.State != adminv1.Scan_STATE_DONE || v.Sample > 0 { // each table has its own sample
			merged = append(merged, v)
			continue
		}
		key := [2]string{v.Pact, v.CopyOf}
		groups[key] = scans{items: append(groups[key].items, v), agents: append(groups[key].agents, all.agents[i])}
	}
	for _, group := range groups {
		v, err := countRows(ctx, group)
		if err != nil {
			return nil, err
		}
		merged = append(merged, v)
	}
	return merged, nil
}

// countRows counts each row of a group of tables under the worst outcome that it has in one of them.
func countRows(ctx context.Context, group scans) (*adminv1.Scan, error) {
	if len(group.items) == 1 {
		return group.items[0], nil
	}
	sum := &adminv1.Scan{State: adminv1.Scan_STATE_DONE, Since: group.items[0].Since}
	outcomes := []string{"intended", "under_way", "unreadable", outcomeDiffering}
	counts := []*uint32{&sum.Intended, &sum.UnderWay, &sum.Unreadable, &sum.Differing}
	worst := map[string]int{} // an index of outcomes, by row
	var shared, local uint32  // the rows that are records of the pact, and those that only one table has
	for i, v := range group.items {
		own := map[string]bool{}
		err := eachDifference(ctx, scans{items: group.items[i : i+1], agents: group.agents[i : i+1]}, true, func(row differenceRow) error {
			rank, id := slices.Index(outcomes, row.Outcome), cmp.Or(row.Record, row.Site+" "+row.System+" "+row.Key)
			if rank < 0 {
				return nil
			}
			if worst[id] = max(worst[id], rank); row.Record == "" {
				own[id] = true
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		checked := v.Equal + v.Intended + v.UnderWay + v.Unreadable + v.Differing
		shared, local = max(shared, checked-min(checked, uint32(len(own)))), local+uint32(len(own))
		sum.Uncompared = append(sum.Uncompared, v.Uncompared...)
	}
	for _, rank := range worst {
		*counts[rank]++
	}
	sum.Equal = shared + local - min(shared+local, sum.Intended+sum.UnderWay+sum.Unreadable+sum.Differing)
	return sum, nil
}
