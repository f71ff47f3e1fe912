//go:build servers

package company_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const notesPact = `apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [%s]
record: ticket
fields:
  title: {type: text, max: 40, required: true}
  priority: {type: enum, values: [p1, p2]}
  status: {type: text, conflict: ask}
  comments: {type: collection<comment>}
  files: {type: collection<attachment>}
`

// notesBinding shares internal comments too. It has no mapping for the priority "high".
const notesBinding = `apiVersion: entente/v1
kind: Binding
on_existing: copy
metadata: {name: tracker}
pact: tickets@1
system: {name: tracker, connector: memory}
share_number: true
fields:
  title: title
  status: status
  priority: {field: priority, map: {p1: normal, p2: low}}
  comments: {field: comments, send_internal: true}
  files: {field: attachments, max: 10}
`

// site configures a member of the pact. Its binding is appended to notesBinding.
type site struct {
	name         string // replaces that of the last site
	binding      string
	system       memory.Config
	noComments   bool          // do not bind comments
	status       string        // replaces the rule for the field status
	attestations time.Duration // replaces the interval between attestations
}

func startSites(t *testing.T, sites ...site) []*rig.Company {
	t.Helper()
	t.Parallel()
	names := []string{"acme", "globex", "initech"}[:len(sites)]
	names[len(sites)-1] = cmp.Or(sites[len(sites)-1].name, names[len(sites)-1])
	text := fmt.Sprintf(notesPact, strings.Join(names, ", "))
	shared, findings := pactfile.Load("pact.yaml", []byte(text))
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	hub := hubtest.Start(t, 1, []*pact.Pact{shared}, nil)
	var all []*rig.Company
	for i, s := range sites {
		s.system.Now = time.Now
		opts := rig.CompanyOptions{Pact: text, Binding: notesBinding + s.binding + "\n", System: s.system, Configure: func(c *agent.Config) {
			c.Systems[0].Poll, c.AttestationInterval = 25*time.Millisecond, cmp.Or(s.attestations, c.AttestationInterval)
		}}
		if s.noComments {
			opts.Binding = strings.Replace(opts.Binding, "  comments:", "  # comments:", 1)
		}
		if s.status != "" {
			opts.Binding = strings.Replace(opts.Binding, "status: status", "status: "+s.status, 1)
		}
		all = append(all, opts.Start(t, hub, crdt.Site(names[i]), hub.Addresses()...))
	}
	return all
}

// share creates a ticket at the first company, and waits until the others have it.
func share(t *testing.T, title string, all ...*rig.Company) {
	t.Helper()
	all[0].CreateTicket(title)
	for _, c := range all {
		waitForTitle(t, c, title, 1)
	}
	waitIdle(all...)
}

// editGap orders two edits, although each agent only estimates the hub's clock.
const editGap = time.Second

func edit(t *testing.T, c *rig.Company, key connectors.Key, field, text string) {
	t.Helper()
	if err := c.System.Edit("ana", key, map[string]value.Value{field: value.Text(text)}, time.Time{}); err != nil {
		t.Fatal(err)
	}
}

func commentsWith(c *rig.Company, text string) (found []connectors.Entry) {
	for _, key := range c.System.Keys() {
		rec, _ := c.System.Get(key)
		for _, e := range rec.Comments() {
			if rig.Shows(e.Body, text) {
				found = append(found, e)
			}
		}
	}
	return found
}

// awaitNote returns the first comment that shows a text; see [rig.Shows].
func awaitNote(t *testing.T, c *rig.Company, text string) connectors.Entry {
	t.Helper()
	rig.Eventually(t, "a note with "+text, func() error {
		if len(commentsWith(c, text)) == 0 {
			return fmt.Errorf("the comments are %+v", commentsWith(c, ""))
		}
		return nil
	})
	return commentsWith(c, text)[0]
}

// anasEdit describes the edit of a field, for a function of package wording.
func anasEdit(field, text string) wording.Change {
	return wording.Change{By: "ana", Field: field, Text: text}
}

// unmappedPriority is the note about the priority "high", which notesBinding does not map.
func unmappedPriority(to string) string {
	return rig.Text(wording.NotSent(wording.Change{Field: "priority", Text: "high"}, wording.Company(to), wording.Unmapped))
}

