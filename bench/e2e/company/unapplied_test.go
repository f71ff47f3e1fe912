//go:build servers

package company_test

import (
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

const editNotes = "notes: {edits: true}"

func rejectUpdates() memory.Config {
	return memory.Config{Faults: []memory.Fault{{Kind: memory.FailBefore, Class: connectors.ClassInvalid, Calls: []memory.Call{memory.CallUpdate}}}}
}

func awaitHoldCount(t *testing.T, c *rig.Company, want int) {
	t.Helper()
	rig.Until(t, "the number of holds is as expected", func() bool { return int(c.Status().Holds) == want })
}

// rejected is the note about a title from Acme that the system has rejected.
func rejected(title string) string {
	return rig.Text(wording.NotApplied("title", title, wording.Company("acme"), wording.Rejected, rig.Any))
}

// refused is the note about a change that Globex has refused.
func refused(c wording.Change) string { return rig.Text(wording.Refused(c, wording.Company("globex"))) }

func TestRejectedChangeGetsOneNoteWhereItIsHeld(t *testing.T) {
	all := startSites(t, site{binding: editNotes}, site{binding: editNotes, system: rejectUpdates()})
	acme, globex := all[0], all[1]
	share(t, "Printer", all...)
	edit(t, acme, "1", "title", "Scanner")
	note := awaitNote(t, globex, rejected("Scanner"))
	holds, err := globex.Admin().Holds(t.Context(), nil)
	if err != nil || len(holds) != 1 || !note.Internal || !strings.Contains(note.Body, holds[0].Message) {
		t.Fatalf("want an internal note with the message of %+v (%v), got %+v", holds, err, note)
	}

	retryHolds(t, globex)
	awaitHoldCount(t, globex, 1)
	requireComments(t, all, 0, 1) // globex's first summary is not due yet
	globex.Stop()
	globex.LoseDisk()
	globex.Run()
	awaitHoldCount(t, globex, 1)
	requireComments(t, all, 0, 1)

	edit(t, acme, "1", "title", "Plotter")
	awaitNote(t, globex, rejected("Plotter"))
	edit(t, globex, "1", "title", "Plotter") // as the note advises
	awaitHoldCount(t, globex, 0)
	requireComments(t, all, 0, 2)
	requireNoHolds(t, all...)
}

func TestValueLeftOutOfACreateGetsANote(t *testing.T) {
	all := startSites(t, site{}, site{binding: editNotes, status: "{field: status, map: {open: open}, unmapped: hold}"})
	all[0].System.Create("ana", map[string]value.Value{"title": value.Text("Printer"), "status": value.Text("parked")}, time.Time{})
	awaitNote(t, all[1], rig.Text(wording.NotApplied("status", "parked", wording.Company("acme"), wording.NoMatch, "")))
	requireComments(t, all, 0, 1)
}

func TestRejectedChangeGetsNoPublicNote(t *testing.T) {
	system := withoutInternalComments()
	system.Faults = rejectUpdates().Faults
	all := startSites(t, site{system: withoutInternalComments()}, site{binding: editNotes, system: system})
	share(t, "Printer", all...)
	edit(t, all[0], "1", "title", "Scanner")
	awaitHoldCount(t, all[1], 1)
	requireComments(t, all, 0, 0)
}

func TestEditorGetsOneNoteWhenAPartnerRefusesAnEdit(t *testing.T) {
	all := startSites(t, site{binding: editNotes}, site{attestations: fastAttestations, system: rejectUpdates()}, site{binding: editNotes})
	acme, globex := all[0], all[1]
	share(t, "Printer", all...)
	edit(t, acme, "1", "title", "Scanner")
	note := awaitNote(t, acme, refused(anasEdit("title", "Scanner")))
	if !note.Internal {
		t.Error("the note is public")
	}
	retryHolds(t, globex)
	awaitHoldCount(t, globex, 1)
	requireComments(t, all, 1, 0, 0)

	edit(t, acme, "1", "title", "Plotter")
	awaitNote(t, acme, refused(anasEdit("title", "Plotter")))
	for _, c := range all[:2] {
		c.Stop()
		c.LoseDisk()
		c.Run()
	}
	requireComments(t, all, 2, 0, 0)
}

func TestAuthorIsToldThatATicketWasRefused(t *testing.T) {
	refusing := memory.Config{Faults: []memory.Fault{{Kind: memory.FailBefore, Class: connectors.ClassInvalid, Calls: []memory.Call{memory.CallCreate}}}}
	all := startSites(t, site{binding: editNotes}, site{attestations: fastAttestations, system: refusing})
	all[0].CreateTicket("Printer")
	awaitNote(t, all[0], refused(wording.Change{}))
}
