package core_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

func (s *site) sweepStatus() scan.Scan { return s.scan(model.VerifySlot) }

func (s *site) latestResult() (r verified.Result) {
	s.view(func(tx store.Tx) (err error) { r, _, err = verified.Latest(tx, "desk"); return err })
	return r
}

// awaitVerify runs an agent, without polls, until its requested sweep ends. It returns the differences as text.
func (s *site) awaitVerify() (found []string) {
	s.w.t.Helper()
	for seconds := 0; ; seconds++ {
		for s.work() || s.publish() || s.feed() {
		}
		if s.sweepStatus().CurrentPhase() == scan.Idle {
			break
		}
		if seconds == 300 {
			s.w.fatalf("%s: the sweep does not end: %+v", s.name, s.sweepStatus())
		}
		s.w.now += 1000
		s.step(event.Woken{NowMillis: s.clock()})
	}
	s.view(func(tx store.Tx) error {
		return verified.Findings{System: "desk", Slot: string(model.VerifySlot)}.Each(tx, nil, func(_ verified.Subject, f verified.Finding) error {
			for _, d := range f.Differences {
				field, _, _ := strings.Cut(string(d.Field), "/")
				found = append(found, strings.Join(strings.Fields(fmt.Sprint(d.Kind, " ", field, " ", d.Reason, " ", d.Code)), " "))
			}
			return nil
		})
	})
	slices.Sort(found)
	return found
}

func (s *site) startVerify(sample uint64, sinceMillis int64) {
	s.runCommand(event.StartScanCommand{NowMillis: s.clock(), System: "desk", Kind: model.Verification, Sample: sample, SinceMillis: sinceMillis})
}

func (s *site) wantVerified(want ...string) {
	s.w.t.Helper()
	s.startVerify(0, 0)
	if got := s.awaitVerify(); !slices.Equal(got, want) {
		s.w.fatalf("%s: verify found %q, want %q", s.name, got, want)
	}
}

// checkVerify fails if verify finds a difference in an idle world that neither a hold nor a rule explains.
func (w *world) checkVerify() {
	for _, s := range w.sites {
		s.startVerify(0, 0)
		for _, d := range s.awaitVerify() {
			if !strings.Contains(d, " held ") && !strings.Contains(d, " converted") && !strings.Contains(d, " excluded") {
				w.fatalf("%s: verify found %q", s.name, d)
			}
		}
	}
}

// editShadowToo edits a field, and makes the shadow claim that the new value is the synced one.
func (s *site) editShadowToo(key connectors.Key, field, text string) {
	s.edit(key, field, text)
	rec, _ := s.sys.Get(key)
	id := s.recordOf(key)
	s.w.must(s.store.Update(func(tx store.Tx) error {
		sh, _, err := localfeed.Shadow(tx, "desk", id)
		if err != nil {
			return err
		}
		f := sh.Fields.Get(crdt.Field(field))
		f.Observed, sh.Revision = shadow.ValuesOf(shadow.TupleFrom(map[string]value.Value{field: value.Text(text)})), rec.Revision
		sh.Fields.Set(crdt.Field(field), f)
		if n := len(rec.History); n > 0 {
			sh.HistoryID = rec.History[n-1].ID
		}
		return localfeed.PutShadow(tx, "desk", sh)
	}))
}

