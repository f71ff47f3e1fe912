//go:build servers && long

package up_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/caldav/caldavtest"
	"github.com/entente-sync/entente/connectors/sim/hubspotsim"
	"github.com/entente-sync/entente/connectors/sim/mailchimpsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

var restoreForm = regexp.MustCompile(`(?s)<form id="record-.*?</form>`)

// restoreInConsole restores the losing value of each conflict in the inbox, and returns the pages.
func (u *undoer) restoreInConsole() (pages string) {
	u.t.Helper()
	u.settle()
	items, err := u.API().Inbox(u.t.Context())
	must(u.t, err)
	for _, item := range items {
		page := u.get("/inbox/" + item.Id)
		pages += page
		u.submit("/inbox/"+item.Id, restoreForm.FindString(page), "do", "restore")
	}
	return pages
}

// In Progress and In Review have one shared value, and so have Low and Lowest.
func TestUndoAndRestoreBringBackWhatJiraHad(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"own", "partner"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			jira, snow := day.Simulate(t, "jira", false), day.Simulate(t, "servicenow", false)
			acme := newUndoer(t, jira)
			other, all := acme, []*undoer{acme}
			if name == "own" {
				snow.ConnectTo(t, acme.Server)
				acme.Entente("sync", "create", "jira:OPS", "servicenow:incident", "--template", "mirror", "--yes")
			} else {
				code := rig.InvitationCode(acme.Entente("sync", "invite", "globex", "--pact", "ticket", "--from", "jira:OPS", "--template", "mirror", "--yes"))
				other = &undoer{instance: start(t, acme.binary, rig.Dir(t), code), agents: acme.agents}
				snow.ConnectTo(t, other.Server)
				other.Entente("sync", "accept", code, "--from", "servicenow:incident", "--yes")
				acme.agents.APIs, all = append(acme.agents.APIs, other.API()), append(all, other)
			}
			issue, incident := acme.newTicket(t, jira, snow, map[string]string{"title": "Printer"})
			for _, u := range all {
				u.Entente("sync", "pause", "--all")
			}
			issue.set("status", "In Progress", "status", "In Review", "priority", "Lowest")
			time.Sleep(2 * time.Second) // ServiceNow's times have whole seconds
			incident.set("status", "Resolved", "priority", "1 - Critical")
			for _, u := range all {
				u.Entente("sync", "resume", "--all")
			}
			issue.want("status", "Done", "priority", "Highest")
			acme.settle()
			wantText(t, acme.Entente("inbox", "--json"), `"status"`, `"priority"`)
			wantText(t, acme.restoreInConsole(), "In Review", "Lowest")
			issue.want("status", "In Review", "priority", "Lowest")
			incident.want("status", "In Progress")

			acme.settle()
			issue.set("status", "Done")
			incident.want("status", "Resolved")
			wantText(t, acme.undoInConsole("OPS-1", "Done"), "In Review")
			issue.want("status", "In Review")
			incident.want("status", "In Progress")

			period := other.fromNow()
			incident.set("priority", "2 - High")
			other.undo(period, "priority")
			issue.want("status", "In Review", "priority", "Lowest")
			for _, u := range all {
				u.wantInSync()
			}
		})
	}
}

// deleteIssue deletes an issue in Jira as a user.
func deleteIssue(issue ticket) {
	t, user := issue.t, issue.c.Sim.Definition.UserAuth
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodDelete, issue.c.Connect[1]+"/rest/api/3/issue/"+string(issue.key), nil)
	must(t, err)
	req.SetBasicAuth(user.Username, user.Secret.Reveal())
	resp, err := http.DefaultClient.Do(req)
	must(t, err)
	if must(t, resp.Body.Close()); resp.StatusCode != http.StatusNoContent {
		t.Fatal(resp.Status)
	}
}

func TestUndoOfAOneWayCopyOfTickets(t *testing.T) {
	t.Parallel()
	jira, github := day.Simulate(t, "jira", false), day.Simulate(t, "github", false)
	u := newUndoer(t, jira, github)
	u.Entente("sync", "create", "jira:OPS", "github:"+github.Scope["repository"], "--template", "copy", "--yes")
	issue, copied := u.newTicket(t, jira, github, map[string]string{"title": "Printer", "description": "It jams.", "labels": "hardware"})
	period := u.fromNow()
	issue.set("labels", "slip")
	back := u.undo(period, "labels", "labels")
	issue.want("labels", "hardware")
	copied.want("labels", "hardware")
	u.undo(back, "labels", "labels")
	issue.want("labels", "slip")
	copied.want("labels", "slip")
	u.wantInSync()

	period = u.fromNow()
	deleteIssue(issue)
	u.awaitUndoable(period, 1)
	u.undo(period, "DELETED_RECORD undo.not_recreatable")
	wantText(t, u.Entente("record", "undo", "--since", "1h", "--csv"), ",Printer,", "It jams.")
}

