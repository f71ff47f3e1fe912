package core_test

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// oldTicket creates a ticket with three public comments, an internal one and two files. Copying it
// takes six writes.
func (s *site) oldTicket(age time.Duration) connectors.Key {
	at := time.UnixMilli(s.w.now).Add(-age)
	key := s.sys.Create("jane", textFields("title", "old", "status", "done"), at)
	for i, body := range []string{"one", "two", "three", "internal"} {
		_, err := s.sys.AddComment("jane", key, body, i == 3, at)
		s.w.must(err)
	}
	for _, name := range []string{"a.txt", "b.txt"} {
		_, err := s.sys.AddAttachment("jane", key, name, []byte(name), false, at)
		s.w.must(err)
	}
	return key
}

func (s *site) wantNotifications(writes, notifications int) {
	s.w.t.Helper()
	if c := s.sys.Counts(); c.Writes() != writes || c.Notifications != notifications {
		s.w.fatalf("%s: %d writes sent %d notifications, want %d and %d", s.name, c.Writes(), c.Notifications, writes, notifications)
	}
	s.sys.ResetCounts()
}

// connectLater gives a site a new store, as if its agent were started for the first time now.
func (s *site) connectLater() {
	s.w.now += 60_000
	s.store = store.NewMemory()
	s.restart()
}

func TestFirstLoadIsQuietAndLiveEditsNotify(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, memory.All())
	acme, globex := w.sites[0], w.sites[1]
	w.now += 60_000
	key := acme.oldTicket(0) // newer than globex's agent, so only acme can mark it as a backfill
	acme.connectLater()
	w.runUntilIdle()
	globex.wantNotifications(6, 0)

	acme.edit(key, "title", "live")
	acme.comment(key, "live")
	globex.wantNotifications(2, 2)
	acme.oldTicket(0)
	w.runUntilIdle()
	globex.wantNotifications(6, 6)
}

func TestFirstLoadOfALaterMemberIsQuiet(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, memory.All())
	acme, globex := w.sites[0], w.sites[1]
	w.sites = w.sites[:1]
	acme.oldTicket(0)
	w.runUntilIdle()
	w.sites = append(w.sites, globex)
	globex.connectLater()
	w.runUntilIdle()
	globex.wantNotifications(6, 0)
}

func TestBackfillJobIsQuietButSharingAnOldRecordNotifies(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	acme.configure(func(sys *model.System) { sys.BackfillBefore = time.UnixMilli(w.now) })
	acme.oldTicket(time.Second)
	escalated := acme.oldTicket(time.Second)
	w.runUntilIdle()
	acme.edit(escalated, "title", "urgent again")
	w.runUntilIdle()
	globex.wantNotifications(6, 6)
	acme.startJob(model.Backfill, nil)
	w.runUntilIdle()
	globex.wantNotifications(6, 0)
}

func TestDryRunWarnsOfThePartnersNotifications(t *testing.T) {
	t.Parallel()
	caps := memory.All()
	caps.Quiet, caps.QuietAdvice = false, "Turn them off."
	caps.EditCollections(func(name connectors.Collection, c *connectors.CollectionCapabilities) bool {
		c.Quiet = name == connectors.Attachments
		return true
	})
	for name, tc := range map[string]struct {
		caps  connectors.Capabilities
		sites int
		want  []*adminv1.NotificationWarning
	}{
		"quiet": {memory.All(), 2, nil},
		"notifying": {caps, 2, []*adminv1.NotificationWarning{
			{Site: "globex", System: "desk", Records: 1, Comments: 3, Advice: "Turn them off."},
		}},
		"not connected": {memory.All(), 1, []*adminv1.NotificationWarning{{Site: "globex", Records: 1, Comments: 3, Attachments: 2}}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1, tc.caps)
			acme := w.sites[0]
			w.sites = w.sites[:tc.sites]
			acme.configure(func(sys *model.System) { sys.BackfillBefore = time.UnixMilli(w.now) })
			acme.oldTicket(time.Hour)
			w.runUntilIdle()
			acme.startJob(model.Backfill, func(e *event.StartScanCommand) { e.DryRun = true })
			w.runUntilIdle()
			var got []*adminv1.NotificationWarning
			writes := acme.job().WriteCount()
			acme.view(func(tx store.Tx) (err error) {
				got, err = service.NotificationWarnings(tx, acme.cfg, "desk", intents.WriteCount{}, writes)
				return err
			})
			if !slices.EqualFunc(got, tc.want, func(a, b *adminv1.NotificationWarning) bool { return proto.Equal(a, b) }) {
				t.Errorf("got %v\nwant %v", got, tc.want)
			}
		})
	}
}

// An agent that first ran with a fast clock must not take the records of the next hour for old ones.
func TestNewRecordNotifiesAfterTheClockIsSetBack(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, memory.All())
	acme, globex := w.sites[0], w.sites[1]
	w.now += time.Hour.Milliseconds()
	acme.connectLater()
	globex.connectLater()
	w.now -= time.Hour.Milliseconds()
	w.runFor(time.Minute)
	acme.oldTicket(0)
	w.runUntilIdle()
	globex.wantNotifications(6, 6)
}
