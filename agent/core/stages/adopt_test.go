package stages_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

func unlinkNote(system string, offset time.Duration) func(*facts) {
	return func(s *facts) {
		mark := notemark.UnlinkedAt(system, nowMillis+offset.Milliseconds())
		s.Rec.Children[connectors.Comments] = []connectors.Entry{{Key: "n", Body: mark.Hide("Unlinked."), Author: connectors.Actor{Self: true}}}
		s.Rec = plan.SeparateNotes(s.Rec, nil)
	}
}

func TestAdopt(t *testing.T) {
	former := func(f shadow.Former) func(*facts) {
		return func(s *facts) {
			f.Record, f.EndedMillis = s.ID, nowMillis-time.Hour.Milliseconds()
			s.Local.Adoption = f
		}
	}
	wrote := func(ago time.Duration, commands ...string) func(*facts) {
		return func(s *facts) {
			for _, body := range commands {
				s.Rec.Children[connectors.Comments] = append(s.Rec.Comments(), connectors.Entry{
					Key: body, Body: body, Internal: true, At: time.UnixMilli(nowMillis).Add(-ago),
				})
			}
			s.Rec = plan.SeparateNotes(s.Rec, nil)
		}
	}
	original, lost := former(shadow.Former{State: shadow.FormerSynced}), former(shadow.Former{State: shadow.FormerLost})
	copied := former(shadow.Former{State: shadow.FormerSynced, Copy: true, Exempt: true})
	follower := former(shadow.Former{State: shadow.FormerSynced, Copy: true, Follows: "globex/jira"})
	manual, unmatched := func(s *facts) { s.Sys.Manual = true }, edited("title", value.Text("other"))
	claimed := func(s *facts) { s.Origin.Customer = "initech" }
	formerPartners := func(s *facts) { s.Origin.FormerOwner = "initech" }
	old := func(s *facts) { s.Rec.Updated, s.Sys.BackfillBefore = time.UnixMilli(1), time.UnixMilli(2) }
	const adopted, waits = shared + "; adopt", "await adoption"
	scenarios{
		{"an original needs no second request", given{unshared, manual, original}, adopted},
		{"nor a backfill", given{unshared, original, old}, adopted},
		{"nor a decision", given{unshared, original, func(s *facts) { s.Local.Existing, s.Sys.OnExisting = true, model.ChooseAsk }}, adopted},
		{"it no longer matches", given{unshared, original, unmatched}, waits},
		{"it is restricted", given{unshared, original, edited("title", value.Text("secret"))}, "hold " + model.CodeRestricted + "; " + waits},
		{"another customer has it now", given{unshared, original, claimed}, "hold " + model.CodeOtherPact + "; " + waits},
		{"it came from a former partner", given{unshared, formerPartners}, "hold " + model.CodeOtherPact},
		{"it may have", given{unshared, func(s *facts) { s.Origin.InDoubt = true }}, "hold " + model.CodeOtherPact},
		{"this partner had it too", given{unshared, original, formerPartners}, adopted},
		{"a condition had excluded it", given{unshared, old, former(shadow.Former{State: shadow.FormerExcluded})}, adopted},
		{"one still does", given{unshared, unmatched, former(shadow.Former{State: shadow.FormerExcluded})}, waits},
		{"that is no request", given{unshared, manual, former(shadow.Former{State: shadow.FormerExcluded})}, waits},
		{"there had been one", given{unshared, manual, former(shadow.Former{State: shadow.FormerExcluded, Requested: true})}, adopted},
		{"it had stopped syncing", given{unshared, manual, former(shadow.Former{State: shadow.FormerPaused})}, waits},
		{"a partner shares its ID", given{unlinked, unmatched, former(shadow.Former{State: shadow.FormerPaused})}, waits},
		{"it was unlinked", given{unshared, former(shadow.Former{State: shadow.FormerUnlinked})}, "unlink; " + waits},
		{"staff have unlinked it since", given{unshared, original, wrote(time.Minute, "/unlink")}, "unlink; " + waits},
		{"the earlier sync has seen that command", given{unshared, original, wrote(2*time.Hour, "/unlink")}, adopted},
		{"a restore has lost it", given{unshared, manual, lost, wrote(2*time.Hour, "/escalate", "/unlink")}, "unlink; " + waits},
		{"staff have escalated it again", given{unshared, manual, lost, wrote(time.Minute, "/unlink", "/escalate")}, adopted},
		{"an operator's unlink was lost", given{unshared, manual, lost, unlinkNote("desk", -time.Hour)}, "unlink; " + waits},
		{"it was that of another sync", given{unshared, manual, lost, unlinkNote("other", -time.Hour)}, adopted},
		{"the earlier sync has seen it", given{unshared, original, unlinkNote("desk", -2*time.Hour)}, adopted},
		{"the partner has not joined", given{unshared, original, func(s *facts) { s.Local.Undecided = true }}, "seek; " + waits},

		{"a copy waits for its original", given{unshared, copied}, waits},
		{"it is linked then", given{unlinked, copied, unmatched}, "link; adopt"},
		{"unless another customer has it now", given{unlinked, copied, unmatched, claimed}, waits},
		{"a follower waits too", given{unshared, follower}, waits},
		{"it follows again", given{unlinked, follower, func(s *facts) {
			s.ID = s.DeriveID("follower", s.System, s.Rec.Key, s.ID.String(), crdt.RecordID{})
			s.record(s.ID)
		}}, "link; adopt"},
	}.run(t, sync)
}

