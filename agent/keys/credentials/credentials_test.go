package credentials_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
)

var acme = identity.Agent{Site: "acme", Name: "main"}

func TestRecoveryKeyDetectsEveryWrongCharacter(t *testing.T) {
	key := credentials.NewRecovery()
	text := key.Encode()
	if got, err := credentials.ParseRecovery(" " + text[:50] + "\n" + text[50:] + "\n"); err != nil || got != key || len(text) != 163 {
		t.Fatalf("the key of %d characters does not round-trip: %v", len(text), err)
	}
	for i := range text {
		other := "A"
		if text[i] == 'A' {
			other = "B"
		}
		for _, wrong := range []string{text[:i], text[:i] + other + text[i+1:]} {
			if _, err := credentials.ParseRecovery(wrong); !errors.Is(err, credentials.ErrRecovery) {
				t.Errorf("ParseRecovery(%q) = %v", wrong, err)
			}
		}
	}
}

func TestRecoveryKeyIsRedacted(t *testing.T) {
	key := credentials.NewRecovery()
	var out bytes.Buffer
	fmt.Fprintf(&out, "%v %+v %#v %x %d", key, &key, key, key, key)
	slog.New(slog.NewJSONHandler(&out, nil)).Info("", "key", key)
	slog.New(slog.NewTextHandler(&out, nil)).Info("", "key", key)
	if n := strings.Count(out.String(), "recovery key ***"); n != 7 || strings.Contains(out.String(), hex.EncodeToString(key.Seed[:])) {
		t.Errorf("output: %s", &out)
	}
}

func TestLoad(t *testing.T) {
	ca, err := authority.New("test", time.Now)
	if err != nil {
		t.Fatal(err)
	}
	dir, key := t.TempDir(), credentials.NewRecovery()
	if _, err := credentials.Load(dir, nil); !errors.Is(err, credentials.ErrMissing) {
		t.Errorf("empty directory: %v", err)
	}
	stored := key
	stored.Offline = [32]byte{}
	for _, name := range []string{"agent.key", "agent.crt", "ca.crt", "identity.key"} {
		c, err := credentials.Issue(dir, ca, acme, key)
		if err != nil || c.Agent != acme || c.Recovery != stored {
			t.Fatalf("Issue: %v", err)
		}
		path := filepath.Join(credentials.Dir(dir), name)
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", name, info, err)
		}
		if err := os.Truncate(path, 40); err != nil {
			t.Fatal(err)
		}
		if _, err := credentials.Load(dir, nil); !errors.Is(err, credentials.ErrDamaged) {
			t.Errorf("truncated %s: %v", name, err)
		}
	}
}
