package core_test

import (
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
)

// wantCounts checks the result of the last verification, and that of the next daily sweep.
func (s *site) wantCounts(want verified.Counts) {
	s.w.t.Helper()
	requested := s.latestResult()
	s.w.now += dayMillis
	s.runWithoutPolling(time.Minute)
	if daily := s.latestResult(); requested.Counts != want || daily.Counts != want || daily.FinishedMillis == requested.FinishedMillis {
		s.w.fatalf("%s: verify counted %+v, and the daily sweep %+v; want %+v", s.name, requested, daily, want)
	}
}

func TestAFieldThatCannotBeWrittenDiffersUntilItIsAcknowledged(t *testing.T) {
	t.Parallel()
	const rules = "title: title, description: description"
	w, _, globex := newYAMLWorld(t, 1, memory.All(), "description: {type: text}", rules, rules)
	globex.loadBinding(rules, connectors.FieldSchema{Name: "description", Kind: connectors.FieldText, NoCreate: true, NoUpdate: true})
	w.share("description", "smoke")
	globex.wantVerified("field description unsupported")
	globex.wantCounts(verified.Counts{Differing: 1})

	globex.runCommand(event.StartScanCommand{NowMillis: globex.clock(), System: "desk", Kind: model.Verification, Accept: []crdt.Field{"description"}})
	globex.awaitVerify()
	globex.wantVerified("field description accepted")
	globex.wantCounts(verified.Counts{Intended: 1})
}

func TestAValueThatStaysLocalIsIntendedOnlyByASetting(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		why    shadow.Unshared
		policy model.AutomationPolicy
		want   string
		counts verified.Counts
	}{
		{shadow.UnsharedReaction, "", "field title drifted overwritten.reaction", verified.Counts{Differing: 1}},
		{shadow.UnsharedOneWay, "", "field title drifted", verified.Counts{Differing: 1}}, // the direction has changed since
		{shadow.UnsharedAutomation, "", "field title drifted", verified.Counts{Differing: 1}},
		{shadow.UnsharedAutomation, model.AutomationLocal, "field title kept overwritten.automation", verified.Counts{Intended: 1}},
		{shadow.UnsharedDiscarded, "", "field title accepted", verified.Counts{Intended: 1}},
	} {
		w, _, globex, _, b := newSharedTicket(t, nil)
		globex.configure(func(sys *model.System) { sys.OnAutomation = c.policy })
		globex.editShadowToo(b, "title", "by a rule")
		id := globex.recordOf(b)
		w.must(globex.store.Update(func(tx store.Tx) error {
			sh, _, err := localfeed.Shadow(tx, "desk", id)
			if err != nil {
				return err
			}
			f := sh.Fields.Get("title")
			f.Unshared = c.why
			sh.Fields.Set("title", f)
			return localfeed.PutShadow(tx, "desk", sh)
		}))
		globex.wantVerified(c.want)
		globex.wantCounts(c.counts)
	}
}

func TestAnEditedShortenedTextMatches(t *testing.T) {
	t.Parallel()
	const rules = "title: title, description: description"
	for _, format := range []connectors.TextFormat{connectors.FormatPlain, connectors.FormatMarkdown} {
		for name, edit := range map[string]func(string) string{
			"unedited":     func(s string) string { return s },
			"at the start": func(s string) string { return "NOTE " + s },
			"shorter":      func(s string) string { return s[200:] },
			"below":        func(s string) string { return s + "\n\nSeen by Ann." },
		} {
			t.Run(string(format)+" "+name, func(t *testing.T) {
				w, acme, globex := newYAMLWorld(t, 1, memory.All(), "description: {type: richtext}", rules, rules)
				globex.loadBinding(rules, connectors.FieldSchema{Name: "description", Kind: connectors.FieldText, Format: format, MaxLength: 4000})
				_, b := w.share("description", strings.Repeat("The printer smokes. ", 350)+"End.")
				rec, _ := globex.sys.Get(b)
				globex.edit(b, "description", edit(rec.Fields["description"].AsText()))
				w.runUntilIdle()
				acme.wantVerified()
				globex.wantVerified("field description converted")
				globex.wantCounts(verified.Counts{Equal: 1})
			})
		}
	}
}

func TestAFailedDownloadKeepsItsCause(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	acme.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Share: 1, Class: connectors.ClassMalformed, Calls: []memory.Call{memory.CallDownload}})
	_, err := acme.sys.AddAttachment("jane", a, "log.txt", []byte("log"), false, time.Time{})
	w.must(err)
	w.runFor(time.Minute)
	if h := acme.holds()["uploads"]; h.Code != model.CodeFileUnavailable || h.IsIntended() || strings.HasSuffix(h.Message, ": ") {
		t.Errorf("got the hold %+v", h)
	}
	acme.sys.SetFaults()
	w.runFor(10 * time.Minute)
	if left := acme.holds(); len(left) > 0 {
		t.Errorf("holds after the download: %+v", left)
	}
}
