package pair

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/bench/rig"
)

// Ticket is a user's view of a ticket in either system. It uses the pact's values, so that both
// sides can be compared.
type Ticket struct {
	Key                                  string
	Title, Description, Status, Priority string
	// Comments are the public comments and Internal the private ones, oldest first.
	Comments, Internal []string
	// ServiceWrites counts the history entries made by the agent's service account.
	ServiceWrites int
	// Replacements are the users' edits of the description, from the system's history.
	Replacements []Replacement
}

// Replacement is one edit of a text.
type Replacement struct{ Old, New string }

var (
	redmineStatus   = map[string]string{"New": "new", "In Progress": "in_progress", "Feedback": "waiting", "Resolved": "resolved", "Closed": "closed", "Rejected": "closed"}
	redminePriority = map[string]string{"Low": "low", "Normal": "normal", "High": "high", "Urgent": "urgent", "Immediate": "urgent"}
	rtStatus        = map[string]string{"new": "new", "open": "in_progress", "stalled": "waiting", "resolved": "resolved", "rejected": "closed"}
	rtPriority      = map[string]string{"0": "low", "25": "normal", "50": "high", "75": "urgent", "100": "urgent"}
)

// Issues returns Acme's issues. If deep is set, it calls LoadHistory for each.
func (p *Pair) Issues(ctx context.Context, deep bool) ([]Ticket, error) {
	rows, err := p.Redmine.Issues(ctx, p.Redmine.Human)
	if err != nil {
		return nil, err
	}
	var out []Ticket
	for _, row := range rows {
		t := Ticket{
			Key: number(row["id"]), Title: text(row["subject"]), Description: normalize(text(row["description"])),
			Status: redmineStatus[name(row["status"])], Priority: redminePriority[name(row["priority"])],
		}
		if deep {
			if err := p.LoadHistory(ctx, Acme, &t); err != nil {
				return nil, err
			}
		}
		out = append(out, t)
	}
	return out, nil
}

// LoadHistory fills in the comments, service writes and replacements of a site's ticket.
func (p *Pair) LoadHistory(ctx context.Context, site string, t *Ticket) error {
	if site == Acme {
		return p.loadRedmineHistory(ctx, t)
	}
	return p.loadRTHistory(ctx, t)
}

func (p *Pair) loadRedmineHistory(ctx context.Context, t *Ticket) error {
	issue, err := p.Redmine.Issue(ctx, p.Redmine.Human, t.Key)
	if err != nil {
		return err
	}
	if name(issue["author"]) == p.Redmine.Service.Name {
		t.ServiceWrites++
	}
	for _, j := range list(issue["journals"]) {
		if name(j["user"]) == p.Redmine.Service.Name {
			t.ServiceWrites++
		} else {
			for _, d := range list(j["details"]) {
				if text(d["name"]) == "description" {
					t.Replacements = append(t.Replacements, Replacement{normalize(text(d["old_value"])), normalize(text(d["new_value"]))})
				}
			}
		}
		switch note := normalize(text(j["notes"])); {
		case note == "":
		case j["private_notes"] == true:
			t.Internal = append(t.Internal, note)
		default:
			t.Comments = append(t.Comments, note)
		}
	}
	return nil
}

// Tickets returns Globex's tickets. If deep is set, it calls LoadHistory for each, which also loads
// descriptions that are not in the custom field.
func (p *Pair) Tickets(ctx context.Context, deep bool) ([]Ticket, error) {
	rows, err := p.RT.Tickets(ctx, p.RT.Human)
	if err != nil {
		return nil, err
	}
	var out []Ticket
	for _, row := range rows {
		t := Ticket{
			Key: number(row["id"]), Title: text(row["Subject"]), Description: normalize(customField(row, "Description")),
			Status: rtStatus[text(row["Status"])], Priority: rtPriority[number(row["Priority"])],
		}
		if deep {
			if err := p.LoadHistory(ctx, Globex, &t); err != nil {
				return nil, err
			}
		}
		out = append(out, t)
	}
	return out, nil
}

