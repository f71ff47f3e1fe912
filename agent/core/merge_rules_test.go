package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// newSharedTicket returns two idle sites that share one ticket, with its key at each. change, if
// not nil, adjusts the systems' capabilities. The faults apply only after the ticket has synced.
func newSharedTicket(t *testing.T, change func(*connectors.Capabilities), faults ...memory.Fault) (w *world, acme, globex *site, a, b connectors.Key) {
	t.Helper()
	caps := memory.All()
	caps.Deltas = nil // without add and remove operations, sets and counters are replaced by conditional writes
	if change != nil {
		change(&caps)
	}
	w = newWorld(t, 1, caps)
	acme, globex = w.sites[0], w.sites[1]
	a = acme.sys.Create("jane", textFields("title", "printer", "description", "smokes", "status", "new"), time.Time{})
	w.runUntilIdle()
	keys := globex.sys.Keys()
	if len(keys) != 1 {
		t.Fatalf("globex has %d tickets", len(keys))
	}
	for _, s := range w.sites {
		s.sys.SetFaults(faults...)
		s.sys.ResetCounts()
		s.notices = nil
	}
	return w, acme, globex, a, keys[0]
}

// textFields returns text values from pairs of name and text.
func textFields(pairs ...string) map[string]value.Value {
	m := map[string]value.Value{}
	for i := 0; i < len(pairs); i += 2 {
		m[pairs[i]] = value.Text(pairs[i+1])
	}
	return m
}

// edit advances the clock by a second and changes fields as a user. It does not sync.
func (s *site) edit(key connectors.Key, pairs ...string) {
	s.w.t.Helper()
	s.w.now += 1000
	s.w.must(s.sys.Edit("jane", key, textFields(pairs...), time.Time{}))
}

func (s *site) wantField(key connectors.Key, field, want string) {
	s.w.t.Helper()
	rec, _ := s.sys.Get(key)
	if got := rec.Fields[field].AsText(); got != want {
		s.w.fatalf("%s has %s = %q, want %q", s.name, field, got, want)
	}
}

func (s *site) wantWrites(kind connectors.WriteKind, want int) {
	s.w.t.Helper()
	if got := s.sys.Counts().Kinds[kind]; got != want {
		s.w.fatalf("%s wrote %d times (%s), want %d", s.name, got, kind, want)
	}
}

// wholeRecord is the field name of a hold on an entire record.
const wholeRecord = ""

// holds returns the site's holds by field name, which suffices for tests with one record.
func (s *site) holds() map[string]model.Hold {
	out := map[string]model.Hold{}
	s.view(func(tx store.Tx) error {
		all, err := waits.ListHolds(tx, "")
		for _, h := range all {
			out[string(h.Field)] = h
		}
		return err
	})
	return out
}

// pending returns the outbox without shadow digests.
func (s *site) pending() []outbox.Entry { return slices.DeleteFunc(s.outbox(), isShadowDigest) }

func (s *site) outbox() (all []outbox.Entry) {
	s.view(func(tx store.Tx) (err error) { all, err = outbox.List(tx, "ops"); return err })
	return all
}

// isShadowDigest reports whether an op only replaces the shadow digest in a link register.
func isShadowDigest(e outbox.Entry) bool {
	_, _, link := e.Op.Key.Field.LinkOf()
	return link && e.Op.Evidence.Class == crdt.EvidenceShadowDigest
}

// register returns the hub's register for a field of a local record.
func (s *site) register(key connectors.Key, f crdt.Field) *crdt.Register {
	s.w.t.Helper()
	var id crdt.RecordID
	s.view(func(tx store.Tx) (err error) { id, _, err = shadow.ByKey(tx, "desk", key); return err })
	r := s.w.hub.registers[crdt.Key{Pact: "ops", Type: "ticket", Record: id, Field: f}]
	if r == nil {
		s.w.fatalf("no register %s", f)
	}
	return r
}

// observe makes the agent read one record now. Resulting writes are not executed.
func (s *site) observe(key connectors.Key) {
	s.step(event.Hinted{NowMillis: s.w.now, System: "desk", Keys: []connectors.Key{key}})
	for range 2 { // the read, and the delivery of its result
		s.work()
	}
}

