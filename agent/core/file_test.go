package core_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

const files = connectors.Attachments

// contents stand for the hub and both spools.
type contents struct {
	by   map[[32]byte][]byte
	here map[[32]byte]bool // in the spool of who receives
	away bool              // nobody is connected who has them
	lost int               // contents that leave the spool before they are written
}

func (c *contents) take(s *site, e core.ReadAttachment) core.Event {
	from, err := s.conn.(connectors.Downloader).Download(s.w.t.Context(), e.Key, e.Attachment)
	if err != nil {
		return core.AttachmentRead{System: e.System, Key: e.Key, Attachment: e.Attachment, Fault: core.FaultOf(err)}
	}
	b, err := io.ReadAll(from)
	sum := sha256.Sum256(b)
	if err == nil {
		c.by[sum] = b
	}
	return core.AttachmentRead{System: e.System, Key: e.Key, Attachment: e.Attachment, Sum: sum, Bytes: int64(len(b)), Fault: core.FaultOf(err)}
}

func (c *contents) collect(e core.FetchAttachment) core.Event {
	out := core.AttachmentFetched{System: e.System, Entry: e.Entry, Parent: e.Parent}
	if c.away || c.by[e.Sum] == nil {
		out.Fault = &core.Fault{Class: connectors.ClassUnavailable, Message: "nobody has it"}
		return out
	}
	c.here[e.Sum] = true
	return out
}

// fill gives a write its content.
func (c *contents) fill(w *connectors.Write) *core.Fault {
	if w.Collection != files || w.Kind != connectors.WriteAddEntry {
		return nil
	}
	if c.lost > 0 {
		c.lost--
		delete(c.here, w.Entry.Sum)
	}
	if !c.here[w.Entry.Sum] {
		return &core.Fault{Class: connectors.ClassUnavailable, Message: "it has left the spool"}
	}
	w.Entry.Content = bytes.NewReader(c.by[w.Entry.Sum])
	return nil
}

// attach lets jane attach a file, and brings that to the other site.
func (s *site) attach(key connectors.Key, name, content string, internal bool) string {
	file, err := s.sys.AddAttachment("jane", key, name, []byte(content), internal, time.Time{})
	s.w.must(err)
	s.w.runUntilIdle()
	return file
}

// holdsFiles fails unless a record has exactly these files, as name=content.
func (s *site) holdsFiles(key connectors.Key, want ...string) {
	s.w.t.Helper()
	rec, _ := s.sys.Get(key)
	var got []string
	for _, a := range rec.Attachments() {
		got = append(got, a.Name+"="+string(s.sys.Content(key, a.Key)))
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		s.w.fatalf("%s: files of %s are %q, want %q", s.name, key, got, want)
	}
}

// A partner chooses the ids of its files, and may choose the bytes of a local key.
func TestAFileThatArrivedTellsNoRecordApart(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	_, err := globex.sys.AddAttachment("jane", b, "plan.txt", []byte("the plan"), false, time.Time{})
	w.must(err)
	globex.observe(b)
	for globex.work() || globex.publish() {
		continue
	}
	for before := acme.writes; acme.writes == before; {
		if !acme.feed() && !acme.work() {
			t.Fatal("the file is not written")
		}
	}
	rec, _ := acme.sys.Get(a)
	for key := range w.hub.regs {
		if key.Field == "entry" {
			rec.Key = connectors.Key(key.Record[:])
			rec.SetEntries(connectors.Attachments, nil)
		}
	}
	acme.step(core.Hinted{NowMillis: w.now, System: "desk", Keys: []connectors.Key{rec.Key}})
	acme.step(core.Observed{NowMillis: w.now, System: "desk", Record: rec})
	if rec.Key == a || acme.recordOf(rec.Key).IsZero() {
		t.Error("the record did not enter")
	}
}

func TestAFileCrossesOnce(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.attach(a, "plan.txt", "the plan", false)
	acme.attach(a, "plan.txt", "the plan", false) // again, and that is meant
	acme.attach(a, "empty", "", false)
	globex.attach(b, "../../etc/passwd", "an odd name", false)
	globex.holdsFiles(b, "plan.txt=the plan", "plan.txt=the plan", "empty=", "../../etc/passwd=an odd name")
	acme.holdsFiles(a, "plan.txt=the plan", "plan.txt=the plan", "empty=", ".._.._etc_passwd=an odd name")
	acme.wantWrites(connectors.WriteAddEntry, 1)
	globex.wantWrites(connectors.WriteAddEntry, 3)
	w.checkInvariants(worldConfig{})
}

