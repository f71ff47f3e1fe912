package state

import (
	"fmt"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state/table"
)

// version is a version of a register together with its encoded op.
type version struct {
	crdt.Register
	canonical []byte
}

func newVersion(op crdt.Op) *version {
	canonical := crdt.EncodeOp(&op)
	return &version{crdt.Register{Op: op, Digest: op.DigestFrom(canonical)}, canonical}
}

// merger applies published and reseeded ops to a pact. It is used only by Prepare and Apply.
type merger struct {
	epoch   crdt.Epoch
	clock   int64 // log time, for history
	dirty   *dirty
	pacts   map[crdt.Pact]*pactState
	ledgers *Ledgers
	budget  budget // of the site whose op is being merged

	historyBytes int                   // memory that the current entry added to histories
	needsPurge   bool                  // the current entry counts for Meta.Erasures
	erased       []crdt.Key            // the records that it has erased
	preloaded    map[versionKey][]byte // canonical ops that Prepare read from evicted pages
	interner     crdt.Interner
	scratch      version
}

// beginMerge returns the merger, updated for the command being applied.
func (m *Machine) beginMerge() *merger {
	m.merger.epoch, m.merger.clock, m.merger.dirty = m.epoch, m.clock, &m.dirty
	m.merger.pacts, m.merger.ledgers, m.merger.budget = m.pacts, m.ledgers, budget{}
	return &m.merger
}

// merge applies the merge rules to a validated op and returns the offset of its effect. Conflict
// records get their offsets before the winner, so no reader sees a winner without them.
func (mg *merger) merge(p *pactState, op *crdt.Op, canonical []byte, loc table.Location) (crdt.Offset, Reason) {
	var lifecycle *crdt.Lifecycle
	if op.Key.Field == crdt.FieldLifecycle {
		l, err := crdt.DecodeLifecycle(op.Value)
		if err != nil {
			return 0, ReasonMalformed
		}
		lifecycle = &l
	}
	v := &mg.scratch
	v.Op, v.Digest, v.Origin, v.canonical = *op, op.DigestFrom(canonical), crdt.Position{}, canonical
	loc = p.table.Ensure(&op.Key, loc) // an earlier op of this entry may have created the register
	if op.Key.Field.IsTombstone() || p.table.Erased(loc.Record) {
		return mg.joinErased(p, loc, v), ""
	}
	cur, verdict := mg.classify(p, loc, &v.Register)
	if verdict == crdt.VerdictMalformed {
		return 0, ReasonStampBase
	}
	if p.conflictExceedsQuota(loc.Record, v, lifecycle, verdict) {
		return 0, ReasonQuotaRegisters
	}
	head := p.table.Head()
	mg.resolveConflict(p, loc, &cur, v, verdict)
	switch verdict {
	case crdt.VerdictLost:
		mg.recordConflict(p, loc.Record, &v.Register, &cur)
	case crdt.VerdictWon:
		loser := mg.fullRegister(p, loc.Row)
		mg.recordConflict(p, loc.Record, &loser, &v.Register)
	}
	if verdict.IsCurrent() {
		mg.applyDeleteRule(p, loc.Record, v, lifecycle)
		mg.put(p, loc, v)
	}
	if p.table.Head() != head {
		return p.table.Head(), ""
	}
	offset, _ := p.effectOffset(loc, op, v.Digest)
	return offset, ""
}

// classify returns the current version at loc and the verdict for v.
func (mg *merger) classify(p *pactState, loc table.Location, v *crdt.Register) (cur crdt.Register, verdict crdt.Verdict) {
	if loc.Row != 0 && p.table.PredPending(loc.Row) {
		cur = mg.fullRegister(p, loc.Row) // Classify needs cur's base to recognize v as its late predecessor
	} else {
		cur = p.table.Header(loc.Row, v.Op.Key.Field)
	}
	verdict = crdt.Classify(&cur, v, p.lineage, p.conflictPreds(loc))
	return cur, verdict
}

// applyDeleteRule records conflicts between a delete and edits: for each edit that the delete v has
// not seen, or for the edit v if its record is deleted. lifecycle is the value of v, or nil if v is
// not on the lifecycle field.
func (mg *merger) applyDeleteRule(p *pactState, rec table.RecordID, v *version, lifecycle *crdt.Lifecycle) {
	switch {
	case lifecycle != nil:
		p.table.SetDeleted(rec, lifecycle.Deleted)
		if lifecycle.Deleted {
			for _, row := range p.unseenEdits(rec, lifecycle) {
				edit := mg.fullRegister(p, row)
				mg.recordConflict(p, rec, &edit, &v.Register)
			}
		}
	case p.table.Deleted(rec) && !v.Op.Key.Field.Reserved():
		tombstone := p.table.Header(p.table.Row(rec, crdt.FieldLifecycle), crdt.FieldLifecycle)
		mg.recordConflict(p, rec, &v.Register, &tombstone)
	}
}

