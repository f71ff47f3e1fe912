package model

import (
	"cmp"
	"slices"
	"time"

	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Holds has the holds of one record or entry in a system, and the decisions on them. Its methods return changed
// copies, so a value may be shared.
type Holds struct {
	Open      []*Hold    // sorted by field
	Decisions []Decision // likewise; one may precede or outlast its hold
	Approvals []Decision // likewise; they are apart, because the approved change may get another hold
	// Watched means that the record has had a refused write. State then identifies its content after the last attempt, or
	// is "" until it is read.
	Watched bool
	State   string
	Search  *agentv1.CreateSearch // nil unless a refused create is being tried with fewer fields
}

// Decision is the last decision on the hold of a field. It applies only to the code and version that the hold had.
type Decision struct {
	Field    crdt.Field
	Kind     DecisionKind
	Code     string
	Version  crdt.OpID
	AtMillis int64
	// SinceMillis is when a released hold was opened, and Choice the answer to its question, if it had one.
	SinceMillis int64
	Choice      Choice
	By, Reason  string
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
	Used                      // ends an approval, and is not stored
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

// Decision returns the last decision on the hold of a field other than an approval, or zero.
func (s Holds) Decision(f crdt.Field) Decision { return decisionOn(s.Decisions, f) }

// Approval returns the unused approval of a change of a field, or zero.
func (s Holds) Approval(f crdt.Field) Decision { return decisionOn(s.Approvals, f) }

// IsEmpty reports whether s has nothing to store.
func (s Holds) IsEmpty() bool {
	return len(s.Open)+len(s.Decisions)+len(s.Approvals) == 0 && !s.Watched && s.Search == nil
}

// retryWindow is how long after a retry the same hold counts as having stayed open.
const retryWindow = time.Hour

// ForgottenMillis returns when a decision of the kind Retried has no more effect.
func (d Decision) ForgottenMillis() int64 { return d.AtMillis + retryWindow.Milliseconds() }

// OpeningTime returns the SinceMillis that h gets if it is opened now. A hold with the same code keeps its time, also across a retry.
func (s Holds) OpeningTime(h *Hold, nowMillis int64) int64 {
	if old, held := s.Hold(h.Field); held && old.Code == h.Code {
		return old.SinceMillis
	}
	// A retry may give an outgoing edit a new version.
	if d := cmp.Or(s.Decision(h.Field), s.Approval(h.Field)); d.SinceMillis != 0 && d.Code == h.Code && (h.Outgoing || d.Version == h.Version) && nowMillis <= d.ForgottenMillis() {
		return d.SinceMillis
	}
	return nowMillis
}

// With returns s with h in place of any hold on its field. A decision on another code or version ends, but no approval.
func (s Holds) With(h Hold, nowMillis int64) Holds {
	h.SinceMillis = s.OpeningTime(&h, nowMillis)
	i, held := s.findHold(h.Field)
	if d := s.Decision(h.Field); d.Kind == Retried || d.isResolution() && held && (s.Open[i].Code != h.Code || s.Open[i].Version != h.Version) {
		s = s.WithDecision(Decision{Field: h.Field})
	}
	if s.Open = slices.Clone(s.Open); held {
		s.Open[i] = &h
	} else {
		s.Open = slices.Insert(s.Open, i, &h)
	}
	return s
}

// Without returns s without the hold of a field, and without an acknowledgment or a skip of that.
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

// WithDecision returns s with d in place of the last decision or approval on its field. The kinds Undecided and Used remove that.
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

// Release returns the decision to close h and try its change again. That approves the change if a brake, or a doubt that only an
// operator can settle, has held it. The holds whose time decides something start anew.
func (h *Hold) Release(nowMillis int64) Decision {
	d := Decision{Field: h.Field, Kind: Retried, Code: h.Code, Version: h.Version, AtMillis: nowMillis}
	kind, braked := h.Brake()
	if !braked && h.Code != CodeMaybeMoved {
		d.SinceMillis = h.SinceMillis
	}
	if braked && kind != BrakeSyncLoop || h.Outgoing && (h.Code == CodeLinkUnreadable || h.Code == CodeUnrecognized || h.Code == CodeEntryFromUnshared) {
		d.Kind = Approved
	}
	return d
}

// Braking returns whether the change that h describes, which has the code of a brake, is still held by that, or else whether it is to be
// counted now. Neither is so if an operator has approved it, or if its first attempt was counted.
func (s Holds) Braking(h *Hold) (held, counts bool) {
	old, _ := s.Hold(h.Field)
	if s.Approval(h.Field).Approves(h) {
		return false, false
	}
	held = old.Code == h.Code && old.Version == h.Version
	return held, !held && (!old.IsRefusal() || old.Version != h.Version)
}
