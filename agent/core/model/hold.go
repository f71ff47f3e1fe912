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

// A hold is incoming if it stops a write to the system, and outgoing if it stops a local edit from being sent. An operator may
// acknowledge a hold, which silences it, or skip it, which discards the held change. To release a hold is to try its change
// again. A refusal is a write that the system has rejected, and that the agent retries by itself. Content is withdrawn if its
// author has stopped sharing it. A verification compares all records with the pact, and gives a reason for each difference.

// Hold records that the syncing of a field has stopped, and why. If Field is empty, the hold is about the whole record. A hold
// blocks nothing else: if a ticket's priority has no mapping, its other fields still sync.
type Hold struct {
	System string
	Record crdt.RecordID
	Field  crdt.Field
	Key    connectors.Key // the local key, or "" if there is no local record yet
	// Number is the number that users see, such as "OPS-12". It is set for an unlinked record, which has no shadow to keep the
	// number. See waits.LocalNumber.
	Number string
	// Code is stable, such as "value.unmapped", "system.invalid" or the reason for which the hub has refused an op.
	// Message is for operators, and contains no field value.
	Code, Message string
	// SinceMillis is when the hold was opened.
	SinceMillis int64
	// Outgoing is true if a local edit is held. Incoming writes to the field then wait too, so that they do not overwrite the
	// edit. Outgoing is false if an incoming version is held, which lasts until a newer version replaces it.
	Outgoing bool
	// Quiet is true if the hold does not alert when it opens. A quiet hold that lasts is still a problem, unless it only records
	// the effect of a setting; see [Hold.IsIntended].
	Quiet bool
	// Version is the held incoming version, or this agent's op that the hub refused.
	Version crdt.OpID
	// Value is usually the local value that has no mapping, or ""; see Problem.Value. If Subject is set, Value is the name of a
	// file. With CodePersonUnknown, Value is the user whom the failed write has removed.
	Value string
	// Subject is set only with CodeEntryNotRemoved and CodeEntryKeptElsewhere. It is the pact's field, such as "comments", whose
	// content was withdrawn. Field is then empty or names a report. For the holds of migrations, see [MigrationCodes].
	Subject crdt.Field
	// Rival is the other local record with the same natural key, for CodeDuplicateKey.
	Rival connectors.Key
	// Referrer is the foreign key that blocks a delete, for CodeReferenced. It is zero if the database has not named one.
	Referrer connectors.Referrer
	// Reused is true for CodeKeyCollision if the database has lost a row, and has given its id to the held row.
	Reused bool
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
	isFieldChange := h.Field != "" && h.Subject == "" && !h.IsOfMigration()
	return isFieldChange || braked || h.IsRefusedEntry() || h.isAboutDeletion()
}

// isAboutDeletion reports whether h belongs to a record that was deleted, here or elsewhere, or erased.
func (h *Hold) isAboutDeletion() bool {
	return h.KeepsDeletedRecord() || h.Code == CodeErased || h.Code == CodeDeletedHere
}

// IsRefusedCreate reports whether h holds a record that the system refuses or fails to create.
func (h *Hold) IsRefusedCreate() bool {
	// CodeFailed is also used for fields and entries. The hold of a create has no field, and is its own Refusal.Parent.
	return h.Code == CodeCreateRefused || h.Code == CodeFailed && h.Field == "" && h.Refusal.Parent == h.Record
}

