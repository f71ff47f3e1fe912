package partners

import (
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/wire"
)

// side is one member.
type side struct {
	Site string
	Own  bool
	// Summaries has what each agent of a partner has reported.
	Summaries []*adminv1.PartnerSummary
}

// sidesOf returns the members of a pact, whose health is on the sync's page. status is nil while the agent restarts.
func sidesOf(c current, status *adminv1.AgentStatus) []side {
	if c.Over() {
		return nil
	}
	p := lists.FindBy(status.GetPacts(), (*adminv1.PactStatus).GetPact, c.Name)
	sides := []side{{Site: c.Self.GetSite(), Own: true}}
	for _, site := range c.Active.GetMembers() {
		if site != c.Self.GetSite() {
			sides = append(sides, side{Site: site, Summaries: lists.FilterBy(p.GetPartnerSummaries(), (*adminv1.PartnerSummary).GetSite, site)})
		}
	}
	return sides
}

// notice is a message about a pact. Dismiss is the ID of a lapsed invitation.
type notice struct {
	Tone          web.Tone
	Text, Dismiss string
}

// notices returns the pact's notices, except those that its page shows in another way.
func notices(c current) (all []notice) {
	for _, n := range c.Notices {
		one := notice{Tone: web.ToneWarn, Text: n.Message}
		switch {
		case n.Alarm:
			one.Tone = web.ToneBad
		case n.Code == admin.CodeProposal, n.Code == string(wire.ReasonHubUnreachable), n.Code == ledger.ErrRejected.Error() && n.Subject != "",
			c.Over() && (n.Code == admin.CodeMemberGone || n.Code == admin.CodeRemoved):
			continue
		case n.Code == "invite.lapsed" && n.Subject != "":
			one.Text, _, _ = strings.Cut(one.Text, ", or cancel")
			one.Dismiss, _, _ = strings.Cut(n.Subject, " ")
		}
		if strings.HasPrefix(one.Text, "it ") { // the CLI prints the pact's name first
			one.Text = "the sync" + one.Text[len("it"):]
		}
		one.Text = web.Sentence(one.Text)
		all = append(all, one)
	}
	return all
}

// shownVersions limits the history on a pact's page. Each version links to the one before it.
const shownVersions = 20

func (p *pages) show(r *web.Request, c current) (web.Response, error) {
	status, _ := p.api.Status(r.Ctx) // the frame shows the error
	data := struct {
		current
		Sides       []side
		Alerts      []notice
		Sharing     *sharing
		Versions    []version
		Unreachable bool
	}{current: c, Sides: sidesOf(c, status), Alerts: notices(c), Unreachable: !c.Connecting && display.CheckHub(c.PactInfo) != nil}
	document := c.Active.GetDocument()
	if document == nil && len(c.Proposals) > 0 {
		document = c.Proposals[0].Document
	} else if document == nil && len(c.Invitations) > 0 {
		document = c.Invitations[0].Document
	}
	if document != nil && !c.Over() {
		terms, err := display.DecodePact(document)
		if err != nil {
			return nil, err
		}
		data.Sharing = describeSharing(terms, c.Self)
	}
	for i := len(c.History) - 1; i >= max(0, len(c.History)-shownVersions); i-- {
		data.Versions = append(data.Versions, c.version(i))
	}
	return p.views.Page("pact.html", "Members and keys of "+web.Names(r.Ctx).Sync(c.Name), data).Live(), nil
}
