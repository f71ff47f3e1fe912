package plan

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file has the input of the rules for fields, and the helpers by which they read registers and change the shadow.
//
// A path of transitions is the workflow steps that the agent has taken toward a status. A field's person state says whether its
// local person is the pact's person, or only this site's own. A row's past values are its fields' last values. They show which
// changes a restored database has missed.

// FieldPlanner is the input of the rules for fields: scalars, sets, counters and references.
type FieldPlanner struct {
	*Planner
	*FieldFacts
	Findings

	pass pass
}

// FieldFacts is what the store has about the fields of one record, besides their registers and their shadow.
type FieldFacts struct {
	// Targets has what each reference resolves to. For example, the parent of a subtask is a local key in Jira and a record ID in
	// the pact.
	Targets map[Place]Target
	// Inputs has, for each derived field, the shared values that its expression reads; see model.System.Derived.
	Inputs map[crdt.Field]model.Inputs
	// Restored has the old local values of each field whose restoration is due. It is loaded only for the Write stage.
	Restored map[crdt.Field]shadow.Values
	// Lost lists the open conflicts that an edit of this agent has lost.
	Lost []Conflict
	// Defended has the edits that this agent sends again or merges if they lose, as the field's conflict policy demands.
	Defended map[crdt.Field]*DefendedEdit
	// Loops has the counts of the loop detector, for the fields that keep changing right after the agent has written them.
	Loops map[crdt.Field]*Loop
	// HasSibling is true if another binding of this agent syncs the same local record. A change under the agent's account may then
	// be a write of that binding.
	HasSibling bool
	// Counterparts has the record's shadows in the agent's other systems, by the system's name. It is nil for a row, and in a sync
	// with a partner. The shadows must not be modified.
	Counterparts map[string]*shadow.Record
	// FormerLink is the link that the record had in an earlier sync. It is set only for the read that links the record again.
	FormerLink shadow.Former
	// EntryLinks has the links of the record's comments and files. They show which comments the agent has copied, and so whether an
	// automation that reopens the ticket has reacted to the agent or to a person.
	EntryLinks *shadow.Entries
}

// Findings is what the Confirm stage has learned about a read. The rules for fields need it to tell a user's edit from the other
// causes of a change.
type Findings struct {
	// LastWrite is the agent's write whose outcome this read shows, or nil.
	LastWrite *Intent
	// OwnAccount lists the fields that a person has edited under the agent's account, as with a personal token; see [Attribute].
	OwnAccount []crdt.Field
	// RestoreAccepted is true if the system was restored from a backup, and an operator has decided that the record's older
	// values count as edits.
	RestoreAccepted bool
	// Recreated is true if the record has taken over the link of a deleted record with the same natural key, as when a contact is
	// deleted and entered again. The shadow then describes the deleted record.
	Recreated bool
}

// A pass is one call of an exported rule, such as [Capture] or [Update], which visits the record's fields in turn. The struct has what
// the rule's helpers share during that call. Nothing in it outlasts the call, so the rule returns what a later rule needs.
type pass struct {
	// foreign lists the fields whose local values another sync has written, and which must not be sent; see foreignFields.
	foreign []crdt.Field
	// replaced lists the fields for which a rule of the system has stored another value than the agent wrote; see [Confirm].
	replaced []crdt.Field
	// unsettled has the local values that are neither sent nor accepted yet.
	unsettled Unsettled
	// backdated has the edit time of each change that an automation has made in reaction to the agent's write.
	backdated map[crdt.Field]time.Time
	// outsideMassEdit is true if a table's brake is stopping a mass edit, such as an UPDATE without a WHERE clause, but the edits
	// of this read are not part of it.
	outsideMassEdit bool
	// rowLoop is the loop detector's decision for the whole row. It is "" until the first edit; see stopIfRowLoops.
	rowLoop loopAction
	// suspects lists the fields that count as outdated although their shadows have the pact's version; see [Compare].
	suspects []crdt.Field
	// fromShadow is true if the record was not read, and Rec has values from the shadow; see [UpdateFromShadow].
	fromShadow bool
	// desired is the last result of desiredRegister, which saves decrypting the value again. It is only a cache.
	desired *Register
}

// newPass returns a copy of p for one call of an exported rule.
func newPass(p *FieldPlanner) *FieldPlanner {
	return &FieldPlanner{Planner: p.Planner, FieldFacts: p.FieldFacts, Findings: p.Findings, pass: pass{foreign: foreignFields(p.Context)}}
}

func notifyField(p *FieldPlanner, kind effect.NoticeKind, f crdt.Field) {
	p.Notify(effect.Notice{Kind: kind, Record: p.Shadow.ID, Field: f})
}

// sharedRegisters returns the registers from which the record takes its values. For a follower, the result has the registers of
// that other record.
func sharedRegisters(p *FieldPlanner) *Registers {
	return p.Registers(p.KeyOf(p.Shadow.Shared(), ""))
}

// ownRegisters returns the registers under the record's own ID. They differ from sharedRegisters only for a follower.
func ownRegisters(p *FieldPlanner) *Registers { return p.Registers(p.KeyOf(p.Shadow.ID, "")) }

// pendingOps returns the record's ops in the outbox, oldest first.
func pendingOps(p *FieldPlanner) []*outbox.Entry { return ownRegisters(p).Pending }

// noRegister stands for an unwritten register. It is never modified.
var noRegister = new(Register)

// openedRegister returns r with its decrypted and validated value.
func openedRegister(p *FieldPlanner, r crdt.Register) *Register {
	return OpenRegister(p.Keys(), p.Pact, r)
}

// counterParts returns the baseline and the shares of the counter f.
func counterParts(p *FieldPlanner, f crdt.Field) []*Register {
	return ownRegisters(p).Counter(p.Keys(), p.Pact, f)
}

