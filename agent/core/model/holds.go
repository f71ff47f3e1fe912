package model

import (
	"cmp"
	"slices"
	"time"

	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// A decision is an answer to a hold, usually an operator's. To release a hold is to close it so that its change is tried again. An
// approval is a release that also lets the change pass the check that held it, such as a brake.

// Holds has the holds of one record or entry in a system, and the decisions on them. Its methods return changed
// copies, so a value may be shared.
type Holds struct {
	// Open has the open holds, sorted by field.
	Open []*Hold
	// Decisions has the last decision on each field, except for approvals, sorted by field. A decision may exist before its hold
	// opens, or after the hold has closed.
	Decisions []Decision
	// Approvals has the unused approvals, sorted by field. They are kept apart from Decisions, because an approved change may
	// get another hold, which needs its own decision.
	Approvals []Decision
	// Watched is true if the record has had a refused write. The write is retried when the record changes.
	Watched bool
	// State identifies the content of a watched record after the last attempt to write it. It is "" until the record is read.
	State string
	// Search is the progress of finding the fields without which the system accepts a refused create. It is usually nil.
	Search *agentv1.CreateSearch
}

// Decision is the last decision on the hold of a field. It applies only to the code and version that the hold had.
type Decision struct {
	Field    crdt.Field
	Kind     DecisionKind
	Code     string
	Version  crdt.OpID
	AtMillis int64
	// SinceMillis is when the hold was opened, if the decision has released the hold.
	SinceMillis int64
	// Choice is the operator's answer, if the hold asked a question.
	Choice     Choice
	By, Reason string
}

// DecisionKind is what was decided about a hold.
type DecisionKind uint8

// The values of DecisionKind.
const (
	Undecided    DecisionKind = iota
	Acknowledged              // the hold stays, but does not alert
	Skipped                   // the held change is discarded
	Retried                   // the hold was closed, and opens again if its cause remains
	Approved                  // the hold was closed, and the change passes the brake or the doubt that held it
	Used                      // passed to WithDecision to remove an approval; never stored
)

// Resolves reports whether d has acknowledged or skipped h.
func (d Decision) Resolves(h *Hold) bool {
	return d.isResolution() && d.Code == h.Code && d.Version == h.Version
}

// Skips reports whether d has discarded the change behind h.
func (d Decision) Skips(h *Hold) bool { return d.Kind == Skipped && d.Resolves(h) }

// Approves reports whether d lets the change pass that h would hold.
func (d Decision) Approves(h *Hold) bool {
	return d.Kind == Approved && d.Code == h.Code && d.Version == h.Version
}

func (d Decision) isResolution() bool { return d.Kind == Acknowledged || d.Kind == Skipped }

func (s *Holds) findHold(f crdt.Field) (int, bool) {
	return slices.BinarySearchFunc(s.Open, f, func(h *Hold, f crdt.Field) int { return cmp.Compare(h.Field, f) })
}

func findDecision(all []Decision, f crdt.Field) (int, bool) {
	return slices.BinarySearchFunc(all, f, func(d Decision, f crdt.Field) int { return cmp.Compare(d.Field, f) })
}

func decisionOn(all []Decision, f crdt.Field) (d Decision) {
	if i, found := findDecision(all, f); found {
		d = all[i]
	}
	return d
}

// Hold returns the hold of a field, or of the whole record if f is "", and whether there is one.
func (s Holds) Hold(f crdt.Field) (h Hold, held bool) {
	if i, found := s.findHold(f); found {
		return *s.Open[i], true
	}
	return h, false
}

// Decision returns the last decision on the hold of a field, or zero. Approvals are left out; see [Holds.Approval].
func (s Holds) Decision(f crdt.Field) Decision { return decisionOn(s.Decisions, f) }

// Approval returns the unused approval of a change of a field, or zero.
func (s Holds) Approval(f crdt.Field) Decision { return decisionOn(s.Approvals, f) }

// IsEmpty reports whether s has nothing to store.
func (s Holds) IsEmpty() bool {
	return len(s.Open)+len(s.Decisions)+len(s.Approvals) == 0 && !s.Watched && s.Search == nil
}

// retryWindow is the time after a retry within which a hold that opens again counts as having stayed open.
const retryWindow = time.Hour

// ForgottenMillis returns when a decision of the kind Retried has no more effect.
func (d Decision) ForgottenMillis() int64 { return d.AtMillis + retryWindow.Milliseconds() }

// OpeningTime returns the SinceMillis that h gets if it is opened now. That is usually nowMillis. If h replaces a hold with the
// same code, h keeps the time of that hold. It also keeps the time if a retry has closed that hold within retryWindow.
func (s Holds) OpeningTime(h *Hold, nowMillis int64) int64 {
	if old, held := s.Hold(h.Field); held && old.Code == h.Code {
		return old.SinceMillis
	}
	d := cmp.Or(s.Decision(h.Field), s.Approval(h.Field))
	// The version of an outgoing edit is not compared, because a retry may give the edit a new version.
	isSameHold := d.Code == h.Code && (h.Outgoing || d.Version == h.Version)
	if d.SinceMillis != 0 && isSameHold && nowMillis <= d.ForgottenMillis() {
		return d.SinceMillis
	}
	return nowMillis
}

// With returns s with h in place of any hold on the same field. It removes a Retried decision on that field. It removes an
// acknowledgment or a skip if h replaces a hold with another code or version. An approval stays.
func (s Holds) With(h Hold, nowMillis int64) Holds {
	h.SinceMillis = s.OpeningTime(&h, nowMillis)
	i, held := s.findHold(h.Field)
	replacesOther := held && (s.Open[i].Code != h.Code || s.Open[i].Version != h.Version)
	// A decision without a kind removes the field's last decision.
	if d := s.Decision(h.Field); d.Kind == Retried || d.isResolution() && replacesOther {
		s = s.WithDecision(Decision{Field: h.Field})
	}
	if s.Open = slices.Clone(s.Open); held {
		s.Open[i] = &h
	} else {
		s.Open = slices.Insert(s.Open, i, &h)
	}
	return s
}

// Without returns s without the hold of a field. An acknowledgment or a skip of that hold is removed too.
func (s Holds) Without(f crdt.Field) Holds {
	i, held := s.findHold(f)
	if !held {
		return s
	}
	if s.Open = slices.Delete(slices.Clone(s.Open), i, i+1); s.Decision(f).isResolution() {
		s = s.WithDecision(Decision{Field: f})
	}
	return s
}

// WithDecision returns s with d in place of the last decision on the field of d. If d is an approval, it replaces the last
// approval instead. The kind Undecided only removes the last decision, and the kind Used only removes the approval.
func (s Holds) WithDecision(d Decision) Holds {
	all := &s.Decisions
	if d.Kind == Approved || d.Kind == Used {
		all = &s.Approvals
	}
	i, found := findDecision(*all, d.Field)
	if *all = slices.Clone(*all); found {
		*all = slices.Delete(*all, i, i+1)
	}
	if d.Kind != Undecided && d.Kind != Used {
		*all = slices.Insert(*all, i, d)
	}
	return s
}

// Release returns the decision to close h and to try its change again. The decision is usually Retried. It is Approved if a
// retry alone would only find the same obstacle: a brake other than BrakeSyncLoop (which stops a field that keeps bouncing
// between systems), or a doubt that only an operator can settle.
//
// If the hold opens again, it usually keeps its opening time. The holds of brakes and CodeMaybeMoved start anew, because their
// opening time decides what happens to them.
func (h *Hold) Release(nowMillis int64) Decision {
	d := Decision{Field: h.Field, Kind: Retried, Code: h.Code, Version: h.Version, AtMillis: nowMillis}
	kind, braked := h.Brake()
	if !braked && h.Code != CodeMaybeMoved {
		d.SinceMillis = h.SinceMillis
	}
	// With these codes, the agent cannot tell whether the local change should be sent. A retry would not tell either.
	isDoubtfulEdit := h.Outgoing && (h.Code == CodeLinkUnreadable || h.Code == CodeUnrecognized || h.Code == CodeEntryFromUnshared)
	if braked && kind != BrakeSyncLoop || isDoubtfulEdit {
		d.Kind = Approved
	}
	return d
}

// Braking tells how a brake is to treat a change. h is the hold that the brake would open for the change. held is true if that
// brake already holds this version. counts is true if the change is new, and so counts against the brake's limit. Both are false
// if an operator has approved the change, or if it is the retry of a refused write, whose first attempt was counted.
func (s Holds) Braking(h *Hold) (held, counts bool) {
	old, _ := s.Hold(h.Field)
	if s.Approval(h.Field).Approves(h) {
		return false, false
	}
	held = old.Code == h.Code && old.Version == h.Version
	return held, !held && (!old.IsRefusal() || old.Version != h.Version)
}
