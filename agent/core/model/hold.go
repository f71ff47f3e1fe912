package model

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Hold is a field, or a whole record if Field is empty, whose syncing is stopped. It blocks nothing
// else.
type Hold struct {
	System string
	Record crdt.RecordID
	Field  crdt.Field
	Key    connectors.Key // local key, "" if there is none yet
	// Number is Record.Number of an unlinked record, which has no shadow. See waits.LocalNumber.
	Number string
	// Code is stable, such as "value.unmapped", "system.invalid" or a hub's reason. Message is for
	// operators and contains no field value.
	Code, Message string
	SinceMillis   int64
	// Outgoing means that a local edit is held. Incoming writes to the field wait too, so that the
	// edit is not overwritten. Otherwise an incoming version is held until a newer one replaces it.
	Outgoing bool
	// Quiet means that the hold does not alert when it opens. Unless it [Hold.IsIntended], it is a problem if it lasts.
	Quiet bool
	// Version is the held incoming version, or this agent's op that the hub refused.
	Version crdt.OpID
	// Value is the local value that has no mapping, or ""; see Problem. With a Subject, it is the name
	// of a file. With CodePersonUnknown, it is the user whom the failed write removed.
	Value string
	// Subject is the pact's field with withdrawn content, for CodeEntryNotRemoved and CodeEntryKeptElsewhere.
	// Field is then empty or names a report.
	Subject crdt.Field
	// Rival is the other local record with the same natural key, for CodeDuplicateKey.
	Rival connectors.Key
	// Refusal is set if the agent retries the held write by itself.
	Refusal Refusal
}

// IsMerged reports whether h belongs to a local record that a merge left unlinked. No read reopens
// such a hold.
func (h *Hold) IsMerged() bool { return h.Code == CodeMerged }

// KeepsDeletedRecord reports whether h belongs to the local copy of a record that was deleted elsewhere.
func (h *Hold) KeepsDeletedRecord() bool {
	return h.Code == CodeDeletedElsewhere || h.Code == CodeReferenced
}

// IsSkippable reports whether an operator may discard the held change.
func (h *Hold) IsSkippable() bool {
	_, braked := h.Brake()
	return h.Field != "" && h.Subject == "" || braked || h.IsRefusedEntry() || h.KeepsDeletedRecord() || h.Code == CodeErased || h.Code == CodeDeletedHere
}

// IsRefusedCreate reports whether h holds a record that the system refuses or fails to create.
func (h *Hold) IsRefusedCreate() bool {
	return h.Code == CodeCreateRefused || h.Code == CodeFailed && h.Field == "" && h.Refusal.Parent == h.Record
}

// IsRefusedEntry reports whether h holds an entry that the system refuses or fails to write.
func (h *Hold) IsRefusedEntry() bool {
	return h.IsRefusal() && h.Refusal.Parent != h.Record && h.Code != CodeEntryNotRemoved
}

// PactField returns the name of the held field in the pact. It differs from h.Field for an element
// of a set, for a part of a counter and for withdrawn content.
func (h *Hold) PactField() crdt.Field {
	if !h.Field.IsPart() {
		return cmp.Or(h.Subject, h.Field)
	}
	name, _, _ := strings.Cut(string(h.Field), "/")
	return crdt.Field(name)
}

// Brake returns the brake that opened a hold. It reports false for other holds.
func (h *Hold) Brake() (BrakeKind, bool) {
	kind, ok := strings.CutPrefix(h.Code, BrakePrefix)
	return BrakeKind(kind), ok
}

// CodeFor returns the code of the holds that offer a choice, or "" if none does.
func CodeFor(c Choice) string {
	switch {
	case c.IsSide():
		return CodeKeyCollision
	case c == ChooseCopy, c == ChooseLink:
		return CodeExisting
	}
	return ""
}

// IsConflict reports whether a hold is about a conflict.
func (h *Hold) IsConflict() bool { return h.Code == CodeConflictAsk || h.Code == CodeConflictMerge }

// unappliedCodes are the holds in which the system or the binding cannot accept a received
// value. Holds that only wait, such as a brake's, are not among them.
var unappliedCodes = []string{
	CodeInvalid, "system.denied", CodeFailed, "value.no_path", CodeStuck, CodeOverridden,
	codeUnmapped, "value.type", "value.invalid", "value.expression", "value.size", CodeTooComplex,
}

// IsUnapplied reports whether h holds a received value of a field that the system or the binding cannot accept.
func (h *Hold) IsUnapplied() bool {
	return !h.Outgoing && h.Field != "" && !h.Field.IsPart() && (h.Code == CodeUnsupported || !h.Quiet && slices.Contains(unappliedCodes, h.Code))
}

// IsUnappliedEntry reports whether h holds a received entry that the system does not accept.
func (h *Hold) IsUnappliedEntry() bool {
	return !h.Quiet && h.IsRefusedEntry() && slices.Contains(unappliedCodes, h.Code)
}

