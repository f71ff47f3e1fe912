package store

import (
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
)

// A ledger grows to several rows, shrinks and disappears as its invitations expire. Each checkpoint
// must load, scrub, stream and survive a rewrite.
func TestLedgerRowsFollowTheLedger(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s, err := Open(t.TempDir(), Options{MemTableBytes: 2 << 20})
	must(err)
	defer s.Close()
	m := state.New()
	must(s.LoadInto(m))
	step := func(millis int64, c command.Command, wantRows int) {
		t.Helper()
		if r := m.Apply(m.Index()+1, command.Entry{TimeMillis: millis, Commands: []command.Command{c}}).Commands[0]; r.Reason != "" {
			t.Fatalf("%+v", r)
		}
		checkpoint(t, s, m)
		must(verify(s))
		must(s.Rewrite(m))
		img := m.Image()
		mustEqual(t, s, img)
		if len(img.Rows) != wantRows {
			t.Fatalf("at %d ms: %d rows, want %d", millis, len(img.Rows), wantRows)
		}
	}
	p := &pact.Pact{Name: "tickets", Version: 1, Members: []crdt.Site{"acme", "globex"}, Record: "ticket"}
	var values []string
	for i := range 200 {
		values = append(values, fmt.Sprint(strings.Repeat("v", 60), i))
	}
	for i := range 8 { // about 100 KB
		p.Fields = append(p.Fields, pact.Field{Name: crdt.Field(fmt.Sprint("f", i)), Type: pact.TypeEnum, Values: values})
	}
	acme := ledgertest.Identity("acme", "main")
	invite := func(expires byte) command.Command {
		d := ledger.Draft{Pact: p, Agents: []ledger.PublicKey{acme.Public()}}
		e := ledger.New(p.Name).Invite(acme, ledger.NewCode(acme.Public(), [16]byte{expires}), d, "globex", 1, int64(expires))
		return &command.AppendLedger{Site: "acme", Agent: "main", Pact: p.Name, Entries: []ledger.Entry{e}}
	}
	step(1, &command.Bootstrap{Hub: command.HubID{1}, Epoch: 1}, 0)
	step(1, invite(10), 2)
	step(1, invite(20), 4)
	step(10, &command.Audit{}, 2)
	step(20, &command.Audit{}, 0)
}
