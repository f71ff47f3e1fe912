package config

import (
	"crypto/tls"
	"fmt"
	"net/url"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/wire"
)

// proxyFile is the hub.proxy key of an agent's file.
type proxyFile struct {
	URL          string `yaml:"url,required" doc:"http://HOST:PORT or https://HOST:PORT of the proxy, without credentials"`
	Username     string `yaml:"username" doc:"user name for Basic authentication; needs password_file"`
	PasswordFile string `yaml:"password_file" doc:"file with the password; a change applies to the next connection"`
}

// load returns the proxy, or nil if the key is missing. at is the path of the hub's key.
func (in *proxyFile) load(r *reader, at string) *hubdial.Proxy {
	if in == nil {
		return nil
	}
	u, err := url.Parse(in.URL)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.User != nil {
		r.FailValue(at+"/proxy/url", "write http://HOST:PORT, and put credentials into username and password_file", "is not the URL of a proxy")
	}
	p := &hubdial.Proxy{URL: u, Username: in.Username}
	if (in.Username == "") != (in.PasswordFile == "") {
		r.Fail(at+"/proxy", "set both, or neither", "username and password_file belong together")
	} else if path := r.Path(in.PasswordFile); path != "" {
		key := r.key()
		p.Password = func() (string, error) { return configfile.ReadSecret(path, key.ReadFile) }
		if _, err := p.Password(); err != nil {
			r.Doc.Fail("config.file", at+"/proxy/password_file", "", "%v", err)
		}
	}
	return p
}

// hubDialer validates the hub's addresses, and returns a dialer with the given proxy and the file
// of websocket_ca. at is the path of the hub's key.
func (r *reader) hubDialer(at string, addresses []string, proxy *proxyFile, caFile string) *hubdial.Dialer {
	for i, address := range addresses {
		if err := hubdial.CheckAddress(address); err != nil {
			r.FailValue(fmt.Sprintf("%s/addresses/%d", at, i), "write HOST:PORT or wss://HOST/entente", "%v", err)
		}
	}
	d := &hubdial.Dialer{Proxy: proxy.load(r, at)}
	if caFile != "" {
		d.Roots = r.rootsWith(at+"/websocket_ca", caFile)
	}
	return d
}

// Dialer returns a dialer for hub nodes with the default network settings. peer must contain an
// agent's certificate.
func Dialer(peer *tls.Config) uplink.Dialer { return DialerWith(new(hubdial.Dialer), peer) }

// DialerWith is like Dialer with the proxy and the roots of d.
func DialerWith(d *hubdial.Dialer, peer *tls.Config) uplink.Dialer {
	return func(address string) (*grpc.ClientConn, error) {
		return d.NewClient(address, peer, wire.DialOptions()...)
	}
}
