package notemark

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
)

func TestNotesOfV02(t *testing.T) {
	// The digits follow the formula of version 0.2.
	const answer, unlinked = "Done.\n\nRef. syncnotef2aaa0d08e3a", "Unlinked.\n\nRef. syncnote9f6b6b49d200"
	self := connectors.Actor{Self: true}
	for name, c := range map[string]struct {
		entry connectors.Entry
		want  Mark
	}{
		"own note":                   {connectors.Entry{Author: self, Body: answer, Correlation: strings.Repeat("e", 32)}, AnswerTo("7")},
		"note of an earlier account": {connectors.Entry{Internal: true, Body: unlinked}, UnlinkedAt("desk", 1_800_000_000_000)},
		"public quote by a user":     {connectors.Entry{Body: answer}, ""},
		"copy of a partner's quote":  {connectors.Entry{Author: self, Body: Defuse(answer)}, ""},
		"quote with a hidden gap": {
			connectors.Entry{Author: self, Body: Defuse(strings.Replace(answer, "sync", "sync"+strings.Repeat(zero, 2*markBits), 1))}, "",
		},
		"new note that quotes it": {connectors.Entry{Author: self, Body: New(Edit).Hide(answer)}, New(Edit)},
	} {
		if got := Of(&c.entry); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