func TestVerifyFindsDifferencesAndRepairEndsThem(t *testing.T) {
	t.Parallel()
	firstComment := func(s *site, key connectors.Key) string {
		rec, _ := s.sys.Get(key)
		return rec.Comments()[0].Key
	}
	for name, c := range map[string]struct {
		plant       func(acme, globex *site, a, b connectors.Key) *site
		want, after []string
	}{
		"nothing": {plant: func(_, globex *site, _, _ connectors.Key) *site { return globex }},
		"an internal comment and an unshared record": {plant: func(acme, _ *site, a, _ connectors.Key) *site {
			acme.internalComment(a, "private")
			acme.setScope(func(local map[string]value.Value) bool { return local["title"].AsText() != "private" })
			acme.sys.Create("jane", textFields("title", "private", "status", "new"), time.Time{})
			return acme
		}},
		"a missed edit": {
			plant: func(acme, _ *site, a, _ connectors.Key) *site {
				acme.edit(a, "title", "scanner")
				acme.setLabels(a, "urgent")
				return acme
			},
			want: []string{"field labels unsent", "field title unsent"},
		},
		"a shadow that claims equality": {
			plant: func(_, globex *site, _, b connectors.Key) *site {
				globex.editShadowToo(b, "title", "printer 2")
				return globex
			},
			want: []string{"field title drifted"},
		},
		"an unmapped value": {
			plant: func(acme, _ *site, a, _ connectors.Key) *site { acme.edit(a, "status", "bogus"); return acme },
			want:  []string{"field status held value.unmapped"}, after: []string{"field status held value.unmapped"},
		},
		"a refused write": {
			plant: func(acme, globex *site, a, _ connectors.Key) *site {
				globex.refuseAll(connectors.Error{Class: connectors.ClassInvalid, Field: "title", Message: "locked"})
				acme.edit(a, "title", "scanner")
				acme.w.runFor(4 * time.Second)
				return globex
			},
			want: []string{"field title held system.invalid"}, after: []string{"field title held system.invalid"},
		},
		"a missed record": {
			plant: func(acme, _ *site, _, _ connectors.Key) *site {
				acme.sys.Create("jane", textFields("title", "missed", "status", "new"), time.Time{})
				return acme
			},
			want: []string{"extra_record unsent"},
		},
		"a vanished record": {
			plant: func(_, globex *site, _, b connectors.Key) *site {
				globex.sys.SetFaults(memory.Fault{Kind: memory.Hidden, Share: 1, Key: b})
				return globex
			},
			want: []string{"missing_record unsent"}, after: []string{"missing_record held record.not_found"},
		},
		"a record that cannot be read": {
			plant: func(_, globex *site, _, b connectors.Key) *site {
				globex.sys.SetFaults(memory.Fault{Kind: memory.Denied, Share: 1, Key: b, Calls: []memory.Call{memory.CallRead}})
				return globex
			},
			want: []string{"record unread system.denied"}, after: []string{"record unread system.denied"},
		},
		"a missed comment and file": {
			plant: func(acme, _ *site, a, _ connectors.Key) *site {
				_, err := acme.sys.AddComment("jane", a, "missed", false, time.Time{})
				acme.w.must(err)
				_, err = acme.sys.AddAttachment("jane", a, "log.txt", []byte("log"), false, time.Time{})
				acme.w.must(err)
				return acme
			},
			want: []string{"extra_entry comments unsent", "extra_entry uploads unsent"},
		},
		"an edited comment": {
			plant: func(acme, _ *site, a, _ connectors.Key) *site {
				acme.w.must(acme.sys.UpdateEntry(a, connectors.Comments, connectors.EntryInput{Key: firstComment(acme, a), Body: "hello again"}))
				return acme
			},
			want: []string{"entry comments unsent"},
		},
		"a deleted copy of a comment": {
			plant: func(_, globex *site, _, b connectors.Key) *site {
				globex.w.must(globex.sys.DeleteEntry(b, connectors.Comments, firstComment(globex, b)))
				return globex
			},
			want: []string{"missing_entry comments held entry.copy_changed"}, after: []string{"missing_entry comments held entry.copy_changed"},
		},
		"a replaced file": {
			plant: func(acme, _ *site, a, _ connectors.Key) *site {
				acme.sys.ReplaceContent(a, acme.attach(a, "log.txt", "log"), []byte("another log"))
				return acme
			},
			want: []string{"entry uploads held attachment.replaced"}, after: []string{"entry uploads held attachment.replaced"},
		},
		"a paused system": {
			plant: func(acme, globex *site, a, _ connectors.Key) *site {
				globex.pause(0)
				acme.edit(a, "title", "scanner")
				acme.sys.Create("jane", textFields("title", "second", "status", "new"), time.Time{})
				acme.w.runFor(10 * time.Second)
				return globex
			},
			want: []string{"field title paused", "missing_record paused"}, after: []string{"field title paused", "missing_record paused"},
		},
		"a record out of scope": {
			plant: func(acme, _ *site, _, _ connectors.Key) *site {
				acme.setScope(func(map[string]value.Value) bool { return false })
				return acme
			},
			want: []string{"record out_of_scope"}, after: []string{"record out_of_scope"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			acme.comment(a, "hello")
			s := c.plant(acme, globex, a, b)
			writes, ops, held := s.sys.Counts().Calls[memory.CallUpdate], w.hub.head, len(s.heldChanges())
			s.wantVerified(c.want...)
			if writes = s.sys.Counts().Calls[memory.CallUpdate] - writes; writes != 0 || w.hub.head != ops || len(s.heldChanges()) != held {
				t.Errorf("verify caused %d writes, %d ops and %d holds", writes, w.hub.head-ops, len(s.heldChanges())-held)
			}
			s.runCommand(event.RepairCommand{NowMillis: s.clock(), System: "desk", StartedMillis: s.sweepStatus().StartedMillis})
			if got := s.awaitVerify(); !slices.Equal(got, c.after) {
				t.Errorf("after the repair: %q, want %q", got, c.after)
			}
			repaired := s.latestResult()
			s.wantVerified(c.after...)
			if again := s.latestResult(); again.Counts != repaired.Counts || !again.Full {
				t.Errorf("the repair counted %+v, and a new check %+v", repaired, again)
			}
		})
	}
}

