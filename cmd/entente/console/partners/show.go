package partners

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/wire"
)

// state is a status badge.
type state struct {
	Tone web.Tone
	Text string
}

// summary is a pact with the state of its members.
type summary struct {
	current
	Status state
	Sides  []side
	// Open has the proposals that are not rejected.
	Open []*adminv1.PactVersion
}

// side is one member.
type side struct {
	Site   string
	Own    bool
	Status state
	Detail string
	Pauses []*adminv1.Pause
	// Partner is nil for this site, and while the hub cannot be asked.
	Partner *adminv1.PartnerStatus
	// Summaries has what each agent of a partner has reported.
	Summaries []*adminv1.PartnerSummary
	// Link leads to the page where this site's state can be corrected.
	Link, LinkText string
}

// summarize combines a pact with the agent's status, which is nil while the agent restarts.
func summarize(c current, status *adminv1.AgentStatus) summary {
	s := summary{current: c, Status: pactState(c.PactInfo)}
	if c.Over() {
		return s
	}
	s.Open = slices.DeleteFunc(slices.Clone(c.Proposals), func(v *adminv1.PactVersion) bool { return v.Rejection != nil })
	own := s.ownSide(status)
	s.Sides = []side{own}
	for _, site := range c.Active.GetMembers() {
		if site != c.Self.GetSite() {
			s.Sides = append(s.Sides, partnerSide(c, site, status))
		}
	}
	if s.Status.Tone == web.ToneOK && slices.ContainsFunc(s.Sides, func(one side) bool { return one.Status.Tone == web.TonePause }) {
		s.Status = state{web.TonePause, "Paused"}
	}
	return s
}

func pactState(info *adminv1.PactInfo) state {
	if display.IsOutdated(info) {
		return state{web.ToneBad, "Access revoked"}
	}
	return cmp.Or(map[adminv1.PactState]state{
		adminv1.PactState_PACT_STATE_ACTIVE:           {web.ToneOK, "Active"},
		adminv1.PactState_PACT_STATE_INVITED:          {web.ToneWait, "Waiting for the partner"},
		adminv1.PactState_PACT_STATE_PENDING:          {web.ToneWait, "Waiting for confirmation"},
		adminv1.PactState_PACT_STATE_WAITING_FOR_KEYS: {web.ToneWait, "Waiting for keys"},
		adminv1.PactState_PACT_STATE_SUSPENDED:        {web.ToneWarn, "Suspended"},
		adminv1.PactState_PACT_STATE_ENDED:            {web.ToneInfo, "Ended"},
		adminv1.PactState_PACT_STATE_LEFT:             {web.ToneInfo, "You have left"},
		adminv1.PactState_PACT_STATE_REMOVED:          {web.ToneWarn, "You were removed"},
		adminv1.PactState_PACT_STATE_ERASED:           {web.ToneInfo, "Erased"},
	}[info.State], state{web.ToneBad, "Not syncing"})
}

// ownSide returns the state of this site.
func (s *summary) ownSide(status *adminv1.AgentStatus) side {
	own := side{Site: s.Self.GetSite(), Own: true}
	var systems []string
	var unfinished, stopped string
	for _, system := range status.GetSystems() {
		switch {
		case system.Pact != s.Name:
			continue
		case system.Pause == nil:
		case system.Pause.Reason == admin.ReasonAwaitStart:
			unfinished = system.System
		default:
			own.Pauses = append(own.Pauses, system.Pause)
		}
		systems = append(systems, system.System)
	}
	for _, system := range status.GetStoppedSystems() {
		if system.Pact == s.Name {
			stopped, systems = system.System, append(systems, system.System)
		}
	}
	switch own.Detail = web.Count(len(systems), "system") + ": " + strings.Join(systems, ", "); {
	case status == nil || status.DiskFull || status.Failover.GetStandby():
		own.Status, own.Detail = state{web.ToneWait, "Unknown"}, ""
	case len(systems) == 0:
		own.Status, own.Detail = state{web.ToneWarn, "No system"}, "Nothing syncs until you connect a system to this pact."
		own.Link, own.LinkText = setupPath(s.Name), "Connect a system"
	case s.State != adminv1.PactState_PACT_STATE_ACTIVE:
		own.Status = state{web.ToneWait, "Waiting"}
	case stopped != "":
		own.Status, own.Detail = state{web.ToneBad, "Stopped"}, "The mapping of "+stopped+" does not fit the pact."
		own.Link, own.LinkText = mappingPath(stopped), "Correct the mapping"
	case unfinished != "":
		own.Status, own.Link, own.LinkText = state{web.ToneWarn, "Setup not finished"}, setupPath(s.Name), "Finish setup"
	case len(own.Pauses) > 0:
		own.Status = state{web.TonePause, "Paused"}
	case admin.HubNamed(status, s.Hub).GetConnecting():
		own.Status = state{web.ToneWait, "Connecting"}
	case !admin.HubNamed(status, s.Hub).GetConnected():
		own.Status = state{web.ToneWarn, "Not connected to the hub"}
	default:
		own.Status = state{web.ToneOK, "Connected"}
	}
	return own
}

