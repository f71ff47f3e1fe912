package sqlkit

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/url"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/connectors"
)

// Server is the address of a database on a server.
type Server struct {
	Host     string
	Port     uint16
	Database string
	// TLS is nil for an unencrypted connection.
	TLS *tls.Config
}

// ParseServer validates the URL, the credentials and the network settings of env. The URL has the form
// SCHEME://HOST:PORT/DATABASE?sslmode=MODE, with one of schemes.
func ParseServer(env connectors.Env, defaultPort string, schemes ...string) (Server, error) {
	bad := func(key, format string, args ...any) (Server, error) {
		return Server{}, env.BadSetting(key, format, args...)
	}
	u, err := url.Parse(env.URL)
	if err != nil || !slices.Contains(schemes, u.Scheme) || u.Hostname() == "" || len(u.Path) < 2 {
		return bad("url", "want %s://HOST:PORT/DATABASE?sslmode=MODE", schemes[0])
	}
	port, err := strconv.ParseUint(cmp.Or(u.Port(), defaultPort), 10, 16)
	if err != nil {
		return bad("url", "the port is out of range")
	}
	query, err := url.ParseQuery(u.RawQuery)
	mode := cmp.Or(query.Get("sslmode"), "verify-full")
	query.Del("sslmode")
	switch {
	case u.User != nil:
		return bad("url", "must not contain credentials; put them under auth")
	case err != nil || len(query) > 0:
		return bad("url", "sslmode is the only supported parameter; certificates go in ca, client_cert and client_key")
	case env.Auth.Method != connectors.AuthBasic:
		return bad("auth.method", "must be basic")
	case env.Auth.Username == "":
		return bad("auth.username", "name the database user")
	case env.Network.Proxy != nil:
		return bad("proxy", "a database cannot be reached through an HTTP proxy")
	}
	config, err := tlsFor(mode, u.Hostname(), env.Network.TLS)
	if err != nil {
		return bad("url", "%v", err)
	}
	return Server{Host: u.Hostname(), Port: uint16(port), Database: u.Path[1:], TLS: config}, nil
}

// tlsFor returns the TLS configuration for an sslmode, or nil for no TLS. The
// modes are libpq's, without those that fall back to plain text:
// https://www.postgresql.org/docs/17/libpq-ssl.html#LIBPQ-SSL-PROTECTION
func tlsFor(mode, host string, base *tls.Config) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12}
	if base != nil {
		c = base.Clone()
	}
	c.ServerName = cmp.Or(c.ServerName, host)
	switch mode {
	case "disable":
		if base != nil {
			return nil, errors.New("sslmode=disable cannot be used with ca or client_cert")
		}
		return nil, nil
	case "verify-full":
		return c, nil
	case "require", "verify-ca":
		c.InsecureSkipVerify = true
		// As in libpq, require verifies the chain if a CA is configured.
		if mode == "verify-ca" || c.RootCAs != nil {
			c.VerifyConnection = func(s tls.ConnectionState) error { return verifyChain(s.PeerCertificates, c.RootCAs) }
		}
		return c, nil
	}
	return nil, errors.New("sslmode must be verify-full, verify-ca, require or disable")
}

// verifyChain verifies a server's certificates, but not its host name.
func verifyChain(chain []*x509.Certificate, roots *x509.CertPool) error {
	if len(chain) == 0 {
		return errors.New("the server sent no certificate")
	}
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, c := range chain[1:] {
		options.Intermediates.AddCert(c)
	}
	_, err := chain[0].Verify(options)
	return err
}