// requireComments checks the number of comments at each company. It first syncs a probe comment
// from each company to all others, which proves that the earlier comments were processed.
func requireComments(t *testing.T, all []*rig.Company, want ...int) {
	t.Helper()
	waitIdle(all...)
	before := len(commentsWith(all[0], "probe"))
	for _, c := range all {
		if _, err := c.System.AddComment("ana", "1", "probe", c.System.Capabilities().Collections[connectors.Comments].Internal, time.Time{}); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range all {
		rig.Until(t, "the probes arrive", func() bool { return len(commentsWith(c, "probe")) == before+len(all) })
	}
	waitIdle(all...)
	for i, c := range all {
		if got := commentsWith(c, ""); len(got)-before-len(all) != want[i] {
			t.Errorf("company %d has these comments, want %d besides the probes: %+v", i, want[i], got)
		}
	}
}

func withoutInternalComments() memory.Config {
	caps := memory.All()
	caps.Audience = connectors.AudienceCustomer
	caps.EditCollections(func(_ connectors.Collection, c *connectors.CollectionCapabilities) bool {
		c.Internal = false
		return true
	})
	return memory.Config{Capabilities: &caps}
}

func TestPartnerLinksInEachForm(t *testing.T) {
	all := startSites(t,
		site{binding: "notes: {links: true}"},
		site{binding: "notes: {links: true}", system: memory.Config{LinkSlots: 1}},
		site{binding: "notes: {link_field: description}"})
	acme, globex, initech := all[0], all[1], all[2]
	share(t, "Printer", all...)

	if note := awaitNote(t, acme, wording.Linked(wording.CopiedTo, append(rig.Tickets("globex", "T-1"), rig.Ticket("initech", "T-1")))); !note.Internal {
		t.Error("the note is public")
	}
	note := awaitNote(t, globex, " T-1.")
	if links := globex.System.Links("1"); len(links) != 1 || links[0].Number != "T-1" || strings.Contains(note.Body, links[0].Label) {
		t.Errorf("want one native link and the other one in the note, got %+v and:\n%s", links, note.Body)
	}
	rig.Until(t, "the field shows both", func() bool {
		rec, _ := initech.System.Get("1")
		return rec.Fields["description"].AsText() == "Acme: T-1; Globex: T-1"
	})
	requireComments(t, all, 1, 1, 0)

	for _, c := range all {
		c.Stop()
		c.System.ResetCounts()
		c.Run()
	}
	waitIdle(all...)
	for i, c := range all {
		if counts := c.System.Counts(); counts.Writes()+counts.Calls[memory.CallSetLink] > 0 {
			t.Errorf("company %d wrote after a restart: %v", i, counts.Calls)
		}
	}
}

func TestUnnamedSiteIsShownAsItsSystem(t *testing.T) {
	all := startSites(t, site{binding: "notes: {links: true, edits: true}\non_change: [{field: status, note: '{$site} has moved it'}]"}, site{name: "local"})
	acme, unnamed := all[0], all[1]
	share(t, "Printer", all...)
	awaitNote(t, acme, wording.Linked(wording.CopiedTo, rig.Tickets("tracker", "T-1")))
	if _, err := unnamed.System.AddComment("bo", "1", "Hello", false, time.Time{}); err != nil {
		t.Fatal(err)
	}
	awaitNote(t, acme, "bo (Tracker): Hello")
	edit(t, unnamed, "1", "status", "waiting")
	awaitNote(t, acme, "Tracker has moved it")

	acme.Stop()
	sent := unnamed.Status().Systems[0].Sent
	edit(t, acme, "1", "title", "Ana's title")
	time.Sleep(editGap)
	edit(t, unnamed, "1", "title", "Bo's title")
	rig.Until(t, "the edit is sent", func() bool { return unnamed.Status().Systems[0].Sent > sent })
	acme.Run()
	awaitNote(t, acme, rig.Text(wording.Replaced(anasEdit("title", "Ana's title"), wording.System("Tracker"), "Bo's title")))
}

func TestLostEditGetsOneNoteThatNeverSyncs(t *testing.T) {
	all := startSites(t, site{binding: "notes: {links: true, edits: true}"}, site{binding: "notes: {edits: true}"})
	acme, globex := all[0], all[1]
	share(t, "Printer", all...)
	awaitNote(t, acme, wording.Linked(wording.CopiedTo, rig.Tickets("globex", "T-1")))

	acme.Stop()
	acme.System.SetFaults(memory.Fault{Kind: memory.FailAfter, Calls: []memory.Call{memory.CallAddEntry}, Times: 1})
	edit(t, acme, "1", "title", "Ana's title")
	time.Sleep(editGap)
	edit(t, globex, "1", "title", "Bo's title")
	rig.Until(t, "globex sends its edit", func() bool { return globex.Status().Systems[0].Sent > 0 })
	acme.Run()
	note := awaitNote(t, acme, rig.Text(wording.Replaced(anasEdit("title", "Ana's title"), wording.Company("globex"), "Bo's title")))
	requireComments(t, all, 2, 0)

	acme.Stop()
	acme.LoseDisk()
	acme.Run()
	requireComments(t, all, 2, 0)

	// The copy of a comment that quotes a note is an ordinary comment.
	if _, err := globex.System.AddComment("bo", "1", "What is this? "+note.Body, false, time.Time{}); err != nil {
		t.Fatal(err)
	}
	awaitNote(t, acme, "What is this?")
	requireComments(t, all, 3, 1)
	requireNoHolds(t, all...)
}

// A lost edit needs no note once its users have set the field again, even if a partner then replaces that value.
func TestLostEditThatWasEnteredAgainGetsNoNote(t *testing.T) {
	all := startSites(t, site{binding: "notes: {edits: true}"}, site{})
	acme, globex := all[0], all[1]
	share(t, "Printer", all...)
	awaitTitle := func(c *rig.Company, title string) {
		rig.Until(t, "the title becomes "+title, func() bool {
			rec, _ := c.System.Get("1")
			return rec.Fields["title"].AsText() == title
		})
	}

	acme.Stop()
	acme.System.SetFaults(memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassUnavailable, Calls: []memory.Call{memory.CallAddEntry}})
	edit(t, acme, "1", "title", "Ana's title")
	time.Sleep(editGap)
	edit(t, globex, "1", "title", "Bo's title")
	rig.Until(t, "globex sends its edit", func() bool { return globex.Status().Systems[0].Sent > 0 })
	acme.Run()
	awaitTitle(acme, "Bo's title")
	edit(t, acme, "1", "title", "Ana's second title")
	awaitTitle(globex, "Ana's second title")
	edit(t, globex, "1", "title", "Bo's second title")
	awaitTitle(acme, "Bo's second title")

	acme.Stop()
	acme.System.SetFaults()
	acme.Run()
	requireComments(t, all, 0, 0)
}

