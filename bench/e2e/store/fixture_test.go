//go:build servers || long

package store_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

const example = "deploy/examples/bindings/warehouse"

// realStores replace the simulated WooCommerce in TestShopDay.
var realStores = os.Getenv("WOOCOMMERCE_STORES")

var tables = []string{"products", "variants", "stock", "customers", "orders", "order_lines"}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startPostgres(t *testing.T) *pgtest.Server {
	t.Helper()
	server, err := pgtest.Start(15)
	if errors.Is(err, pgtest.ErrNotInstalled) {
		t.Skip(err)
	}
	must(t, err)
	t.Cleanup(server.Close)
	return server
}

// exampleFile returns a file of the example.
func exampleFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(rig.Root(t), example, name))
	must(t, err)
	return string(text)
}

// sites are the agents of a test.
type sites struct {
	t       *testing.T
	agents  []*rig.Server
	timeout time.Duration // of each wait
}

// world is a store and a warehouse that share the pacts catalog and order.
type world struct {
	sites
	shop  *simkit.Server
	db    *pgtest.Database
	proxy *pgtest.Proxy // between the warehouse's agent and its database

	store, warehouse *rig.Server // the agents

	mu             sync.Mutex
	deltas         map[string]bool // bodies of Shopify's inventory adjustments
	repeatedDeltas int
}

// newWorld starts everything, with no records on either side.
func newWorld(t *testing.T, d simkit.Definition, seed uint64) *world {
	t.Helper()
	w := &world{sites: sites{t: t, timeout: rig.Timeout}, shop: simkit.New(d, simkit.Config{Quota: -1, Seed: seed}), deltas: map[string]bool{}}
	t.Cleanup(w.shop.Close)
	api := httptest.NewServer(w)
	t.Cleanup(api.Close)

	server := startPostgres(t)
	var err error
	w.db, err = server.NewDatabase(t.Context(), exampleFile(t, "schema.sql"), tables...)
	must(t, err)
	t.Cleanup(w.db.Close)
	w.proxy, err = server.NewProxy()
	must(t, err)
	t.Cleanup(w.proxy.Close)

	hub := startHub(t)
	w.store, w.warehouse = joinShop(t, hub, "store", d, api.URL), joinWarehouse(t, hub, "warehouse", w.db, w.proxy.Addr)
	w.agents = []*rig.Server{w.store, w.warehouse}
	agree(t, w.store, d.Connector, w.warehouse, "warehouse", "postgres")
	return w
}

func startHub(t *testing.T) *rig.Server {
	return rig.StartHub(t, rig.Binary(t), "storage: {ballast_bytes: 0}", "timing: {heartbeat_timeout: 1s}")
}

// join starts the agent of a site with one connection.
func join(t *testing.T, hub *rig.Server, site, connector, url, secret string, auth, options map[string]string) *rig.Server {
	binary := hub.Command[0]
	agent := rig.NewServer(t, binary, "agent")
	agent.Entente("agent", "init", hub.Token(site))
	path := filepath.Join(agent.Dir, "agent.yaml")
	written, err := os.ReadFile(path)
	must(t, err)
	auth["secret_file"] = "secret"
	rig.WriteFile(t, filepath.Join(agent.Dir, "secret"), secret)
	rig.WriteFile(t, path, fmt.Sprintf(`apiVersion: entente/v1
kind: Agent
metadata: {site: %s, name: main}
dir: data
metrics: %s
%sbindings: [bindings]
connections:
  %s:
    connector: %[4]s
    url: %q
    auth: %s
    options: %s
    poll: %[8]s
    idle_poll: %[8]s
    rate: 500
    ambiguous_wait: 5s
`, site, agent.Metrics, hubSection.Find(written), connector, url, yamlfile.FormatMapping(auth), yamlfile.FormatMapping(options), choose(realStores == "", "250ms", "5s")))
	agent.Start()
	rig.Eventually(t, "the agent's admin API", func() error {
		_, err := rig.Try(t, agent.Dir, binary, "sync", "list")
		return err
	})
	return agent
}

