package stories

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/slacksim"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// arrivedRecord returns the fields of the only record of a type such as "catalog.variant".
func arrivedRecord(t *testing.T, at *site, recordType string) map[string]string {
	t.Helper()
	pact, record, _ := strings.Cut(recordType, ".")
	var rows []simkit.Row
	at.Sim.Edit(func(e simkit.Editor) { rows = e.Rows(pact, record) })
	if len(rows) != 1 {
		t.Fatalf("%s has %d records of the type %s, want the copy", at.Name, len(rows), record)
	}
	arrived := map[string]string{}
	for name, v := range rows[0].Fields {
		arrived[name] = simkit.FormatField(name, v)
	}
	return arrived
}

// arrivedRow returns the only row of a query, by the names of its columns.
func arrivedRow(t *testing.T, db *database, query string) map[string]string {
	t.Helper()
	result, err := db.db.QueryContext(t.Context(), query)
	rig.Must(t, err)
	columns, err := result.Columns()
	rig.Must(t, err)
	rig.Must(t, result.Close())
	rows := db.rows(query)
	if len(rows) != 1 {
		t.Fatalf("%s returns %d rows, want the copy", query, len(rows))
	}
	arrived := map[string]string{}
	for i, name := range columns {
		arrived[name] = rows[0][i]
	}
	return arrived
}

// connectFile connects an SQLite file or a directory of CSV files that is in the place for such files.
func connectFile(t *testing.T, agent *rig.Server, name, connector, path string) {
	t.Helper()
	listed, err := agent.API().ListConnections(t.Context(), &adminv1.ListConnectionsRequest{})
	rig.Must(t, err)
	saved, err := agent.API().SaveConnection(t.Context(), &adminv1.SaveConnectionRequest{
		Name: name, Connector: connector, Revision: listed.Revision, Settings: map[string]string{"url": "file://" + filepath.ToSlash(path)},
	})
	rig.Must(t, err)
	if len(saved.Problems) > 0 {
		t.Fatal(saved.Problems)
	}
}

func connectDatabase(t *testing.T, agent *rig.Server, name, statements string) *database {
	t.Helper()
	rig.Must(t, os.MkdirAll(filepath.Join(agent.Dir, "files"), 0o700))
	db := openDatabase(t, agent, filepath.Join("files", name+".db"))
	db.exec("VACUUM;" + statements)
	connectFile(t, agent, name, "sqlite", db.path)
	return db
}

func TestPreviewOfAContact(t *testing.T) {
	s, marketing, sales := newStory(t, ""), newSimulatedSite(t, "hubspot"), newSimulatedSite(t, "salesforce")
	marketing.add("contact.contact", values{
		"email": "ada@globex.example", "first_name": "Ada", "last_name": "Okafor", "job_title": "Head of Purchasing", "phone": "555 0101",
		"company": string(marketing.add("contact.company", values{"name": "Globex"})), "consent": "unsubscribed",
	})
	s.startHub("acme", marketing, sales)
	w := s.setUp(sales.API, &adminv1.SyncChange{Builtin: "contact"}, marketing.side("mirror"), sales.side("mirror"))
	p, company := w.preview(0), w.preview(1)
	if p.Examples != 2 || p.Original.Noun != "contact" || company.Original.Noun != "company" || textOf(t, rowOf(t, p, "company").Original) != "Globex" {
		t.Error("want the contact with the name of its company, and then the company")
	}
	w.checkOffers(p)
	w.start()
	w.settle()
	arrived := arrivedRecord(t, sales, "contact.contact")
	arrived["company"], arrived["company_name"] = arrived["company_name"], ""          // a new person is a lead, which has only the name of its company
	arrived["consent"] = map[string]string{"unsubscribed": "true"}[arrived["consent"]] // the checkbox Email Opt Out
	wantSame(t, copyIn(t, p), arrived)
	wantSame(t, copyIn(t, company), arrivedRecord(t, sales, "contact.company"))
}

