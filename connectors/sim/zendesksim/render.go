package zendesksim

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func list(words string) []string { return append([]string{}, strings.Fields(words)...) }

func (t *ticket) render(base string) object {
	comments := t.comments()
	out := object{
		"id": t.id, "url": base + "/api/v2/tickets/" + text(t.id) + ".json", "via": via("api", nil, object{}),
		"created_at": t.created.Format(time.RFC3339), "updated_at": t.updated.Format(time.RFC3339), "generated_timestamp": t.updated.Unix(),
		"description": plainText(comments[0].html), "submitter_id": t.audits[0].author, "tags": list(t.values["tags"]),
		"is_public": slices.ContainsFunc(comments, func(c *comment) bool { return c.public }),
	}
	for _, name := range textMembers {
		out[name] = simkit.OrNull(t.values[name])
	}
	for _, name := range idMembers {
		out[name] = simkit.OrNull(number(t.values[name]))
	}
	var custom []object
	for _, f := range customFields {
		stored := t.values[text(f.id)]
		v := simkit.OrNull(stored)
		if f.kind == "checkbox" {
			v = stored == "1"
		} else if f.kind == "multiselect" && stored != "" {
			v = list(stored)
		}
		custom = append(custom, object{"id": f.id, "value": v})
	}
	out["custom_fields"] = custom
	if t.followUpOf != 0 {
		out["via"] = t.audits[0].via
	}
	if t.deleted {
		out["status"] = "deleted"
	}
	return out
}

// The members of a ticket that are stored under their own name.
var (
	textMembers = []string{"subject", "status", "priority", "type", "due_at", "external_id"}
	idMembers   = []string{"requester_id", "assignee_id", "group_id", "organization_id", "brand_id", "problem_id", "custom_status_id"}
)

func (t *ticket) renderAudit(a *audit, base string) object {
	var events []object
	if c := a.comment; c != nil {
		files := []object{}
		for _, f := range c.files {
			files = append(files, f.render(base))
		}
		events = append(events, object{
			"id": c.id, "type": "Comment", "author_id": c.author, "public": c.public, "audit_id": a.id, "attachments": files,
			"body": plainText(c.html), "html_body": commentStart + c.html + commentEnd,
		})
	}
	if a.chat != nil {
		events = append(events, a.chat.render(base))
	}
	if c := a.madePrivate; c != nil {
		events = append(events, object{"id": a.id + 1, "type": "CommentPrivacyChange", "comment_id": c.id, "public": false})
	}
	for _, c := range a.changes {
		e := object{"id": c.id, "type": "Change", "field_name": c.field, "value": simkit.OrNull(c.after), "previous_value": simkit.OrNull(c.before)}
		if c.field == "tags" {
			e["value"], e["previous_value"] = list(c.after), list(c.before)
		}
		if a == t.audits[0] {
			e["type"] = "Create"
			delete(e, "previous_value")
		}
		events = append(events, e)
	}
	out := object{
		"id": a.id, "ticket_id": t.id, "created_at": a.at.Format(time.RFC3339), "author_id": a.author, "events": events,
		"via": via("api", nil, object{}), "metadata": object{"system": object{}, "custom": object{}},
	}
	if a.via != nil {
		out["via"] = a.via
	}
	if a.metadata != nil {
		out["metadata"] = object{"system": object{}, "custom": a.metadata}
	}
	return out
}

func (f *file) render(base string) object {
	scan := "malware_not_found"
	if string(f.content) == Malware {
		scan = "malware_found"
	}
	return object{
		"id": f.id, "file_name": f.name, "content_type": f.media, "size": len(f.content), "inline": false, "deleted": false,
		"content_url": f.address(base), "malware_scan_result": scan,
	}
}

func (f *file) address(base string) string {
	return base + "/attachments/token/" + f.token + "/?name=" + url.QueryEscape(f.name)
}
