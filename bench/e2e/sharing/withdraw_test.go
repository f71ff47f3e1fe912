//go:build servers

package sharing

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/zendesksim"
)

// ticketUser acts on one ticket through the system's API, with a person's account.
type ticketUser struct {
	*site
	key    connectors.Key
	object connectors.Object
}

func (s *site) userOf(key connectors.Key) ticketUser {
	d := s.sim.Definition
	specs, err := all.Specs()
	s.w.must(err)
	spec := specs[d.Connector]
	settings, _ := options.Parse(spec.Options, d.Options) // the agent has accepted both
	scope, _ := options.Parse(spec.Scope, d.Scope)
	if d.UserAuth.OAuth.TokenURL == "" {
		d.UserAuth.OAuth = spec.OAuth
	}
	conn, err := spec.Open(connectors.Env{Name: "user", URL: s.url, Options: settings, Auth: d.UserAuth, RatePerSecond: 1000}.WithDefaults())
	s.w.must(err)
	s.w.Cleanup(func() { s.w.must(conn.Close()) })
	object, err := conn.Object(connectors.ObjectConfig{Name: "user", Type: spec.Bindings("ticket", settings)[0].Object, Scope: scope})
	s.w.must(err)
	return ticketUser{s, key, object}
}

// shareOneTicket returns the users of a ticket that one system shares with another through the built-in pact.
func shareOneTicket(t *testing.T, from, to string) (author, partner ticketUser) {
	w := newWorld(t)
	acme, globex := w.join("acme", from), w.join("globex", to)
	key := acme.create("Outage", "description", "My password is hunter2")
	globex.accept(acme.invite(globex, "support"))
	return acme.userOf(key), globex.userOf(globex.awaitTicket("Outage"))
}

// receivePublicly makes the partner's comments public replies.
func (u ticketUser) receivePublicly() {
	u.editBinding("support", `(?m)^  comments:.*`, "  comments: {field: comments, receive_as: public}")
}

func (u ticketUser) writeEntry(kind connectors.WriteKind, c connectors.Collection, in connectors.EntryInput) {
	u.w.Helper()
	u.w.must(u.object.(connectors.Sink).Write(u.w.Context(), []connectors.Write{{Kind: kind, Key: u.key, Collection: c, Entry: in}})[0].Err)
}

func (u ticketUser) addFile(name string) {
	u.writeEntry(connectors.WriteAddEntry, connectors.Attachments, connectors.EntryInput{Name: name, Media: "image/png", Bytes: 5, Content: strings.NewReader("image")})
}

// sendFile adds a file, and a comment that shows it if the system would not send it otherwise.
func (u ticketUser) sendFile(name string) {
	if u.object.Capabilities().Collections[connectors.Attachments].Loose {
		u.attach(u.key, name, "image")
		return
	}
	u.addFile(name)
}

// entryKey returns the key of the entry whose name or body contains text, or "".
func (u ticketUser) entryKey(c connectors.Collection, text string) string {
	rec, err := connectors.ReadOne(u.w.Context(), u.object.(connectors.Source), u.key, connectors.Selection{})
	u.w.must(err)
	for _, e := range rec.Children[c] {
		if strings.Contains(e.Name+e.Body, text) {
			return e.Key
		}
	}
	return ""
}

func (u ticketUser) removeEntry(c connectors.Collection, text string) {
	u.writeEntry(connectors.WriteDeleteEntry, c, connectors.EntryInput{Key: u.entryKey(c, text)})
}

func (u ticketUser) awaitCopyOfFile(name string) {
	u.w.Helper()
	u.w.await(name+" at "+u.name, func() bool { return u.entryKey(connectors.Attachments, name) != "" })
}

// awaitRemoval waits until no text or file name of the ticket contains one of the texts.
func (u ticketUser) awaitRemoval(texts ...string) {
	u.w.Helper()
	for _, text := range texts {
		u.w.await("the removal of "+text+" at "+u.name, func() bool {
			return !strings.Contains(u.content(), text) && u.entryKey(connectors.Attachments, text) == ""
		})
	}
}

func (u ticketUser) redact(secrets ...string) {
	for _, secret := range secrets {
		u.sim.Use(func(t simkit.Tracker) { u.w.must(t.(*zendesksim.Account).Redact(u.key, secret)) })
	}
}

