package pact

import (
	"errors"
	"slices"

	"github.com/entente-sync/entente/crdt"
)

// FieldEntry is the register that holds a child record's content.
const FieldEntry crdt.Field = "entry"

// HasType reports whether the type of any field of p.Record matches.
func (p *Pact) HasType(match func(FieldType) bool) bool {
	for i := range p.Fields {
		if match(p.Fields[i].Type) {
			return true
		}
	}
	return false
}

// Field returns the field of the type p.Record with the given name.
func (p *Pact) Field(name crdt.Field) (*Field, bool) { return findField(p.Fields, name) }

// FieldForRegister is RecordType.FieldForRegister for the type p.Record.
func (p *Pact) FieldForRegister(register crdt.Field) (*Field, bool) {
	return p.firstType().FieldForRegister(register)
}

// FieldOf returns the name to display for a register: that of its set, counter or child collection,
// or else its own.
func (p *Pact) FieldOf(key crdt.Key) crdt.Field {
	if f, ok := p.FieldForKey(key); ok {
		return f.Name
	}
	return key.Field
}

// IsMember reports whether site is a member of the pact.
func (p *Pact) IsMember(site crdt.Site) bool { return slices.Contains(p.Members, site) }

// WasMember reports whether site is a current or former member.
func (p *Pact) WasMember(site crdt.Site) bool {
	return p.IsMember(site) || slices.Contains(p.Former, site)
}

// Ended reports whether members have left, and at most one remains. An ended pact has no further
// versions. A pact that has never had a second member syncs the systems of one site.
func (p *Pact) Ended() bool { return len(p.Members) < 2 && len(p.Former) > 0 }

// MayDelete reports whether site's deletes are synced.
func (p *Pact) MayDelete(site crdt.Site) bool { return slices.Contains(p.Deletes, site) }

// MayWrite reports whether site may write the field.
func (f *Field) MayWrite(site crdt.Site) bool {
	return len(f.Writers) == 0 || slices.Contains(f.Writers, site)
}

// EntriesType returns the type of the child records of a collection of the type p.Record.
func (p *Pact) EntriesType(field crdt.Field) crdt.Type {
	return p.Record + "." + crdt.Type(field)
}

// HasAttachments reports whether records of type typ are attachments.
func (p *Pact) HasAttachments(typ crdt.Type) bool {
	f := p.collectionOf(typ)
	return f != nil && f.Type == TypeAttachments
}

// CheckOp returns the Reason why site may not write op, or "" if it may. The hub and receiving
// agents both call it. It reads only lifecycle values, which are never encrypted. op must have
// passed crdt.Op.Validate. A former member passes, so the caller must check whether the site may
// still publish.
func (p *Pact) CheckOp(site crdt.Site, op *crdt.Op) string {
	switch {
	case op.Key.Pact != p.Name:
		return ReasonUnknown
	case op.Author.Site != site:
		return ReasonForged
	case !p.WasMember(site):
		return ReasonNotMember
	case op.PactVersion == 0 || op.PactVersion > p.Version:
		return ReasonVersion
	case op.Key.Field.IsErasure():
		return p.checkErasure(op)
	}
	f, reason := p.checkRegister(site, op.Key.Type, op.Key.Field)
	switch {
	case reason != "":
		return reason
	case p.IsForeignEntryOp(op):
		return ReasonWriter
	case f != nil && f.Since > op.PactVersion:
		return ReasonVersion
	case op.Key.Field == crdt.FieldLifecycle:
		return checkLifecycle(op.Value, f != nil && f.Withdraw || p.MayDelete(site))
	case f != nil && f.Type == TypeCounter:
		if _, author, share := op.Key.Field.ShareOf(); share && author != op.Author {
			return ReasonWriter
		}
	}
	return ""
}

// IsForeignEntryOp reports whether op writes or deletes a comment, worklog or attachment whose ID
// belongs to a site other than the author's. See crdt.EntryID.
func (p *Pact) IsForeignEntryOp(op *crdt.Op) bool {
	key := &op.Key
	return (key.Field == FieldEntry || key.Field == crdt.FieldLifecycle) && p.collectionOf(key.Type) != nil &&
		!key.Record.IsEntryOf(op.Author.Site)
}

