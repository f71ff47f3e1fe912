package partners

import (
	"context"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/problem"
)

// paste asks for a partner's code, and opens its invitation.
func (p *pages) paste(r *web.Request) (web.Response, error) {
	form := r.Submitted()
	if r.Posted && form.Required("code") != "" {
		_, err := p.api.OpenInvitation(r.Ctx, &adminv1.OpenInvitationRequest{Code: form.Get("code")})
		if err == nil {
			return web.Redirect("/setup/invitation", ""), nil
		}
		form.SetError(err)
	}
	return p.views.Page("paste.html", "Enter your partner's code", nil).WithForm(form), nil
}

// offer is the data of invite.html and code.html.
type offer struct {
	Pact *adminv1.PactInfo
	Self *adminv1.PactAgent
	// Partner is empty until a valid name has been entered.
	Partner string
	// Earlier is this agent's open invitation of Partner, which a new code replaces, or nil.
	Earlier *adminv1.PactInvitation
	// Hub is nil unless the pact is on a hub that this agent runs.
	Hub *adminv1.OwnHub
	// Revision is that of the settings with Hub's address.
	Revision string
	// Reach is the result of a check of Hub's address, or nil.
	Reach *web.Banner

	Fields          []display.PactField
	Rules, Warnings []string
	Created         *adminv1.CreateInvitationResponse
}

// SyncPath returns the address of the sync's page.
func (o *offer) SyncPath() string { return display.SyncPath(o.Pact.Name) }

// invite asks for the partner's name, shows what the partner would get and how it reaches the hub, and creates the code.
func (p *pages) invite(r *web.Request) (web.Response, error) {
	form := r.Form
	resp, err := p.api.GetPact(r.Ctx, &adminv1.GetPactRequest{Pact: r.PathValue("name")})
	if err != nil {
		return nil, err
	}
	o := &offer{Pact: resp.Pact, Self: resp.Self}
	if form.Values.Has("partner") {
		o.setPartner(form)
	}
	if state := o.Pact.State; o.Earlier == nil && state != adminv1.PactState_PACT_STATE_ACTIVE && state != adminv1.PactState_PACT_STATE_WAITING_FOR_KEYS {
		return nil, adminrpc.Refusedf("", "%s, so nobody can be invited", display.DescribeState(o.Pact))
	}
	if o.Partner == "" {
		return p.views.Page("partner.html", "Invite a partner", o).WithForm(form), nil
	}
	if err := o.describeTerms(); err != nil {
		return nil, err
	}
	if err := p.loadHub(r.Ctx, o); err != nil {
		return nil, err
	}
	if !r.Posted {
		form = &web.Form{} // a link must not fill in the hub's address
	} else if p.submit(r.Ctx, o, form); o.Created != nil {
		return p.views.Page("code.html", "Send this code to "+o.Partner, o), nil
	}
	return p.views.Page("invite.html", "Invite "+o.Partner, o).WithForm(form), nil
}

// setPartner reads the form's field "partner", and marks that unless the site can be invited.
func (o *offer) setPartner(form *web.Form) {
	switch site, err := crdt.ParseSite(strings.ToLower(form.Required("partner"))); {
	case err != nil:
		form.Fail("partner", "use letters, digits and hyphens, as in globex-support")
	case string(site) == o.Self.GetSite():
		form.Fail("partner", "this is your own name. If your partner has the same, choose another for them; they then use the code in a new directory")
	case slices.Contains(o.Pact.Active.GetMembers(), string(site)):
		form.Fail("partner", "this partner is a member already")
	default:
		o.Partner = string(site)
	}
	for _, inv := range o.Pact.Invitations {
		if inv.Site == o.Partner && inv.Inviter.GetSigner().GetFingerprint() == o.Self.GetFingerprint() {
			o.Earlier = inv
		}
	}
}

// document returns the terms that the code offers.
func (o *offer) document() []byte {
	if o.Earlier != nil {
		return o.Earlier.Document
	}
	if shared := o.withSharedDeletes(); shared != nil {
		return shared
	}
	return o.Pact.Active.Document
}

// withSharedDeletes returns the terms for the first partner of a pact whose deletes sync, or else nil. The wizard has
// prepared that pact's database for the partner's deletes, but could not yet grant them.
func (o *offer) withSharedDeletes() []byte {
	terms, err := display.DecodePact(o.Pact.Active.GetDocument())
	if err != nil || len(terms.Members) > 1 || len(terms.Deletes) == 0 {
		return nil
	}
	terms.Members = slices.Sorted(slices.Values(append(terms.Members, crdt.Site(o.Partner))))
	terms.Deletes = terms.Members
	return terms.Encode()
}

