package setup

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors/hubspot"
	"github.com/entente-sync/entente/connectors/salesforce"
	"github.com/entente-sync/entente/connectors/sim/hubspotsim"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func newCRMFixture(t *testing.T) *fixture {
	f := newDatabaseFixture(t)
	f.config.Runtime.Specs["salesforce"], f.config.Runtime.Specs["hubspot"] = salesforce.Spec(), hubspot.Spec()
	f.connect(salesforcesim.Definition())
	f.connect(hubspotsim.Definition())
	return f
}

func crmSides(crm, objects, tables string) []*adminv1.SetupSide {
	return []*adminv1.SetupSide{{Connection: crm, Scope: map[string]string{"": objects}}, {Connection: "db", Scope: map[string]string{"": tables}}}
}

func TestObjectsBecomeTables(t *testing.T) {
	t.Parallel()
	f := newCRMFixture(t)
	for _, c := range []struct{ crm, objects, tables, want string }{
		{"salesforce", "", "", "account contact lead"}, // the simulator has no opportunities
		{"salesforce", "Case", "", "cases"},
		{"salesforce", "accounts, shipments", "", "account shipment"},
		{"salesforce", "Account,Contact", "account=customers,contact=people", "customers people"},
		{"hubspot", "", "", "company contact deal"},
		{"hubspot", "Tickets", "", "ticket"},
	} {
		got := must(f.propose(t.Context(), &adminv1.SyncChange{Sides: crmSides(c.crm, c.objects, c.tables)}))
		if len(got.Preparations) != 1 {
			t.Errorf("%s:%s: got %v", c.crm, c.objects, got)
			continue
		}
		var created []string
		for _, statement := range strings.Split(got.Preparations[0].Sql, `CREATE TABLE "`)[1:] {
			name, _, _ := strings.Cut(statement, `"`)
			created = append(created, name)
		}
		if strings.Join(created, " ") != c.want {
			t.Errorf("%s:%s creates the tables %v, want %s", c.crm, c.objects, created, c.want)
		}
	}
}

func TestTwoCRMsGetTablesOfTheirOwn(t *testing.T) {
	t.Parallel()
	f := newCRMFixture(t)
	f.createNew(&adminv1.SyncChange{Prepare: adminv1.SyncChange_PREPARE_RUN}, crmSides("salesforce", "Contact", "")...)
	got := must(f.propose(t.Context(), &adminv1.SyncChange{Sides: crmSides("hubspot", "contacts", "")}))
	if len(got.Preparations) != 1 || !strings.Contains(got.Preparations[0].Sql, `CREATE TABLE "hubspot_contact"`) {
		t.Errorf("got %v", got)
	}
}

func TestDeletesGoToTheCRMOnlyIfChosen(t *testing.T) {
	t.Parallel()
	for _, sends := range []bool{false, true} {
		f := newCRMFixture(t)
		got := f.createNew(&adminv1.SyncChange{Prepare: adminv1.SyncChange_PREPARE_RUN, SendDeletes: &sends}, crmSides("salesforce", "Account", "")...)
		if len(got.Files) != 2 {
			t.Fatalf("got %v", got)
		}
		table, crm := got.Files[0].After, got.Files[1].After
		if strings.Contains(crm, "on_delete: delete") != sends || strings.Contains(table, "restore_deletes: true") == sends || !strings.Contains(table, "on_delete: delete") {
			t.Errorf("with send_deletes %t, the bindings are:\n%s\n%s", sends, table, crm)
		}
	}
	got := must(newCRMFixture(t).propose(t.Context(), &adminv1.SyncChange{Builtin: "contact", SendDeletes: new(true), Sides: crmSides("hubspot", "", "")}))
	wantProblem(t, got.Problems, keySendDeletes, "only a sync that keeps a CRM as tables")
}

func TestPeopleAndPlainContactsDoNotGoToTwoPartners(t *testing.T) {
	t.Parallel()
	f := newCRMFixture(t)
	f.createNew(&adminv1.SyncChange{Builtin: "contact", Partner: "globex"}, &adminv1.SetupSide{Connection: "salesforce"})
	propose := func(change *adminv1.SyncChange) []*adminv1.Problem {
		return must(f.Propose(t.Context(), &adminv1.ProposeRequest{Change: change})).Proposal.Problems
	}
	wantProblem(t, propose(&adminv1.SyncChange{Partner: "initech", Sides: crmSides("salesforce", "Contact", "")[:1]}), "sobject", "could reach the other")
	for name, change := range map[string]*adminv1.SyncChange{
		"people for another partner": {Builtin: "contact", Partner: "initech", Sides: []*adminv1.SetupSide{{Connection: "salesforce"}}},
		"the company's own tables":   {Sides: crmSides("salesforce", "Contact", ""), Prepare: adminv1.SyncChange_PREPARE_RUN},
	} {
		if problems := propose(change); len(problems) > 0 {
			t.Errorf("%s: %v", name, problems)
		}
	}
}
