package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
)

// eachSystem runs a test with fully capable systems, and with systems that have no history, write
// revisions or conditional writes.
func eachSystem(t *testing.T, test func(*testing.T, connectors.Capabilities)) {
	limited := memory.All()
	limited.History, limited.WriteRevision, limited.Conditional = false, false, false
	t.Run("history", func(t *testing.T) { test(t, memory.All()) })
	t.Run("no history", func(t *testing.T) { test(t, limited) })
}

// newYAMLWorld returns a world that is configured from YAML. shared holds the pact's fields other
// than the title, and rules holds the fields of acme's and globex's bindings.
func newYAMLWorld(t *testing.T, seed uint64, caps connectors.Capabilities, shared string, rules ...string) (w *world, acme, globex *site) {
	t.Helper()
	p, findings := pactfile.Load("p.yaml", []byte("apiVersion: entente/v1\nkind: Pact\nmetadata: {name: ops, version: 1}\n"+
		"members: [acme, globex]\nrecord: ticket\nfields: {title: {type: text, required: true, writers: [acme, globex]}, "+shared+"}"))
	if p == nil {
		t.Fatal(findings)
	}
	w = newWorld(t, seed, caps)
	for i, s := range w.sites {
		s.cfg.Pacts["ops"] = p
		s.loadBinding(rules[i])
	}
	return w, w.sites[0], w.sites[1]
}

// loadBinding sets the site's binding from YAML, with the formats and limits of the given fields.
func (s *site) loadBinding(rules string, schema ...connectors.FieldSchema) {
	b, findings := binding.Load("b.yaml", []byte("apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: ops\n"+
		"system: {name: desk}\nfields: {"+rules+"}"), s.cfg.Pacts["ops"])
	if b == nil {
		s.w.t.Fatal(findings)
	}
	sys := s.cfg.Systems["desk"]
	sys.Binding = b.ForSystem(connectors.Schema{Fields: schema}, sys.Capabilities)
	s.cfg.Systems["desk"] = sys
}

// share creates the world's first ticket at acme and waits for its copy.
func (w *world) share(pairs ...string) (a, b connectors.Key) {
	w.t.Helper()
	a = w.sites[0].sys.Create("jane", textFields(append(pairs, "title", "printer")...), time.Time{})
	w.runUntilIdle()
	keys := w.sites[1].sys.Keys()
	if len(keys) != 1 {
		w.fatalf("globex has %d tickets", len(keys))
	}
	return a, keys[0]
}

// losers returns the texts that lost a conflict.
func (w *world) losers() (texts []string) {
	for key, r := range w.hub.registers {
		if key.Field.IsConflict() {
			lost, err := crdt.DecodeConflict(&r.Op)
			w.must(err)
			v, err := openOp(lost.Loser)
			w.must(err)
			texts = append(texts, v.AsText())
		}
	}
	return texts
}

// Each side receives the other's ticket number. A site that sends only its number shares no
// records.
func TestTicketNumbersAreExchanged(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, globex := newYAMLWorld(t, 1, caps, "ours: {type: text, writer: acme}, theirs: {type: text, writer: globex}",
			"title: title, ours: {field: $number, direction: send}, theirs: {field: description, direction: receive}",
			"title: {field: title, direction: receive}, theirs: {field: $number, direction: send}, ours: {field: description, direction: receive}")
		globex.sys.Create("joe", textFields("title", "our own"), time.Time{})
		a := acme.sys.Create("jane", textFields("title", "printer"), time.Time{})
		w.runUntilIdle()
		acme.wantField(a, "description", "T-2")
		globex.wantField("2", "description", "T-1")
		shared := acme.register(a, "title").Op.Key.Record
		for key := range w.hub.registers {
			if key.Field == "theirs" && key.Record != shared {
				t.Error("globex's own ticket was shared")
			}
		}
	})
}

