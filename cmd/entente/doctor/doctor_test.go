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
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
)

// proxy connects whoever has the password.
func proxy(t *testing.T, password string) *url.URL {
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
		if _, err := io.WriteString(from, "HTTP/1.1 200 OK\r\n\r\n"); err != nil {
			t.Error(err)
		}
		go func() {
			_, _ = io.Copy(to, from)
			_ = to.Close() // and so ends the other way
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

// serve answers TLS with a certificate of its own authority.
func serve(t *testing.T, hosts ...string) (address string, ca *authority.Authority) {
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
				_, _ = io.Copy(io.Discard, conn) // shakes hands, and hears nothing
				_ = conn.Close()
			}()
		}
	}()
	return listener.Addr().String(), ca
}

// The certificate that really comes is judged, and each fault names who can mend it.
func TestCertificates(t *testing.T) {
	here, ca := serve(t, "127.0.0.1")
	elsewhere, other := serve(t, "hub.example")
	year := 365 * 24 * time.Hour
	for name, c := range map[string]struct {
		address string
		trust   *x509.CertPool
		later   time.Duration
		state   State
		who     string
		message string
	}{
		"good":      {here, ca.Pool(), 0, OK, "", `issued by "CN=Entente hub", is valid until`},
		"ends soon": {here, ca.Pool(), year - 10*24*time.Hour, Warning, hubSide, "ends on"},
		"ended":     {here, ca.Pool(), year + 10*24*time.Hour, Failed, hubSide, "is valid from"},
		"opened":    {here, other.Pool(), 0, Failed, network, `issued by "CN=Entente hub", which is not trusted`},
		"a name":    {elsewhere, other.Pool(), 0, Failed, hubSide, "not for 127.0.0.1"},
	} {
		d := &doctor{Options: Options{Checks: []string{"tls"}, Now: func() time.Time { return time.Now().Add(c.later) }}}
		d.look(t.Context(), &end{what: "hub", address: c.address, who: hubSide, trust: c.trust})
		if len(d.found) != 1 || d.found[0].State != c.state || d.found[0].Who != c.who || !strings.Contains(d.found[0].Message, c.message) {
			t.Errorf("%s: %+v", name, d.found)
		}
	}
}

// A hub is reached through the proxy that the environment names; its password shows
// nowhere.
func TestProxy(t *testing.T) {
	address, _ := serve(t, "127.0.0.1")
	conn, err := dial(t.Context(), address, proxy(t, "canary-4711"))
	if err != nil {
		t.Fatal(err)
	}
	if err := conn.Close(); err != nil {
		t.Error(err)
	}
	_, err = dial(t.Context(), address, proxy(t, "another"))
	if err == nil || !strings.Contains(err.Error(), "407") || strings.Contains(err.Error(), "canary") {
		t.Errorf("a wrong password: %v", err)
	}
	through := proxy(t, "x")
	d := &doctor{Options: Options{Now: time.Now}}
	d.sayProxy(&end{what: "hub", proxied: true}, through, nil)
	d.sayProxy(&end{what: "system"}, through, nil)
	if d.found[0].State != OK || d.found[1].State != Warning || strings.Contains(d.found[0].Message+d.found[1].Message, "canary") ||
		!strings.Contains(d.found[0].Message, through.Host) {
		t.Errorf("said %+v", d.found)
	}
}

// What cannot be reached is for the network's people, unless the name is unknown.
func TestUnreachable(t *testing.T) {
	for address, want := range map[string]string{"127.0.0.1:1": "no connection", "nowhere.invalid:443": "has no address", "no port": "is no address"} {
		d := &doctor{Options: Options{Now: time.Now}}
		d.look(context.Background(), &end{what: "hub", address: address, who: hubSide})
		last := d.found[len(d.found)-1]
		if last.State != Failed || last.Next == "" || !strings.Contains(last.Message, want) {
			t.Errorf("%s: %+v", address, d.found)
		}
	}
}