// Refusal is the retry state of a refused write. It is zero in all other holds. Times are Unix
// milliseconds.
type Refusal struct {
	Group string // the kind of write; see package waits
	// Parent is the record that was written. It is Hold.Record, except for an entry.
	Parent crdt.RecordID
	// FirstMillis and LastMillis are the first and the latest refusal of this version.
	FirstMillis, LastMillis int64
	// AlertMillis is when the quiet hold starts to alert, or 0.
	AlertMillis int64
	// RetryMillis is when the hold is retried regardless of its group, or 0.
	RetryMillis int64
	// Retries counts the refusals since the hold began to alert.
	Retries uint64
	// Due means that the hold no longer blocks the write.
	Due bool
}

// RefusalCause describes a refused write for waits.Refuse.
type RefusalCause struct {
	// Parent is as in Refusal.
	Parent crdt.RecordID
	// Subject is the pact's field or the collection that was written, or "" for a create.
	Subject string
	// Denied means that the system refused the account and not the content. That often ends within seconds.
	Denied bool
	// Blocked means that a change of another record may remove the cause; see Fault.IsBlocked.
	Blocked bool
	// NotBeforeMillis is the earliest retry of a write that may still take effect, with CodeFailed.
	NotBeforeMillis int64
	// Urgent makes the hold alert at once.
	Urgent bool
	// Unverified means that the write had other fields, so the system may have named the wrong one.
	Unverified bool
}

// IsRefusal reports whether the agent retries the held write by itself.
func (h *Hold) IsRefusal() bool { return h.Refusal.Group != "" }

// Cause identifies what a hold shares with those that the same action fixes: the system, code, field and
// direction, and for a refused write the system's reason. The holds of a cause are one item wherever
// holds are listed, counted or reported.
func (h *Hold) Cause() string {
	reason := ""
	if h.HasVendorReason() { // any other code is the reason
		reason = strings.Join(strings.Fields(particulars.ReplaceAllString(h.Message, " ")), " ")
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %t %q", h.System, h.Code, h.CauseField(), h.Outgoing, reason))
	return hex.EncodeToString(sum[:4])
}

// HasVendorReason reports whether the message of h is the system's own reason for rejecting a write.
func (h *Hold) HasVendorReason() bool {
	return strings.HasPrefix(h.Code, "system.") || h.Code == CodeCreateRefused
}

// particulars matches the parts of a message that differ between records: quoted values, and words with a
// digit or an @, such as numbers, IDs, times and addresses.
var particulars = regexp.MustCompile(`"[^"]*"|“[^”]*”|\B'[^']*'\B|\S*[\d@]\S*`)

// CauseField is PactField, except that a brake is one cause whichever fields it holds.
func (h *Hold) CauseField() crdt.Field {
	if _, braked := h.Brake(); braked {
		return ""
	}
	return h.PactField()
}

// reason returns the reason for a difference that h causes, unless an operator has resolved h. A quiet hold is intended
// only if it is listed here with the setting that causes it.
func (h *Hold) reason() verified.Reason {
	if h.Code == CodeUnsupported {
		return verified.Unsupported
	}
	if !h.Quiet || h.IsRefusal() {
		return verified.Held
	}
	switch h.Code {
	case codeUnmapped, CodePersonUnknown: // unmapped: keep
		return verified.Kept
	case CodeFileSize, CodeFileLoose, CodeRestricted, CodeEntryInternal, CodeOtherPact: // max, all_files, share_restricted, receive_as, pass_through
		return verified.Excluded
	case CodeRefUnresolved: // match or accept; a target that should be there is a difference of its own
		return verified.Excluded
	case CodeNotFound, CodeMissingElsewhere, CodeDeletedHere: // the record was moved out of a system's scope, or is a deleted ticket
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

// IsAboutPartner reports whether h only reports the state of another system.
func (h *Hold) IsAboutPartner() bool {
	return h.Code == CodeMergedElsewhere || h.Code == CodeMissingElsewhere || h.Code == CodeEntryKeptElsewhere
}

// Blocks reports whether h prevents writing the version op. An unresolved incoming reference is retried at every
// read, and a refused write when that is due, unless an operator has skipped it.
func (h *Hold) Blocks(op crdt.OpID, skipped bool) bool {
	switch {
	case h.Code == CodePersonUnknown:
		return false
	case h.Outgoing:
		return true
	}
	return h.Version == op && (skipped || h.Code != CodeRefUnresolved && !h.Refusal.Due)
}

// Explain returns d with the reason that h gives for it. decision is the last one on its field.
func (h *Hold) Explain(d verified.Difference, decision Decision) verified.Difference {
	d.Code, d.Message, d.Outgoing, d.Reason = h.Code, h.Message, h.Outgoing, h.reason()
	if decision.Resolves(h) && (decision.Kind == Skipped || h.isFinal()) {
		d.Reason = verified.Accepted
	}
	return d
}

// MayRelease reports whether h is a refusal that is not due already, and need not wait for the effect of its last attempt.
func (h *Hold) MayRelease(nowMillis int64) bool {
	return h.IsRefusal() && !h.Refusal.Due && (h.Code != CodeFailed || h.Refusal.RetryMillis <= nowMillis)
}