func TestUnsharedTicketGetsANoteAtThePartner(t *testing.T) {
	all := startSites(t, site{binding: `match: it.title != "Private"`}, site{binding: "notes: {links: true}"})
	acme, globex := all[0], all[1]
	share(t, "Printer", all...)
	for round := 1; round <= 2; round++ {
		for _, step := range [][2]string{
			{"Private", wording.Ended(rig.Ticket("acme", "T-1"), wording.Unshared, true)}, {"Printer", wording.Resumed(rig.Tickets("acme", "T-1"))},
		} {
			edit(t, acme, "1", "title", step[0])
			rig.Until(t, "a note with "+step[1], func() bool { return len(commentsWith(globex, step[1])) == round })
			globex.Stop()
			globex.Run()
		}
	}
	requireComments(t, all, 0, 5) // with the note about the link
	requireNoHolds(t, all...)
}

func TestDisputedEditGetsOneNote(t *testing.T) {
	all := startSites(t, site{binding: "notes: {edits: true}"}, site{binding: "notes: {edits: true}"})
	acme, globex := all[0], all[1]
	share(t, "Printer", all...)
	acme.Stop()
	edit(t, acme, "1", "status", "waiting")
	time.Sleep(editGap)
	edit(t, globex, "1", "status", "done")
	rig.Until(t, "globex sends its edit", func() bool { return globex.Status().Systems[0].Sent > 0 })
	acme.Run()
	awaitNote(t, acme, rig.Text(wording.Disputed(anasEdit("status", "waiting"), wording.Company("globex"), "done")))
	edit(t, acme, "1", "status", "done") // as the note advises
	rig.Until(t, "the conflict ends", func() bool { return acme.Status().Holds == 0 })
	waitIdle(all...)
	edit(t, acme, "1", "status", "open")
	rig.Until(t, "globex gets the decision", func() bool {
		rec, _ := globex.System.Get("1")
		return rec.Fields["status"].AsText() == "open"
	})
	requireComments(t, all, 1, 0)
	requireNoHolds(t, all...)
}

