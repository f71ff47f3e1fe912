package ledger

import (
	"fmt"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/formattest"
	"github.com/entente-sync/entente/crdt/pact"
	pactv1 "github.com/entente-sync/entente/proto/entente/pact/v1"
)

// A ledger has no version of its own. It changes only together with the format of the pacts in it.
func TestSignedEncodingsArePinned(t *testing.T) {
	acme := NewIdentity("acme", "main", [32]byte{1})
	terms := &pact.Pact{Name: "ops", Version: 1, Members: []crdt.Site{"acme"}, Record: "ticket", Fields: []pact.Field{{Name: "title", Type: pact.TypeText}}}
	first, err := Found(terms, [32]byte{}, 3, acme) // without a wrapped key, which has random bytes
	if err != nil {
		t.Fatal(err)
	}
	l, err := Load("ops", []Entry{first})
	if err != nil {
		t.Fatal(err)
	}
	formattest.Pin(t, "ledger", pact.Format, append(formattest.Schema(pactv1.File_entente_pact_v1_pact_proto),
		fmt.Sprintf("version %x", first), fmt.Sprintf("statement %x", l.Erase(acme, 4)),
		fmt.Sprintf("contexts of wraps %x %x", l.wrapInfo(Hash{5}, false), l.wrapInfo(Hash{5}, true)))...)
}
