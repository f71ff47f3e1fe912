package core_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// escalation is a help desk and a team's tracker, in one company or in two. The desk shares all its tickets, and cannot edit
// comments. The team shares only on request.
type escalation struct {
	*world
	desk, team end
}

// end is one system of an escalation.
type end struct {
	*memory.System
	site *site
	name string
}

// escalationOptions are the ways in which escalations differ.
type escalationOptions struct {
	seed      uint64
	partner   bool // the team is another company
	entryKeys bool // comments and files have correlation keys
}

func newEscalation(t *testing.T, o escalationOptions) *escalation {
	members := "acme"
	if o.partner {
		members += ", globex"
	}
	p, findings := pactfile.Load("p.yaml", []byte("apiVersion: entente/v1\nkind: Pact\nmetadata: {name: ops, version: 1}\nmembers: ["+members+"]\n"+
		"record: ticket\nfields: {title: {type: text, required: true}, description: {type: text}, labels: {type: set<text>},\n"+
		"  comments: {type: collection<comment>}, files: {type: collection<attachment>}}"))
	if p == nil {
		t.Fatal(findings)
	}
	e := &escalation{world: newWorld(t, o.seed, memory.All())}
	if !o.partner {
		e.sites = e.sites[:1]
	}
	for _, s := range e.sites {
		s.store, s.related = store.NewMemory(), map[string]memory.Client{}
		s.cfg.Pacts, s.cfg.Systems = map[crdt.Pact]*pact.Pact{"ops": p}, map[string]model.System{}
	}
	e.hub = newHub()
	e.desk, e.team = e.addEnd(e.sites[0], "desk", o), e.addEnd(e.sites[len(e.sites)-1], "team", o)
	for _, s := range e.sites {
		s.restart()
	}
	e.runUntilIdle()
	return e
}

func (e *escalation) addEnd(s *site, name string, o escalationOptions) end {
	caps, isDesk := memory.All(), name == "desk"
	caps.EditCollections(func(_ connectors.Collection, c *connectors.CollectionCapabilities) bool {
		c.Update, c.Correlation = c.Update && !isDesk, o.entryKeys
		return true
	})
	if isDesk {
		caps.Audience = connectors.AudienceCustomer
	}
	sys := memory.New(memory.Config{
		Name: name, Capabilities: &caps, EntryCorrelation: o.entryKeys, ItemRecords: e.paged, Now: func() time.Time { return time.UnixMilli(e.now).UTC() },
	})
	b, findings := binding.Load("b.yaml", []byte("apiVersion: entente/v1\nkind: Binding\nmetadata: {name: "+name+"}\npact: ops\n"+
		"system: {name: "+name+"}\nfields: {title: title, description: description, labels: labels, comments: comments, files: attachments}"), s.cfg.Pacts["ops"])
	if b == nil {
		e.t.Fatal(findings)
	}
	s.cfg.Systems[name] = model.System{
		Title: strings.ToUpper(name), Capabilities: caps, Binding: b.ForSystem(connectors.Schema{}, caps), Manual: !isDesk,
		Lineage: shadow.NewLineage(name, []string{"other side"}), OnExisting: "copy",
	}
	if isDesk {
		s.sys, s.conn = sys, sys.Connector()
	} else {
		s.related[name] = sys.Connector()
	}
	return end{sys, s, name}
}

// escalate creates a ticket, and returns it with its copy.
func (e *escalation) escalate(title string) (ticket, issue connectors.Key) {
	ticket = e.desk.Create("jane", textFields("title", title), time.Time{})
	e.runUntilIdle()
	return ticket, e.team.Keys()[len(e.team.Keys())-1]
}

// backUp returns a function that restores the hub as it is now, and replaces the desk's agent's store with an empty one.
func (e *escalation) backUp() (restore func()) {
	backup := e.hub.clone()
	return func() {
		all := e.sites
		e.sites = all[1:] // only the partner has a store from which it reseeds the hub
		e.restoreHub(backup)
		e.sites = all
		e.sites[0].loseStore()
	}
}

// say adds a comment with files, whose contents are their names, and returns the comment's key.
func (s end) say(user string, key connectors.Key, body string, internal bool, names ...string) string {
	w := s.site.w
	w.now += 1000
	var keys []string
	for _, name := range names {
		file, err := s.AddLooseFile(user, key, name, []byte(name))
		w.must(err)
		keys = append(keys, file)
	}
	comment, err := s.ShowFiles(user, key, body, internal, keys...)
	w.must(err)
	return comment
}

// thread returns the comments and the files of a record.
func (s end) thread(key connectors.Key) (lines []string) {
	rec, _ := s.Get(key)
	for _, c := range slices.Concat(rec.Comments(), rec.Attachments()) {
		lines = append(lines, c.Key+" "+c.Body+c.Name)
	}
	return lines
}

// wantCount fails unless a record has a text n times.
func (s end) wantCount(key connectors.Key, text string, n int) {
	s.site.w.t.Helper()
	if all := strings.Join(s.thread(key), "\n"); strings.Count(all, text) != n {
		s.site.w.fatalf("%s %s must have %q %d times:\n%s", s.name, key, text, n, all)
	}
}

