package waits

import (
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/crdt"
)

// ExplainHold returns d with the reason that the hold h gives for it.
func ExplainHold(tx store.Tx, d verified.Difference, h *Hold) (verified.Difference, error) {
	r, resolved, err := ResolutionOf(tx, h)
	d.Code, d.Message, d.Outgoing, d.Reason = h.Code, h.Message, h.Outgoing, h.reason()
	if resolved && (r.Skip || h.isFinal()) {
		d.Reason = verified.Accepted
	}
	return d, err
}

// reason returns the reason for a difference that h causes, unless an operator has resolved h. A quiet hold is intended
// only if it is listed here with the setting that causes it.
func (h *Hold) reason() verified.Reason {
	if !h.Quiet || h.IsRefusal() {
		return verified.Held
	}
	switch h.Code {
	case codeUnmapped, CodePersonUnknown: // unmapped: keep
		return verified.Kept
	case CodeFileSize, CodeRestricted, CodeEntryInternal: // max, share_restricted, receive_as
		return verified.Excluded
	case CodeRefUnresolved: // match or accept; a target that should be there is a difference of its own
		return verified.Excluded
	case CodeNotFound, CodeMissingElsewhere: // the record was moved out of a system's scope
		return verified.OutOfScope
	case CodeRefWaiting, CodeMaybeMoved, CodeDeferred, CodeReferenced, CodeFileUnavailable, CodeExisting, CodeConflictMerge:
		return verified.Waiting
	}
	return verified.Held
}

// IsIntended reports whether h only records the effect of a setting. Any other hold keeps a change from arriving.
func (h *Hold) IsIntended() bool { return h.reason().Outcome() == verified.Intended }

// IsWait reports whether h is expected to end by itself.
func (h *Hold) IsWait() bool { return h.reason() == verified.Waiting }

// isFinal reports whether the cause of h may be permanent, so that acknowledging h accepts the difference.
func (h *Hold) isFinal() bool {
	switch h.Code {
	case CodeEntryCopyChanged, CodeEntryDeleteDenied, CodeEntryNotRemoved, CodeEntryInternal, CodeEntryUpdateUnsupported,
		CodeFileReplaced, CodeFileSize, CodeFileUnavailable, CodeDenied, CodeRecordInvalid,
		CodeNotFound, CodeDeletedHere, CodeDeletedElsewhere, CodeMergedHere, CodeMerged, CodeErased, CodeDuplicate:
		return true
	}
	return h.Quiet && !h.IsWait() && h.Refusal.AlertMillis == 0
}

// limitationID is the pseudo-record whose resolutions are those of [AcceptLimitation].
var limitationID = crdt.RecordID([]byte("limitations-----"))

// AcceptLimitation stores that an operator accepts that a system cannot store or return a field or collection of the
// pact. The field "" stands for a system that cannot be read at all.
func AcceptLimitation(t *txn.Txn, system string, f crdt.Field, by string) error {
	return resolutionRow(system, limitationID, f).Put(t.Tx, Resolution{AtMillis: t.Now, By: by})
}

// IsLimitationAccepted reports whether [AcceptLimitation] was called for a field.
func IsLimitationAccepted(tx store.Tx, system string, f crdt.Field) (bool, error) {
	_, accepted, err := resolutionRow(system, limitationID, f).Get(tx)
	return accepted, err
}

// IsAboutPartner reports whether h only reports the state of another system.
func (h *Hold) IsAboutPartner() bool {
	return h.Code == CodeMergedElsewhere || h.Code == CodeMissingElsewhere || h.Code == CodeEntryKeptElsewhere
}
