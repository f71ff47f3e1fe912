package zendesksim

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

type object = map[string]any

type ticket struct {
	id int64
	// values has the fields by the names that audits use. Lists are sorted and separated by spaces.
	values           map[string]string
	audits           []*audit
	created, updated time.Time
	sequence         int64
	deleted          bool
	followUpOf       int64
}

type audit struct {
	id, author int64
	at         time.Time
	via        object
	metadata   any
	changes    []change
	comment    *comment
	// madePrivate is the comment that this audit turned into an internal note.
	madePrivate *comment
	chat        *session
}

type change struct {
	id                   int64
	field, before, after string
}

type comment struct {
	id, author int64
	html       string
	public     bool
	files      []*file
}

type file struct {
	id                 int64
	token, name, media string
	content            []byte
}

// update is a requested change of a ticket.
type update struct {
	author   int64
	values   map[string]string
	comment  *comment
	via      object
	metadata any
}

func reject(status int, body object) error { return simkit.Reject(status, fmt.Sprint(body), body) }

func failure(status int, code, description string) error {
	return reject(status, object{"error": code, "description": description})
}

func invalid(field, description string) error {
	return reject(http.StatusUnprocessableEntity, object{
		"error": "RecordInvalid", "description": "Record validation errors",
		"details": object{field: []object{{"description": description}}},
	})
}

var errNotFound = failure(http.StatusNotFound, "RecordNotFound", "Not found")

func text(id int64) string { return strconv.FormatInt(id, 10) }

// number returns zero for a text that is no number.
func number(s string) int64 {
	n, _ := strconv.ParseInt(s, 10, 64)
	return n
}

func (a *Account) ticket(id string) (*ticket, error) {
	if n := number(id); n >= 1 && n <= int64(len(a.tickets)) && !a.tickets[n-1].deleted {
		return a.tickets[n-1], nil
	}
	return nil, errNotFound
}

func (t *ticket) comments() (comments []*comment) {
	for _, a := range t.audits {
		if a.comment != nil {
			comments = append(comments, a.comment)
		}
	}
	return comments
}

func (t *ticket) tags() []string { return strings.Fields(t.values["tags"]) }

// joinTags normalizes tags as Zendesk does: spaces and commas split them, and case is lost.
func joinTags(tags ...string) string {
	words := strings.Fields(strings.ReplaceAll(strings.ToLower(strings.Join(tags, " ")), ",", " "))
	return strings.Join(lists.SortedSet(words), " ")
}

var (
	blockEnd    = regexp.MustCompile(`</(p|div|li|h\d|pre|tr|blockquote)>|<br\s*/?>`)
	placeholder = regexp.MustCompile(`(?s)\{\{.*?\}\}|\{%.*?%\}`)
)

func plainText(markup string) string {
	return strings.Join(strings.Fields(simkit.StripTags(blockEnd.ReplaceAllString(markup, " "), "")), " ")
}

// expand replaces the Liquid placeholders in a text. Unknown ones yield nothing.
func (t *ticket) expand(s string) string {
	return placeholder.ReplaceAllStringFunc(s, func(p string) string {
		var words []string
		switch strings.Trim(p, "{} ") {
		case "ticket.id":
			return text(t.id)
		case "ticket.comments_formatted":
			for _, c := range t.comments() {
				words = append(words, plainText(c.html))
			}
		}
		return strings.Join(words, " ")
	})
}

// create adds a ticket. source is the closed ticket that it follows up, or nil.
func (a *Account) create(u update, source *ticket) (*ticket, error) {
	if u.comment == nil || plainText(u.comment.html) == "" {
		return nil, invalid("description", "Description: cannot be blank")
	}
	t := &ticket{id: int64(len(a.tickets)) + 1, created: a.now(), values: map[string]string{}}
	values := map[string]string{"status": "new", "requester_id": text(u.author), "brand_id": text(Brand)}
	if source != nil {
		t.followUpOf = source.id
		for _, name := range []string{"subject", "tags", "external_id", "requester_id", "priority", "group_id"} {
			values[name] = source.values[name]
		}
		u.via = via("api", "follow_up", object{"ticket_id": source.id})
	}
	maps.Copy(values, u.values)
	u.values = values
	if _, err := a.apply(t, u); err != nil {
		return nil, err
	}
	a.tickets = append(a.tickets, t)
	return t, nil
}

func via(channel string, rel any, from object) object {
	return object{"channel": channel, "source": object{"from": from, "to": object{}, "rel": rel}}
}

