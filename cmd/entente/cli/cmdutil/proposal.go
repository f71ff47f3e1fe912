package cmdutil

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// WriteChanges prints the statements, the changes and the notes of a proposal.
func WriteChanges(w io.Writer, proposal *adminv1.Proposal) {
	for _, p := range proposal.Preparations {
		fmt.Fprintf(w, "-- %s needs these statements:\n%s\n", p.Connection, render.Printable(p.Sql))
	}
	for _, line := range proposal.Changes {
		fmt.Fprintln(w, render.OneLine(line))
	}
	notes := slices.Concat(proposal.Notes, proposal.Warnings)
	if len(proposal.Unselected) > 0 {
		notes = append(notes, "not shared: "+strings.Join(proposal.Unselected, ", ")+"; choose with --share or --ignore of entente sync edit")
	}
	for _, rename := range proposal.PossibleRenames {
		before, after, _ := strings.Cut(rename, "=")
		notes = append(notes, fmt.Sprintf("%s is gone; if it was renamed, use --rename %s, and otherwise share or ignore %s", before, render.Quote(rename), after))
	}
	for _, line := range notes {
		fmt.Fprintln(w, "!", render.OneLine(line))
	}
}
