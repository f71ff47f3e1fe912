//go:build servers

package stripe

import (
	"bufio"
	"bytes"
	"cmp"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/stripesim"
	"github.com/entente-sync/entente/crdt/value"
)

// startMock runs stripe-mock for the duration of the test and returns its address. It rejects any
// other API version than that of its description.
func startMock(t *testing.T) string {
	tools := cmp.Or(os.Getenv("ENTENTE_TOOLS"), filepath.Join(os.Getenv("HOME"), ".cache", "entente-tools"))
	program := filepath.Join(tools, "servers", "stripe-mock", "stripe-mock")
	if _, err := os.Stat(program); err != nil {
		const missing = "stripe-mock is not installed; run .ci/setup-servers stripe-mock"
		if os.Getenv("CI") == "true" {
			t.Fatal(missing)
		}
		t.Skip(missing)
	}
	cmd := exec.CommandContext(t.Context(), program, "-http-addr", "127.0.0.1:0", "-https-addr", "127.0.0.1:0", "-strict-version-check")
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the context kills it
	listening := regexp.MustCompile(`HTTP at address: (\S+)`)
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if match := listening.FindStringSubmatch(lines.Text()); match != nil {
			go func() { _, _ = io.Copy(io.Discard, out) }()
			return match[1]
		}
	}
	t.Fatal("stripe-mock did not start")
	return ""
}

// TestStripeMock sends every request of the connector's tests to stripe-mock too. stripe-mock keeps
// no state, so the responses are the simulator's.
func TestStripeMock(t *testing.T) {
	address, accepted := startMock(t), 0
	send := func(r *http.Request, body []byte) (int, []byte) {
		r = r.Clone(t.Context())
		r.URL.Scheme, r.URL.Host, r.Body, r.ContentLength = "http", address, io.NopCloser(bytes.NewReader(body)), int64(len(body))
		resp, err := http.DefaultTransport.RoundTrip(r)
		must(t, err)
		defer resp.Body.Close()
		answer, err := io.ReadAll(resp.Body)
		must(t, err)
		return resp.StatusCode, answer
	}
	judged := func(t *testing.T, next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, err := io.ReadAll(r.Body)
			must(t, err)
			if status, answer := send(r, body); status == http.StatusOK {
				accepted++
			} else {
				t.Errorf("stripe-mock rejects %s %s %s: %s", r.Method, r.URL, body, answer)
			}
			r.Body = io.NopCloser(bytes.NewReader(body))
			next.ServeHTTP(w, r)
		})
	}
	for name, test := range map[string]func(*testing.T, wrapSimulator){
		"customers": testCustomerFields, "products": testProductFields, "prices": testPriceChanges, "minor units": testMinorUnits,
		"payments": testPaymentsAndRefunds, "webhooks": testRegisterWebhook, "listings": testListings,
	} {
		t.Run(name, func(t *testing.T) { test(t, judged) })
	}
	t.Logf("stripe-mock accepted %d requests", accepted)

	conn, err := open(connectors.Env{Name: "mock", URL: "http://" + address, Auth: stripesim.Definition().SyncAuth, RatePerSecond: 1e6})
	must(t, err)
	defer conn.Close()
	c := conn.(*connection)
	t.Run("unknown parameter", func(t *testing.T) {
		_, err := c.post(t.Context(), "create price", map[string][]string{"currency": {"usd"}, "recurring[period]": {"month"}}, "prices")
		wantError(t, err, connectors.ClassInvalid, "", "")
	})
	t.Run("examples", func(t *testing.T) {
		for object, field := range map[string]string{typeCustomer: "created", typeProduct: fieldPrice, typePayment: "amount", typeRefund: "amount"} {
			source := c.objects[object].(connectors.Source)
			page, err := source.Scan(t.Context(), connectors.Query{})
			must(t, err)
			rec, err := connectors.ReadOne(t.Context(), source, page.Items[0].Key, connectors.Selection{})
			must(t, err)
			// The example of a price has all properties at once, so it may count as unsupported.
			if v := rec.Fields[field]; v.Kind() != value.KindTime && !isMoney(v) && (object != typeProduct || v.Len() != 1) {
				t.Errorf("the %s of Stripe's example of a %s is %s", field, object, v)
			}
		}
	})
}

func isMoney(v value.Value) bool {
	_, _, ok := connectors.SplitMoney(v)
	return ok
}

// testListings makes the requests for further pages, checks and correlated creates.
func testListings(t *testing.T, wrap wrapSimulator) {
	a := newAccount(t, wrap)
	for _, object := range []string{typeCustomer, typeProduct} {
		for _, name := range []string{"A", "B"} {
			must(t, a.write(object, connectors.Write{Kind: connectors.WriteCreate, Correlation: digest(name), Fields: values{"name": value.Text(name)}}).Err)
		}
		q := connectors.Query{Limit: 1}
		for range 2 { // records, then events
			if items := a.poll(object, &q); len(items) != 2 {
				t.Errorf("got %v, want two records", items)
			}
		}
	}
	for _, o := range a.objects {
		must(t, o.(connectors.Checker).Check(t.Context()))
	}
}
