package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles the fields of a record that is shared, created, revived or deleted. A deleted
// record is revived when a new local record has its natural key.

// Share emits the fields of a local record that the pact does not have yet.
func Share(p *FieldPlanner) {
	p = newPass(p)
	b, unsent := p.Sys.Binding, shadow.UnsharedDefault
	if p.FormerLink.State != shadow.FormerNone { // its copy may have other values
		unsent = shadow.UnsharedInitial
	}
	for _, f := range b.Fields() {
		observed, complete := p.Observed(f)
		if !complete {
			continue
		}
		// The status that an earlier sync has written may map back to another one than its copy has.
		isEcho := unsent == shadow.UnsharedInitial && isStatus(p, f) && !p.Rec.CreatedBy.Self && writtenByAgent(p, f)
		if sendsField(p, f) && !isEcho {
			KindOf(p.Pact, f).share(p, f, observed)
		} else {
			setFirstValue(p, f, observed, unsent)
		}
	}
}

func (scalar) share(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	val, problem := outgoingValue(p, f, observed)
	existing := desiredRegister(p, f)
	when := func() EditTime {
		return EstimateEditTime(p, p.Rec, f, observed, 0)
	}
	isUnpublished := func() bool {
		published, _ := existing.readable()
		return p.IsOwnAuthor(existing.Op.Author) && !published.Equal(val) && mayBeUnpublishedEdit(p, f, val, when())
	}
	switch {
	case !existing.IsZero() && !isUnpublished():
		return // partly shared before the store was restored; Capture compares it
	case problem != nil:
		emitClipped(p, f, observed, when())
		if problem.Code == model.CodeRefUnresolved {
			markAsUnbasedEdit(p, f, observed)
		}
		holdProblem(p, f, problem)
		return
	case p.PactField(f).Exact: // its null is sent, so that a column that cannot store it holds the row
	case val.IsNull() && !hasUnmappedPerson(p, f, observed): // else a partner's default assignee would replace that person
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

func emitRevivedField(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	val, problem := p.Sys.Binding.Get(f, observed)
	if problem != nil {
		holdProblem(p, f, problem)
		return
	}
	last := desiredRegister(p, f)
	version := p.VersionOf(&last.Register)
	if sh := p.Shadow.Fields.Get(f); sh.Observed != "" { // no local user has seen later versions
		version = sh.Version
	}
	emitInitialValue(p, f, observed, val, editBase{version: version, above: last.Op.Stamp})
}

// emitInitialValue emits one field of a new or revived record.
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

// Create returns the fields with which the shared record p.ID is created, or none if the create must wait. It holds the fields that
// cannot be written.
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

func (scalar) create(p *FieldPlanner, f crdt.Field) (w FieldWrite, wait bool) {
	field, ok := p.Pact.FieldForRegister(f)
	if !ok {
		return w, false
	}
	r := sourceRegister(p, f)
	h, held := fieldHold(p, f)
	if h.Code == model.CodeDeferred {
		return w, false
	}
	required := field.Required && !field.Type.IsRef() // refs.DeferCreate waits for references
	if r.IsZero() {
		onlyWriter := len(field.Writers) == 1 && field.Writers[0] == p.Config.Site
		if required || onlyWriter || field.Type.IsSet() {
			return w, required
		}
		writes := nullWrites(p, f)
		if intro := withIntro(p, f, value.Null()); !intro.IsNull() {
			writes, _ = put(p, f, intro, nil) // with a problem, the copy has no intro
		}
		return FieldWrite{Writes: writes}, false
	}
	var writes model.Tuple
	val, problem := r.Value, r.Problem
	if problem == nil {
		val = withIntro(p, f, val)
		writes, problem = put(p, f, val, nil)
	}
	if problem != nil && problem.UnknownPerson || isUnknownPerson(&h, r.Op.ID()) {
		return planFallbackInCreate(p, f, r, &h, problem), false
	}
	if problem == nil && held && h.Version == r.Op.ID() && !h.IsRefusal() && blocksVersion(p, &h, h.Version) {
		problem = &model.Problem{Code: h.Code, Message: h.Message, Keep: h.Quiet}
	}
	if problem != nil {
		// Without an exact value, its column would get a default or an empty value.
		holdIncoming(p, f, r.Op.ID(), problem)
		return w, required || field.Exact
	}
	if val.IsNull() && !isDerived(p, f) {
		writes = nullWrites(p, f)
	}
	if len(writes) == 0 || p.Sys.Binding.UsesTransitions(f) { // transitions start from the system's initial status
		return w, false
	}
	return writeInCreate(p, f, writes, r), false
}

// nullWrites returns the nulls that a create must write for an empty field, because its columns would
// otherwise get their defaults. A value under on_create takes precedence.
func nullWrites(p *FieldPlanner, f crdt.Field) model.Tuple {
	writes, _ := p.Sys.Binding.Put(f, value.Null(), nil) // with a problem, the field is left out
	return slices.DeleteFunc(writes, func(l shadow.Local) bool {
		_, isFixed := p.Sys.Binding.OnCreate()[l.Name]
		return isFixed || !l.Value.IsNull()
	})
}

// writeInCreate returns the part of a create that writes the local values of the version in r. It is empty for a field that depends
// on a status with transitions, such as a resolution: [Update] writes both afterward.
func writeInCreate(p *FieldPlanner, f crdt.Field, writes model.Tuple, r *Register) FieldWrite {
	if status := statusOf(p, f); status != "" && p.Sys.Binding.UsesTransitions(status) {
		return FieldWrite{}
	}
	return FieldWrite{Writes: withDependents(p, f, writes), Version: p.VersionOf(&r.Register)}
}

// confirmUnsetFields initializes the shadow of the fields that a create did not set. Values that
// the system filled in are not edits, except for the record's number and URL, which capture emits,
// those that setBySystem describes, and paired ones. A backfill sends none of those. A replica gets all values.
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
		switch confirmed := hasWrittenRevision(p, in) || past > 0 && isPromptReadBack(p, in); {
		case trace.Complete && (trace.EditedBefore || trace.EditedAfter):
			observed = InitialValues(p.Rec.History, locals, observed) // Capture finds the edit
		case (trace.Complete || confirmed) && (setBySystem(p, f) && past == 0 && sharesAutomations(p) || p.Sys.HasReplica):
			setFirstValue(p, f, observed, shadow.UnsharedDefault)
			shareIfUnset(p, f, observed)
			continue
		case !trace.Complete && !confirmed && !isInitialStatus(p, f, observed) && h.Code != model.CodeDeferred:
			val, problem := p.Sys.Binding.Get(f, observed)
			if problem != nil && problem.Code == model.CodeRefUnresolved {
				markAsUnbasedEdit(p, f, observed) // no system sets a reference by default; capture holds the edit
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
		case readable && convertsTo(p, f, observed, wanted): // Update would adopt it only after the comments, and a user may be quicker
			adoptRegister(p, f, observed, r)
			closeIncomingHold(p, f)
		case isStatus(p, f): // most copies pass through the initial status
			setFirstValue(p, f, observed, "")
		default:
			setFirstValue(p, f, observed, shadow.UnsharedDefault)
		}
		if _, paired := pairOf(p, f, observed); paired && !isBackfill(p) { // the administrator has said what this default means
			shareIfUnset(p, f, observed)
		}
	}
}

// baseOfUnsetField returns the base of a value in a field that a create left out. A new row shows the pact's null in such
// a column, so filling it is no conflict. Nor is replacing a value of on_create that the pact has too. Other fields may have
// shown a default.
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

// AdoptCreated fills the shadow of a record that was deleted before the create in was read back. The user who
// deleted it saw the versions that the create wrote.
func AdoptCreated(p *FieldPlanner, in *Intent) {
	p = newPass(p)
	for f, w := range in.Fields.All() {
		setSynced(p, f, w.Writes, w.Version)
	}
}

// SeenVersions returns the version of each register that a deleted local record last had. The plan has only needs.
func SeenVersions(p *FieldPlanner) map[crdt.Field]crdt.Base {
	seen := map[crdt.Field]crdt.Base{}
	for f, sh := range p.Shadow.Fields.All() {
		// A counter adds the current versions of its registers. The shadow has only those that were sent from here.
		if _, added := seen[f]; added || sh.Version.ID.IsZero() {
			continue
		}
		KindOf(p.Pact, f).addSeen(p, f, seen)
	}
	addUnwrittenNulls(p, seen)
	recoverSeen(p, seen)
	return seen
}

// addUnwrittenNulls adds to seen the empty values of the fields that were never read. A create leaves
// those out.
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

// recoverSeen adds to seen the versions that a deleted record had according to its shadow digest.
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
