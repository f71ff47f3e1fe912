//go:build servers

package operate_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/entente-sync/entente/bench/docs/page"
	"github.com/entente-sync/entente/hub/backup"
)

// reseedLine matches the line that an agent logs when it begins a reseed.
var reseedLine = regexp.MustCompile(`level=WARN .* pact=\S+ epoch=\w+`)

// TestBackupPage also checks that a restored hub equals its backup, and that changes made after the
// backup or missing from the last node come back from the agents.
func TestBackupPage(t *testing.T) {
	t.Parallel()
	p := page.New(t, "docs/operate/backup.md")
	identity, err := age.GenerateX25519Identity()
	must(t, err)
	h := &hub{t: t, page: p, addresses: map[string]string{}}
	n1, destination := p.Terminal("n1"), t.TempDir()
	var (
		systems   pair
		registers int // before a loss
	)
	agents := func(do func(*page.Process)) {
		do(p.Terminal("acme").Process("agent run"))
		do(p.Terminal("globex").Process("agent run"))
	}
	awaitReseeds := func(n int) {
		h.awaitRegisters(registers)
		agents(func(agent *page.Process) {
			p.Await(func() error {
				if got := len(reseedLine.FindAllString(agent.Output(), -1)); got < n {
					return fmt.Errorf("an agent has reseeded %d times, want %d", got, n)
				}
				return nil
			})
		})
	}
	p.Run(page.Hooks{
		"the first node's files": func() {
			useFastElections(p, "n1", "n2", "n3")
			n1.Run("entente hub init n1 --nodes " + freeAddress(t) + " --agents " + freeAddress(t))
			n1.Write("identity.txt", identity.String()+"\n")
			p.Set("age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p", identity.Recipient().String())
			p.Set("every: 1h", "every: 1m") // a shorter interval is checked more often
			setPath(p, "/mnt/backups", destination)
		},
		"a hub with a pact and a backup": func() {
			h.list("n2", "n3")
			n1.Run("cp -r . ../safe-copy")
			n1.Start("entente hub run")
			h.addNodes("n2", "n3")
			systems = startPair(t, p)
			systems.syncFromAcme("Printer")
			p.Set("NAME", find(t, n1.Await("cd /mnt/backups && ls", `\.verified`), `(\S+)\.backup\.verified`))
		},
		"the nodes agree": func() { n1.Await("entente hub pacts", `tickets +1 +acme,globex +active`) },
		"mistakes are refused": func() {
			awaitRefusal(t, p, "n1", "entente hub backup save today.backup", "backup.exists")
			awaitRefusal(t, p, "n1", "entente hub backup verify today.backup", "backup.encrypted")
		},
		"every node is lost after a newer change": func() {
			const restore = "entente hub backup restore today.backup --identity identity.txt"
			systems.syncFromGlobex("Router")
			agents((*page.Process).Stop) // so that the restored state can be compared with the backup
			digest := h.awaitEqualDigests()
			registers = h.registers(digest)
			if saved := n1.Run("entente hub backup verify today.backup --identity identity.txt"); strings.Contains(saved, find(t, digest, `tickets .* (\S+)`)) {
				t.Fatalf("the backup has the newer change:\n%s", saved)
			}
			h.kill("n1", "n2", "n3")
			awaitRefusal(t, p, "n1", restore, "backup.not_empty")
			n1.Run("mv data ../old-data && " + restore + " && mv today.backup ../safe-copy/") // the page's other case
			h.wipe("n1", "n2", "n3")
			n1.Run("cp -r ../safe-copy/. .")
		},
		"two nodes are added": func() { h.addNodes("n2", "n3") },
		"the agents reseed": func() {
			// A backup lists a new voter only after the promotion is committed.
			n1.Await("rm -f restored.backup; entente hub backup save restored.backup", `voters +n\d-\w+ n\d-\w+ n\d-\w+`)
			checkRestored(t, identity, filepath.Join(n1.Dir, "today.backup"), filepath.Join(n1.Dir, "restored.backup"))
			agents((*page.Process).Start)
			awaitReseeds(1)
			systems.syncFromAcme("Scanner")
		},
		"two nodes are lost": func() {
			registers = h.registers(h.awaitEqualDigests())
			h.kill("n2", "n3")
			h.wipe("n2", "n3")
			n1.Await("entente hub members", "entente hub recover")
		},
		"n1 stops": func() {
			n1.Process("hub run").Stop()
			awaitRefusal(t, p, "n1", "entente hub recover --reason 'not confirmed'", "recover.unconfirmed")
		},
		"syncing continues": func() {
			awaitReseeds(2)
			systems.syncFromGlobex("Phone")
		},
		"a new node joins": func() {
			n1.Run("rm -r data/data/lost-*")
			h.join("n2")
			n1.Await("entente hub members", `n2-\w+ +(voter|leader) +yes`)
		},
	})
}

