package partners_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/cmd/entente/console/partners"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const (
	secretCode = "entente-invite-secret"
	path       = "/syncs/ops/invite"
)

var acmeStatus = &adminv1.PactAgent{Site: "acme", Agent: "main", Fingerprint: strings.Repeat("ab", 32)}

type invitingAgent struct {
	adminv1.PactServiceClient
	adminv1.SettingsServiceClient
	info     *adminv1.PactInfo
	hub      *adminv1.OwnHub
	failure  error
	created  []*adminv1.CreateInvitationRequest
	canceled []string
}

func setUpCodes(t *testing.T) (*invitingAgent, *webtest.Client) {
	_, terms, err := builtin.Pact(builtin.Ticket, "ops", "acme", "globex")
	if err != nil {
		t.Fatal(err)
	}
	v := &adminv1.PactVersion{Number: 1, Document: terms.Encode(), Members: []string{"acme", "globex"}}
	a := &invitingAgent{info: &adminv1.PactInfo{Name: "ops", State: adminv1.PactState_PACT_STATE_ACTIVE, Active: v, History: []*adminv1.PactVersion{v}}}
	c := webtest.New(t)
	partners.Register(c.Site, &admin.API{PactServiceClient: a, SettingsServiceClient: a})
	return a, c
}

func (a *invitingAgent) GetPact(context.Context, *adminv1.GetPactRequest) (*adminv1.GetPactResponse, error) {
	return &adminv1.GetPactResponse{Pact: a.info, Self: acmeStatus}, nil
}

func (a *invitingAgent) CreateInvitation(_ context.Context, req *adminv1.CreateInvitationRequest) (*adminv1.CreateInvitationResponse, error) {
	a.created = append(a.created, req)
	inv := &adminv1.PactInvitation{Id: "abcd", Site: req.Site, ExpiresAt: timestamppb.Now(), Inviter: &adminv1.PactSignature{Signer: acmeStatus}, Document: a.info.Active.Document}
	a.info.Invitations = []*adminv1.PactInvitation{inv}
	return &adminv1.CreateInvitationResponse{Code: secretCode, Invitation: inv, HubAddress: a.hub.GetPublicAddress()}, nil
}

func (a *invitingAgent) CancelInvitation(_ context.Context, req *adminv1.CancelInvitationRequest) (*adminv1.CancelInvitationResponse, error) {
	a.canceled = append(a.canceled, req.Id)
	return &adminv1.CancelInvitationResponse{}, nil
}

func (a *invitingAgent) OpenInvitation(_ context.Context, req *adminv1.OpenInvitationRequest) (*adminv1.OpenInvitationResponse, error) {
	if req.Code != secretCode {
		return nil, adminrpc.Invalidf("the invitation code is incomplete or mistyped")
	}
	return &adminv1.OpenInvitationResponse{}, nil
}

func (a *invitingAgent) GetSettings(context.Context, *adminv1.GetSettingsRequest) (*adminv1.GetSettingsResponse, error) {
	return &adminv1.GetSettingsResponse{Hub: a.hub, Sections: []*adminv1.SettingsSection{{Name: admin.SectionAddress}}}, nil
}

func (a *invitingAgent) UpdateSettings(_ context.Context, req *adminv1.UpdateSettingsRequest) (*adminv1.UpdateSettingsResponse, error) {
	address := req.Values[admin.KeyPublicAddress]
	if strings.Contains(address, "/") {
		return &adminv1.UpdateSettingsResponse{Problems: []*adminv1.Problem{{Message: "give a host name"}}}, nil
	}
	a.hub = &adminv1.OwnHub{Port: 7443, PublicAddress: address}
	return &adminv1.UpdateSettingsResponse{Test: display.RateReach(address, 7443, false, a.failure)}, nil
}

func TestInviteAtASeparateHub(t *testing.T) {
	a, c := setUpCodes(t)
	c.Get(path).Want("Partner's name", "a sync of its own")
	c.Get(path + "?partner=globex").Want("a member already")
	c.Get(path + "?partner=acme").Want("your own name")
	c.Get(path+"?partner=Initech").Want("gets all records that are still shared", "a token from its operator", "title").WantNot("Public address")
	c.Post(path, "partner", "initech", "fingerprint", "12").Want("64 characters")
	c.Post(path, "partner", "initech", "ttl", "24h").Want(secretCode, display.Words(acmeStatus.Fingerprint), "not through the operator").WantNot("data-live")
	if len(a.created) != 1 || a.created[0].Pact != "ops" || a.created[0].Ttl.AsDuration().Hours() != 24 || a.canceled != nil {
		t.Errorf("created %v and canceled %v", a.created, a.canceled)
	}
	c.Get(path + "?partner=initech").Want("replaces the earlier one").WantNot(secretCode)
	if c.Post(path, "partner", "initech").Want(secretCode); len(a.created) != 2 || len(a.canceled) != 1 {
		t.Errorf("replacing a code created %v and canceled %v", a.created, a.canceled)
	}
	a.info.State = adminv1.PactState_PACT_STATE_ENDED
	c.Get(path).Want("nobody can be invited")
}

func TestInviteAtTheOwnHub(t *testing.T) {
	a, c := setUpCodes(t)
	a.hub, a.failure = &adminv1.OwnHub{Port: 7443, LoopbackOnly: true}, errors.New("connection refused")
	c.Get(path+"?partner=initech&address=evil.example").Want("accepts no other machine", "TCP port 7443").WantNot("evil.example")
	c.Post(path, "partner", "initech", "address", "https://acme.example").Want("Give a host name")
	c.Post(path, "partner", "initech", "address", "acme.example:7443", "action", "check").Want("does not answer", "connection refused")
	c.Post(path, "partner", "initech", "address", "").Want("Enter this first")
	if a.created != nil {
		t.Errorf("created %v", a.created)
	}
	a.failure = nil
	c.Post(path, "partner", "initech", "address", "sync.acme.example:7443").Want(secretCode, "answers at sync.acme.example:7443", "cannot show whether a firewall", "entente up CODE")
}

func TestPaste(t *testing.T) {
	_, c := setUpCodes(t)
	c.Get("/setup/code?code=" + secretCode).WantNot(secretCode)
	c.Post("/setup/code", "code", "entente-inv").Want("mistyped")
	if header := c.Post("/setup/code", "code", secretCode).Header; header.Get("Location") != "/setup/invitation" || header.Get("Set-Cookie") != "" {
		t.Errorf("the redirect has %v", header)
	}
	for _, page := range []string{path, "/setup/code"} {
		if get, post := c.Viewer().Get(page), c.Viewer().Post(page, "code", secretCode); get.Status != http.StatusForbidden || post.Status != http.StatusForbidden {
			t.Errorf("a viewer gets %d and %d at %s", get.Status, post.Status, page)
		}
	}
}
