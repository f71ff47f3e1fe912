//go:build servers

package compat_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"flag"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/entente-sync/entente/bench/rig"
)

var freeze = flag.String("freeze", "", "store the data of this new release")

// keysNotice is in every archive, for those who find its keys with a scanner.
const keysNotice = "All keys, tokens and passwords in this archive were made for tests. They are public, and protect nothing.\n"

// TestThisBuild checks data that this build has written, which keeps "make freeze" working between releases.
func TestThisBuild(t *testing.T) {
	r := release{filepath.Join(t.TempDir(), "this-build"), rig.Binary(t)}
	if *freeze != "" {
		must(t, os.MkdirAll(releasesDir, 0o755))
		r.dir = filepath.Join(releasesDir, *freeze)
	}
	writeRelease(t, r)
	rig.WriteFile(t, filepath.Join(r.dir, encodingsFile), listEncodings(t))
	checkRelease(t, r)
}

// writeRelease creates the directory of a release. It never touches one that exists.
func writeRelease(t *testing.T, r release) {
	if err := os.Mkdir(r.dir, 0o755); err != nil {
		t.Fatalf("the data of a release is written only once: %v", err)
	}
	complete := false
	defer func() {
		if !complete {
			must(t, os.RemoveAll(r.dir))
		}
	}()
	t.Run("write", func(t *testing.T) {
		for name, write := range map[string]func(*testing.T, release){"pair": writePair, "up": writeUp, "tickets": writeTickets, "databases": writeDatabases} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				write(t, r)
			})
		}
	})
	if t.Failed() {
		t.FailNow()
	}
	r.pack(t, "yaml", map[string]string{"kinds": "testdata/yaml", "example": rig.Root(t, "deploy", "examples", "redmine-rt")})
	complete = true
}

// writePair plays a short history on a hub and two agents, and archives their directories. Globex has stopped cleanly,
// and encrypts its secrets. The hub and Acme were killed, so their next start replays a log.
func writePair(t *testing.T, r release) {
	hub := rig.NewServer(t, r.binary, "hub")
	rootKey := hub.Entente("hub", "init", "n1", "--agents", rig.FreeAddress(t), "--nodes", rig.FreeAddress(t))
	extendCA(t, []byte(rootKey), filepath.Join(hub.Dir, "ca", "ca.crt"), filepath.Join(hub.Dir, "ca", "issuer.pem"))
	hub.AppendConfig("storage: {ballast_bytes: 0, segment_bytes: 1048576}\nmetrics: " + hub.Metrics)
	hub.Start()
	hub.Await("/readyz")
	sites := rig.NewPair(t, r.binary, hub.Token)
	acme, globex := sites.Acme, sites.Globex
	acme.System.KeepWrites()
	globex.System.KeepWrites()
	keys := rig.Dir(t)
	globex.Agent.Entente("agent", "encrypt", "--key-from", "file:"+filepath.Join(keys, "globex.key"))
	sites.Start()

	talk, held, conflict := acme.System.Create("talk"), acme.System.Create("held"), acme.System.Create("conflict")
	acme.System.Comment(talk, "question")
	globex.System.Create("from globex")
	awaitTickets(t, globex.System, "conflict//Medium/", "from globex//Medium/", "held//Medium/", "talk//Medium/question")
	hub.Entente("hub", "backup", "save", plainBackup, "--plain")

	globex.System.Comment(keyOf(globex, "talk"), "answer")
	acme.System.Edit(held, "priority", "Highest")
	awaitOutput(t, acme.Agent, "value.unmapped", "inbox", "--all", "--kind=change,approval", "-o=wide")
	must(t, hub.Stop(rig.Timeout))
	acme.System.Edit(conflict, "description", "by acme")
	awaitOutput(t, acme.Agent, "by acme", "record", "trace", conflict)
	globex.System.Edit(keyOf(globex, "conflict"), "description", "by globex")
	awaitOutput(t, globex.Agent, "by globex", "record", "trace", keyOf(globex, "conflict"))
	hub.Start()
	awaitTickets(t, globex.System, syncedTickets...)
	awaitTickets(t, acme.System, atAcme(syncedTickets)...)
	awaitOutput(t, acme.Agent, "by acme", "inbox", "--json")
	writeBackupAndTokens(t, hub, acme.Agent)

	must(t, globex.Agent.Stop(rig.Timeout))
	must(t, hub.Kill())
	acme.System.Create("offline")
	acme.System.Comment(talk, "offline")
	acme.System.Edit(talk, "description", "edited offline")
	awaitOutput(t, acme.Agent, "edited offline", "record", "trace", talk)
	must(t, acme.Agent.Kill())
	for _, site := range []rig.Site{acme, globex} {
		saveWrites(t, site.System, filepath.Join(site.Agent.Dir, systemFile))
	}
	replaceText(t, filepath.Join(globex.Agent.Dir, "agent.yaml"), regexp.QuoteMeta(keys), "../test-only-keys")
	r.pack(t, "pair", map[string]string{"test-only-keys": keys, "hub": hub.Dir, "acme": acme.Agent.Dir, "globex": globex.Agent.Dir})
}

