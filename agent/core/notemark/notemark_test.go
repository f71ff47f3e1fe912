package notemark

import (
	"testing"

	"github.com/entente-sync/entente/connectors"
)

func TestOf(t *testing.T) {
	mark := New(Edit, "title", "x")
	body := "<p>Ref. " + string(mark) + "</p>"
	self := connectors.Actor{Self: true}
	for name, c := range map[string]struct {
		entry connectors.Entry
		want  Mark
	}{
		"own public note":             {connectors.Entry{Author: self, Body: body}, mark},
		"note of an earlier account":  {connectors.Entry{Internal: true, Body: body}, mark},
		"public quote by a user":      {connectors.Entry{Body: body}, ""},
		"copy of a partner's quote":   {connectors.Entry{Author: self, Body: Defuse(body)}, ""},
		"copy that only has the word": {connectors.Entry{Author: self, Body: "syncnote"}, ""},
	} {
		if got := Of(&c.entry); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
	if mark.Kind() != Edit || mark == New(Edit, "titlex") || len(Defuse(body)) != len(body) {
		t.Errorf("mark %q has the wrong kind, is ambiguous, or changes length when defused", mark)
	}
}