// wantUnchanged fails if change, and the syncing that follows, alters the records of either system.
func (e *escalation) wantUnchanged(change func()) {
	e.t.Helper()
	all := func() (lines []string) {
		for _, s := range []end{e.desk, e.team} {
			for _, key := range s.Keys() {
				rec, _ := s.Get(key)
				lines = append(lines, fmt.Sprintf("%s %s %q %q %q: %q", s.name, key,
					rec.Fields["title"].AsText(), rec.Fields["description"].AsText(), model.TextsOf(rec.Fields["labels"]), s.thread(key)))
			}
		}
		return lines
	}
	e.runUntilIdle()
	before := all()
	change()
	e.runUntilIdle()
	e.now += time.Hour.Milliseconds()
	e.runUntilIdle()
	if after := all(); !slices.Equal(after, before) {
		e.fatalf("before:\n%s\nafter:\n%s", strings.Join(before, "\n"), strings.Join(after, "\n"))
	}
}

// wantSyncing fails unless new comments reach both records of a pair once.
func (e *escalation) wantSyncing(ticket, issue connectors.Key) {
	e.t.Helper()
	question, answer := fmt.Sprint("question at ", e.now), fmt.Sprint("answer at ", e.now)
	e.desk.say("jane", ticket, question, false)
	e.team.say("dev", issue, answer, false)
	e.runUntilIdle()
	for _, text := range []string{question, answer} {
		e.desk.wantCount(ticket, text, 1)
		e.team.wantCount(issue, text, 1)
	}
}

// eachEscalation runs a test in each kind of escalation.
func eachEscalation(t *testing.T, test func(*testing.T, escalationOptions)) {
	for i := range 8 {
		o := escalationOptions{seed: uint64(i), partner: i&4 != 0, entryKeys: i&2 != 0}
		t.Run(fmt.Sprintf("%+v", o), func(t *testing.T) { test(t, o) })
	}
}

// conversations lists what a user does in one record of a pair. backUp may be called in between.
var conversations = map[string]func(s end, key connectors.Key, backUp func()){
	"files before the backup": func(s end, key connectors.Key, backUp func()) {
		talkWithFiles(s, key, "jane")
		backUp()
	},
	"files after the backup": func(s end, key connectors.Key, backUp func()) {
		backUp()
		talkWithFiles(s, key, "jane")
	},
	"a person with the agent's account": func(s end, key connectors.Key, backUp func()) {
		s.say("sync", key, "Note (urgent): before", false, "before.txt")
		backUp()
		s.say("sync", key, "Note (urgent): after", false, "after.txt")
	},
	"an edit after the backup": func(s end, key connectors.Key, backUp func()) {
		comment := s.say("jane", key, "first text", false, "log.txt")
		backUp()
		for _, text := range []string{"second text", "first text, and more"} {
			s.site.w.must(s.UpdateEntry(key, connectors.Comments, connectors.EntryInput{Key: comment, Body: text}))
			s.site.w.runUntilIdle()
		}
	},
	"systems that add footers": func(s end, key connectors.Key, backUp func()) {
		for _, site := range s.site.w.sites {
			if site.conn = (footerClient{site.conn}); site.related["team"] != nil {
				site.related["team"] = footerClient{site.related["team"]}
			}
		}
		s.say("jane", key, "before", false)
		backUp()
		s.say("jane", key, "after", false)
	},
	"a delete after the backup": func(s end, key connectors.Key, backUp func()) {
		s.say("jane", key, "stays", false)
		comment := s.say("jane", key, "a mistake", false)
		backUp()
		s.site.w.must(s.DeleteEntry(key, connectors.Comments, comment))
	},
}

func talkWithFiles(s end, key connectors.Key, user string) {
	s.say(user, key, "one file", false, "a.txt")
	s.say(user, key, "plain", false)
	s.say(user, key, "two files ![shot](attachment:c.png)", false, "b.txt", "c.png")
	s.say(user, key, "internal", true, "secret.txt")
	s.say(user, key, "plain", false)
	_, err := s.AddAttachment(user, key, "alone.txt", []byte("alone"), false, time.Time{})
	s.site.w.must(err)
}

func TestLostLinksAddNoComment(t *testing.T) {
	t.Parallel()
	// Each loss is prepared at the time of the backup.
	losses := map[string]func(e *escalation) (lose func()){
		"restore":    (*escalation).backUp,
		"lost store": func(e *escalation) func() { return e.sites[0].loseStore },
		"stale store": func(e *escalation) func() {
			s := e.sites[0]
			backup := s.store.(*store.Memory).Clone()
			return func() {
				s.store = backup
				s.restart()
			}
		},
	}
	for loss, prepare := range losses {
		for name, talk := range conversations {
			t.Run(loss+"/"+name, func(t *testing.T) {
				t.Parallel()
				eachEscalation(t, func(t *testing.T, o escalationOptions) {
					for side := range 2 {
						e := newEscalation(t, o)
						ticket, issue := e.escalate("printer")
						var lose func()
						talk([]end{e.desk, e.team}[side], []connectors.Key{ticket, issue}[side], func() {
							e.runUntilIdle()
							lose = prepare(e)
						})
						e.wantUnchanged(lose)
						e.wantSyncing(ticket, issue)
					}
				})
			})
		}
	}
}

func TestRestoreSendsWhatWasWrittenMeanwhile(t *testing.T) {
	t.Parallel()
	eachEscalation(t, func(t *testing.T, o escalationOptions) {
		e := newEscalation(t, o)
		ticket, issue := e.escalate("printer")
		restore := e.backUp()
		e.desk.say("jane", ticket, "by a user", false, "user.txt")
		e.desk.say("sync", ticket, "Note (urgent): by the administrator", false, "admin.txt")
		restore()
		e.runUntilIdle()
		for _, text := range []string{"by a user", "user.txt", "by the administrator", "admin.txt"} {
			e.desk.wantCount(ticket, text, 1)
			e.team.wantCount(issue, text, 1)
		}
	})
}
