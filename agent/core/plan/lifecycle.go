package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles the fields of a record at the turning points of its life:
//
//   - [Share] sends the fields of a new local record.
//   - [EmitRevived] sends the fields of a revived record. A deleted record is revived when a new local record has its natural
//     key, as when a contact is entered again.
//   - [Create] chooses the fields of a new copy, and confirmUnsetFields handles the values that the system then fills in.
//   - [SeenVersions] says which versions a user had seen when deleting a record.

// Share emits the fields of a local record that the pact does not have yet.
func Share(p *FieldPlanner) {
	p = newPass(p)
	b, unsent := p.Sys.Binding, shadow.UnsharedDefault
	if p.FormerLink.State != shadow.FormerNone {
		// The record's copy from the earlier sync may have other values.
		unsent = shadow.UnsharedInitial
	}
	for _, f := range b.Fields() {
		observed, complete := p.Observed(f)
		if !complete {
			continue
		}
		// A status that an earlier sync has written is not sent, because it may map back to another status than the copy has.
		isEcho := unsent == shadow.UnsharedInitial && isStatus(p, f) && !p.Rec.CreatedBy.Self && writtenByAgent(p, f)
		if sendsField(p, f) && !isEcho {
			KindOf(p.Pact, f).share(p, f, observed)
		} else {
			setFirstValue(p, f, observed, unsent)
		}
	}
}

// share implements [Kind]. An empty field is usually not sent.
func (scalar) share(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	val, problem := outgoingValue(p, f, observed)
	existing := desiredRegister(p, f)
	when := func() EditTime {
		return EstimateEditTime(p, p.Rec, f, observed, 0)
	}
	// isUnpublished is true if this agent has already sent another value of f, and a user may have edited the field since.
	isUnpublished := func() bool {
		published, _ := existing.readable()
		return p.IsOwnAuthor(existing.Op.Author) && !published.Equal(val) && mayBeUnpublishedEdit(p, f, val, when())
	}
	switch {
	case !existing.IsZero() && !isUnpublished():
		// The record was partly shared before the store was restored. Capture compares the field.
		return
	case problem != nil:
		// The field is held. If it is a required text that is too long, its start is sent, so that others can create their
		// copies.
		emitClipped(p, f, observed, when())
		if problem.Code == model.CodeRefUnresolved {
			markAsUnbasedEdit(p, f, observed)
		}
		holdProblem(p, f, problem)
		return
	case p.PactField(f).Exact:
		// An exact field is sent even if it is null, so that a column that cannot store null holds the row.
	case val.IsNull() && !hasUnmappedPerson(p, f, observed):
		// An empty field needs no op. A person whom the binding cannot map is sent as null, because otherwise a partner's default
		// assignee would replace that person.
		setSynced(p, f, observed, shadow.Version{})
		return
	}
	emitInitialValue(p, f, observed, val, editBase{})
}

// EmitRevived emits the fields of a local record that revives a deleted one, including empty ones,
// on top of their last versions. Counters go through initial sync instead.
func EmitRevived(p *FieldPlanner) {
	p = newPass(p)
	for _, f := range p.Sys.Binding.Fields() {
		observed, ok := p.Observed(f)
		if !ok || !sendsField(p, f) || !KindOf(p.Pact, f).Versioned() {
			continue
		}
		emitRevivedField(p, f, observed)
	}
}

// emitRevivedField emits one field for [EmitRevived], or holds the field if the binding cannot convert it.
func emitRevivedField(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	val, problem := p.Sys.Binding.Get(f, observed)
	if problem != nil {
		holdProblem(p, f, problem)
		return
	}
	last := desiredRegister(p, f)
	version := p.VersionOf(&last.Register)
	if sh := p.Shadow.Fields.Get(f); sh.Observed != "" {
		// The edit is based on the shadow's version, because no local user has seen a later version.
		version = sh.Version
	}
	emitInitialValue(p, f, observed, val, editBase{version: version, above: last.Op.Stamp})
}

