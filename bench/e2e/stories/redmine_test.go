//go:build servers

package stories

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// redmine is a system on a real Redmine.
type redmine struct {
	*site
	api, browser *client
}

func newRedmine(t *testing.T) *site {
	at := &site{Company: day.RealRedmine(t), t: t, staff: "Ada Novak", review: "Feedback", closed: "Closed"}
	server := at.Redmine
	members, err := server.Members(t.Context())
	rig.Must(t, err)
	path := fmt.Sprintf("/users/%d.json", members[server.Human.Name])
	rig.Must(t, server.Call(t.Context(), server.Admin, http.MethodPut, path, object{"user": object{"lastname": "Novak"}}, nil))
	r := redmine{at, newClient(at, "X-Redmine-Api-Key", server.Human.Token), newBrowser(at)}
	r.signIn()
	at.system, at.assignee = r, simkit.Person{Login: server.Human.Name, Name: at.staff}
	return at
}

func (r redmine) signIn() {
	token := attribute(r.browser.findElement(r.browser.page("/login"), "name", "authenticity_token"), "value")
	r.browser.submit("/login", url.Values{"username": {r.Redmine.Human.Login}, "password": {r.Redmine.Human.Password}, "authenticity_token": {token}})
}

// upload uploads the files of a message, and returns them with its text in Textile.
func (r redmine) upload(m message) (text string, uploads []object) {
	for _, f := range m.files {
		var out struct{ Upload struct{ Token string } }
		r.api.send(http.MethodPost, "/uploads.json?filename="+url.QueryEscape(f.name), "application/octet-stream", f.content, &out)
		if uploads = append(uploads, object{"token": out.Upload.Token, "filename": f.name, "content_type": f.media()}); f.isPicture() {
			m.text += "\n\n!" + f.name + "!"
		}
	}
	return m.text, uploads
}

func (r redmine) create(title string, m message) {
	text, uploads := r.upload(m)
	_, err := r.Redmine.Create(r.t.Context(), r.Redmine.Human, object{"subject": title, "description": text, "uploads": uploads})
	rig.Must(r.t, err)
}

func (r redmine) post(key connectors.Key, m message) {
	text, uploads := r.upload(m)
	rig.Must(r.t, r.Redmine.Edit(r.t.Context(), r.Redmine.Human, string(key), object{"notes": text, "private_notes": m.internal, "uploads": uploads}))
}

func (r redmine) delete(key connectors.Key) {
	rig.Must(r.t, r.Redmine.Delete(r.t.Context(), string(key)))
}

func (r redmine) show(t day.Ticket) page {
	type named struct{ Name string }
	var out struct {
		Issue struct {
			Author, Tracker named
			Fields          []struct {
				Name  string
				Value any
			} `json:"custom_fields"`
			Attachments []struct{ Filename string }
			Journals    []struct {
				ID      int
				User    named
				Notes   string
				Private bool `json:"private_notes"`
				Details []struct {
					Property string
					Value    string `json:"new_value"`
				}
			}
		}
	}
	r.api.get("/issues/"+string(t.Key)+".json?include=journals,attachments", &out)
	root := r.browser.page("/issues/" + string(t.Key))
	p := page{requester: out.Issue.Author.Name, load: r.browser.load}
	p.addDetail("Tracker", out.Issue.Tracker.Name)
	p.addDetail("Assignee", t.Fields["assignee"])
	for _, f := range out.Issue.Fields {
		text, _ := f.Value.(string) // no story fills a list
		p.addDetail(f.Name, text)
	}
	if t.Fields["description"] != "" {
		p.description.html = sourceOf(r.browser.findElement(r.browser.findElement(root, "class", "description"), "class", "wiki"))
	}
	for _, j := range out.Issue.Journals {
		if j.Notes == "" {
			continue
		}
		c := shown{author: j.User.Name, internal: j.Private, html: sourceOf(r.browser.findElement(root, "id", fmt.Sprintf("journal-%d-notes", j.ID)))}
		for _, d := range j.Details {
			if d.Property == "attachment" {
				c.files = append(c.files, d.Value)
			}
		}
		p.comments = append(p.comments, c)
	}
	for _, f := range out.Issue.Attachments {
		p.files = append(p.files, f.Filename)
	}
	return p
}

func (r redmine) plan(key connectors.Key, v values) {
	fields := object{}
	for name, text := range v {
		switch name {
		case "title":
			fields["subject"] = text
		case "type":
			fields["tracker_id"] = map[string]int{"Bug": 1, "Feature": 2, "Support": 3}[text]
		case "parent":
			fields["parent_issue_id"] = text
		default:
			r.t.Fatalf("the field %s cannot be planned in Redmine", name)
		}
	}
	if key != "" {
		rig.Must(r.t, r.Redmine.Edit(r.t.Context(), r.Redmine.Human, string(key), fields))
		return
	}
	_, err := r.Redmine.Create(r.t.Context(), r.Redmine.Human, fields)
	rig.Must(r.t, err)
}

func (r redmine) place(key connectors.Key) (tracker string, parent connectors.Key) {
	var out struct {
		Issue struct {
			Tracker struct{ Name string }
			Parent  struct{ ID json.Number }
		}
	}
	r.api.get("/issues/"+string(key)+".json", &out)
	return out.Issue.Tracker.Name, connectors.Key(out.Issue.Parent.ID)
}
