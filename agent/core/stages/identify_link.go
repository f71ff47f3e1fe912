package stages

import (
	"fmt"
	"strings"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// link links the record to p.ID, and publishes that. See [plan.Planner.Link] for generation.
func link(p *IdentifyInput, generation uint64) NewLink {
	p.Link(p.Rec.Key, generation)
	p.Do(plan.PublishPlainLink)
	return NewLink{Linked: true}
}

// relink links the record to one that the pact already has. Every field then goes through initial sync. If that has another local record,
// this one is marked as unlinked instead.
func relink(p *IdentifyInput, exempt bool) NewLink {
	if hasLocalRecord(p) { // an operator has linked it; the register no longer shows the unlink of this one
		p.Journal(p.ID, journal.Line{Kind: journal.Unlinked, Note: "unlinked from " + string(p.Rec.Key)})
		p.Do(plan.Exclude)
		return NewLink{}
	}
	generation := p.Self.Generation
	if r := p.LinkRegister(p.ID); p.Rec.CreatedBy.Self && r.IsZero() && !isAdopting(p) {
		generation = 0 // the store was lost before it published the link: see plan.InitialScalar
	}
	link(p, generation)
	p.EditShadow().Exempt = exempt
	return NewLink{Linked: true}
}

// hasLocalRecord reports whether p.ID is linked to a local record that is not known to be deleted or missing.
func hasLocalRecord(p *IdentifyInput) bool {
	sh, code := p.Record(p.ID).Shadow, p.HoldCode(p.ID)
	return sh != nil && !sh.State().IsDetached() && code != model.CodeNotFound && code != model.CodeMaybeMoved
}

// linkByKey links the record to p.ID, which has the same natural key. If that is linked to another existing record, it opens a hold instead.
func linkByKey(p *IdentifyInput) NewLink {
	switch r := p.Record(p.ID); {
	case r.Write != nil && (r.Write.AwaitsDriver() || r.Write.Kind == connectors.WriteCreate):
		p.Do(plan.IndexUnlinked{})
		p.WaitBriefly("a write may be creating a second record with its natural key")
		return NewLink{}
	case r.Shadow == nil && p.Pact.PrimaryKey:
		return linkRow(p)
	case hasLocalRecord(p):
		p.Do(plan.IndexUnlinked{})
		p.Enqueue(model.KeyItem(r.Shadow.Key))
		holdDuplicateKey(p, r.Shadow, describeDuplicate(p, r.Shadow))
		return NewLink{}
	default:
		return replace(p, r.Shadow)
	}
}

// replace links the record to p.ID, which has no existing local record. old is the shadow of the previous one, or nil.
func replace(p *IdentifyInput, old *shadow.Record) NewLink {
	life := p.Life(p.ID)
	falseDelete := old != nil && p.IsOwnAuthor(life.Op.Author) // a move whose old key was read first, and treated as a delete
	revived := plan.IsValidDelete(&life) && (falseDelete || plan.CreatedAfter(p.Env, p.Context, &life))
	out := NewLink{Linked: true, Due: PlainLinkDue, Revived: revived}
	switch {
	case old == nil && !revived:
		return relink(p, false)
	case old == nil:
		p.Link(p.Rec.Key, p.Self.Generation)
	default:
		if p.Shadow = old; entries.MoveCollections(p.Entries) { // continue with the next batch
			p.Do(plan.IndexUnlinked{})
			return NewLink{}
		}
		moved := old.Created != 0 && !plan.IsReplacedRecord(p.Context) && !plan.IsOlderThanShadow(p.Context)
		out.Inherited, out.Recreated = true, !moved
		p.Do(plan.InheritLink{Recreated: out.Recreated})
	}
	return out
}

// linkRow links a row to p.ID, which owns its primary key and has no local row. A row that differs is held instead, until an operator or the
// policy for existing rows chooses a side.
func linkRow(p *IdentifyInput) NewLink {
	h := p.LocalHold(p.LocalID(), model.CodeKeyCollision, "")
	h.Version = p.DesiredID(p.KeyOf(p.ID, crdt.FieldLifecycle))
	var differing []crdt.Field
	var choice model.Choice
	plan.ExpandSets(p.Fields)
	p.Unlinked(func() {
		if differing = plan.Differing(p.Fields, h.Version.Author.Site); len(differing) > 0 {
			choice = chooseSide(p, &h, differing)
		}
	})
	switch d := p.Local.Disputed; {
	case len(differing) > 0 && choice == "":
		holdCollision(p, h, differing)
		return NewLink{}
	case deferRow(p):
		return NewLink{}
	case d != nil: // their equal foreign keys may mean different rows
		p.AwaitDependency(p.LocalHold(h.Record, model.CodeRefWaiting, "not linked yet: field "+string(d.Field)+" refers to "), d)
		p.Do(plan.IndexUnlinked{})
		return NewLink{}
	}
	p.DropApproval(h.Record, "")
	p.Link(p.Rec.Key, p.Self.Generation)
	plan.ExpandSets(p.Fields)
	plan.TakeSide(p.Fields, differing, choice == model.ChooseMine)
	p.Do(plan.PublishPlainLink)
	return NewLink{Linked: true}
}

// chooseSide returns whose values a differing row gets, or "" if an operator must decide. h is its hold.
func chooseSide(p *IdentifyInput, h *model.Hold, differing []crdt.Field) model.Choice {
	switch d, policy := p.Record(h.Record).Holds.Approval(""), p.Local.Policy; {
	case d.Approves(h):
		return d.Choice
	case !p.Local.Existing, policy == "", policy == model.InitialSyncHold: // rows that were inserted at two sites are no copies of each other
		return ""
	case policy == model.InitialSyncLocal, policy == model.InitialSyncNewest && plan.IsLocalNewer(p.Fields, differing):
		return model.ChooseMine
	}
	return model.ChooseTheirs
}

func holdCollision(p *IdentifyInput, h model.Hold, differing []crdt.Field) {
	names := lists.Strings(differing[:min(len(differing), maxNamedFields)])
	if more := len(differing) - len(names); more > 0 {
		names = append(names, fmt.Sprintf("%d more", more))
	}
	other := string(h.Version.Author.Site)
	if h.Version.Author.Site == p.Config.Site {
		other = "another of your systems"
	}
	h.Message = fmt.Sprintf("%s has another %s with this primary key, which differs in: %s; nothing was overwritten. If they are the same row, "+
		"choose between the values of %s and theirs; otherwise give one of them another key",
		other, p.Pact.Record, strings.Join(names, ", "), p.System)
	if life := p.Life(p.ID); plan.CameFrom(p.Env, p.System, &life.Op) {
		h.Message = fmt.Sprintf("this id was used twice: the database lost one %s in a failover, restore or TRUNCATE, and gave its id to another. "+
			"Nothing was overwritten. To keep both, change the id of the new %[1]s in that database, and the lost %[1]s comes back. They differ in: %[2]s",
			p.Pact.Record, strings.Join(names, ", "))
	}
	p.Do(plan.IndexUnlinked{})
	if refused, _ := p.Hold(p.ID, ""); refused.IsRefusedCreate() { // this row was the reason
		p.CloseHold(p.ID, "")
	}
	p.Do(plan.EndBackoff{Item: model.RecordItem(p.ID)})
	lifecycle.AwaitUnlinkedRow(p.Planner)
	p.OpenHold(h)
}

// deferRow reports whether an unlinked row waits for the target of a foreign key.
func deferRow(p *IdentifyInput) bool {
	if !awaitNewTarget(p.Planner, p.LocalID(), p.Local.NewTarget) {
		return false
	}
	if p.Local.NewTarget.ListingMillis != 0 && p.Pact.PrimaryKey {
		rememberExisting(p)
	}
	p.Do(plan.IndexUnlinked{})
	return true
}

// describeDuplicate explains why p.Rec cannot take the shared record of sh. The local record of sh
// may not show the same natural key, if the change to it is held.
func describeDuplicate(p *IdentifyInput, sh *shadow.Record) string {
	const consequence = "; this record is not shared until one of the keys is changed"
	other := "local record " + lifecycle.NameOf(sh)
	for _, f := range p.Pact.Key {
		h, held := p.Hold(sh.ID, f)
		if held {
			return other + " has the same natural key in the sync, but shows another here, because its field " + string(f) +
				" is waiting because of " + h.Code + consequence
		}
	}
	return other + " has the same natural key" + consequence
}

// maxNamedFields limits the fields that the message of a collision names.
const maxNamedFields = 10
