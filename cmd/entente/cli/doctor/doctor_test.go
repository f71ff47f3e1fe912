package doctor

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/problem"
)

// startProxy starts a CONNECT proxy that requires the given password.
func startProxy(t *testing.T, password string) *url.URL {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, given, ok := (&http.Request{Header: http.Header{"Authorization": r.Header["Proxy-Authorization"]}}).BasicAuth(); !ok || user != "ana" || given != password {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		to, err := net.Dial("tcp", r.Host)
		if err != nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		defer to.Close()
		from, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		defer from.Close()
		if _, err := io.WriteString(from, "HTTP/1.1 200 problem.Passed\r\n\r\n"); err != nil {
			t.Error(err)
		}
		go func() {
			_, _ = io.Copy(to, from)
			_ = to.Close() // also ends the copy in the other direction
		}()
		_, _ = io.Copy(from, to)
	}))
	t.Cleanup(s.Close)
	u, err := url.Parse(s.URL)
	if err != nil {
		t.Fatal(err)
	}
	u.User = url.UserPassword("ana", "canary-4711")
	return u
}

// startTLSServer starts a TLS server with a certificate from a new CA.
func startTLSServer(t *testing.T, hosts ...string) (address string, ca *authority.Authority) {
	t.Helper()
	ca, err := authority.New("Entente hub", time.Now)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := ca.Issue(identity.Node{Hub: strings.Repeat("a", 32), Name: "n1"}, hosts...)
	if err != nil {
		t.Fatal(err)
	}
	settings, err := authority.TLSConfig(pair, ca.CertPEM())
	if err != nil {
		t.Fatal(err)
	}
	listener, err := tls.Listen("tcp", "127.0.0.1:0", settings)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				_, _ = io.Copy(io.Discard, conn) // completes the handshake
				_ = conn.Close()
			}()
		}
	}()
	return listener.Addr().String(), ca
}

// The certificate that the server presents is verified, and each failure names who can fix it.
func TestCheckTLS(t *testing.T) {
	address, ca := startTLSServer(t, "127.0.0.1")
	wrongNameAddress, other := startTLSServer(t, "hub.example")
	year := 365 * 24 * time.Hour
	for name, c := range map[string]struct {
		address string
		trust   *x509.CertPool
		later   time.Duration
		state   adminv1.Problem_Severity
		who     string
		message string
	}{
		"good":        {address, ca.Pool(), 0, problem.Passed, "", `issued by "CN=Entente hub", is valid until`},
		"expiring":    {address, ca.Pool(), year - 10*24*time.Hour, problem.Warning, problem.HubOperator, "expires on"},
		"expired":     {address, ca.Pool(), year + 10*24*time.Hour, problem.Critical, problem.HubOperator, "is valid from"},
		"intercepted": {address, other.Pool(), 0, problem.Critical, problem.NetworkTeam, `issued by "CN=Entente hub", which is not trusted`},
		"wrong name":  {wrongNameAddress, other.Pool(), 0, problem.Critical, problem.HubOperator, "not valid for 127.0.0.1"},
	} {
		d := &doctor{Options: Options{Checks: []string{"tls"}, Now: func() time.Time { return time.Now().Add(c.later) }}}
		d.checkEndpoint(t.Context(), &endpoint{subject: "hub", address: c.address, who: problem.HubOperator, roots: c.trust})
		if len(d.findings) != 1 || d.findings[0].Severity != c.state || d.findings[0].Party != c.who || !strings.Contains(d.findings[0].Message, c.message) {
			t.Errorf("%s: %+v", name, d.findings)
		}
	}
}

// The hub is reached through the proxy from the environment, whose password is never printed.
func TestProxy(t *testing.T) {
	address, _ := startTLSServer(t, "127.0.0.1")
	conn, err := dial(t.Context(), address, startProxy(t, "canary-4711"))
	if err != nil {
		t.Fatal(err)
	}
	if err := conn.Close(); err != nil {
		t.Error(err)
	}
	_, err = dial(t.Context(), address, startProxy(t, "another"))
	if err == nil || !strings.Contains(err.Error(), "407") || strings.Contains(err.Error(), "canary") {
		t.Errorf("dial with a wrong password: %v", err)
	}
	through := startProxy(t, "x")
	d := &doctor{Options: Options{Now: time.Now}}
	d.checkProxy(&endpoint{subject: "hub", proxied: true}, through, nil)
	d.checkProxy(&endpoint{subject: "node"}, through, nil)
	if d.findings[0].Severity != problem.Passed || d.findings[1].Severity != problem.Warning || strings.Contains(d.findings[0].Message+d.findings[1].Message, "canary") ||
		!strings.Contains(d.findings[0].Message, through.Host) {
		t.Errorf("findings = %+v", d.findings)
	}
}

