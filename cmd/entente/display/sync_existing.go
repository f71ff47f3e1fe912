package display

import (
	"fmt"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// DescribeExisting says what the start of a sync would do with the records that its systems have. It is "" without a plan.
// An example is "2 records are on both sides, and are matched. Stripe gets 3 new records. Nothing is overwritten."
func DescribeExisting(s *Sync, plan *adminv1.ExistingPlan) string {
	if plan == nil {
		return ""
	}
	var sentences []string
	add := func(n uint32, one, many string) {
		if n > 0 {
			sentences = append(sentences, humanize.Comma(int64(n))+" "+english.PluralWord(int(n), one, many))
		}
	}
	if plan.Sampled > 0 {
		sentences = append(sentences, fmt.Sprintf("Entente has compared only a sample of %s, so these numbers may be higher.", admin.Count(plan.Sampled, "record")))
	}
	add(plan.Matched, "record is on both sides, and is matched.", "records are on both sides, and are matched.")
	add(plan.Differing, "of them has different values, which wait in the inbox for your choice.", "of them have different values, which wait in the inbox for your choice.")
	for _, side := range s.Sides {
		var created uint32
		for system, n := range plan.Created {
			if side.Has(system) {
				created += n
			}
		}
		if created > 0 {
			sentences = append(sentences, side.Title+" gets "+admin.Count(created, "new record")+".")
		}
	}
	add(plan.LeftOut, "record stays out of the sync.", "records stay out of the sync.")
	add(plan.Overwritten, "value is overwritten.", "values are overwritten.")
	switch {
	case plan.Overwritten > 0:
	case plan.Sampled > 0:
		sentences = append(sentences, "Nothing in the sample is overwritten.")
	default:
		sentences = append(sentences, "Nothing is overwritten.")
	}
	return strings.Join(sentences, " ")
}

// OverwriteHeader names the cells of OverwriteRows.
func OverwriteHeader() []string {
	return []string{"System", "Record", "Field", "Now", "After the start"}
}

// OverwriteRows returns a row for each value that the start of a sync would overwrite.
func OverwriteRows(s *Sync, plan *adminv1.ExistingPlan) [][]string {
	return lists.Map(plan.GetOverwrites(), func(o *adminv1.ExistingPlan_Overwrite) []string {
		return []string{s.Names.Side(o.System).Title, o.Record, o.Field, o.OldValue, o.NewValue}
	})
}
