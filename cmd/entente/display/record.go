package display

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

var events = map[string]string{
	"edited":            "a local edit was found",
	"refused":           "the hub refused the edit",
	"resolved":          "the conflict was resolved",
	"writing":           "a write began",
	"confirmed":         "the written value was read back",
	"unchanged":         "the system already had an equivalent value, so nothing was written",
	"echo":              "a change caused by Entente's own write was not sent",
	"unsent":            "a local edit was not sent, because the field is receive-only",
	"kept_local":        "a change by an automation was not sent",
	"overwritten":       "a local value that was not shared is overwritten; it is kept as a conflict",
	"kept_person":       "each side keeps its own person",
	"overruled":         "a local edit was not sent, because it does not lift the unsubscribe",
	"failed":            "a write failed",
	"in_doubt":          "a write may or may not have taken effect",
	"late":              "a write whose result was unknown took effect later",
	"held":              "an inbox item was opened",
	"hold_closed":       "an inbox item was closed",
	"shared":            "the record was shared",
	"created":           "the record was created",
	"left_scope":        "the record is no longer selected, and stopped syncing",
	"reentered_scope":   "the record is selected and syncs again",
	"deleted_elsewhere": "another side's deletion was applied",
}

// Event describes the kind of a TraceEvent. It returns a kind that explains itself unchanged.
func Event(kind string) string { return cmp.Or(events[kind], kind) }

// TimeSource returns the source of an edit's time in parentheses after a space, or "".
func TimeSource(e *adminv1.TraceEvent) string {
	return map[string]string{
		"history": " (time from the system's history)", "commit": " (time of the record's last change)",
		"webhook": " (time of the webhook)", "poll": " (time of the poll that found it)",
		"reaction": " (time of the edit that set off the rule)",
	}[e.Evidence]
}

// Uncertainty returns a clause that follows the time of an edit, or "" if the time is exact.
func Uncertainty(e *adminv1.TraceEvent) string {
	if d := e.Uncertainty.AsDuration(); d > 0 {
		return fmt.Sprintf(", or up to %s earlier", d)
	}
	return ""
}

// FieldState returns a predicate for the system of s, such as "has the current value".
func FieldState(s *adminv1.FieldInSystem) string {
	if s.FileWaits {
		return "has a new file that waits for its comment"
	}
	if s.State == adminv1.FieldInSystem_STATE_DIFFERENT && s.Hold.GetOutgoing() && s.Hold.GetField() != "" {
		return "has a local edit that was not sent"
	}
	return map[adminv1.FieldInSystem_State]string{
		adminv1.FieldInSystem_STATE_NO_RECORD: "does not have the record", adminv1.FieldInSystem_STATE_NO_VALUE: "has no synced value",
		adminv1.FieldInSystem_STATE_CURRENT: "has the current value", adminv1.FieldInSystem_STATE_DIFFERENT: "has a different version",
		adminv1.FieldInSystem_STATE_UNWRITABLE: "lacks the current value, because the field cannot be written there",
	}[s.State]
}

// DescribeField returns a predicate for a field, such as `is "open"` or "has 3 entries".
func DescribeField(f *adminv1.ExplainFieldResponse) string {
	switch {
	case f.Current == nil && len(f.Parts) == 0:
		return "has no value"
	case f.Current != nil:
		return "is " + Quoted(f.Current.Version.Value)
	case f.Shape == adminv1.ExplainFieldResponse_SHAPE_COLLECTION && len(f.Parts) == 1:
		return "has 1 entry"
	case f.Shape == adminv1.ExplainFieldResponse_SHAPE_COLLECTION:
		return fmt.Sprintf("has %d entries", len(f.Parts))
	case f.CounterTotal != nil:
		return "is " + *f.CounterTotal
	case f.Shape == adminv1.ExplainFieldResponse_SHAPE_COUNTER:
		return "has no known total"
	}
	return fmt.Sprintf("is %q", Elements(f))
}

// Elements returns the sorted elements of a set.
func Elements(f *adminv1.ExplainFieldResponse) (elements []string) {
	for _, part := range f.Parts {
		if v := part.Version.Value; v != nil && v.Kind != adminv1.FieldValue_KIND_REMOVED {
			elements = append(elements, v.Text)
		}
	}
	slices.Sort(elements)
	return elements
}

// Quoted returns a value for use within a sentence. v may be nil.
func Quoted(v *adminv1.FieldValue) string {
	switch {
	case v == nil:
		return "(unknown)"
	case v.Kind == adminv1.FieldValue_KIND_UNSPECIFIED && strings.Contains(v.Text, `"`) && strconv.CanBackquote(v.Text):
		return "`" + v.Text + "`" // such as an address
	case v.Kind == adminv1.FieldValue_KIND_UNSPECIFIED:
		return strconv.Quote(v.Text)
	}
	return admin.ValueText(v)
}

