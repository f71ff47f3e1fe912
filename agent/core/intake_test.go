package core_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	intakeFields = "priority: {type: enum, values: [low, normal, high]}, labels: {type: set<text>}, comments: {type: collection<comment>}"
	intakeRules  = "title: title, priority: priority, labels: labels, comments: comments"
	toSupport    = `routes: [{when: "it.priority == 'high'", scope: {project: SUP}, set: {description: routed}}]`
)

// projects are globex's systems by name.
type projects map[string]*memory.System

// newIntakeWorld returns a world in which globex has the given bindings; see bindProjects.
func newIntakeWorld(t *testing.T, seed uint64, bindings ...string) (w *world, acme, globex *site, all projects) {
	w, acme, globex = newYAMLWorld(t, seed, memory.All(), intakeFields, intakeRules, intakeRules)
	all = projects{"desk": globex.sys}
	globex.bindProjects(all, bindings...)
	globex.restart()
	return w, acme, globex, all
}

// bindProjects replaces a site's bindings. Each element has the further keys of one: the first is that of the
// system desk and the project OPS, and the second that of dev and DEV.
func (s *site) bindProjects(all projects, bindings ...string) {
	var loaded []*binding.Binding
	for i, keys := range bindings {
		text := fmt.Sprintf("apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: ops\nsystem: {name: %s, connection: jira, scope: {project: %s}}\nfields: {%s}\n%s\n",
			[]string{"desk", "dev"}[i], []string{"OPS", "DEV"}[i], intakeRules, keys)
		for _, source := range binding.Split([]byte(text)) {
			b, findings := binding.Load("b.yaml", source, s.cfg.Pacts["ops"])
			if b == nil {
				s.w.t.Fatal(findings)
			}
			loaded = append(loaded, b)
		}
	}
	s.cfg.Systems, s.related = map[string]model.System{}, map[string]memory.Client{}
	for _, b := range loaded {
		name, caps := b.System(), memory.All()
		if all[name] == nil {
			all[name] = memory.New(memory.Config{Name: name, Capabilities: &caps, Now: func() time.Time { return time.UnixMilli(s.w.now).UTC() }})
		}
		if name != "desk" {
			s.related[name] = all[name].Connector()
		}
		var peers []string
		for _, other := range loaded {
			if b.IsPeer(&other.Header) {
				peers = append(peers, other.System())
			}
		}
		s.cfg.Systems[name] = model.System{Capabilities: caps, Binding: b, Intake: binding.NewIntake(b, len(peers) > 0), Peers: peers}
	}
}

func (s *site) wantTitlesIn(sys *memory.System, want ...string) {
	s.w.t.Helper()
	var got []string
	for _, key := range sys.Keys() {
		rec, _ := sys.Get(key)
		got = append(got, rec.Fields["title"].AsText())
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		s.w.fatalf("%s has %q, want %q", s.name, got, want)
	}
}

func (s *site) openTicket(title, priority string, labels ...string) connectors.Key {
	f := textFields("title", title, "priority", priority)
	if len(labels) > 0 {
		f["labels"] = connectors.SetOf(labels)
	}
	return s.sys.Create("jane", f, time.Time{})
}

func TestRecordIsCreatedOnceItIsAcceptedAndThenStays(t *testing.T) {
	t.Parallel()
	w, acme, globex, _ := newIntakeWorld(t, 1, `accept: "'dev' in it.labels && it['$site'] == 'acme'"`)
	a := acme.openTicket("printer", "low")
	acme.comment(a, "it smokes")
	w.runUntilIdle()
	globex.wantTitlesIn(globex.sys)
	globex.wantHolds()
	globex.wantVerified("missing_record excluded record.declined")

	acme.setLabels(a, "dev")
	w.runUntilIdle()
	globex.wantTitlesIn(globex.sys, "printer")
	if rec, _ := globex.sys.Get("1"); len(rec.Comments()) != 1 {
		t.Errorf("the copy has the comments %+v", rec.Comments())
	}
	acme.setLabels(a)
	acme.edit(a, "title", "scanner")
	w.runUntilIdle()
	globex.wantTitlesIn(globex.sys, "scanner")
	globex.wantVerified()
}

