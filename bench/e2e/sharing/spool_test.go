//go:build servers

package sharing

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// attach adds a file to a ticket as a user.
func (s *site) attach(key connectors.Key, name, content string) {
	s.w.Helper()
	var err error
	s.sim.Use(func(t simkit.Tracker) {
		err = t.(simkit.FileKeeper).AttachFile(key, simkit.File{Name: name, Content: []byte(content), Shown: true})
	})
	s.w.must(err)
}

func (s *site) spooledFiles() int {
	files, err := os.ReadDir(filepath.Join(s.Dir, "data", "spool"))
	s.w.must(err)
	return len(files)
}

// offerContract attaches a file to a shared ticket, and waits until the hub has its entry.
func (s *site) offerContract(key connectors.Key) {
	s.attach(key, "contract.txt", "the terms")
	s.w.await("the file's entry", func() bool {
		out, _ := s.try("record", "why", string(key), "attachments")
		return strings.Contains(out, "contract.txt")
	})
	s.w.await("an empty outbox", func() bool {
		status, err := s.api.Status(s.w.Context())
		return err == nil && !slices.ContainsFunc(status.Pacts, func(p *adminv1.PactStatus) bool { return p.Outbox > 0 })
	})
}

func (s *site) hasContract(key connectors.Key) bool {
	var files []simkit.File
	s.sim.Use(func(t simkit.Tracker) { files = t.(simkit.FileKeeper).Files(key) })
	return slices.ContainsFunc(files, func(f simkit.File) bool { return f.Name == "contract.txt" })
}

// mustFailToFetchContract waits until a transfer has failed with the given code.
func (s *site) mustFailToFetchContract(key connectors.Key, code string) {
	s.w.Helper()
	s.w.await("the failed transfer", func() bool {
		return s.hasContract(key) || slices.ContainsFunc(s.holds(), func(h *adminv1.Hold) bool { return strings.Contains(h.Message, code) })
	})
	if s.hasContract(key) {
		s.w.Fatalf("the file was attached at %s", s.name)
	}
}

// Globex names the hash and size of a file that Acme has spooled for Initech, and uploads nothing.
func TestHostilePartnerAttachesNoFileByItsHash(t *testing.T) {
	w := newWorld(t)
	acme, globex, initech := w.join("acme", "jira"), w.join("globex", "jira"), w.join("initech", "jira")
	globex.accept(acme.invite(globex, "globex", "--match", "false"))
	initech.accept(acme.invite(initech, "initech", "--match", "false", "--system", "initech"))
	bait := globex.create("Bait")
	initech.create("Renewal")
	copied, renewal := acme.awaitTicket("Bait"), acme.awaitTicket("Renewal")
	initech.stop()
	acme.offerContract(renewal)
	acme.stop()
	globex.offerContract(bait)
	globex.stop()
	if n := acme.spooledFiles(); n != 1 {
		t.Fatalf("%d spooled files, want the one for initech", n)
	}
	acme.start()
	acme.mustFailToFetchContract(copied, "blob.unavailable")

	globex.start()
	w.await("the upload", func() bool { return acme.hasContract(copied) })
	w.await("the deletion of the delivered file", func() bool { return globex.spooledFiles() == 0 && acme.spooledFiles() == 1 })
	acme.Entente("sync", "remove", "initech", "--keep-files", "--yes")
	w.await("the deletion of the ended pact's file", func() bool { return acme.spooledFiles() == 0 })
}

func TestHostilePartnerDownloadsNoFileOfUnsharedTicket(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "jira"), w.join("globex", "jira")
	globex.accept(acme.invite(globex, "support", "--match", `it.summary == "Shared"`))
	key := acme.create("Shared")
	copied := globex.awaitTicket("Shared")
	globex.stop()
	acme.offerContract(key)
	acme.edit(key, "title", "Private")
	w.await("the end of the sharing", func() bool {
		resp, err := acme.api.ExplainRecord(t.Context(), &adminv1.ExplainRecordRequest{Record: string(key)})
		return err == nil && resp.Record.Copies[0].State == adminv1.SystemCopy_STATE_OUT_OF_SCOPE
	})
	globex.start()
	globex.mustFailToFetchContract(copied, "blob.unknown")
}