// addRow creates a record of a type such as "catalog.variant", from alternating fields and values.
func addRow(t *testing.T, c *day.Company, recordType string, pairs ...string) (key connectors.Key) {
	t.Helper()
	pact, record, _ := strings.Cut(recordType, ".")
	var err error
	c.Sim.Edit(func(e simkit.Editor) { key, err = e.CreateRow(pact, record, parseFields(t, pairs)) })
	must(t, err)
	return key
}

// editFirstRow is like addRow for an edit of the oldest record.
func editFirstRow(t *testing.T, c *day.Company, recordType string, pairs ...string) {
	t.Helper()
	pact, record, _ := strings.Cut(recordType, ".")
	var err error
	c.Sim.Edit(func(e simkit.Editor) {
		err = e.EditRow(pact, record, e.Rows(pact, record)[0].Key, parseFields(t, pairs))
	})
	must(t, err)
}

func parseFields(t *testing.T, pairs []string) simkit.Values {
	fields := simkit.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		v, err := simkit.ParseField(pair[0], pair[1])
		must(t, err)
		fields[pair[0]] = v
	}
	return fields
}

// awaitRows waits until the records of a type have the given fields, sorted and separated by ", ". A company is shown by its name.
func awaitRows(t *testing.T, c *day.Company, recordType, fields, want string) {
	t.Helper()
	pact, record, _ := strings.Cut(recordType, ".")
	rig.Within(t, 90*time.Second, recordType+" in "+c.Connector, func() error {
		var all []string
		c.Sim.Edit(func(e simkit.Editor) {
			for _, row := range e.Rows(pact, record) {
				var cells []string
				for name := range strings.FieldsSeq(fields) {
					text := simkit.FormatField(name, row.Fields[name])
					if name == "company" {
						for _, company := range e.Rows(pact, name) {
							text = strings.Replace(text, string(company.Key), company.Fields["name"].AsText(), 1)
						}
					}
					cells = append(cells, text)
				}
				all = append(all, strings.Join(strings.Fields(strings.Join(cells, " ")), " "))
			}
		})
		if slices.Sort(all); strings.Join(all, ", ") != want {
			return fmt.Errorf("%q, want %q", all, want)
		}
		return nil
	})
}

// syncDeletes follows "Sync deletions" in docs/manual/10-rules.md.
func (u *undoer) syncDeletes() {
	u.t.Helper()
	u.settle()
	status, err := u.API().Status(u.t.Context())
	must(u.t, err)
	terms := regexp.MustCompile(`(?m)^delete:.*\n(?: .*\n)*`).ReplaceAllString(u.Entente("sync", "export", status.Pacts[0].Pact, "--terms"), "")
	u.Write("terms.yaml", terms+"delete: {grant: [acme]}\n")
	u.Entente("sync", "apply", "terms.yaml", "--yes")
	files, err := filepath.Glob(filepath.Join(u.Dir, "bindings", "*.yaml"))
	must(u.t, err)
	for _, file := range files {
		documents := strings.Split(rig.ReadFile(u.t, file), "\n---\n")
		for i, text := range documents {
			if !strings.Contains(text, "read_only: true") {
				documents[i] = strings.Replace(text, "\nfields:", "\non_delete: delete\nfields:", 1)
			}
		}
		rig.WriteFile(u.t, file, strings.Join(documents, "\n---\n"))
	}
	u.Entente("agent", "reload")
}

// awaitUndoable waits until an undo would take back or list n changes. A delete is sent only after a further listing.
func (u *undoer) awaitUndoable(req *adminv1.UndoEditsRequest, n int) {
	u.t.Helper()
	rig.Within(u.t, 2*time.Minute, "the changes", func() error {
		u.agents.AwaitPolls(u.t)
		resp, err := u.API().UndoEdits(u.t.Context(), req)
		if err == nil && len(resp.Fields) < n {
			return fmt.Errorf("got %d; %w", len(resp.Fields), u.CheckInbox("--all"))
		}
		return err
	})
}

func deleteInHubSpot(t *testing.T, c *day.Company, objectType string, key connectors.Key) {
	t.Helper()
	var err error
	c.Sim.Use(func(a simkit.Tracker) { err = a.(*hubspotsim.Account).Delete(objectType, key) })
	must(t, err)
}