// emitInitialValue emits val as the value of f in a new or revived record, and updates the shadow. It sends nothing if the pact
// lacks the field, or does not let this site write it.
func emitInitialValue(p *FieldPlanner, f crdt.Field, observed model.Tuple, val value.Value, base editBase) {
	field, ok := p.Pact.FieldForRegister(f)
	if !ok {
		holdLocalEdit(p, f, pact.ReasonField, "the sync has no such field", false)
		return
	}
	if !field.MayWrite(p.Config.Site) {
		setFirstValue(p, f, observed, shadow.UnsharedDefault) // not an edit, so it needs no hold
		return
	}
	when := EstimateEditTime(p, p.Rec, f, observed, 0)
	version, ok := emitFieldOp(p, f, val, base, when)
	if !ok {
		return
	}
	setSynced(p, f, observed, version)
}

// Create returns the fields with which the copy of the shared record p.ID is created. It opens a hold for each field that cannot
// be written. The result is empty if the create must wait, for example because a required field has no value.
func Create(p *FieldPlanner) (write FieldWrites) {
	p = newPass(p)
	p.Unlinked(func() { write = createFields(p) })
	return write
}

func createFields(p *FieldPlanner) (write FieldWrites) {
	write.Grow(len(p.Sys.Binding.Fields()))
	for _, f := range p.Sys.Binding.Fields() {
		if !p.Sys.Binding.Receives(f) {
			continue
		}
		w, wait := KindOf(p.Pact, f).create(p, f)
		if wait {
			return FieldWrites{}
		}
		if len(w.Writes) > 0 {
			write.Set(f, w)
		}
	}
	return write
}

// create implements [Kind]. The create waits if a required field has no value. It also waits if the value of a required or exact
// field cannot be written.
func (scalar) create(p *FieldPlanner, f crdt.Field) (w FieldWrite, wait bool) {
	field, ok := p.Pact.FieldForRegister(f)
	if !ok {
		return w, false
	}
	r := sourceRegister(p, f)
	h, held := fieldHold(p, f)
	// The system has refused an earlier create, so this field is left out and written afterward.
	if h.Code == model.CodeDeferred {
		return w, false
	}
	// A required reference does not count, because package lifecycle lets a create wait for references.
	required := field.Required && !field.Type.IsRef()
	if r.IsZero() {
		onlyWriter := len(field.Writers) == 1 && field.Writers[0] == p.Config.Site
		if required || onlyWriter || field.Type.IsSet() {
			return w, required
		}
		writes := nullWrites(p, f)
		// A copy's description begins with an intro, which names the requester and the original ticket, even if the rest is
		// empty.
		if intro := withIntro(p, f, value.Null()); !intro.IsNull() {
			// If the binding cannot convert the text, the copy has no intro.
			writes, _ = put(p, f, intro, nil)
		}
		return FieldWrite{Writes: writes}, false
	}
	var writes model.Tuple
	val, problem := r.Value, r.Problem
	if problem == nil {
		val = withIntro(p, f, val)
		writes, problem = put(p, f, val, nil)
	}
	// The system does not know the person, so the binding's fallback user, if any, is written instead.
	if problem != nil && problem.UnknownPerson || isUnknownPerson(&h, r.Op.ID()) {
		return planFallbackInCreate(p, f, r, &h, problem), false
	}
	// An open hold of this very version counts like a failed conversion. The hold of a refused write does not, because such a
	// write is retried.
	isHeldVersion := held && h.Version == r.Op.ID() && !h.IsRefusal()
	if problem == nil && isHeldVersion && blocksVersion(p, &h, h.Version) {
		problem = &model.Problem{Code: h.Code, Message: h.Message, Keep: h.Quiet}
	}
	if problem != nil {
		// The create waits for an exact field too, because its column would otherwise get a default or an empty value.
		holdIncoming(p, f, r.Op.ID(), problem)
		return w, required || field.Exact
	}
	if val.IsNull() && !isDerived(p, f) {
		writes = nullWrites(p, f)
	}
	if len(writes) == 0 || p.Sys.Binding.UsesTransitions(f) {
		// A status with transitions is left out, because the transitions start from the system's initial status.
		return w, false
	}
	return writeInCreate(p, f, writes, r), false
}

// nullWrites returns the nulls that a create must write for an empty field, because its columns would
// otherwise get their defaults. A value under on_create takes precedence.
func nullWrites(p *FieldPlanner, f crdt.Field) model.Tuple {
	// If the binding cannot convert null, the field is left out.
	writes, _ := p.Sys.Binding.Put(f, value.Null(), nil)
	return slices.DeleteFunc(writes, func(l shadow.Local) bool {
		_, isFixed := p.Sys.Binding.OnCreate()[l.Name]
		return isFixed || !l.Value.IsNull()
	})
}