func TestHeldEditGetsOneNote(t *testing.T) {
	all := startSites(t, site{binding: "notes: {edits: true}"}, site{})
	acme := all[0]
	share(t, "Printer", all...)
	acme.System.SetFaults(memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassAmbiguous, Calls: []memory.Call{memory.CallAddEntry}, Times: 1})
	edit(t, acme, "1", "priority", "high")
	awaitNote(t, acme, unmappedPriority("globex"))
	if _, err := acme.System.AddAttachment("ana", "1", "dump.zip", []byte("more than ten bytes"), false, time.Time{}); err != nil {
		t.Fatal(err)
	}
	awaitNote(t, acme, rig.Text(wording.NotSent(wording.Change{By: "ana", File: "dump.zip"}, wording.Company("globex"), wording.TooLarge)))

	retryHolds(t, acme)
	requireComments(t, all, 2, 0)
	acme.Stop()
	acme.LoseDisk()
	acme.Run()
	requireComments(t, all, 2, 0)
}

func retryHolds(t *testing.T, c *rig.Company) {
	t.Helper()
	holds, err := c.Admin().Holds(t.Context(), nil)
	if err != nil || len(holds) == 0 {
		t.Fatalf("holds: %v, %v", holds, err)
	}
	for _, h := range holds {
		if _, err := c.Admin().ResolveInboxItem(t.Context(), &adminv1.ResolveInboxItemRequest{
			Id: h.Item, Action: admin.Retry, Records: []string{h.Record},
		}); err != nil && adminrpc.CodeOf(err) != admin.CodeNoItem { // one retry covers all elements of a set
			t.Fatal(err)
		}
	}
}

func TestManyHoldsOfOneCauseGetFewNotes(t *testing.T) {
	const tickets, limit = 60, 20
	all := startSites(t, site{binding: "notes: {edits: true}", noComments: true}, site{})
	acme := all[0]
	for range tickets {
		acme.System.Create("ana", map[string]value.Value{"title": value.Text("Printer"), "priority": value.Text("high")}, time.Time{})
	}
	awaitHolds := func() {
		rig.Until(t, "all are held", func() bool { return acme.Status().Holds == tickets })
		waitIdle(acme)
	}
	awaitHolds()
	acme.Stop()
	acme.Run()
	waitIdle(acme)
	retryHolds(t, acme)
	awaitHolds()
	if n := len(commentsWith(acme, unmappedPriority("globex"))); n != limit {
		t.Errorf("%d notes, want %d", n, limit)
	}
}

func TestRefusedNoteOpensNoHoldAndIsRetriedOnRequest(t *testing.T) {
	denied := memory.Fault{Kind: memory.Denied, Calls: []memory.Call{memory.CallAddEntry}}
	all := startSites(t, site{binding: "notes: {links: true}", system: memory.Config{Faults: []memory.Fault{denied}}}, site{})
	acme := all[0]
	share(t, "Printer", all...)
	rig.Until(t, "the note is refused", func() bool { return acme.System.Counts().Calls[memory.CallAddEntry] > 0 })
	acme.Retitle("Printer", "Scanner")
	waitForTitle(t, all[1], "Scanner", 1)
	requireNoHolds(t, all...)
	if n := acme.System.Counts().Calls[memory.CallAddEntry]; n != 1 {
		t.Errorf("%d attempts, want 1", n)
	}
	acme.System.SetFaults()
	requireSync(t, acme, "T-1", adminv1.SyncRecordResponse_STATE_REFRESHED)
	awaitNote(t, acme, wording.Linked(wording.CopiedTo, rig.Tickets("globex", "T-1")))
}

func TestPublicNotesNeedAnOptInAndNeverSync(t *testing.T) {
	all := startSites(t,
		site{binding: "notes: {links: true, edits: true}", system: withoutInternalComments()},
		site{binding: "notes: {links: true, edits: true, public: true}", system: withoutInternalComments()})
	share(t, "Printer", all...)
	for _, c := range all {
		edit(t, c, "1", "priority", "high")
		rig.Until(t, "the edit is held", func() bool { return c.Status().Holds == 1 })
	}
	awaitNote(t, all[1], wording.Linked(wording.CopiedFrom, rig.Tickets("acme", "T-1")))
	awaitNote(t, all[1], unmappedPriority("acme"))
	requireComments(t, all, 0, 2)
	all[1].Stop()
	all[1].LoseDisk()
	all[1].Run()
	requireComments(t, all, 0, 2)
}

func TestSystemThatOnlyStaffReadGetsNotesWithoutInternalComments(t *testing.T) {
	system := withoutInternalComments()
	system.Capabilities.Audience = connectors.AudienceStaff
	all := startSites(t, site{binding: "notes: {edits: true}", system: system}, site{system: withoutInternalComments()})
	share(t, "Printer", all...)
	edit(t, all[0], "1", "priority", "high")
	awaitNote(t, all[0], unmappedPriority("globex"))
	requireComments(t, all, 1, 0)
}

