//go:build servers

package sharing

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/bench/rig"
)

// snapshot returns the content of each file in a stopped agent's directory.
func (s *site) snapshot() map[string]string {
	files := map[string]string{}
	s.w.must(fs.WalkDir(os.DirFS(s.Dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			files[name] = s.read(name)
		}
		return err
	}))
	return files
}

// filesWithSecrets returns the names of the files that have a key, an invitation or one of the texts.
func (s *site) filesWithSecrets(texts ...string) (names []string) {
	r, err := credentials.ParseRecovery(string(mustRead(s.w, s.recoveryKey)))
	s.w.must(err)
	texts = append(texts, "PRIVATE KEY", "AGE-SECRET", "entente-identity-", "entente-recovery-", `"secret":`, string(r.Seed[:]), string(r.Identity[:]), string(r.Offline[:]))
	for name, content := range s.snapshot() {
		for _, text := range texts {
			if strings.Contains(content, text) {
				names = append(names, name)
			}
		}
	}
	return names
}

func mustRead(w *world, path string) []byte {
	content, err := os.ReadFile(path)
	w.must(err)
	return content
}

func TestHostileCopyOfAnEncryptedDirectoryOpensNothing(t *testing.T) {
	w, keyFile := newWorld(t), filepath.Join(t.TempDir(), "key")
	acme, globex := w.join("acme", "jira"), w.join("globex", "zendesk")
	code, token := acme.invite(globex, "support"), acme.read("secrets/jira")
	acme.mustRefuse("stop it first", "agent", "encrypt", "--key-from", "file:"+keyFile)
	acme.stop()
	acme.write("data/connections/jira/login", "a-refresh-token")
	if found := acme.filesWithSecrets(token, "a-refresh-token"); len(found) < 5 {
		t.Fatalf("without encryption, the search finds only %q", found)
	}
	acme.mustRefuse("agent.encryption_key", "agent", "encrypt", "--key-from", "file:key") // outside its directory, the key would be created
	acme.write("notes.txt", "recovery key: "+string(mustRead(w, acme.recoveryKey)))
	if out := acme.Entente("agent", "encrypt", "--key-from", "file:"+keyFile); !strings.Contains(out, "the recovery key in notes.txt") {
		t.Errorf("no warning about the recovery key:\n%s", out)
	}
	w.must(os.Remove(filepath.Join(acme.Dir, "notes.txt")))
	if found := acme.filesWithSecrets(token, "a-refresh-token"); len(found) > 0 {
		t.Errorf("secrets in %q", found)
	}

	acme.start()
	acme.write("secrets/jira", token)
	globex.accept(code)
	ticket := acme.create("Outage")
	globex.awaitTicket("Outage")
	w.await("the encryption of a changed token", func() bool { return acme.read("secrets/jira") != token })
	acme.Entente("sync", "invite", "initech", "--pact", "support", "--add-member", "--yes")
	acme.Entente("doctor")
	acme.stop()
	if found := acme.filesWithSecrets(token); len(found) > 0 {
		t.Errorf("after syncing, secrets in %q", found)
	}

	// The thief has everything but the key.
	key, settings, before := string(mustRead(w, keyFile)), acme.read("agent.yaml"), acme.snapshot()
	mustNotOpen := func(reason string) {
		t.Helper()
		acme.mustRefuse(reason, "agent", "run")
		acme.mustRefuse("agent.encryption_key", "agent", "encrypt", "--key-from", "file:"+keyFile)
		acme.mustRefuse("agent.encryption_key", "agent", "init", w.hub.Token("acme"), "--rejoin")
	}
	w.must(os.Remove(keyFile))
	mustNotOpen(keyFile)
	other, err := credentials.GenerateFileKey()
	w.must(err)
	rig.WriteFile(t, keyFile, other)
	mustNotOpen("another key")
	acme.write("agent.yaml", strings.Replace(settings, "encryption_key_from", "#", 1))
	mustNotOpen("it is encrypted")
	if acme.write("agent.yaml", settings); !maps.Equal(before, acme.snapshot()) {
		t.Error("a command without the right key has changed files")
	}

	rig.WriteFile(t, keyFile+"-credential", key)
	for source, variable := range map[string]string{"env:KEY": "KEY=" + key, "systemd:key-credential": "CREDENTIALS_DIRECTORY=" + filepath.Dir(keyFile)} {
		acme.Command = []string{"env", "ENTENTE_ENCRYPTION_KEY_FROM=" + source, variable, binary}
		acme.start()
		acme.flush(ticket, globex)
		acme.stop()
	}
}

func TestHostileCopyOfANewEncryptedAgentHasNoKeys(t *testing.T) {
	w, outside := newWorld(t), t.TempDir()
	s := &site{Server: rig.NewServer(w, binary, "agent"), w: w, name: "acme", recoveryKey: filepath.Join(outside, "recovery")}
	args := []string{"agent", "init", w.hub.Token("acme"), "--metrics", s.Metrics, "--encryption-key-from", "file:" + filepath.Join(outside, "keys", "key"), "--save"}
	s.mustRefuse("--save: recovery.key", append(args, "recovery.key")...)
	s.Entente(append(args, s.recoveryKey)...)
	s.Entente("agent", "init", w.hub.Token("acme"), "--rekey", "--recovery-key-file", s.recoveryKey)
	if found := s.filesWithSecrets(); len(found) > 0 {
		t.Errorf("secrets in %q", found)
	}
	s.Start()
	s.Await("/readyz")
}
