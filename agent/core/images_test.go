package core_test

import (
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

const (
	imageText = "See ![shot](attachment:shot.png) here"
	filesURL  = "https://globex.example/files/"
)

// eachImageFormat runs a test in which acme finds files by name, and globex needs their URLs.
func eachImageFormat(t *testing.T, test func(w *world, acme, globex *site, format markup.Format)) {
	const rules = "title: title, description: description, comments: comments, files: attachments"
	for _, format := range []connectors.TextFormat{connectors.FormatMarkdown, connectors.FormatHTML, connectors.FormatADF} {
		t.Run(string(format), func(t *testing.T) {
			w, acme, globex := newYAMLWorld(t, 1, memory.All(),
				"description: {type: richtext}, comments: {type: collection<comment>}, files: {type: collection<attachment>}", rules, rules)
			globex.sys = memory.New(memory.Config{
				Name: "globex", Format: format, AttachmentURL: filesURL, Now: func() time.Time { return time.UnixMilli(w.now).UTC() },
			})
			globex.conn = globex.sys.Connector()
			globex.cfg.Systems["desk"] = model.System{Capabilities: globex.sys.Capabilities()}
			globex.loadBinding(rules, connectors.FieldSchema{Name: "description", Kind: connectors.FieldRichText, Format: format})
			test(w, acme, globex, markup.Format(format))
			if holds := len(acme.holds()) + len(globex.holds()); holds > 0 || len(w.losers()) > 0 {
				w.fatalf("holds: %+v, %+v; conflicts: %q", acme.holds(), globex.holds(), w.losers())
			}
		})
	}
}

// wantImage fails unless a local text displays the record's first attachment by its URL.
func wantImage(w *world, format markup.Format, rec *connectors.Record, text string) {
	w.t.Helper()
	got, err := markup.Read(format, text)
	w.must(err)
	if want := "![shot](" + rec.Attachments()[0].URL + ")"; !strings.Contains(got, want) {
		w.fatalf("the text is %q, want it to contain %q", got, want)
	}
}

func TestDescriptionIsRewrittenOnceWhenItsImageArrives(t *testing.T) {
	t.Parallel()
	eachImageFormat(t, func(w *world, acme, globex *site, format markup.Format) {
		a, b := w.share("description", imageText)
		before := globex.writes
		acme.attach(a, "shot.png", "pixels")
		rec, _ := globex.sys.Get(b)
		wantImage(w, format, &rec, rec.Fields["description"].AsText())

		acme.attach(a, "shot.png", "other pixels")
		if got := globex.writes - before; got != 3 || acme.writes != 0 {
			w.fatalf("globex wrote %d times and acme %d, want two files, one description and nothing at acme", got, acme.writes)
		}

		globex.edit(b, "description", strings.Replace(rec.Fields["description"].AsText(), "here", "there", 1))
		w.runUntilIdle()
		acme.wantField(a, "description", strings.Replace(imageText, "here", "there", 1))

		acme.edit(a, "description", imageText+" again")
		w.runUntilIdle()
		rec, _ = globex.sys.Get(b)
		wantImage(w, format, &rec, rec.Fields["description"].AsText())
	})
}

func TestImageURLsSurviveALostStore(t *testing.T) {
	t.Parallel()
	eachImageFormat(t, func(w *world, acme, globex *site, _ markup.Format) {
		a, _ := w.share("description", imageText)
		acme.comment(a, imageText)
		acme.attach(a, "shot.png", "pixels")
		before := globex.writes
		w.now += 60_000
		globex.store = newStore()
		globex.step(event.Opened{NowMillis: globex.clock(), Entropy: [32]byte{9}, Recovery: [32]byte{byte(len(globex.name))}})
		globex.handshake()
		w.runUntilIdle()
		if globex.writes != before || acme.writes != 0 {
			w.fatalf("globex wrote %d times and acme %d, want 0", globex.writes-before, acme.writes)
		}
	})
}

func TestRejectedImageURLIsNotRetriedForever(t *testing.T) {
	t.Parallel()
	for _, kind := range []memory.Kind{memory.ReadOnly, memory.Ignore} {
		eachImageFormat(t, func(w *world, acme, globex *site, _ markup.Format) {
			a, _ := w.share("description", imageText)
			globex.sys.SetFaults(memory.Fault{Kind: kind, Field: "description"})
			acme.attach(a, "shot.png", "pixels")
			acme.wantField(a, "description", imageText)
			if globex.writes > 5 {
				w.fatalf("%s: globex wrote %d times, want a create, a file and at most three updates", kind, globex.writes)
			}
		})
	}
}

func TestKnownFileIsWrittenBeforeTheCommentThatShowsIt(t *testing.T) {
	t.Parallel()
	eachImageFormat(t, func(w *world, acme, globex *site, format markup.Format) {
		a := acme.sys.Create("jane", textFields("title", "printer"), time.Time{})
		_, err := acme.sys.AddComment("jane", a, imageText, false, time.Time{})
		w.must(err)
		w.sites = w.sites[:1] // globex is offline until acme has published both
		acme.attach(a, "shot.png", "pixels")
		w.sites = append(w.sites, globex)
		w.runUntilIdle()
		rec, _ := globex.sys.Get(globex.sys.Keys()[0])
		wantImage(w, format, &rec, rec.Comments()[0].Body)
		globex.wantWrites(connectors.WriteUpdateEntry, 0)
	})
}

func TestCommentDoesNotWaitForAMissingFile(t *testing.T) {
	t.Parallel()
	eachImageFormat(t, func(w *world, acme, globex *site, format markup.Format) {
		a, b := w.share()
		w.transfers.offline = true
		_, err := acme.sys.AddComment("jane", a, imageText, false, time.Time{})
		w.must(err)
		w.sites = w.sites[:1]
		acme.attach(a, "shot.png", "pixels")
		w.sites = append(w.sites, globex)
		w.runUntilIdle()
		if rec, _ := globex.sys.Get(b); len(rec.Comments()) != 1 || len(rec.Attachments()) != 0 {
			w.fatalf("globex has %+v, want only the comment", rec.Children)
		}

		w.transfers.offline = false
		w.now += 600_000
		w.runUntilIdle()
		rec, _ := globex.sys.Get(b)
		wantImage(w, format, &rec, rec.Comments()[0].Body)
		globex.wantWrites(connectors.WriteUpdateEntry, 1)
		if acme.writes != 0 {
			w.fatalf("acme wrote %d times", acme.writes)
		}
	})
}