// IsRefusedEntry reports whether h holds an entry that the system refuses or fails to write.
func (h *Hold) IsRefusedEntry() bool {
	// Only the hold of an entry has another record as its parent. CodeEntryNotRemoved is about removing an entry, not writing it.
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

// Brake returns the kind of the brake that opened h. It reports false if no brake opened h.
func (h *Hold) Brake() (BrakeKind, bool) {
	kind, ok := strings.CutPrefix(h.Code, BrakePrefix)
	return BrakeKind(kind), ok
}

// Offers reports whether an operator may answer h with the choice c.
func (h *Hold) Offers(c Choice) bool {
	if c.IsSide() {
		return h.Code == CodeKeyCollision || h.Code == CodeInitialMismatch
	}
	return h.Code == CodeExisting && (c == ChooseCopy || c == ChooseLink)
}

// IsOfMigration reports whether a migration has opened h.
func (h *Hold) IsOfMigration() bool { return slices.Contains(MigrationCodes(), h.Code) }

// IsConflict reports whether a hold is about a conflict.
func (h *Hold) IsConflict() bool { return h.Code == CodeConflictAsk || h.Code == CodeConflictMerge }

// unappliedCodes are the codes of the holds in which the system or the binding cannot accept a received value. Holds that only
// wait, such as the holds of a brake, are not among them.
var unappliedCodes = []string{
	CodeInvalid, "system.denied", CodeFailed, "value.no_path", CodeStuck, CodeOverridden,
	codeUnmapped, "value.type", "value.invalid", "value.expression", "value.size", CodeTooComplex,
}

// IsUnapplied reports whether h holds a received value of a field that the system or the binding cannot accept.
func (h *Hold) IsUnapplied() bool {
	isReceivedField := !h.Outgoing && h.Field != "" && !h.Field.IsPart()
	// A hold with CodeUnsupported is quiet and still counts. The other codes count only once the hold alerts.
	return isReceivedField && (h.Code == CodeUnsupported || !h.Quiet && slices.Contains(unappliedCodes, h.Code))
}

// IsUnappliedEntry reports whether h holds a received entry that the system does not accept.
func (h *Hold) IsUnappliedEntry() bool {
	return !h.Quiet && h.IsRefusedEntry() && slices.Contains(unappliedCodes, h.Code)
}

// Refusal is the retry state of a write that the system has refused. The agent retries such a write by itself. Refusal is zero
// in all other holds. Times are Unix milliseconds.
type Refusal struct {
	// Group names the refusals of the same kind, such as all denied comments. Package waits retries them one at a time.
	Group string
	// Parent is the record that was written. It usually equals Hold.Record. For an entry, it is the record that has the entry.
	Parent crdt.RecordID
	// FirstMillis and LastMillis are the times of the first and the latest refusal of this version.
	FirstMillis, LastMillis int64
	// AlertMillis is when the quiet hold starts to alert, or 0.
	AlertMillis int64
	// RetryMillis is when the write is retried without waiting for its turn in the group, or 0.
	RetryMillis int64
	// Retries counts the refusals since the hold began to alert.
	Retries uint64
	// Due is true if the write is to be retried now. The hold stays open, but no longer blocks the write.
	Due bool
}

// RefusalCause describes a refused write for waits.Refuse.
type RefusalCause struct {
	// Parent is the record that was written. For an entry, it is the record that has the entry.
	Parent crdt.RecordID
	// Subject is the pact's field or the collection that was written, or "" for a create.
	Subject string
	// Denied is true if the system has refused the account and not the content. Such a refusal often ends within seconds.
	Denied bool
	// Blocked is true if a change of another record may remove the cause; see Fault.IsBlocked.
	Blocked bool
	// NotBeforeMillis is the earliest time at which to retry a failed write that may still take effect. It is used with
	// CodeFailed.
	NotBeforeMillis int64
	// Urgent makes the hold alert at once.
	Urgent bool
	// Unverified is true if the write had further fields, so that the system may have blamed the wrong field.
	Unverified bool
}

// IsRefusal reports whether the agent retries the held write by itself.
func (h *Hold) IsRefusal() bool { return h.Refusal.Group != "" }

// Cause returns an ID that is the same for all holds that one action would fix, such as adding a missing mapping. It is a hash
// of the system, the code, the field and the direction. For a refused write it also covers the system's reason, without the
// particulars of the record, and for a blocked delete the foreign key. The holds of one cause are a single item wherever holds are listed, counted or reported.
func (h *Hold) Cause() string {
	reason := h.Referrer.Name // for most holds, the code says it all
	switch {
	case h.HasVendorReason():
		reason = strings.Join(strings.Fields(particulars.ReplaceAllString(h.Message, " ")), " ")
	case h.Reused:
		reason = "reused"
	}
	// A migration stops both directions, and one answer ends that.
	outgoing := h.Outgoing || h.IsOfMigration() && h.Code != CodeMigrationDiffers
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %t %q", h.System, h.Code, h.CauseField(), outgoing, reason))
	return hex.EncodeToString(sum[:4])
}

// HasVendorReason reports whether the message of h is the system's own reason for rejecting a write.
func (h *Hold) HasVendorReason() bool {
	return strings.HasPrefix(h.Code, "system.") || h.Code == CodeCreateRefused
}

// particulars matches the parts of a message that differ between records: quoted values, and words with a
// digit or an @, such as numbers, IDs, times and addresses.
var particulars = regexp.MustCompile(`"[^"]*"|“[^”]*”|\B'[^']*'\B|\S*[\d@]\S*`)

// CauseField returns the field that counts for [Hold.Cause]. That is PactField, or "" for a brake, because all holds of a brake
// have one cause. The same is true of a migration of rows.
func (h *Hold) CauseField() crdt.Field {
	if _, braked := h.Brake(); braked || h.Code == CodeMigrationReview {
		return ""
	}
	return h.PactField()
}

// reason returns how a verification classifies the difference that h causes, as long as no operator has resolved h. A quiet hold
// counts as intended, which means that the user has chosen the difference, only if its code is listed here. The comments name the
// settings that cause those holds.
func (h *Hold) reason() verified.Reason {
	if h.Code == CodeUnsupported {
		return verified.Unsupported
	}
	if !h.Quiet || h.IsRefusal() {
		return verified.Held
	}
	switch h.Code {
	case codeUnmapped, CodePersonUnknown: // the setting "unmapped: keep"
		return verified.Kept
	case CodeFileSize, CodeFileLoose, CodeRestricted, CodeEntryInternal, CodeFileOfInternal, CodeOtherPact, CodeKeyOutOfScope:
		// The settings are max, all_files, share_restricted, receive_as, pass_through and the role busy.
		return verified.Excluded
	case CodeRefUnresolved:
		// The setting is match or accept. If the reference's target should be there, it is reported as a difference of its own.
		return verified.Excluded
	case CodeNotFound, CodeMissingElsewhere, CodeDeletedHere: // the record was moved out of a system's scope, or is a deleted ticket
		return verified.OutOfScope
	case CodeRefWaiting, CodeMaybeMoved, CodeDeferred, CodeReferenced, CodeFileUnavailable, CodeExisting, CodeConflictMerge, CodeMigrationChecking:
		return verified.Waiting
	}
	return verified.Held
}

// IsIntended reports whether h only records the effect of a setting, such as a file that exceeds the size limit that the user
// has chosen. Any other hold keeps a change from arriving that should arrive.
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
	// Any other quiet hold is final, unless it is expected to end by itself or is going to alert.
	return h.Quiet && !h.IsWait() && h.Refusal.AlertMillis == 0
}

