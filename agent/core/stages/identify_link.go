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

// This file has the part of [Identify] that links a local record to a shared record that the pact already has. relink
// restores a link that the agent has lost. linkByKey links by a natural key, as when both sides have a contact with the same
// e-mail address.

// link links the record to the shared record id, and publishes the link. generation is the agent's generation, or 0 if the fields
// must be recovered as after a lost store.
func link(p *IdentifyInput, id crdt.RecordID, generation uint64) NewLink {
	p.Link(id, p.Rec.Key, generation)
	p.Do(plan.PublishPlainLink)
	return NewLink{ID: id}
}

// relink links the record to the shared record id, which the pact already has. Every field then goes through initial sync. If
// exempt is true, the record syncs without matching the binding. If id is linked to another local record, relink marks this record
// as unlinked instead.
func relink(p *IdentifyInput, id crdt.RecordID, exempt bool) NewLink {
	if hasLocalRecord(p, id) {
		// An operator has linked the other local record. That link has replaced this record's unlink in the link register.
		p.Journal(id, journal.Line{Kind: journal.Unlinked, Note: "unlinked from " + string(p.Rec.Key)})
		p.Do(plan.Exclude{Record: id})
		return NewLink{}
	}
	generation := p.Self.Generation
	if r := p.LinkRegister(id); p.Rec.CreatedBy.Self && r.IsZero() && !isAdopting(p) {
		// The agent has created the record, and lost its store before it published the link; see plan.InitialScalar.
		generation = 0
	}
	out := link(p, id, generation)
	p.EditShadow().Exempt = exempt
	return out
}

// hasLocalRecord reports whether the shared record id is linked to a local record that is not known to be deleted or missing.
func hasLocalRecord(p *IdentifyInput, id crdt.RecordID) bool {
	sh, code := p.Record(id).Shadow, p.HoldCode(id)
	return sh != nil && !sh.State().IsDetached() && code != model.CodeNotFound && code != model.CodeMaybeMoved
}

// linkByKey links the record to the shared record p.ID, which has the same natural key. If p.ID is linked to another local record
// that still exists, the two local records are duplicates, and linkByKey holds this record instead.
func linkByKey(p *IdentifyInput) NewLink {
	switch r := p.Record(p.ID); {
	case r.Write != nil && (r.Write.AwaitsDriver() || r.Write.Kind == connectors.WriteCreate):
		p.Do(plan.IndexUnlinked{})
		p.WaitBriefly("a write may be creating a second record with its natural key")
		return NewLink{}
	case r.Shadow == nil && p.Pact.PrimaryKey:
		return linkRow(p)
	case hasLocalRecord(p, p.ID):
		p.Do(plan.IndexUnlinked{})
		// The linked record is read again, because it may have been deleted or may have another natural key by now.
		p.Enqueue(model.KeyItem(r.Shadow.Key))
		holdDuplicateKey(p, r.Shadow, describeDuplicate(p, r.Shadow))
		return NewLink{}
	default:
		return replace(p, r.Shadow)
	}
}

// replace links the record to p.ID, whose local record is gone or never existed. old is the shadow of the local record that is
// gone, or nil. The record inherits that shadow. If p.ID was deleted, a record that was created after the delete revives it.
func replace(p *IdentifyInput, old *shadow.Record) NewLink {
	life := p.Life(p.ID)
	// If a record moves to a new key and the agent reads the old key first, the agent mistakes the move for a delete.
	falseDelete := old != nil && p.IsOwnAuthor(life.Op.Author)
	revived := plan.IsValidDelete(&life) && (falseDelete || plan.CreatedAfter(p.Env, p.Context, &life))
	out := NewLink{ID: p.ID, Due: PlainLinkDue, Revived: revived}
	switch {
	case old == nil && !revived:
		return relink(p, p.ID, false)
	case old == nil:
		p.Link(p.ID, p.Rec.Key, p.Self.Generation)
	default:
		// For the rest of this stage, the rules compare the record with the shadow that it is about to inherit.
		if p.Shadow = old; entries.MoveCollections(p.Entries) {
			// Only one batch of the entry links has moved. Another read is queued, and continues with the next batch.
			p.Do(plan.IndexUnlinked{})
			return NewLink{}
		}
		// It is the same record under a new key only if it has the old record's time of creation, and is not older than its
		// shadow.
		moved := old.Created != 0 && !plan.IsReplacedRecord(p.Context) && !plan.IsOlderThanShadow(p.Context)
		out.Inherited, out.Recreated = true, !moved
		p.Do(plan.InheritLink{Recreated: out.Recreated})
	}
	return out
}

