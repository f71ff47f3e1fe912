package stages_test

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

func TestRestriction(t *testing.T) {
	const notShared = "hold record.restricted outgoing quiet"
	record := func(settings, title string) func(*facts) {
		return together(ticket("", ""), mapped("fields: {title: title}\n"+settings), unshared, edited("title", text(title)))
	}
	sharedAs := func(title string) string { return "link; emit title=" + title + "; emit ticket live" }
	const matchAll, optIn = `match: "true"`, "share_restricted: true"
	const optInForOne = optIn + "\nmatch: \"!it['$restricted'] || it.title == 'for globex'\""
	for _, settings := range []string{"", matchAll, optIn, optInForOne} {
		scenarios{{"a public record with " + settings, given{record(settings, "public")}, sharedAs("public")}}.runInDetail(t)
	}
	inactive := func(s *facts) { s.Rec.Restricted, s.Rec.Inactive = true, true }
	scenarios{
		{"a restricted record", given{record("", "private"), restricted}, notShared},
		{"a match does not share it", given{record(matchAll, "private"), restricted}, notShared},
		{"the binding opts in", given{record(optIn, "private"), restricted}, sharedAs("private")},
		{"it opts in for this record", given{record(optInForOne, "for globex"), restricted}, sharedAs("for globex")},
		{"it opts in for another", given{record(optInForOne, "private"), restricted}, ""},

		{"an inactive record is not shared", given{helpDesk, unshared, inactive}, notShared},
		{"a linked one keeps syncing", given{helpDesk, inactive, added(comment("sold out"))}, "emit entry=sold out; emit ticket.comments live"},

		{"a deletion stays local", given{
			edited("title", text("secret")), after(shadow.OnRestricted), heldEdit("", model.CodeRestricted), func(s *facts) { s.Rec.Deleted, s.Deletion.Sends = true, true },
		}, "stop sharing; close"},
		{"a redaction is reported", given{
			helpDesk, restricted, changed(user, 0, "description", text("▇▇▇▇")),
		}, "stop sharing; hold record.restricted outgoing; hold ~held/acme/desk " + model.CodeEntryKeptElsewhere},
	}.runInDetail(t)
}

func TestReplacedOrRestoredRecord(t *testing.T) {
	described := together(ticket("description: {type: text}", "description: description"), written(60, "description", text("smoke")), changed(user, 0, "title", scanner))
	shortHistory := func(s *facts) { s.Rec.History = s.Rec.History[1:] }
	// Systems return the history of the selected fields only.
	unselected := together(shortHistory, func(s *facts) { delete(s.Rec.Fields, "description") })
	scenarios{
		{"another tenant's record is neither sent nor written", given{
			helpDesk, edited("description", text("secret")), received("title", scanner), func(s *facts) { s.Rec.Created, s.Rec.Updated = now, now },
		}, "hold record.replaced"},
		{"the system's clock went back", given{helpDesk, changed(user, -300, "title", text("v1")), synced("title", text("v1")), alreadyRead, changed(user, 0, "title", text("v2"))}, "emit title=v2"},

		{"the history has lost an entry", given{described, shortHistory}, "hold " + model.BrakeRestored.Code() + "; wait"},
		{"its field is no longer mapped", given{described, unselected, mapped("fields: {title: title}")}, "emit title=scanner"},
		{"another one is mapped instead", given{described, unselected, edited("status", value.Null()), mapped("fields: {title: title, description: status}")}, "emit title=scanner; update status=smoke"},
		{"its direction has changed", given{described, mapped("fields: {title: title, description: {field: description, direction: receive}}")}, "emit title=scanner"},
	}.run(t, sync)
}

