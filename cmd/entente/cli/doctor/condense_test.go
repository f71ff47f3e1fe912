package doctor

import (
	"slices"
	"testing"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

func TestCondenseKeepsEveryDistinctFailure(t *testing.T) {
	var all []*adminv1.Problem
	for _, table := range []string{"a", "b", "c", "d"} {
		all = append(all, &adminv1.Problem{Check: "clock", Subject: "system " + table, Severity: problem.Skipped}, &adminv1.Problem{Check: "creds", Subject: "system " + table, Severity: problem.Critical, Message: "no table " + table})
	}
	var got []string
	for _, f := range Condense(all) {
		got = append(got, f.Check+" "+f.Subject)
	}
	if want := []string{"clock system a and 3 more", "creds system a", "creds system b", "creds system c", "creds system d"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if few := all[:6]; !slices.Equal(Condense(few), few) {
		t.Errorf("three systems became %v", Condense(few))
	}
}

func TestCondenseShowsACommonFailureOnce(t *testing.T) {
	var all []*adminv1.Problem
	for _, name := range []string{"db-a", "db-b", "db-c", "db-d"} {
		all = append(all, &adminv1.Problem{Check: "creds", Subject: "system " + name, Severity: problem.Critical, Message: name + ": the password is wrong"})
	}
	if got := Condense(all); len(got) != 1 || got[0].Subject != "system db-a and 3 more" || got[0].Message != all[0].Message {
		t.Errorf("got %v", got)
	}
}