// checkRestored checks that a backup of the restored hub has the saved pact, in a new epoch.
func checkRestored(t *testing.T, identity age.Identity, savedPath, restoredPath string) {
	t.Helper()
	saved, err := backup.VerifyFile(savedPath, []age.Identity{identity})
	must(t, err)
	restored, err := backup.VerifyFile(restoredPath, []age.Identity{identity})
	must(t, err)
	if restored.Hub != saved.Hub || restored.Epoch == saved.Epoch || len(restored.Voters) != 3 {
		t.Errorf("restored %+v, saved %+v", restored.Header, saved.Header)
	}
	if a, b := saved.Meta.Pacts, restored.Meta.Pacts; len(a) != 1 || len(b) != 1 || a[0] != b[0] {
		t.Errorf("restored %+v, saved %+v", b, a)
	}
}

// hub has one node in each terminal of that name. The first is n1.
type hub struct {
	t         *testing.T
	page      *page.Page
	addresses map[string]string // of each further node, as a YAML mapping
}

// list adds nodes to the hub.yaml of n1.
func (h *hub) list(names ...string) {
	n1 := h.page.Terminal("n1")
	for _, name := range names {
		h.addresses[name] = fmt.Sprintf("{agents: %q, nodes: %q}", freeAddress(h.t), freeAddress(h.t))
		n1.Write("hub.yaml", strings.Replace(n1.Read("hub.yaml"), "\n  nodes:\n", "\n  nodes:\n    "+name+": "+h.addresses[name]+"\n", 1))
	}
}

// join starts a listed node with the files of n1.
func (h *hub) join(name string) {
	copyHubFiles(h.page, name)
	node := h.page.Terminal(name)
	text := regexp.MustCompile(`(?m)^listen: .*`).ReplaceAllLiteralString(node.Read("hub.yaml"), "listen: "+h.addresses[name])
	node.Write("hub.yaml", strings.Replace(text, "name: n1", "name: "+name, 1))
	node.Start("entente hub run")
}

func (h *hub) addNodes(names ...string) {
	for _, name := range names {
		h.join(name)
	}
	h.page.Terminal("n1").Await("entente hub members", "failure tolerance 1")
}

func (h *hub) kill(names ...string) {
	for _, name := range names {
		h.page.Terminal(name).Process("hub run").Kill()
	}
}

func (h *hub) wipe(names ...string) {
	for _, name := range names {
		dir := h.page.Terminal(name).Dir
		must(h.t, os.RemoveAll(dir))
		must(h.t, os.Mkdir(dir, 0o700))
	}
}

// awaitEqualDigests waits until the three nodes print the same digests, and returns them.
func (h *hub) awaitEqualDigests() (digest string) {
	h.page.Await(func() error {
		digest = h.page.Terminal("n1").Run("entente hub digest")
		for _, name := range []string{"n2", "n3"} {
			if other := h.page.Terminal(name).Run("entente hub digest"); other != digest {
				return fmt.Errorf("n1 has %s, but %s has %s", digest, name, other)
			}
		}
		return nil
	})
	return digest
}

// registers returns the pact's number of registers in the output of "entente hub digest".
func (h *hub) registers(digest string) int {
	n, err := strconv.Atoi(find(h.t, digest, `tickets +1 +([1-9]\d*)`))
	must(h.t, err)
	return n
}

// awaitRegisters waits until n1 has at least n registers. The digests themselves differ once an
// agent has published another head.
func (h *hub) awaitRegisters(n int) {
	h.page.Await(func() error {
		if got := h.registers(h.page.Terminal("n1").Await("entente hub digest", "tickets")); got < n {
			return fmt.Errorf("the hub has %d registers, want at least %d", got, n)
		}
		return nil
	})
}