func TestUndoBringsBackAContactWithItsCompany(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"default", "deletes"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			hubspot, salesforce := day.Simulate(t, "hubspot", false), day.Simulate(t, "salesforce", false)
			company := addRow(t, hubspot, "contact.company", "name", "Globex")
			ada := addRow(t, hubspot, "contact.contact", "email", "ada@globex.example", "last_name", "Okafor", "company", string(company))
			u := newUndoer(t, hubspot, salesforce)
			u.Entente("sync", "create", "hubspot", "salesforce", "--kind", "contact", "--existing", "copy")
			awaitRows(t, salesforce, "contact.contact", "email company_name", "ada@globex.example Globex")
			if name == "deletes" {
				u.syncDeletes()
			}
			period := u.fromNow()
			deleteInHubSpot(t, hubspot, hubspotsim.Contacts, ada)
			deleteInHubSpot(t, hubspot, hubspotsim.Companies, company)
			if u.awaitUndoable(period, 2); name == "deletes" {
				awaitRows(t, salesforce, "contact.contact", "email", "")
				awaitRows(t, salesforce, "contact.company", "name", "")
			}
			u.undo(period, "DELETED_RECORD", "DELETED_RECORD")
			// Ada is a lead in Salesforce, which has only its company's name.
			for c, company := range map[*day.Company]string{hubspot: "company", salesforce: "company_name"} {
				awaitRows(t, c, "contact.contact", "email last_name "+company, "ada@globex.example Okafor Globex")
				awaitRows(t, c, "contact.company", "name", "Globex")
			}
			editFirstRow(t, salesforce, "contact.contact", "last_name", "Novak")
			awaitRows(t, hubspot, "contact.contact", "last_name", "Novak")
			u.wantInSync()
		})
	}
}

func TestUndoSubscribesNobody(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"default", "deletes"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			hubspot, mailchimp := day.Simulate(t, "hubspot", false), day.Simulate(t, "mailchimp", false)
			addRow(t, hubspot, "contact.contact", "email", "ada@example.com", "last_name", "Okafor", "consent", "subscribed")
			bo := addRow(t, hubspot, "contact.contact", "email", "bo@example.com", "last_name", "Berg", "consent", "subscribed")
			u := newUndoer(t, hubspot, mailchimp)
			u.Entente("sync", "create", "hubspot", "mailchimp:"+mailchimpsim.DefaultAudience, "--existing", "copy")
			awaitRows(t, mailchimp, "contact.contact", "email consent", "ada@example.com subscribed, bo@example.com subscribed")
			if name == "deletes" {
				u.syncDeletes()
			}
			period := u.fromNow()
			editFirstRow(t, hubspot, "contact.contact", "last_name", "Slip", "consent", "unsubscribed")
			deleteInHubSpot(t, hubspot, hubspotsim.Contacts, bo)
			if u.awaitUndoable(period, 3); name == "default" {
				u.undo(period, "consent consent.unsubscribed", "last_name", "DELETED_RECORD undo.deleted_on_one_side")
				awaitRows(t, hubspot, "contact.contact", "last_name consent", "Okafor unsubscribed")
				awaitRows(t, mailchimp, "contact.contact", "last_name consent", "Berg subscribed, Okafor unsubscribed")
				return
			}
			awaitRows(t, mailchimp, "contact.contact", "last_name", "Slip")
			back := u.undo(period, "consent consent.unsubscribed", "last_name", "DELETED_RECORD")
			wantUnsubscribed := func() {
				t.Helper()
				for _, c := range []*day.Company{hubspot, mailchimp} {
					awaitRows(t, c, "contact.contact", "last_name consent", "Berg, Okafor unsubscribed")
				}
			}
			wantUnsubscribed()
			back = u.undo(back, "last_name", "NEW_RECORD")
			awaitRows(t, mailchimp, "contact.contact", "last_name consent", "Slip unsubscribed")
			u.undo(back, "last_name", "DELETED_RECORD")
			wantUnsubscribed()
			u.wantInSync()
		})
	}
}

