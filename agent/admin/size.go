package admin

import (
	"fmt"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/entente-sync/entente/crdt/quota"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// SectionStorage is the section of the settings that has the storage limit of the agent's own hub.
const SectionStorage = "storage"

// DescribeLimit returns the setting and the value of the limit with a code of package quota, as in
// "the hub's limits.site_stored_bytes of 1048576 (1.0 MB)". value is 0 if it is unknown.
func DescribeLimit(code string, value int64) string {
	text := "the sync's " + quota.Setting(code)
	switch code {
	case quota.CodeSite:
		text = "the hub's " + quota.Setting(code)
	case quota.CodeOrphans:
		text = "the hub's limit for records that lack a required field"
	}
	switch {
	case value == 0:
		return text
	case quota.IsCount(code):
		return fmt.Sprintf("%s of %d", text, value)
	}
	return fmt.Sprintf("%s of %d (%s)", text, value, humanize.Bytes(uint64(value)))
}

// AdviseOnLimit returns sentences that tell how to get more room than the limit with a code of package quota allows.
func AdviseOnLimit(code string) string {
	switch code {
	case quota.CodeSite:
		return "Raise the limit in the hub's file and restart the hub, or ask the hub's operator to. " +
			"If this installation runs the hub, the console's settings change it without a restart."
	case quota.CodeOrphans:
		return "Map the required fields, and fix the changes that wait in the inbox."
	}
	return "Raise the limit in a new version of the sync's terms."
}

// DescribeFirstLoad returns a text such as "40,000 of about 100,000 rows (40%), about 2 minutes left".
func DescribeFirstLoad(l *adminv1.FirstLoad) string {
	text := fmt.Sprintf("%s of about %s (%d%%)", humanize.Comma(int64(l.Done)), Count(l.Total, "row"), min(100*l.Done/max(l.Total, 1), 99))
	if l.Remaining != nil {
		text += ", " + roughly(l.Remaining.AsDuration()) + " left"
	}
	return text
}

// DescribeEstimate returns a sentence about the time and the space that a first load will take.
func DescribeEstimate(e *adminv1.LoadEstimate) string {
	text := fmt.Sprintf("The first load of about %s takes %s, and about %s of Entente's disk", Count(e.Rows, "row"), roughly(e.Duration.AsDuration()), humanize.Bytes(uint64(e.DiskBytes)))
	if e.BackupBytes > 0 {
		text += fmt.Sprintf(", of which its backups take %s", humanize.Bytes(uint64(e.BackupBytes)))
	}
	if e.FreeBytes > 0 {
		text += fmt.Sprintf(" (free: %s)", humanize.Bytes(uint64(e.FreeBytes)))
	}
	return text + "."
}

func roughly(d time.Duration) string {
	switch {
	case d < time.Minute:
		return "less than a minute"
	case d < 2*time.Hour:
		return "about " + Count(uint64(d.Round(time.Minute)/time.Minute), "minute")
	}
	return "about " + Count(uint64(d.Round(time.Hour)/time.Hour), "hour")
}

// IsFull reports whether the hub refuses a site's changes in a pact because of a storage limit. p may be nil.
func IsFull(p *adminv1.PactStatus, site string) bool {
	return lists.FindBy(p.GetStorage(), (*adminv1.MemberStorage).GetSite, site).GetHubRefusal() != ""
}
