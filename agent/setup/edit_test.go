package setup

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/service/editor"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

func versionOf(p *pact.Pact) *adminv1.PactVersion {
	v := &adminv1.PactVersion{Number: p.Version, Document: p.Encode(), Hash: revisionOf(p.Encode()), Proposer: "acme"}
	for _, site := range p.Members {
		v.Members = append(v.Members, string(site))
	}
	return v
}

func (f *fixture) ProposePact(_ context.Context, req *adminv1.ProposePactRequest) (*adminv1.ProposePactResponse, error) {
	p := must(pact.Decode(req.Document))
	p.Version = f.created[p.Name].Version + 1
	if !req.DryRun && len(p.Members) == 1 {
		f.created[p.Name] = p
	} else if !req.DryRun {
		f.proposals = append(f.proposals, versionOf(p))
	}
	return &adminv1.ProposePactResponse{Proposal: versionOf(p), Pact: &adminv1.PactInfo{Proposals: f.proposals}}, nil
}

func (f *fixture) AcceptProposal(context.Context, *adminv1.AcceptProposalRequest) (*adminv1.AcceptProposalResponse, error) {
	p := must(pact.Decode(f.proposals[0].Document))
	f.created[p.Name], f.proposals = p, nil
	return &adminv1.AcceptProposalResponse{}, nil
}

func (f *fixture) RejectProposal(_ context.Context, req *adminv1.RejectProposalRequest) (*adminv1.RejectProposalResponse, error) {
	f.proposals = slices.DeleteFunc(f.proposals, func(v *adminv1.PactVersion) bool { return v.Hash == req.Hash })
	return &adminv1.RejectProposalResponse{}, nil
}

// editedSync is the sync "ops" of a simulated Jira with globex, and the agent of its editor.
type editedSync struct {
	*fixture
	api    *admin.API
	object connectors.Object
	known  *connectors.Schema
	file   string
}

func newEditedSync(t *testing.T) *editedSync {
	f := newFixture(t)
	_, req := f.simulate(jirasim.Cloud())
	must(f.save(req))
	f.createNew(&adminv1.SyncChange{Builtin: "ticket", Name: "ops", Partner: "globex"}, jiraSide(jirasim.Project, "mirror"))
	f.created["ops"].Members = []crdt.Site{"acme", "globex"}
	system := must(OpenSystem(t.Context(), f.config.File, config.Part{Connection: "jira", Name: jirasim.Project}, f.runtime()))
	t.Cleanup(func() { must(0, system.Close()) })
	s := &editedSync{fixture: f, object: system.Object, file: f.path("bindings/acme-jira.yaml")}
	env := &service.Env{Site: "acme", Store: store.NewMemory(), Now: time.Now, AuditLog: f.config.Audit}
	s.api = &admin.API{MappingServiceClient: editor.New(env, s, f.changes()), SetupServiceClient: f.Service}
	f.config.Agent = s.api
	return s
}

func (s *editedSync) ConfiguredSystems() (all []editor.System) {
	for _, c := range s.loaded[len(s.loaded)-1] {
		all = append(all, editor.System{
			Header: c.BindingHeader(), Object: s.object, Capabilities: s.object.Capabilities, Pact: s.created[c.BindingHeader().Pact()], KnownSchema: s.known,
		})
	}
	return all
}

func (s *editedSync) source() string { return string(must(os.ReadFile(s.file))) }

func (s *editedSync) wantRules(want bool, fields ...string) {
	s.t.Helper()
	for _, field := range fields {
		if has := bindingfile.Value(s.source(), "fields", field) != ""; has != want {
			s.t.Errorf("the rule for %s exists: %t, want %t:\n%s", field, has, want, s.source())
		}
	}
}

func fieldChange(kind adminv1.FieldEdit_Kind, field, local string) *adminv1.SyncChange {
	return &adminv1.SyncChange{Pact: "ops", Fields: []*adminv1.FieldEdit{{Kind: kind, Field: field, Choices: []*adminv1.FieldEdit_Choice{{System: "jira", Value: local}}}}}
}