// writeInCreate returns the part of a create that writes the local values of the version in r. The result is empty for a field
// that depends on a status with transitions, such as a resolution. [Update] writes the status and that field after the create.
func writeInCreate(p *FieldPlanner, f crdt.Field, writes model.Tuple, r *Register) FieldWrite {
	if status := statusOf(p, f); status != "" && p.Sys.Binding.UsesTransitions(status) {
		return FieldWrite{}
	}
	return FieldWrite{Writes: withDependents(p, f, writes), Version: p.VersionOf(&r.Register)}
}

// confirmUnsetFields initializes the shadow of the fields that a create did not set. The intent in describes that create.
//
// A value that the system has filled in, such as a default priority, is not an edit and is not sent. The exceptions are:
//
//   - the record's number and URL, which Capture emits;
//   - the values that setBySystem describes, such as a default assignee;
//   - a value that the administrator has paired with a value of another system.
//
// The last two exceptions do not apply to a backfilled record. If the system has a replica, which is another system that shows
// its records exactly, all filled-in values are sent. If the agent cannot tell a default from a user's quick edit, it sends the
// value.
func confirmUnsetFields(p *FieldPlanner, in *Intent) {
	past := backfilledUntil(p)
	for _, f := range p.Sys.Binding.Fields() {
		if isWriting(in, f) || !KindOf(p.Pact, f).Versioned() || p.Sys.Binding.UsesNumberOrURL(f) {
			continue
		}
		locals := p.Locals(f)
		observed, ok := model.TupleOf(p.Rec.Fields, locals)
		if !ok || p.Shadow.Field(f).Observed != "" {
			continue
		}
		trace := TraceWrite(p, p.Rec.History, "", locals, nil)
		h, _ := fieldHold(p, f)
		// confirmed is true if the record counts as unchanged since the create: it still has the revision that the create
		// returned, or it comes from a backfill (past > 0) and was read back within seconds.
		switch confirmed := hasWrittenRevision(p, in) || past > 0 && isPromptReadBack(p, in); {
		case trace.Complete && (trace.EditedBefore || trace.EditedAfter):
			// A user has edited the field. The shadow gets the values from before the edit, so that Capture finds the edit.
			observed = InitialValues(p.Rec.History, locals, observed)
		case (trace.Complete || confirmed) && sendsFilledInValue(p, f, past):
			setFirstValue(p, f, observed, shadow.UnsharedDefault)
			shareIfUnset(p, f, observed)
			continue
		case !trace.Complete && !confirmed && !isInitialStatus(p, f, observed) && h.Code != model.CodeDeferred:
			// Nothing shows who has set the value. This case leaves out a workflow's first status, and a field that is written
			// after the create (CodeDeferred), because their values count as defaults.
			val, problem := p.Sys.Binding.Get(f, observed)
			if problem != nil && problem.Code == model.CodeRefUnresolved {
				// No system sets a reference by default, so this is an edit. Capture holds it.
				markAsUnbasedEdit(p, f, observed)
				continue
			}
			isOptIn := isRanked(p, f) && !prevails(p, f, observed)
			if problem == nil && !val.IsNull() && sendsField(p, f) && !isOptIn {
				// This may be a user's edit or the system's default. Send it, so that no edit is
				// lost, unless a default would then count as a person's consent.
				when := EstimateEditTime(p, p.Rec, f, observed, 0)
				emitEdit(p, f, observed, val, baseOfUnsetField(p, f), when)
				continue
			}
		}
		r := desiredRegister(p, f)
		switch wanted, readable := r.readable(); {
		case readable && convertsTo(p, f, observed, wanted):
			// The default is the pact's value. Update would adopt the version too, but only after the comments are written, and a
			// user may edit the field before that.
			adoptRegister(p, f, observed, r)
			closeIncomingHold(p, f)
		case isStatus(p, f):
			// Most copies pass through the initial status, so that status is not kept for a restore.
			setFirstValue(p, f, observed, "")
		default:
			setFirstValue(p, f, observed, shadow.UnsharedDefault)
		}
		if _, paired := pairOf(p, f, observed); paired && !isBackfill(p) {
			// By pairing the value, the administrator has said what this default means.
			shareIfUnset(p, f, observed)
		}
	}
}

