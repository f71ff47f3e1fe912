//go:build servers

package sharing

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/wire"
)

// erasedMark is part of every value of the ticket that is erased.
const erasedMark = "Zebulon"

// quickPurges shortens the steps of the hub's purge.
const quickPurges = "timing: {checkpoint_interval: 4s}"

// erasureWorld has a ticket to erase, and another that must keep syncing.
type erasureWorld struct {
	*world
	acme, globex        *site
	ticket, copy, other connectors.Key
	// registers are all that the hub has served. traces has erasedMark and the ciphertexts of values with it.
	registers map[crdt.Key]bool
	traces    []string
}

// newErasureWorld shares both tickets under the built-in pact with the further keys in terms, and checks
// that the searches find the data.
func newErasureWorld(t *testing.T, terms string, hubConfig ...string) *erasureWorld {
	w := &erasureWorld{world: newWorld(t, hubConfig...), registers: map[crdt.Key]bool{}, traces: []string{erasedMark}}
	acme, globex := w.join("acme", "jira"), w.joinWithWebhook("globex")
	acme.Entente("pact", "init", "ticket", "--members", "acme,globex")
	acme.write("support.yaml", strings.Replace(acme.read("ticket.yaml"), "name: ticket", "name: support", 1)+terms)
	globex.accept(acme.invite(globex, "support", "--pact", "support.yaml"))
	w.acme, w.globex, w.other = acme, globex, acme.create("Outage")
	w.ticket = acme.create("Zebulon title", "description", "Zebulon overwritten", "labels", "Zebulon-label")
	w.copy = globex.awaitTicket("Zebulon title")
	acme.edit(w.ticket, "description", "Zebulon current")
	acme.comment(w.ticket, "Zebulon question")
	globex.attach(w.copy, "Zebulon.txt", "Zebulon content")
	globex.comment(w.copy, "Zebulon answer")
	globex.awaitText("Zebulon current")
	globex.awaitText("Zebulon question")
	acme.awaitText("Zebulon answer")
	w.await("all values at the hub", func() bool {
		values := w.valuesAtHub()
		return !slices.ContainsFunc([]string{" title", " overwritten", " current", "-label", " question", " answer", ".txt"},
			func(text string) bool { return !strings.Contains(values, erasedMark+text) })
	})
	if missing := len(w.traces[1:]) - len(searchFiles(w.hub.Dir, w.traces[1:])); missing > 0 {
		t.Fatalf("the search misses %d ciphertexts in the hub's files", missing)
	}
	for _, s := range w.sites {
		if found := searchFiles(s.Dir, w.traces); found[erasedMark] == "" || len(found) < 2 {
			t.Fatalf("the search misses the ticket at %s: %q", s.name, found)
		}
	}
	return w
}

// valuesAtHub reads the feed and the history of every register that it has ever had, with all keys of
// globex. It returns the values with erasedMark, and adds their ciphertexts to w.traces.
func (w *erasureWorld) valuesAtHub() (values string) {
	dir := filepath.Join(w.globex.Dir, "data")
	member, err := credentials.Load(dir, nil)
	w.must(err)
	service, err := pacts.Open(pacts.Config{Dir: dir, Identity: member.Identity()})
	w.must(err)
	_, keys := service.Active()
	address := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(hubSection.FindString(w.globex.read("agent.yaml")))
	conn, err := new(hubdial.Dialer).NewClient(address, member.TLSConfig(), wire.DialOptions()...)
	w.must(err)
	defer conn.Close()
	ctx, cancel := context.WithTimeout(w.Context(), timeout)
	defer cancel()
	open := func(op *crdt.Op) {
		if c, err := crdt.DecodeConflict(op); err == nil {
			op = &c.Loser
		}
		if v, _ := keys.Open(op); bytes.Contains(v.Canonical(), []byte(erasedMark)) {
			values += fmt.Sprintf("%q\n", v.Canonical())
			if _, body, _ := crdt.SplitEnvelope(op.Value); !slices.Contains(w.traces, string(body)) {
				w.traces = append(w.traces, string(body))
			}
		}
	}
	hub := wire.NewClient(conn)
	feed, err := hub.Subscribe(ctx, "support", crdt.Position{})
	w.must(err)
	for more := true; more; {
		batch, err := feed.Recv()
		w.must(err)
		for _, e := range batch.Entries {
			w.registers[e.Register.Op.Key] = true
			open(&e.Register.Op)
		}
		more = batch.Cursor.Offset < batch.Head
	}
	for key := range w.registers {
		page, err := hub.History(ctx, wire.HistoryQuery{Key: key})
		w.must(err)
		for _, v := range page.Versions {
			open(&v.Register.Op)
		}
	}
	return values
}