// runCallDroppingResult executes the only pending call and drops its result.
func (s *site) runCallDroppingResult() {
	s.w.t.Helper()
	if len(s.tasks) != 1 {
		s.w.fatalf("%s has %d pending calls, want 1", s.name, len(s.tasks))
	}
	next, _ := s.tasks[0]()
	s.tasks = nil
	if next != nil {
		s.tasks = []task{next}
	}
}

// runUntilWrite runs one agent until a write is about to be executed.
func (s *site) runUntilWrite(key connectors.Key) {
	s.w.t.Helper()
	s.step(event.Hinted{NowMillis: s.w.now, System: "desk", Keys: []connectors.Key{key}})
	before := s.writes
	for s.feed() {
	}
	for len(s.tasks) > 0 || len(s.results) > 0 {
		if len(s.results) == 0 && s.hasOpenIntent() {
			if s.writes != before {
				s.w.fatalf("the write was already executed")
			}
			return
		}
		s.work()
	}
	s.w.fatalf("%s planned no write", s.name)
}

func (s *site) hasOpenIntent() bool {
	var st core.SystemStatus
	s.view(func(tx store.Tx) (err error) { st, err = core.StatusOf(tx, "desk"); return err })
	return st.Intents > 0
}

func TestOpBaseIsTheObservedVersion(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	first := acme.register(a, "title")
	acme.edit(a, "title", "second")
	acme.observe(a)
	acme.edit(a, "title", "third")
	acme.observe(a)
	ops := acme.pending()
	if len(ops) != 2 {
		t.Fatalf("%d pending ops, want 2", len(ops))
	}
	second, third := ops[0].Op, ops[1].Op
	if second.Base != (crdt.Base{Pred: first.Op.ID(), Origin: first.Origin}) {
		t.Errorf("second op has base %+v, want %s with origin %s", second.Base, first.Op.ID(), first.Origin)
	}
	if third.Base != (crdt.Base{Pred: second.ID(), Origin: first.Origin}) {
		t.Errorf("third op has base %+v, want the second op and its inherited origin", third.Base)
	}
	if second.Evidence.Class != crdt.EvidenceHistory || second.Stamp.Millis() != w.now-1000 || third.Stamp.Millis() != w.now {
		t.Errorf("stamps are %d and %d, want the edit times; now is %d", second.Stamp.Millis(), third.Stamp.Millis(), w.now)
	}
}

func TestOpWithRefusedStampIsReissued(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	w.hub.maxClockDrift, w.clockAhead = 5000, 600_000
	acme.edit(a, "title", "from the future")
	acme.edit(a, "title", "from the future, twice")
	w.runUntilIdle()
	globex.wantField(b, "title", "from the future, twice")
	if got := acme.register(a, "title").Op.Stamp.Millis(); got > w.now {
		t.Errorf("stamp is %d ms ahead", got-w.now)
	}
	if len(acme.holds()) > 0 || len(w.hub.lostValues) > 0 {
		t.Errorf("holds %v, conflicts %v", acme.holds(), w.hub.lostValues)
	}
	for _, n := range acme.notices {
		if n.Kind == effect.NoticeHoldOpened {
			t.Errorf("the edit was held for a while: %+v", n)
		}
	}
}

func TestRefusedOpIsHeldUntilTheNextEdit(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "title", "refused")
	acme.observe(a)
	op := acme.pending()[0].Op
	w.hub.authors[op.Author] = max(w.hub.authors[op.Author], op.Seq)
	w.hub.refused[op.ID()] = "pact.writer"
	w.runUntilIdle()
	h, ok := acme.holds()["title"]
	if !ok || h.Code != "pact.writer" || !h.Outgoing {
		t.Fatalf("holds %+v", acme.holds())
	}
	globex.edit(b, "title", "theirs", "description", "burns")
	w.runUntilIdle()
	acme.wantField(a, "title", "refused") // nothing overwrites a held edit
	acme.wantField(a, "description", "burns")
	acme.edit(a, "title", "better")
	w.runUntilIdle()
	globex.wantField(b, "title", "better")
	if len(acme.holds()) > 0 {
		t.Errorf("holds %+v", acme.holds())
	}
	if !w.hub.lostValues["theirs"] {
		t.Error("the unseen remote edit has no conflict record")
	}
}

