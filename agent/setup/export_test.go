package setup

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/binding/ruletree"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func importing(exported *adminv1.SyncExport) *proposal {
	return New(Config{}).newProposal(&config.AgentFiles{Site: "production"}, &adminv1.SyncChange{Exported: exported})
}

func TestImportGivesTheExportersRightsToTheNewSite(t *testing.T) {
	_, p, err := builtin.Pact(builtin.Ticket, "ops", "globex", "test")
	must(0, err)
	importWith := func(preferred crdt.Site) *proposal {
		title, _ := p.Field("title")
		title.Conflict, p.Merges = pact.Prefer(preferred), p.Members
		c := importing(&adminv1.SyncExport{Site: "test", Pact: string(pactfile.Format(p))})
		importer{c}.importTerms("live")
		return c
	}
	terms := importWith("test").terms
	if title, _ := terms.Field("title"); terms.Validate() != nil || title.Conflict != pact.Prefer("production") || !slices.Equal(terms.Merges, terms.Members) {
		t.Errorf("got %v for\n%s", terms.Validate(), pactfile.Format(terms))
	}
	wantProblem(t, importWith("globex").resp.Problems, "exported", "a certain partner")
}

func TestRenamedFieldsCannotMakeAnImportNameAFile(t *testing.T) {
	const text = "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: a}\npact: ops\nsystem: {name: a}\nfields:\n  assignee: {field: owner, key1: ../secret}\n"
	h, findings := binding.LoadHeader("", []byte(text), binding.Sources{})
	if h == nil {
		t.Fatal(findings)
	}
	c := importing(&adminv1.SyncExport{Sides: []*adminv1.SyncExport_Side{{Labels: map[string]string{"key1": "People"}}}})
	c.req.Sides, c.terms = []*adminv1.SetupSide{{}}, &pact.Pact{Name: "ops", Record: "ticket"}
	c.sides = []*side{{file: &generated{schema: connectors.Schema{Fields: []connectors.FieldSchema{{Name: "people", Label: "People"}}}}}}
	if got, err := (importer{c}).importBinding(0, h, h, must(ruletree.Parse([]byte(text)))); err == nil || !strings.Contains(err.Error(), "must be inline") {
		t.Errorf("got %v and\n%s", err, got.Bytes())
	}
}

// failingSystem has stopped describing its fields.
type failingSystem struct{ connectors.Object }

func (failingSystem) Discover(context.Context) (connectors.Schema, error) {
	return connectors.Schema{}, context.DeadlineExceeded
}

func TestExportUsesTheLastKnownFields(t *testing.T) {
	s, req := newEditedSync(t), &adminv1.ExportSyncRequest{Pact: "ops"}
	known := must(s.object.(connectors.Discoverer).Discover(t.Context()))
	s.object = failingSystem{s.object}
	wantCode(t, codeSystem)(s.ExportSync(t.Context(), req))
	s.known = &known
	if resp := must(s.ExportSync(t.Context(), req)); len(resp.Exported.Sides) != 1 {
		t.Errorf("exported %v", resp)
	}
}
