//go:build servers

package up_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/hubspotsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// All HubSpot accounts have one address, so only the key selects the account.
func TestKeyOfAnotherTenantReadsAndWritesNothing(t *testing.T) {
	t.Parallel()
	def := hubspotsim.Definition()
	own, other := simkit.New(def, simkit.Config{Company: "acme"}), simkit.New(def, simkit.Config{Company: "globex"})
	ownKey, otherKey := def.SyncAuth.Secret.Reveal(), def.UserAuth.Secret.Reveal()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.Header.Get("Authorization"), otherKey) {
			own.ServeHTTP(w, r)
			return
		}
		if other.ServeHTTP(w, r); !strings.HasPrefix(r.URL.Path, "/account-info/") {
			t.Errorf("the other account got %s %s", r.Method, r.URL.Path)
		}
	}))
	t.Cleanup(server.Close)
	in := start(t, rig.Binary(t), rig.Dir(t), "--site", "acme")
	in.Write("key", ownKey)
	in.Entente("sync", "connect", "hubspot", "--url", server.URL, "--secret-file", "key", "--set", "poll=1s", "--set", "idle_poll=1s")
	in.Entente("sync", "create", "hubspot", "crm.db", "--kind", "contact")
	wantText(t, in.read(in.console.Get(in.console.URL+"/connections/hubspot")), "Tenant", "acme (")

	list, err := in.API().ListConnections(t.Context(), &adminv1.ListConnectionsRequest{})
	must(t, err)
	wantText(t, in.post("/connections/hubspot/secret", "secret", otherKey, "revision", list.Revision), "account globex (", "from acme (")

	isStopped := func() bool {
		out, _ := in.Try("status", "-o", "json") // it fails while the system is stopped
		return strings.Contains(out, "system.other_tenant")
	}
	file := only(t, in.Dir, "secrets", "hubspot.*")
	rig.WriteFile(t, file, otherKey)
	rig.Until(t, "the refusal of the file", isStopped)
	rig.WriteFile(t, file, ownKey)
	rig.Until(t, "the right key", func() bool { return !isStopped() })
}