func writeBackupAndTokens(t *testing.T, hub, agent *rig.Server) {
	key, err := age.GenerateX25519Identity()
	must(t, err)
	rig.WriteFile(t, filepath.Join(hub.Dir, backupKeyFile), key.String()+"\n")
	rig.WriteFile(t, filepath.Join(hub.Dir, "recipients.txt"), key.Recipient().String()+"\n")
	hub.Entente("hub", "backup", "save", encryptedBackup, "--recipients", "recipients.txt")
	rig.WriteFile(t, filepath.Join(hub.Dir, tokenFile), hub.Token("initech"))
	rig.WriteFile(t, filepath.Join(agent.Dir, "offer.yaml"), strings.NewReplacer("name: tickets", "name: offer", "globex", "initech").Replace(rig.PairPact))
	agent.Entente("sync", "invite", "initech", "--pact", "offer.yaml", "--save", filepath.Join(hub.Dir, invitationFile))
}

// writeUp archives a directory in which entente up has synced two SQLite files. One of them has an edit that the agent
// has not seen.
func writeUp(t *testing.T, r release) {
	dir := rig.Dir(t)
	execSQL(t, dir, "shop", `CREATE TABLE customers (id INTEGER PRIMARY KEY, name TEXT NOT NULL);
		CREATE TABLE orders (id INTEGER PRIMARY KEY, customer_id INTEGER NOT NULL REFERENCES customers, note TEXT);
		INSERT INTO customers VALUES (1, 'Ana'), (7, 'Zoë');
		INSERT INTO orders VALUES (1, 7, NULL), (2, 1, 'gift'), (3, 1, 'late')`)
	up := startUp(t, r, dir, nil)
	up.Entente("sync", "create", "shop.db", "copy.db", "--yes")
	awaitOrders(t, dir, "copy", "1:Zoë:- 2:Ana:gift 3:Ana:late")
	execSQL(t, dir, "copy", "DELETE FROM orders WHERE id = 3")
	awaitOrders(t, dir, "shop", "1:Zoë:- 2:Ana:gift")
	awaitInSync(t, up)
	must(t, up.Stop(rig.Timeout))

	makeLasting(t, dir)
	up = startUp(t, r, dir, nil)
	awaitBackup(t, dir)
	must(t, up.Stop(rig.Timeout))
	execSQL(t, dir, "shop", "UPDATE orders SET note = 'offline' WHERE id = 1")
	r.pack(t, "up", map[string]string{"up": dir})
}

// writeTickets archives the directories of two companies that have used entente up with the templates. Acme has also saved a
// backup, after which it has synced one more comment. Another comment was being written when Acme's program was killed.
func writeTickets(t *testing.T, r release) {
	w := startTickets(t, r)
	w.stop()
	makeLasting(t, w.acme.Dir, w.globex.Dir)
	w.start()
	awaitBackup(t, w.acme.Dir)
	for _, s := range []sync{w.own, w.partner} {
		s.left.Comment(key(s.left, talk), lateComment)
		awaitComment(t, s.right, lateComment)
	}
	must(t, w.globex.Stop(rig.Timeout))
	w.own.left.Fail(0, http.StatusGatewayTimeout)
	w.own.right.Comment(key(w.own.right, talk), pendingComment)
	awaitOutput(t, w.acme, `"in_doubt": 1`, "status", "--json")
	must(t, w.acme.Kill())

	systems := rig.Dir(t)
	for _, name := range usedSystems {
		saveWrites(t, w.systems[name], filepath.Join(systems, name+".json"))
	}
	r.pack(t, "tickets", map[string]string{"acme": w.acme.Dir, "globex": w.globex.Dir, "systems": systems})
}

