package uplink_test

import (
	"errors"
	"math"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

func TestHostileHistory(t *testing.T) {
	ops := []crdt.Op{crdttest.Op(crdt.StampOf(1000, 0), "acme", 1, "hello")}
	ops[0].Key.Pact = helpdesk
	self := identity.Agent{Site: ops[0].Author.Site, Name: ops[0].Author.Agent}
	keys := keyring.New(keyringtest.Keys(&pact.Pact{Name: helpdesk, Version: 1}, self, []identity.Agent{self}, 0))
	if err := keys.Sign(helpdesk, crdt.Pointers(ops)); err != nil {
		t.Fatal(err)
	}
	genuine, forged := ops[0], ops[0]
	forged.Stamp++
	for name, tc := range map[string]struct {
		op   crdt.Op
		want error
	}{
		"genuine": {genuine, nil},
		"forged":  {forged, keyring.ErrUnverified},
	} {
		h := &hub{versions: []wire.Version{{Entry: wire.Entry{Offset: 1, Register: crdt.NewRegister(tc.op, crdt.Position{Epoch: 1, Offset: 1})}}}}
		withLoop(t, h, func(_ *config, a *agent) { a.keys = keys }, func(t *testing.T, w *fixture) {
			history, err := w.loop.History(t.Context(), wire.HistoryQuery{Key: tc.op.Key})
			if !errors.Is(err, tc.want) || (len(history.Versions) == 1) != (tc.want == nil) {
				t.Errorf("%s: History returned %d versions and %v, want %v", name, len(history.Versions), err, tc.want)
			}
			past, err := w.loop.AsOf(t.Context(), wire.AsOfQuery{Key: tc.op.Key.Sibling(""), Millis: 1})
			if !errors.Is(err, tc.want) || (len(past.Versions) == 1) != (tc.want == nil) {
				t.Errorf("%s: AsOf returned %d versions and %v, want %v", name, len(past.Versions), err, tc.want)
			}
		})
	}
}

func TestHostileIncarnationInHandshake(t *testing.T) {
	h := &hub{onHandshake: func(r *wire.HandshakeResponse) error {
		r.Pacts[0].Authors = []wire.AuthorState{{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: math.MaxUint64}, Seen: 1}}
		return nil
	}}
	withLoop(t, h, nil, func(t *testing.T, w *fixture) {
		if got := eventsOf[event.Handshake](w.agent); len(got) > 0 || !strings.Contains(w.loop.Status().Problem, "impossible author") {
			t.Errorf("the core received %v; status %+v", got, w.loop.Status())
		}
	})
}
