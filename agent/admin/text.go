package admin

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"

	"github.com/entente-sync/entente/agent/core/model"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// RecordName returns the most readable name of a held record: its number, or else its
// local key, or else its ID. HoldFilter.Record accepts all three.
func RecordName(h *adminv1.Hold) string { return cmp.Or(h.GetNumber(), h.GetKey(), h.GetRecord()) }

// ProblemText joins the messages of an agent's problems with semicolons.
func ProblemText(s *adminv1.AgentStatus) string {
	return strings.Join(lists.Map(s.GetProblems(), (*adminv1.Problem).GetMessage), "; ")
}

// ValueText returns a value as users see it, or "" if v is nil.
func ValueText(v *adminv1.FieldValue) string {
	switch v.GetKind() {
	case adminv1.FieldValue_KIND_DELETED:
		return "(deleted)"
	case adminv1.FieldValue_KIND_REMOVED:
		return "(removed)"
	case adminv1.FieldValue_KIND_COUNTER_SHARE:
		return v.Text + " in total"
	}
	return v.GetText()
}

// NotificationText describes the e-mails that a system may send during a job. It includes untrusted
// text from the other site.
func NotificationText(n *adminv1.NotificationWarning) string {
	var parts []string
	var total uint32
	for i, count := range []uint32{n.Records, n.Comments, n.Worklogs, n.Attachments} {
		part := fmt.Sprintf("%d %s", count, []string{"record", "comment", "worklog", "file"}[i])
		if count > 1 {
			part += "s"
		}
		if total += count; count > 0 {
			parts = append(parts, part)
		}
	}
	// The total is an estimate, because reaching a status may take several transitions, each of
	// which is a write.
	writes := fmt.Sprintf("each of about %d writes (%s)", total, strings.Join(parts, ", "))
	if total == 1 {
		writes = "1 write (" + parts[0] + ")"
	}
	cause := n.Site + "/" + n.System + " cannot suppress notifications, so"
	if n.System == "" {
		cause = n.Site + " has not connected yet; unless its system can suppress notifications,"
	}
	return strings.TrimSpace(fmt.Sprintf("%s its users may get an e-mail for %s. %s", cause, writes, n.Advice))
}

// CanKeep reports whether this site may close a conflict with its current value.
func CanKeep(c *adminv1.Conflict) bool {
	return c.State == adminv1.Conflict_STATE_OPEN && (c.Obstacle != "" || c.DecidingSite == "" || c.DecidingSite == c.Site)
}

// BrakeText describes a kind of brake in the message of a problem.
type BrakeText struct {
	// Changes names the changes that the brake stops.
	Changes string
	// Statement is a sentence on why the brake of a table has engaged as a guard. It is "" for a kind that never does.
	Statement string
}

// DescribeBrake returns the texts for a kind of brake, or the zero BrakeText if the kind
// is unknown.
func DescribeBrake(kind string) BrakeText { return brakeTexts[model.BrakeKind(kind)] }

var brakeTexts = map[model.BrakeKind]BrakeText{
	model.BrakeDeleteOut: {
		Changes:   "local deletions",
		Statement: "The table has lost over half of its rows within an hour, or may have lost rows by accident.",
	},
	model.BrakeCreateOut: {
		Changes: "new local records",
	},
	model.BrakeChangeOut: {
		Changes:   "local edits",
		Statement: "Most rows of the table were edited at once.",
	},
	model.BrakeDeleteIn: {
		Changes: "incoming deletions",
	},
	model.BrakeCreateIn: {
		Changes: "new incoming records",
	},
	model.BrakeChangeIn: {
		Changes: "incoming edits",
	},
	model.BrakeRestored: {
		Changes: "records that reverted to an older state, as after a restore from backup",
	},
	model.BrakeSyncLoop: {
		Changes: "fields in a sync loop",
	},
}

// FirstHub is the name by which commands refer to the hub under the key "hub" of an agent's file.
const FirstHub = "default"

// Hubs returns the state of each of an agent's hubs, starting with the first.
func Hubs(s *adminv1.AgentStatus) []*adminv1.UplinkStatus {
	return append([]*adminv1.UplinkStatus{s.GetHub()}, s.GetFurtherHubs()...)
}

// HubNamed returns the state of the hub with the given UplinkStatus.Name, or else that of the first hub.
func HubNamed(s *adminv1.AgentStatus, name string) *adminv1.UplinkStatus {
	return cmp.Or(lists.FindBy(s.GetFurtherHubs(), (*adminv1.UplinkStatus).GetName, name), s.GetHub())
}

// Count returns a number with a noun, such as "1 issue" or "3,200 rows".
func Count[N int | uint32 | uint64](n N, noun string) string {
	return humanize.Comma(int64(n)) + " " + english.PluralWord(int(n), noun, "")
}

// PactStateName returns a state in lower-case words, such as "waiting for keys".
func PactStateName(s adminv1.PactState) string {
	return strings.ReplaceAll(strings.ToLower(strings.TrimPrefix(s.String(), "PACT_STATE_")), "_", " ")
}