func TestWiderAcceptCreatesTheDeclinedRecords(t *testing.T) {
	t.Parallel()
	w, acme, globex, all := newIntakeWorld(t, 1, `accept: "it.priority == 'high'"`)
	acme.openTicket("a", "low")
	acme.openTicket("b", "normal")
	w.runUntilIdle()
	globex.bindProjects(all, `accept: "it.priority != 'low'"`)
	globex.startJob(model.Rebind, nil)
	w.runUntilIdle()
	globex.wantTitlesIn(globex.sys, "b")
}

// A field that was edited after the record was shared follows the lifecycle register in the feed.
func TestRouteWaitsForTheWholeRecord(t *testing.T) {
	t.Parallel()
	for seed := range uint64(8) {
		w, acme, globex, all := newIntakeWorld(t, seed, toSupport)
		w.runUntilIdle()
		a := acme.openTicket("printer", "high")
		for _, priority := range []string{"high", "low", "high"} {
			acme.edit(a, "priority", priority)
			for acme.list(); acme.work() || acme.publish() || acme.feed(); {
			}
		}
		for globex.feed() {
			for globex.work() {
			}
		}
		w.runUntilIdle()
		globex.wantTitlesIn(all["desk"])
		globex.wantTitlesIn(all["desk--sup"], "printer")
	}
}

func TestRoutedRecordStaysInItsProject(t *testing.T) {
	t.Parallel()
	w, acme, globex, all := newIntakeWorld(t, 1, toSupport)
	a, b := acme.openTicket("a", "low"), acme.openTicket("b", "high")
	all["desk--sup"].Create("joe", textFields("title", "c", "priority", "low"), time.Time{})
	w.runUntilIdle()
	acme.edit(a, "priority", "high")
	acme.edit(b, "priority", "low")
	w.runUntilIdle()
	acme.wantTitlesIn(acme.sys, "a", "b", "c")
	globex.wantTitlesIn(all["desk"], "a")
	globex.wantTitlesIn(all["desk--sup"], "b", "c")
	if rec, _ := all["desk--sup"].Get("2"); !rec.Fields["description"].Equal(value.Text("routed")) {
		t.Errorf("the route has set %v", rec.Fields)
	}
	globex.wantVerified()

	globex.bindProjects(all, "") // the records of a removed route are not copied either
	globex.startJob(model.Rebind, nil)
	w.runUntilIdle()
	globex.wantTitlesIn(all["desk"], "a")
}

func TestRoutesCreateEachRecordOnceDespiteCrashesAndEdits(t *testing.T) {
	t.Parallel()
	for seed := range uint64(30) {
		w, acme, globex, all := newIntakeWorld(t, seed, toSupport)
		a := acme.openTicket("printer", "low")
		for range 120 {
			switch w.rng.IntN(12) {
			case 0:
				acme.edit(a, "priority", []string{"low", "high"}[w.rng.IntN(2)])
			case 1:
				globex.restart()
			default:
				w.runRandomSyncSteps(1)
			}
		}
		w.runUntilIdle()
		if ops, sup := len(all["desk"].Keys()), len(all["desk--sup"].Keys()); ops+sup != 1 {
			w.fatalf("seed %d: OPS has %d issues and SUP has %d", seed, ops, sup)
		}
	}
}

func TestProjectsOfOneAccountCopyEachOtherOnlyIfAsked(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, desk, dev string
		ops, other      []string
	}{
		{"no keys", "", "", []string{"for dev", "for ops", "of ops"}, []string{"of dev"}},
		{"match", `match: "'ops' in it.labels"`, `match: "'dev' in it.labels"`, []string{"for ops", "of ops"}, []string{"for dev", "of dev"}},
		{"accept", "", `accept: "'ops' in it.labels"`, []string{"for dev", "of ops"}, []string{"for ops", "of dev"}},
		{"sync_with", "", "sync_with: [desk]", []string{"for dev", "for ops", "of dev", "of ops"}, []string{"for dev", "for ops", "of dev", "of ops"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			w, acme, globex, all := newIntakeWorld(t, 1, c.desk, c.dev)
			acme.openTicket("for ops", "low", "ops")
			acme.openTicket("for dev", "low", "dev")
			globex.openTicket("of ops", "low", "ops")
			all["dev"].Create("joe", map[string]value.Value{"title": value.Text("of dev"), "labels": connectors.SetOf([]string{"dev"})}, time.Time{})
			w.runUntilIdle()
			acme.wantTitlesIn(acme.sys, "for dev", "for ops", "of dev", "of ops")
			globex.wantTitlesIn(all["desk"], c.ops...)
			globex.wantTitlesIn(all["dev"], c.other...)
			globex.wantVerified()
		})
	}
}