func TestRestoredRowIsNoChangeAfterItsDelete(t *testing.T) {
	row := together(deletedElsewhere, func(s *facts) { s.Sys.OnDelete.Delete, s.Sys.Capabilities.Table, s.Rec.Updated = true, true, ago(1) })
	rejected := together(held(model.Hold{Code: model.BrakeRestored.Code()}), func(s *facts) {
		s.record(s.ID).Holds = s.record(s.ID).Holds.WithDecision(model.Decision{Kind: model.Skipped, Code: model.BrakeRestored.Code()})
	})
	scenarios{
		{"without a restore", given{row}, "hold record.deleted_elsewhere"},
		{"deleted during the restore", given{row, func(s *facts) { s.State = &agentv1.SystemState{Restore: new(agentv1.RestoreCheck)} }}, "delete"},
		{"the restore is rejected", given{row, after(shadow.OnLocalDelete), rejected}, "close; delete"},
	}.run(t, sync)
}

func TestHeldDelete(t *testing.T) {
	deletes := func(s *facts) { s.Sys.OnDelete.Delete = true }
	byHand := together(held(model.Hold{Code: model.CodeDeletedElsewhere}), func(s *facts) { s.Rec.Deleted, s.Deletion.Sends = true, true })
	restored := given{deletedElsewhere, deletes, after(shadow.OnLocalDelete), edited("title", scanner), func(s *facts) {
		s.Pact.Key, s.Rec.Created = []crdt.Field{"title"}, ago(3600)
	}}
	scenarios{
		{"a user deletes the record too", given{deletedElsewhere, byHand}, "close"},
		{"an edit that the delete had not seen", given{deletedElsewhere, deletes, edited("title", scanner)}, "emit title=scanner; hold record.deleted_elsewhere"},
		{"a user deletes the edited record", given{deletedElsewhere, deletes, synced("title", scanner), byHand}, "close"},
		{"only the site that deleted a record can restore it", restored, "emit title=scanner; hold record.deleted_elsewhere"},
	}.run(t, sync)
	if h := firstAction[plan.OpenHold](t, syncedRecord(restored), sync); !strings.Contains(h.Message, "restored") {
		t.Errorf("the hold of a restored record says %q", h.Message)
	}
}

func TestDeleteListsObservedVersions(t *testing.T) {
	p := syncedRecord(given{func(s *facts) { s.Rec.Deleted, s.Deletion.Sends = true, true }})
	want := p.Shadow.Fields.Get("title").Version.Origin
	life, err := crdt.LifecycleOf(firstAction[plan.Emit](t, p, sync).Value)
	if err != nil || !life.Deleted || life.Seen["title"].Origin != want {
		t.Errorf("lifecycle = %+v (%v), want a delete that saw the title with origin %s", life, err, want)
	}
}

func TestRestoredRowLosesItsLinkSoThatItIsInsertedAgain(t *testing.T) {
	p := syncedRecord(given{func(s *facts) { s.Rec.Deleted, s.Sys.RestoresDeletes = true, true }})
	if unlink := firstAction[plan.Unlink](t, p, sync); unlink.Record != p.ID {
		t.Errorf("unlinked %v, want %v", unlink.Record, p.ID)
	}
}

// Redmine's 404 has no body.
func TestMissingRecordHasAMessageWithoutTheVendors(t *testing.T) {
	h := firstAction[plan.OpenHold](t, syncedRecord(given{func(s *facts) { s.Rec = &connectors.Record{Key: "1"} }}), func(p *facts) {
		stages.ReadFailed(p.call(), &event.ReadFailed{Key: "1", Fault: model.Fault{Class: connectors.ClassNotFound}})
	})
	if h.Code != "record.not_found" || h.Message == "" {
		t.Errorf("the hold is %q with the message %q", h.Code, h.Message)
	}
}

func TestPrimaryKeysAreComparedExactly(t *testing.T) {
	p, seen := syncedRecord(given{func(s *facts) { s.Pact.PrimaryKey = true }}), map[crdt.RecordID]bool{}
	for _, key := range []string{"a", "A", "a ", " a", ""} {
		seen[p.NaturalID(p.Pact, []value.Value{text(key)})] = true
	}
	if len(seen) != 5 {
		t.Errorf("%d different IDs, want 5", len(seen))
	}
}
