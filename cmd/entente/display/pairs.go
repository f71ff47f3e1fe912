package display

import (
	"fmt"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/connectors/csv/sheet"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// followerKind marks a follower in the optional third column.
const followerKind = "follower"

// PairRows returns the lines of a CSV file that [ParsePairs] reads.
func PairRows(pairs []*adminv1.LinkPair) [][]string {
	rows := [][]string{{"local", "partner", "kind"}}
	for _, pair := range pairs {
		row := []string{pair.Local, pair.Partner, ""}
		if pair.Follows {
			row[2] = followerKind
		}
		rows = append(rows, row)
	}
	return rows
}

// ParsePairs reads the lines of a CSV file, among whose cells the agent finds the pairs.
func ParsePairs(name string, content []byte) (pairs []*adminv1.LinkPair, err error) {
	lines, err := sheet.ReadLines(content)
	if err != nil {
		return nil, fmt.Errorf("%s %w", name, err)
	}
	width := 0
	for _, l := range lines {
		width = max(width, len(l.Cells))
		pairs = append(pairs, &adminv1.LinkPair{Line: uint32(l.Number), Cells: l.Cells, Follows: len(l.Cells) == 3 && l.Cells[2] == followerKind})
	}
	switch {
	case width < 2:
		return nil, fmt.Errorf("%s needs two columns, with the numbers of the two records of each pair", name)
	case width > admin.MaxPairColumns:
		return nil, fmt.Errorf("%s has %d columns, and the limit is %d; keep only the two with the records' numbers", name, width, admin.MaxPairColumns)
	}
	return pairs, nil
}

// PairsSummary counts the pairs of a preview or a result, in one line.
func PairsSummary(resp *adminv1.LinkPairsResponse) string {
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
