//go:build servers

package compat_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"
)

var rootKeyText = regexp.MustCompile(`entente-root-1\.(\S+)`)

// extendCA signs the root and the intermediate CA again, to last for ever, and replaces them in the files that match the
// patterns. Only an operator can renew these two. The certificates of nodes and agents are left to expire, because the
// program must renew those by itself.
func extendCA(t *testing.T, rootKeyFile []byte, patterns ...string) {
	scalar, err := base64.RawURLEncoding.DecodeString(string(rootKeyText.FindSubmatch(rootKeyFile)[1]))
	must(t, err)
	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar)
	must(t, err)
	extended := map[string][]byte{} // a certificate must be the same in all files
	extend := func(der []byte) []byte {
		cert, err := x509.ParseCertificate(der)
		must(t, err)
		if cert.IsCA && extended[string(der)] == nil {
			cert.NotAfter = time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)
			extended[string(der)], err = x509.CreateCertificate(rand.Reader, cert, &x509.Certificate{RawSubject: cert.RawIssuer}, cert.PublicKey, key)
			must(t, err)
		}
		return extended[string(der)]
	}
	for _, pattern := range patterns {
		paths, _ := filepath.Glob(pattern)
		if len(paths) == 0 {
			t.Fatalf("no file matches %s", pattern)
		}
		for _, path := range paths {
			var text []byte
			for block, rest := pem.Decode(read(t, path)); block != nil; block, rest = pem.Decode(rest) {
				if block.Type == "CERTIFICATE" && extend(block.Bytes) != nil {
					block.Bytes = extend(block.Bytes)
				}
				text = append(text, pem.EncodeToMemory(block)...)
			}
			must(t, os.WriteFile(path, text, 0o600))
		}
	}
}
