package agentcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/proto/adminhttp"
)

func newTrace() *cobra.Command {
	var sockets socketsFlag
	var asked admin.TraceAsked
	var since, asOf string
	c := &cobra.Command{
		Use:   "trace RECORD",
		Short: "Show the history of a record",
		Long: "Show the timeline of a record: edits with their authors and times, changes from other sites, writes and their\n" +
			"results, holds and conflicts. If the pact keeps history, --as-of shows the record's fields at an earlier time.\n" +
			"RECORD is a ticket number, a local key or a record ID.",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			asked.Record = args[0]
			for _, at := range []struct {
				flag, text string
				to         **time.Time
			}{{"since", since, &asked.Since}, {"as-of", asOf, &asked.AsOf}} {
				if at.text == "" {
					continue
				}
				when, err := timeOf(at.flag, at.text, time.Now())
				if err != nil {
					return render.UsageError(err)
				}
				*at.to = &when
			}
			all, err := askKnown(c.Context(), &sockets, func(client *admin.Client, ctx context.Context) (admin.Trace, error) {
				return client.Trace(ctx, asked)
			})
			if err != nil {
				return err
			}
			if render.Structured(c) {
				return render.Print(c, all)
			}
			return writeTraces(c.OutOrStdout(), all, asked.AsOf)
		},
	}
	sockets.add(c)
	c.Flags().StringVar(&asked.Pact, "pact", "", "the record's pact, if RECORD is ambiguous")
	c.Flags().StringVar(&asked.Field, "field", "", "only this field, including its history on the hub")
	c.Flags().StringVar(&since, "since", "", "only events since a date (2026-01-31), time (RFC 3339) or duration ago (7d, 12h)")
	c.Flags().StringVar(&asOf, "as-of", "", "show the record as of a date, time or duration ago")
	render.AddOutputFlag(c)
	return c
}

// askKnown asks every agent about one record. An agent that does not know it is
// left out, unless none does.
func askKnown[T any](ctx context.Context, sockets *socketsFlag, ask func(*admin.Client, context.Context) (T, error)) ([]T, error) {
	clients, err := sockets.clients()
	if err != nil {
		return nil, err
	}
	var out []T
	var unknown error
	for _, path := range cmdutil.SortedKeys(clients) {
		one, err := ask(clients[path], ctx)
		if refused, ok := errors.AsType[*adminhttp.Error](err); ok {
			if refused.Code != "record.unknown" {
				return nil, fmt.Errorf("%s: %w", path, err)
			}
			unknown = err
			continue
		}
		if err != nil {
			return nil, render.EnvironmentError(fmt.Errorf("%s: %w", path, err))
		}
		out = append(out, one)
	}
	if len(out) == 0 {
		return nil, unknown
	}
	return out, nil
}

func writeTraces(w io.Writer, all []admin.Trace, asOf *time.Time) error {
	for i := range all {
		t := &all[i]
		fmt.Fprintf(w, "%s: record %s (%s) of pact %s\n", t.Here, t.Record, keysOf(t.Keys), t.Pact)
		if asOf != nil {
			if err := writePast(w, t.Past, *asOf); err != nil {
				return err
			}
			continue
		}
		if err := writeTimeline(w, t.Lines); err != nil {
			return err
		}
		for _, limit := range t.Limits {
			fmt.Fprintln(w, "  note: "+limit)
		}
	}
	return nil
}

// writeTimeline writes lines under the days on which they happened, in UTC.
func writeTimeline(w io.Writer, lines []admin.TraceLine) error {
	t := render.NewTable(w)
	day := ""
	for i := range lines {
		l := &lines[i]
		if on := l.At.Format(time.DateOnly); on != day {
			day = on
			fmt.Fprintf(t, "  %s\n", day)
		}
		fmt.Fprintf(t, "    %s\t%s\t%s\t%s\t%s\n", l.At.Format("15:04:05.000"), render.OrDash(l.System), fieldPart(l.Field, l.Part), l.What, detail(l))
	}
	if len(lines) == 0 {
		fmt.Fprintln(t, "    nothing happened in that time")
	}
	return t.Flush()
}