// IsAboutPartner reports whether h only reports the state of another system.
func (h *Hold) IsAboutPartner() bool {
	return h.Code == CodeMergedElsewhere || h.Code == CodeMissingElsewhere || h.Code == CodeEntryKeptElsewhere
}

// Blocks reports whether h prevents writing the incoming version op. skipped is true if an operator has skipped h.
//
// An outgoing hold blocks every version, and an incoming hold blocks only the version that it holds. An unresolved reference and
// a refused write that is due are tried again, unless h was skipped. CodePersonUnknown never blocks, because the next write
// applies the binding's policy for unknown people.
func (h *Hold) Blocks(op crdt.OpID, skipped bool) bool {
	switch {
	case h.Code == CodePersonUnknown:
		return false
	case h.Outgoing:
		return true
	}
	mayRetry := h.Code == CodeRefUnresolved || h.Refusal.Due
	return h.Version == op && (skipped || !mayRetry)
}

// Explain returns the difference d with the code, message and reason that h gives for it. decision is the last decision on the
// field of h. The difference counts as accepted if an operator has skipped h, or has acknowledged a cause that may be permanent.
func (h *Hold) Explain(d verified.Difference, decision Decision) verified.Difference {
	d.Code, d.Message, d.Outgoing, d.Reason = h.Code, h.Message, h.Outgoing, h.reason()
	if decision.Resolves(h) && (decision.Kind == Skipped || h.isFinal()) {
		d.Reason = verified.Accepted
	}
	return d
}

// MayRelease reports whether h holds a refused write that may be made due now. It reports false if the write is already due. It
// also reports false before the retry time of a failed write, whose last attempt may still take effect.
func (h *Hold) MayRelease(nowMillis int64) bool {
	return h.IsRefusal() && !h.Refusal.Due && (h.Code != CodeFailed || h.Refusal.RetryMillis <= nowMillis)
}
