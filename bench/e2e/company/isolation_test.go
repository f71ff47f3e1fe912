package company_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/quota"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
)

// These tests check that one disk, site or clock does not stop the rest.

func awaitTitle(t *testing.T, title string, companies ...*rig.Company) {
	t.Helper()
	for _, c := range companies {
		hubtest.Eventually(t, "the title "+title, func() bool { return c.Titles()[title] == 1 })
	}
}

func TestAgentsLeaveALeaderWhoseDiskIsFull(t *testing.T) {
	t.Parallel()
	var full atomic.Pointer[string]
	c := hubtest.StartStable(t, 3, []*pact.Pact{rig.DefaultCompany().LoadPact(t)}, func(cfg *hub.Config) {
		cfg.Sizes.Reserve = 100 << 20
		cfg.Space = func(string) (free, total int64, err error) {
			if dir := full.Load(); dir != nil && *dir == filepath.Base(cfg.Dir) {
				return 40 << 20, 1 << 30, nil
			}
			return 900 << 20, 1 << 30, nil
		}
	})
	leader := c.Leader()
	acme, globex := rig.StartCompany(t, c, "acme", leader.Address()), rig.StartCompany(t, c, "globex", leader.Address())
	acme.CreateTicket("before")
	awaitTitle(t, "before", globex)

	full.Store(new(filepath.Base(leader.Dir)))
	hubtest.Eventually(t, "another leader", func() bool { return !leader.Hub().Status().Leading })
	acme.Retitle("before", "after") // globex has nothing to publish, so only a closed connection moves it
	awaitTitle(t, "after", globex)
}

func TestASiteCannotFillASmallVolume(t *testing.T) {
	t.Parallel()
	options := rig.DefaultCompany()
	options.Pact = strings.Replace(options.Pact, "max: 255", "max: 60000", 1)
	c := hubtest.Start(t, 1, []*pact.Pact{options.LoadPact(t)}, func(cfg *hub.Config) {
		cfg.Sizes.Reserve = 100 << 20
		cfg.Space = func(string) (free, total int64, err error) { return 150 << 20, 1 << 30, nil }
	})
	acme, globex := options.Start(t, c, "acme", c.Addresses()...), options.Start(t, c, "globex", c.Addresses()...)
	for i := range 500 { // 25 MB
		globex.CreateTicket(fmt.Sprint(i, strings.Repeat("x", 50_000)))
	}
	hubtest.Eventually(t, "the limit of the site", func() bool { return strings.Contains(globex.Status().String(), quota.CodeSite) })
	acme.CreateTicket("still syncs")
	awaitTitle(t, "still syncs", globex)
}

func TestEditsFollowAClockThatWasAhead(t *testing.T) {
	t.Parallel()
	var ahead atomic.Int64
	now := func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	options := rig.DefaultCompany()
	c := hubtest.Start(t, 1, []*pact.Pact{options.LoadPact(t)}, func(cfg *hub.Config) { cfg.Now = now })
	globex := options.Start(t, c, "globex", c.Addresses()...)
	options.System.Now, options.Configure = now, func(cfg *agent.Config) { cfg.Now = now }
	acme := options.Start(t, c, "acme", c.Addresses()...)
	acme.CreateTicket("first")
	awaitTitle(t, "first", globex)

	ahead.Store(int64(400 * 24 * time.Hour))
	acme.Retitle("first", "ahead")
	awaitTitle(t, "ahead", globex)
	ahead.Store(0)
	title := "ahead"
	for i, editor := range []*rig.Company{globex, acme, globex} {
		next := fmt.Sprint("edit ", i)
		editor.Retitle(title, next)
		title = next
		awaitTitle(t, title, acme, globex)
	}
}