// searchFiles returns a file below dir for each of the texts that occurs in one. If a file cannot be read,
// as when a running process has removed it, the search starts over.
func searchFiles(dir string, texts []string) map[string]string {
	var err error
	for range 10 {
		found := map[string]string{}
		err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err != nil || !d.Type().IsRegular() {
				return err
			}
			content, err := os.ReadFile(path)
			for _, text := range texts {
				if bytes.Contains(content, []byte(text)) {
					found[text] = path
				}
			}
			return err
		})
		if err == nil {
			return found
		}
	}
	panic(err)
}

// awaitReports waits until a site shows that acme and globex have purged their files and have their copies in
// the given states. COPIES_UNSPECIFIED stands for no report.
func (w *erasureWorld) awaitReports(at *site, want ...adminv1.ErasureReport_Copies) (e *adminv1.Erasure) {
	w.Helper()
	w.await(fmt.Sprint("the reports ", want, " at ", at.name), func() bool {
		list, _ := at.api.ListErasures(w.Context(), &adminv1.ListErasuresRequest{})
		if len(list.GetErasures()) != 1 {
			return false
		}
		e = list.Erasures[0]
		return slices.EqualFunc(e.Reports, want, func(r *adminv1.ErasureReport, c adminv1.ErasureReport_Copies) bool {
			return r.Copies == c && r.Purged == (c != 0)
		})
	})
	return e
}

// mustHaveNoTrace checks the hub and the agents, which must have reported their purges. The hub reports none
// to agents, so its files are searched after each that it logs.
func (w *erasureWorld) mustHaveNoTrace() {
	w.Helper()
	w.acme.flush(w.other, w.globex)
	w.globex.flush(w.globex.awaitTicket("Outage"), w.acme)
	if values := w.valuesAtHub(); values != "" {
		w.Errorf("the hub still serves:\n%s", values)
	}
	for _, s := range w.sites {
		if found := searchFiles(s.Dir, w.traces); len(found) > 0 {
			w.Errorf("%s still has %q", s.name, found)
		}
	}
	searched := 0
	w.await("the hub's purge", func() bool {
		log, err := os.ReadFile(filepath.Join(w.hub.Dir, "hub.log"))
		w.must(err)
		before := searched
		searched = bytes.Count(log, []byte(" erasures="))
		return searched > before && len(searchFiles(w.hub.Dir, w.traces)) == 0
	})
}

const (
	copyTask    = adminv1.ErasureReport_COPIES_TASK
	copyDeleted = adminv1.ErasureReport_COPIES_DELETED
)

func TestHostileMemberRecoversNothingOfAnErasedRecord(t *testing.T) {
	w := newErasureWorld(t, "")
	w.acme.Entente("record", "erase", string(w.ticket), "--yes")
	if e := w.awaitReports(w.globex, copyTask, copyTask); e.Complete || e.ErasedBy != "acme" {
		t.Errorf("with open tasks: %v", e)
	}
	w.acme.edit(w.ticket, "title", "Zebulon again")
	w.globex.comment(w.copy, "Zebulon later")
	if out, err := w.acme.try("record", "sync", string(w.ticket)); err == nil || !strings.Contains(out, "--share-erased") {
		t.Errorf("record sync: %v: %s", err, out)
	}
	w.mustHaveNoTrace()

	w.acme.Entente("inbox", "resolve", "record.erased", "skip", "--record", string(w.ticket), "--reason", "anonymized")
	w.globex.changeIssue(http.MethodDelete, w.copy, "")
	if e := w.awaitReports(w.acme, adminv1.ErasureReport_COPIES_KEPT, copyDeleted); !e.Complete {
		t.Errorf("with closed tasks: %v", e)
	}
}

// Without encryption, the search also finds values that the hub has never served.
func TestHostileErasureReachesAnOfflineAgent(t *testing.T) {
	w := newErasureWorld(t, "encryption: off\ndelete: {grant: [acme]}\n", quickPurges)
	w.globex.editBinding("support", `\z`, "\non_delete: delete\n")
	w.must(w.hub.Stop(timeout))
	w.globex.comment(w.copy, "Zebulon unsent")
	w.await("the comment in the outbox", func() bool { return len(searchFiles(w.globex.Dir, []string{"Zebulon unsent"})) > 0 })
	w.globex.stop()
	w.hub.Start()
	w.acme.Entente("record", "erase", string(w.ticket), "--delete-local", "--yes")
	if e := w.awaitReports(w.acme, copyDeleted, 0); e.Complete {
		t.Errorf("without the partner: %v", e)
	}
	w.globex.start()
	w.awaitReports(w.acme, copyDeleted, copyDeleted)
	w.mustHaveNoTrace()
	w.acme.mustLack(erasedMark)
	w.globex.mustLack(erasedMark)
}

