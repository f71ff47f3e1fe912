package display

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"strings"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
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

// ParsePairs reads the lines of a CSV file (RFC 4180), among whose cells the agent finds the pairs. It also accepts what
// spreadsheets write: a byte order mark, and semicolons or tabs between the columns.
func ParsePairs(name string, text []byte) ([]*adminv1.LinkPair, error) {
	text = bytes.ToValidUTF8(bytes.TrimPrefix(text, []byte("\ufeff")), []byte("\uFFFD"))
	reader := csv.NewReader(bytes.NewReader(text))
	reader.FieldsPerRecord = -1
	i := bytes.IndexAny(text, ",;\t")
	if i < 0 {
		return nil, fmt.Errorf("%s needs two columns, with the numbers of the two records of each pair", name)
	}
	reader.Comma = rune(text[i])
	var pairs []*adminv1.LinkPair
	for {
		row, err := reader.Read()
		if errors.Is(err, io.EOF) {
			return pairs, nil
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		line, _ := reader.FieldPos(0)
		pairs = append(pairs, &adminv1.LinkPair{Line: uint32(line), Cells: lists.Map(row, strings.TrimSpace), Follows: len(row) == 3 && row[2] == followerKind})
	}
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