func TestRepairKeepsTheValueThatItOverwrites(t *testing.T) {
	t.Parallel()
	_, _, globex, _, b := newSharedTicket(t, nil)
	globex.editShadowToo(b, "title", "mine")
	globex.wantVerified("field title drifted")
	globex.runCommand(event.RepairCommand{NowMillis: globex.clock(), System: "desk", StartedMillis: globex.sweepStatus().StartedMillis})
	globex.awaitVerify()
	globex.wantField(b, "title", "printer")
	if kept := globex.overwritten(); len(kept) != 1 {
		t.Errorf("overwritten values: %+v", kept)
	}
}

func TestVerifyWaitsForThePollThatReportsAnEdit(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	acme.configure(func(sys *model.System) { sys.IdlePoll = time.Minute })
	acme.edit(a, "title", "scanner")
	acme.startVerify(0, 0)
	acme.runWithoutPolling(50 * time.Second)
	if st := acme.sweepStatus(); st.WaitCode != scan.WaitPoll {
		t.Fatalf("status: %+v", st)
	}
	w.runUntilIdle()
	if got := acme.awaitVerify(); got != nil || acme.latestResult().Counts != (verified.Counts{Equal: 1}) {
		t.Errorf("found %q, with the result %+v", got, acme.latestResult())
	}
}

func TestVerifyWaitsOutALongLagOnlyForAnEditThatNoPollLists(t *testing.T) {
	t.Parallel()
	for _, listed := range []bool{true, false} {
		w, acme, _, a, _ := newSharedTicket(t, nil)
		acme.configure(func(sys *model.System) { sys.IdlePoll, sys.Capabilities.MaxStaleness = time.Minute, 5*time.Minute })
		if !listed {
			acme.sys.SetFaults(memory.Fault{Kind: memory.ListSkip, Share: 1, Key: a})
		}
		acme.edit(a, "title", "scanner")
		acme.startVerify(0, 0)
		acme.runWithoutPolling(10 * time.Second)
		w.runFor(time.Minute)
		if st := acme.sweepStatus(); listed && st.Checked() != (verified.Counts{Equal: 1}) || (st.CurrentPhase() == scan.Idle) != listed {
			t.Errorf("listed: %v; status after a minute: %+v", listed, st)
		}
	}
}

func TestVerifyResumesAndCountsEachRecordOnce(t *testing.T) {
	t.Parallel()
	for calls := range 8 {
		w, acme, _, keys := newManyTickets(t, 7, nil)
		acme.sys.SetFaults(memory.Fault{Kind: memory.ListRepeat, Share: 0.5}, memory.Fault{Kind: memory.ListSkip, Share: 1, Key: keys[0]})
		acme.startVerify(0, 0)
		for range calls {
			acme.work()
		}
		acme.restart()
		w.runUntilIdle()
		if got := acme.awaitVerify(); got != nil || acme.latestResult().Counts != (verified.Counts{Equal: 8}) {
			t.Errorf("a restart after %d steps: found %q, with the result %+v", calls, got, acme.latestResult())
		}
	}
}