// Only acme knows of the erasure after the hub and globex were restored.
func TestHostileBackupsBringBackNoErasedRecord(t *testing.T) {
	w := newErasureWorld(t, "", quickPurges)
	backup, store, oldStore := filepath.Join(t.TempDir(), "hub.backup"), filepath.Join(w.globex.Dir, "data", "store"), t.TempDir()
	w.hub.Entente("hub", "backup", "save", backup, "--plain")
	w.acme.comment(w.ticket, "Zebulon reseeded")
	w.globex.awaitText("Zebulon reseeded")
	w.valuesAtHub()
	w.globex.stop()
	w.must(os.CopyFS(oldStore, os.DirFS(store)))
	w.globex.start()
	w.acme.Entente("record", "erase", string(w.ticket), "--yes")
	w.awaitReports(w.acme, copyTask, copyTask)

	w.acme.stop()
	w.globex.stop()
	w.must(w.hub.Stop(timeout))
	w.must(os.RemoveAll(store))
	w.must(os.CopyFS(store, os.DirFS(oldStore)))
	w.must(os.RemoveAll(filepath.Join(w.hub.Dir, "data")))
	w.hub.Entente("hub", "backup", "restore", backup)
	w.hub.Start()
	w.hub.Await("/readyz")
	if w.valuesAtHub() == "" {
		t.Fatal("the backup lacks the ticket")
	}
	w.acme.start()
	w.await("the repeated erasure", func() bool { return w.valuesAtHub() == "" })
	w.globex.start()
	w.globex.awaitHold("record.erased")
	w.globex.flush(w.globex.awaitTicket("Outage"), w.acme) // its new report has replaced the old one
	w.awaitReports(w.acme, copyTask, copyTask)
	w.mustHaveNoTrace()
}

// A contact's ID derives from its address, and a person may come back.
func TestHostileAgentsKeepNoAddressOfAnErasedContact(t *testing.T) {
	w := &erasureWorld{world: newWorld(t)}
	acme, globex := w.join("acme", "hubspot"), w.join("globex", "salesforce")
	globex.accept(acme.invite(globex, "people", "--pact", "contact", "--from", "hubspot"), "--from", "salesforce")
	add := func(name string) {
		acme.sim.Edit(func(e simkit.Editor) {
			_, err := e.CreateRow("contact", "contact", map[string]value.Value{"email": value.Text("zebulon@example.org"), "last_name": value.Text(name)})
			w.must(err)
		})
	}
	add(erasedMark)
	globex.awaitText(erasedMark)
	traces := []string{erasedMark, "zebulon@"}
	if found := searchFiles(globex.Dir, traces); len(found) != len(traces) {
		t.Fatalf("the search misses the contact: %q", found)
	}
	acme.Entente("record", "erase", "zebulon@example.org", "--delete-local", "--yes")
	w.awaitReports(acme, copyDeleted, copyTask)
	for _, s := range w.sites {
		if found := searchFiles(s.Dir, traces); len(found) > 0 {
			t.Errorf("%s still has %q", s.name, found)
		}
	}

	add("Returned")
	kept := globex.awaitHold("key.out_of_scope")
	globex.mustLack("Returned")
	globex.Entente("record", "sync", kept.Key, "--system", kept.System, "--share-erased")
	globex.awaitText("Returned")
}

func TestHostileSecondPactKeepsNoErasedTicket(t *testing.T) {
	w := newWorld(t)
	acme, globex, initech := w.join("acme", "jira"), w.join("globex", "jira"), w.join("initech", "jira")
	globex.accept(acme.invite(globex, "support"))
	initech.accept(acme.invite(initech, "other", "--system", "other"))
	key := string(acme.create(erasedMark))
	globex.awaitTicket(erasedMark)
	initech.awaitTicket(erasedMark)
	if plan := acme.Entente("record", "erase", key, "--sync", "support", "--dry-run"); !strings.Contains(plan, "also shared in pact other") {
		t.Errorf("the plan for one pact has no warning:\n%s", plan)
	}
	acme.Entente("record", "erase", key, "--yes")
	w.await("the reports in both pacts", func() bool {
		out, _ := acme.try("record", "erase", "list", "--json")
		return strings.Count(out, `"purged": true`) == 4
	})
	for _, s := range w.sites {
		if found := searchFiles(s.Dir, []string{erasedMark}); len(found) > 0 {
			t.Errorf("%s still has %q", s.name, found)
		}
	}
}
