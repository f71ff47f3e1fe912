package agentcmd

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func newTrace() *cobra.Command {
	req := &adminv1.TraceRecordRequest{}
	c := newQuery("trace RECORD", "Show the history of a record",
		`Show the timeline of a record: edits with their authors and times, changes from other sites, writes and their
results, holds and conflicts. If the pact keeps history, --as-of shows the record's fields at an earlier time.
`+recordHelp,
		func(agents *selector, args []string) error {
			req.Record = args[0]
			traces, err := queryOne(agents, withRequest((*admin.API).TraceRecord, req))
			if err != nil {
				return err
			}
			return render.Show(agents.cmd, traces.items, func(w *render.Text) {
				for _, trace := range traces.items {
					fmt.Fprintf(w, "%s: record %s (%s) of pact %s\n", trace.Site, trace.Record, localNames(trace.LocalRecords), trace.Pact)
					if req.AsOf != nil {
						writePastFields(w, trace.Past, req.AsOf)
					} else {
						writeTimeline(w, trace)
					}
				}
			})
		})
	addPactFlag(c, &req.Pact)
	flags := c.Flags()
	flags.StringVar(&req.Field, "field", "", "only this field, including its history on the hub")
	flags.Var(pastTime(&req.Since), "since", "only events since a date (2026-01-31), time (RFC 3339) or duration ago (7d, 12h)")
	flags.Var(pastTime(&req.AsOf), "as-of", "show the record as of a date, time or duration ago")
	return c
}

// writeTimeline prints the events grouped by day, in UTC.
func writeTimeline(t *render.Text, trace *adminv1.TraceRecordResponse) {
	var lastDay string
	for _, e := range trace.Events {
		if day := e.At.AsTime().Format(time.DateOnly); day != lastDay {
			fmt.Fprintf(t, "  %s\n", day)
			lastDay = day
		}
		t.Row("    "+e.At.AsTime().Format("15:04:05.000"), render.OrDash(e.System), fieldAndPart(e.Field, e.Part), e.Kind, eventDetails(e))
	}
	if len(trace.Events) == 0 {
		fmt.Fprintln(t, "    no events in this period")
	}
	writeUnapplied(t, trace.Unapplied)
	fmt.Fprintf(t, "  note: the agent keeps events for %d days. It shows the edits of other sites, but not their writes or holds\n", trace.JournalRetention.AsDuration()/(24*time.Hour))
	switch trace.History {
	case adminv1.TraceRecordResponse_HISTORY_DISABLED:
		fmt.Fprintln(t, "  note: the pact keeps no history (limits.history_days), so overwritten values are not shown")
	case adminv1.TraceRecordResponse_HISTORY_NEEDS_FIELD:
		fmt.Fprintln(t, "  note: add --field to include all versions of a field from the hub's history")
	case adminv1.TraceRecordResponse_HISTORY_FAILED:
		fmt.Fprintln(t, "  note: the hub's history is not available:", render.OneLine(trace.HistoryError))
	}
}

// reservedLabels has a label for each of Entente's own registers, by the first segment of its name.
var reservedLabels = map[string]string{
	"~life": "lifecycle", "~same": "merged into", "~link": "link to", "~number": "number in", "~cutoff": "earlier entries in",
	"~amend": "shadow digests of", "~absent": "missing in", "~held": "held in", "~backfill": "backfill by", "~lost": "conflict on",
}

// fieldAndPart returns a name such as "status", "labels[urgent]" or "(link to acme/tracker)".
func fieldAndPart(field, part string) string {
	if kind, subject, _ := strings.Cut(field, "/"); reservedLabels[kind] != "" {
		return "(" + reservedLabels[kind] + prefixed(" ", subject) + ")"
	}
	if part == "" {
		return render.OrDash(field)
	}
	return field + "[" + render.Clip(&part) + "]"
}

func eventDetails(e *adminv1.TraceEvent) string {
	var parts []string
	add := func(prefix, text string) {
		if text != "" {
			parts = append(parts, prefix+text)
		}
	}
	if v := e.Version.GetValue(); v != nil {
		add("", cell(v))
	}
	add("op ", e.Version.GetOp())
	add("by ", e.By)
	if e.Evidence != "" {
		add("edited ", fmt.Sprintf("%s (%s%s)", dateTime(e.Version.GetAt()), e.Evidence, display.Uncertainty(e)))
	}
	if e.Kind == string(journal.Conflicted) {
		add("against ", e.Base)
	} else {
		add("based on ", e.Base)
	}
	if e.Rule != "" {
		add("rule ", e.Rule)
	} else {
		add("binding ", e.Binding)
	}
	if e.Write != 0 {
		add("write ", fmt.Sprint(e.Write))
	}
	add("", codeAndNote(e))
	return strings.Join(parts, ", ")
}

func codeAndNote(e *adminv1.TraceEvent) string {
	if e.Code == "" {
		return e.Note
	}
	return e.Code + prefixed(": ", e.Note)
}

func writePastFields(t *render.Text, fields []*adminv1.PastField, at *timestamppb.Timestamp) {
	fmt.Fprintf(t, "  as of %s UTC\n", dateTime(at))
	t.Row("    FIELD", "VALUE", "AUTHOR", "SINCE", "OP")
	for _, f := range fields {
		if name := "    " + fieldAndPart(f.Field, f.Part); f.Version == nil {
			t.Row(name, "(older than the hub's history)", "-", "-", "-")
		} else {
			t.Row(name, cell(f.Version.Value), author(f.Version, ""), dateTime(f.Since), f.Version.Op)
		}
	}
}
