package credentials

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
)

func TestProvidedCredentials(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ca, err := authority.New("test", time.Now)
	check(err)
	agent, recovery := identity.Agent{Site: "acme", Name: "main"}, NewRecovery()
	certify := func(keyPEM []byte, enrolledMillis int64) []byte {
		key, err := authority.ParseKey(keyPEM)
		check(err)
		certPEM, err := ca.SignAgent(key.Public(), agent, enrolledMillis, time.Hour)
		check(err)
		return certPEM
	}
	// secret returns a directory that is laid out like a mounted Kubernetes Secret.
	secret := func(r Recovery, enrolledMillis int64) string {
		_, keyPEM, err := authority.NewKey()
		check(err)
		dir := t.TempDir()
		check(os.Mkdir(filepath.Join(dir, "..data"), 0o755))
		for name, content := range map[string][]byte{
			keyFile: keyPEM, certFile: certify(keyPEM, enrolledMillis), rootFile: ca.CertPEM(), identityFile: []byte(r.Encode()), unusedFile: nil,
		} {
			check(os.WriteFile(filepath.Join(dir, "..data", name), content, 0o440))
			check(os.Symlink(filepath.Join("..data", name), filepath.Join(dir, name)))
		}
		return dir
	}
	data := filepath.Join(t.TempDir(), "data")
	start := func(provided string, wantCopied bool) *Credentials {
		t.Helper()
		c, err := LoadProvided(data, provided, nil)
		check(err)
		if copied, err := c.Install(); err != nil || copied != wantCopied {
			t.Fatalf("Install = %v, %v; want %v", copied, err, wantCopied)
		}
		stored, err := Load(data, nil)
		check(err)
		if stored.Recovery != c.Recovery || !stored.Certificate().Leaf.Equal(c.Certificate().Leaf) {
			t.Fatal("the data directory has other credentials")
		}
		return c
	}

	first := secret(recovery, 1000)
	_, err = LoadProvided(data, first, nil)
	check(err)
	if exists(data) {
		t.Error("loading wrote to the data directory")
	}
	c := start(first, true)
	if !IsUnused(data) {
		t.Error("a new recovery key counts as used")
	}
	check(SetUnused(data, false))

	check(writeFiles(Dir(data), nil, file{certFile, certify(c.files[keyFile], 1000)}))
	if start(first, false).Certificate().Leaf.Equal(c.Certificate().Leaf) {
		t.Error("the renewed certificate was not kept")
	}

	rekeyed := Recovery{Seed: recovery.Seed, Identity: NewRecovery().Identity}
	if start(secret(rekeyed, 2000), true).Recovery != rekeyed || IsUnused(data) {
		t.Error("the new keys are not in use, or count as unused")
	}

	for want, dir := range map[string]string{"joined again": first, "different agents or recovery keys": secret(NewRecovery(), 3000), "must have the files": t.TempDir()} {
		if _, err := LoadProvided(data, dir, nil); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