func TestNoteDoesNotReopenATicket(t *testing.T) {
	reopen := memory.Fault{Kind: memory.Trigger, Calls: []memory.Call{memory.CallAddEntry}, Target: "status", Value: value.Text("open")}
	all := startSites(t, site{binding: "notes: {edits: true}", system: memory.Config{Faults: []memory.Fault{reopen}}}, site{})
	share(t, "Printer", all...)
	status := func(c *rig.Company) (text string, changes int) {
		rec, _ := c.System.Get("1")
		return rec.Fields["status"].AsText(), len(slices.DeleteFunc(rec.History, func(h connectors.Change) bool { return h.Field != "status" }))
	}
	edit(t, all[0], "1", "status", "done")
	rig.Until(t, "globex closes it", func() bool { text, _ := status(all[1]); return text == "done" })
	edit(t, all[0], "1", "priority", "high")
	rig.Until(t, "the agent closes it again", func() bool { text, changes := status(all[0]); return text == "done" && changes == 3 })
	waitIdle(all...)
	if text, changes := status(all[1]); text != "done" || changes != 1 {
		t.Errorf("globex shows %q after %d changes", text, changes)
	}
}

func requireSync(t *testing.T, c *rig.Company, name string, want adminv1.SyncRecordResponse_State) *adminv1.SyncRecordResponse {
	t.Helper()
	got, err := c.Admin().SyncRecord(t.Context(), &adminv1.SyncRecordRequest{Record: name, Wait: durationpb.New(rig.Timeout)})
	if err != nil || got.State != want {
		t.Fatalf("sync %s: %+v, %v; want %s", name, got, err, want)
	}
	return got
}

func TestManualBindingSharesOnlyOnRequest(t *testing.T) {
	all := startSites(t, site{binding: "manual: true\nmatch: it.title != 'Secret'"}, site{})
	acme, globex := all[0], all[1]
	for _, title := range []string{"Printer", "Private", "Secret", "Restricted"} {
		acme.CreateTicket(title)
	}
	must(t, acme.System.SetRestricted("4", true))
	share(t, "From globex", globex, acme)

	requireSync(t, acme, "t-1", adminv1.SyncRecordResponse_STATE_SHARED)
	waitForTitle(t, globex, "Printer", 1)
	for name, cause := range map[string]adminv1.SyncRecordResponse_Cause{
		"3": adminv1.SyncRecordResponse_CAUSE_NO_MATCH, "T-4": adminv1.SyncRecordResponse_CAUSE_RESTRICTED,
	} {
		if got := requireSync(t, acme, name, adminv1.SyncRecordResponse_STATE_NOT_SHARED); got.Cause != cause {
			t.Errorf("sync %s: the cause is %s", name, got.Cause)
		}
	}
	if _, err := acme.Admin().SyncRecord(t.Context(), &adminv1.SyncRecordRequest{Record: "T-99"}); err == nil {
		t.Error("an unknown number gave no error")
	}
	acme.Retitle("Secret", "No longer secret") // the refused request has no later effect
	if _, err := acme.Admin().StartScan(t.Context(), &adminv1.StartScanRequest{Kind: adminv1.Scan_KIND_BACKFILL, Name: "tracker"}); err != nil {
		t.Fatal(err)
	}
	rig.Until(t, "the backfill ends", func() bool {
		jobs, err := acme.Admin().Jobs(t.Context())
		return err == nil && len(jobs) == 1 && jobs[0].State == adminv1.Scan_STATE_DONE
	})
	waitIdle(all...)

	title := "Printer"
	for _, loseDisk := range []bool{false, true} {
		if acme.Stop(); loseDisk {
			acme.LoseDisk()
		}
		acme.Run()
		waitIdle(acme)
		acme.Retitle(title, title+"!")
		title += "!"
		waitForTitle(t, globex, title, 1)
	}
	if got := requireSync(t, acme, "T-1", adminv1.SyncRecordResponse_STATE_REFRESHED); len(got.Copies) != 1 || got.Copies[0].Site != "globex" || got.Copies[0].Number != "T-2" {
		t.Errorf("partners: %+v", got.Copies)
	}
	requireNoHolds(t, all...)
	if got := globex.Titles(); len(globex.System.Keys()) != 2 {
		t.Errorf("globex has %v", got)
	}
}