// An internal file stays at home, and so does one that is larger than the binding
// says; nothing waits for them.
func TestFilesThatStayAtHome(t *testing.T) {
	_, acme, globex, a, b := newSharedTicket(t, nil)
	acme.attach(a, "secret", "for us", true)
	acme.attach(a, "large", strings.Repeat("x", fileBytesMax+1), false)
	acme.attach(a, "small", "for all", false)
	globex.holdsFiles(b, "small=for all")
	if h := acme.holds()["uploads"]; h.Code != "attachment.size" || !h.Quiet {
		t.Errorf("hold %+v", h)
	}
}

// While nobody has a file to give, it waits alone: fields and comments go on, and a
// hold says what it waits for.
func TestAFileWaitsAlone(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	w.contents.away = true
	acme.attach(a, "plan.txt", "the plan", false)
	acme.comment(a, "see the plan", false)
	globex.says(b, comments, "see the plan")
	globex.holdsFiles(b)
	if h := globex.holds()[""]; h.Code != "attachment.away" || !h.Quiet || h.Message != "nobody has it" {
		t.Errorf("hold %+v", h)
	}
	w.contents.away, w.contents.lost = false, 2
	w.now += 10 * time.Minute.Milliseconds()
	w.runUntilIdle()
	globex.holdsFiles(b, "plan.txt=the plan")
	if n := len(globex.holds()); n > 0 {
		t.Errorf("%d holds are left", n)
	}
}

// An answer that is lost after the file was attached makes no second one.
func TestADoubtfulFileIsNotAttachedTwice(t *testing.T) {
	_, acme, globex, a, b := newSharedTicket(t, nil)
	globex.sys.SetFaults(memory.Fault{Kind: memory.FailAfter, Calls: []memory.Call{memory.CallAppend}, Times: 1})
	acme.attach(a, "plan.txt", "the plan", false)
	globex.holdsFiles(b, "plan.txt=the plan")
	globex.wantWrites(connectors.WriteAddEntry, 1)
}

// slow is a system that stores a file long after it got it: whoever sent it hears
// nothing.
type slow struct {
	*memory.Connector
	w    *world
	at   int64 // when the file is there
	land func()
}

func (c *slow) WriteOne(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	if w.Collection != files || c.at != 0 {
		return c.Connector.WriteOne(ctx, w)
	}
	content, err := io.ReadAll(w.Entry.Content)
	c.w.must(err)
	c.at = c.w.now + 12_000
	c.land = func() {
		w.Entry.Content, c.land = bytes.NewReader(content), nil
		_, err := c.Connector.WriteOne(ctx, w)
		c.w.must(err)
	}
	return connectors.Receipt{}, &connectors.Error{Class: connectors.ClassAmbiguous, Op: "append"}
}

func (c *slow) ReadOne(ctx context.Context, key connectors.Key) (connectors.Record, error) {
	if c.land != nil && c.w.now >= c.at {
		c.land()
	}
	return c.Connector.ReadOne(ctx, key)
}

// A large file is not attached again while the system may still be storing it.
func TestALargeFileLandsLate(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	late := &slow{Connector: globex.sys.Connector(), w: w}
	globex.conn = late
	acme.attach(a, "plan.txt", strings.Repeat("x", 10<<20), false)
	if late.land != nil { // nobody waited for it
		late.land()
	}
	if rec, _ := globex.sys.Get(b); len(rec.Attachments()) != 1 {
		t.Errorf("one file is there %d times", len(rec.Attachments()))
	}
}

// Who asks for a content gets it only by a live entry of a pact that he is a member
// of, and that names this content.
func TestAttachedAs(t *testing.T) {
	w, acme, _, a, _ := newSharedTicket(t, nil)
	file := acme.attach(a, "plan.txt", "the plan", false)
	sum := sha256.Sum256([]byte("the plan"))
	var entry crdt.Key
	for key := range w.hub.regs {
		if key.Type == "ticket.uploads" && key.Field == pact.FieldEntry {
			entry = key
		}
	}
	for name, c := range map[string]struct {
		sum  [32]byte
		site crdt.Site
		ok   bool
	}{
		"a member": {sum, "globex", true}, "a stranger": {sum, "initech", false}, "another content": {[32]byte{1}, "globex", false},
	} {
		var at core.AttachmentLocation
		var ok bool
		w.must(acme.store.View(func(tx store.Tx) (err error) {
			at, ok, err = core.LocateAttachment(tx, acme.cfg, entry, c.sum, c.site)
			return err
		}))
		if ok != c.ok || ok && (at.Key != a || at.Attachment != file) {
			t.Errorf("%s: %+v, %t", name, at, ok)
		}
	}
}
