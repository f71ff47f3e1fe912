package partners_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/cmd/entente/console/partners"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

var (
	acme   = &adminv1.PactAgent{Site: "acme", Agent: "main", Fingerprint: "aaaa 1111"}
	globex = &adminv1.PactAgent{Site: "globex", Agent: "main", Fingerprint: "bbbb 2222"}
	now    = timestamppb.New(webtest.Now())
)

// fakeAgent is the agent of acme, with at most one pact. It records the requests that make changes.
type fakeAgent struct {
	accepted *adminv1.PactVersion // the next GetPact reports it as active
	adminv1.AgentServiceClient
	adminv1.PactServiceClient
	adminv1.ErasureServiceClient
	webtest.Systems
	info    *adminv1.PactInfo
	status  *adminv1.AgentStatus
	misfits []*adminv1.BindingMisfit
	err     error // of every change
	changes []proto.Message
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func ticketVersion(number uint32, edit func(*pact.Pact)) *adminv1.PactVersion {
	_, terms, err := builtin.Pact(builtin.Ticket, "ops", "acme", "globex")
	comments, _ := must(terms, err).Field("comments")
	comments.Withdraw = false // so that a proposal can grant it
	if terms.Version = number; edit != nil {
		edit(terms)
	}
	v := &adminv1.PactVersion{
		Number: number, Hash: fmt.Sprint("hash", number), Document: terms.Encode(), Proposer: "globex", ProposedAt: now, Comment: webtest.Hostile,
		Agents: []*adminv1.PactAgent{acme, globex}, Signatures: []*adminv1.PactSignature{{Signer: globex, At: now}},
	}
	for _, site := range terms.Members {
		v.Members = append(v.Members, string(site))
	}
	return v
}

func invitation(inviter *adminv1.PactAgent, site string, document []byte) *adminv1.PactInvitation {
	return &adminv1.PactInvitation{
		Id: "abcd", Pact: string(must(pact.Decode(document)).Name), Site: site, Inviter: &adminv1.PactSignature{Signer: inviter, At: now},
		ExpiresAt: now, Document: document, Agents: []*adminv1.PactAgent{inviter}, Hash: "offer-hash",
	}
}

func setUp(t *testing.T) (*fakeAgent, *webtest.Client) {
	v := ticketVersion(1, nil)
	a := &fakeAgent{
		info: &adminv1.PactInfo{Name: "ops", State: adminv1.PactState_PACT_STATE_ACTIVE, Active: v, History: []*adminv1.PactVersion{v}, Key: &adminv1.PactKey{CreatedAt: now}},
		status: &adminv1.AgentStatus{
			Hub: &adminv1.UplinkStatus{Connected: true}, Systems: []*adminv1.SystemStatus{{System: "jira", Pact: "ops"}},
			Pacts: []*adminv1.PactStatus{{Pact: "ops", Outbox: 3, Partners: []*adminv1.PartnerStatus{{Site: "globex", Connected: true, Syncing: true}}}},
		},
	}
	c := webtest.New(t)
	partners.Register(c.Site, &admin.API{AgentServiceClient: a, PactServiceClient: a, SetupServiceClient: a, MappingServiceClient: a, ErasureServiceClient: a})
	return a, c
}

func (a *fakeAgent) Propose(context.Context, *adminv1.ProposeRequest) (*adminv1.ProposeResponse, error) {
	return &adminv1.ProposeResponse{Proposal: &adminv1.Proposal{Notes: []string{"3 records came from globex."}}}, nil
}

func (a *fakeAgent) ListErasures(context.Context, *adminv1.ListErasuresRequest) (*adminv1.ListErasuresResponse, error) {
	return &adminv1.ListErasuresResponse{Total: 2}, nil
}

func (a *fakeAgent) record(req proto.Message) error {
	if a.err == nil {
		a.changes = append(a.changes, req)
	}
	return a.err
}

// only returns the only change, and forgets it.
func only[T proto.Message](t *testing.T, a *fakeAgent) T {
	t.Helper()
	if len(a.changes) != 1 {
		t.Fatalf("got the changes %v, want one", a.changes)
	}
	req := a.changes[0].(T)
	a.changes = nil
	return req
}

func (a *fakeAgent) GetAgentStatus(context.Context, *adminv1.GetAgentStatusRequest) (*adminv1.GetAgentStatusResponse, error) {
	if a.status == nil {
		return nil, adminrpc.Errorf(adminrpc.Unavailable, "", "restarting")
	}
	return &adminv1.GetAgentStatusResponse{Status: a.status}, nil
}

func (a *fakeAgent) ListPacts(context.Context, *adminv1.ListPactsRequest) (*adminv1.ListPactsResponse, error) {
	resp := &adminv1.ListPactsResponse{Self: acme}
	if a.info != nil {
		resp.Pacts = []*adminv1.PactInfo{a.info}
	}
	return resp, nil
}

func (a *fakeAgent) GetPact(_ context.Context, req *adminv1.GetPactRequest) (*adminv1.GetPactResponse, error) {
	if v := a.accepted; v != nil {
		a.accepted = nil
		return &adminv1.GetPactResponse{Pact: &adminv1.PactInfo{Active: v}}, nil
	}
	if req.Pact != a.info.GetName() {
		return nil, adminrpc.Errorf(adminrpc.NotFound, "pact.no_match", "no such sync").WithCommand("entente sync list")
	}
	return &adminv1.GetPactResponse{Pact: a.info, Self: acme}, nil
}

func (a *fakeAgent) CheckPactBindings(context.Context, *adminv1.CheckPactBindingsRequest) (*adminv1.CheckPactBindingsResponse, error) {
	return &adminv1.CheckPactBindingsResponse{Misfits: a.misfits}, nil
}

func (a *fakeAgent) CancelInvitation(_ context.Context, req *adminv1.CancelInvitationRequest) (*adminv1.CancelInvitationResponse, error) {
	canceled := a.info.Invitations[0]
	if a.info.Active == nil {
		a.info = nil
	}
	return &adminv1.CancelInvitationResponse{Invitation: canceled}, a.record(req)
}

func (a *fakeAgent) ProposePact(_ context.Context, req *adminv1.ProposePactRequest) (*adminv1.ProposePactResponse, error) {
	resp := &adminv1.ProposePactResponse{Pact: a.info, Proposal: ticketVersion(2, func(p *pact.Pact) { p.Fields = must(pact.Decode(req.Document)).Fields })}
	if req.DryRun {
		return resp, nil
	}
	return resp, a.record(req)
}

func (a *fakeAgent) RejectProposal(_ context.Context, req *adminv1.RejectProposalRequest) (*adminv1.RejectProposalResponse, error) {
	return &adminv1.RejectProposalResponse{}, a.record(req)
}

func (a *fakeAgent) LeavePact(_ context.Context, req *adminv1.LeavePactRequest) (*adminv1.LeavePactResponse, error) {
	return &adminv1.LeavePactResponse{Pact: &adminv1.PactInfo{UploadPending: true}}, a.record(req)
}

func (a *fakeAgent) RemoveFromPact(_ context.Context, req *adminv1.RemoveFromPactRequest) (*adminv1.RemoveFromPactResponse, error) {
	return &adminv1.RemoveFromPactResponse{Pact: a.info, Proposal: ticketVersion(2, nil)}, a.record(req)
}

func (a *fakeAgent) RotatePactKeys(_ context.Context, req *adminv1.RotatePactKeysRequest) (*adminv1.RotatePactKeysResponse, error) {
	return &adminv1.RotatePactKeysResponse{}, a.record(req)
}

// propose adds a proposal that removes labels, and replaces the values of status.
func (a *fakeAgent) propose() {
	v := ticketVersion(2, func(p *pact.Pact) {
		p.Fields = slices.DeleteFunc(p.Fields, func(f pact.Field) bool { return f.Name == "labels" })
		status, _ := p.Field("status")
		status.Values = []string{webtest.Hostile}
	})
	v.NeedsAcceptance, v.Missing, a.info.Proposals = true, []string{"acme"}, []*adminv1.PactVersion{v}
}

func TestSummaryOfAPartner(t *testing.T) {
	a, c := setUp(t)
	summary := &adminv1.PartnerSummary{Site: "globex", Partner: "globex", Reported: now}
	a.status.Pacts[0].PartnerSummaries = []*adminv1.PartnerSummary{summary}
	c.Get("/partners/ops").Want("Not checked yet.").WantNot("not applied")
	summary.Check = &adminv1.PartnerCheck{At: now, Matching: 4210, Differing: 2}
	summary.Unapplied = []*adminv1.UnappliedCount{{Reason: adminv1.UnappliedReason_UNAPPLIED_REASON_PAUSED, Changes: 3, Oldest: now}}
	c.Get("/partners/ops").Want("ifferences in 2 of 4,212 records, checked just now.", "3 changes of yours not applied", "/syncs/ops#not-in-sync")
}

func TestMembersAndVersions(t *testing.T) {
	_, c := setUp(t)
	c.Get("/partners/ops").Want("Sync ops is active", "acme (you)", "globex", `href="/syncs/ops"`)
	c.Get("/partners/ops/versions/1").Want("Adds the field title", "Adds the installation globex/main")
	c.Get("/partners/other").Want("No such sync").WantNot("entente pact")
}

func TestEveryStateWithoutTheHub(t *testing.T) {
	a, c := setUp(t)
	a.status = nil
	a.info.Notices = []*adminv1.PactNotice{
		{Code: "hub.unreachable"},
		{Code: "invite.lapsed", Subject: "abcd initech", Message: "it lapsed, or cancel it"},
		{Code: "pact.removed", Message: webtest.Hostile, Alarm: true},
	}
	c.Get("/partners/ops").Want("may be missing", "globex", "priority", "The sync lapsed.", "/invitations/abcd/cancel").WantNot("entente pact")
	for _, active := range []*adminv1.PactVersion{a.info.Active, nil} {
		if a.info.Active = active; active == nil {
			a.info.History = nil
		}
		for number := range adminv1.PactState_name {
			a.info.State = adminv1.PactState(number)
			c.Get("/partners/ops").Want("may be missing")
		}
	}
}

func TestViewerSeesNoActions(t *testing.T) {
	a, c := setUp(t)
	a.propose()
	a.info.Invitations = []*adminv1.PactInvitation{invitation(acme, "initech", a.info.Active.Document)}
	for _, path := range []string{"/partners/ops", "/partners/ops/proposals/hash2"} {
		c.Viewer().Get(path).Want("globex").WantNot(`action="/partners`, `name="answer"`, "/setup", "/pause", "/leave", "/change")
	}
	for _, path := range []string{"/partners/ops/change", "/partners/ops/leave"} {
		if get, post := c.Viewer().Get(path), c.Viewer().Post(path); get.Status != http.StatusForbidden || post.Status != http.StatusForbidden {
			t.Errorf("%s: status %d and %d", path, get.Status, post.Status)
		}
	}
}

func TestShortHashOpensAProposalButSignsNothing(t *testing.T) {
	a, c := setUp(t)
	a.propose()
	c.Get("/partners/ops/proposals/hash").Follow().Want("Removes the field labels")
	c.Post("/partners/ops/proposals/hash", "answer", "accept").Follow().Want("no longer open")
}

func TestAnswerProposal(t *testing.T) {
	a, c := setUp(t)
	a.propose()
	a.misfits = []*adminv1.BindingMisfit{{System: "jira", Findings: []*adminv1.Problem{{Message: webtest.Hostile}}}}
	const path = "/partners/ops/proposals/hash2"
	c.Get("/partners/ops").Want("needs your answer", path)
	c.Get(path).Want("Removes the field labels", "Changes the field status", "<del>", "<ins>", "Existing values of status", "jira stops syncing").WantNot("data-live")
	c.Post(path, "answer", "accept").Follow().Want("Version 2 has taken effect")
	if req := only[*adminv1.AcceptProposalRequest](t, a); req.Hash != "hash2" {
		t.Errorf("accepted %v", req)
	}
	a.info.Proposals[0].Hash = "replaced"
	c.Post(path, "answer", "accept").Follow().Want("no longer open")
	c.Post("/partners/ops/proposals/replaced", "answer", "reject", "reason", "too much").Follow()
	if req := only[*adminv1.RejectProposalRequest](t, a); req.Reason != "too much" {
		t.Errorf("rejected %v", req)
	}
	a.info.Proposals[0].Rejection = &adminv1.PactRejection{Signature: &adminv1.PactSignature{Signer: acme, At: now}, Reason: webtest.Hostile}
	c.Get("/partners/ops").Want("was rejected by acme")
}

func TestProposeChange(t *testing.T) {
	a, c := setUp(t)
	const path = "/partners/ops/change"
	c.Get(path).Want("kind: Pact")
	edited := strings.Replace(string(pactfile.Format(must(pact.Decode(a.info.Active.Document)))),
		"labels: {type: set<text>}", "size: {type: enum, values: [s, m], writers: [acme]}", 1)
	form := []string{"yaml", edited}
	c.Post(path, append(form, "base", "1")...).Want("Adds the field size", "You send", "Removes the field labels", `name="yaml"`)
	c.Post(path, append(form, "base", "0", "step", "send")...).Want("The sync has changed", "size: {type: enum")
	c.Post(path, append(form, "base", "1", "step", "send")...).Follow().Want("You have proposed version 2")
	req := only[*adminv1.ProposePactRequest](t, a)
	file := string(pactfile.Format(must(pact.Decode(req.Document))))
	if req.BaseVersion != 1 || strings.Contains(file, "labels") || !strings.Contains(file, "size: {type: enum, values: [s, m], writers: [acme]}") {
		t.Errorf("proposed for version %d:\n%s", req.BaseVersion, file)
	}

	c.Post(path, "base", "1", "yaml", strings.Replace(file, "enum", "enom", 1)).Want("Line ", "enom", `aria-invalid="true"`)
	c.Post(path, "base", "1", "yaml", strings.Replace(file, "name: ops", "name: other", 1), "step", "send").Want("cannot change")
	c.Post(path, "base", "1", "yaml", strings.Replace(file, "version: 1", "version: 7", 1), "step", "send").Want("may undo other changes")
	c.Post(path, "base", "1", "yaml", file).Want("Adds the field size")
	if len(a.changes) > 0 {
		t.Errorf("previews made the changes %v", a.changes)
	}
}

func TestLeaveRemoveAndRotate(t *testing.T) {
	a, c := setUp(t)
	const remove = "/partners/ops/remove?site=globex&version="
	c.Get("/partners/ops/leave").Want("ends permanently", "3 edits of yours will not be delivered", "open tasks of 2 erasures")
	c.Get(remove+"1").Want("ends permanently", "3 edits")
	c.Post(remove + "0").Follow().Want("was not removed")
	c.Post(remove + "1").Follow().Want("proposed the removal")
	if req := only[*adminv1.RemoveFromPactRequest](t, a); !slices.Equal(req.Sites, []string{"globex"}) {
		t.Errorf("removed %v", req)
	}
	c.Post("/partners/ops/rotate").Follow().Want("new keys")
	only[*adminv1.RotatePactKeysRequest](t, a)
	c.Post("/partners/ops/leave").Follow().Want("You have left", "The sync server does not have this change yet")
	only[*adminv1.LeavePactRequest](t, a)
	a.info.Active.Members = append(a.info.Active.Members, "initech")
	c.Get(remove + "1").Want("must accept").WantNot("permanently")
	a.err = adminrpc.Errorf(adminrpc.Unavailable, "hub.unreachable", "the server is down").WithHint("check the sync, and try again").WithCommand("entente sync show")
	c.Post(remove+"1", "reason", "contract ended").Want("The server is down", "contract ended", "try again").WantNot("entente sync")
}

func TestCancelInvitation(t *testing.T) {
	a, c := setUp(t)
	a.info.Invitations = []*adminv1.PactInvitation{invitation(acme, "initech", a.info.Active.Document)}
	c.Get("/partners/ops").Want("initech Invited", "Cancel invitation", "/syncs/ops/invite?partner=initech")
	c.Post("/partners/ops/invitations/abcd/cancel").Follow().Want("no longer works")
	only[*adminv1.CancelInvitationRequest](t, a)

	a.info.Active = nil
	if got := c.Post("/partners/ops/invitations/abcd/cancel").Header.Get("Location"); got != "/syncs" {
		t.Errorf("canceling all that there is of a sync leads to %q", got)
	}
}

func favorGlobex(p *pact.Pact) {
	title, _ := p.Field("title")
	comments, _ := p.Field("comments")
	title.Conflict, title.Default, title.Writers = pact.Prefer("globex"), webtest.Hostile, []crdt.Site{"globex"}
	comments.Withdraw, p.Limits.HistoryDays, p.Deletes = true, pact.HistoryDaysMax, []crdt.Site{"globex"}
}

func TestProposalShowsAllTerms(t *testing.T) {
	a, c := setUp(t)
	terms := []string{"the edit of globex wins", "delete it on all sides", "for 36,525 days", "Deletes by globex", "All terms, as YAML", "history_days: 36525"}
	a.info.Proposals = []*adminv1.PactVersion{ticketVersion(2, favorGlobex)}
	c.Get("/partners/ops/proposals/hash2").Want(terms...).Want("for 30 days", "Changed by globex.")
}

func TestConnectingIsNotAProblem(t *testing.T) {
	a, c := setUp(t)
	a.status.Hub = &adminv1.UplinkStatus{Connecting: true}
	a.info.Connecting, a.info.Notices = true, []*adminv1.PactNotice{{Code: "hub.unreachable"}}
	c.Get("/partners/ops").WantNot("can be reached again")
}

func TestAcceptingAFieldQueuesTheOwnChoiceFirst(t *testing.T) {
	a, c := setUp(t)
	v := ticketVersion(2, func(p *pact.Pact) { p.Fields = append(p.Fields, pact.Field{Name: "zone", Type: pact.TypeText}) })
	v.NeedsAcceptance, a.info.Proposals = true, []*adminv1.PactVersion{v}
	a.Drafts = []*adminv1.EditDraftResponse{{
		Mapping:     &adminv1.Mapping{System: "jira", Connection: "jira", Pact: "ops", RecordType: "ticket"},
		LocalFields: []*adminv1.LocalField{{Name: "cf_1", Label: webtest.Hostile}, {Name: "summary", Label: "Summary"}},
		Rules: []*adminv1.FieldRule{
			{Field: "title", Source: "x", LocalFields: []string{"summary"}}, {Field: "zone", CompatibleFields: []string{"cf_1", "summary"}},
		},
	}}
	const path = "/partners/ops/proposals/hash2"
	c.Get(path).Want("Your field for Zone in jira", `value="cf_1"`).WantNot(`value="summary"`)
	c.Viewer().Get(path).WantNot("Your field")
	c.Post(path, "answer", "accept", "own.0", "cf_1").Follow().Want("Version 2 has taken effect")
	only[*adminv1.AcceptProposalRequest](t, a)
	want := &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_LOCAL_FIELD, Field: "zone", Value: "cf_1"}
	if len(a.Saved) != 1 || a.Saved[0].Accept != v.Hash || len(a.Saved[0].Bindings[0].Edits) != 1 || !proto.Equal(a.Saved[0].Bindings[0].Edits[0], want) {
		t.Errorf("saved %v, want %v for the proposed terms", a.Saved, want)
	}
}

func (a *fakeAgent) Apply(ctx context.Context, req *adminv1.ApplyRequest) (*adminv1.ApplyResponse, error) {
	if err := a.record(&adminv1.AcceptProposalRequest{Pact: req.Change.Pact, Hash: req.Change.Accept, Reason: req.Change.Reason}); err != nil {
		return nil, err
	}
	a.accepted = a.info.Proposals[0]
	return a.Systems.Apply(ctx, req)
}