// fieldPart names a field, and a part of it if there is one: labels[urgent].
func fieldPart(field, part string) string {
	if part == "" {
		return render.OrDash(field)
	}
	return field + "[" + render.Clip(&part) + "]"
}

// detail says the rest of a line in one.
func detail(l *admin.TraceLine) string {
	var parts []string
	add := func(format string, args ...any) { parts = append(parts, fmt.Sprintf(format, args...)) }
	if v := l.Version; v != nil {
		if v.Value != nil {
			add("%s", render.Clip(v.Value))
		}
		add("op %s", v.Op)
	}
	if l.By != "" {
		add("by %s", render.OneLine(l.By))
	}
	if l.Evidence != "" {
		add("edited %s (%s%s)", l.Version.At.Format(time.DateTime), l.Evidence, uncertain(l.UncertainMillis))
	}
	if l.Base != "" {
		word := "on"
		if l.What == "conflict" {
			word = "to"
		}
		add("%s %s", word, l.Base)
	}
	switch {
	case l.Rule != "":
		add("rule %s", l.Rule)
	case l.Binding != "":
		add("binding %s", l.Binding)
	}
	if l.Write != 0 {
		add("write %d", l.Write)
	}
	if text := strings.TrimSuffix(l.Code+": "+l.Note, ": "); l.Code != "" {
		add("%s", render.OneLine(text))
	} else if l.Note != "" {
		add("%s", render.OneLine(l.Note))
	}
	return strings.Join(parts, ", ")
}

func uncertain(millis uint32) string {
	if millis == 0 {
		return ""
	}
	return fmt.Sprintf(", or up to %s before", time.Duration(millis)*time.Millisecond)
}

func writePast(w io.Writer, fields []admin.PastField, at time.Time) error {
	fmt.Fprintf(w, "  as of %s\n", at.UTC().Format(time.DateTime+" MST"))
	t := render.NewTable(w)
	fmt.Fprintln(t, "    FIELD\tVALUE\tBY\tSINCE\tOP")
	for i := range fields {
		f := &fields[i]
		if f.Unknown {
			fmt.Fprintf(t, "    %s\tnot known: replaced before the history began\t\t\t\n", fieldPart(f.Field, f.Part))
			continue
		}
		fmt.Fprintf(t, "    %s\t%s\t%s\t%s\t%s\n", fieldPart(f.Field, f.Part), render.Clip(f.Version.Value), by(f.Version), f.Since.Format(time.DateTime), f.Version.Op)
	}
	return t.Flush()
}

func newWhy() *cobra.Command {
	var sockets socketsFlag
	var asked admin.WhyAsked
	c := &cobra.Command{
		Use:   "why RECORD FIELD",
		Short: "Explain why a field has its current value",
		Long: "Explain why a field has its current value: who wrote it, when and where, which binding rule mapped it, and\n" +
			"which other edit it overrode.\n" +
			"RECORD is a ticket number, a local key or a record ID.",
		Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			asked.Record, asked.Field = args[0], args[1]
			all, err := askKnown(c.Context(), &sockets, func(client *admin.Client, ctx context.Context) (admin.Why, error) {
				return client.Why(ctx, asked)
			})
			if err != nil {
				return err
			}
			if render.Structured(c) {
				return render.Print(c, all)
			}
			for i := range all {
				fmt.Fprintf(c.OutOrStdout(), "%s: %s\n", all[i].Here, render.OneLine(all[i].Text))
			}
			fmt.Fprintln(c.OutOrStdout(), "next:", sockets.at("entente record trace "+args[0]+" --field "+args[1]))
			return nil
		},
	}
	sockets.add(c)
	c.Flags().StringVar(&asked.Pact, "pact", "", "the record's pact, if RECORD is ambiguous")
	render.AddOutputFlag(c)
	return c
}