func TestCreateAfterAnEarlierSync(t *testing.T) {
	had := func(shared plan.SharedFacts, changes ...func(*facts)) given {
		return append(given{unlinked, func(s *facts) { s.Rec, s.Shared, s.State.HasFormerRows = &connectors.Record{}, shared, true }}, changes...)
	}
	row := plan.SharedFacts{Former: shadow.FormerSynced, Scanned: true, HasKey: true}
	const created, deleted = "create consent=subscribed stock=5 title=printer", "hold " + model.CodeDeletedHere
	scenarios{
		{"the copy may not have been read", had(plan.SharedFacts{Former: shadow.FormerSynced}), "wait"},
		{"it waits", had(plan.SharedFacts{Adoptable: []shadow.Unlinked{{Key: "1"}}}), "wait"},
		{"it was unlinked", had(plan.SharedFacts{Former: shadow.FormerUnlinked, Scanned: true}), ""},
		{"it is gone", had(plan.SharedFacts{Former: shadow.FormerSynced, Scanned: true}), deleted},
		{"a restore has left a copy with its title", had(plan.SharedFacts{LostCopy: "7"}), "hold " + model.CodeLinkUncertain},
		{"an operator has retried that", had(plan.SharedFacts{LostCopy: "7"}, func(s *facts) {
			s.record(s.ID).Holds = s.record(s.ID).Holds.WithDecision(model.Decision{Kind: model.Retried, Code: model.CodeLinkUncertain})
		}), created},
		{"a row is gone", had(row), deleted},
		{"all rows are", had(row, func(s *facts) { s.State.HasFormerRows = false }), created},
		{"the table only receives", had(row, func(s *facts) { s.Sys.KeepsDeletes = true }), created},
	}.run(t, create)
}

func TestEntriesOfAnAdoptedRecord(t *testing.T) {
	ended := time.UnixMilli(nowMillis).Add(-time.Hour)
	adopted := received(crdt.CutoffField(acme.Site, "desk"), value.List(value.Int(0), value.Int(ended.UnixMilli())))
	local := func(at time.Time, self bool) func(*facts) {
		return func(s *facts) {
			s.Rec.Children[connectors.Comments] = []connectors.Entry{{Key: "e1", At: at, Body: "Bob: hello", Author: connectors.Actor{Self: self}}}
		}
	}
	remote := func(at time.Time) func(*facts) {
		return func(s *facts) {
			child := crdt.EntryID(globex.Site, crdt.RecordID{9})
			s.record(child)
			s.Entries.Children[s.ID] = []crdt.RecordID{child}
			s.receive(s.entryKey("comments", child, crdt.FieldLifecycle), crdt.Lifecycle{}.Value())
			s.receive(s.entryKey("comments", child, pact.FieldEntry), value.Map(map[string]value.Value{
				"parent": value.Bytes(s.ID[:]), "at": value.Time(at), "internal": value.Bool(false), "body": value.Text("hello"),
				"author": value.Map(map[string]value.Value{"name": value.Text("Bob")}),
			}))
		}
	}
	outdated := func(s *facts) {
		s.Rec.Comments()[0].Body = "Bob: helo"
		s.Entries.Former.AddCopy(&shadow.EntryLink{Collection: connectors.Comments, Key: "e1", OriginalMillis: ended.UnixMilli(), SharedDigest: "of the typo"})
	}
	// The agent has changed to another account since it added the comment.
	ofOldAccount := func(s *facts) {
		local(ended, false)(s)
		s.Entries.Former.AddCopy(&shadow.EntryLink{Collection: connectors.Comments, Key: "e1"})
	}
	const sent = "emit entry=Bob: hello; emit ticket.comments live"
	scenarios{
		{"a user's comment", given{adopted, local(ended, false)}, sent},
		{"a copy whose original has not arrived", given{adopted, local(ended, true)}, ""},
		{"a later comment of the agent's account", given{adopted, local(ended.Add(time.Minute), true)}, sent},
		{"a copy with another byline", given{adopted, local(ended, true), remote(ended)}, ""},
		{"an old account's copy whose original has not arrived", given{adopted, ofOldAccount}, ""},
		{"an old account's copy", given{adopted, ofOldAccount, remote(ended)}, ""},
		{"its original was edited in between", given{adopted, local(ended, true), outdated, remote(ended)}, "add entry Correction of an earlier comment: hello"},
		{"another comment does not replace it", given{adopted, local(ended, true), outdated, remote(ended.Add(time.Second))}, "add entry hello"},
		{"a later comment with the same words", given{adopted, local(ended, true), remote(ended.Add(time.Minute))}, "add entry hello"},
	}.run(t, sync)
}

func TestFieldsOfAnAdoptedCopy(t *testing.T) {
	adopted := func(s *facts) {
		s.Local.Adoption.Copy, s.Rec.CreatedBy.Self, s.Sys.Capabilities.History = true, true, true
		s.Shadow.Fields.Delete("title")
	}
	scenarios{
		{"an equal value", given{adopted}, ""},
		{"a different one", given{adopted, edited("title", scanner)}, "keep scanner overwritten.initial_sync; update title=printer"},
		{"a default that the original lacks", given{adopted, func(s *facts) { delete(s.received, s.Key("title")) }}, ""},
	}.runInDetail(t)
}