func TestPreviewOfAProduct(t *testing.T) {
	s, store, other := newStory(t, ""), newSimulatedSite(t, "shopify"), newSimulatedSite(t, "woocommerce")
	store.add("catalog.variant", values{"sku": "MUG", "title": "Mug", "price": "14.50 USD"})
	store.add("catalog.stock", values{"sku": "MUG", "available": "40"})
	s.startHub("acme", store, other)
	w := s.setUp(store.API, &adminv1.SyncChange{Builtin: "catalog"}, store.side("mirror"), other.side("mirror"))
	previews := []*adminv1.PreviewCopyResponse{w.preview(0), w.preview(1), w.preview(2)}
	if previews[0].Original.Noun != "product" {
		t.Error("want the product first")
	}
	w.start()
	w.settle()
	var products []struct {
		Name, Slug, Status, SKU, Description string
		Price                                float64 `json:"regular_price,string"`
		Stock                                int     `json:"stock_quantity"`
		Tracked                              bool    `json:"manage_stock"`
		Virtual                              bool
	}
	newClient(other, "Authorization", basicAuth(other.Sim.Definition.UserAuth)).get("/wp-json/wc/v3/products", &products)
	if len(products) != 1 {
		t.Fatalf("WooCommerce has %d products, want the copy", len(products))
	}
	// A simple product is its own variant, and has its stock.
	mug := products[0]
	arrived := map[string]map[string]string{
		"product": {
			"title": mug.Name, "handle": mug.Slug, "status": mug.Status, "description": mug.Description, "skus": mug.SKU,
			"kind": map[bool]string{false: "goods"}[mug.Virtual],
		},
		"variant": {
			"title": mug.Name, "product": mug.Name, "sku": mug.SKU, "price": fmt.Sprintf("%.2f USD", mug.Price),
			"tracked": fmt.Sprint(mug.Tracked), "virtual": fmt.Sprint(mug.Virtual), "availability": map[string]string{"publish": "available"}[mug.Status],
		},
		"stock": {"variant": mug.Name, "sku": mug.SKU, "location": "default", "available": fmt.Sprint(mug.Stock)},
	}
	for _, p := range previews {
		wantSame(t, copyIn(t, p), arrived[p.Rows[0].RecordType])
	}
}

func TestPreviewOfRowsInNewTables(t *testing.T) {
	s, agent := newStory(t, ""), rig.Up(t, binary, "--site", "acme")
	s.agents.APIs = append(s.agents.APIs, agent.API())
	connectDatabase(t, agent, "shop", `CREATE TABLE customer (id INTEGER PRIMARY KEY, name TEXT NOT NULL, credit REAL, note TEXT);
		CREATE TABLE address (id INTEGER PRIMARY KEY, customer_id INTEGER NOT NULL REFERENCES customer (id), city TEXT);
		INSERT INTO customer VALUES (7, 'Müller & Söhne', 12.5, NULL); INSERT INTO address VALUES (3, 7, '東京')`)
	reports := connectDatabase(t, agent, "reports", "")
	w := s.setUp(agent.API(), &adminv1.SyncChange{}, &adminv1.SetupSide{Connection: "shop"}, &adminv1.SetupSide{Connection: "reports"})
	previews := []*adminv1.PreviewCopyResponse{w.preview(0), w.preview(1)}
	w.checkOffers(previews[0])
	w.start()
	w.settle()
	if previews[0].Rows[0].RecordType == previews[1].Rows[0].RecordType {
		t.Error("want a row of each table")
	}
	for _, p := range previews {
		wantSame(t, copyIn(t, p), arrivedRow(t, reports, "SELECT * FROM "+p.Rows[0].RecordType))
	}
}

func TestPreviewOfAWideTable(t *testing.T) {
	s, agent := newStory(t, ""), rig.Up(t, binary, "--site", "acme")
	columns := "id INTEGER PRIMARY KEY"
	for i := range 100 {
		columns += fmt.Sprintf(", c%d %s", i, []string{"TEXT", "REAL", "INTEGER NOT NULL DEFAULT 0"}[i%3])
	}
	connectDatabase(t, agent, "shop", "CREATE TABLE wide ("+columns+", name TEXT NOT NULL); INSERT INTO wide (name) VALUES ('Mug')")
	connectDatabase(t, agent, "reports", "")
	w := s.setUp(agent.API(), &adminv1.SyncChange{}, &adminv1.SetupSide{Connection: "shop"}, &adminv1.SetupSide{Connection: "reports"})
	w.preview(0)
	p := w.preview(0)
	if len(p.Rows) != 102 || rowOf(t, p, "id").Removable || rowOf(t, p, "name").Removable || !rowOf(t, p, "c99").Removable {
		t.Error("want a row for each column, and only the optional ones to be removable")
	}
	p.Rows = []*adminv1.PreviewRow{rowOf(t, p, "c98"), rowOf(t, p, "c99")}
	w.checkOffers(p)
}

