package agentcmd

import (
	"cmp"
	"io"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// maxPartsShown limits the parts of a set, counter or collection to the newest ones.
const maxPartsShown = 10

func newWhy() *cobra.Command {
	req := &adminv1.ExplainFieldRequest{}
	c := newQuery("why RECORD FIELD", "Explain why a field has its current value",
		`Explain why a field has its current value: who wrote it, when and where, which binding rule mapped it, and
which other edit it overrode. It also tells if a partner has not applied your edit.
`+recordHelp,
		func(agents *selector, args []string) error {
			req.Record, req.Field = args[0], args[1]
			fields, err := queryOne(agents, withRequest((*admin.API).ExplainField, req))
			if err != nil {
				return err
			}
			return render.Show(agents.cmd, fields.items, func(w *render.Text) {
				for i, f := range fields.items {
					writeExplanation(w, f)
					render.Next(w, fields.agents[i].CommandLine("record trace", recordArg(f.Record, f.LocalRecords), "--field", f.Field))
				}
			})
		})
	addPactFlag(c, &req.Pact)
	return c
}

func writeExplanation(w io.Writer, f *adminv1.ExplainFieldResponse) {
	render.Linef(w, "%s: %s of record %s (%s) %s", f.Site, f.Field, f.Record, localNames(f.LocalRecords), display.DescribeField(f))
	if e := f.Current; e != nil {
		render.Linef(w, "  set by %s at %s UTC%s%s", author(e.Version, e.By), dateTime(e.Version.At), display.TimeSource(e), display.Uncertainty(e))
		render.Linef(w, "  op %s (the ID of this change), %s%s", e.Version.Op, cmp.Or(prefixed("based on ", e.Base), "made without an earlier synced value"), prefixed(", rule ", e.Rule))
	}
	omitted := max(0, len(f.Parts)-maxPartsShown)
	if omitted > 0 {
		render.Linef(w, "  (%d older parts are not shown)", omitted)
	}
	for _, e := range f.Parts[omitted:] {
		render.Linef(w, "  %s is %s, set by %s at %s UTC, op %s", fieldAndPart(f.Field, e.Part), display.Quoted(e.Version.Value), author(e.Version, e.By), dateTime(e.Version.At), e.Version.Op)
	}
	if f.Pending {
		render.Linef(w, "  the hub has not confirmed the edit yet")
	}
	writeUnapplied(w, f.Unapplied)
	for _, c := range f.Conflicts {
		render.Linef(w, "  conflict (%s): %s by %s at %s UTC (op %s) lost against a concurrent edit by %s (op %s)",
			conflictState(c), display.Quoted(c.Loser.Value), author(c.Loser, ""), dateTime(c.Loser.At), c.Loser.Op, author(c.Winner, ""), c.Winner.Op)
		if c.OrderUncertain {
			render.Linef(w, "    order uncertain: the edit that lost may have been the later one")
		}
	}
	for _, s := range f.Systems {
		render.Linef(w, "  %s %s%s", s.System, display.FieldState(s), prefixed(", rule ", s.Rule))
		if h := s.Hold; h != nil {
			render.Linef(w, "    held since %s UTC: %s: %s", dateTime(h.Since), h.Code, h.Message)
		} else if e := s.LastEvent; e != nil {
			render.Linef(w, "    last event at %s UTC: %s%s", dateTime(e.At), display.Event(e.Kind), prefixed(", ", codeAndNote(e)))
		}
		if e := s.LastCall; e != nil {
			render.Linef(w, "    last write at %s UTC: %s", dateTime(e.At), e.Note)
		}
	}
}

func conflictState(c *adminv1.Conflict) string {
	if c.Overwritten != "" {
		return c.Overwritten
	}
	return enumName(c.State) + prefixed(", waiting for ", c.DecidingSite)
}