func joinShop(t *testing.T, hub *rig.Server, site string, d simkit.Definition, url string) *rig.Server {
	auth := map[string]string{"method": string(d.SyncAuth.Method), "username": d.SyncAuth.Username}
	if d.SyncAuth.ClientID != "" {
		auth = map[string]string{"method": string(d.SyncAuth.Method), "client_id": d.SyncAuth.ClientID}
	}
	return join(t, hub, site, d.Connector, url, d.SyncAuth.Secret.Reveal(), auth, d.Options)
}

func joinWarehouse(t *testing.T, hub *rig.Server, site string, db *pgtest.Database, address string) *rig.Server {
	return join(t, hub, site, "postgres", db.URL(address), pgtest.Password, map[string]string{"method": "basic", "username": db.Name}, nil)
}

// agree makes a store and its partner share the pacts catalog and order. A store gets its ready bindings,
// and a warehouse those of the example.
func agree(t *testing.T, store *rig.Server, connector string, partner *rig.Server, partnerSite, partnerConnector string) {
	for _, pact := range []string{"catalog", "order"} {
		code := rig.InvitationCode(store.Entente("sync", "invite", partnerSite, "--pact", pact, "--from", connector))
		partner.Entente("sync", "accept", code, "--yes")
		if file := "bindings/" + pact + ".yaml"; partnerConnector == "postgres" {
			rig.WriteFile(t, filepath.Join(partner.Dir, file), exampleFile(t, file))
		} else {
			partner.Entente("config", "init", "--from", partnerConnector, "--pact", pact)
		}
	}
	partner.Entente("agent", "reload")
}

var hubSection = regexp.MustCompile(`(?m)^hub:.*\n(?: .*\n)*`)

// ServeHTTP serves the store's API, and counts the adjustments whose idempotency key was used before.
func (w *world) ServeHTTP(rw http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the agent was killed
	}
	if bytes.Contains(body, []byte("inventoryAdjustQuantities")) {
		w.mu.Lock()
		if w.deltas[string(body)] {
			w.repeatedDeltas++
		}
		w.deltas[string(body)] = true
		w.mu.Unlock()
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	w.shop.ServeHTTP(rw, r)
}

// edit acts as a person in the store.
func (w *world) edit(f func(simkit.Editor) error) (err error) {
	w.shop.Edit(func(e simkit.Editor) { err = f(e) })
	return err
}

func (w *world) exec(sql string, args ...any) error {
	_, err := w.db.Admin.Exec(w.t.Context(), sql, args...)
	return err
}

// query returns the rows of a query with one text column.
func (w *world) query(sql string) []string {
	w.t.Helper()
	rows, err := w.db.Admin.Query(w.t.Context(), sql)
	must(w.t, err)
	texts, err := pgx.CollectRows(rows, pgx.RowTo[string])
	must(w.t, err)
	return texts
}

// metric returns the sum of the series of an agent's metric entente_agent_NAME.
func (w *sites) metric(agent *rig.Server, name string) (sum float64) {
	w.t.Helper()
	text, err := rig.Get("http://" + agent.Metrics + "/metrics")
	must(w.t, err)
	series := regexp.MustCompile(`(?m)^entente_agent_`+name+`(?:\{.*\})? (\S+)$`).FindAllStringSubmatch(text, -1)
	if len(series) == 0 {
		w.t.Fatalf("the agent has no metric %s", name)
	}
	for _, m := range series {
		var v float64
		_, err := fmt.Sscan(m[1], &v)
		must(w.t, err)
		sum += v
	}
	return sum
}

// checkHolds reports an error unless the output of "entente inbox" has a code at both sites. "" stands for no holds.
func (w *sites) checkHolds(want string) (err error) {
	for _, agent := range w.agents {
		if want == "" {
			err = errors.Join(err, agent.CheckNoHolds())
		} else if out, _ := agent.Try("inbox", "--all", "--kind=change,approval", "-o=wide"); !strings.Contains(out, want) {
			err = errors.Join(err, fmt.Errorf("got these holds, want %s:\n%s", want, out))
		}
	}
	return err
}
