package backfills

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// job is a job as the page shows it.
type job struct {
	*adminv1.Job
	Title, Status string
	Tone          web.Tone
	// Open means that the job is running or paused. Ready means that it is a finished dry run of a backfill.
	Open, Paused, Ready bool
	// SinceValue and RateValue are the job's settings as the form accepts them.
	SinceValue, RateValue string
	Outcomes              []outcome
	// Waits explains what delays the job or its records, and Cautions what the real job would cause.
	Waits    []web.Banner
	Cautions []string
}

type outcome struct {
	Label, Help string
	Count       uint32
}

var kindTitles = map[adminv1.Job_Kind]string{
	adminv1.Job_KIND_BACKFILL: "Backfill", adminv1.Job_KIND_RESYNC: "Resync", adminv1.Job_KIND_REBIND: "Mapping update",
}

// describe returns the view of a job. status may be nil.
func describe(from *adminv1.Job, status *adminv1.AgentStatus) job {
	j := job{Job: from, Title: kindTitles[from.Kind], Outcomes: outcomes(from.Counts)}
	if j.DryRun {
		j.Title += " (dry run)"
	}
	switch j.State {
	case adminv1.Job_STATE_RUNNING:
		j.Open, j.Status, j.Tone = true, "Running", web.ToneInfo
		if wait := jobWait(from, status); wait.Text != "" {
			j.Status, j.Tone, j.Waits = "Waiting", web.ToneWait, []web.Banner{wait}
		}
	case adminv1.Job_STATE_PAUSED:
		j.Open, j.Paused, j.Status, j.Tone = true, true, "Paused", web.TonePause
	case adminv1.Job_STATE_DONE:
		j.Status, j.Tone, j.Ready = "Finished", web.ToneOK, j.DryRun && j.Kind == adminv1.Job_KIND_BACKFILL
	default:
		j.Status, j.Tone = "Canceled", web.TonePause
	}
	if !j.DryRun {
		j.Waits = append(j.Waits, recordWaits(&j, status)...)
	}
	if j.Since != nil {
		j.SinceValue = strings.TrimSuffix(j.Since.AsTime().Format(time.RFC3339Nano), "T00:00:00Z")
	}
	if j.Rate > 0 {
		j.RateValue = fmt.Sprint(j.Rate)
	}
	if j.BeyondBrake > 0 {
		j.Cautions = append(j.Cautions, "The brake for new records may hold "+web.Number(j.BeyondBrake)+" of them until you release them in the inbox.")
	}
	for _, w := range j.Warnings {
		j.Cautions = append(j.Cautions, admin.NotificationText(w))
	}
	return j
}

func outcomes(n *adminv1.RecordCounts) []outcome {
	return []outcome{
		{"New", "Shared with your partners for the first time", n.GetShared()},
		{"Linked", "Matched to a record that is already shared", n.GetLinked()},
		{"Changed", "Already shared, with differences", n.GetChanged()},
		{"Unchanged", "Already in sync", n.GetUnchanged()},
		{"Skipped", "Not selected by the mapping or the filter", n.GetSkipped()},
		{"On hold", "Need a fix in the inbox", n.GetHeld()},
		{"Failed", "Could not be read", n.GetFailed()},
	}
}

// jobWait returns why a running job makes no progress, or the zero Banner.
func jobWait(j *adminv1.Job, status *adminv1.AgentStatus) web.Banner {
	connection := "/connections"
	for _, s := range status.GetSystems() {
		if s.System == j.System {
			connection += "/" + url.PathEscape(s.Connection)
		}
	}
	switch j.WaitCode {
	case "", "job.rate": // the speed limit is not a stall
		return web.Banner{}
	case "system.throttled":
		return web.Banner{Tone: web.ToneWait, Text: "Waiting for the API quota of " + j.System + "."}
	case "system.paused":
		return web.Banner{Tone: web.TonePause, Text: "Waiting because " + j.System + " is paused.", Link: "/syncs", LinkText: "Resume it under Syncs"}
	case "hub.catching_up":
		return web.Banner{Tone: web.ToneWait, Text: "Waiting until the agent has received the latest changes from the hub."}
	case "system.unauthenticated", "system.denied":
		return web.Banner{Tone: web.ToneBad, Text: "Waiting because " + j.System + " refuses the account.", Link: connection, LinkText: "Check the connection"}
	}
	return web.Banner{Tone: web.ToneWarn, Text: "Waiting because " + j.System + " does not respond properly. This is retried.", Link: connection, LinkText: "Check the connection"}
}

// recordWaits returns why the records that a job has read may not have reached the partners.
func recordWaits(j *job, status *adminv1.AgentStatus) (waits []web.Banner) {
	inbox := web.URL("/inbox", "system", j.System)
	for _, s := range status.GetSystems() {
		switch {
		case s.System != j.System || j.Counts.GetHeld() == 0:
		case len(s.ActiveBrakes) > 0:
			waits = append(waits, web.Banner{Tone: web.ToneWarn, Text: "A brake is holding records until you release them.", Link: inbox, LinkText: "Review the brake"})
		case s.Holds > 0:
			waits = append(waits, web.Banner{Tone: web.ToneWarn, Text: "Some records are on hold.", Link: inbox, LinkText: "Fix them in the inbox"})
		}
	}
	i := slices.IndexFunc(status.GetPacts(), func(p *adminv1.PactStatus) bool { return p.Pact == j.Pact })
	if i < 0 {
		return waits
	}
	pact := status.Pacts[i]
	if hub := admin.HubNamed(status, pact.Hub); !hub.GetConnected() && !hub.GetConnecting() && pact.Outbox > 0 {
		waits = append(waits, web.Banner{Tone: web.ToneWait, Text: "The records are sent when the hub is reachable again."})
	}
	for _, partner := range pact.Partners {
		if !partner.Syncing && j.Open {
			waits = append(waits, web.Banner{Tone: web.ToneWait, Text: partner.Site + " is not syncing, and receives the records when it is back."})
		}
	}
	return waits
}
