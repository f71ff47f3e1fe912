package doctor

import (
	"context"
	"crypto/tls"
	"errors"
	"net/url"
	"strings"

	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/problem"
)

// checkHubPath connects to a hub node as the agent does, and reports the path that works.
func (d *doctor) checkHubPath(ctx context.Context, dialer *hubdial.Dialer, config *tls.Config, address string) {
	if !d.wants("net") && !d.wants("proxy") && !d.wants("tls") {
		return
	}
	dialCtx, cancel := context.WithTimeout(ctx, networkTimeout)
	defer cancel()
	subject := "hub " + address
	conn, err := dialer.Dial(dialCtx, address, config)
	if err != nil {
		d.explainHubFailure(ctx, dialer, &endpoint{subject: subject, address: address, who: problem.HubOperator, proxied: true, agentPort: true, roots: config.RootCAs}, err)
		return
	}
	defer conn.Close()
	if conn.Path.Proxy == "" {
		d.pass("proxy", subject, "is reached directly")
	} else {
		d.pass("proxy", subject, "is reached through %s", conn.Path.Proxy)
	}
	d.pass("net", subject, "accepts connections by %s", conn.Path)
	d.checkExpiry(subject, conn.ConnectionState().PeerCertificates[0], problem.HubOperator, "renew it")
}

// explainHubFailure reports why no path to the hub node e works. err is the dialer's error.
func (d *doctor) explainHubFailure(ctx context.Context, dialer *hubdial.Dialer, e *endpoint, err error) {
	switch {
	case errors.Is(err, hubdial.ErrProxyAuth):
		d.fail("proxy", e.subject, "set hub.proxy.username and hub.proxy.password_file", "%v", err)
	case errors.Is(err, hubdial.ErrProxyUnreachable):
		d.fail("proxy", e.subject, "correct hub.proxy.url or HTTPS_PROXY", "%v", err)
	case errors.Is(err, hubdial.ErrProxyRefused):
		d.add("proxy", e.subject, problem.Critical, problem.NetworkTeam, "confirm that the hub is running, and allow CONNECT to it", "%v", err)
	case strings.Contains(e.address, "://"):
		d.add("net", e.subject, problem.Critical, problem.NetworkTeam, "check the URL, hub.websocket_ca and the load balancer; see docs/operate/agent.md", "cannot connect: %v", err)
	default:
		if p := dialer.Proxy; p != nil {
			e.proxy = &url.URL{Scheme: p.URL.Scheme, Host: p.URL.Host}
			if p.Password != nil {
				password, _ := p.Password() // an error would have been ErrProxyAuth
				e.proxy.User = url.UserPassword(p.Username, password)
			}
		}
		d.checkEndpoint(ctx, e)
		if errors.Is(err, hubdial.ErrWebSocket) && d.wants("net") {
			d.add("net", e.subject, problem.Critical, problem.NetworkTeam, "if TLS is inspected, set hub.websocket_ca; see docs/operate/agent.md", "no path works: %v", err)
		}
	}
}