func TestHostilePartnerLosesRedactedContent(t *testing.T) {
	for _, to := range []string{"jira", "zendesk"} {
		t.Run(to, func(t *testing.T) {
			acme, globex := shareOneTicket(t, "zendesk", to)
			acme.addFile("passport.png")
			acme.comment(acme.key, "Card 4111x1111 fails")
			acme.comment(acme.key, "Wrong customer")
			globex.awaitText("Wrong customer")
			globex.awaitCopyOfFile("passport.png")
			acme.redact("passport.png", "4111x1111", "Wrong customer", "hunter2")
			globex.awaitRemoval("passport.png", "4111x1111", "Wrong customer", "hunter2")
			globex.awaitText("▇ fails")
			if to == "jira" { // its history keeps the description
				awaitKeptDescription(acme, globex)
				return
			}
			globex.edit(globex.key, "title", "Later")
			acme.awaitTicket("Later")
			if holds := append(acme.holds(), globex.holds()...); len(holds) > 0 {
				t.Errorf("nothing remains, but there are holds: %v", holds)
			}
		})
	}
}

func awaitKeptDescription(author, partner ticketUser) {
	author.w.Helper()
	for code, u := range map[string]ticketUser{"entry.kept_elsewhere": author, "entry.not_removed": partner} {
		if h := u.awaitHold(code); h.GetQuiet() || h.GetKey() != string(u.key) || h.GetField() != "description" {
			u.w.Errorf("want an alerting hold for the ticket's description, got %v", h)
		}
	}
}

func TestHostileDescriptionThatRemainsAlertsBothSites(t *testing.T) {
	acme, globex := shareOneTicket(t, "github", "zendesk")
	globex.sim.Use(func(t simkit.Tracker) { t.(*zendesksim.Account).DenyRedaction = true })
	acme.edit(acme.key, "description", "My password is in the vault")
	awaitKeptDescription(acme, globex)
	acme.edit(acme.key, "title", "Later")
	globex.awaitTicket("Later")
	globex.edit(globex.key, "title", "Last")
	acme.awaitTicket("Last")
	awaitKeptDescription(acme, globex)
}

// A new comment in Zendesk notifies the requester, so only the correction may add one.
func TestHostilePartnerLosesAPasswordAndGetsACorrection(t *testing.T) {
	acme, globex := shareOneTicket(t, "github", "zendesk")
	globex.receivePublicly()
	acme.comment(acme.key, "The pritner is broken")
	acme.comment(acme.key, "Try it with the token abc123, please")
	globex.awaitText("abc123")
	for old, text := range map[string]string{"pritner": "The printer is broken", "abc123": "Try it with the token, please"} {
		acme.writeEntry(connectors.WriteUpdateEntry, connectors.Comments, connectors.EntryInput{Key: acme.entryKey(connectors.Comments, old), Body: text})
	}
	globex.awaitRemoval("abc123")
	globex.awaitText("The printer is broken")
	globex.awaitText("Try it with the token")
	if public := slices.DeleteFunc(globex.tickets()[0].Comments, func(c simkit.Comment) bool { return c.Internal }); len(public) != 3 ||
		!strings.Contains(public[0].Text+public[1].Text, "▇") {
		t.Errorf("want the two comments, one of them redacted, and a correction, got %v", public)
	}
	if holds := append(acme.holds(), globex.holds()...); len(holds) > 0 {
		t.Errorf("want no hold, got %v", holds)
	}
}

// Each system with a simulator is the author once and the partner once, as far as it can remove comments.
func TestHostilePartnerLosesDeletedEntries(t *testing.T) {
	for _, c := range []struct {
		from, to      string
		comment, file bool
	}{
		{"jira", "zendesk", true, true},
		{"azuredevops", "jsm", true, true},
		{"jsm-datacenter", "salesforce", true, true},
		{"servicedeskplus-onprem", "azuredevops", true, true},
		{"servicenow", "servicedeskplus-onprem", false, true},
		{"salesforce", "github", true, false},
		{"github", "hubspot", true, false},
	} {
		t.Run(c.from+" to "+c.to, func(t *testing.T) {
			acme, globex := shareOneTicket(t, c.from, c.to)
			if c.to == "servicedeskplus-onprem" { // it has no internal files, so the file of a note would stay behind
				globex.editBinding("support", `(?m)^  attachments:.*`, "  attachments: {field: attachments, receive_as: public}")
			}
			acme.comment(acme.key, "Stays")
			if c.comment {
				acme.comment(acme.key, "Wrong customer")
				globex.awaitText("Wrong customer")
				acme.removeEntry(connectors.Comments, "Wrong customer")
			}
			if c.file {
				acme.sendFile("passport.png")
				globex.awaitCopyOfFile("passport.png")
				acme.removeEntry(connectors.Attachments, "passport.png")
				acme.w.await("the removal of the file", func() bool { // a comment that has shown it keeps the dead address
					var files []simkit.File
					globex.sim.Use(func(t simkit.Tracker) { files = t.(simkit.FileKeeper).Files(globex.key) })
					return !slices.ContainsFunc(files, func(f simkit.File) bool { return string(f.Content) == "image" })
				})
			}
			globex.awaitRemoval("Wrong customer")
			globex.awaitText("Stays")
		})
	}
}