func partnerSide(c current, site string, status *adminv1.AgentStatus) side {
	partner := side{Site: site}
	for _, p := range status.GetPacts() {
		if p.Pact != c.Name {
			continue
		}
		partner.Pauses = slices.DeleteFunc(slices.Clone(p.PartnerPauses), func(pause *adminv1.Pause) bool { return pause.Site != site })
		partner.Summaries = slices.DeleteFunc(slices.Clone(p.PartnerSummaries), func(s *adminv1.PartnerSummary) bool { return s.Site != site })
		if i := slices.IndexFunc(p.Partners, func(one *adminv1.PartnerStatus) bool { return one.Site == site }); i >= 0 {
			partner.Partner = p.Partners[i]
		}
	}
	switch {
	case len(partner.Pauses) > 0:
		partner.Status = state{web.TonePause, "Paused"}
	case partner.Partner == nil:
		partner.Status = state{web.ToneWait, "Unknown"}
	case !partner.Partner.Connected:
		partner.Status, partner.Detail = state{web.ToneWarn, "Offline"}, "Your changes wait at the hub until "+site+" is back."
	case !partner.Partner.Syncing:
		partner.Status, partner.Detail = state{web.ToneWarn, "Not syncing"}, "Its agent is online, but does not sync this pact. Ask its administrator."
	default:
		partner.Status = state{web.ToneOK, "Connected"}
	}
	return partner
}

// isUnreachable reports whether an attempt to get a pact from the hub has failed.
func isUnreachable(info *adminv1.PactInfo) bool {
	return !info.Connecting && display.CheckHub(info) != nil
}

// notice is a message about a pact. Dismiss is the ID of a lapsed invitation.
type notice struct {
	Tone          web.Tone
	Text, Dismiss string
}

// notices returns the pact's notices, except those that its page shows in another way.
func notices(c current) (all []notice) {
	withButtons := strings.NewReplacer(" with entente pact leave", " by leaving the pact", " with entente pact reject", "", " in entente pact show", "")
	for _, n := range c.Notices {
		one := notice{Tone: web.ToneWarn, Text: withButtons.Replace(n.Message)}
		switch {
		case n.Alarm:
			one.Tone = web.ToneBad
		case n.Code == "pact.proposal", n.Code == string(wire.ReasonHubUnreachable), n.Code == "pact.member_gone" && c.Over():
			continue
		case n.Code == "invite.lapsed" && n.Subject != "":
			one.Text, _, _ = strings.Cut(one.Text, ", or dismiss")
			one.Dismiss, _, _ = strings.Cut(n.Subject, " ")
		}
		if strings.HasPrefix(one.Text, "it ") { // the CLI prints the pact's name first
			one.Text = "the pact" + one.Text[len("it"):]
		}
		one.Text = web.Sentence(one.Text)
		all = append(all, one)
	}
	return all
}

// shownVersions limits the history on a pact's page. Each version links to the one before it.
const shownVersions = 20

func (p *pages) show(r *http.Request, c current) (web.Response, error) {
	status, _ := p.api.Status(r.Context()) // the frame shows the error
	data := struct {
		summary
		Alerts      []notice
		Sharing     *sharing
		Versions    []version
		Unreachable bool
	}{summary: summarize(c, status), Alerts: notices(c), Unreachable: isUnreachable(c.PactInfo)}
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
	return p.views.Page("pact.html", "Members and keys of "+c.Name, data).Live(), nil
}
