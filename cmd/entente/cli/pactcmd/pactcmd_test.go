package pactcmd

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/agentcmd"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// fakeAgent has one pact, which no command changes.
type fakeAgent struct {
	adminv1.AgentServiceClient
	adminv1.PactServiceClient
	adminv1.ErasureServiceClient
	adminv1.SetupServiceClient
	info      *adminv1.PactInfo
	outbox    uint32
	statusErr error
}

func (a *fakeAgent) GetAgentStatus(context.Context, *adminv1.GetAgentStatusRequest) (*adminv1.GetAgentStatusResponse, error) {
	pacts := []*adminv1.PactStatus{{Pact: "other", Outbox: 99}, {Pact: a.info.Name, Outbox: a.outbox}}
	return &adminv1.GetAgentStatusResponse{Status: &adminv1.AgentStatus{Pacts: pacts}}, a.statusErr
}

func (a *fakeAgent) Propose(context.Context, *adminv1.ProposeRequest) (*adminv1.ProposeResponse, error) {
	return &adminv1.ProposeResponse{Proposal: &adminv1.Proposal{Notes: []string{"3 records came from globex."}}}, nil
}

func (a *fakeAgent) ListErasures(context.Context, *adminv1.ListErasuresRequest) (*adminv1.ListErasuresResponse, error) {
	return &adminv1.ListErasuresResponse{}, nil
}

func (a *fakeAgent) GetPact(context.Context, *adminv1.GetPactRequest) (*adminv1.GetPactResponse, error) {
	return &adminv1.GetPactResponse{Pact: a.info}, nil
}

func (a *fakeAgent) ListPacts(context.Context, *adminv1.ListPactsRequest) (*adminv1.ListPactsResponse, error) {
	return nil, errors.New("no display names")
}

func (a *fakeAgent) Apply(context.Context, *adminv1.ApplyRequest) (*adminv1.ApplyResponse, error) {
	return nil, adminrpc.Refusedf("config.read_only", "the files are read-only")
}

func (a *fakeAgent) LeavePact(context.Context, *adminv1.LeavePactRequest) (*adminv1.LeavePactResponse, error) {
	return &adminv1.LeavePactResponse{Pact: a.info}, nil
}

func (a *fakeAgent) CancelInvitation(context.Context, *adminv1.CancelInvitationRequest) (*adminv1.CancelInvitationResponse, error) {
	return &adminv1.CancelInvitationResponse{Invitation: &adminv1.PactInvitation{Pact: a.info.Name, Site: "globex", Id: "ab"}}, nil
}

// expect checks that the output or error of a command contains want.
func (a *fakeAgent) expect(t *testing.T, want string, run func(*session) error) {
	t.Helper()
	var out strings.Builder
	c := &cobra.Command{}
	c.SetOut(&out)
	c.Flags().Bool("yes", true, "")
	api := &admin.API{AgentServiceClient: a, PactServiceClient: a, ErasureServiceClient: a, SetupServiceClient: a}
	if err := run(&session{&agentcmd.Session{API: api, Command: c, Ctx: t.Context()}}); err != nil {
		out.WriteString(err.Error())
	}
	if !strings.Contains(out.String(), want) {
		t.Errorf("output lacks %q:\n%s", want, &out)
	}
}

// The agent's files are read-only, which must not keep it in the sync.
func TestRemoveCountsUndeliveredEdits(t *testing.T) {
	a := &fakeAgent{info: &adminv1.PactInfo{Name: "ticket"}}
	leave := func(s *session) error { return new(removal).run(s, []string{"ticket"}) }
	a.expect(t, "left the sync ticket; the files of its rules are still there", leave)
	a.expect(t, "3 records came from globex", leave)
	a.outbox = 2
	a.expect(t, "2 edits of yours will not be delivered", leave)
	a.statusErr = errors.New("busy")
	a.expect(t, "They cannot be counted now", leave)
}

func TestCancelNamesWhatRemains(t *testing.T) {
	agents := []*adminv1.PactAgent{{Site: "initech", Agent: "main", Fingerprint: "1", Revoked: true}, {Site: "globex", Agent: "main", Fingerprint: "2", Revoked: true}}
	a := &fakeAgent{info: &adminv1.PactInfo{Name: "ticket", Active: &adminv1.PactVersion{Agents: agents}}}
	cancel := func(s *session) error { return s.cancel(&adminv1.CancelInvitationRequest{Pact: "ticket"}) }
	a.expect(t, "to ticket\nglobex/main stays revoked and gets no new keys; if its keys are safe, run: entente pact trust ticket 2\n", cancel)
	a.info.UploadPending = true
	a.expect(t, "the other members can still admit it", cancel)
	a.info.Notices = []*adminv1.PactNotice{{Code: "pact.no_consent", Subject: "ab globex/main 2", Message: "too late"}}
	a.expect(t, "pact.no_consent: too late", cancel)
}

func TestProposalsAreUnknownWithoutTheHub(t *testing.T) {
	a := &fakeAgent{info: &adminv1.PactInfo{Name: "ticket", Notices: []*adminv1.PactNotice{{Code: "hub.unreachable", Message: "down"}}}}
	a.expect(t, "hub.unreachable: down", func(s *session) error { return new(acceptFlags).acceptProposal(s, "ticket") })
}
