package inboxtext

import (
	"strings"

	"github.com/dustin/go-humanize/english"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Ending says who has ended a sync, when and why, as in "globex ended this sync on 10 January. Reason: “The contract is over”".
// site is the reader's own. It returns "This sync has ended." if step is nil.
func Ending(step *adminv1.PartnerStep, site string) string {
	if step == nil {
		return "This sync has ended."
	}
	who := step.Site
	if who == site {
		who = "You"
	}
	return strings.TrimSpace(who + " ended this sync" + onDay(step) + ". " + quoteReason(step))
}

// onDay returns the end of a sentence about a step, such as " on 10 January", or "". The day is that in UTC, so that
// all members name the same.
func onDay(step *adminv1.PartnerStep) string {
	if step.GetAt() == nil {
		return ""
	}
	return " on " + step.At.AsTime().Format("2 January")
}

// quoteReason returns a sentence with the reason for a step, or "" if none was given.
func quoteReason(step *adminv1.PartnerStep) string {
	reason := Excerpt(step.GetReason(), maxWaiting)
	if reason == "" {
		return ""
	}
	return "Reason: “" + reason + "”"
}

// describeProposal names what this site has proposed, as in "the field Due date".
func describeProposal(step *adminv1.PartnerStep) string {
	const maxNamed = 3
	fields := lists.Map(step.GetFields(), func(name string) string { return Capitalize(strings.ReplaceAll(name, "_", " ")) })
	if len(fields) == 0 || len(fields) > maxNamed {
		return "your change"
	}
	return "the " + english.PluralWord(len(fields), "field", "") + " " + english.WordSeries(fields, "and")
}
