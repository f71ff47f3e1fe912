package config

import (
	"cmp"
	"crypto/tls"
	"errors"
	"log/slog"
	"os"

	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

// tlsFiles holds the paths of a certificate, its key and the trusted CA.
type tlsFiles struct {
	Cert string `yaml:"cert,required" doc:"PEM file with the certificate; a renewal applies without a restart"`
	Key  string `yaml:"key,required" doc:"PEM file with the certificate's private key"`
	CA   string `yaml:"ca,required" doc:"PEM file with the hub's CA certificate"`
}

// load returns the key pair and the CA certificate.
func (f tlsFiles) load(r *configfile.File, at string) (authority.Pair, []byte) {
	cert, _ := r.Read(at+"/cert", f.Cert)
	key, _ := r.Read(at+"/key", f.Key)
	ca, _ := r.Read(at+"/ca", f.CA)
	return authority.Pair{CertPEM: cert, KeyPEM: key}, ca
}

// reloadOnChange makes settings reload the certificate and key when their files change. log may be
// nil.
func (f tlsFiles) reloadOnChange(r *configfile.File, settings *tls.Config, log *slog.Logger) {
	certFile, keyFile := r.Path(f.Cert), r.Path(f.Key)
	authority.EnableReload(settings, func() (authority.Pair, error) {
		cert, certErr := os.ReadFile(certFile)
		key, keyErr := os.ReadFile(keyFile)
		return authority.Pair{CertPEM: cert, KeyPEM: key}, errors.Join(certErr, keyErr)
	}, cmp.Or(log, slog.New(slog.DiscardHandler)).With("file", certFile))
}
