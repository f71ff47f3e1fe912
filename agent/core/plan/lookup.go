package plan

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/crdt"
)

// This file has the methods by which the rules read the [Facts], and count what they write toward the step's budget.
//
// The rules cannot reach the store, so all that they read must have been loaded before the stage.

// ErrFact means that a rule has asked for a fact that was not loaded, which is a bug.
var ErrFact = errors.New("a fact was not loaded")

// Record returns what the store has under an ID. If that record was not loaded, the result is empty, and the stage fails with
// [ErrFact].
func (s *Facts) Record(id crdt.RecordID) *Record {
	r, added := s.AddRecord(id)
	if added {
		s.lacks("record " + id.String())
	}
	return r
}

// AddRecord returns the element of Records for an ID, and whether it had to be added.
func (s *Facts) AddRecord(id crdt.RecordID) (_ *Record, added bool) {
	if r := s.Records[id]; r != nil {
		return r, false
	}
	r := new(Record)
	SetInMap(&s.Records, id, r)
	return r, true
}

// edit is like Record, for a caller that changes the result. [Planner.Plan] then lists the ID as edited.
func (s *Facts) edit(id crdt.RecordID) *Record {
	r := s.Record(id)
	if !r.edited {
		r.edited, s.edited = true, append(s.edited, id)
	}
	return r
}

// Registers returns the registers of key's record.
func (s *Facts) Registers(key crdt.Key) *Registers {
	all := s.Record(key.Record).Registers
	for i := range all {
		if all[i].Key.Type == key.Type {
			return &all[i]
		}
	}
	s.lacks("the registers of a " + string(key.Type))
	return new(Registers)
}

// Desired returns the version of a register that the systems should have; see [Registers.Desired].
func (s *Facts) Desired(key crdt.Key) crdt.Register { return s.Registers(key).Desired(key.Field) }

// DesiredID returns the ID of the op that [Facts.Desired] would return. It is faster than Desired.
func (s *Facts) DesiredID(key crdt.Key) crdt.OpID {
	id, _ := s.Registers(key).newest(key.Field)
	return id
}

// VersionOf returns the version in r in the form that a shadow stores. The result is zero for an unwritten register.
func (s *Facts) VersionOf(r *crdt.Register) shadow.Version {
	if r.IsZero() {
		return shadow.Version{}
	}
	return s.Registers(r.Op.Key).VersionOf(r)
}

// IsErased reports whether the feed has delivered a tombstone of key's record.
func (s *Facts) IsErased(key crdt.Key) bool { return s.Registers(key).Received.Erased }

// IsCaughtUp reports whether the agent has read the feed up to the last known head.
//
// Until then, the agent must not treat an unknown record that its own account has created as new. The store may be an old backup,
// and the feed may still deliver the record's link.
func (s *Facts) IsCaughtUp() bool { return s.Feed.Offset >= s.Feed.Head }

// Hold returns the hold of a field, or of a whole record or entry if f is "". It reports false if no such hold is open.
func (s *Facts) Hold(id crdt.RecordID, f crdt.Field) (model.Hold, bool) {
	return s.Record(id).Holds.Hold(f)
}

// HoldCode returns the code of the hold of a whole record or entry, or "".
func (s *Facts) HoldCode(id crdt.RecordID) string {
	// The holds are sorted by field, so the hold of the whole record comes first.
	if open := s.Record(id).Holds.Open; len(open) > 0 && open[0].Field == "" {
		return open[0].Code
	}
	return ""
}

// Decision returns the last decision on the hold of a field.
func (s *Facts) Decision(id crdt.RecordID, f crdt.Field) model.Decision {
	return s.Record(id).Holds.Decision(f)
}

// IsSkipped reports whether an operator has discarded the change behind h.
func (s *Facts) IsSkipped(h *model.Hold) bool {
	return h.Code != "" && s.Decision(h.Record, h.Field).Skips(h)
}

// Explain completes a difference that "entente verify" reports, for a change that the hold h stops. It calls [model.Hold.Explain]
// with the operator's last decision on h.
func (s *Facts) Explain(d verified.Difference, h *model.Hold) verified.Difference {
	return h.Explain(d, s.Decision(h.Record, h.Field))
}

// lacks fails the stage with [ErrFact].
func (s *Facts) lacks(fact string) { s.fail(fmt.Errorf("%w: %s", ErrFact, fact)) }

func (s *Facts) fail(err error) {
	if s.err == nil {
		s.err = err
	}
}

// SpendRow charges the rows of one op, link or hold to the step's write budget; see [MaxStepBytes]. Charge only work that the
// next step need not repeat. Otherwise the next step would stop at the same place.
func (s *Facts) SpendRow() { s.SpentBytes += RowOverheadBytes }

// SpendBytes charges a text of n bytes to the step's write budget.
func (s *Facts) SpendBytes(n int) { s.SpentBytes += n }

// BudgetExhausted reports whether the remaining entries must be left to a later step.
func (s *Facts) BudgetExhausted() bool { return s.SpentBytes > MaxStepBytes }
