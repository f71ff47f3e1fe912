package partners

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/cmd/entente/console/mapping"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func (p *pages) showVersion(r *web.Request, c current) (web.Response, error) {
	i := slices.IndexFunc(c.History, func(v *adminv1.PactVersion) bool { return fmt.Sprint(v.Number) == r.PathValue("number") })
	if i < 0 {
		return nil, web.NotFoundf("sync %s has no such version", c.Name)
	}
	var prev *adminv1.PactVersion
	if i > 0 {
		prev = c.History[i-1]
	}
	changes, err := c.compare(prev, c.History[i])
	if err != nil {
		return nil, err
	}
	data := map[string]any{"Pact": c, "Version": c.version(i), "Previous": prev, "Changes": changes.Changes}
	return p.views.Page("version.html", fmt.Sprintf("Version %d of %s", c.History[i].Number, web.Names(r.Ctx).Sync(c.Name)), data), nil
}

// reviewProposal shows a proposal, and accepts or rejects it. The path has the whole hash, and the page
// does not update itself, so a user can only sign the text that was shown.
func (p *pages) reviewProposal(r *web.Request, c current) (web.Response, error) {
	form := r.Submitted()
	v := lists.FindBy(c.Proposals, (*adminv1.PactVersion).GetHash, r.PathValue("hash"))
	// The inbox and the start page have only the beginning of a hash.
	begun := lists.Filter(c.Proposals, func(v *adminv1.PactVersion) bool { return strings.HasPrefix(v.Hash, r.PathValue("hash")) })
	if v == nil && len(begun) == 1 && !r.Posted {
		return web.Redirect("/partners/"+url.PathEscape(c.Name)+"/proposals/"+begun[0].Hash, ""), nil
	}
	if v == nil || r.Posted && v.Rejection != nil {
		return web.RedirectWith(c.SyncPath(), web.ToneWarn,
			"That proposal is no longer open: it was withdrawn, rejected or replaced, or has taken effect. Nothing was changed."), nil
	}
	var answer *mapping.Answer
	follows := display.FollowsTables(r.Ctx, p.api, c.PactInfo, v)
	if !follows && r.Admin && c.Active != nil && (v.NeedsAcceptance || form.Get("answer") == "accept") {
		s, err := mapping.OpenSync(r.Ctx, p.api, c.Name)
		if err != nil {
			return nil, err
		}
		if answer, err = s.Answer(r.Ctx, v); err != nil {
			return nil, err
		}
	}
	switch choice := form.Get("answer"); {
	case choice == "accept" && answer != nil:
		info, err := answer.Accept(r.Ctx, form, form.Get("reason"))
		if form.SetError(err); err == nil {
			return web.Redirect(c.SyncPath(), outcome(info, v, "You have accepted version %d.")), nil
		}
	case choice == "reject":
		_, err := p.api.RejectProposal(r.Ctx, &adminv1.RejectProposalRequest{Pact: c.Name, Hash: v.Hash, Reason: form.Get("reason")})
		if form.SetError(err); err == nil {
			return web.Redirect(c.SyncPath(), "The proposal is closed. The sync stays as it is."), nil
		}
	}
	consequences, err := p.reviewNext(r.Ctx, c, v)
	if err != nil {
		return nil, err
	}
	data := map[string]any{"Pact": c, "Version": v, "By": display.Proposer(c.Active, v), "Review": consequences}
	if follows {
		data["Follow"], consequences.Misfits = web.URL(c.SyncPath()+"/follow", "accept", v.Hash), nil
	}
	if answer != nil {
		data["Questions"] = answer.Questions
		consequences.Misfits = slices.DeleteFunc(consequences.Misfits, func(m *adminv1.BindingMisfit) bool {
			return !slices.ContainsFunc(m.Findings, func(f *adminv1.Problem) bool { return !answer.Corrects(m.System, f.Path) })
		})
	}
	return p.views.Page("proposal.html", "Proposed change to "+web.Names(r.Ctx).Sync(c.Name), data).WithForm(form), nil
}

// outcome describes a pact after this site has signed v. signed is the message while other signatures
// are missing, with a verb for the version's number.
func outcome(info *adminv1.PactInfo, v *adminv1.PactVersion, signed string) string {
	if info.GetActive().GetNumber() >= v.Number {
		return fmt.Sprintf("Version %d has taken effect.", v.Number) + uploadNote(info)
	}
	message := fmt.Sprintf(signed, v.Number)
	if open := lists.FindBy(info.GetProposals(), (*adminv1.PactVersion).GetHash, v.Hash); open != nil {
		message += " It is " + display.Progress(open) + "."
	}
	return message + uploadNote(info)
}

// changePage is the data of change.html.
type changePage struct {
	Pact current
	// Base is the number of the version that the user edits.
	Base string
	// YAML is the pact's file.
	YAML     string
	Findings []string
	// Review is set once the change is valid.
	Review *review
}

// change shows the pact as YAML, then what the edit changes, and then proposes it.
func (p *pages) change(r *web.Request, c current) (web.Response, error) {
	if err := c.checkChangeable(); err != nil {
		return nil, err
	}
	terms, err := display.Terms(c.Active)
	if err != nil {
		return nil, err
	}
	form := r.Submitted()
	data := &changePage{Pact: c, Base: fmt.Sprint(c.Active.Number), YAML: string(pactfile.Format(terms))}
	page := p.views.Page("change.html", "Change "+web.Names(r.Ctx).Sync(c.Name), data).WithForm(form)
	if !r.Posted {
		return page, nil
	}
	if data.Base = form.Get("base"); data.Base != fmt.Sprint(c.Active.Number) {
		form.SetError(adminrpc.Refusedf("", "the sync has changed since you opened this page, so nothing was proposed").
			WithHint("go back to the sync, and repeat your change in version %d", c.Active.Number))
		return page, nil
	}
	if form.Get("step") == "edit" {
		return page, nil
	}
	if terms = data.loadYAML(form); !form.Valid() {
		return page, nil
	}
	req := &adminv1.ProposePactRequest{Document: terms.Encode(), BaseVersion: c.Active.Number, Reason: form.Get("reason"), DryRun: form.Get("step") != "send"}
	resp, err := p.api.ProposePact(r.Ctx, req)
	switch {
	case adminrpc.CodeOf(err) == "pact.unchanged":
		form.Reject("you have not changed anything")
	case err != nil:
		form.SetError(err)
	case !req.DryRun:
		return c.done(outcome(resp.Pact, resp.Proposal, "You have proposed version %d."), nil)
	default:
		if data.Review, err = p.reviewNext(r.Ctx, c, resp.Proposal); err != nil {
			return nil, err
		}
	}
	return page, nil
}

// loadYAML returns the pact in the form's field "yaml", or marks that.
func (data *changePage) loadYAML(form *web.Form) *pact.Pact {
	terms, findings := pactfile.Load(data.Pact.Name+".yaml", []byte(form.Values.Get("yaml")))
	for _, f := range findings {
		data.Findings = append(data.Findings, strings.TrimSpace(fmt.Sprintf("Line %d: %s %s", f.Line, web.Sentence(f.Message), web.Sentence(f.Suggestion))))
	}
	switch {
	case terms == nil:
		form.Fail("yaml", "the text has "+web.Count(len(findings), "error"))
	case string(terms.Name) != data.Pact.Name:
		form.Fail("yaml", "the name of a sync cannot change")
	case !display.IsCurrent(terms, data.Pact.PactInfo):
		form.Fail("yaml", fmt.Sprintf("the text is of version %d, so it may undo other changes; start from version %s", terms.Version, data.Base))
	}
	return terms
}