func (p *Pair) loadRTHistory(ctx context.Context, t *Ticket) error {
	rows, err := p.RT.History(ctx, p.RT.Human, t.Key, "Type,Field,Creator,OldValue,NewValue,Data")
	if err != nil {
		return err
	}
	bodies, err := p.RT.Messages(ctx, p.RT.Human, t.Key)
	if err != nil {
		return err
	}
	for _, row := range rows {
		body := normalize(bodies[number(row["id"])])
		if login(row["Creator"]) == p.RT.Service.Login {
			t.ServiceWrites++
		} else if text(row["Type"]) == "CustomField" { // the description is the only custom field that users edit
			t.Replacements = append(t.Replacements, Replacement{normalize(text(row["OldValue"])), normalize(text(row["NewValue"]))})
		}
		switch kind := text(row["Type"]); {
		case kind == "Create" && !p.customDescription:
			t.Description = body
		case kind == "Comment" && normalize(text(row["Data"])) == "Description updated":
			_, t.Description, _ = strings.Cut(body, "\n\n")
		case kind == "Correspond":
			t.Comments = append(t.Comments, body)
		case kind == "Comment":
			t.Internal = append(t.Internal, body)
		}
	}
	return nil
}

// Difference matches the tickets of both sides by title and describes how they differ. It returns
// "" if they are equal. Titles must be unique.
func Difference(acme, globex []Ticket) string {
	var out []string
	byTitle := map[string]Ticket{}
	for _, t := range acme {
		if _, duplicate := byTitle[t.Title]; duplicate {
			out = append(out, fmt.Sprintf("acme has %q twice", t.Title))
		}
		byTitle[t.Title] = t
	}
	for _, g := range globex {
		a, ok := byTitle[g.Title]
		if !ok {
			out = append(out, fmt.Sprintf("%q (%s) is only at globex, or twice there", g.Title, g.Key))
			continue
		}
		delete(byTitle, g.Title)
		for _, f := range [][3]string{
			{"description", a.Description, g.Description},
			{"status", a.Status, g.Status},
			{"priority", a.Priority, g.Priority},
			{"comments", commentBodies(a), commentBodies(g)},
		} {
			if f[1] != f[2] {
				out = append(out, fmt.Sprintf("%q: %s: acme %q, globex %q", g.Title, f[0], f[1], f[2]))
			}
		}
	}
	for title := range byTitle {
		out = append(out, fmt.Sprintf("%q is only at acme", title))
	}
	slices.Sort(out)
	return strings.Join(out, "\n")
}

// commentBodies joins the public comments without their bylines.
func commentBodies(t Ticket) string {
	var out []string
	for _, c := range t.Comments {
		out = append(out, strings.TrimSpace(rig.WithoutByline(c)))
	}
	slices.Sort(out) // each system orders comments by local arrival
	return strings.Join(out, "\x00")
}

// Writes returns the total of ServiceWrites.
func Writes(sides ...[]Ticket) (n int) {
	for _, side := range sides {
		for _, t := range side {
			n += t.ServiceWrites
		}
	}
	return n
}

func text(v any) string {
	s, _ := v.(string)
	return s
}

func normalize(s string) string { return strings.TrimSpace(strings.ReplaceAll(s, "\r\n", "\n")) }

func number(v any) string {
	switch n := v.(type) {
	case float64:
		return strconv.FormatFloat(n, 'f', -1, 64)
	case fmt.Stringer:
		return n.String()
	}
	return text(v)
}

func name(v any) string {
	m, _ := v.(map[string]any)
	return text(m["name"])
}

func login(v any) string {
	m, _ := v.(map[string]any)
	return text(m["id"])
}

func list(v any) []map[string]any {
	items, _ := v.([]any)
	var out []map[string]any
	for _, item := range items {
		if m, ok := item.(map[string]any); ok {
			out = append(out, m)
		}
	}
	return out
}

func customField(row map[string]any, field string) string {
	for _, f := range list(row["CustomFields"]) {
		if text(f["name"]) != field {
			continue
		}
		if values, _ := f["values"].([]any); len(values) > 0 {
			return text(values[0])
		}
	}
	return ""
}
