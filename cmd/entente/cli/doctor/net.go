package doctor

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/entente-sync/entente/hub/replica/transport"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/problem"
)

// expiryWarning is how long before its expiry a certificate causes a warning. For a short-lived
// certificate, it is a third of the lifetime instead.
const expiryWarning = 30 * 24 * time.Hour

// endpoint is an address that the agent or hub node connects to.
type endpoint struct {
	subject, address string   // address is HOST:PORT
	who              string   // the party that operates it
	proxied          bool     // connections may use a proxy
	proxy            *url.URL // overrides the proxy from the environment
	nodePort         bool     // the address is a hub's node port
	plainHTTP        bool     // connections do not use TLS
	roots            *x509.CertPool
	agentPort        bool // it presents the hub's certificate only to clients that do not offer HTTP/1.1
}

// checkEndpoint resolves an address, connects to it, and verifies the certificate that the server
// presents.
func (d *doctor) checkEndpoint(ctx context.Context, e *endpoint) {
	host, _, err := net.SplitHostPort(e.address)
	if err != nil {
		d.fail("net", e.subject, "write HOST:PORT", "%q is not a valid address", e.address)
		return
	}
	proxy, err := e.findProxy()
	if d.wants("proxy") {
		d.checkProxy(e, proxy, err)
	}
	if !e.proxied {
		proxy = nil
	}
	if !d.wants("net") && !d.wants("tls") {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, networkTimeout)
	defer cancel()
	if proxy == nil && d.wants("net") && !d.checkDNS(ctx, e.subject, host) {
		return
	}
	conn, err := dial(ctx, e.address, proxy)
	if err != nil {
		if d.wants("net") {
			d.add("net", e.subject, problem.Critical, problem.NetworkTeam, "confirm with "+e.who+" that it is running, and allow connections to "+e.address, "cannot connect: %v", err)
		} else {
			d.add("tls", e.subject, problem.Skipped, problem.NetworkTeam, "entente doctor --check net", "cannot connect")
		}
		return
	}
	defer conn.Close()
	d.pass("net", e.subject, "accepts connections on %s", e.address)
	if d.wants("tls") {
		d.checkTLS(ctx, e, host, conn)
	}
}

func (d *doctor) checkDNS(ctx context.Context, subject, host string) bool {
	if net.ParseIP(host) != nil {
		return true
	}
	found, err := net.DefaultResolver.LookupHost(ctx, host)
	if err != nil {
		d.add("net", subject, problem.Critical, problem.NetworkTeam, "add the name to DNS, or correct it in the configuration", "cannot resolve %s: %v", host, err)
		return false
	}
	d.pass("net", subject, "%s resolves to %s", host, found[0])
	return true
}

// findProxy returns the proxy that is configured for the endpoint, or nil.
func (e *endpoint) findProxy() (*url.URL, error) {
	if e.proxy != nil {
		return e.proxy, nil
	}
	u := &url.URL{Scheme: "https", Host: e.address}
	if e.plainHTTP {
		u.Scheme = "http"
	}
	return http.ProxyFromEnvironment(&http.Request{URL: u})
}

func (d *doctor) checkProxy(e *endpoint, proxy *url.URL, err error) {
	switch {
	case err != nil:
		d.fail("proxy", e.subject, "correct HTTPS_PROXY", "the proxy URL in the environment is invalid") // err may contain a password
	case proxy == nil:
		d.pass("proxy", e.subject, "is reached directly")
	case e.proxied:
		d.pass("proxy", e.subject, "is reached through %s://%s", proxy.Scheme, proxy.Host)
	default:
		d.add("proxy", e.subject, problem.Warning, problem.NetworkTeam, "allow direct connections to it", "is reached directly, although the environment sets a proxy for it")
	}
}

