package admin

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Codes of the problems that follow from a partner's summary.
const (
	CodePartnerDiffers   = "partner.differs"
	CodePartnerUnapplied = "partner.unapplied"
)

var reasonTexts = map[adminv1.UnappliedReason]string{
	adminv1.UnappliedReason_UNAPPLIED_REASON_QUEUED:         "queued at the partner",
	adminv1.UnappliedReason_UNAPPLIED_REASON_REFUSED:        "refused by the partner's system or rules",
	adminv1.UnappliedReason_UNAPPLIED_REASON_HELD:           "waiting in the partner's inbox",
	adminv1.UnappliedReason_UNAPPLIED_REASON_DECLINED:       "declined by the partner",
	adminv1.UnappliedReason_UNAPPLIED_REASON_WRITES_FAILING: "writes to the partner's system are failing",
	adminv1.UnappliedReason_UNAPPLIED_REASON_PAUSED:         "the partner has paused syncing",
	adminv1.UnappliedReason_UNAPPLIED_REASON_SYSTEM_DOWN:    "the partner cannot reach its system or log in",
	adminv1.UnappliedReason_UNAPPLIED_REASON_NOT_SET_UP:     "the partner's system is not set up, or its sync has stopped",
	adminv1.UnappliedReason_UNAPPLIED_REASON_OFFLINE:        "the partner is offline",
	adminv1.UnappliedReason_UNAPPLIED_REASON_NOT_RECEIVED:   "not received by the partner",
}

// ReasonText describes why a partner has not applied a change.
func ReasonText(r adminv1.UnappliedReason) string {
	return cmp.Or(reasonTexts[r], "for an unknown reason")
}

// CheckText describes a partner's latest check, as in "differences in 2 of 4,212 records, checked 2 hours ago".
func CheckText(s *adminv1.PartnerSummary, now time.Time) string {
	c := s.Check
	switch {
	case s.Reported == nil:
		return "not checked yet; no report has arrived"
	case c == nil:
		return "not checked yet"
	}
	checked := Count(c.Matching+c.Intended+c.UnderWay+c.Differing+c.Unreadable, "record")
	text := "no differences in " + checked
	if c.Differing > 0 {
		text = "differences in " + humanize.Comma(int64(c.Differing)) + " of " + checked
	}
	var others []string
	add := func(n uint64, outcome string) {
		if n > 0 {
			others = append(others, humanize.Comma(int64(n))+" "+outcome)
		}
	}
	add(c.UnderWay, "under way")
	add(c.Unreadable, "could not be read")
	if len(others) > 0 {
		text += " (" + strings.Join(others, ", ") + ")"
	}
	verb := "checked"
	if c.Partial {
		verb = "checked in part"
	}
	return fmt.Sprintf("%s, %s %s", text, verb, ago(c.At.AsTime(), now))
}

// UnappliedText describes the changes that a partner has not applied, as in "3 changes are not applied, the oldest
// from 5 minutes ago: held for the partner's operator". It returns "" if there are none.
func UnappliedText(s *adminv1.PartnerSummary, now time.Time) string {
	if len(s.Unapplied) == 0 {
		return ""
	}
	var total uint64
	var reasons []string
	for _, n := range s.Unapplied {
		reason := ReasonText(n.Reason)
		if len(s.Unapplied) > 1 {
			reason += fmt.Sprintf(" (%d)", n.Changes)
		}
		total, reasons = total+uint64(n.Changes), append(reasons, reason)
	}
	subject := Count(total, "change") + " of yours not applied, the oldest from"
	if s.More {
		subject = "at least " + subject
	} else if total == 1 {
		subject = "1 change of yours not applied, from"
	}
	return fmt.Sprintf("%s %s: %s", subject, ago(s.Unapplied[0].Oldest.AsTime(), now), strings.Join(reasons, ", "))
}

// ChangeText names a change within its record, such as "title", "comments (deleted)" or "(new record)".
func ChangeText(c *adminv1.UnappliedChange) string {
	switch {
	case c.Field == "" && c.Deleted:
		return "(deleted record)"
	case c.Field == "":
		return "(new record)"
	case c.Deleted:
		return c.Field + " (deleted)"
	}
	return c.Field
}

func ago(t, now time.Time) string {
	if now.Sub(t) < time.Second {
		return "just now"
	}
	return humanize.RelTime(t, now, "ago", "")
}
