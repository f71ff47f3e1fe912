package httpx

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/authtest"
)

// serveTLS starts an HTTPS server and returns it with a pool that trusts it.
func serveTLS(t *testing.T, h http.Handler, config *tls.Config) (*httptest.Server, *x509.CertPool) {
	s := httptest.NewUnstartedServer(h)
	s.TLS, s.Config.ErrorLog = config, log.New(io.Discard, "", 0)
	s.StartTLS()
	t.Cleanup(s.Close)
	roots := x509.NewCertPool()
	roots.AddCert(s.Certificate())
	return s, roots
}

func newClientCert(t *testing.T) (tls.Certificate, *x509.CertPool) {
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(leaf)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, pool
}

func withNetwork(n connectors.Network) func(*Config) {
	return func(cfg *Config) { cfg.Env.Network = n }
}

func proxyURL(address, password string) *url.URL {
	u := &url.URL{Scheme: "http", Host: strings.TrimPrefix(address, "http://")}
	if password != "" {
		u.User = url.UserPassword("agent", password)
	}
	return u
}

func TestPrivateCA(t *testing.T) {
	s, roots := serveTLS(t, authtest.New("entente", secret), nil)
	trusted := withNetwork(connectors.Network{TLS: &tls.Config{RootCAs: roots}})
	mustDo(t, newClient(t, s.URL, newFakeClock(), trusted, withClientCredentials), create)
	for _, method := range []func(*Config){func(*Config) {}, withClientCredentials} {
		_, err := newClient(t, s.URL, newFakeClock(), method).Do(t.Context(), create)
		wantError(t, err, connectors.ClassUnavailable, "set ca to")
	}
	_, err := newClient(t, strings.Replace(s.URL, "127.0.0.1", "localhost", 1), newFakeClock(), trusted).Do(t.Context(), create)
	wantError(t, err, connectors.ClassUnavailable, "check url and ca")

	plain := serve(t, http.NotFound)
	_, err = newClient(t, strings.Replace(plain.URL, "http", "https", 1), newFakeClock()).Do(t.Context(), create)
	wantError(t, err, connectors.ClassUnavailable, "does not use TLS")
}

func TestClientCertificate(t *testing.T) {
	cert, clientCAs := newClientCert(t)
	otherCert, _ := newClientCert(t)
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		s, roots := serveTLS(t, authtest.New("entente", secret),
			&tls.Config{ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: clientCAs, MaxVersion: version})
		with := func(certs ...tls.Certificate) func(*Config) {
			return withNetwork(connectors.Network{TLS: &tls.Config{RootCAs: roots, Certificates: certs}})
		}
		mustDo(t, newClient(t, s.URL, newFakeClock(), with(cert), withClientCredentials), create)
		request := create
		if version == tls.VersionTLS13 {
			request = read // a reset can overtake the alert, which leaves a write ambiguous
		}
		for _, network := range []func(*Config){with(), with(otherCert)} {
			_, err := newClient(t, s.URL, newFakeClock(), network).Do(t.Context(), request)
			wantError(t, err, connectors.ClassUnavailable, "client_cert and client_key")
		}
	}
}

func TestBlockedAddressIsUnavailable(t *testing.T) {
	proxy := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("the proxy was asked for a metadata address") })
	for _, network := range []connectors.Network{{AllowPrivate: true}, {Proxy: proxyURL(proxy.URL, "")}} {
		_, err := newClient(t, "http://169.254.169.254", newFakeClock(), withNetwork(network)).Do(t.Context(), create)
		if wantError(t, err, connectors.ClassUnavailable, "metadata"); !errors.Is(err, ErrBlocked) {
			t.Errorf("%v does not wrap ErrBlocked", err)
		}
	}
}

