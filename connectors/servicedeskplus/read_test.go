package servicedeskplus

import (
	"testing"

	"github.com/entente-sync/entente/connectors"
	sim "github.com/entente-sync/entente/connectors/sim/servicedeskplussim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

func TestRequester(t *testing.T) {
	s := newSite(t, sim.Cloud(), -1)
	o := openObject(t, s.env, requests, Scope{})
	key := mustCreate(t, o)
	if r := mustRead(t, o, key).Requester; !r.Self || r.Customer {
		t.Errorf("the requester of a copy is %+v", r)
	}
	for _, p := range []struct {
		name, email string
		customer    bool
	}{{s.People().Customer.Name, s.People().Customer.Email, true}, {s.People().User().Name, s.People().User().Email, false}} {
		mustWrite(t, o, update(key, values{"requester": value.Text(p.email)}))
		rec, err := connectors.ReadOne(t.Context(), o, key, connectors.Selection{Fields: []string{}})
		if r := rec.Requester; err != nil || r.Name != p.name || r.Customer != p.customer || r.Self {
			t.Errorf("the requester is %+v, %v; want %+v", r, err, p)
		}
	}
}

func TestResolutionIsAComment(t *testing.T) {
	for _, def := range []simkit.Definition{sim.Cloud(), sim.OnPremises()} {
		s := newSite(t, def, -1)
		o := openObject(t, s.env, requests, Scope{})
		key := mustCreate(t, o)
		mustWrite(t, o, update(key, values{"resolution": value.Text("By the partner.")}))
		if rec := mustRead(t, o, key); len(rec.Comments()) > 0 {
			t.Errorf("the account's own resolution is the comment %+v", rec.Comments())
		}
		env := s.env
		env.Auth, env.State = s.Definition.UserAuth, nil
		mustWrite(t, openObject(t, env, requests, Scope{}), update(key, values{"resolution": value.Text("Rebooted.")}))
		rec := mustRead(t, o, key)
		if c := rec.Comments(); len(c) != 1 || c[0].Body != "Rebooted." || c[0].Internal || c[0].Author.Name != s.People().User().Name {
			t.Errorf("the comments are %+v", c)
		}
		if rec := mustRead(t, openObject(t, s.env, requests, Scope{Resolutions: noResolutions}), key); len(rec.Comments()) > 0 {
			t.Errorf("with resolutions: none, the comments are %+v", rec.Comments())
		}
	}
}
