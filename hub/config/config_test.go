package config_test

import (
	"crypto/tls"
	"errors"
	"flag"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/cluster"
	"github.com/entente-sync/entente/hub/config"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

var update = flag.Bool("update", false, "rewrite the findings in testdata")

// testSecret is the value of every secret in testdata. It must never appear in output.
const testSecret = "canary-4711"

// TestFindings loads each archive in testdata and compares the errors with its "findings" file.
func TestFindings(t *testing.T) {
	names, err := filepath.Glob("testdata/*.txtar")
	if err != nil || len(names) == 0 {
		t.Fatal(names, err)
	}
	for _, name := range names {
		path, err := filepath.Abs(name)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(strings.TrimSuffix(filepath.Base(name), ".txtar"), func(t *testing.T) {
			a, err := txtar.ParseFile(path)
			if err != nil {
				t.Fatal(err)
			}
			want := ""
			if n := len(a.Files) - 1; a.Files[n].Name == "findings" {
				want = string(a.Files[n].Data)
				a.Files = a.Files[:n]
			}
			unpack(t, a)
			got := load(t)
			if strings.Contains(got, testSecret) {
				t.Errorf("the error reveals a secret:\n%s", got)
			}
			if *update {
				a.Files = append(a.Files, txtar.File{Name: "findings", Data: []byte(got)})
				if err := os.WriteFile(path, txtar.Format(a), 0o600); err != nil {
					t.Fatal(err)
				}
			} else if got != want {
				t.Errorf("got\n%swant\n%s", got, want)
			}
		})
	}
}

// unpackExample unpacks testdata/NAME.txtar into the working directory.
func unpackExample(t *testing.T, name string) *authority.Authority {
	t.Helper()
	a, err := txtar.ParseFile(filepath.Join("testdata", name+".txtar"))
	if err != nil {
		t.Fatal(err)
	}
	return unpack(t, a)
}

// unpackFile unpacks an archive after appending text to its first file.
func unpackFile(t *testing.T, path, appended string) {
	t.Helper()
	a, err := txtar.ParseFile(path)
	if err != nil {
		t.Fatal(err)
	}
	a.Files[0].Data = []byte(string(a.Files[0].Data) + appended)
	unpack(t, a)
}

// unpack extracts an archive into a new working directory and adds the hub's CA in certs.
func unpack(t *testing.T, a *txtar.Archive) *authority.Authority {
	t.Helper()
	dir := t.TempDir()
	put := func(name string, content []byte) {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for _, f := range a.Files {
		put(f.Name, f.Data)
	}
	root, err := authority.New("test", time.Now)
	if err != nil {
		t.Fatal(err)
	}
	ca, err := root.NewIntermediate()
	if err != nil {
		t.Fatal(err)
	}
	issuer, err := cluster.EncodeIssuer(ca)
	if err != nil {
		t.Fatal(err)
	}
	put("certs/ca.crt", ca.CertPEM())
	put("certs/"+cluster.IssuerFile, issuer)
	put("certs/hub.id", []byte(strings.Repeat("a", 32)))
	t.Chdir(dir)
	return ca
}

// load loads the configuration in the working directory and returns the error text.
func load(t *testing.T) string {
	t.Helper()
	_, err := config.LoadHub("hub.yaml", slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	if err == nil {
		return ""
	}
	if !errors.Is(err, configfile.ErrInvalid) {
		t.Errorf("error does not wrap ErrInvalid: %v", err)
	}
	return err.Error() + "\n"
}

func TestLoadHub(t *testing.T) {
	unpackExample(t, "hub-good")
	h, err := config.LoadHub("hub.yaml", slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	if err != nil {
		t.Fatal(err)
	}
	if err := h.IssueCertificate(); err != nil {
		t.Fatal(err)
	}
	c := h.Config
	if c.Dir != filepath.Join("store", "data") || len(c.Peers) != 2 || c.Peers[1].Name != "n2" || c.Peers[1].NodeAddress != "b:2" || c.Limits.OpsPerSecond != 100 || c.TLS == nil {
		t.Errorf("loaded %+v", c)
	}
	if c.Timing.HeartbeatTimeout != time.Second || c.Timing.RPCTimeout != 5*time.Second || c.Timing.AuditInterval != 30*time.Second || c.Timing.ScrubInterval != 6*time.Hour ||
		c.Timing.CheckpointInterval != 10*time.Second || c.Timing.FeedHeartbeat != 5*time.Second || c.Timing.DrainTimeout != 2*time.Second ||
		c.Sizes.Checkpoint != 1<<20 || c.Sizes.TrailingLog != 2<<20 || c.Sizes.Segment != 4<<20 || c.Sizes.MemTable != 8<<20 {
		t.Errorf("loaded %+v, %+v", c.Timing, c.Sizes)
	}
	if want := (hub.Limits{
		OpsPerSecond: 100, BytesPerSecond: 1 << 20, PactOpsPerSecond: 300, PactBytesPerSecond: 2 << 20, QueueBytes: 4 << 20, PactQueueBytes: 3 << 20,
	}); c.Limits != want {
		t.Errorf("loaded %+v", c.Limits)
	}
}

func TestCertificatesAreReloaded(t *testing.T) {
	checkReload := func(t *testing.T, settings *tls.Config, ca *authority.Authority, file string) {
		old := settings.Certificates[0].Leaf
		who, err := identity.FromCertificate(old)
		if err != nil {
			t.Fatal(err)
		}
		pair, err := ca.Issue(who, "localhost")
		if err := errors.Join(err, os.WriteFile(file+".crt", pair.CertPEM, 0o600), os.WriteFile(file+".key", pair.KeyPEM, 0o600)); err != nil {
			t.Fatal(err)
		}
		if presented, err := settings.GetClientCertificate(nil); err != nil || presented.Leaf.Equal(old) {
			t.Errorf("%s was not reloaded: %v", file, err)
		}
	}
	synctest.Test(t, func(t *testing.T) { // file reads take no fake time
		ca := unpackExample(t, "hub-good")
		h, err := config.LoadHub("hub.yaml", nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		if err := h.IssueCertificate(); err != nil {
			t.Fatal(err)
		}
		checkReload(t, h.Config.TLS, ca, "store/node")
	})
}

func TestConsoleSettings(t *testing.T) {
	const oidc = `listen: "localhost:1", oidc: {issuer: "https://id.example", client_id: c`
	for settings, want := range map[string]string{
		`listen: "[::1]:1"`: "",
		`listen: ":1", behind_proxy: true, url: "https://c.example/"`:              "",
		`listen: ":1", behind_proxy: true, url: "http://127.0.0.1:2"`:              "",
		`listen: ":1", url: "https://c.example"`:                                   "without encryption",
		`listen: "192.0.2.1:1"`:                                                    "without encryption",
		`listen: ":1", behind_proxy: true`:                                         "add url",
		`listen: ":1", behind_proxy: true, url: "http://c.example"`:                "not a secure base URL",
		`listen: "localhost:1", url: "https://c.example/entente"`:                  "not a secure base URL",
		`listen: "localhost:1", tls: {cert: missing, key: missing}`:                "config.tls",
		`listen: "localhost:1", oidc: {issuer: "http://id.example", client_id: c}`: "not a secure URL",
		oidc + `, admins: [a@b.example], viewers: ["group:it"]}`:                   "",
		oidc + `}`:                           "no user could sign in",
		oidc + `, admins: [it]}`:             "/console/oidc/admins/0",
		oidc + `, viewers: ["*@b.example"]}`: "/console/oidc/viewers/0",
	} {
		t.Run(settings, func(t *testing.T) {
			unpackFile(t, "testdata/hub-good.txtar", "console: {"+settings+"}\n")
			_, err := config.LoadHub("hub.yaml", nil, prometheus.NewRegistry())
			if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
				t.Errorf("got %v, want %q", err, want)
			}
		})
	}
}
