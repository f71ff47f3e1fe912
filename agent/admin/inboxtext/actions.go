package inboxtext

import (
	"cmp"
	"strings"

	"github.com/dustin/go-humanize"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Label is the wording of an action.
type Label struct {
	// Text names the result, as in "Save and retry 14 tickets".
	Text string
	// Warning states the consequence of an action that the user should confirm. It is empty for a harmless one.
	Warning string
	// Done reports that the action was carried out.
	Done string
}

// labels has the usual wording of each action. It has the placeholders of words.txt.
var labels = map[adminv1.InboxAction]Label{
	admin.Retry:       {"Retry {count}", "", "Retrying {count}. Whatever fails again returns to the inbox."},
	admin.Skip:        {"Skip {this change/these changes}", "{system} stays as it is until a newer change arrives.", "Skipped {changes}."},
	admin.Acknowledge: {"Acknowledge", "", "Acknowledged. Nothing was changed in your systems."},
	admin.Pair:        {"Save and retry {count}", "", "Saved. Retrying {count}."},
	admin.Always: {
		"Send them, and never ask again", "These edits are sent, and so is every later edit of most {nouns} of this table.",
		"Approved {changes}. Such edits of this table need no approval from now on.",
	},
	admin.Keep:    {"Keep the current {field}", "The replaced {value/values} can no longer be restored.", "Kept the current {field}."},
	admin.Restore: {"Restore the replaced {field}", "It overwrites the current one on both sides.", "Restored the {field}. It is being written to both sides."},
	admin.Mine:    {"Use the values of {system}", "They overwrite those of {other}, which can be restored.", "Both sides get the values of {system}."},
	admin.Theirs:  {"Use the values of {other}", "They overwrite those of {system}, which can be restored.", "Both sides get the values of {other}."},
	admin.Both: {
		"Keep both", "The {row/rows} in {system} {gets a new id/get new ids}, and the rows that refer to {it/them} follow. Both sides then get both rows.",
		"Gave {count} {a new id/new ids}. Both sides get both rows.",
	},
	admin.Copy: {"They are different: copy them", "Each side gets the other’s {nouns}. Any that both have will exist twice.", "The {nouns} are being copied."},
	admin.Match: {
		"They are the same: link them", "{nouns} with the same key, number or compared fields are linked, and the others are copied.", "The {nouns} are being linked.",
	},
	admin.Link:    {"Link an existing {noun}", "", "The two are linked, and sync from now on."},
	admin.Merge:   {"Merge with {rival}", "The two become one, which takes the newer value of each field.", "The two are merged."},
	admin.Replace: {"Sync this one instead of {rival}", "{rival} stays in {system}, but stops syncing. This {noun} takes its place and its values.", "This {noun} syncs from now on."},
	admin.Secret:  {"Save and resume", "", "Saved. {system} is catching up."},
	admin.Repair:  {"Repair {count}", "{It is/They are} synced again, which can overwrite values on either side.", "Repairing {count}."},
	admin.Dismiss: {"Dismiss", "", "Dismissed."},
}

// answers has the wording of Approve and of Reject for each brake.
var answers = map[model.BrakeKind][2]Label{
	model.BrakeDeleteOut: {
		{Text: "Delete {it/them} in {other} too", Warning: "{count} will be deleted on every side."},
		{Text: "Keep {it/them} in {other}", Warning: "A table that receives rows gets them back. In any other system, they stay deleted and no longer sync."},
	},
	model.BrakeCreateOut: {
		{Text: "Copy {count} to {other}", Warning: "{It/They} will be created on every side."},
		{Text: "Do not copy {it/them}", Warning: "{It stays/They stay} only in {system}. You can still retry {it/them} later."},
	},
	model.BrakeChangeOut: {
		{Text: "Send the edits to {other}", Warning: "The edits of {count} will be written on every side."},
		{Text: "Undo the edits in {system}", Warning: "They are overwritten with the earlier values, and new comments are not sent. Unsubscribes are still sent."},
	},
	model.BrakeDeleteIn: {
		{Text: "Delete {it/them} in {system} too", Warning: "The deletion of {count} is applied in {system}, as the rules say."},
		{Text: "Keep {it/them} in {system}", Warning: "{It stays/They stay} in {system}, and no longer {syncs/sync}."},
	},
	model.BrakeCreateIn: {
		{Text: "Create {count} in {system}", Warning: "{It/They} will be created in {system}."},
		{Text: "Do not create {it/them}", Warning: "{It is/They are} not created in {system}. You can still retry {it/them} later."},
	},
	model.BrakeChangeIn: {
		{Text: "Apply the edits in {system}", Warning: "The edits of {count} will be written to {system}."},
		{Text: "Leave {system} as it is", Warning: "The fields keep their values until a newer edit arrives. Unsubscribes are still written."},
	},
	model.BrakeRestored: {
		{Text: "Take {other} back too", Warning: "The older values are sent as edits, and missing rows as deletions. What was written to a database since then stays."},
		{Text: "Bring {system} up to date", Warning: "The missed changes are written to {system} again. What was written to a database since then stays."},
	},
	model.BrakeSyncLoop: {
		{Text: "Sync the fields again", Warning: "If the cause remains, they are stopped again."},
		{Text: "Leave the fields as they are", Warning: "They keep their values until a newer edit arrives."},
	},
}

// migrationLabels has the wording of the answers to the items of migrations.
var migrationLabels = map[string]map[adminv1.InboxAction]Label{
	model.CodeMigrationWaiting: {
		admin.Mine:   {"Send these values", "They overwrite those of {other}. A migration that runs there later rewrites them once more.", "The values are being sent."},
		admin.Theirs: {"Put the old values back", "They overwrite the new values in {system}. The column keeps its new type.", "The old values are being written to {system}."},
	},
	model.CodeMigrationReview: {
		admin.Mine: {"Sync the differences", "Each side gets the edits, new rows and deletions of the other. Where both have changed a value, you are asked.", "The differences are being synced."},
	},
	model.CodeMigrationDiffers: {
		admin.Mine:   {"Use the values of {system}", "They are sent to {other} as they are.", "Both sides get the values of {system}."},
		admin.Theirs: {"Use the values of {other}", "They are written to {system} as they are.", "Both sides get the values of {other}."},
	},
}

// LabelOf returns the wording of an action on an item, or only on record if that is not nil.
func LabelOf(item *adminv1.InboxItem, record *adminv1.InboxRecord, action adminv1.InboxAction) Label {
	l := labelTemplate(item, action)
	if record != nil {
		item = proto.CloneOf(item)
		item.Records, item.Changes = 1, 1
	}
	// A number comes from a system, so it must not pass through fill.
	complete := func(template string) string {
		parts := strings.Split(template, "{rival}")
		for i, part := range parts {
			if trimmed := strings.TrimSpace(part); trimmed != "" {
				parts[i] = strings.Replace(part, trimmed, fill(trimmed, item), 1)
			}
		}
		return strings.Join(parts, record.GetRival())
	}
	return Label{complete(l.Text), complete(l.Warning), complete(l.Done)}
}

func labelTemplate(item *adminv1.InboxItem, action adminv1.InboxAction) Label {
	l, answer := labels[action], answers[model.BrakeKind(strings.TrimPrefix(item.Code, model.BrakePrefix))]
	isEntry := pact.FieldType(item.Field.GetType()).IsCollection()
	isLoss, isReload := item.Code == model.BrakeDeleteOut.Code(), item.Code == model.BrakeRestored.Code() && item.Statement
	switch {
	case action == admin.Always && item.File:
		return Label{
			"Delete {it/them}, and never ask again", "Every row that this file lacks from now on is deleted in {other}, even if the file is only cut off.",
			"Approved {changes}. Rows that this file lacks need no approval from now on.",
		}
	case action == admin.Reject && item.File && item.Code == model.BrakeDeleteOut.Code():
		return Label{"Put {it/them} back into the file", "A file that is only read does not get its rows back. They then stay in {other}.", "Rejected {changes}."}
	case action == admin.Always && (isLoss || isReload):
		return Label{
			"Always allow for this table", "These changes are sent. So is every later delete or reload of this table, even if it empties the table by accident.",
			"Approved {changes}. Deletes and reloads of this table need no approval from now on.",
		}
	case action == admin.Approve && isReload:
		return Label{"Change {other} too", "Missing rows are deleted on every side, and changed and new rows are sent.", "Approved {changes}."}
	case action == admin.Reject && isReload:
		return Label{
			"Put {system} back as it was", "Missing rows come back, changed rows get their earlier values, and the new rows in this list are deleted. " +
				"You can restore the overwritten values, and undo the deletes.", "Rejected {changes}.",
		}
	case action == admin.Approve && strings.HasSuffix(item.Code, "_out"):
		return Label{answer[0].Text, answer[0].Warning, "Approved {changes}. The receiving side may ask for an approval too."}
	case action == admin.Approve:
		return Label{answer[0].Text, answer[0].Warning, "Approved {changes}."}
	case action == admin.Reject && item.SentDeletes > 0:
		return Label{
			"Restore {it/them} in {system}", "Every side also gets back the {sent} that this table lost earlier in the same hour, even if deleted on purpose. " +
				"A table that only sends does not get its rows back.", "Rejected {changes}.",
		}
	case action == admin.Reject && isLoss && item.Noun == "row":
		return Label{"Restore {it/them} in {system}", "A table that only sends does not get its rows back. They then stay in {other}, and no longer sync.", "Rejected {changes}."}
	case action == admin.Reject:
		return Label{answer[1].Text, answer[1].Warning, "Rejected {changes}."}
	case migrationLabels[item.Code][action] != Label{}:
		return migrationLabels[item.Code][action]
	case action == admin.Dismiss && item.Code == admin.CodeRowsHidden:
		return Label{"Sync only the visible rows", "Entente no longer warns of the rows that it cannot see in this table.", "Only the visible rows sync."}
	case action == admin.Retry && item.Kind == adminv1.InboxItem_KIND_CREDENTIALS:
		return Label{Text: "Try again", Done: "Entente is trying to sign in again."}
	case action == admin.Retry && item.Code == model.CodeLinkUnreadable && item.Outgoing:
		l.Text, l.Warning = "Share as a new {noun}", "If {other} has it already, it is created there a second time."
	case action == admin.Always && item.ForeignKey != "":
		return Label{
			"Always allow", "From now on, a delete here also deletes or changes the rows that refer to it through {key}. Undo cannot bring those back.",
			"Saved. Retrying {count}.",
		}
	case action == admin.Retry && isEntry:
		l.Text = "Retry " + pick(item.Changes, "the {field}", "{entries}")
	case action != admin.Skip:
	case item.Code == model.CodeDeletedHere && !item.Outgoing:
		return Label{"Copy {it/them} back", "{It is/They are} created in {system} again.", "Copying {count} back."}
	case item.Code == model.CodeDeletedElsewhere, item.Code == model.CodeReferenced, item.Code == model.CodeErased:
		return Label{"Keep {it/them} in {system}", "{It stays/They stay} in {system}, and no longer {syncs/sync}.", "Kept {count}."}
	case isEntry:
		l.Text, l.Warning = "Skip "+pick(item.Changes, "this {field}", "{entries}"), "Nothing that you skip is copied to {target}."
	case item.Outgoing:
		l.Warning = "The edit is not sent, and the value from {other} may overwrite it."
	}
	return l
}

// Title returns the name of a record in a list: its title, or else its number.
func Title(item *adminv1.InboxItem, r *adminv1.InboxRecord) string {
	noun := Capitalize(cmp.Or(item.Noun, "record"))
	switch {
	case r.Title != "":
		return r.Title
	case len(r.Copies) > 0:
		return noun + " " + Number(r.Copies[0])
	}
	return noun + " without a title"
}

// Number returns the number of a copy as its users write it, such as "OPS-12" or "#12".
func Number(c *adminv1.InboxCopy) string {
	if c.Number != "" && strings.Trim(c.Number, "0123456789") == "" {
		return "#" + c.Number
	}
	return c.Number
}

// Copies describes where a record is, as in "IT-731 in Jira is still In Progress · INC0010482 in ServiceNow".
func Copies(item *adminv1.InboxItem, r *adminv1.InboxRecord) string {
	var parts []string
	for _, c := range r.Copies {
		part := Number(c) + " in " + c.System.Title
		isTarget := item.Outgoing != (c.System.Name == item.System.GetName())
		switch present := Excerpt(c.Present.GetText(), maxQuoted); {
		case c.Present == nil || !isTarget || item.Kind == adminv1.InboxItem_KIND_CONFLICT || present == r.Title:
		case present == "":
			part += " has no " + FieldNoun(r.Field)
		default:
			part += " still has “" + present + "”"
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, " · ")
}

// maxWaiting limits the characters of a value in a list of records.
const maxWaiting = 300

// Waiting describes the change of a record, as in "Status: Closed" or "export.har (48 MB)". It is empty if
// nothing is known about it.
func Waiting(r *adminv1.InboxRecord) string {
	v, label := r.Waiting, Capitalize(FieldNoun(r.Field))
	text := Excerpt(v.GetText(), maxWaiting)
	switch fieldType := pact.FieldType(r.Field.GetType()); {
	case v.GetDeleted():
		return "Deleted"
	case r.Field == nil:
		return ""
	case v == nil:
		return label
	case fieldType == pact.TypeAttachments:
		if v.Bytes > 0 {
			text += " (" + humanize.Bytes(uint64(v.Bytes)) + ")"
		}
		return text
	case fieldType.IsCollection() && v.Author != "":
		label += " by " + v.Author
	}
	return label + ": " + cmp.Or(text, "(empty)")
}

// Rows describes the different rows that have one key, each as in "In shop: customer “Ann”, id “7”".
func Rows(r *adminv1.InboxRecord) []string {
	return lists.Map(r.Rows, func(row *adminv1.InboxRow) string {
		columns := lists.Map(row.Columns, func(c *adminv1.InboxColumn) string {
			return c.Name + " " + cmp.Or(quoteAll([]string{c.Text}), "(empty)")
		})
		return "In " + cmp.Or(row.System.GetTitle(), "the sync") + ": " + strings.Join(columns, ", ")
	})
}

// Source says who entered a value and where, as in "Tom Okafor in Jira". It is empty if neither is known.
func Source(v *adminv1.InboxValue) string {
	if v.GetAuthor() != "" && v.Origin != "" {
		return v.Author + " in " + v.Origin
	}
	return cmp.Or(v.GetAuthor(), v.GetOrigin())
}

// State says why a record needs no action here, as in "Skipped by ana". It is empty if that is not known.
func State(r *adminv1.InboxRecord) string {
	switch {
	case r.Decision == admin.Skip:
		return "Skipped by " + r.DecidedBy
	case r.Decision == admin.Acknowledge:
		return "Acknowledged by " + r.DecidedBy
	case r.Unapplied != adminv1.UnappliedReason_UNAPPLIED_REASON_UNSPECIFIED:
		return Capitalize(admin.ReasonText(r.Unapplied))
	}
	return ""
}

// Reason quotes the system's own reason for a rejection. It is empty if there is none, or the headline has it already.
func Reason(item *adminv1.InboxItem) string {
	if item.Reason == "" || missing(item) != "" {
		return ""
	}
	return item.System.GetTitle() + " says: “" + Excerpt(item.Reason, maxWaiting) + "”"
}

// Pause says who has paused a system and why, as in "Paused by ana: “upgrade”." It is empty if neither is known.
func Pause(p *adminv1.Pause) string {
	why := cmp.Or(p.GetReason(), p.GetNotice())
	switch {
	case p.GetNotice() == admin.NoticeScheduled:
		return "It syncs on a schedule."
	case p.GetMigration():
		return "Paused for a migration. Follow the databases when it has run on all of them."
	case p.GetReason() == admin.ReasonRestored:
		return "Restored from a backup."
	case p.GetBy() != "" && why != "":
		return "Paused by " + p.By + ": “" + why + "”."
	case p.GetBy() != "":
		return "Paused by " + p.By + "."
	case why != "":
		return "Its message: “" + why + "”."
	}
	return ""
}