func TestHostilePartnerLosesTheFilesOfAWithdrawnComment(t *testing.T) {
	acme, globex := shareOneTicket(t, "jira-datacenter", "jira")
	for _, name := range []string{"deleted.png", "filtered.png", "kept.png"} {
		acme.addFile(name)
		acme.writeEntry(connectors.WriteAddEntry, connectors.Comments, connectors.EntryInput{Body: "About " + name + " !" + name + "!"})
	}
	globex.awaitText("About kept")
	globex.awaitCopyOfFile("deleted.png")
	globex.awaitCopyOfFile("filtered.png")
	acme.removeEntry(connectors.Comments, "deleted.png")
	acme.editBinding("support", `(?m)^  comments:.*`, `  comments: {field: comments, send: "!it.body.contains('filtered')"}`)
	globex.awaitRemoval("deleted.png", "filtered.png")
	globex.awaitCopyOfFile("kept.png")
}

// With all comments private, the ticket is restricted too.
func TestHostilePartnerLosesCommentsMadePrivate(t *testing.T) {
	acme, globex := shareOneTicket(t, "zendesk", "jira")
	acme.addFile("passport.png")
	acme.comment(acme.key, "Wrong customer")
	globex.awaitText("Wrong customer")
	globex.awaitCopyOfFile("passport.png")
	acme.sim.Use(func(t simkit.Tracker) { acme.w.must(t.(*zendesksim.Account).MakePrivate(acme.key)) })
	globex.awaitRemoval("Wrong customer", "passport.png")
}

func TestHostileCopyThatRemainsAlertsBothSites(t *testing.T) {
	for _, to := range []string{"servicenow", "zendesk"} {
		t.Run(to, func(t *testing.T) {
			acme, globex := shareOneTicket(t, "github", to)
			globex.receivePublicly()
			globex.sim.Use(func(t simkit.Tracker) {
				if account, ok := t.(*zendesksim.Account); ok {
					account.DenyRedaction = true
				}
			})
			acme.comment(acme.key, "Wrong customer")
			globex.awaitText("Wrong customer")
			acme.sim.Use(func(t simkit.Tracker) { acme.w.must(t.(*githubsim.GitHub).Minimize(acme.key, "Wrong customer")) })
			for code, u := range map[string]ticketUser{"entry.kept_elsewhere": acme, "entry.not_removed": globex} {
				h := u.awaitHold(code)
				if h.GetQuiet() || h.GetKey() != string(u.key) || h.GetField() != "comments" || !strings.Contains(h.GetMessage(), "comment "+u.entryKey(connectors.Comments, "Wrong customer")+" ") {
					t.Errorf("want an alerting hold that names the ticket and the comment, got %v", h)
				}
				if all := u.holds(); len(all) != 1 {
					t.Errorf("%s has further holds: %v", u.name, all)
				}
			}
			if comments := globex.tickets()[0].Comments; to == "zendesk" && slices.ContainsFunc(comments, func(c simkit.Comment) bool { return !c.Internal }) {
				t.Errorf("the copy is still public: %v", comments)
			}
		})
	}
}

func TestHostilePartnerGetsNoHubSpotNotes(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "zendesk"), w.join("globex", "hubspot")
	key := globex.create("Outage")
	globex.comment(key, "Do not offer a refund")
	if summary := globex.accept(acme.invite(globex, "support")); !strings.Contains(summary, "no comments: your users' comments are all internal") {
		t.Errorf("the summary does not explain notes:\n%s", summary)
	}
	acme.flush(acme.awaitTicket("Outage"), globex)
	globex.edit(key, "title", "Later")
	acme.awaitTicket("Later")
	acme.mustLack("refund")
}

func TestHostilePartnerGetsNoIssueRestrictedToARole(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "jira"), w.join("globex", "github")
	key := acme.create("Layoffs")
	acme.sim.Use(func(t simkit.Tracker) { w.must(t.(*jirasim.Site).RestrictToRole(key)) })
	if summary := globex.accept(acme.invite(globex, "support")); !strings.Contains(summary, "ALL comments: ") {
		t.Errorf("the summary does not warn of GitHub's comments:\n%s", summary)
	}
	acme.flush(acme.create("Outage"), globex)
	globex.mustLack("Layoffs")
}