func TestRefusedChangesWriteNothing(t *testing.T) {
	s, ctx := newEditedSync(t), t.Context()
	old := s.source()
	for _, source := range []string{
		"", "[", old + "---\n" + old, must(yamlfile.Set(old, "one", "system", "name")), must(yamlfile.Set(old, "X", "system", "scope", "project")),
		must(yamlfile.Set(old, "sumary", "fields", "title")), must(yamlfile.Set(old, "../agent.yaml", "fields", "assignee", "people")),
	} {
		if _, err := s.api.ApplyChange(ctx, &adminv1.SyncChange{Bindings: []*adminv1.BindingEdit{{System: "jira", Source: &source}}}); err == nil {
			t.Errorf("applied %q", source)
		}
	}
	remove, halfValid := fieldChange(adminv1.FieldEdit_KIND_REMOVE, "labels", ""), fieldChange(adminv1.FieldEdit_KIND_ADD, "", "components")
	halfValid.Fields = append(halfValid.Fields, fieldChange(adminv1.FieldEdit_KIND_ADD, "", "missing").Fields...)
	wantCode(t, adminrpc.CodeInvalid)(s.api.ApplyChange(ctx, halfValid))
	wantCode(t, adminrpc.CodeInvalid)(s.apply(ctx, &adminv1.SyncChange{Pact: "ops", Reason: strings.Repeat("x", 60_000)}))
	wantCode(t, adminrpc.CodeReadOnly)(s.propose(adminrpc.WithCaller(ctx, adminrpc.Caller{ReadOnly: true}), remove))
	if files := must(s.propose(ctx, remove)).Files; len(files) != 1 || files[0].Before != old || strings.Contains(files[0].After, "\n  labels:") {
		t.Errorf("proposed %v", files)
	}
	must(0, os.Chmod(s.file, 0o400))
	wantCode(t, codeReadOnly)(s.apply(ctx, remove))
	if s.source() != old || len(s.proposals) > 0 {
		t.Errorf("got the proposals %v, and the file\n%s", s.proposals, s.source())
	}
}

func TestOneOfTwoAdministratorsWins(t *testing.T) {
	s, ctx := newEditedSync(t), t.Context()
	form := must(s.api.EditDraft(ctx, &adminv1.EditDraftRequest{System: "jira"}))
	first, second := fieldChange(adminv1.FieldEdit_KIND_REMOVE, "labels", ""), fieldChange(adminv1.FieldEdit_KIND_REMOVE, "description", "")
	first.Revision, second.Revision = must(s.propose(ctx, first)).Revision, must(s.propose(ctx, second)).Revision
	must(s.api.ApplyChange(ctx, first))
	wantCode(t, adminrpc.CodeStale)(s.apply(ctx, second))
	wantCode(t, adminrpc.CodeStale)(s.apply(ctx, &adminv1.SyncChange{Bindings: []*adminv1.BindingEdit{{System: "jira", Source: &form.Source, FileHash: form.FileHash}}}))

	must(0, os.WriteFile(s.file, []byte(s.source()+"# not loaded\n"), 0o600))
	second.Revision = ""
	wantCode(t, adminrpc.CodeStale)(s.apply(ctx, second))
	s.wantRules(false, "labels")
	s.wantRules(true, "description")
}

