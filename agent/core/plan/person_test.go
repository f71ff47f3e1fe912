package plan

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
)

func TestUnassignment(t *testing.T) {
	for u, want := range map[Unassignment]bool{
		{}:                           false,
		{Seen: true}:                 true,
		{Received: true}:             true,
		{Fallback: true}:             true,
		{Kept: true, Seen: true}:     false,
		{Kept: true, Received: true}: false,
	} {
		if got := u.Clears(); got != want {
			t.Errorf("%+v: Clears() = %v, want %v", u, got, want)
		}
	}
}

func TestUnknownPerson(t *testing.T) {
	fallback, clearing := model.PersonPolicy{Fallback: "desk"}, model.PersonPolicy{Clear: true}
	for _, c := range []struct {
		UnknownPerson
		user  string
		write bool
	}{
		{UnknownPerson{Empty: true}, "", false},
		{UnknownPerson{Policy: fallback}, "", false},
		{UnknownPerson{Policy: fallback, Empty: true}, "desk", true},
		{UnknownPerson{Policy: fallback, Empty: true, Removed: "kim"}, "kim", true},
		{UnknownPerson{Policy: clearing}, "", true},
		{UnknownPerson{Policy: clearing, Empty: true, Removed: "kim"}, "", false},
	} {
		if user, write := c.Decide(); user != c.user || write != c.write {
			t.Errorf("%+v: got %q, %v", c, user, write)
		}
	}
}