func TestCommentMarkupIsConverted(t *testing.T) {
	t.Parallel()
	w, acme, globex := newYAMLWorld(t, 1, memory.All(), "comments: {type: collection<comment>}",
		`title: title, comments: {field: comments, format: wiki, byline: '""'}`,
		`title: title, comments: {field: comments, format: html, byline: '"**" + it.site + "**"'}`)
	a, b := w.share()
	first := acme.comment(a, "it _smokes_")
	w.runUntilIdle()
	globex.comment(b, "<p>turn it <b>off</b><script>alert(1)</script></p>")
	acme.editEntry(a, connectors.Comments, connectors.EntryInput{Key: first, Body: "it _burns_"})
	w.runUntilIdle()
	here, _ := acme.sys.Get(a)
	there, _ := globex.sys.Get(b)
	if len(here.Comments()) != 2 || here.Comments()[1].Body != "turn it *off*" {
		t.Errorf("acme has %+v", here.Comments())
	}
	if len(there.Comments()) != 2 || there.Comments()[0].Body != "<p><strong>acme</strong></p>\n<p>it <em>burns</em></p>" {
		t.Errorf("globex has %+v", there.Comments())
	}
}

// An author's name is not parsed as markup, so it cannot hide the byline or add a link to it.
func TestAuthorNameInBylineIsEscaped(t *testing.T) {
	t.Parallel()
	_, acme, _ := newYAMLWorld(t, 1, memory.All(), "comments: {type: collection<comment>}",
		"title: title, comments: {field: comments, format: plain}", "title: title")
	for _, name := range []string{"<!--", "```", "_jo_", "Jo <jo@a.example>", "[Jo](https://a.example)", "[x]: y"} {
		if got := acme.cfg.Systems["desk"].Binding.Collections()[0].Body(name, "globex", time.Time{}, "pay"); got != name+" (globex):\n\npay" {
			t.Errorf("%s wrote %q", name, got)
		}
	}
}

// A comment with an ambiguous result is recognized even if the system respells its markup.
func TestRespelledCommentIsWrittenOnce(t *testing.T) {
	t.Parallel()
	const rules = "title: title, comments: {field: comments, format: markdown}"
	w, acme, globex := newYAMLWorld(t, 1, memory.All(), "comments: {type: collection<comment>}", rules, rules)
	a, _ := w.share()
	globex.sys.SetFaults(memory.Fault{Kind: memory.Normalize, Field: "comments", Form: memory.FormMarkup}, memory.Fault{Kind: memory.FailAfter, Times: 1})
	acme.comment(a, "it **smokes**")
	w.runUntilIdle()
	globex.wantWrites(connectors.WriteAddEntry, 1)
	acme.wantWrites(connectors.WriteAddEntry, 0)
}

func TestVisibilityClasses(t *testing.T) {
	t.Parallel()
	const rules = "title: title, comments: {field: comments, send_internal: true}"
	for _, c := range []struct {
		class                   string
		supportsInternal        bool // the systems support internal comments
		public, internal, holds int
	}{
		{"", true, 1, 1, 0},
		{", visibility: public", true, 1, 0, 0},
		{", visibility: internal", true, 0, 2, 0},
		{", visibility: internal", false, 0, 0, 1},
	} {
		caps := memory.All()
		setInternal(&caps, c.supportsInternal)
		w, acme, globex := newYAMLWorld(t, 1, caps, "comments: {type: collection<comment>"+c.class+"}", rules, rules)
		a, b := w.share()
		acme.comment(a, "hello")
		acme.commentAndSync(a, "ask legal", c.supportsInternal)
		w.runUntilIdle()
		rec, _ := globex.sys.Get(b)
		got := map[bool]int{}
		for _, e := range rec.Comments() {
			got[e.Internal]++
		}
		if got[false] != c.public || got[true] != c.internal || len(globex.holds()) != c.holds || len(acme.holds()) != 0 {
			t.Errorf("%+v: globex has %v, holds %v and %v", c, got, globex.holds(), acme.holds())
		}
	}
}

func TestEditOfAOneWayFieldIsReported(t *testing.T) {
	t.Parallel()
	w, acme, globex := newYAMLWorld(t, 1, memory.All(), "", "title: title", "title: {field: title, direction: receive}")
	a, b := w.share()
	acme.edit(a, "title", "scanner")
	w.runUntilIdle()
	globex.edit(b, "title", "mine")
	w.runUntilIdle()
	acme.wantField(a, "title", "scanner")
	if got := slices.DeleteFunc(globex.notices, func(n effect.Notice) bool { return n.Kind != effect.NoticeUnsent }); len(got) != 1 {
		t.Errorf("reported: %v", got)
	}
}