// desiredRegister returns the version of f that the systems should have. It is zero if f is unwritten, and must not be modified.
func desiredRegister(p *FieldPlanner, f crdt.Field) *Register {
	all := sharedRegisters(p)
	if last := p.pass.desired; last != nil && last.Op.Key == all.Key.Sibling(f) && all.isNewest(f, new(last.Op.ID())) {
		return last
	}
	if id, _ := all.newest(f); id.IsZero() {
		return noRegister
	}
	p.pass.desired = &Register{Register: all.Desired(f)}
	return p.pass.desired.open(p.Keys(), p.Pact)
}

// isOutdated reports whether the shadow of f has another version than the pact. A field in pass.suspects is always outdated.
func isOutdated(p *FieldPlanner, f crdt.Field) bool {
	return !sharedRegisters(p).isNewest(f, &p.Shadow.Field(f).Version.ID) || slices.Contains(p.pass.suspects, f)
}

// conflictsOf returns the open and the resolved conflicts of f.
func conflictsOf(p *FieldPlanner, f crdt.Field) (all []Conflict) {
	own := ownRegisters(p)
	for _, name := range own.Received.Fields(func(name crdt.Field) bool { of, ok := name.ConflictOf(); return ok && of == f }) {
		r := own.Delivered(name)
		if c, malformed := crdt.DecodeConflict(&r.Op); malformed == nil {
			all = append(all, Conflict{Conflict: c, Origin: r.Origin})
		}
	}
	return all
}

// findOp returns the op of f with the given ID. It finds the op if that is the received version, is in the outbox, or has lost an
// open conflict. Otherwise it returns noRegister.
func findOp(p *FieldPlanner, f crdt.Field, id crdt.OpID) *Register {
	if r := ownRegisters(p).Delivered(f); r.Op.ID() == id {
		return openedRegister(p, r)
	}
	if e := pendingEntry(p, id); e != nil {
		return openedRegister(p, crdt.NewRegister(e.Op, crdt.Position{}))
	}
	for _, c := range conflictsOf(p, f) {
		if c.Loser.ID() == id && c.State == crdt.ConflictOpen {
			return openedRegister(p, crdt.NewRegister(c.Loser, crdt.Position{}))
		}
	}
	return noRegister
}

// copiedAt reports whether the agent has added the local entry e as the copy of a shared entry, such as a partner's comment. If
// so, it also returns the stamp of the shared entry's lifecycle.
func copiedAt(p *FieldPlanner, rule model.CollectionRule, e *connectors.Entry) (_ crdt.Stamp, copied bool) {
	// The entry's link decides. An entry without a link yet is a copy if it has a correlation key.
	child, copied := p.CorrelatedID(p.Pact, e.Correlation)
	if link, linked := p.EntryLinks.At(rule.Collection(), e.Key); linked {
		child, copied = link.Child, !link.CreatedHere
	}
	if !copied || !e.Author.Self {
		return 0, false
	}
	return p.Desired(p.ChildKey(rule.Field(), child, crdt.FieldLifecycle)).Op.Stamp, true
}

// covers reports whether the author of an edit on base had seen the version in r.
func covers(p *FieldPlanner, base crdt.Base, r *Register) bool {
	return !r.IsZero() && base.HasSeen(&r.Register, p.Feed.Lineage)
}

// setShadow replaces the shadow of f. It ignores sh.Past, and maintains the past values of a row's field by itself.
func setShadow(p *FieldPlanner, f crdt.Field, sh shadow.Field) {
	stored := editField(p, f)
	sh.Past = pastAfterChange(p, f, stored, sh.Observed)
	*stored = sh
}

// editField returns the shadow of f for a change. The pointer is valid until another field is added to the shadow.
func editField(p *FieldPlanner, f crdt.Field) *shadow.Field {
	fields := &p.EditShadow().Fields
	if fields.Len() == 0 {
		// A new shadow is about to get all fields.
		fields.Grow(len(p.Sys.Binding.Fields()))
	}
	return fields.Edit(f)
}

// setSynced records that the observed local values represent version. It ends any debounce or revert of f. A new version also
// ends the field's path of transitions, and resets its person state.
func setSynced(p *FieldPlanner, f crdt.Field, observed model.Tuple, version shadow.Version) {
	sh := editField(p, f)
	if version.ID != sh.Version.ID {
		sh.Transition, sh.Person, sh.PartnerHasOwn = nil, shadow.PersonShared, false
	}
	values := shadow.ValuesOf(observed)
	// Unshared is the reason why the old values were not sent. It does not apply to other values or another version.
	if values != sh.Observed || version.ID != sh.Version.ID {
		sh.Unshared = ""
	}
	sh.Debounce, sh.Reverting, sh.Past, sh.Restored = nil, "", pastAfterChange(p, f, sh, values), ""
	sh.Observed, sh.Version = values, version
}

// setUnshared is setSynced for local values that are not sent, for the reason why. If the agent later overwrites these values, it
// keeps them so that an operator can restore them.
func setUnshared(p *FieldPlanner, f crdt.Field, observed model.Tuple, version shadow.Version, why shadow.Unshared) {
	setSynced(p, f, observed, version)
	editField(p, f).Unshared = why
}

// adoptRegister records that the observed local values represent the version in r.
func adoptRegister(p *FieldPlanner, f crdt.Field, observed model.Tuple, r *Register) {
	version := p.VersionOf(&r.Register)
	if p.Shadow.Field(f).Version.ID != version.ID {
		p.Note(f, journal.Unchanged, version.ID, "")
	}
	setSynced(p, f, observed, version)
	if p.Shadow.Field(f).Person != shadow.PersonShared {
		setPersonState(p, f, shadow.PersonShared, false)
	}
}
