package core_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// drop attaches a loose file as a developer. Its content is its name.
func (s *site) drop(key connectors.Key, name string) string {
	file, err := s.sys.AddLooseFile("dev", key, name, []byte(name))
	s.w.must(err)
	return file
}

// show adds a comment to which the files belong.
func (s *site) show(user string, key connectors.Key, body string, files ...string) {
	_, err := s.sys.ShowFiles(user, key, body, false, files...)
	s.w.must(err)
}

// wantThread fails unless a record has these comments, each given as its last word and the names of its files. A file
// without a comment follows them.
func (s *site) wantThread(key connectors.Key, want ...string) {
	s.w.t.Helper()
	rec, _ := s.sys.Get(key)
	var got []string
	for _, c := range append(slices.Clone(rec.Comments()), connectors.Entry{Body: "alone"}) {
		words := strings.Fields(c.Body)
		line := words[len(words)-1:]
		for _, f := range rec.Attachments() {
			if f.Comment == c.Key && string(s.sys.Content(key, f.Key)) == f.Name {
				line = append(line, f.Name)
			}
		}
		if c.Key != "" || len(line) > 1 {
			got = append(got, strings.Join(line, " "))
		}
	}
	if !slices.Equal(got, want) {
		s.w.fatalf("%s: the thread of %s is %q, want %q", s.name, key, got, want)
	}
}

// newFileWorld shares a ticket of jane. options are further keys of acme's rule for attachments.
func newFileWorld(t *testing.T, caps connectors.Capabilities, options string) (w *world, acme, globex *site, a, b connectors.Key) {
	const rules = "title: title, comments: comments, attachments: {field: attachments"
	w, acme, globex = newYAMLWorld(t, 1, caps, "comments: {type: collection<comment>}, attachments: {type: collection<attachment>}", rules+options+"}", rules+"}")
	a, b = w.share()
	return w, acme, globex, a, b
}

func TestCommentArrivesWithItsFiles(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newFileWorld(t, memory.All(), "")
	acme.show("dev", a, "first", acme.drop(a, "x"), acme.drop(a, "y"))
	acme.show("dev", a, "second")
	acme.show("dev", a, "third", acme.drop(a, "x"))
	w.runUntilIdle()
	globex.wantThread(b, "first x y", "second", "third x")
	globex.wantWrites(connectors.WriteAddEntry, 3)
	acme.wantWrites(connectors.WriteAddEntry, 0)
}

// withoutInternalFiles returns the capabilities of a help desk in which received comments are internal, and files cannot be.
func withoutInternalFiles() connectors.Capabilities {
	caps := memory.All()
	caps.Audience = connectors.AudienceCustomer
	caps.EditCollections(func(name connectors.Collection, c *connectors.CollectionCapabilities) bool {
		c.Internal = name == connectors.Comments
		return true
	})
	return caps
}

func TestFileWithoutACommentArrivesOnlyWithItsTicket(t *testing.T) {
	t.Parallel()
	const rules = "title: title, comments: comments, attachments: attachments"
	w, acme, globex := newYAMLWorld(t, 1, withoutInternalFiles(), "comments: {type: collection<comment>}, attachments: {type: collection<attachment>}", rules, rules)
	a := acme.sys.Create("jane", textFields("title", "printer"), time.Time{})
	attach := func(name string) {
		_, err := acme.sys.AddAttachment("jane", a, name, []byte(name), false, time.Time{})
		w.must(err)
		w.runUntilIdle()
	}
	attach("photo")
	w.now += time.Minute.Milliseconds()
	attach("debug")
	globex.wantThread(globex.sys.Keys()[0], "alone photo")
	if h := globex.holds()[""]; h.Code != model.CodeFileOfInternal || !h.IsIntended() {
		t.Errorf("got the hold %+v", h)
	}
}

