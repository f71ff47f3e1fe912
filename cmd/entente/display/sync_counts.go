package display

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// DescribeCounts returns sentences that say how many records of each system a new sync covers, and why the others stay.
// An example is "Syncs 212 of the 240 work items of Fabrikam. 25 do not have the label escalate, and 3 are confidential."
func DescribeCounts(s *Sync, preview *adminv1.Proposal) (sentences []string) {
	for i, side := range s.Sides {
		previews := lists.Filter(preview.Previews, func(p *adminv1.SetupPreview) bool { return side.Has(p.System) && p.Count != nil })
		if len(previews) == 0 {
			continue
		}
		other := "The other side"
		if len(s.Sides) == 2 {
			other = s.Sides[1-i].Title
		}
		var unwanted []string
		var whole []*adminv1.RecordCount // the record types of which every record syncs
		for _, p := range previews {
			switch c := p.Count; {
			case c.Checked == 0 && (c.More || c.Total > 0):
				sentences = append(sentences, fmt.Sprintf("The %s of %s could not be counted in time.", english.PluralWord(0, c.Noun, ""), side.Title))
			case c.Total == 0:
			case c.Unwanted:
				unwanted = append(unwanted, amountOf(c))
			case c.Unmatched+c.Restricted == 0 && !c.Manual && (c.Checked == c.Total || p.Table) && len(previews) > 1:
				whole = append(whole, c)
			case p.Table && len(previews) > 1:
				sentences = append(sentences, describeCount(c, "the table "+p.RecordType+" of "+side.Title))
			default:
				sentences = append(sentences, describeCount(c, cmp.Or(c.Place, side.Title)))
			}
		}
		if len(whole) > 0 {
			sentences = append(sentences, describeWhole(whole, cmp.Or(whole[0].Place, side.Title)))
		}
		if len(unwanted) > 0 {
			sentences = append(sentences, fmt.Sprintf("%s does not take the %s of %s.", other, english.WordSeries(unwanted, "and"), side.Title))
		}
		if !slices.ContainsFunc(previews, func(p *adminv1.SetupPreview) bool { return p.Count.Total > 0 || p.Count.More }) {
			first := cmp.Or(lists.Find(previews, func(p *adminv1.SetupPreview) bool { return !p.Count.Unwanted }), previews[0]).Count
			sentences = append(sentences, fmt.Sprintf("%s has no %s yet.", cmp.Or(first.Place, side.Title), english.PluralWord(0, first.Noun, "")))
		}
	}
	return sentences
}

// amountOf returns the number of a system's records with their noun, such as "240 work items".
func amountOf(c *adminv1.RecordCount) string {
	text := humanize.Comma(int64(c.Total)) + " " + english.PluralWord(int(c.Total), c.Noun, "")
	if c.More {
		return "more than " + text
	}
	return text
}

// describeWhole describes several record types that sync completely. Tables are added up, since there may be hundreds.
func describeWhole(counts []*adminv1.RecordCount, place string) string {
	if counts[0].Noun != "row" {
		return fmt.Sprintf("Syncs %s of %s.", english.WordSeries(lists.Map(counts, amountOf), "and"), place)
	}
	sum, about := &adminv1.RecordCount{Noun: "row"}, ""
	for _, c := range counts {
		if sum.Total, sum.More = sum.Total+c.Total, sum.More || c.More; c.Checked < c.Total {
			about = "about "
		}
	}
	if sum.More {
		about = ""
	}
	return fmt.Sprintf("Syncs %s%s in %s of %s.", about, amountOf(sum), english.Plural(len(counts), "table", ""), place)
}

// describeCount describes the records of one type in a place. If only a sample was checked, the numbers are estimates.
func describeCount(c *adminv1.RecordCount, place string) string {
	of := "the " + amountOf(c) + " of " + place
	isExact := c.Checked == c.Total && !c.More
	switch {
	case c.Total == 1 && isExact && c.Unmatched+c.Restricted == 0 && !c.Manual:
		return "Syncs the only " + c.Noun + " of " + place + "."
	case c.Manual:
		return "Syncs none of " + of + " yet, because each is shared only on request."
	case c.Unmatched+c.Restricted == 0 && isExact:
		return "Syncs " + of + "."
	case c.Unmatched+c.Restricted == 0:
		return fmt.Sprintf("Syncs %s, as far as a sample of %s shows.", of, humanize.Comma(int64(c.Checked)))
	}
	// part returns the share of the checked records that n are, as a number of all records, or in percent if that is unknown.
	part := func(n uint64) string {
		share := float64(n) / float64(c.Checked)
		switch {
		case isExact:
			return humanize.Comma(int64(n))
		case c.More:
			return fmt.Sprintf("about %.0f%%", 100*share)
		}
		return "about " + humanize.Comma(int64(math.Round(share*float64(c.Total))))
	}
	isOne := func(n uint64) bool { return isExact && n == 1 }
	var reasons []string
	if c.Unmatched > 0 {
		reasons = append(reasons, part(c.Unmatched)+" "+describeUnmatched(c.Condition, isOne(c.Unmatched)))
	}
	if c.Restricted > 0 {
		reasons = append(reasons, part(c.Restricted)+map[bool]string{true: " is", false: " are"}[isOne(c.Restricted)]+" marked as confidential")
	}
	why := strings.Join(reasons, ", and ")
	return fmt.Sprintf("Syncs %s of %s. %s.", part(c.Checked-c.Unmatched-c.Restricted), of, strings.ToUpper(why[:1])+why[1:])
}

// The conditions that the setup itself writes.
var (
	labelCondition  = regexp.MustCompile(`^"([^"\\]+)" in it\.\w+$`)
	filledCondition = regexp.MustCompile(`^it\.(\w+) != null$`)
)

// describeUnmatched returns what is true of the records that do not meet a condition.
func describeUnmatched(condition string, isOne bool) string {
	text := "do not meet the sync's condition"
	if m := labelCondition.FindStringSubmatch(condition); m != nil {
		text = "do not have the label " + m[1]
	} else if m := filledCondition.FindStringSubmatch(condition); m != nil {
		text = "do not have a value in " + m[1]
	}
	if isOne {
		return "does" + strings.TrimPrefix(text, "do")
	}
	return text
}

// DescribeTrigger returns a sentence that says how staff share one of the counted records, such as "Any ticket that
// gets the label escalate is copied." It returns "" if staff need not do anything. c may be nil.
func DescribeTrigger(c *adminv1.RecordCount) string {
	if m := labelCondition.FindStringSubmatch(c.GetCondition()); m != nil {
		return fmt.Sprintf("Any %s that gets the label %s is copied.", c.Noun, m[1])
	}
	if c.GetManual() {
		return fmt.Sprintf("Any %s is copied once an internal note has %s alone on its first line.", c.Noun, strings.TrimSpace("/escalate "+c.Addressee))
	}
	return ""
}