func TestVerifyOfAPartReadsOnlyThatPart(t *testing.T) {
	t.Parallel()
	w, acme, _, keys := newManyTickets(t, 7, nil)
	acme.wantVerified()
	for sample, want := range map[uint64]uint64{3: 3, 8: 8, 20: 8} {
		acme.sys.ResetCounts()
		acme.startVerify(sample, 0)
		acme.awaitVerify()
		if st, reads := acme.sweepStatus(), acme.sys.Counts().Calls[memory.CallRead]; st.Checked() != (verified.Counts{Equal: want}) || reads != int(want) {
			t.Errorf("a sample of %d: %+v after %d reads", sample, st.Checked(), reads)
		}
	}
	if r := acme.latestResult(); !r.Full {
		t.Errorf("a sample has replaced the full result: %+v", r)
	}
	w.now += time.Hour.Milliseconds()
	acme.edit(keys[0], "title", "recent")
	acme.startVerify(0, w.now-1000)
	if got, r := acme.awaitVerify(), acme.latestResult(); len(got) != 1 || r.Full || r.Differing != 1 {
		t.Errorf("since: found %q, with the result %+v", got, r)
	}
}

func TestVerifyFailsInAnOutageButWaitsForAQuota(t *testing.T) {
	t.Parallel()
	_, acme, _, _ := newManyTickets(t, 2, nil)
	acme.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Share: 1, Class: connectors.ClassUnavailable})
	acme.startVerify(0, 0)
	if acme.awaitVerify(); acme.sweepStatus().ErrorCode != "system.unavailable" || acme.latestResult().FinishedMillis != 0 {
		t.Errorf("status %+v, result %+v", acme.sweepStatus(), acme.latestResult())
	}
	acme.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Share: 1, Class: connectors.ClassThrottled, Duration: time.Minute, Calls: []memory.Call{memory.CallRead}})
	acme.startVerify(0, 0)
	acme.runWithoutPolling(10 * time.Minute)
	if st := acme.sweepStatus(); st.WaitCode != "system.throttled" {
		t.Errorf("status: %+v", st)
	}
	acme.sys.SetFaults()
	if acme.awaitVerify(); acme.latestResult().Counts != (verified.Counts{Equal: 3}) {
		t.Errorf("result: %+v", acme.latestResult())
	}
}

func TestPeriodicSweepHasAResultAndFollowsUp(t *testing.T) {
	t.Parallel()
	w, acme, _, keys := newManyTickets(t, 3, nil)
	acme.edit(keys[0], "status", "bogus")
	w.runUntilIdle()
	acme.edit(keys[1], "title", "not listed")
	w.now += dayMillis
	acme.runWithoutPolling(time.Minute)
	if r := acme.latestResult(); r.Counts != (verified.Counts{Equal: 2, UnderWay: 1, Differing: 1, InInbox: 1}) || !r.Full {
		t.Errorf("after the sweep: %+v", r)
	}
	acme.edit(keys[0], "status", "new")
	w.runUntilIdle()
	pages := acme.listedPages
	w.now += (15 * time.Minute).Milliseconds()
	acme.runWithoutPolling(time.Minute)
	if r := acme.latestResult(); r.Counts != (verified.Counts{Equal: 4}) || acme.listedPages != pages {
		t.Errorf("after the follow-up and %d pages: %+v", acme.listedPages-pages, r)
	}
}

func TestPeriodicSweepsReadEachUnchangedRecordOnceIn30(t *testing.T) {
	t.Parallel()
	w, _, globex, _, b := newSharedTicket(t, nil)
	globex.editShadowToo(b, "title", "mine")
	found := 0
	for range 30 {
		w.now += dayMillis
		globex.runWithoutPolling(10 * time.Second)
		found += int(globex.latestResult().Differing)
	}
	if found == 0 {
		t.Error("no sweep has found the difference")
	}
	globex.wantField(b, "title", "mine")
}
