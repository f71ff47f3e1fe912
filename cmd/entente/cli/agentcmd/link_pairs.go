package agentcmd

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const linkPairsHelp = `

With --pairs or --match-field, link many records that another tool has synced, without creating anything. Do that before the sync
starts. The file is CSV, with the numbers, URLs or IDs of a pair on each line, and a header that names the two systems. Entente
copies only the comments and files that were added after the other tool's last copy. --export prints such a file. See
` + render.RepositoryURL + `docs/manual/06-existing-records.md for the steps.`

// pairLinker holds the flags of the bulk form of entente record link.
type pairLinker struct {
	file   string
	export bool
	req    adminv1.LinkPairsRequest
}

func (p *pairLinker) addFlags(c *cobra.Command) {
	flags := c.Flags()
	flags.StringVar(&p.file, "pairs", "", "CSV file of pairs to link")
	flags.StringVar(&p.req.Field, "match-field", "", "local field that holds the partner's number or URL")
	flags.StringVar(&p.req.Partner, "partner", "", "site, or site/system, whose numbers the pairs use (default: any)")
	flags.Var(pastTime(&p.req.Since), "since", "sync the comments and attachments made since this time, such as 2026-03-01T18:00:00Z (default: since the other tool's last copy)")
	flags.BoolVar(&p.req.Partial, "partial", false, "link the valid pairs, and keep the local records of the others out of the sync")
	flags.BoolVar(&p.export, "export", false, "print the linked pairs as CSV, in the form that --pairs takes")
}

func (p *pairLinker) selected() bool { return p.file != "" || p.req.Field != "" || p.export }

// checkArgs validates the arguments of both forms of entente record link.
func (p *pairLinker) checkArgs(c *cobra.Command, args []string) error {
	switch {
	case p.selected():
		return cobra.ExactArgs(0)(c, args)
	case strings.HasSuffix(c.Flag("file").Value.String(), ".csv"):
		return errors.New("--file selects the configuration; give the CSV file with --pairs")
	case p.req.Partner != "" || p.req.Since != nil || p.req.Partial:
		return errors.New("--partner, --since and --partial need --pairs or --match-field")
	}
	return cobra.ExactArgs(2)(c, args)
}

// run links the pairs. common has the flags that both forms of the command share.
func (p *pairLinker) run(c *cobra.Command, common *linker) error {
	p.req.System, p.req.Pact, p.req.Hash, p.req.Reason = common.req.System, common.req.Pact, common.req.Hash, common.req.Reason
	if p.file != "" {
		if err := readPairs(p.file, &p.req); err != nil {
			return err
		}
	}
	agent, err := common.agents.session()
	if err != nil {
		return err
	}
	if p.export {
		return p.writeLinks(agent)
	}
	resp, err := agent.LinkPairs(c.Context(), &p.req)
	if err != nil {
		return err
	}
	return reportChange(c, display.PairsSummary(resp), resp, resp.State, resp.Hash, func(w *render.Text) { writePairs(w, agent, p.file, resp) })
}

// readPairs sets req.Pairs to the lines of a file.
func readPairs(file string, req *adminv1.LinkPairsRequest) error {
	text, err := os.ReadFile(file)
	if err == nil {
		req.Pairs, err = display.ParsePairs(file, text)
	}
	if err != nil {
		return render.UsageError(err)
	}
	return nil
}

// linkBeforeStart shows the pairs of a sync that has not been started, and links them if the user agrees. source is a file or
// SYSTEM:FIELD.
func linkBeforeStart(c *Session, s *display.Sync, source string) error {
	req := &adminv1.LinkPairsRequest{Pact: s.Name, System: s.Sides[0].Mappings[0].System, Partial: true}
	connection, field, _ := strings.Cut(source, ":")
	if i := slices.IndexFunc(s.Sides, func(side display.Side) bool { return side.Connection.Name == connection }); i >= 0 && field != "" {
		req.System, req.Field = s.Sides[i].Mappings[0].System, field
	} else if err := readPairs(source, req); err != nil {
		return err
	}
	resp, err := c.LinkPairs(c.Ctx, req)
	if err != nil {
		return err
	}
	writePairs(render.NewText(c.ErrOrStderr()), c, source, resp)
	if resp.Local.Paired == 0 {
		return render.Usagef("--pairs: %s names no pair, so nothing was started", source)
	}
	if err := render.Confirm(c.Command, "The records of pairs with a problem stay out of the sync. Is the old tool turned off, so that it can start?"); err != nil {
		return err
	}
	req.Hash = resp.Hash
	if resp, err = c.LinkPairs(c.Ctx, req); err == nil && resp.State != adminv1.ChangeState_CHANGE_STATE_DONE {
		return render.Usagef("the pairs have changed meanwhile, so nothing was started; run this command again")
	}
	return err
}