func TestUndoBringsBackAProductAndReversesItsStock(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"default", "deletes"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			shop := day.Simulate(t, "shopify", false)
			addRow(t, shop, "catalog.variant", "sku", "MUG", "title", "Mug", "price", "14 USD")
			addRow(t, shop, "catalog.stock", "sku", "MUG", "available", "40")
			u := newUndoer(t, shop)
			u.Entente("sync", "create", "shopify", "erp.db", "--kind", "catalog")
			erp := openSQLite(t, filepath.Join(u.Dir, "erp.db"))
			awaitStock := func(want string) {
				t.Helper()
				rig.Eventually(t, "the warehouse's stock", func() error {
					var got string
					err := erp.QueryRowContext(t.Context(), `SELECT coalesce(string_agg(v.sku || ' ' || available, ', '), '')
						FROM stock s JOIN variant v ON v.id = s.variant_id JOIN product p ON p.id = v.product_id`).Scan(&got)
					if err == nil && got != want {
						return fmt.Errorf("%q, want %q", got, want)
					}
					return err
				})
				awaitRows(t, shop, "catalog.stock", "sku available", want)
			}
			awaitStock("MUG 40")
			if name == "deletes" {
				u.syncDeletes()
			}
			period := u.fromNow()
			erp.run("UPDATE stock SET available = 400")
			period.Until = u.fromNow().Since
			addRow(t, shop, "order.order", "lines", "price=14 USD, quantity=3, sku=MUG")
			awaitStock("MUG 397")
			u.undo(period, "available")
			awaitStock("MUG 37")

			period = u.fromNow()
			erp.run("DELETE FROM stock; DELETE FROM variant; DELETE FROM product") // Shopify reports no deletes
			u.awaitUndoable(period, 3)                                             // Shopify cannot delete a stock level, so there the deletes wait in the inbox
			u.undo(period, "DELETED_RECORD", "DELETED_RECORD", "DELETED_RECORD")
			awaitRows(t, shop, "catalog.variant", "sku price", "MUG 14 USD")
			awaitStock("MUG 37")
			u.wantInSync()
		})
	}
}

func TestUndoBringsBackAnEvent(t *testing.T) {
	t.Parallel()
	server := caldavtest.Radicale(t)
	calendars := map[string]*caldavtest.Calendar{"office": server.NewCalendar("office"), "workshop": server.NewCalendar("workshop")}
	calendars["office"].Put("planning.ics", strings.Join([]string{
		"BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:-//Acme//Calendar//EN", "BEGIN:VEVENT", "UID:planning", "DTSTAMP:20270101T000000Z", "SUMMARY:Planning",
		"DTSTART:20270111T090000Z", "DTEND:20270111T100000Z", "RRULE:FREQ=WEEKLY", "LOCATION:Room 1", "END:VEVENT", "END:VCALENDAR", "",
	}, "\n"))
	u := newUndoer(t)
	for name, c := range calendars {
		u.Write("password", c.Password)
		u.Entente("sync", "connect", name, "--connector", "caldav", "--url", c.URL, "--username", c.Username, "--secret-file", "password")
	}
	u.Entente("sync", "create", "office:office", "workshop:workshop", "--existing", "copy")
	awaitEvents := func(n int) {
		t.Helper()
		for name, c := range calendars {
			rig.Until(t, "the events of the "+name, func() bool { return len(c.Entries()) == n })
			for _, text := range c.Entries() {
				wantText(t, text, "UID:planning", "SUMMARY:Planning", "RRULE:FREQ=WEEKLY", "LOCATION:Room 1", "20270111T090000")
			}
		}
	}
	awaitEvents(1)
	period := u.fromNow()
	calendars["office"].Delete("planning.ics")
	awaitEvents(0)
	back := u.undo(period, "DELETED_RECORD")
	awaitEvents(1)
	u.wantInSync()
	u.undo(back, "NEW_RECORD")
	awaitEvents(0)
}

func TestUndoListsTheMessagesOfAChat(t *testing.T) {
	t.Parallel()
	shop, chat := day.Simulate(t, "shopify", false), day.Simulate(t, "slack", false)
	addRow(t, shop, "catalog.variant", "sku", "MUG", "title", "Mug", "price", "14 USD")
	u := newUndoer(t, shop, chat)
	u.Entente("sync", "create", "shopify", "slack:#tickets", "--kind", "order")
	period := u.fromNow()
	addRow(t, shop, "order.order", "lines", "price=14 USD, quantity=3, sku=MUG", "payment", "paid")
	u.undo(period, "MESSAGE undo.message")
	wantText(t, u.post("/records/undo", "since", period.Since.AsTime().Format("2006-01-02T15:04")), "Posted")

	period = u.fromNow()
	editFirstRow(t, shop, "order.order", "fulfillment", "fulfilled")
	u.settle()
	wantText(t, u.Entente("record", "undo", "--since", period.Since.AsTime().Format(time.RFC3339), "--json"), "undo.message")
}