// CheckStoredOp is like CheckOp for op's author, but accepts an op that an earlier version allowed
// (see WithdrawnIn), or that predates the last change of its field. The hub calls it for reseeded
// registers and for the losers of reseeded conflict records.
func (p *Pact) CheckStoredOp(op *crdt.Op) string {
	if p.WithdrawnIn(op) != 0 {
		return ""
	}
	f, _ := p.checkRegister(op.Author.Site, op.Key.Type, op.Key.Field)
	if f == nil || op.PactVersion == 0 || op.PactVersion >= f.Since {
		return p.CheckOp(op.Author.Site, op)
	}
	updated := *op
	updated.PactVersion = f.Since
	return p.CheckOp(op.Author.Site, &updated)
}

// CheckFeedOp returns the Reason why a receiving agent must ignore an op from the feed, or "". It
// applies CheckOp to op's author or, for a conflict record, to the losing op that it holds. An op stays
// valid when its author loses the right to it, but not when its field is removed or changes its type.
// The caller must drop an op that arrives after the right was withdrawn; see WithdrawnIn.
func (p *Pact) CheckFeedOp(op *crdt.Op) string {
	if !op.Key.Field.IsConflict() {
		return p.checkReceivedOp(op)
	}
	conflict, err := crdt.DecodeConflict(op)
	if err != nil {
		return decodeReason(err)
	}
	return p.checkReceivedOp(&conflict.Loser)
}

func (p *Pact) checkReceivedOp(op *crdt.Op) string {
	if reason := p.CheckOp(op.Author.Site, op); reason == "" || p.WithdrawnIn(op) == 0 {
		return reason
	}
	switch f, reason := p.checkRegister(op.Author.Site, op.Key.Type, op.Key.Field); {
	case reason == ReasonType, reason == ReasonField && op.Key.Field != crdt.FieldMergedInto:
		return reason
	case f != nil && f.Since > op.PactVersion:
		return ReasonVersion
	}
	return ""
}

// checkRegister returns the shared field of a register, or nil for the record's reserved registers,
// and the Reason why site may not write it.
func (p *Pact) checkRegister(site crdt.Site, typ crdt.Type, name crdt.Field) (*Field, string) {
	if t, ok := p.RecordType(typ); ok {
		if name == crdt.FieldMergedInto && slices.Contains(p.Merges, site) {
			return nil, ""
		}
		if name.Reserved() {
			return nil, checkReserved(site, name)
		}
		f, ok := t.FieldForRegister(name)
		if !ok {
			return nil, ReasonField
		}
		return f, f.checkWriter(site)
	}
	f := p.collectionOf(typ)
	switch {
	case f == nil:
		return nil, ReasonType
	case name == FieldEntry || name == crdt.FieldLifecycle:
		return f, f.checkWriter(site)
	case name.Reserved():
		return f, checkReserved(site, name)
	}
	return f, ReasonField
}

// hasRegister reports whether the named register is part of f. Entries of collections are separate
// records.
func (f *Field) hasRegister(name crdt.Field) bool {
	switch f.Type {
	case TypeTextSet, TypeRefSet:
		set, ok := name.ElementOf()
		return ok && set == f.Name
	case TypeCounter:
		baselineCounter, isBaseline := name.BaselineOf()
		counter, _, share := name.ShareOf()
		return isBaseline && baselineCounter == f.Name || share && counter == f.Name
	}
	return name == f.Name && !f.Type.IsCollection()
}

func (f *Field) checkWriter(site crdt.Site) string {
	if f.MayWrite(site) {
		return ""
	}
	return ReasonWriter
}

func checkReserved(site crdt.Site, name crdt.Field) string {
	if name == crdt.FieldLifecycle {
		return ""
	}
	owner, owned := name.Owner()
	switch {
	case owned && owner == site:
		return ""
	case owned, name.IsConflict(): // only the hub creates conflict records
		return ReasonWriter
	}
	return ReasonField
}

// liveBody is the body of crdt.Lifecycle{}.Envelope(), the common case, which needs no decoding.
const liveBody = "\x04\x04live"

func checkLifecycle(envelope []byte, mayDelete bool) string {
	if keyID, body, err := crdt.SplitEnvelope(envelope); err == nil && len(keyID) == 0 && string(body) == liveBody {
		return ""
	}
	lifecycle, err := crdt.DecodeLifecycle(envelope)
	switch {
	case err != nil:
		return decodeReason(err)
	case lifecycle.Deleted && !mayDelete:
		return ReasonDelete
	}
	return ""
}

func decodeReason(err error) string {
	if errors.Is(err, crdt.ErrNewer) {
		return ReasonNewer
	}
	return ReasonMalformed
}
