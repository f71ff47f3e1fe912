package display

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// UndoSummary describes the preview or the outcome of UndoEdits.
func UndoSummary(resp *adminv1.UndoEditsResponse) string {
	revert, restore, remove, skip := "would revert ", ", bring back ", ", delete ", "skip"
	if resp.State == adminv1.ChangeState_CHANGE_STATE_DONE {
		revert, restore, remove, skip = "reverted ", ", brought back ", ", deleted ", "skipped"
	}
	summary := revert + admin.Count(int(resp.Reverted-resp.RestoredRecords-resp.DeletedRecords), "field")
	if resp.RestoredRecords > 0 {
		summary += restore + admin.Count(int(resp.RestoredRecords), "deleted "+resp.Noun)
	}
	if resp.DeletedRecords > 0 {
		summary += remove + admin.Count(int(resp.DeletedRecords), "new "+resp.Noun)
	}
	return fmt.Sprintf("%s and %s %d", summary, skip, resp.Skipped)
}

// UndoUnchanged names the systems that an undo does not put back, or returns "".
func UndoUnchanged(resp *adminv1.UndoEditsResponse) string {
	if len(resp.Unchanged) == 0 {
		return ""
	}
	return "the undo cannot write to " + strings.Join(resp.Unchanged, " and ") + " what is only sent from there; the other systems go back, so correct those records there yourself"
}

// UndoAction says what an undo does, such as "Put 1,000 rows back as they were at 14:05 UTC". since is zero unless the undo takes back
// everything from that time on.
func UndoAction(resp *adminv1.UndoEditsResponse, since, now time.Time) string {
	records, were := admin.Count(int(resp.Records), cmp.Or(resp.Noun, "record")), "they were"
	if resp.Records == 1 {
		were = "it was"
	}
	switch since = since.UTC(); {
	case since.IsZero() || since.Before(resp.Reach.AsTime()):
		return "Undo these changes of " + records
	case since.Format(time.DateOnly) == now.UTC().Format(time.DateOnly):
		return fmt.Sprintf("Put %s back as %s at %s", records, were, since.Format("15:04 MST"))
	}
	return fmt.Sprintf("Put %s back as %s on %s", records, were, since.Format("January 2 at 15:04 MST"))
}

// UndoValues returns the present value of a change and its value after the undo. The latter is "" if the change is skipped.
func UndoValues(f *adminv1.UndoField) (now, after string) {
	switch f.Kind {
	case adminv1.UndoField_KIND_DELETED_RECORD:
		now, after = "(deleted)", "(brought back)"
	case adminv1.UndoField_KIND_NEW_RECORD:
		now, after = "(new)", "(deleted)"
	case adminv1.UndoField_KIND_MESSAGE:
		now = "(posted)"
	default:
		now, after = admin.ValueText(f.Current.GetValue()), cmp.Or(f.PreviousLocal, admin.ValueText(f.Previous))
	}
	if f.Code != "" {
		return now, ""
	}
	return now, after
}

// UndoRows returns the changes of an undo as rows for a CSV file, after a header. A deleted record has a further row for each value.
func UndoRows(resp *adminv1.UndoEditsResponse) [][]string {
	rows := [][]string{{"record", "local records", "field", "site", "edited", "now", "after the undo", "skip reason"}}
	for _, f := range resp.Fields {
		locals := lists.Map(f.LocalRecords, func(l *adminv1.LocalRecord) string { return l.System + ":" + cmp.Or(l.Number, l.Key) })
		add := func(field, now, after string) {
			edited := f.Current.GetAt().AsTime().Format(time.RFC3339)
			rows = append(rows, []string{f.Record, strings.Join(locals, " "), field, f.Current.GetSite(), edited, now, after, f.Code})
		}
		now, after := UndoValues(f)
		add(f.Field, now, after)
		for _, name := range lists.SortedKeys(f.Values) {
			add(name, now, f.Values[name])
		}
	}
	return rows
}
