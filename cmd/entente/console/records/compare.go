package records

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// A verdict says how the sides of a field relate. Rows are sorted by it, the highest first.
type verdict int

const (
	verdictSame verdict = iota
	// verdictUnknown means that no difference is known, but a side has no copy or does not sync, so the sides may differ anyway.
	verdictUnknown
	verdictSeparate
	verdictDiffers
	verdictOnItsWay
	verdictWaiting
)

// String returns the text of the verdict's badge, or "" if the verdict has no badge.
func (v verdict) String() string {
	return []string{"In sync", "", "Separate", "Differs", "Syncing", "Waiting"}[v]
}

// row is one field, or one change that waits, with a cell for each side.
type row struct {
	Field   string
	Verdict verdict
	Cells   []cell
}

type cell struct {
	Label, Value string
	IsChoice     bool
	// Reason says why the side differs, or is "".
	Reason string
	// Fix is set in the side that lacks a change which waits in the inbox.
	Fix *fix
}

// fix has the actions for one change of an inbox item. The item's page has any others.
type fix struct {
	Item, Record, Button string
	CanRetry             bool
	// Skip is nil if the change cannot be skipped.
	Skip *inboxtext.Label
}

// unsharedReasons explains the values of FieldInCopy.unshared that have a plain cause.
var unsharedReasons = map[string]string{
	"overwritten.automation": "Set by an automation, which is not sent.",
	"overwritten.one_way":    "Changes here don’t sync back.",
	"overwritten.discarded":  "This edit was skipped.",
}

// compare returns the row of a field, and whether it is worth showing: two sides sync it, and one has a value.
func compare(sides []side, f *adminv1.ExplainFieldResponse, copies []*adminv1.FieldInCopy) (r row, isShown bool) {
	copies = lists.FilterBy(copies, (*adminv1.FieldInCopy).GetField, f.Field)
	r.Field = f.Field
	fieldType, syncing := pact.FieldType(cmp.Or(copies...).GetType()), 0
	shared := sharedText(f, fieldType)
	for _, s := range sides {
		c, v := cell{Label: label(f.Field), Value: shared, IsChoice: fieldType == pact.TypeEnum}, verdictSame
		local := lists.FindBy(copies, (*adminv1.FieldInCopy).GetSystem, s.System)
		if display.IsLocal(s.SystemCopy) && local != nil {
			v = c.compare(s, local, lists.FindBy(f.Systems, (*adminv1.FieldInSystem).GetSystem, s.System))
		} else if f.Pending {
			v, c.Reason = verdictOnItsWay, "Not sent yet."
		}
		if display.CopyState(s.SystemCopy).Text != "" {
			v = max(v, verdictUnknown)
		}
		if !display.IsLocal(s.SystemCopy) || local.GetSends() || local.GetReceives() || local.GetNoted() {
			syncing++
		}
		r.Cells, r.Verdict, isShown = append(r.Cells, c), max(r.Verdict, v), isShown || c.Value != "" || v > verdictSame && c.Reason == unidentified
	}
	// The name of the status repeats the status, unless it is all that a side gets.
	isShown = isShown && (f.Field != "status_name" || r.Verdict == verdictSeparate)
	return r, isShown && syncing >= min(len(sides), 2)
}

const unidentified = "Entente cannot identify this person, so each side keeps its own."

// compare turns a cell with the shared value into that of one of the agent's systems.
func (c *cell) compare(record side, local *adminv1.FieldInCopy, in *adminv1.FieldInSystem) verdict {
	isCurrent, isEmpty := in.GetState() == adminv1.FieldInSystem_STATE_CURRENT, c.Value == ""
	switch c.Label = inboxtext.Capitalize(local.Label); {
	case local.Value != nil:
		c.Value = shorten(local.Value.Text, pact.FieldType(local.Type))
	case len(local.Entries) > 0:
		c.Value = web.Number(len(local.Entries)) + " synced"
	case !isCurrent:
		c.Value = ""
	}
	v := verdictDiffers
	switch {
	case record.Key == "":
		return verdictSame
	case !local.Sends && !local.Receives && local.Noted:
		v, c.Reason = verdictSeparate, "Keeps its own, and gets a note about changes."
	case !local.Sends && !local.Receives:
		v, c.Reason = verdictSeparate, "Each side keeps its own."
	case in.GetUnidentifiedPerson():
		v, c.Reason = verdictSeparate, unidentified
	case in.GetFileWaits():
		v, c.Reason = verdictOnItsWay, "A new file waits for its comment."
	case isCurrent, isEmpty && c.Value == "":
		return verdictSame
	case in.GetState() == adminv1.FieldInSystem_STATE_UNWRITABLE:
		c.Reason = "Entente cannot change this field here."
	case in.GetHold() != nil:
		c.Reason = inboxtext.OfHold(in.Hold, record.Title).Headline + "."
	case local.Unshared == "overwritten.default", local.Unshared == "overwritten.follower":
		v, c.Reason = verdictSeparate, "This side’s own value."
	case local.Unshared != "":
		c.Reason = cmp.Or(unsharedReasons[local.Unshared], "This value was not sent.")
	case !local.Receives:
		c.Reason = "Changes don’t sync to this side."
	case record.State != adminv1.SystemCopy_STATE_SYNCING:
		c.Reason = "This side does not sync now."
	case isEmpty:
		c.Reason = "This value was not sent."
	default:
		v, c.Reason = verdictOnItsWay, "The latest change has not arrived."
	}
	return v
}