// linkRow links a row to the shared record p.ID, which has the same primary key and no local row yet. If the values of the two
// differ, they may be unrelated rows. The row is then held until an operator or the policy for existing rows chooses a side.
func linkRow(p *IdentifyInput) NewLink {
	h := p.LocalHold(p.LocalID(), model.CodeKeyCollision, "")
	// An operator's choice applies to this version of the lifecycle register. Its author is the site that the shared record came
	// from.
	h.Version = p.DesiredID(p.KeyOf(p.ID, crdt.FieldLifecycle))
	var differing []crdt.Field
	var choice model.Choice
	p.View = plan.ExpandSets(p.Fields)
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
	case d != nil:
		// The target of a foreign key is not linked yet, so equal values in the two databases may name different rows.
		p.AwaitDependency(p.LocalHold(h.Record, model.CodeRefWaiting, "not linked yet: field "+string(d.Field)+" refers to "), d)
		p.Do(plan.IndexUnlinked{})
		return NewLink{}
	}
	p.DropApproval(h.Record, "")
	p.Link(p.ID, p.Rec.Key, p.Self.Generation)
	p.View = plan.ExpandSets(p.Fields)
	plan.TakeSide(p.Fields, differing, choice == model.ChooseMine)
	p.Do(plan.PublishPlainLink)
	return NewLink{ID: p.ID}
}

// chooseSide returns whose values a differing row gets, or "" if an operator must decide. h is the hold that the row would get.
func chooseSide(p *IdentifyInput, h *model.Hold, differing []crdt.Field) model.Choice {
	switch d, policy := p.Record(h.Record).Holds.Approval(""), p.Local.Policy; {
	case d.Approves(h):
		return d.Choice
	case !p.Local.Existing, policy == "", policy == model.InitialSyncHold:
		// The policy applies only to rows that are older than the sync. Two newer rows with one key were inserted independently.
		return ""
	case policy == model.InitialSyncLocal, policy == model.InitialSyncNewest && plan.IsLocalNewer(p.Fields, differing):
		return model.ChooseMine
	}
	return model.ChooseTheirs
}

// holdCollision opens the hold h for a row that differs from the shared record with its primary key. The message names the
// differing fields.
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
		h.Reused = true
		h.Message = fmt.Sprintf("this id was used twice: the database lost one %s in a failover, restore or TRUNCATE, and gave its id to another. "+
			"Nothing was overwritten. If you keep both, the new %[1]s gets another id, and the lost %[1]s comes back. They differ in: %[2]s",
			p.Pact.Record, strings.Join(names, ", "))
	}
	p.Do(plan.IndexUnlinked{})
	if refused, _ := p.Hold(p.ID, ""); refused.IsRefusedCreate() {
		// The system has refused to create the shared record because this row has its key. The new hold says so instead.
		p.CloseHold(p.ID, "")
	}
	// If the create of the shared record is waiting after a failure, it is looked at again now.
	p.Do(plan.EndBackoff{Item: model.RecordItem(p.ID)})
	lifecycle.AwaitUnlinkedRow(p.Planner)
	p.OpenHold(h)
}

// deferRow makes an unlinked row wait if the target of one of its foreign keys is held or unread. It reports whether the row
// waits.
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

// describeDuplicate returns the message for a record whose natural key belongs to the linked record of sh. That linked record may
// show another key in its system, if a change of its key field is held. The message then says so.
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