// ChildrenUsage describes the flag --children.
const ChildrenUsage = "also share the children of a shared ticket, such as the stories and tasks of a labeled epic; a restricted child stays"

// AllFilesUsage describes the flag --all-files.
const AllFilesUsage = "also send the files that no shared comment or description shows; the file of a restricted comment or a work note can then leave too"

// SyncCause explains why a record was not synced. It returns "" if r has no cause.
func SyncCause(r *adminv1.SyncRecordResponse) string {
	return map[adminv1.SyncRecordResponse_Cause]string{
		adminv1.SyncRecordResponse_CAUSE_HUB_UNREACHABLE: "the hub is unreachable; Entente continues when it is back",
		adminv1.SyncRecordResponse_CAUSE_IN_PROGRESS:     "Entente is still working on it",
		adminv1.SyncRecordResponse_CAUSE_PAUSED:          "the system is paused",
		adminv1.SyncRecordResponse_CAUSE_RESTRICTED:      "it is restricted in its system; lift the restriction, or set share_restricted in " + r.BindingFile,
		adminv1.SyncRecordResponse_CAUSE_ERASED:          "it was erased from the sync",
		adminv1.SyncRecordResponse_CAUSE_UNLINKED:        "it was unlinked or excluded",
		adminv1.SyncRecordResponse_CAUSE_MATCH_FAILED:    "the match in " + r.BindingFile + " fails for it: " + r.MatchError,
		adminv1.SyncRecordResponse_CAUSE_NO_MATCH:        "it does not satisfy the match in " + r.BindingFile + "; change the record or the match",
		adminv1.SyncRecordResponse_CAUSE_NO_FIELDS:       r.BindingFile + " sends no field",
		adminv1.SyncRecordResponse_CAUSE_HELD:            "it waits in the inbox",
		adminv1.SyncRecordResponse_CAUSE_DELETED:         "it was deleted here or on another side",
		adminv1.SyncRecordResponse_CAUSE_OUT_OF_SCOPE:    "it no longer satisfies the condition for sharing, or is restricted",
	}[r.Cause]
}

// SyncSummary describes the outcome of SyncRecord. cause is the text for r.Cause, such as that of SyncCause.
func SyncSummary(r *adminv1.SyncRecordResponse, cause string) string {
	record := r.LocalRecord.System + ": " + cmp.Or(r.LocalRecord.Number, r.LocalRecord.Key)
	exception := ""
	if r.FileWaits {
		exception = "; a new file still waits for its comment"
	}
	switch r.State {
	case adminv1.SyncRecordResponse_STATE_SHARED:
		return record + " is now shared in sync " + r.Pact + exception
	case adminv1.SyncRecordResponse_STATE_REFRESHED:
		return record + " was refreshed in sync " + r.Pact + exception
	case adminv1.SyncRecordResponse_STATE_PENDING:
		return record + " is not synced yet: " + cause
	}
	return record + " is not shared: " + cause
}

// LinkSummary describes the preview or the outcome of ChangeLink, with the names in req.
func LinkSummary(req *adminv1.ChangeLinkRequest, resp *adminv1.ChangeLinkResponse) string {
	subject, verb, state := fmt.Sprintf("records %s and %s", req.Record, req.Other), "are", "merged"
	switch resp.Action {
	case adminv1.LinkAction_LINK_ACTION_LINK:
		subject, verb, state = "record "+req.Record, "is", fmt.Sprintf("linked to %s in %s", req.Other, resp.System)
	case adminv1.LinkAction_LINK_ACTION_FOLLOW:
		subject, verb, state = "record "+req.Record, "is", fmt.Sprintf("followed by %s in %s", req.Other, resp.System)
	case adminv1.LinkAction_LINK_ACTION_UNLINK:
		subject, verb, state = "record "+req.Record, "is", "unlinked from "+resp.System
	case adminv1.LinkAction_LINK_ACTION_UNMERGE:
		state = "separate"
	}
	switch {
	case resp.AlreadyDone:
		return fmt.Sprintf("%s %s already %s", subject, verb, state)
	case resp.State == adminv1.ChangeState_CHANGE_STATE_DONE:
		return fmt.Sprintf("%s %s now %s", subject, verb, state)
	}
	return fmt.Sprintf("%s would be %s, which changes %s", subject, state, admin.Count(len(resp.Changes), "field"))
}