func (o *offer) describeTerms() error {
	terms, err := display.DecodePact(o.document())
	if err != nil {
		return err
	}
	if o.Earlier == nil {
		terms.Version++
	}
	if !terms.IsMember(crdt.Site(o.Partner)) {
		terms.Members = append(terms.Members, crdt.Site(o.Partner))
	}
	if o.Warnings, err = display.PactWarnings(o.Pact.History, terms); err != nil {
		return err
	}
	if len(o.Pact.Active.GetMembers()) > 1 {
		o.Warnings = append([]string{display.NewMember(o.Partner)}, o.Warnings...)
	}
	if terms.Unencrypted {
		o.Warnings = append(o.Warnings, display.Unencrypted)
	}
	o.Fields, o.Rules = display.PactFields(terms, crdt.Site(o.Self.GetSite())), display.PactRules(terms)
	return nil
}

// submit stores and checks the hub's address, and then creates the code unless only the check was asked for. Errors
// go to the form.
func (p *pages) submit(ctx context.Context, o *offer, form *web.Form) {
	req := o.request(form)
	if !form.Valid() {
		return
	}
	if o.Hub != nil && form.Values.Has("address") {
		p.saveAddress(ctx, o, form)
	}
	if !form.Valid() || form.Get("action") == "check" {
		return
	}
	created, err := p.api.CreateInvitation(ctx, req)
	if err != nil {
		form.SetError(err)
		return
	}
	if o.Created = created; o.Earlier == nil {
		return
	}
	_, err = p.api.CancelInvitation(ctx, &adminv1.CancelInvitationRequest{Pact: o.Pact.Name, Id: o.Earlier.Id, Reason: "replaced by a new code"})
	if err != nil && adminrpc.CodeOf(err) != "pact.no_match" { // creating an invitation drops an expired one
		o.Warnings = append(o.Warnings, "The earlier code may still work. "+web.ErrorText(err))
	}
}

func (o *offer) request(form *web.Form) *adminv1.CreateInvitationRequest {
	req := &adminv1.CreateInvitationRequest{Pact: o.Pact.Name, Site: o.Partner, Document: o.Earlier.GetDocument(), Fingerprint: form.Get("fingerprint")}
	if o.Earlier == nil {
		req.Document = o.withSharedDeletes()
	}
	if _, err := ledger.ParseFingerprint(req.Fingerprint); err != nil && req.Fingerprint != "" {
		form.Fail("fingerprint", "a fingerprint has 64 characters, from 0 to 9 and a to f")
	}
	if ttl := form.Get("ttl"); ttl != "" {
		d, err := time.ParseDuration(ttl)
		if req.Ttl = durationpb.New(d); err != nil {
			form.Fail("ttl", "choose one of the options")
		}
	}
	return req
}

// loadHub sets o.Hub if the pact is on a hub that this agent runs.
func (p *pages) loadHub(ctx context.Context, o *offer) error {
	if o.Pact.Hub != "" {
		return nil
	}
	settings, err := p.api.GetSettings(ctx, &adminv1.GetSettingsRequest{})
	for _, section := range settings.GetSections() {
		if section.Name == admin.SectionAddress {
			o.Hub, o.Revision = settings.Hub, section.Revision
		}
	}
	return err
}

// saveAddress stores and checks the form's address. Errors go to the form.
func (p *pages) saveAddress(ctx context.Context, o *offer, form *web.Form) {
	address := form.Get("address")
	if address == "" && form.Get("action") != "check" {
		form.Fail("address", "enter this first, because the code contains it. For a partner on this very machine, enter 127.0.0.1")
		return
	}
	resp, err := p.api.UpdateSettings(ctx, &adminv1.UpdateSettingsRequest{
		Section: admin.SectionAddress, Revision: form.Get("revision"), Values: map[string]string{admin.KeyPublicAddress: address},
	})
	if err == nil {
		err = p.loadHub(ctx, o)
	}
	switch {
	case err != nil:
		form.Fail("address", web.ErrorText(err))
	case len(resp.Problems) > 0:
		form.Fail("address", resp.Problems[0].Message)
	default:
		o.Reach = &web.Banner{Tone: web.ToneOK, Text: resp.Test.GetMessage()}
		if resp.Test.GetSeverity() >= problem.Warning {
			o.Reach.Tone = web.ToneWarn
		}
		form.Values.Set("address", o.Hub.PublicAddress)
		form.Values.Set("revision", o.Revision)
	}
}