func TestFileIsNoMoreVisibleThanItsComment(t *testing.T) {
	t.Parallel()
	caps := withoutInternalFiles()
	for options, want := range map[string][]string{"": {"log"}, ", receive_as: public": {"log", "alone debug"}} {
		w, acme, globex, a, b := newFileWorld(t, caps, options)
		globex.show("dev", b, "log", globex.drop(b, "debug"))
		w.runUntilIdle()
		acme.wantThread(a, want...)
		if h := acme.holds()[""]; options == "" && (h.Code != model.CodeFileOfInternal || !h.IsIntended()) {
			t.Errorf("got the hold %+v", h)
		}
	}
}

func TestFilesBeyondTheLimitOfACommentGoFirst(t *testing.T) {
	t.Parallel()
	for limit, want := range [][]string{{"both", "alone x y"}, {"both x", "alone y"}} {
		caps := memory.All()
		caps.EditCollections(func(_ connectors.Collection, c *connectors.CollectionCapabilities) bool {
			c.Files = limit
			return true
		})
		w, acme, globex, a, b := newFileWorld(t, caps, "")
		acme.show("dev", a, "both", acme.drop(a, "x"), acme.drop(a, "y"))
		w.runUntilIdle()
		globex.wantThread(b, want...)
		if rec, _ := globex.sys.Get(b); len(rec.Attachments()[0].Key) == len(rec.Comments()[0].Key) && rec.Attachments()[0].Key > rec.Comments()[0].Key {
			t.Errorf("the comment precedes its file: %+v", rec.Children)
		}
	}
}

func TestLooseFileStaysUntilACommentShowsIt(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newFileWorld(t, memory.All(), "")
	file := acme.drop(a, "x")
	acme.show("dev", a, "attached")
	w.runUntilIdle()
	if h := acme.holds()["attachments"]; h.Code != model.CodeFileLoose || h.Quiet { // this system gets no notes
		t.Errorf("got the hold %+v", h)
	}
	w.now += (48 * time.Hour).Milliseconds()
	w.runUntilIdle()
	globex.wantThread(b, "attached")

	acme.show("jane", a, "here", file)
	w.runUntilIdle()
	globex.wantThread(b, "attached", "here x")
	acme.wantHeldKeys()
}

func TestLooseFileTravelsWithItsUploadersComment(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newFileWorld(t, memory.All(), ", all_files: true")
	acme.drop(a, "x")
	secret := acme.drop(a, "secret")
	acme.observe(a)
	w.now += 90_000
	_, err := acme.sys.ShowFiles("dev", a, "restricted", true, secret)
	w.must(err)
	acme.show("jane", a, "unrelated")
	acme.show("dev", a, "attached")
	w.runUntilIdle()
	globex.wantThread(b, "unrelated", "attached x")

	w.now += 1000
	acme.drop(a, "y")
	w.runUntilIdle()
	w.now += model.FileWait.Milliseconds()
	w.runUntilIdle()
	globex.wantThread(b, "unrelated", "attached x", "alone y")
}

func TestCommentWithFilesIsWrittenOnceAfterALostResponse(t *testing.T) {
	t.Parallel()
	for _, fault := range []memory.Fault{{Kind: memory.FailAfter}, {Kind: memory.Late, Duration: 3 * time.Second}, {Kind: memory.Late, Duration: 10 * time.Minute}} {
		w, acme, globex, a, b := newFileWorld(t, memory.All(), "")
		fault.Calls, fault.Times = []memory.Call{memory.CallAddEntry}, 1
		globex.sys.SetFaults(fault)
		acme.show("dev", a, "both", acme.drop(a, "x"), acme.drop(a, "y"))
		for range 20 {
			w.runUntilIdle()
			w.now += 60_000
		}
		globex.wantThread(b, "both x y")
		globex.wantFiles(b, "x=x", "y=y")
		acme.wantFiles(a, "x=x", "y=y")
		globex.wantHeldKeys()
	}
}

// pickyClient fails every write that adds a file named "virus".
type pickyClient struct {
	memory.Client
	class connectors.Class
}

