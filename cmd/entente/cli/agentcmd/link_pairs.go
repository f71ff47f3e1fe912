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
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

const linkPairsHelp = `

With --file or --match-field, link many records that another tool has synced, without creating anything. Run this on an agent
that was started with --paused, after the partner has shared its records. The file is CSV with two columns: the number or URL of
your record, then that of the partner's. An optional first line reads local,partner. Existing comments and attachments are not
copied again. See docs/switch-from-another-tool.md.`

// pairsFlags are the flags of the bulk form of entente record link.
type pairsFlags struct {
	file, field, partner, since string
	partial                     bool
}

func (p *pairsFlags) add(c *cobra.Command) {
	c.Flags().StringVarP(&p.file, "file", "f", "", "CSV file of pairs to link")
	c.Flags().StringVar(&p.field, "match-field", "", "local field that holds the partner's number or URL")
	c.Flags().StringVar(&p.partner, "partner", "", "site, or site/system, whose numbers the pairs use (default: any)")
	c.Flags().StringVar(&p.since, "since", "", "also sync comments and attachments made since this time, such as 2026-03-01T18:00:00Z")
	c.Flags().BoolVar(&p.partial, "partial", false, "link the valid pairs, and keep the local records of the others out of the sync")
	c.MarkFlagsMutuallyExclusive("file", "match-field")
}

func (p *pairsFlags) bulk() bool { return p.file != "" || p.field != "" }

// checkArgs validates the arguments of both forms of entente record link.
func (p *pairsFlags) checkArgs(c *cobra.Command, args []string) error {
	switch {
	case p.bulk():
		return cobra.ExactArgs(0)(c, args)
	case p.partner != "" || p.since != "" || p.partial:
		return errors.New("--partner, --since and --partial need --file or --match-field")
	}
	return cobra.ExactArgs(2)(c, args)
}

func (p *pairsFlags) run(c *cobra.Command, f *verbFlags, asked *admin.TieAsked) (err error) {
	r := admin.PairsRequest{
		System: asked.System, Pact: asked.Pact, Apply: asked.Apply, By: whoami(), Reason: f.reason,
		Partner: p.partner, Field: p.field, Partial: p.partial,
	}
	if p.since != "" {
		if r.Since, err = time.Parse(time.RFC3339, p.since); err != nil {
			return render.Usagef("--since %q is not a time such as 2026-03-01T18:00:00Z", p.since)
		}
	}
	if p.file != "" {
		text, err := os.ReadFile(p.file)
		if err != nil {
			return render.UsageError(err)
		}
		if r.Pairs, err = parsePairs(p.file, text); err != nil {
			return render.UsageError(err)
		}
	}
	client, err := f.client()
	if err != nil {
		return err
	}
	out, err := client.LinkPairs(c.Context(), r)
	if err != nil {
		return err
	}
	ok := out.State == admin.PairsPlanned || out.State == admin.PairsDone
	if render.Structured(c) {
		err = render.Print(c, render.Result{OK: ok, Summary: pairsSummary(&out), Result: out})
	} else {
		err = writePairs(c.OutOrStdout(), p.file, &out)
	}
	if err == nil && !ok {
		return render.Exit(render.ExitInvalid)
	}
	return err
}

// parsePairs reads CSV (RFC 4180). It also accepts what spreadsheets write: a byte order
// mark, and semicolons or tabs between the columns.
func parsePairs(name string, text []byte) ([]admin.Pair, error) {
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	reader := csv.NewReader(bytes.NewReader(text))
	reader.FieldsPerRecord = -1
	if i := bytes.IndexAny(text, ",;\t"); i >= 0 {
		reader.Comma = rune(text[i])
	}
	var pairs []admin.Pair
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
		pair := admin.Pair{Line: line, Local: strings.TrimSpace(row[0]), Partner: strings.TrimSpace(row[1])}
		if !first || !strings.EqualFold(pair.Local, "local") || !strings.EqualFold(pair.Partner, "partner") {
			pairs = append(pairs, pair)
		}
	}
	if len(pairs) == 0 {
		return nil, fmt.Errorf("%s has no pairs", name)
	}
	return pairs, nil
}

func pairsSummary(r *admin.PairsResult) string {
	var valid, already, invalid int
	for i := range r.Pairs {
		switch {
		case r.Pairs[i].Code != "":
			invalid++
		case r.Pairs[i].Already:
			already++
		default:
			valid++
		}
	}
	verb := "to link"
	if r.State == admin.PairsDone {
		verb = "linked"
	}
	return fmt.Sprintf("%s: %d %s, %d already linked, %d with a problem", r.System, valid, verb, already, invalid)
}

// writePairs lists the pairs that need attention, and then the totals.
func writePairs(w io.Writer, file string, r *admin.PairsResult) error {
	table := render.NewTable(w)
	header := "LOCAL\tPARTNER\tNOTE\n"
	for i := range r.Pairs {
		p := &r.Pairs[i]
		note := p.Code + ": " + p.Message
		switch {
		case p.Code != "" && p.Line > 0:
			note += fmt.Sprintf(" (%s:%d)", file, p.Line)
		case p.Code != "":
		case len(p.Differs) > 0:
			note = "differs in " + strings.Join(p.Differs, ", ") + "; on_initial_sync decides"
		default:
			continue
		}
		fmt.Fprintf(table, "%s%s\t%s\t%s\n", header, render.Clip(&p.Local), render.Clip(&p.Partner), note)
		header = ""
	}
	if err := table.Flush(); err != nil {
		return err
	}
	fmt.Fprintln(w, pairsSummary(r))
	if r.UnpairedLocal+r.UnpairedPartner > 0 {
		fmt.Fprintf(w, "in no pair: %d of your records and %d of the partner's; they will sync as new records\n", r.UnpairedLocal, r.UnpairedPartner)
	}
	if r.UnpairedPartner > 0 && slices.ContainsFunc(r.Pairs, func(p admin.PairResult) bool { return p.Code != "" }) {
		fmt.Fprintln(w, "warning: if a pair above has a mistyped number, correct it before you resume, or the partner's record is duplicated here")
	}
	switch {
	case r.State == admin.PairsRefused:
		fmt.Fprintln(w, "nothing was linked\nnext: correct the pairs above, or add --partial to link the others")
	case r.State == admin.PairsStale:
		fmt.Fprintf(w, "nothing was linked: the pairs have changed since the dry run\nnext: repeat the command with --plan %s\n", r.Hash)
	case r.State == admin.PairsPlanned:
		fmt.Fprintf(w, "dry run: nothing was linked\nnext: repeat the command with --plan %s\n", r.Hash)
	case r.Paused:
		fmt.Fprintf(w, "next: entente agent resume %s\n", r.System)
	}
	return nil
}
