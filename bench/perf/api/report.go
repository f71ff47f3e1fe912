package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
)

// Targets.
const (
	maxCallsPerEdit   = 5   // source and target together, without listings
	maxCallsPerRecord = 0.1 // at the source, in a first load
	maxP50Millis      = 250
)

const note = "The hub and the agents are real. The ticket systems are simulators on loopback, not the vendors' products."

// summary is the output of a run.
type summary struct {
	Note        string       `json:"note"`
	Settings    settings     `json:"settings"`
	Results     []result     `json:"results"`
	Recoveries  []recovery   `json:"recoveries,omitempty"`
	OldAccounts []oldAccount `json:"oldAccounts,omitempty"`
	Missed      []string     `json:"missedTargets,omitempty"`
}

// result holds the figures of one connector.
type result struct {
	Connector string `json:"connector"`
	FirstLoad usage  `json:"firstLoad"`
	// Links are not part of FirstLoad.
	Links usage `json:"partnerLinks"`
	// Polling and Webhooks have one element per kind of edit.
	Polling  []usage  `json:"editsWithPolling"`
	Webhooks []usage  `json:"editsWithWebhooks"`
	Latency  *latency `json:"latency"`
	Idle     *idle    `json:"idlePerHour,omitempty"`
}

// usage is the mean number of calls per edit or per record.
type usage struct {
	Name   string  `json:"name"`
	Source float64 `json:"source"`
	Target float64 `json:"target"`
	// sourceMedian and targetMedian are the calls of the typical edit, whereas Source and Target are means.
	sourceMedian, targetMedian int
	// SourceCalls and TargetCalls are totals by endpoint, including listings.
	SourceCalls map[string]int `json:"sourceCalls"`
	TargetCalls map[string]int `json:"targetCalls"`
}

type latency struct {
	Edits     int     `json:"edits"`
	P50Millis float64 `json:"p50Millis"`
	P95Millis float64 `json:"p95Millis"`
}

type idle struct {
	Calls int `json:"calls"`
	// QuotaCalls leaves out the calls that were answered with 304.
	QuotaCalls int `json:"quotaCalls"`
}

// edits returns the usage of one kind of edit, with polling and with webhooks.
func (r result) edits(kind string) []usage {
	return slices.DeleteFunc(slices.Concat(r.Polling, r.Webhooks), func(u usage) bool { return u.Name != kind })
}

// worstEdit returns the median calls for one kind of edit from one connector to another. Each
// side may poll or use webhooks.
func worstEdit(source, target result, kind string) (calls float64) {
	for _, s := range source.edits(kind) {
		for _, t := range target.edits(kind) {
			calls = max(calls, float64(s.sourceMedian+t.targetMedian))
		}
	}
	return calls
}

// missedCallTargets lists the figures that exceed their target by more than callAllowances permits.
func missedCallTargets(results []result) (missed []string) {
	for _, source := range results {
		limit := callAllowances[source.Connector]
		if n, most := source.FirstLoad.Source, maxCallsPerRecord+limit.extraFirstLoad; n > most {
			missed = append(missed, fmt.Sprintf("%s: %.3f calls per record in a first load, want at most %.3g", source.Connector, n, most))
		}
		for _, target := range results {
			for _, kind := range editKinds() {
				most := maxCallsPerEdit + limit.extraPerEdit(kind.name) + callAllowances[target.Connector].extraPerEdit(kind.name)
				if n := worstEdit(source, target, kind.name); n > most {
					missed = append(missed, fmt.Sprintf("%s to %s: %.1f calls per %s edit, want at most %v", source.Connector, target.Connector, n, kind.name, most))
				}
			}
		}
	}
	return missed
}

func missedLatencyTargets(results []result) (missed []string) {
	for _, r := range results {
		if r.Latency != nil && r.Latency.P50Millis > maxP50Millis {
			missed = append(missed, fmt.Sprintf("%s: p50 latency of %.0f ms, want at most %d ms", r.Connector, r.Latency.P50Millis, maxP50Millis))
		}
	}
	return missed
}

func (r summary) writeTables(out io.Writer) error {
	t := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintf(t, "%s\n%d tickets with three comments and two changes each; %d edits of each kind.\n\n", r.Note, r.Settings.Tickets, r.Settings.Edits)
	row := func(label, target string, cell func(result) string) {
		fmt.Fprint(t, label)
		for _, result := range r.Results {
			fmt.Fprint(t, "\t", cmp.Or(cell(result), "-"))
		}
		fmt.Fprintf(t, "\t%s\n", target)
	}
	row("", "target", func(r result) string { return r.Connector })
	for _, kind := range editKinds() {
		cell := func(usages []usage) string {
			j := slices.IndexFunc(usages, func(u usage) bool { return u.Name == kind.name })
			if j < 0 {
				return ""
			}
			return fmt.Sprintf("%d + %d", usages[j].sourceMedian, usages[j].targetMedian)
		}
		row("calls per "+kind.name+" edit, polling", "", func(r result) string { return cell(r.Polling) })
		row("calls per "+kind.name+" edit, webhooks", "", func(r result) string { return cell(r.Webhooks) })
	}
	row("costliest edit between two of this system", fmt.Sprint("at most ", maxCallsPerEdit), func(own result) string {
		worst := 0.0
		for _, kind := range editKinds() {
			worst = max(worst, worstEdit(own, own, kind.name))
		}
		return fmt.Sprintf("%.1f", worst)
	})
	row("first load, calls per record at the source", fmt.Sprint("at most ", maxCallsPerRecord), func(r result) string { return fmt.Sprintf("%.3f", r.FirstLoad.Source) })
	row("first load, calls per record at the target", "", func(r result) string { return fmt.Sprintf("%.1f", r.FirstLoad.Target) })
	row("partner links, calls per record", "", func(r result) string { return fmt.Sprintf("%.1f", r.Links.Source) })
	row("idle calls per hour, all / costing quota", "", func(r result) string {
		if r.Idle == nil {
			return ""
		}
		return fmt.Sprintf("%d / %d", r.Idle.Calls, r.Idle.QuotaCalls)
	})
	row("edit to write with webhooks, p50 / p95", fmt.Sprintf("p50 at most %d ms", maxP50Millis), func(r result) string {
		if r.Latency == nil {
			return ""
		}
		return fmt.Sprintf("%.0f / %.0f ms", r.Latency.P50Millis, r.Latency.P95Millis)
	})
	fmt.Fprint(t, "\nCalls per edit are medians, source + target. They include the echo of the write and leave out listings.\nThe first load includes listings, and leaves out the partner links that follow it.\n")
	if r.Settings.IdleScale > 0 {
		fmt.Fprintf(t, "Idle calls are extrapolated from a run with the default poll intervals divided by %d, without the daily sweep.\n", r.Settings.IdleScale)
	}
	for _, result := range r.Results {
		if limit, ok := callAllowances[result.Connector]; ok {
			fmt.Fprintf(t, "An API limit keeps %s above a target: %s.\n", result.Connector, limit.reason)
		}
	}
	writeRecoveries(t, r.Recoveries)
	writeOldAccounts(t, r.Settings.OldTickets, r.OldAccounts)
	return t.Flush()
}
