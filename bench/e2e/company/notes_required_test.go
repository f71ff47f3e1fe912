//go:build servers

package company_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/crdt/value"
)

func TestEmptyRequiredFieldGetsANote(t *testing.T) {
	all := startSites(t, site{binding: "notes: {edits: true}"}, site{})
	acme, globex := all[0], all[1]
	acme.System.Create("ana", map[string]value.Value{"status": value.Text("open")}, time.Time{})
	awaitNote(t, acme, rig.Text(wording.Required("title", wording.Company("globex"), false)))
	waitIdle(all...)
	if keys := globex.System.Keys(); len(keys) > 0 {
		t.Errorf("globex has the tickets %v, want none", keys)
	}
	edit(t, acme, "1", "title", "Printer")
	waitForTitle(t, globex, "Printer", 1)
	waitIdle(all...)

	if err := acme.System.Edit("ana", "1", map[string]value.Value{"title": value.Null()}, time.Time{}); err != nil {
		t.Fatal(err)
	}
	awaitNote(t, acme, rig.Text(wording.Required("title", wording.Company("globex"), true)))
}
