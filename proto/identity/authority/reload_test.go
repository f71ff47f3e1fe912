package authority_test

import (
	"bytes"
	"encoding/pem"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
)

func TestReloadAcceptsOnlyAValidSuccessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := func(err error) {
			if err != nil {
				t.Fatal(err)
			}
		}
		issue := func(by *authority.Authority, to identity.Agent) authority.Pair {
			p, err := by.Issue(to)
			check(err)
			return p
		}
		ca, err := authority.New("ours", time.Now)
		check(err)
		foreign, err := authority.New("theirs", time.Now)
		check(err)
		self := identity.Agent{Site: "acme", Name: "main"}
		first, next := issue(ca, self), issue(ca, self)
		settings, err := authority.TLSConfig(first, ca.CertPEM())
		check(err)
		var log strings.Builder
		files := make(chan authority.Pair, 1)
		defer close(files)
		authority.EnableReload(settings, func() (authority.Pair, error) { return <-files, nil }, slog.New(slog.NewTextHandler(&log, nil)))
		presents := func(p authority.Pair) bool {
			got, err := settings.GetClientCertificate(nil)
			want, _ := pem.Decode(p.CertPEM)
			return err == nil && bytes.Equal(got.Leaf.Raw, want.Bytes)
		}
		for name, wrong := range map[string]authority.Pair{
			"half replaced":     {CertPEM: next.CertPEM, KeyPEM: first.KeyPEM},
			"another identity":  issue(ca, identity.Agent{Site: "globex", Name: "main"}),
			"another authority": issue(foreign, self),
		} {
			log.Reset()
			for range 2 {
				if files <- wrong; !presents(first) || strings.Count(log.String(), "WARN") != 1 {
					t.Errorf("%s: accepted, or not logged exactly once: %s", name, &log)
				}
			}
		}
		if files <- next; !presents(next) {
			t.Errorf("the successor was not loaded: %s", &log)
		}
		if !presents(next) {
			t.Error("no certificate is presented while the disk hangs")
		}
	})
}
