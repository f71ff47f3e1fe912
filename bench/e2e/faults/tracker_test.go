//go:build servers && long

package faults

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/realtest"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// fields are keyed by the names in the ticket pact. Labels are separated by commas.
type fields = map[string]string

type ticket struct {
	key    string
	fields fields
}

// tracker is a user's view of a ticket system. Values are the system's own, not the pact's.
type tracker interface {
	list(ctx context.Context) ([]ticket, error)
	comments(ctx context.Context, key string) ([]string, error)
	create(ctx context.Context, f fields) error
	edit(ctx context.Context, key string, f fields) error
	comment(ctx context.Context, key, text string) error
}

type simulatedTracker struct{ *simkit.Server }

func (d simulatedTracker) tickets() (all []simkit.Ticket) {
	d.Use(func(t simkit.Tracker) { all = t.Tickets() })
	return all
}

func (d simulatedTracker) list(context.Context) (all []ticket, _ error) {
	for _, t := range d.tickets() {
		t.Fields["labels"] = joinLabels(strings.Split(t.Fields["labels"], ","))
		all = append(all, ticket{string(t.Key), t.Fields})
	}
	return all, nil
}

func (d simulatedTracker) comments(_ context.Context, key string) (texts []string, _ error) {
	all := d.tickets()
	for _, c := range all[slices.IndexFunc(all, func(t simkit.Ticket) bool { return string(t.Key) == key })].Comments {
		texts = append(texts, c.Text)
	}
	return texts, nil
}

func (d simulatedTracker) create(_ context.Context, f fields) (err error) {
	d.Use(func(t simkit.Tracker) { _, err = t.Create(f) })
	return err
}

func (d simulatedTracker) edit(_ context.Context, key string, f fields) (err error) {
	d.Use(func(t simkit.Tracker) { err = t.Edit(connectors.Key(key), f) })
	return err
}

func (d simulatedTracker) comment(_ context.Context, key, text string) (err error) {
	d.Use(func(t simkit.Tracker) { err = t.Comment(connectors.Key(key), text) })
	return err
}

func joinLabels(labels []string) string {
	return strings.Join(slices.Sorted(slices.Values(labels)), ",")
}

// decode converts the generic JSON of package realtest to a struct.
func decode(from, to any) error {
	data, err := json.Marshal(from)
	if err != nil {
		return err
	}
	return json.Unmarshal(data, to)
}

// redmineTracker returns statuses and priorities as IDs.
type redmineTracker struct{ *realtest.RedmineServer }

func (d redmineTracker) list(ctx context.Context) (all []ticket, _ error) {
	rows, err := d.Issues(ctx, d.Human)
	if err != nil {
		return nil, err
	}
	var issues []struct {
		ID                   json.Number
		Subject, Description string
		Status, Priority     struct{ ID json.Number }
	}
	err = decode(rows, &issues)
	for _, i := range issues {
		all = append(all, ticket{i.ID.String(), fields{
			"title": i.Subject, "description": i.Description, "status": i.Status.ID.String(), "priority": i.Priority.ID.String(),
		}})
	}
	return all, err
}

func (d redmineTracker) comments(ctx context.Context, key string) (texts []string, _ error) {
	row, err := d.Issue(ctx, d.Human, key)
	if err != nil {
		return nil, err
	}
	var issue struct{ Journals []struct{ Notes string } }
	err = decode(row, &issue)
	for _, j := range issue.Journals {
		if j.Notes != "" {
			texts = append(texts, j.Notes)
		}
	}
	return texts, err
}

func redmineBody(f fields) map[string]any {
	names := fields{"title": "subject", "description": "description", "status": "status_id", "priority": "priority_id"}
	body := map[string]any{}
	for name, text := range f {
		body[names[name]] = text
	}
	return body
}

func (d redmineTracker) create(ctx context.Context, f fields) error {
	key, err := d.Create(ctx, d.Human, redmineBody(f))
	if err != nil || f["status"] == "1" {
		return err
	}
	// The default workflow ignores any status but New in a new issue.
	return d.edit(ctx, key, fields{"status": f["status"]})
}

func (d redmineTracker) edit(ctx context.Context, key string, f fields) error {
	return d.Edit(ctx, d.Human, key, redmineBody(f))
}

func (d redmineTracker) comment(ctx context.Context, key, text string) error {
	return d.Comment(ctx, d.Human, key, text, false)
}

// rtTracker reports the status new as open, because GitHub does not distinguish them.
type rtTracker struct{ *realtest.RTServer }

func (d rtTracker) list(ctx context.Context) (all []ticket, _ error) {
	rows, err := d.Tickets(ctx, d.Human)
	if err != nil {
		return nil, err
	}
	var tickets []struct {
		ID              json.Number
		Subject, Status string
		CustomFields    []struct {
			Name   string
			Values []string
		}
	}
	err = decode(rows, &tickets)
	for _, t := range tickets {
		f := fields{"title": t.Subject, "status": t.Status}
		if t.Status == "new" {
			f["status"] = "open"
		}
		for _, custom := range t.CustomFields {
			f[strings.ToLower(custom.Name)] = joinLabels(custom.Values)
		}
		all = append(all, ticket{t.ID.String(), f})
	}
	return all, err
}

func (d rtTracker) comments(ctx context.Context, key string) (texts []string, _ error) {
	url := d.URL + "/REST/2.0/ticket/" + key + "/attachments?fields=Content&per_page=100"
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", "token "+d.Human.Token)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("messages of ticket %s: %s", key, resp.Status)
	}
	var page struct{ Items []struct{ Content string } }
	err = json.NewDecoder(resp.Body).Decode(&page)
	for _, part := range page.Items {
		if text := strings.TrimSpace(part.Content); text != "" {
			texts = append(texts, text)
		}
	}
	return texts, err
}

func rtBody(f fields) map[string]any {
	custom := map[string]any{}
	body := map[string]any{"CustomFields": custom}
	for name, text := range f {
		switch name {
		case "title":
			body["Subject"] = text
		case "status":
			body["Status"] = text
		case "description":
			custom["Description"] = text
		case "labels":
			custom["Labels"] = strings.Split(text, ",")
		}
	}
	return body
}

func (d rtTracker) create(ctx context.Context, f fields) error {
	_, err := d.Create(ctx, d.Human, rtBody(f))
	return err
}

func (d rtTracker) edit(ctx context.Context, key string, f fields) error {
	return d.Edit(ctx, d.Human, key, rtBody(f))
}

func (d rtTracker) comment(ctx context.Context, key, text string) error {
	return d.Comment(ctx, d.Human, key, text, false)
}