// unseenEdits returns the rows of the versions that a delete has not seen, ordered by field.
func (p *pactState) unseenEdits(rec table.RecordID, lifecycle *crdt.Lifecycle) []table.RowID {
	rows := map[crdt.Field]table.RowID{}
	headers := func(yield func(*crdt.Register) bool) {
		for field, row := range p.table.Registers(rec) {
			r := p.table.Header(row, field)
			rows[field] = row
			if !yield(&r) {
				return
			}
		}
	}
	var out []table.RowID
	for _, r := range lifecycle.Unseen(headers, p.lineage) {
		out = append(out, rows[r.Op.Key.Field])
	}
	return out
}

// recordConflict opens a conflict record for loser, which must be a full register, and returns its
// row. If this version already has a conflict record, that is left unchanged.
func (mg *merger) recordConflict(p *pactState, rec table.RecordID, loser, winner *crdt.Register) table.RowID {
	loc := p.table.Sibling(rec, crdt.ConflictField(loser.Op.Key.Field, loser.Digest))
	if loc.Row != 0 {
		return loc.Row
	}
	conflict := crdt.NewConflict(loser, winner)
	row := mg.put(p, loc, newVersion(conflict.Op()))
	p.table.OpenConflict(rec, row, &loser.Op)
	return row
}

// resolveConflict resolves the conflict whose losing op is the predecessor of v, since a user has
// seen that version and edited the field. If the losing op stays current, the conflict stays open:
// a resolved record cannot be reopened, so the op could later be overwritten without a trace.
func (mg *merger) resolveConflict(p *pactState, loc table.Location, cur *crdt.Register, v *version, verdict crdt.Verdict) {
	pred := v.Op.Base.Pred
	if pred.IsZero() || !cur.IsZero() && !verdict.IsCurrent() && cur.Op.ID() == pred {
		return
	}
	open := p.table.Conflicts(loc.Record)
	i := slices.IndexFunc(open, func(c table.Conflict) bool { return c.Field == loc.Field && c.Loser == pred })
	if i < 0 {
		return
	}
	row := open[i].Row
	record := mg.fullRegister(p, row)
	conflict, err := crdt.DecodeConflict(&record.Op)
	if err != nil {
		return // unreachable: every open conflict was created here or decoded before
	}
	p.table.CloseConflict(loc.Record, row)
	conflict = conflict.Resolved(&v.Register)
	mg.put(p, p.table.Sibling(loc.Record, record.Op.Key.Field), newVersion(conflict.Op()))
}

// put makes v the current version at the next offset and returns its row. That offset becomes the
// origin of v unless it already has one.
func (mg *merger) put(p *pactState, loc table.Location, v *version) table.RowID {
	offset := p.table.Head() + 1
	if v.Origin.IsZero() {
		v.Origin = crdt.Position{Epoch: mg.epoch, Offset: offset}
	}
	stored := p.tableVersion(&v.Register, offset)
	p.account(loc, &stored, mg.clock)
	row, replaced, entry := p.table.Append(loc, stored, v.canonical)
	if p.keepsHistory(&v.Op.Key, loc.Record) {
		mg.historyBytes += p.history.add(row, historyEntry{message: entry, millis: mg.clock, offset: offset, replaced: replaced})
	}
	return row
}

// effectOffset returns the offset at which the effect of an applied op is now visible: the op
// itself, its conflict record, or the newest version that followed it. It returns false if the op
// cannot have been applied, because the register does not exist or another op has the same id.
func (p *pactState) effectOffset(loc table.Location, op *crdt.Op, digest crdt.Digest) (crdt.Offset, bool) {
	if loc.Row == 0 {
		return 0, false
	}
	id, offset := op.ID(), p.table.Offset(loc.Row)
	if p.table.OpID(loc.Row) == id {
		return offset, p.table.OpDigest(loc.Row) == digest
	}
	if row := p.table.Row(loc.Record, crdt.ConflictField(op.Key.Field, digest)); row != 0 {
		return p.table.Offset(row), true
	}
	for _, c := range p.table.Conflicts(loc.Record) {
		switch {
		case c.Field != loc.Field:
		case c.Loser == id:
			return 0, false
		case c.Pred == id:
			offset = max(offset, p.table.Offset(c.Row))
		}
	}
	return offset, true
}

// fullRegister returns a register with its complete op. If Prepare failed to preload the op, which
// is a bug, it panics with notPreloaded.
func (mg *merger) fullRegister(p *pactState, row table.RowID) crdt.Register {
	r := p.table.Header(row, "")
	op, err := mg.encodedOp(p, row)
	if err == nil {
		err = mg.interner.DecodeOp(&r.Op, op)
	}
	if err != nil {
		panic(notPreloaded{fmt.Errorf("offset %d of pact %s: %w", p.table.Offset(row), p.pact.Name, err)})
	}
	return r
}
