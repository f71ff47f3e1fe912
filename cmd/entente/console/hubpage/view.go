package hubpage

import (
	"maps"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// view is the data of the page.
type view struct {
	Hub        *adminv1.ListMembersResponse
	Nodes      []node
	Agents     []agent
	NextAgents string
	Pacts      *adminv1.ListHubPactsResponse
	// Backups combines what all nodes report. It is nil if none has a schedule.
	Backups    *adminv1.BackupStatus
	RootExpiry *timestamppb.Timestamp
	// Problems has the most urgent first.
	Problems []*adminv1.Problem
}

type node struct {
	*adminv1.Member
	Status *adminv1.NodeStatus // nil if the node does not respond
}

type agent struct {
	*adminv1.Enrollment
	Tone        web.Tone
	State       string
	LastContact *timestamppb.Timestamp
	// Subscribed means that the site reads a feed, and Lag is that of its slowest one.
	Subscribed bool
	Lag        time.Duration
}

// HasLeader reports whether the page shows the leader's view.
func (v *view) HasLeader() bool { return v.Hub.Health == adminv1.HubHealth_HUB_HEALTH_OK }

// Verdict answers whether anything is wrong.
func (v *view) Verdict() web.Banner {
	open := lists.Without(v.Problems, func(p *adminv1.Problem) bool { return p.Severity < problem.Warning })
	switch {
	case len(open) == 0:
		return web.Banner{Tone: web.ToneOK, Text: "The hub is healthy"}
	case v.Hub.Health == adminv1.HubHealth_HUB_HEALTH_NO_LEADER:
		return web.Banner{Tone: web.ToneBad, Text: "The hub has no leader"}
	}
	return web.Banner{Tone: v.Tone(open[0]), Text: web.Count(len(open), "thing needs", "things need") + " your attention"}
}

// Tone returns the color of a problem.
func (*view) Tone(p *adminv1.Problem) web.Tone {
	switch p.Severity {
	case problem.Critical:
		return web.ToneBad
	case problem.Warning:
		return web.ToneWarn
	}
	return web.ToneInfo
}

// Command returns the command line that goes with a problem.
func (*view) Command(p *adminv1.Problem) string { return "entente " + strings.Join(p.Command, " ") }

// Ready reports whether no problem makes the node's /readyz fail.
func (n node) Ready() bool { return len(problem.Blocking(n.Status.GetProblems())) == 0 }

// RoleName returns the node's role for people.
func (n node) RoleName() string {
	return map[adminv1.MemberRole]string{
		adminv1.MemberRole_MEMBER_ROLE_LEADER: "Leader", adminv1.MemberRole_MEMBER_ROLE_VOTER: "Follower", adminv1.MemberRole_MEMBER_ROLE_LEARNER: "Joining",
	}[n.Role]
}

// PactState returns the badge for the state of a pact.
func (*view) PactState(state adminv1.HubPactState) web.Banner {
	switch state {
	case adminv1.HubPactState_HUB_PACT_STATE_ACTIVE:
		return web.Banner{Tone: web.ToneOK, Text: "Active"}
	case adminv1.HubPactState_HUB_PACT_STATE_INVITED:
		return web.Banner{Tone: web.ToneWait, Text: "Invited"}
	case adminv1.HubPactState_HUB_PACT_STATE_REVOKED:
		return web.Banner{Tone: web.ToneWarn, Text: "All agents revoked"}
	case adminv1.HubPactState_HUB_PACT_STATE_ERASING:
		return web.Banner{Tone: web.ToneWait, Text: "Erasing"}
	case adminv1.HubPactState_HUB_PACT_STATE_ERASED:
		return web.Banner{Tone: web.TonePause, Text: "Erased"}
	}
	return web.Banner{Tone: web.TonePause, Text: "Ended"}
}

// addNodes pairs each member with its status.
func (v *view) addNodes(statuses []*adminv1.NodeStatus) {
	for _, s := range statuses {
		if s.RootExpireTime != nil {
			v.RootExpiry = s.RootExpireTime
		}
	}
	for _, m := range v.Hub.Members {
		v.Nodes = append(v.Nodes, node{m, lists.FindBy(statuses, (*adminv1.NodeStatus).GetNode, m.Name)})
	}
}

// addAgents combines the enrollments with the contacts and feeds of all nodes.
func (v *view) addAgents(enrollments []*adminv1.Enrollment) {
	contacts, lags := map[[2]string]*adminv1.AgentContact{}, map[string]time.Duration{}
	for _, n := range v.Nodes {
		for _, c := range n.Status.GetContacts() {
			if key := [2]string{c.Site, c.Agent}; c.Time.AsTime().After(contacts[key].GetTime().AsTime()) {
				contacts[key] = c
			}
		}
		for _, f := range n.Status.GetFeeds() {
			lags[f.Site] = max(lags[f.Site], f.Behind.AsDuration())
		}
	}
	// An agent whose certificate was issued without a token has no enrollment.
	unenrolled := maps.Clone(contacts)
	for _, e := range enrollments {
		delete(unenrolled, [2]string{e.Site, e.Agent})
	}
	for key := range unenrolled {
		enrollments = append(enrollments, &adminv1.Enrollment{Site: key[0], Agent: key[1]})
	}
	for _, e := range enrollments {
		contact := contacts[[2]string{e.Site, e.Agent}]
		a := agent{Enrollment: e, LastContact: contact.GetTime()}
		a.Lag, a.Subscribed = lags[e.Site]
		switch {
		case e.RevokeTime != nil:
			a.Tone, a.State, a.Subscribed = web.TonePause, "Revoked", false
		case e.EnrollTime == nil && a.LastContact == nil:
			a.Tone, a.State, a.Subscribed = web.ToneWait, "Not joined yet", false
		case !v.HasLeader(): // agents report only to a leader
			a.Tone, a.State = web.ToneWait, "Unknown"
		case a.LastContact == nil:
			a.Tone, a.State = web.ToneWait, "No report yet"
		case !contact.Online:
			a.Tone, a.State = web.ToneWarn, "Offline"
		default:
			a.Tone, a.State = web.ToneOK, "Online"
		}
		v.Agents = append(v.Agents, a)
	}
}

// mergeBackups combines the nodes' reports, because each has only the backups that it made as the leader.
func (v *view) mergeBackups() {
	for _, n := range v.Nodes {
		b := n.Status.GetBackups()
		if b == nil {
			continue
		}
		if v.Backups == nil {
			v.Backups = proto.CloneOf(b)
			v.Backups.Failures = 0
		}
		v.Backups.Failures += b.Failures
		if b.LastSuccess.AsTime().After(v.Backups.LastSuccess.AsTime()) {
			v.Backups.LastSuccess, v.Backups.LastBytes = b.LastSuccess, b.LastBytes
		}
	}
}
