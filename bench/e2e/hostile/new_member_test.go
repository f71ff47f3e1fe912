//go:build servers

package hostile_test

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
)

func TestHostileNewMemberDecryptsOnlyCurrentValues(t *testing.T) {
	w := newWorld(t, 1, "")
	acme, _ := w.pair()
	acme.edit(t, "Printer", "summary", value.Text("secret"))
	acme.edit(t, "Printer", "labels", labels("secret"))
	w.awaitTickets(t, "Printer|secret|100|secret|checked", scanner)
	acme.edit(t, "Printer", "summary", value.Text("jammed"))
	acme.edit(t, "Printer", "labels", labels("red"))
	w.awaitTickets(t, printer, scanner)
	initech := w.admit()
	w.probe(t)

	l, stored := w.ledger(), acme.impersonate().history()
	for s, isFounder := range map[*site]bool{acme: true, initech: false} {
		var keys []seal.Key
		for _, k := range l.Keys {
			if secret, ok := l.Unwrap(s.creds.Identity(), k); ok {
				keys = append(keys, seal.Key{ID: k.ID, Secret: secret})
			}
		}
		if text := keyringtest.DecryptAll(keys, stored); strings.Contains(text, "secret") != isFounder || !strings.Contains(text, "jammed") {
			t.Errorf("%s decrypts:\n%s", s.name, text)
		}
	}
}