func TestProxyRefusalIsUnavailable(t *testing.T) {
	for _, c := range []struct {
		target string
		status int
		want   string
	}{
		{"https://desk.example.com", http.StatusProxyAuthRequired, "check the user and password"},
		{"http://desk.example.com", http.StatusProxyAuthRequired, "check the user and password"},
		{"https://desk.example.com", http.StatusForbidden, "allows this host and port"},
		{"https://desk.example.com", 0, "cannot connect to the proxy"},
	} {
		address := "127.0.0.1:1"
		if c.status != 0 {
			address = serve(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(c.status) }).URL
		}
		client := newClient(t, c.target, newFakeClock(), withNetwork(connectors.Network{Proxy: proxyURL(address, "hunter2")}))
		_, err := client.Do(t.Context(), create)
		if e := wantError(t, err, connectors.ClassUnavailable, c.want); e.Field != "proxy" || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s, %d: %v", c.target, c.status, err)
		}
	}
}

func TestProxyFromEnvironment(t *testing.T) {
	proxy := serve(t, authtest.New("entente", secret).ServeHTTP)
	t.Setenv("HTTP_PROXY", proxy.URL)
	t.Setenv("http_proxy", proxy.URL)
	t.Setenv("NO_PROXY", "169.254.0.0/16,no..such.host")
	t.Setenv("no_proxy", "169.254.0.0/16,no..such.host")
	mustDo(t, newClient(t, "http://desk.example.com", newFakeClock(), withClientCredentials), create)
	_, err := newClient(t, "http://no..such.host", newFakeClock()).Do(t.Context(), create)
	wantError(t, err, connectors.ClassUnavailable, "no such host")
}

func TestDownloadFromAnotherHost(t *testing.T) {
	cdn, roots := serveTLS(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for name := range r.Header {
			if name != "Accept" && name != "Accept-Encoding" && name != "User-Agent" {
				t.Errorf("the other host got the header %s", name)
			}
		}
		if len(r.TLS.PeerCertificates) > 0 {
			t.Error("the other host got the client certificate")
		}
		switch r.URL.Path {
		case "/expired":
			w.WriteHeader(http.StatusUnauthorized)
		case "/downgrade":
			http.Redirect(w, r, "http://127.0.0.1:1/", http.StatusFound)
		case "/login":
			_, _ = io.WriteString(w, "<html>")
		default:
			_, _ = io.WriteString(w, "content")
		}
	}), &tls.Config{ClientAuth: tls.RequestClientCert})
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, cdn.URL+r.URL.Path, http.StatusSeeOther)
	})
	cert, _ := newClientCert(t)
	c := newClient(t, strings.Replace(s.URL, "127.0.0.1", "localhost", 1), newFakeClock(), func(cfg *Config) {
		cfg.TokenHeader, cfg.Header = "X-Key", http.Header{"X-Tenant": {"acme"}}
		cfg.Env.Network.TLS = &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{cert}}
	})
	body, err := c.Open(t.Context(), Request{Path: "file"})
	if err != nil {
		t.Fatal(err)
	}
	defer body.Close()
	if got, err := io.ReadAll(body); string(got) != "content" {
		t.Errorf("got %q, %v", got, err)
	}
	for path, want := range map[string]string{"expired": "did not deliver", "downgrade": "did not deliver", "login": "login page"} {
		_, err := c.Open(t.Context(), Request{Path: path})
		wantError(t, err, connectors.ClassUnavailable, want)
	}
}

func TestRedirectToPrivateAddressNeedsAllowPrivate(t *testing.T) {
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, "http://127.0.0.2:1/", http.StatusFound)
	})
	_, err := newClient(t, s.URL, newFakeClock()).Open(t.Context(), read)
	wantError(t, err, connectors.ClassUnavailable, "in a private network")
	_, err = newClient(t, s.URL, newFakeClock(), withNetwork(connectors.Network{AllowPrivate: true})).Open(t.Context(), read)
	if errors.Is(err, ErrBlocked) {
		t.Errorf("with allow_private: %v", err)
	}
}
