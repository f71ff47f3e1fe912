package webhook_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/agent/driver/webhook"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/connectors"
)

func inDir(dir string) func(*webhook.Config) { return func(c *webhook.Config) { c.Dir = dir } }
func unchanged(*webhook.Config)              {}
func withoutBindings(c *webhook.Config)      { c.Connections[0].Systems = nil }
func withoutConnections(c *webhook.Config)   { c.Connections = nil }

// runOnce runs a Service for a minute, and returns its notices.
func (f *fixture) runOnce(t *testing.T, dir string, register bool, change func(*webhook.Config)) (notices string) {
	synctest.Test(t, func(t *testing.T) {
		f.start(t, webhook.Settings{Register: register}, inDir(dir), change).after(time.Minute)
		for _, n := range f.Notices() {
			notices += n.Message
		}
	})
	return notices
}

func TestWebhookIsDeletedWithItsLastBinding(t *testing.T) {
	old := []string{"https://agent.example/webhooks/tracker"}
	for name, c := range map[string]struct {
		change func(*webhook.Config)
		want   []string
	}{
		"unchanged": {unchanged, nil},
		"stopped":   {func(c *webhook.Config) { c.Connections[0].Systems[0].Stopped = true }, nil},
		"another binding": {func(c *webhook.Config) {
			c.Connections[0].Systems[0] = webhook.System{Name: "b", Pact: "c", Registrar: &fixture{}}
		}, nil},
		"no binding":      {withoutBindings, old},
		"no connection":   {withoutConnections, old},
		"register off":    {func(c *webhook.Config) { c.Connections[0].Register = false }, old},
		"another scope":   {func(c *webhook.Config) { c.Connections[0].Systems[0].Registrar = &fixture{scope: "HR"} }, old},
		"another address": {func(c *webhook.Config) { c.Connections[0].Address = "https://new.example" }, old},
		"another URL":     {func(c *webhook.Config) { c.Server.PublicURL = "https://new.example" }, old},
		"the relay": {func(c *webhook.Config) {
			c.Connections[0].Relay = true
			hubNodes{"n1": make(chan error)}.configure(c)
		}, old},
	} {
		f, dir := new(fixture), t.TempDir()
		f.runOnce(t, dir, true, unchanged)
		for range 2 {
			if notices := f.runOnce(t, dir, true, c.change); !slices.Equal(f.deleted, c.want) || notices != "" {
				t.Errorf("%s: deleted %q, want %q; notices: %s", name, f.deleted, c.want, notices)
			}
		}
	}
}

func TestFailedDeletionIsShownAndRetried(t *testing.T) {
	f, dir := &fixture{registerErr: &connectors.Error{Class: connectors.ClassAmbiguous}, deleteErr: errors.New("an outage")}, t.TempDir()
	f.runOnce(t, dir, true, unchanged)
	synctest.Test(t, func(t *testing.T) {
		f.start(t, webhook.Settings{}, inDir(dir), withoutConnections).after(time.Hour)
		if got := fmt.Sprint(f.Notices()); !strings.Contains(got, "an outage") {
			t.Errorf("notices = %s, want the failure", got)
		}
		f.mu.Lock()
		f.deleteErr = nil
		f.mu.Unlock()
		if f.after(time.Hour); len(f.deleted) != 1 || len(f.Notices()) > 0 {
			t.Errorf("deleted %q, notices = %v", f.deleted, f.Notices())
		}
	})
}

func TestDeniedRegistrationLeavesNothingToDelete(t *testing.T) {
	denied := &connectors.Error{Class: connectors.ClassDenied}
	f, dir := &fixture{registerErr: denied, deleteErr: denied}, t.TempDir()
	f.runOnce(t, dir, true, unchanged)
	if notices := f.runOnce(t, dir, false, unchanged); notices != "" {
		t.Error(notices)
	}
}

func TestOperatorIsAskedToDeleteHandMadeWebhook(t *testing.T) {
	f, dir := new(fixture), t.TempDir()
	for i, step := range []struct {
		change func(*webhook.Config)
		asks   bool
	}{{withoutBindings, false}, {unchanged, false}, {withoutBindings, true}, {withoutBindings, true}, {withoutConnections, true}, {withoutConnections, false}} {
		if notices := f.runOnce(t, dir, false, step.change); strings.Contains(notices, "by hand") != step.asks || len(f.deleted) > 0 {
			t.Errorf("step %d: notices = %q, deleted %q", i, notices, f.deleted)
		}
	}
}

func TestInventoryIsEncryptedAtRest(t *testing.T) {
	text, _ := credentials.GenerateFileKey()
	key, err := credentials.ParseFileKey(text)
	if err != nil {
		t.Fatal(err)
	}
	f, dir, encrypt := new(fixture), t.TempDir(), func(c *webhook.Config) { c.AtRest = key }
	f.runOnce(t, dir, true, encrypt)
	files, _ := filepath.Glob(filepath.Join(dir, "*"))
	for _, path := range files {
		if content, err := os.ReadFile(path); !credentials.IsEncrypted(content) {
			t.Errorf("%s is not encrypted: %v", path, err)
		}
	}
	f.runOnce(t, dir, true, func(c *webhook.Config) { encrypt(c); withoutConnections(c) })
	if len(files) == 0 || len(f.deleted) != len(files) {
		t.Errorf("deleted %q of %q", f.deleted, files)
	}
}