// sharedText returns the value that all sides should have, or "" if it is empty or unknown.
func sharedText(f *adminv1.ExplainFieldResponse, fieldType pact.FieldType) string {
	switch {
	case f.Shape == adminv1.ExplainFieldResponse_SHAPE_SET:
		return clip(strings.Join(display.Elements(f), ", "))
	case f.Shape == adminv1.ExplainFieldResponse_SHAPE_COUNTER:
		return f.GetCounterTotal()
	case len(f.Parts) > 0:
		return web.Number(len(f.Parts)) + " synced"
	}
	return shorten(display.ValueText(f.Current.GetVersion().GetValue()), fieldType)
}

func shorten(text string, fieldType pact.FieldType) string {
	if fieldType == pact.TypeRichText {
		return display.PlainText(text, maxValueRunes)
	}
	return inboxtext.Excerpt(text, maxValueRunes)
}

// addWaiting marks the row of a change that waits in the inbox. A comment, a file or a whole record gets a row of its own.
func (v *recordView) addWaiting(item *adminv1.InboxItem, change *adminv1.InboxRecord) {
	r := v.rowFor(change.Field)
	// A conflict lies in no system. Otherwise the item's system has made the change, or lacks it.
	own := slices.IndexFunc(v.Sides, func(s side) bool { return display.IsLocal(s.SystemCopy) && s.System == item.System.GetName() })
	source, target := max(own, 0), len(v.Sides)-1
	if source == target {
		target = 0
	}
	if !item.Outgoing && own >= 0 {
		source, target = target, source
	}
	if value := &r.Cells[source].Value; item.Kind != adminv1.InboxItem_KIND_CONFLICT && (*value == "" || item.Outgoing && change.Waiting != nil) {
		if *value = clip(change.Waiting.GetText()); change.Waiting.GetBytes() > 0 {
			*value = inboxtext.Waiting(change)
		}
	}
	text := inboxtext.Of(item)
	f := &fix{Item: item.Id, Record: change.Id, CanRetry: slices.Contains(change.Actions, admin.Retry)}
	if slices.Contains(change.Actions, admin.Skip) {
		f.Skip = new(inboxtext.LabelOf(item, change, admin.Skip))
	}
	if retry := inboxtext.LabelOf(item, change, admin.Retry); text.First != admin.Retry || retry.Warning != "" { // a retry alone does not help
		f.Button, f.CanRetry = text.Button, f.CanRetry && retry.Warning == ""
	}
	r.Verdict, r.Cells[source].Reason, r.Cells[target].Reason, r.Cells[target].Fix = verdictWaiting, "", text.Headline+".", f
	if text.Advice != "" {
		v.State.Reason = text.Headline + ". " + text.Advice
	}
}

// rowFor returns the row of a field, or a new one if the field is a collection or nil, or has a change that waits already.
func (v *recordView) rowFor(f *adminv1.InboxField) *row {
	i := slices.IndexFunc(v.Rows, func(r row) bool { return r.Field == f.GetName() && r.Verdict != verdictWaiting })
	if i >= 0 && !pact.FieldType(f.GetType()).IsCollection() {
		return &v.Rows[i]
	}
	name := v.Noun
	if f != nil {
		name = inboxtext.FieldNoun(f)
	}
	v.Rows = append(v.Rows, row{Cells: slices.Repeat([]cell{{Label: inboxtext.Capitalize(name)}}, len(v.Sides))})
	return &v.Rows[len(v.Rows)-1]
}
