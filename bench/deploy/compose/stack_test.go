//go:build deploy

package compose

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/internal/deploytest"
)

// The published ports.
const (
	acme       = "7801"
	globex     = "7802"
	prometheus = "9090"
)

// TestComposeStack follows docs/operate/compose.md.
func TestComposeStack(t *testing.T) {
	services := loadServices(t)
	delete(services, "grafana") // no package provides it
	e := newEngine(t, services)
	start := time.Now()
	e.up()
	e.submit(acme, "/tickets", url.Values{"as": {"ana@acme.example"}, "f-title": {"Export is slow"}})
	e.await(globex, "/", "Export is slow", 1)
	t.Logf("the first ticket was synced %s after up", time.Since(start).Round(time.Second))
	e.await(prometheus, "/api/v1/targets", `"health":"up"`, 5)
	for _, file := range []string{"entente-hub.rules.yaml", "entente-agent.rules.yaml"} {
		if !strings.Contains(e.submit(prometheus, "/api/v1/rules", nil), file) {
			t.Errorf("Prometheus has no rules from %s", file)
		}
	}
	for service, args := range map[string]string{"acme": "status", "hub1": "hub members"} {
		out, err := e.exec(service, strings.Fields("/usr/bin/entente "+args)...)
		if t.Logf("%s:\n%s", args, out); err != nil {
			t.Error(err)
		}
	}

	for site, system := range map[string]string{"acme": "tracker", "globex": "desk"} {
		link, err := e.exec(site, "/usr/bin/entente", "agent", "console")
		e.must(err)
		deploytest.CheckConsoleCanEdit(t, e.hostClient(), link, system)
	}

	e.stop("hub1")
	e.submit(globex, "/tickets", url.Values{"as": {"kim@globex.example"}, "f-subject": {"Without one node"}})
	e.await(acme, "/", "Without one node", 1)
	e.up() // repeats the setup while the servers run

	e.down()
	e.up()
	ticket := e.ticketPath(acme, "Export is slow")
	e.submit(acme, ticket+"/comments", url.Values{"as": {"ana@acme.example"}, "body": {"After the restart"}})
	e.submit(acme, "/tickets", url.Values{"as": {"ana@acme.example"}, "f-title": {"Login fails"}})
	e.await(globex, e.ticketPath(globex, "Export is slow"), "After the restart", 1)
	for _, title := range []string{"Login fails", "Export is slow", "Without one node"} {
		e.await(globex, "/", title, 1)
		e.await(acme, "/", title, 1)
	}
	e.await(prometheus, "/api/v1/targets", `"health":"up"`, 5)
}

// hostClient returns a client that reaches the published ports, as a browser on the host does.
func (e *engine) hostClient() *http.Client {
	client := e.network.Client()
	transport := client.Transport.(*http.Transport)
	dial := transport.DialContext
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		return dial(ctx, network, strings.TrimPrefix(e.url(strings.TrimPrefix(address, "127.0.0.1:")), "http://"))
	}
	return client
}

// request gets a page, or posts a form to it as a browser does.
func (e *engine) request(port, path string, form url.Values) (page string, err error) {
	client := e.network.Client()
	defer client.CloseIdleConnections()
	var resp *http.Response
	if form == nil {
		resp, err = client.Get(e.url(port) + path)
	} else {
		resp, err = client.PostForm(e.url(port)+path, form)
	}
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", path, resp.Status, body)
	}
	return string(body), err
}

func (e *engine) submit(port, path string, form url.Values) string {
	e.t.Helper()
	page, err := e.request(port, path, form)
	e.must(err)
	return page
}

// await waits until a page has a text exactly n times.
func (e *engine) await(port, path, text string, n int) {
	e.t.Helper()
	deploytest.Eventually(e.t, text+" at port "+port, func() error {
		page, err := e.request(port, path, nil)
		if got := strings.Count(page, text); err == nil && got != n {
			err = fmt.Errorf("found it %d times, want %d:\n%s", got, n, page)
		}
		return err
	})
}

// ticketPath returns the last link before a title in the list of tickets.
func (e *engine) ticketPath(port, title string) string {
	e.t.Helper()
	before, _, found := strings.Cut(e.submit(port, "/", nil), title)
	if !found {
		e.t.Fatalf("port %s has no ticket %q", port, title)
	}
	path, _, _ := strings.Cut(before[strings.LastIndex(before, "/tickets/"):], `"`)
	return path
}