// sendsFilledInValue reports whether a value that the system has given to f in a new copy is to be sent. backfilledMillis is the
// result of backfilledUntil.
func sendsFilledInValue(p *FieldPlanner, f crdt.Field, backfilledMillis int64) bool {
	return setBySystem(p, f) && backfilledMillis == 0 && sharesAutomations(p) || p.Sys.HasReplica
}

// baseOfUnsetField returns the base for an edit of a field that a create left out.
//
// The base is the pact's version if the new copy has shown that version, so the edit causes no conflict. That is so if the value
// under on_create maps to the pact's value, or if the copy is a row and the pact's value is null. Otherwise the edit has no base,
// because the field may have shown a default.
func baseOfUnsetField(p *FieldPlanner, f crdt.Field) editBase {
	r := desiredRegister(p, f)
	if initial, ok := model.TupleOf(p.Sys.Binding.OnCreate(), p.Locals(f)); ok && mapsTo(p, f, initial, r) {
		return editBase{version: p.VersionOf(&r.Register)}
	}
	if v, ok := r.readable(); ok && v.IsNull() && p.Sys.Capabilities.Table {
		return editBase{version: p.VersionOf(&r.Register)}
	}
	return editBase{}
}

// AdoptCreated fills the shadow of a record that was deleted before its create, the intent in, was read back. The user who
// deleted it saw the versions that the create wrote.
func AdoptCreated(p *FieldPlanner, in *Intent) {
	p = newPass(p)
	for f, w := range in.Fields.All() {
		setSynced(p, f, w.Writes, w.Version)
	}
}

// SeenVersions returns the version of each register that a deleted local record last had. These are the versions that the user
// had seen when deleting the record. The delete lists them, so that an edit which the user had not seen counts as concurrent with
// the delete.
func SeenVersions(p *FieldPlanner) map[crdt.Field]crdt.Base {
	seen := map[crdt.Field]crdt.Base{}
	for f, sh := range p.Shadow.Fields.All() {
		// Skip a register that its counter has already added. The counter adds the current versions of all its registers, whereas
		// the shadow has only the versions that were sent from this system.
		if _, added := seen[f]; added || sh.Version.ID.IsZero() {
			continue
		}
		KindOf(p.Pact, f).addSeen(p, f, seen)
	}
	addUnwrittenNulls(p, seen)
	recoverSeen(p, seen)
	return seen
}

// addUnwrittenNulls adds to seen the version of each field that has no shadow, and is null in the pact. A create leaves such a
// field out, so the user has seen it empty.
func addUnwrittenNulls(p *FieldPlanner, seen map[crdt.Field]crdt.Base) {
	for _, f := range p.Sys.Binding.Fields() {
		if p.Shadow.Fields.Has(f) {
			continue
		}
		r := desiredRegister(p, f)
		if v, ok := r.readable(); ok && v.IsNull() {
			seen[f] = crdt.Base{Pred: r.Op.ID(), Origin: r.Origin}
		}
	}
}

func (scalar) addSeen(p *FieldPlanner, f crdt.Field, seen map[crdt.Field]crdt.Base) {
	seen[f] = sharedRegisters(p).WithOrigin(f, p.Shadow.Field(f).Version).Base()
}

// recoverSeen adds to seen the versions that a deleted record had according to its shadow digest. It applies only if the shadow
// is of an older generation, and so cannot be trusted. The agent's own part of a counter counts as seen too, if the agent has
// only one system for the record type.
func recoverSeen(p *FieldPlanner, seen map[crdt.Field]crdt.Base) {
	if p.Shadow.Generation >= p.Self.Generation {
		return
	}
	saved := p.ShadowDigest()
	registers, onlySystem := ownRegisters(p), len(p.SystemsFor(p.Pact.Name, p.Pact.Record)) == 1
	for _, f := range registers.Received.Fields(func(crdt.Field) bool { return true }) {
		r := registers.Delivered(f)
		was, _ := saved.Field(f)
		ownCounterPart := model.VisibleField(f) != f && p.IsOwnAuthor(r.Op.Author) && onlySystem
		if was.HasVersion(&r.Op) || ownCounterPart {
			seen[f] = crdt.Base{Pred: r.Op.ID(), Origin: r.Origin}
		}
	}
}
