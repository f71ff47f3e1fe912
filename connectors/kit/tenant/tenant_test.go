package tenant_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/kit/tenant"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
)

func TestOtherTenantIsRefused(t *testing.T) {
	t.Parallel()
	specs, err := all.Specs()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"hubspot", "linear", "mailchimp", "salesforce", "shopify", "slack", "stripe"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			def, _ := simulators.Lookup(name)
			spec := specs[def.Connector]
			var current atomic.Pointer[simkit.Server]
			var requests sync.Map // the different requests for anything but a token
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if dump, _ := httputil.DumpRequest(r, true); !strings.HasSuffix(r.URL.Path, "token") {
					requests.Store(string(dump), true)
				}
				current.Load().ServeHTTP(w, r)
			}))
			defer server.Close()
			env := connectors.Env{Name: name, URL: server.URL, Auth: def.SyncAuth, State: &connectors.MemoryState{}}
			env.Options, _ = options.Parse(spec.Options, def.Options)
			// check connects to a company's account, and returns the number of different requests that it has got.
			check := func(company string) (calls int, err error) {
				sim := simkit.New(def, simkit.Config{Company: company, Quota: -1})
				defer sim.Close()
				current.Store(sim)
				requests.Clear()
				conn, err := tenant.Open(spec, env)
				if err != nil {
					t.Fatal(err)
				}
				defer conn.Close()
				scope, _ := options.Parse(spec.Scope, def.Scope)
				object, err := conn.Object(connectors.ObjectConfig{Name: name, Scope: scope})
				if err != nil {
					t.Fatal(err)
				}
				err = object.(connectors.Checker).Check(t.Context())
				for range requests.Range {
					calls++
				}
				return calls, err
			}

			if _, err := check("acme"); err != nil {
				t.Fatal(err)
			}
			first, _ := tenant.Stored(env.State)
			calls, err := check("globex")
			e, _ := errors.AsType[*connectors.Error](err)
			if first.ID == "" || e == nil || e.Field != tenant.Setting || !strings.Contains(e.Message, first.ID) || calls != 1 {
				t.Fatalf("after the tenant %q, another one got %d calls and the error %v", first, calls, err)
			}

			env.Tenant = e.Message[strings.LastIndex(e.Message, " ")+1:] // a person follows the advice
			if _, err := check("globex"); err != nil {
				t.Errorf("the confirmed tenant: %v", err)
			}
			if _, err := check("acme"); err == nil {
				t.Error("the former tenant is still accepted")
			}
		})
	}
}