// apply changes a ticket and returns the audit, or nil if nothing changed.
func (a *Account) apply(t *ticket, u update) (*audit, error) {
	if t.values["status"] == "closed" {
		return nil, invalid("status", "Status: closed prevents ticket update")
	}
	next := maps.Clone(t.values)
	maps.Copy(next, u.values)
	if subject, ok := u.values["subject"]; ok {
		runes := []rune(strings.TrimSpace(t.expand(subject)))
		next["subject"] = string(runes[:min(len(runes), 255)])
	}
	if u.comment != nil && a.user(u.author).Role == "end-user" && slices.Contains([]string{"pending", "hold", "solved"}, next["status"]) {
		next["status"] = "open" // a native rule; see applyStatusRules
	}
	if err := a.applyStatusRules(t.values, next); err != nil {
		return nil, err
	}
	if err := a.applyAssignmentRules(next, u.values); err != nil {
		return nil, err
	}
	if err := checkOrganization(next, u.values); err != nil {
		return nil, err
	}
	linkTags(t.values, next)

	made := &audit{id: a.newID(), author: u.author, at: a.now(), via: u.via, metadata: u.metadata}
	if c := u.comment; c != nil && plainText(c.html) != "" {
		c.id, c.author, c.html = a.newID(), cmp.Or(c.author, u.author), strings.ReplaceAll(t.expand(c.html), "\r\n", "\n")
		c.html = strings.ToValidUTF8(c.html[:min(len(c.html), 65535)], "")
		made.comment = c
	}
	for _, name := range lists.SortedKeys(next) {
		if next[name] != t.values[name] {
			made.changes = append(made.changes, change{a.newID(), name, t.values[name], next[name]})
		}
	}
	if made.comment == nil && made.changes == nil {
		return nil, nil
	}
	t.values = next
	a.commit(t, made)
	return made, nil
}

func (a *Account) commit(t *ticket, made *audit) {
	t.audits = append(t.audits, made)
	a.touch(t)
	a.publish(t, made.author, eventsOf(t, made)...)
	a.runTriggers(t)
}

func (a *Account) touch(t *ticket) {
	a.sequence++
	t.updated, t.sequence = a.now(), a.sequence
}

// applyStatusRules follows "About native system ticket rules" in Zendesk's help:
// https://support.zendesk.com/hc/en-us/articles/4408894213018
func (a *Account) applyStatusRules(before, next map[string]string) error {
	custom := lists.Find(customStatuses, func(s customStatus) bool { return text(s.ID) == next["custom_status_id"] })
	if next["custom_status_id"] != before["custom_status_id"] {
		if next["status"] = custom.Category; custom.ID == 0 {
			return invalid("custom_status_id", "Custom status is invalid")
		}
	}
	switch status := next["status"]; {
	case !slices.Contains([]string{"new", "open", "pending", "hold", "solved", "closed"}, status):
		return invalid("status", "Status: is not valid")
	case status == "new" && cmp.Or(before["status"], "new") != "new":
		return invalid("status", "Status: cannot be set back to new")
	case status == "new" && next["assignee_id"] != "":
		next["status"] = "open"
	case status == "solved" && next["assignee_id"] == "":
		return invalid("base", "Assignee: is required when solving a ticket")
	}
	if category := strings.Replace(next["status"], "closed", "solved", 1); custom.Category != category {
		next["custom_status_id"] = text(lists.Find(customStatuses, func(s customStatus) bool { return s.Default && s.Category == category }).ID)
	}
	return nil
}

func (a *Account) applyAssignmentRules(next, requested map[string]string) error {
	assignee, group := a.user(number(next["assignee_id"])), number(next["group_id"])
	_, setsGroup := requested["group_id"]
	_, setsAssignee := requested["assignee_id"]
	switch member := group == SupportGroup || group != 0 && assignee.ID != Bob; {
	case a.user(number(next["requester_id"])).ID == 0:
		return invalid("requester", "Requester: is invalid")
	case group != 0 && a.groupNames[group] == "":
		return invalid("group", "Group: is invalid")
	case next["assignee_id"] == "":
	case assignee.ID == 0 || assignee.Role == "end-user":
		return invalid("assignee", "Assignee: must be an agent")
	case member:
	case setsGroup && setsAssignee:
		return invalid("assignee", "Assignee: must be a member of the group")
	case setsGroup:
		next["assignee_id"] = ""
	default:
		next["group_id"] = text(SupportGroup) // the default group of every agent
	}
	return nil
}

// linkTags keeps the fields with options in step with the tags that store them.
func linkTags(before, next map[string]string) {
	tags := strings.Fields(next["tags"])
	for _, f := range customFields {
		if f.options == nil {
			continue
		}
		name, chosen := text(f.id), tags
		if next[name] != before[name] {
			chosen = strings.Fields(next[name])
		}
		chosen = lists.Filter(chosen, func(tag string) bool { return slices.Contains(f.options, tag) })
		if f.kind == "tagger" {
			chosen = chosen[:min(len(chosen), 1)]
		}
		tags = append(simkit.Except(tags, f.options...), chosen...)
		next[name] = joinTags(chosen...)
	}
	next["tags"] = joinTags(tags...)
}