func TestCrashAroundAWrite(t *testing.T) {
	t.Parallel()
	noHistory := func(c *connectors.Capabilities) { c.History = false }
	for _, tc := range []struct {
		name          string
		caps          func(*connectors.Capabilities)
		happened      bool
		userEdit      bool
		writes        int
		want          string
		conflictAbout string
	}{
		{name: "not written", writes: 1, want: "second"},
		{name: "written", happened: true, writes: 1, want: "second"},
		{name: "not written, no history", caps: noHistory, writes: 1, want: "second"},
		{name: "written, no history", caps: noHistory, happened: true, writes: 1, want: "second"},
		{name: "edited instead", userEdit: true, writes: 0, want: "mine", conflictAbout: "second"},
		{name: "written, then edited", happened: true, userEdit: true, writes: 1, want: "mine"},
		{name: "edited, no history", caps: noHistory, happened: true, userEdit: true, writes: 1, want: "mine", conflictAbout: "second"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, tc.caps)
			acme.edit(a, "title", "second")
			acme.observe(a)
			for acme.publish() {
			}
			globex.runUntilWrite(b)
			if tc.happened {
				globex.runCallDroppingResult()
			}
			if tc.userEdit {
				globex.edit(b, "title", "mine")
			}
			w.now += 1000
			globex.restart()
			w.runUntilIdle()
			globex.wantField(b, "title", tc.want)
			acme.wantField(a, "title", tc.want)
			globex.wantWrites(connectors.WriteUpdate, tc.writes)
			if got := w.hub.lostValues[tc.conflictAbout]; got != (tc.conflictAbout != "") || len(w.hub.lostValues) > 1 {
				t.Errorf("conflicts %v, want %q", w.hub.lostValues, tc.conflictAbout)
			}
		})
	}
}

func TestOverwrittenEditIsRecoveredFromHistory(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.Conditional, c.WriteRevision = false, false })
	acme.edit(a, "title", "second")
	acme.observe(a)
	for acme.publish() {
	}
	globex.runUntilWrite(b)
	globex.edit(b, "title", "overwritten") // between the read and the write
	w.runUntilIdle()
	// The later edit wins, although the agent's write briefly overwrote it.
	globex.wantField(b, "title", "overwritten")
	acme.wantField(a, "title", "overwritten")
	if !w.hub.lostValues["second"] {
		t.Errorf("conflicts %v", w.hub.lostValues)
	}
}

func TestCompareAndSetProtectsConcurrentEdit(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.History = false })
	acme.edit(a, "title", "second")
	acme.observe(a)
	for acme.publish() {
	}
	globex.runUntilWrite(b)
	globex.edit(b, "title", "between")
	w.runUntilIdle()
	globex.wantField(b, "title", "between")
	acme.wantField(a, "title", "between")
	globex.wantWrites(connectors.WriteUpdate, 0)
}

func TestUndeclaredNormalizationConverges(t *testing.T) {
	t.Parallel()
	minimal := func(c *connectors.Capabilities) {
		c.History, c.Conditional, c.WriteRevision, c.Revisions = false, false, false, false
	}
	rewritesMarkup := memory.Fault{Kind: memory.Normalize, Field: "description", Form: memory.FormMarkup}
	w, acme, _, a, _ := newSharedTicket(t, minimal, rewritesMarkup)
	for _, s := range w.sites { // the system does not declare its normalization
		sys := s.cfg.Systems["desk"]
		sys.Capabilities.Normalizes = nil
		s.cfg.Systems["desk"] = sys
	}
	acme.edit(a, "description", "**bold**")
	w.runUntilIdle() // fails if the sites never converge
	if n := w.writes(); n > 4 {
		t.Errorf("%d writes for one edit", n)
	}
}