// dial connects to address, through proxy unless that is nil.
func dial(ctx context.Context, address string, proxy *url.URL) (net.Conn, error) {
	if proxy == nil {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	return hubdial.ProxyFromURL(proxy).Connect(ctx, address, nil)
}

// hostPort returns the host and port of u, using the scheme's default port if necessary.
func hostPort(u *url.URL) string {
	switch {
	case u.Port() != "":
		return u.Host
	case u.Scheme == "https":
		return net.JoinHostPort(u.Hostname(), "443")
	}
	return net.JoinHostPort(u.Hostname(), "80")
}

// checkTLS performs a handshake and verifies the certificate afterward, so that it can report the
// issuer of an untrusted one.
func (d *doctor) checkTLS(ctx context.Context, e *endpoint, host string, conn net.Conn) {
	if e.plainHTTP {
		if ip := net.ParseIP(host); host == "localhost" || ip != nil && ip.IsLoopback() {
			d.pass("tls", e.subject, "uses plain HTTP on loopback")
			return
		}
		d.add("tls", e.subject, problem.Warning, problem.SystemAdmin, "use its https address", "uses plain HTTP, so data and credentials are not encrypted")
		return
	}
	protocols := []string{"h2", "http/1.1"}
	if e.agentPort {
		protocols = protocols[:1]
	} else if e.nodePort {
		protocols = []string{transport.ProtocolNode} // in TLS 1.3, the handshake completes before the node refuses this client
	}
	client := tls.Client(conn, &tls.Config{ServerName: host, InsecureSkipVerify: true, NextProtos: protocols}) //nolint:gosec // verified below; no data is sent
	if err := client.HandshakeContext(ctx); err != nil {
		d.add("tls", e.subject, problem.Critical, e.who, "check the port", "TLS handshake failed: %v", err)
		return
	}
	chain := client.ConnectionState().PeerCertificates
	leaf, intermediates := chain[0], x509.NewCertPool()
	for _, c := range chain[1:] {
		intermediates.AddCert(c)
	}
	options := x509.VerifyOptions{Roots: e.roots, Intermediates: intermediates, CurrentTime: d.Now()}
	if !e.agentPort { // agents accept any node of their hub
		options.DNSName = host
	}
	_, err := leaf.Verify(options)
	var name x509.HostnameError
	var invalid x509.CertificateInvalidError
	switch {
	case err == nil:
		d.checkExpiry(e.subject, leaf, e.who, "renew it")
	case errors.As(err, &name):
		d.add("tls", e.subject, problem.Critical, e.who, "issue it for "+host+", or connect by a name in the certificate", "the certificate is not valid for %s", host)
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		d.add("tls", e.subject, problem.Critical, e.who, "renew it, and check this machine's clock", "the certificate is valid from %s to %s", formatDate(leaf.NotBefore), formatDate(leaf.NotAfter))
	default:
		d.add("tls", e.subject, problem.Critical, problem.NetworkTeam, "exempt this address from TLS inspection, or get the CA certificate from "+e.who,
			"the certificate was issued by %q, which is not trusted", leaf.Issuer.String())
	}
}

// checkExpiry reports whether a certificate has expired or will expire soon.
func (d *doctor) checkExpiry(subject string, cert *x509.Certificate, who, next string) {
	left, soon := cert.NotAfter.Sub(d.Now()), min(expiryWarning, cert.NotAfter.Sub(cert.NotBefore)/3)
	switch {
	case !d.wants("tls"):
	case left <= 0:
		d.add("tls", subject, problem.Critical, who, next, "the certificate expired on %s", formatDate(cert.NotAfter))
	case left < soon:
		d.add("tls", subject, problem.Warning, who, next, "the certificate expires on %s", formatDate(cert.NotAfter))
	default:
		d.pass("tls", subject, "the certificate, issued by %q, is valid until %s", cert.Issuer.String(), formatDate(cert.NotAfter))
	}
}

// A date is a day as YYYY-MM-DD. Unlike other text, it stays in a redacted message.
type date string

func formatDate(t time.Time) date { return date(t.UTC().Format(time.DateOnly)) }
