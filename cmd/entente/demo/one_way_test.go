package demo

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func checkOneWay(t *testing.T, source string) {
	t.Helper()
	o, err := OpenOneWay(t.Context(), Config{Sockets: socketDir(t)}, [2]string{source, "slack"})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- o.Run(ctx) }()
	if report := o.Check(ctx); !report.OK {
		t.Errorf("%+v", report)
	}
	stop()
	if err := errors.Join(<-done, o.Close()); err != nil {
		t.Error(err)
	}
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