func TestOneWayFieldNeedsNoWriterInThePact(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, globex := newYAMLWorld(t, 1, caps, "priority: {type: text}, description: {type: text}",
			"title: title, priority: {field: priority, direction: send}, description: {field: description, direction: receive}",
			"title: title, priority: priority, description: description")
		a, b := w.share("priority", "low")
		globex.edit(b, "priority", "high", "description", "theirs")
		w.runUntilIdle()
		acme.edit(a, "description", "ours")
		w.runUntilIdle()
		acme.wantField(a, "priority", "low")
		globex.wantField(b, "description", "theirs")
		acme.wantVerified("field description kept overwritten.one_way", "field priority one_way")

		acme.edit(a, "priority", "normal")
		w.runUntilIdle()
		globex.wantField(b, "priority", "normal")
		if lost := w.losers(); len(lost) > 0 {
			t.Errorf("%q lost a conflict", lost)
		}
		acme.wantHolds()
		globex.wantVerified()
	})
}

func TestHelpDeskReceivesCommentsAsNotes(t *testing.T) {
	t.Parallel()
	caps := memory.All()
	caps.Audience = connectors.AudienceCustomer
	w, acme, globex := newYAMLWorld(t, 1, caps, "comments: {type: collection<comment>}",
		"title: title, comments: {field: comments, send_internal: true}", "title: title, comments: {field: comments, receive_as: public}")
	a, b := w.share()
	key := globex.comment(b, "fixed in 2.1")
	w.runUntilIdle()
	acme.comment(a, "thanks")
	globex.editEntry(b, connectors.Comments, connectors.EntryInput{Key: key, Body: "fixed in 2.1, or soon after"})
	w.runUntilIdle()
	here, _ := acme.sys.Get(a)
	there, _ := globex.sys.Get(b)
	if c := here.Comments(); len(c) != 2 || !c[0].Internal {
		t.Errorf("acme has %+v", c)
	}
	if c := there.Comments(); len(c) != 2 || c[0].Internal || c[1].Internal {
		t.Errorf("globex has %+v", c)
	}
	acme.wantVerified()
	globex.wantVerified()
}

func TestTicketThatMovesBetweenProjectsStaysLinked(t *testing.T) {
	t.Parallel()
	for seed := range uint64(8) {
		w, acme, globex, _ := newIntakeWorld(t, seed, toSupport+"\nmatch: \"it.title != 'theirs'\"")
		globex.related["desk--sup"] = globex.sys.Connector().In("SUP")
		acme.openTicket("theirs", "low")
		w.runUntilIdle()
		globex.openTicket("ours", "low")
		w.runUntilIdle()
		for i, project := range []string{"SUP", "", "SUP"} {
			for _, key := range []connectors.Key{"1", "2"} {
				acme.comment(key, fmt.Sprint("question ", i))
				w.runRandomSyncSteps(10)
				globex.comment(key, fmt.Sprint("answer ", i))
				w.must(globex.sys.SetProject(key, project))
				globex.edit(key, "priority", []string{"normal", "high"}[i%2])
			}
			w.runUntilIdle()
		}
		for _, s := range w.sites {
			s.wantTitlesIn(s.sys, "ours", "theirs")
			s.wantHolds()
			s.wantVerified()
			for _, key := range s.sys.Keys() {
				s.wantField(key, "priority", "normal")
				if rec, _ := s.sys.Get(key); len(rec.Comments()) != 6 {
					w.fatalf("seed %d: %s has the comments %+v", seed, s.name, rec.Comments())
				}
			}
		}
	}
}

// runRandomSyncSteps lets the agents work for n steps.
func (w *world) runRandomSyncSteps(n int) {
	for range n {
		if s := w.sites[w.rng.IntN(2)]; !s.work() && !s.publish() && !s.feed() {
			s.list()
		}
	}
}