func TestPreviewOfACRMAsTables(t *testing.T) {
	s, crm := newStory(t, ""), newSimulatedSite(t, "salesforce")
	use(crm, func(org *salesforcesim.Org) error {
		_, err := org.Insert("Account", object{"Name": "Globex", "AnnualRevenue": 2500000.0, "NumberOfEmployees": 120.0})
		return err
	})
	s.startHub("acme", crm)
	db := connectDatabase(t, crm.Agent, "app", "")
	w := s.setUp(crm.API, &adminv1.SyncChange{}, &adminv1.SetupSide{Connection: "salesforce", Scope: map[string]string{"": "Account,Contact"}}, &adminv1.SetupSide{Connection: "app"})
	p := w.preview(0)
	w.start()
	w.settle()
	arrived := arrivedRow(t, db, "SELECT * FROM account")
	arrived["confidential"] = map[string]string{"0": "false", "1": "true"}[arrived["confidential"]] // SQLite has no booleans
	delete(arrived, "id")                                                                           // the database assigns it
	wantSame(t, copyIn(t, p), arrived)
}

func TestPreviewOfALineOfACSVFile(t *testing.T) {
	s, crm := newStory(t, ""), newSimulatedSite(t, "hubspot")
	s.startHub("acme", crm)
	dir := filepath.Join(crm.Agent.Dir, "files")
	rig.Must(t, os.MkdirAll(dir, 0o700))
	rig.WriteFile(t, filepath.Join(dir, "people.csv"), "email,first_name,last_name,shoe_size\nBo@Initech.example,Bo,Lindqvist,44\n")
	connectFile(t, crm.Agent, "csv", "csv", dir)
	file := &adminv1.SetupSide{Connection: "csv", Scope: map[string]string{"": "people.csv", "key": "email"}, Template: "copy-from"}
	w := s.setUp(crm.API, &adminv1.SyncChange{Builtin: "contact"}, file, crm.side("copy-to"))
	p := w.preview(0)
	if len(p.UnsyncedFields) != 1 {
		t.Error("want the size of shoes to stay")
	}
	w.start()
	w.settle()
	arrived := arrivedRecord(t, crm, "contact.contact")
	arrived["Consent to marketing e-mail"] = map[string]string{"": "not_specified"}[arrived["consent"]] // HubSpot's word for none
	wantSame(t, copyIn(t, p), arrived)
}

func TestPreviewOfAMessageInAChat(t *testing.T) {
	s, crm, chat := newStory(t, ""), newSimulatedSite(t, "hubspot"), newSimulatedSite(t, "slack")
	crm.add("contact.contact", values{
		"email": "ada@globex.example", "first_name": "Ada", "last_name": "Okafor", "company": string(crm.add("contact.company", values{"name": "Globex"})),
	})
	s.startHub("acme", crm, chat)
	channel := &adminv1.SetupSide{Connection: "slack", Scope: map[string]string{"": slacksim.Channel}, Template: "copy-to"}
	w := s.setUp(crm.API, &adminv1.SyncChange{Builtin: "contact"}, crm.side("copy-from"), channel)
	p := w.preview(0)
	if p.Examples != 1 || p.Copy.Noun != "message" {
		t.Error("want only the contact, as a message")
	}
	w.checkOffers(p)
	w.start()
	w.settle()
	var posted []string
	chat.Sim.Use(func(workspace simkit.Tracker) {
		for _, thread := range workspace.Tickets() {
			posted = append(posted, thread.Fields["title"])
			for _, reply := range thread.Comments {
				posted = append(posted, reply.Text)
			}
		}
	})
	promised := copyIn(t, p)
	if len(posted) != 1 || posted[0] != promised["Message"] {
		t.Fatalf("the preview has %q, and the channel %q", promised["Message"], posted)
	}
	for field, text := range promised {
		if !strings.Contains(posted[0], text) {
			t.Errorf("the message lacks %s, %q", field, text)
		}
	}
}