func TestUnreachableEndpointFailsWithNextStep(t *testing.T) {
	for address, want := range map[string]string{"127.0.0.1:1": "cannot connect", "nowhere.invalid:443": "cannot resolve", "no port": "is not a valid address"} {
		d := &doctor{Options: Options{Now: time.Now}}
		d.checkEndpoint(context.Background(), &endpoint{subject: "hub", address: address, who: problem.HubOperator})
		last := d.findings[len(d.findings)-1]
		if last.Severity != problem.Critical || last.Remedy == "" || !strings.Contains(last.Message, want) {
			t.Errorf("%s: %+v", address, d.findings)
		}
	}
}

// checkSystem runs checks for an agent with one connection and returns the findings
// about its system. The connection may refer to ca.crt.
func checkSystem(t *testing.T, ca *authority.Authority, connection string, checks ...string) []*adminv1.Problem {
	t.Helper()
	t.Chdir(t.TempDir())
	if _, err := credentials.Issue("data", ca, identity.Agent{Site: "acme", Name: "main"}, credentials.NewRecovery()); err != nil {
		t.Fatal(err)
	}
	const header = "apiVersion: entente/v1\n"
	for name, text := range map[string]string{
		"ca.crt":       string(ca.CertPEM()),
		"binding.yaml": header + "kind: Binding\nmetadata: {name: b}\npact: p@1\nsystem: {name: desk}\nfields: {title: title}",
		"agent.yaml": header + "kind: Agent\nmetadata: {site: acme, name: main}\ndir: data\nbindings: [binding.yaml]\n" +
			"hub: {addresses: ['127.0.0.1:1']}\nconnections: {desk: {connector: memory, " + connection + "}}",
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	specs := map[string]connectors.Spec{"memory": memory.New(memory.Config{}).Spec()}
	findings := Run(t.Context(), "agent.yaml", Options{Checks: checks, Specs: specs})
	if findings[0].Severity != problem.Passed {
		t.Fatal(findings[0].Message)
	}
	return slices.DeleteFunc(findings, func(f *adminv1.Problem) bool { return f.Subject != "system desk" })
}

func TestSystemIsCheckedWithItsProxyAndCA(t *testing.T) {
	address, ca := startTLSServer(t, "127.0.0.1")
	proxy := startProxy(t, "canary-4711")
	got := checkSystem(t, ca, "url: 'https://"+address+"', ca: ca.crt, proxy: '"+proxy.String()+"'", "proxy", "tls")
	if len(got) != 2 || !strings.Contains(got[0].Message, proxy.Host) || got[1].Severity != problem.Passed {
		t.Errorf("findings = %+v", got)
	}
}

// A database negotiates TLS in its own protocol, so only its connector can test it.
func TestNonHTTPSystemIsSkipped(t *testing.T) {
	_, ca := startTLSServer(t, "127.0.0.1")
	if got := checkSystem(t, ca, "url: 'postgres://127.0.0.1/db'", "net", "tls"); len(got) != 1 || got[0].Severity != problem.Skipped {
		t.Errorf("findings = %+v", got)
	}
}

func TestHubPathIsReported(t *testing.T) {
	address, ca := startTLSServer(t, "127.0.0.1")
	config := &tls.Config{RootCAs: ca.Pool()}
	for name, c := range map[string]struct {
		address, password, check string
		state                    adminv1.Problem_Severity
		message                  string
	}{
		"proxy":          {address, "canary-4711", "net", problem.Passed, "by direct TLS through proxy"},
		"wrong password": {address, "another", "proxy", problem.Critical, "proxy.auth"},
		"no WebSocket":   {"wss://" + address, "canary-4711", "net", problem.Critical, "websocket.failed"},
	} {
		d := &doctor{Options: Options{Checks: []string{c.check}, Now: time.Now}}
		d.checkHubPath(t.Context(), &hubdial.Dialer{Proxy: hubdial.ProxyFromURL(startProxy(t, c.password))}, config, c.address)
		if f := d.findings; len(f) != 1 || f[0].Severity != c.state || !strings.Contains(f[0].Message, c.message) || strings.Contains(f[0].Message, "canary") {
			t.Errorf("%s: %+v", name, f)
		}
	}
}
