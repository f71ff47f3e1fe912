package rig_test

import (
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

func TestCount(t *testing.T) {
	for _, c := range []struct {
		text, want string
		n          int
	}{
		{"Tied to Globex OPS-1 (http://127.0.0.1:1/OPS-1) for now.", "**Tied** to Globex OPS\\-1 for now.", 1},
		{`<p>Ana&#39;s <a href="https://x.example/">#1</a></p>`, "Ana's #1", 1},
		{"Tied to OPS-10.", "Tied to OPS-1.", 0},
		{"Tied to OPS-2 (http://127.0.0.1:1/).", "Tied to OPS-1.", 0},
		{"Tied to Globex OPS-1 for now. Tied to Jira #2 for now.", "Tied to " + rig.AnyTicket.Link() + " for now.", 2},
		{"Tied to Globex for good.", "Tied to " + rig.Any + " for now.", 0},
	} {
		if got := rig.Count(c.text, c.want); got != c.n {
			t.Errorf("Count(%q, %q) = %d, want %d", c.text, c.want, got, c.n)
		}
	}
}
