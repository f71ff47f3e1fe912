//go:build servers

package sharing

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/stripesim"
	"github.com/entente-sync/entente/connectors/sim/woocommercesim"
	"github.com/entente-sync/entente/crdt/value"
)

// Each vendor marks content that contains "secret" as confidential, on the ticket shared or on the ticket other.
func TestHostilePartnerGetsNothingThatAVendorHides(t *testing.T) {
	for name, hide := range map[string]func(t simkit.Tracker, shared, other connectors.Key) error{
		"jira": func(t simkit.Tracker, shared, other connectors.Key) error {
			site := t.(*jirasim.Site)
			if err := site.Note(shared, "secret question"); err != nil {
				return err
			}
			if err := site.Reply(shared, "secret answer"); err != nil {
				return err
			}
			return site.RestrictToRole(other)
		},
		"salesforce": func(t simkit.Tracker, shared, other connectors.Key) error {
			org := t.(*salesforcesim.Org)
			if err := org.AddPrivateFile(shared, "secret.txt"); err != nil {
				return err
			}
			return org.Update(other, map[string]any{"Confidential__c": true})
		},
		"servicenow": func(t simkit.Tracker, shared, other connectors.Key) error {
			in := t.(*servicenowsim.Instance)
			in.Attach(shared, "secret-encrypted.txt", "hr")
			in.Attach(shared, "secret-note.txt", "")
			if err := in.Note(shared, "See secret-note.txt"); err != nil {
				return err
			}
			return in.Update("incident", other, map[string]string{"u_confidential": "true"})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			acme, globex := w.join("acme", name), w.join("globex", "zendesk")
			shared, other := acme.create("Outage"), acme.create("A secret ticket")
			acme.sim.Use(func(t simkit.Tracker) { w.must(hide(t, shared, other)) })
			globex.accept(acme.invite(globex, "support"))
			partner := globex.userOf(globex.awaitTicket("Outage"))
			acme.userOf(shared).sendFile("public.png")
			partner.awaitCopyOfFile("public.png")
			acme.flush(shared, globex)
			globex.mustLack("secret") // Zendesk adds each file with a comment that names it
		})
	}
}

// Jira attaches a file as soon as it is dropped into a comment, which its author may still restrict.
func TestPartnerGetsOnlyTheFilesThatASharedCommentShows(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "jira-datacenter"), w.join("globex", "zendesk")
	key := acme.create("Outage")
	globex.accept(acme.invite(globex, "support"))
	author, partner := acme.userOf(key), globex.userOf(globex.awaitTicket("Outage"))
	time.Sleep(3 * time.Second) // a file that comes with the issue has no comment

	for _, name := range []string{"secret.png", "shown.png", "alone.png"} {
		author.addFile(name)
	}
	if out := acme.Entente("record", "sync", string(key), "--json"); !strings.Contains(out, `"file_waits": true`) {
		t.Errorf("record sync does not name the wait: %s", out)
	}
	if out := acme.Entente("record", "why", string(key), "attachments", "--json"); !strings.Contains(out, `"file_waits": true`) {
		t.Errorf("record why does not name the wait: %s", out)
	}
	acme.sim.Use(func(t simkit.Tracker) { w.must(t.(*jirasim.Site).Note(key, "[^secret.png]")) })
	author.writeEntry(connectors.WriteAddEntry, connectors.Comments, connectors.EntryInput{Body: "Look: !shown.png!"})
	partner.awaitCopyOfFile("shown.png")
	rec, err := connectors.ReadOne(t.Context(), partner.object.(connectors.Source), partner.key, connectors.Selection{})
	w.must(err)
	if file := rec.Attachments()[0]; file.Comment != partner.entryKey(connectors.Comments, "Look") {
		t.Errorf("the file is not part of its comment: %+v", rec.Children)
	}
	acme.awaitHold("attachment.loose")
	acme.flush(key, globex)
	globex.mustLack("secret.png", "alone.png")

	author.writeEntry(connectors.WriteAddEntry, connectors.Comments, connectors.EntryInput{Body: "[^alone.png]"})
	partner.awaitCopyOfFile("alone.png")
}

// addRow adds a record of the catalog pact as a user. fields are alternating names and texts.
func (s *site) addRow(record string, fields ...string) (key connectors.Key) {
	s.w.Helper()
	values := map[string]value.Value{}
	for name, text := range fieldMap(fields...) {
		values[name] = value.Text(text)
	}
	if record == "variant" {
		values["price"], _ = connectors.Money("5", "USD")
	}
	s.sim.Edit(func(e simkit.Editor) {
		var err error
		key, err = e.CreateRow("catalog", record, values)
		s.w.must(err)
	})
	return key
}

func TestHostilePartnerGetsNoHiddenProducts(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "woocommerce"), w.join("globex", "woocommerce")
	set := func(key connectors.Key, member, text string) {
		acme.sim.Edit(func(e simkit.Editor) { w.must(e.(*woocommercesim.Store).SetMember(key, member, text)) })
	}
	products := map[string]connectors.Key{}
	for _, name := range []string{"locked", "private", "unnamed", "mug"} {
		products[name] = acme.addRow("product", "handle", name, "title", name, "status", "active")
		acme.addRow("stock", "variant", string(acme.addRow("variant", "sku", name+"-red", "title", "Red", "product", string(products[name]))))
	}
	set(products["locked"], "post_password", "0")
	set(products["private"], "status", "private")
	set(products["unnamed"], "status", "draft")
	set(products["unnamed"], "slug", "")
	set(acme.addRow("variant", "sku", "disabled", "title", "Blue", "product", string(products["mug"])), "status", "private")
	globex.accept(acme.invite(globex, "shop", "--pact", "catalog"))
	globex.awaitText(`"location":"default","sku":"mug-red"`)

	set(products["mug"], "status", "private")
	globex.awaitText("archived")
	globex.mustLack("locked", "private", "unnamed", "disabled")

	set(products["locked"], "post_password", "")
	globex.awaitText(`"location":"default","sku":"locked-red"`)
}

func TestHostilePartnerSellsNoArchivedProduct(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "stripe"), w.join("globex", "woocommerce")
	old := acme.addRow("variant", "sku", "archived", "title", "Old")
	acme.sim.Edit(func(e simkit.Editor) {
		_, err := e.(*stripesim.Account).Post("products", string(old), url.Values{"active": {"false"}})
		w.must(err)
	})
	globex.accept(acme.invite(globex, "shop", "--pact", "catalog"))
	for _, sku := range []string{"first", "second"} {
		acme.addRow("variant", "sku", sku, "title", "New")
		globex.awaitText(sku)
	}
	globex.mustLack("archived")
}
