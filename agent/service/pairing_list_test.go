package service

import (
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// readList returns the pairs of a list whose lines are separated by slashes, or the code of its error.
func readList(text string, local, other *pairIndex, names [2]sideNames) string {
	var lines []*adminv1.LinkPair
	for line := range strings.SplitSeq(text, " / ") {
		lines = append(lines, &adminv1.LinkPair{Cells: strings.Split(line, ",")})
	}
	l, err := readPairList(lines, [2]*pairIndex{local, other}, names)
	if err != nil {
		return adminrpc.CodeOf(err)
	}
	var pairs []string
	for _, pair := range l.pairs() {
		pairs = append(pairs, pair.Local+"="+pair.Partner)
	}
	return strings.Join(pairs, " ")
}

func TestListOfPairsIsReadByItsHeader(t *testing.T) {
	tickets, issues := indexOfTitles("", "a", "b", "c", "d", "e", "f", "g", "h"), indexOfTitles("OPS-", "w", "x", "y", "z")
	names := [2]sideNames{{byID: {"desk"}, byProduct: {"zendesk"}, byNoun: {"ticket"}}, {byID: {"team"}, byProduct: {"jira"}, byScope: {"OPS"}, byNoun: {"issue"}}}
	const numbered, right = " / 1,7,OPS-1 / 2,5,OPS-2 / 3,8,OPS-3", "7=OPS-1 5=OPS-2 8=OPS-3"
	for text, want := range map[string]string{
		"No,Zendesk,Jira" + numbered:                                      right,
		"#,zendesk_ticket_id,Jira OPS key" + numbered:                     right,
		"Zendesk comments,ZendeskID,Key" + numbered:                       right,
		"Row,Ticket,Issue" + numbered:                                     right,
		"Row,Ticket,Jira ticket" + numbered:                               right,
		"Ticket no,desk,team" + numbered:                                  right,
		"No,local,partner" + numbered:                                     right,
		"Export / Rows,3 / No,Zendesk,Jira" + numbered:                    right,
		"Zendesk,Jira / No,Zendesk,Jira" + numbered:                       right,
		"No,Zendesk,Jira" + numbered + " / No,Zendesk,Jira / Total":       right,
		"No,Zendesk,Jira / 1,70,OPS-1 / 2,ZD-5,OPS-2 / 3,,OPS-3":          "70=OPS-1 ZD-5=OPS-2",
		"Jira,Jira ID,Zendesk / OPS-1,10001,7 / OPS-2,10002,5":            "7=OPS-1 5=OPS-2",
		"local,partner / OPS-1,7 / OPS-2,5":                               "7=OPS-1 5=OPS-2",
		"No,Zendesk,Jira / 1,7.0,OPS-1 / 2,５,OPS-2 / 3,1.000,OPS-3":       "7=OPS-1 5=OPS-2 1.000=OPS-3",
		"OPS-1,7 / OPS-2,5":                                               "7=OPS-1 5=OPS-2",
		"1,OPS-1,Printer 2 / 2,OPS-2,Scanner":                             "1=OPS-1 2=OPS-2",
		"77,OPS-77 / 7,OPS-1":                                             "77=OPS-77 7=OPS-1",
		"7,1,OPS-1 / 5,1,OPS-2 / 8,1,OPS-3":                               right,
		"7,https://e.org/browse/7,OPS-1 / 5,https://e.org/browse/5,OPS-2": "7=OPS-1 5=OPS-2",

		"No,Old,New" + numbered:                              codeColumns,
		"No,Old,Jira" + numbered:                             codeColumns,
		"Zendesk no,Zendesk ID,Jira" + numbered:              codeColumns,
		"Zendesk comments,ID,Jira" + numbered:                codeColumns,
		numbered[3:]:                                         codeColumns,
		"1,7,OPS-1 / 2,50,OPS-2 / 3,80,OPS-3":                codeColumns,
		"1,ZD-7,OPS-1 / 2,ZD-5,OPS-2":                        codeColumns,
		"4,7,OPS-1 / 2,5,OPS-2 / 6,80,OPS-3":                 codeColumns,
		"Zendesk,Key,Parent / 7,OPS-1,OPS-3 / 5,OPS-2,OPS-4": codeColumns,
	} {
		if got := readList(text, &tickets, &issues, names); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

// Both systems have the numbers 1 to 3, so only the header or the titles show which column is whose.
func TestListOfPairsWithPlainNumbersOnBothSides(t *testing.T) {
	local, other := indexOfTitles("", "Crash", "Hang", "Leak"), indexOfTitles("", "[3] Leak", "Crash", "Hang")
	names := [2]sideNames{{byID: {"redmine"}, byProduct: {"redmine"}}, {byID: {"redmine-2"}, byProduct: {"redmine"}}}
	for text, want := range map[string]string{
		"theirs,votes,ours / 2,1,1 / 1,1,3 / 3,1, / short / 3,1,9": "1=2 3=1 9=3",
		"redmine-2,redmine / 1,2 / 2,3":                            "2=1 3=2",
		"local,partner / 2,1 / 3,2":                                "1=2 2=3",
		"1,1 / 2,2":                                                "1=1 2=2",
	} {
		if got := readList(text, &local, &other, names); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
	other = indexOfTitles("", "x", "y", "z")
	for text, want := range map[string]string{"1,2 / 2,3": codeColumns, "partner,local / 1,2 / 2,3": "2=1 3=2"} {
		if got := readList(text, &local, &other, names); got != want {
			t.Errorf("%s without equal titles: got %q, want %q", text, got, want)
		}
	}
}

func TestLongListWithNumberedLinesIsRefused(t *testing.T) {
	const n = 3 * sampleLines
	tickets, issues := indexOfTitles("", make([]string, n)...), indexOfTitles("OPS-", make([]string, n)...)
	lines := make([]string, n)
	for i := range lines {
		lines[i] = fmt.Sprintf("%d,%d,OPS-%[1]d", i+1, 5*i+7) // most tickets are not in the sync
	}
	if got := readList(strings.Join(lines, " / "), &tickets, &issues, [2]sideNames{}); got != codeColumns {
		t.Errorf("got %.40q", got)
	}
}

func TestRefusalNamesTheColumns(t *testing.T) {
	l := &pairList{header: []string{"No", "Old", "New"}}
	choice := func(local int) columnChoice {
		return columnChoice{columns: [2]*pairColumn{{number: local}, {number: 2}}}
	}
	err := l.ambiguity(choice(0), choice(1), [2]sideNames{{byID: {"jira", "acme"}}, {byID: {"globex", "jira"}}})
	const want = "column 1 (No) for acme with column 3 (New) for globex, or column 2 (Old) for acme with column 3 (New) for globex"
	if !strings.Contains(err.Error(), want) {
		t.Errorf("got %v", err)
	}
}