// startTickets sets up the syncs of a [tickets], and lets people work in each.
func startTickets(t *testing.T, r release) *tickets {
	w := newTickets(t, r.binary, rig.Dir(t), rig.Dir(t))
	w.acme.Up("--site", "acme", "--hub-port", w.hubPort)
	for _, name := range []string{"jira", "snow", "oldjira", "oldsnow", "desk"} {
		w.systems[name].KeepWrites()
		w.connect(w.acme, name)
	}
	if r.isV02() { // a user's file has settings that the upgrade must drop
		w.setConfig(w.acme, "{enabled: false}", "failover")
		for _, name := range []string{"jira", "oldjira", "desk"} {
			w.setConfig(w.acme, "2s", "connections", name, "options", "draft_time")
		}
		w.acme.Entente("agent", "reload")
	}
	w.createSync("own", "jira", "snow")
	w.createSync("former", "oldjira", "oldsnow")
	code := rig.InvitationCode(w.acme.Entente("sync", "invite", "globex", "--name", "partner", "--from", "desk:OPS", "--template", "mirror", "--yes"))
	w.globex.Up(code)
	w.systems["client"].KeepWrites()
	w.connect(w.globex, "client")
	w.globex.Entente("sync", "accept", code, "--from", "client:incident", "--yes")

	for _, s := range w.syncs() {
		s.left.Create(disputed)
		ticket := s.left.Create("draft")
		s.left.Comment(ticket, "question-1")
		s.left.Attach(ticket, "log.txt", "content of the log", "with-file-1")
	}
	for _, s := range w.syncs() {
		awaitComment(t, s.right, "with-file-1")
		ticket := key(s.right, "draft")
		s.right.Edit(ticket, "title", talk)
		s.right.Comment(ticket, "answer-1")
		s.right.Attach(ticket, "fix.txt", "content of the fix", "See fix.txt")
	}
	for _, s := range w.syncs() {
		s.await(t, firstComments, firstFiles)
	}

	w.acme.Entente("sync", "pause", "own")
	w.own.left.Edit(key(w.own.left, disputed), "title", "by jira")
	w.own.right.Edit(key(w.own.right, disputed), "title", "by snow")
	w.acme.Entente("sync", "resume", "own")
	awaitOutput(t, w.acme, "by jira", "inbox", "--json")
	awaitInSync(t, w.acme)
	w.acme.Entente("sync", "remove", "former", "--yes")
	return w
}

func saveWrites(t *testing.T, system *rig.Tracker, path string) {
	writes, err := json.MarshalIndent(system.Writes(), "", " ")
	must(t, err)
	rig.WriteFile(t, path, string(writes))
}

// makeLasting gives the stopped entente up in dir, and its guests, a CA that never expires. It deletes the backups, so that the
// next run makes one with the records and the new certificates.
func makeLasting(t *testing.T, dir string, guests ...string) {
	written, _ := filepath.Glob(filepath.Join(dir, "entente-recovery-*.txt"))
	must(t, os.Rename(written[0], filepath.Join(dir, recoveryFile)))
	patterns := []string{dir + "/hub/ca/ca.crt", dir + "/hub/ca/issuer.pem", dir + "/hub/data/node.crt"}
	for _, agent := range append(guests, dir) {
		patterns = append(patterns, agent+"/data/credentials/*.crt")
	}
	extendCA(t, read(t, dir, recoveryFile), patterns...)
	must(t, os.RemoveAll(filepath.Join(dir, "backups")))
}

func awaitBackup(t *testing.T, dir string) {
	rig.Until(t, "the backup", func() bool {
		receipts, _ := filepath.Glob(filepath.Join(dir, "backups", "*.verified"))
		_, err := os.Stat(filepath.Join(dir, "backups", "settings.zip.age"))
		return len(receipts) > 0 && err == nil
	})
}

// pack archives directories under the given names. An archive keeps preallocated files small. Logs and the hub's
// ballast are left out.
func (r release) pack(t *testing.T, archive string, dirs map[string]string) {
	var packed bytes.Buffer
	compressed, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	must(t, err)
	w := tar.NewWriter(compressed)
	add := func(name string, content []byte) error {
		if err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(content))}); err != nil {
			return err
		}
		_, err := w.Write(content)
		return err
	}
	must(t, add("TEST-KEYS-ONLY.txt", []byte(keysNotice)))
	for name, dir := range dirs {
		must(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() || entry.Name() == "ballast" || slices.Contains([]string{"agent.log", "hub.log"}, path) {
				return err
			}
			return add(name+"/"+path, read(t, dir, path))
		}))
	}
	must(t, errors.Join(w.Close(), compressed.Close()))
	must(t, os.WriteFile(filepath.Join(r.dir, archive+".tar.gz"), packed.Bytes(), 0o644))
}
