package demo

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func checkOneWay(t *testing.T, source string) {
	t.Helper()
	d, err := Open(t.Context(), Config{Sockets: socketDir(t)}, [2]string{source, "slack"})
	must(t, err)
	o := &oneWay{d, d.sides[0], d.sides[1]}
	t.Cleanup(func() { must(t, o.Close()) })
	run(t, o.Demo)
	o.check(t)
}

func TestJiraToSlack(t *testing.T) {
	t.Parallel()
	checkOneWay(t, "jira")
}

func TestCompareThreadsFindsDifferences(t *testing.T) {
	thread := func(title string, replies int) simkit.Ticket {
		return simkit.Ticket{Fields: fieldMap{"title": title}, Comments: slices.Repeat([]simkit.Comment{{Text: "hello"}}, replies)}
	}
	want := []*expectedThread{{title: "Lead", replies: []string{"hello"}}}
	for _, shown := range [][]simkit.Ticket{nil, {thread("Lead", 1), thread("Lead", 1)}, {thread("Other", 1)}, {thread("Lead", 0)}, {thread("Lead", 2)}} {
		if compareThreads(shown, want) == nil {
			t.Errorf("%+v was accepted", shown)
		}
	}
}
