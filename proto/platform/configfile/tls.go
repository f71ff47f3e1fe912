package configfile

import (
	"cmp"
	"crypto/tls"
	"sync"
	"time"
)

// ServerTLS is the key that names the certificate of a public listener.
type ServerTLS struct {
	Cert string `yaml:"cert,required" doc:"PEM file with a certificate chain that the clients trust; a renewal applies without a restart"`
	Key  string `yaml:"key,required" doc:"PEM file with the key of cert"`
}

// Load returns the TLS settings of a public listener, or nil for plain HTTP.
func (in *ServerTLS) Load(f *File, at string, read ReadFunc) *tls.Config {
	if in == nil {
		return nil
	}
	files := &certFiles{cert: f.Path(in.Cert), key: f.Path(in.Key), read: read}
	if _, err := files.get(nil); err != nil {
		f.Doc.Fail("config.tls", at+"/cert", "set cert and key to a matching pair of PEM files", "%v", err)
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: files.get}
}

// certReloadInterval is how often a public listener rereads its certificate.
const certReloadInterval = 10 * time.Second

// certFiles is a certificate that follows changes to its files.
type certFiles struct {
	cert, key string
	read      ReadFunc

	mu      sync.Mutex
	current *tls.Certificate
	loaded  time.Time
}

// get keeps the previous certificate while the files do not match, as they may
// during a renewal.
func (f *certFiles) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.current != nil && time.Since(f.loaded) < certReloadInterval {
		return f.current, nil
	}
	f.loaded = time.Now()
	cert, err := LoadKeyPair(f.cert, f.key, f.read)
	if err == nil {
		f.current = &cert
	} else if f.current == nil {
		return nil, err
	}
	return f.current, nil
}

// LoadKeyPair is like tls.LoadX509KeyPair for files that may be encrypted.
func LoadKeyPair(certFile, keyFile string, read ReadFunc) (tls.Certificate, error) {
	certPEM, certErr := read(certFile) // it may be the same file
	keyPEM, keyErr := read(keyFile)
	if err := cmp.Or(certErr, keyErr); err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(certPEM, keyPEM)
}
