// Package transport builds the HTTP transport of a connection from its network
// settings: proxy, private CA, client certificate and the address guard.
//
// Within connectors, it may import connectors and netguard.
package transport

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/net/http/httpproxy"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/netguard"
)

const connectTimeout = 10 * time.Second

// Transport is an http.RoundTripper for one configured host. It can also reach
// other hosts, such as a vendor's CDN, but offers them no client certificate.
//
// A failure that the network settings can fix is returned as an [*Error].
type Transport struct {
	host            string
	guard           netguard.Guard
	proxyFor        func(*url.URL) (*url.URL, error)
	direct, proxied *http.Transport
}

// New returns the transport for host, which has no port. Network.Proxy is used for
// all requests. Without it, New reads HTTPS_PROXY, HTTP_PROXY and NO_PROXY.
func New(host string, network connectors.Network) *Transport {
	t := &Transport{host: host, guard: netguard.New(host, network.AllowPrivate)}
	t.proxyFor = httpproxy.FromEnvironment().ProxyFunc()
	if network.Proxy != nil {
		t.proxyFor = func(*url.URL) (*url.URL, error) { return network.Proxy, nil }
	}
	t.direct = newPool(network.TLS)
	t.direct.DialContext = t.guard.DialContext

	// The administrator chose the proxy, so its own address is not guarded.
	t.proxied = newPool(network.TLS)
	t.proxied.DialContext = (&net.Dialer{Timeout: connectTimeout}).DialContext
	t.proxied.Proxy = func(r *http.Request) (*url.URL, error) { return t.proxyFor(r.URL) }
	t.proxied.OnProxyConnectResponse = func(_ context.Context, proxy *url.URL, _ *http.Request, resp *http.Response) error {
		if resp.StatusCode != http.StatusOK {
			return proxyRefusal(proxy, resp.StatusCode)
		}
		return nil
	}
	return t
}

func newPool(config *tls.Config) *http.Transport {
	return &http.Transport{
		TLSClientConfig:        clientTLS(config),
		ForceAttemptHTTP2:      true,
		MaxIdleConns:           16,
		MaxIdleConnsPerHost:    8,
		MaxConnsPerHost:        16,
		IdleConnTimeout:        30 * time.Second,
		TLSHandshakeTimeout:    connectTimeout,
		ExpectContinueTimeout:  time.Second,
		MaxResponseHeaderBytes: 256 << 10,
	}
}

// handshake links a request to the TLS handshake that it causes.
type handshake struct {
	otherHost     bool
	certRequested atomic.Bool
}

type handshakeKey struct{}

func clientTLS(base *tls.Config) *tls.Config {
	if base == nil {
		base = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	config := base.Clone()
	config.GetClientCertificate = func(info *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		h, _ := info.Context().Value(handshakeKey{}).(*handshake)
		if h == nil || h.otherHost {
			return &tls.Certificate{}, nil
		}
		h.certRequested.Store(true)
		switch {
		case base.GetClientCertificate != nil:
			return base.GetClientCertificate(info)
		case len(base.Certificates) > 0:
			return &base.Certificates[0], nil
		}
		return &tls.Certificate{}, nil
	}
	return config
}

// RoundTrip implements http.RoundTripper.
func (t *Transport) RoundTrip(req *http.Request) (*http.Response, error) {
	proxy, err := t.route(req.URL)
	if err != nil {
		if req.Body != nil {
			req.Body.Close()
		}
		return nil, err
	}
	pool := t.direct
	if proxy != nil {
		pool = t.proxied
	}
	h := &handshake{otherHost: !strings.EqualFold(req.URL.Hostname(), t.host)}
	resp, err := pool.RoundTrip(req.WithContext(context.WithValue(req.Context(), handshakeKey{}, h)))
	if err != nil {
		return nil, explain(err, proxy, h.certRequested.Load())
	}
	if resp.StatusCode == http.StatusProxyAuthRequired {
		resp.Body.Close()
		return nil, proxyRefusal(proxy, resp.StatusCode)
	}
	return resp, nil
}

// route returns the proxy for target, or nil. A proxy resolves host names itself,
// so the guard can check only an IP address that is written in the URL.
func (t *Transport) route(target *url.URL) (*url.URL, error) {
	proxy, err := t.proxyFor(target)
	if err != nil {
		return nil, &Error{Key: "proxy", Message: "the proxy from the environment cannot be used; set proxy"}
	}
	if addr, err := netip.ParseAddr(target.Hostname()); err == nil && proxy != nil {
		if err := t.guard.Check(addr); err != nil {
			return nil, explain(err, nil, false)
		}
	}
	return proxy, nil
}

// CloseIdleConnections closes the connections that are not in use.
func (t *Transport) CloseIdleConnections() {
	t.direct.CloseIdleConnections()
	t.proxied.CloseIdleConnections()
}