func (c pickyClient) WriteOne(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	if w.Entry.Name == "virus" || slices.ContainsFunc(w.Entry.Files, func(f connectors.EntryInput) bool { return f.Name == "virus" }) {
		return connectors.Receipt{}, &connectors.Error{Class: c.class, Message: "this type of file is not allowed"}
	}
	return c.Client.WriteOne(ctx, w)
}

func TestRefusedFileDoesNotBlockItsComment(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newFileWorld(t, memory.All(), "")
	globex.conn = pickyClient{globex.conn, connectors.ClassInvalid}
	acme.show("dev", a, "both", acme.drop(a, "virus"), acme.drop(a, "y"))
	w.runUntilIdle()
	globex.wantThread(b, "both", "alone y")
	if holds := globex.holds(); len(holds) != 1 || holds[wholeRecord].Code != model.CodeInvalid {
		t.Errorf("got the holds %+v, want that of the refused file", holds)
	}
}

func TestUploadThatKeepsFailingDoesNotBlockItsComment(t *testing.T) {
	t.Parallel()
	for _, class := range []connectors.Class{connectors.ClassUnavailable, connectors.ClassAmbiguous} {
		w, acme, globex, a, b := newFileWorld(t, memory.All(), "")
		healthy := globex.conn
		globex.conn = pickyClient{healthy, class}
		acme.show("dev", a, "here", acme.drop(a, "virus"))
		for range 200 {
			for _, s := range w.sites {
				s.step(event.Woken{NowMillis: s.clock()})
				for s.list(); s.feed() || s.publish() || s.work(); {
					continue
				}
			}
			w.now += 3000
		}
		globex.wantThread(b, "here")

		globex.conn = healthy
		w.now += time.Hour.Milliseconds()
		w.runUntilIdle()
		globex.wantThread(b, "here", "alone virus")
	}
}

func TestCommentGoesWithoutAFileThatCannotBeTransferred(t *testing.T) {
	t.Parallel()
	for name, obstruct := range map[string]func(*world, *site){
		"fetch": func(w *world, _ *site) { w.transfers.offline = true },
		"download": func(_ *world, acme *site) {
			acme.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Calls: []memory.Call{memory.CallDownload}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newFileWorld(t, memory.All(), "")
			obstruct(w, acme)
			acme.show("dev", a, "here", acme.drop(a, "x"))
			w.runUntilIdle()
			globex.wantThread(b, "here")

			w.transfers.offline = false
			acme.sys.SetFaults()
			w.now += 600_000
			w.runUntilIdle()
			globex.wantThread(b, "here", "alone x")
		})
	}
}

func TestCommentShowsItsOwnImageAndNotAnOlderNamesake(t *testing.T) {
	t.Parallel()
	eachImageFormat(t, func(w *world, acme, globex *site, format markup.Format) {
		if format == markup.ADF { // it has links in place of images
			return
		}
		a, b := w.share()
		for i := range 2 {
			acme.show("dev", a, imageText, acme.drop(a, "shot.png"))
			w.runUntilIdle()
			if rec, _ := globex.sys.Get(b); !strings.Contains(rec.Comments()[i].Body, rec.Attachments()[i].URL) {
				w.fatalf("comment %d does not show its file: %+v", i, rec.Children)
			}
		}
		globex.wantWrites(connectors.WriteAddEntry, 2)
		globex.wantWrites(connectors.WriteUpdateEntry, 0)
	})
}

func TestCommentDoesNotRepeatTheNameOfItsFile(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newFileWorld(t, memory.All(), "")
	acme.show("dev", a, "Try this\n\nfix.patch", acme.drop(a, "fix.patch"))
	w.runUntilIdle()
	globex.wantThread(b, "this fix.patch")
	globex.wantVerified()
	globex.wantWrites(connectors.WriteAddEntry, 1)
	acme.wantWrites(connectors.WriteAddEntry, 0)
}