// writeLinks prints the pairs of a system as CSV.
func (p *pairLinker) writeLinks(c *Session) error {
	resp, err := c.ListPairs(c.Ctx, &adminv1.ListPairsRequest{System: p.req.System, Pact: p.req.Pact, Partner: p.req.Partner})
	if err != nil {
		return err
	}
	for _, pair := range resp.Pairs {
		pair.Local, pair.Partner = inertCell(pair.Local), inertCell(pair.Partner)
	}
	return csv.NewWriter(c.OutOrStdout()).WriteAll(display.PairRows(resp.Pairs))
}

// examplePairs is the number of valid pairs that are shown with their titles.
const examplePairs = 5

// writeExamples shows how the pairs were understood: the columns of a file, and the first pairs.
func writeExamples(w *render.Text, resp *adminv1.LinkPairsResponse) {
	local, partner := resp.System, cmp.Or(resp.Partner.System, "the partner")
	if a, b := resp.Local, resp.Partner; a.Column > 0 {
		render.Linef(w, "using %s for %s, and %s for %s", admin.PairColumn(a.Column, a.ColumnHeader), local, admin.PairColumn(b.Column, b.ColumnHeader), partner)
	}
	valid := lists.Filter(resp.Results, func(r *adminv1.LinkPairResult) bool { return r.Code == "" })
	for _, r := range valid[:min(len(valid), examplePairs)] {
		render.Linef(w, "  %s %.50q = %s %.50q", r.Local.GetNumber(), r.Local.GetTitle(), r.Partner.GetNumber(), r.Partner.GetTitle())
	}
	if more := len(valid) - examplePairs; more > 0 {
		render.Linef(w, "  and %d more", more)
	}
}

// writePairs shows some pairs, then those that need attention, and then the totals.
func writePairs(w *render.Text, agent *Session, file string, resp *adminv1.LinkPairsResponse) {
	writeExamples(w, resp)
	hasHeader := false
	for _, r := range resp.Results {
		note := r.Code + ": " + r.Message
		switch {
		case r.Code != "" && r.Pair.Line > 0:
			note += fmt.Sprintf(" (%s:%d)", file, r.Pair.Line)
		case r.Code != "":
		case len(r.ChangedFields) > 0:
			note = "differs in " + strings.Join(r.ChangedFields, ", ") + "; that waits in the inbox, unless the rules decide"
		default:
			continue
		}
		if !hasHeader {
			w.Row("LOCAL", "PARTNER", "NOTE")
			hasHeader = true
		}
		w.Row(render.Clip(&r.Pair.Local), render.Clip(&r.Pair.Partner), note)
	}
	fmt.Fprintln(w, display.PairsSummary(resp))
	if resp.Local.Unpaired+resp.Partner.Unpaired > 0 {
		fmt.Fprintf(w, "in no pair: %d of your records and %d of the partner's; they will sync as new records\n", resp.Local.Unpaired, resp.Partner.Unpaired)
	}
	if resp.Partner.Unpaired > 0 && slices.ContainsFunc(resp.Results, func(r *adminv1.LinkPairResult) bool { return r.Code != "" }) {
		fmt.Fprintln(w, "warning: if a pair above has a mistyped number, correct it before you resume, or the partner's record is duplicated here")
	}
	if resp.State == adminv1.ChangeState_CHANGE_STATE_REFUSED {
		fmt.Fprintln(w, "nothing was linked: correct the pairs above, or add --partial to link the others")
	}
	if resp.State == adminv1.ChangeState_CHANGE_STATE_DONE && resp.Paused {
		render.Next(w, agent.CommandLine("sync resume", resp.System))
	}
}
