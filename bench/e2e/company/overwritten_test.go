//go:build servers

package company_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestRevertedValueIsListedAndRestoredAtItsSiteOnly(t *testing.T) {
	all := startSites(t, site{binding: "on_automation: revert"}, site{})
	acme, globex := all[0], all[1]
	share(t, "Printer", all...)
	hasTitle := func(c *rig.Company, want string) bool {
		rec, _ := c.System.Get("1")
		return rec.Fields["title"].AsText() == want
	}
	list := func(c *rig.Company) []*adminv1.Conflict {
		found, err := c.Admin().Conflicts(t.Context(), &adminv1.ListConflictsRequest{})
		if err != nil {
			t.Fatal(err)
		}
		return found
	}
	if err := acme.System.Edit("automation", "1", map[string]value.Value{"title": value.Text("VIP: Printer")}, time.Time{}); err != nil {
		t.Fatal(err)
	}
	rig.Until(t, "the revert", func() bool { return hasTitle(acme, "Printer") })
	waitIdle(all...)
	found := list(acme)
	if len(found) != 1 || found[0].Overwritten != "overwritten.automation" || found[0].Loser.Value.GetText() != "VIP: Printer" || len(list(globex)) > 0 {
		t.Fatalf("acme lists %v, globex %v", found, list(globex))
	}
	c := found[0]
	if _, err := acme.Admin().ResolveInboxItem(t.Context(), &adminv1.ResolveInboxItemRequest{Id: c.Item, Action: admin.Restore, Records: []string{c.Record}, Revision: c.Current.Op}); err != nil {
		t.Fatal(err)
	}
	rig.Until(t, "the restore", func() bool { return hasTitle(acme, "VIP: Printer") && hasTitle(globex, "VIP: Printer") })
	if left := list(acme); len(left) > 0 {
		t.Errorf("still listed: %v", left)
	}
}