func TestFieldsWaitForThePartnerInOneProposal(t *testing.T) {
	s, ctx := newEditedSync(t), t.Context()
	must(s.api.ApplyChange(ctx, fieldChange(adminv1.FieldEdit_KIND_ADD, "", "components")))
	must(s.api.ApplyChange(ctx, fieldChange(adminv1.FieldEdit_KIND_REMOVE, "labels", "")))
	applied := must(s.api.ApplyChange(ctx, fieldChange(adminv1.FieldEdit_KIND_ADD, "", "Due date")))
	must(s.api.ApplyChange(ctx, fieldChange(adminv1.FieldEdit_KIND_REMOVE, "description", "")))
	if s.wantRules(false, "components", "due_date"); len(s.proposals) != 1 || !slices.Equal(applied.WaitingFor, []string{"globex"}) {
		t.Fatalf("%d proposals wait for %v", len(s.proposals), applied.WaitingFor)
	}
	must(s.AcceptProposal(ctx, nil))
	s.load()
	s.wantRules(true, "components", "due_date")
	s.wantRules(false, "labels", "description")

	s.proposals = []*adminv1.PactVersion{{Proposer: "globex"}}
	if _, err := s.apply(ctx, fieldChange(adminv1.FieldEdit_KIND_ADD, "", "fixVersions")); err == nil || len(s.proposals) != 1 {
		t.Error("proposed a version that competes with the partner's")
	}
}

func TestExportFindsFieldsByTheirLabels(t *testing.T) {
	test, ctx := newEditedSync(t), t.Context()
	fields := must(test.api.EditDraft(ctx, &adminv1.EditDraftRequest{System: "jira"})).LocalFields
	custom := fields[slices.IndexFunc(fields, func(f *adminv1.LocalField) bool {
		return strings.HasPrefix(f.Name, "customfield_") && f.Kind == "text" && !f.ReadOnly
	})]
	must(test.api.ApplyChange(ctx, fieldChange(adminv1.FieldEdit_KIND_ADD, "", custom.Name)))
	must(test.AcceptProposal(ctx, nil))
	test.load()
	text := protojson.Format(must(test.ExportSync(ctx, &adminv1.ExportSyncRequest{Pact: "ops"})).Exported)

	production := newFixture(t)
	_, connection := production.simulate(jirasim.Cloud())
	must(production.save(connection))
	if strings.Contains(text, connection.Secret) || strings.Contains(text, "127.0.0.1") {
		t.Errorf("the export has a part of the connection:\n%s", text)
	}
	propose := func(old, replacement string) *adminv1.Proposal {
		change := &adminv1.SyncChange{Partner: "globex", Sides: []*adminv1.SetupSide{jiraSide(jirasim.Project, "")}, Exported: &adminv1.SyncExport{}, Sample: true}
		must(0, protojson.Unmarshal([]byte(strings.ReplaceAll(text, old, replacement)), change.Exported))
		return must(production.propose(ctx, change))
	}
	if p := propose(custom.Name, "customfield_77"); len(p.Files) != 1 || !strings.Contains(p.Files[0].After, custom.Name) || len(p.Previews[0].Errors)+len(p.Previews[0].Warnings) > 0 {
		t.Errorf("a field with another ID: %v", p)
	}
	if p := propose(custom.Label, "Only in test"); len(p.Files) != 1 || strings.Contains(p.Files[0].After, custom.Name) || len(p.Previews[0].Warnings) == 0 {
		t.Errorf("another field with the same ID: %v", p)
	}
	wantProblem(t, propose(`"jira"`, `"rt"`).Problems, "exported", "no rules for Jira")
}

func TestNewFieldIsPreviewedOnRecords(t *testing.T) {
	s, ctx := newEditedSync(t), t.Context()
	fields := map[string]value.Value{"summary": value.Text("Printer jams"), "duedate": value.Date(time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC))}
	sink := s.object.(interface {
		connectors.Object
		connectors.Sink
	})
	must(0, connectors.WriteOne(ctx, sink, connectors.Write{Kind: connectors.WriteCreate, Fields: fields}).Err)
	change := fieldChange(adminv1.FieldEdit_KIND_ADD, "", "Due date")
	change.Sample = true
	samples := must(s.api.ProposeChange(ctx, change)).Previews[0].Samples
	if !slices.ContainsFunc(samples, func(r *adminv1.RecordPreview) bool { return len(r.Fields) == 1 && r.Fields[0].Sent == "2026-03-01" }) {
		t.Errorf("got the samples %v, want one with only the new field", samples)
	}
}
