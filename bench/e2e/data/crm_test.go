//go:build servers

package data_test

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/hubspotsim"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

// simulate returns a site with the simulator of a CRM.
func simulate(t *testing.T, d simkit.Definition) (*site, *simkit.Server) {
	t.Helper()
	sim := simkit.New(d, simkit.Config{Quota: -1})
	server := httptest.NewServer(sim)
	t.Cleanup(sim.Close)
	t.Cleanup(server.Close)
	s := &site{t: t, name: "acme", kind: d.Connector, secret: d.SyncAuth.Secret.Reveal()}
	s.flags = []string{"--url", server.URL, "--set", "auth.method=" + string(d.SyncAuth.Method)}
	if d.SyncAuth.ClientID != "" {
		s.flags = append(s.flags, "--client-id", d.SyncAuth.ClientID, "--set", "auth.token_url="+server.URL+d.SyncAuth.OAuth.TokenURL)
	}
	for key, v := range d.Options {
		s.flags = append(s.flags, "--set", "options."+key+"="+v)
	}
	return s, sim
}

// The CRMs are simulators.
func TestCRMObjectsBecomeTables(t *testing.T) {
	if testing.Short() {
		copyCRM(t, salesforcesim.Definition(), "Account,Contact,Case,Shipment__c", postgres, asPartners)
		return
	}
	setups := []setup{asPartners, onOneAgent}
	for i, kind := range []string{postgres, mysql} {
		t.Run("salesforce-to-"+kind, func(t *testing.T) {
			copyCRM(t, salesforcesim.Definition(), "Account,Contact,Case,Shipment__c", kind, setups[i])
		})
		t.Run("hubspot-to-"+kind, func(t *testing.T) { copyCRM(t, hubspotsim.Definition(), "companies,contacts,deals", kind, setups[1-i]) })
	}
}

func copyCRM(t *testing.T, d simkit.Definition, objects, kind string, connect setup) {
	t.Helper()
	t.Parallel()
	names := map[string]*strings.Replacer{
		"salesforce": strings.NewReplacer("COMPANY", "account", "LOOKUP", "account_id", "LAST", "last_name", "KEY", "salesforce_id"),
		"hubspot":    strings.NewReplacer("COMPANY", "company", "LOOKUP", "primary_company_id", "LAST", "lastname", "KEY", "hubspot_id"),
	}[d.Connector]
	crm, sim := simulate(t, d)
	var ada string
	sim.Edit(func(e simkit.Editor) {
		company, err := e.CreateRow("contact", "company", map[string]value.Value{"name": value.Text("O'Neil & Sons")})
		must(t, err)
		key, err := e.CreateRow("contact", "contact", map[string]value.Value{
			"email": value.Text("ada@example.com"), "last_name": value.Text("Lovelace"), "company": value.Text(string(company)),
		})
		must(t, err)
		ada = string(key)
	})
	db := newSite(t, "globex", kind)
	connect(crm, db, ":"+objects)
	await := func(from string) {
		t.Helper()
		rig.Eventually(t, from, func() error {
			if n := db.count(names.Replace(from)); n != 1 {
				return fmt.Errorf("%d rows\n%s%s", n, crm.reportHolds(), db.reportHolds())
			}
			return nil
		})
	}
	await(`contact c JOIN COMPANY a ON a.id = c.LOOKUP WHERE a.name = 'O''Neil & Sons' AND c.LAST = 'Lovelace' AND c.KEY = '` + ada + `'`)

	db.exec(names.Replace(`INSERT INTO COMPANY (name) VALUES ('Bletchley');
		INSERT INTO contact (email, LAST, LOOKUP) SELECT 'alan@example.com', 'Turing', id FROM COMPANY WHERE name = 'Bletchley';
		UPDATE contact SET LAST = 'King' WHERE email = 'ada@example.com'`))
	await(`contact c JOIN COMPANY a ON a.id = c.LOOKUP WHERE c.LAST = 'Turing' AND c.KEY IS NOT NULL AND a.KEY IS NOT NULL`)
	rig.Eventually(t, "the changes in the CRM", func() error {
		companies, people := map[string]string{}, map[string]string{}
		sim.Edit(func(e simkit.Editor) {
			for _, r := range e.Rows("contact", "company") {
				companies[string(r.Key)] = r.Fields["name"].AsText()
			}
			for _, r := range e.Rows("contact", "contact") {
				people[r.Fields["last_name"].AsText()] += companies[r.Fields["company"].AsText()]
			}
		})
		if holds := errors.Join(crm.agent.CheckNoHolds(), db.agent.CheckNoHolds()); people["King"] != "O'Neil & Sons" || people["Turing"] != "Bletchley" || holds != nil {
			return fmt.Errorf("the contacts are %v\n%w", people, holds)
		}
		return nil
	})
	crm.entente("doctor")
	db.entente("doctor")
	crm.agent.CheckInSync()
	db.agent.CheckInSync()
}
