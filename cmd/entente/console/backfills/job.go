package backfills

import (
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// job is a scan as the page shows it.
type job struct {
	*adminv1.Scan
	Title, Status string
	Tone          web.Tone
	// Open means that the job is running or paused. Ready means that it is a finished dry run of a backfill.
	Open, Paused, Ready bool
	// SinceValue and RateValue are the job's settings as the form accepts them.
	SinceValue, RateValue string
	Outcomes              []outcome
	// Waits explains what delays the job, and Cautions what the real job would cause.
	Waits    []web.Banner
	Cautions []string
}

// IsJob reports whether the scan syncs records, or is the dry run of one that does.
func (j job) IsJob() bool {
	return j.Kind != adminv1.Scan_KIND_VERIFY && j.Kind != adminv1.Scan_KIND_PLAN
}

// Anchor returns the ID of the scan's section.
func (j job) Anchor() string {
	if j.IsJob() {
		return "job-" + j.System
	}
	return "scan-" + j.Id
}

type outcome struct {
	Label, Help string
	Count       uint32
}

// describe returns the view of a job.
func describe(from *adminv1.Scan, n *names.Names) job {
	j := job{Scan: from, Title: display.JobTitle(n, from), Outcomes: outcomes(from.Counts)}
	switch j.State {
	case adminv1.Scan_STATE_RUNNING:
		j.Open, j.Status, j.Tone = true, "Running", web.ToneInfo
		if wait := jobWait(from, n); wait.Text != "" {
			j.Status, j.Tone, j.Waits = "Waiting", web.ToneWait, []web.Banner{wait}
		}
	case adminv1.Scan_STATE_PAUSED:
		j.Open, j.Paused, j.Status, j.Tone = true, true, "Paused", web.TonePause
	case adminv1.Scan_STATE_DONE:
		j.Status, j.Tone, j.Ready = "Finished", web.ToneOK, j.DryRun && j.Kind == adminv1.Scan_KIND_BACKFILL
	case adminv1.Scan_STATE_FAILED:
		j.Status, j.Tone, j.Waits = "Failed", web.ToneBad, []web.Banner{{Tone: web.ToneBad, Text: "It has stopped with an error."}}
	default:
		j.Status, j.Tone = "Canceled", web.TonePause
	}
	if j.Since != nil {
		j.SinceValue = strings.TrimSuffix(j.Since.AsTime().Format(time.RFC3339Nano), "T00:00:00Z")
	}
	if j.Rate > 0 {
		j.RateValue = fmt.Sprint(j.Rate)
	}
	if j.BeyondBrake > 0 {
		j.Cautions = append(j.Cautions, "The hourly limit for new records may stop "+web.Number(j.BeyondBrake)+" of them until you release them in the inbox.")
	}
	j.Cautions = append(j.Cautions, lists.Map(j.Warnings, admin.NotificationText)...)
	return j
}

func outcomes(n *adminv1.RecordCounts) []outcome {
	return []outcome{
		{"New", "Shared for the first time", n.GetShared()},
		{"Linked", "Matched to a record that is already shared", n.GetLinked()},
		{"Changed", "Already shared, with differences", n.GetChanged()},
		{"Unchanged", "Already in sync", n.GetUnchanged()},
		{"Skipped", "Not selected by the rules or the filter", n.GetSkipped()},
		{"In the inbox", "Need a fix in the inbox", n.GetHeld()},
		{"Failed", "Could not be read", n.GetFailed()},
	}
}

// jobWait returns why a running job makes no progress, or the zero Banner.
func jobWait(j *adminv1.Scan, n *names.Names) web.Banner {
	connection := "/connections/" + url.PathEscape(n.Side(j.System).Connection.GetName())
	switch j.WaitCode {
	case "", "job.rate", "verify.awaiting_poll": // these are no stalls
		return web.Banner{}
	case "system.throttled":
		return web.Banner{Tone: web.ToneWait, Text: "Waiting for the API quota of " + n.System(j.System) + "."}
	case "system.paused":
		return web.Banner{Tone: web.TonePause, Text: "Waiting because " + n.System(j.System) + " is paused.", Link: "/syncs", LinkText: "Resume it under Syncs"}
	case "hub.catching_up":
		return web.Banner{Tone: web.ToneWait, Text: "Waiting until Entente has received the latest changes from the other side."}
	case "system.unauthenticated", "system.denied":
		return web.Banner{Tone: web.ToneBad, Text: "Waiting because " + n.System(j.System) + " refuses the account.", Link: connection, LinkText: "Check the system"}
	}
	return web.Banner{Tone: web.ToneWarn, Text: "Waiting because " + n.System(j.System) + " does not respond properly. This is retried.", Link: connection, LinkText: "Check the system"}
}
