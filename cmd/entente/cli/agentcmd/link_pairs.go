package agentcmd

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const linkPairsHelp = `

With --file or --match-field, link many records that another tool has synced, without creating anything. Run this on an agent
that was started with --paused, after the partner has shared its records. The file is CSV with two columns: the number or URL of
your record, then that of the partner's. An optional first line reads local,partner. Existing comments and attachments are not
copied again. See
` + render.RepositoryURL + `docs/tutorials/switch-from-another-tool.md for the steps.`

// pairLinker holds the flags of the bulk form of entente record link.
type pairLinker struct {
	file string
	req  adminv1.LinkPairsRequest
}

func (p *pairLinker) addFlags(c *cobra.Command) {
	c.Flags().StringVarP(&p.file, "file", "f", "", "CSV file of pairs to link")
	c.Flags().StringVar(&p.req.Field, "match-field", "", "local field that holds the partner's number or URL")
	c.Flags().StringVar(&p.req.Partner, "partner", "", "site, or site/system, whose numbers the pairs use (default: any)")
	c.Flags().Var(pastTime(&p.req.Since), "since", "also sync comments and attachments made since this time, such as 2026-03-01T18:00:00Z")
	c.Flags().BoolVar(&p.req.Partial, "partial", false, "link the valid pairs, and keep the local records of the others out of the sync")
	c.MarkFlagsMutuallyExclusive("file", "match-field")
}

func (p *pairLinker) selected() bool { return p.file != "" || p.req.Field != "" }

// checkArgs validates the arguments of both forms of entente record link.
func (p *pairLinker) checkArgs(c *cobra.Command, args []string) error {
	switch {
	case p.selected():
		return cobra.ExactArgs(0)(c, args)
	case p.req.Partner != "" || p.req.Since != nil || p.req.Partial:
		return errors.New("--partner, --since and --partial need --file or --match-field")
	}
	return cobra.ExactArgs(2)(c, args)
}

// run links the pairs. common has the flags that both forms of the command share.
func (p *pairLinker) run(c *cobra.Command, common *linker) error {
	p.req.System, p.req.Pact, p.req.Hash, p.req.Reason = common.req.System, common.req.Pact, common.req.Hash, common.req.Reason
	if p.file != "" {
		text, err := os.ReadFile(p.file)
		if err != nil {
			return render.UsageError(err)
		}
		if p.req.Pairs, err = parsePairs(p.file, text); err != nil {
			return render.UsageError(err)
		}
	}
	agent, err := common.agents.client()
	if err != nil {
		return err
	}
	resp, err := agent.LinkPairs(c.Context(), &p.req)
	if err != nil {
		return err
	}
	return reportChange(c, pairsSummary(resp), resp, resp.State, resp.Hash, func(w *render.Text) { writePairs(w, agent, p.file, resp) })
}

// parsePairs reads CSV (RFC 4180). It also accepts what spreadsheets write: a byte order
// mark, and semicolons or tabs between the columns.
func parsePairs(name string, text []byte) ([]*adminv1.LinkPair, error) {
	text = bytes.ToValidUTF8(bytes.TrimPrefix(text, []byte("\ufeff")), []byte("\uFFFD"))
	reader := csv.NewReader(bytes.NewReader(text))
	reader.FieldsPerRecord = -1
	if i := bytes.IndexAny(text, ",;\t"); i >= 0 {
		reader.Comma = rune(text[i])
	}
	var pairs []*adminv1.LinkPair
	for first := true; ; first = false {
		row, err := reader.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		line, _ := reader.FieldPos(0)
		if len(row) != 2 || strings.TrimSpace(row[0]) == "" || strings.TrimSpace(row[1]) == "" {
			return nil, fmt.Errorf("%s:%d: want two columns: your record's number, then the partner's", name, line)
		}
		pair := &adminv1.LinkPair{Line: uint32(line), Local: strings.TrimSpace(row[0]), Partner: strings.TrimSpace(row[1])}
		if !first || !strings.EqualFold(pair.Local, "local") || !strings.EqualFold(pair.Partner, "partner") {
			pairs = append(pairs, pair)
		}
	}
	if len(pairs) == 0 {
		return nil, fmt.Errorf("%s has no pairs", name)
	}
	return pairs, nil
}

func pairsSummary(resp *adminv1.LinkPairsResponse) string {
	var valid, already, invalid int
	for _, r := range resp.Results {
		switch {
		case r.Code != "":
			invalid++
		case r.AlreadyDone:
			already++
		default:
			valid++
		}
	}
	verb := "to link"
	if resp.State == adminv1.ChangeState_CHANGE_STATE_DONE {
		verb = "linked"
	}
	return fmt.Sprintf("%s: %d %s, %d already linked, %d with a problem", resp.System, valid, verb, already, invalid)
}

// writePairs lists the pairs that need attention, and then the totals.
func writePairs(w *render.Text, agent *client, file string, resp *adminv1.LinkPairsResponse) {
	hasHeader := false
	for _, r := range resp.Results {
		note := r.Code + ": " + r.Message
		switch {
		case r.Code != "" && r.Pair.Line > 0:
			note += fmt.Sprintf(" (%s:%d)", file, r.Pair.Line)
		case r.Code != "":
		case len(r.ChangedFields) > 0:
			note = "differs in " + strings.Join(r.ChangedFields, ", ") + "; on_initial_sync decides"
		default:
			continue
		}
		if !hasHeader {
			w.Row("LOCAL", "PARTNER", "NOTE")
			hasHeader = true
		}
		w.Row(render.Clip(&r.Pair.Local), render.Clip(&r.Pair.Partner), note)
	}
	fmt.Fprintln(w, pairsSummary(resp))
	if resp.UnpairedLocal+resp.UnpairedPartner > 0 {
		fmt.Fprintf(w, "in no pair: %d of your records and %d of the partner's; they will sync as new records\n", resp.UnpairedLocal, resp.UnpairedPartner)
	}
	if resp.UnpairedPartner > 0 && slices.ContainsFunc(resp.Results, func(r *adminv1.LinkPairResult) bool { return r.Code != "" }) {
		fmt.Fprintln(w, "warning: if a pair above has a mistyped number, correct it before you resume, or the partner's record is duplicated here")
	}
	if resp.State == adminv1.ChangeState_CHANGE_STATE_REFUSED {
		fmt.Fprintln(w, "nothing was linked: correct the pairs above, or add --partial to link the others")
	}
	if resp.State == adminv1.ChangeState_CHANGE_STATE_DONE && resp.Paused {
		render.Next(w, agent.command("agent resume", resp.System))
	}
}
