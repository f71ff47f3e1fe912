package hubpage

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/cmd/entente/internal/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const (
	// expiryWarning matches the Prometheus alert for the hub's certificates.
	expiryWarning = 30 * 24 * time.Hour
	// maxSilence is how long after its last report an agent counts as online, as it does for its partners.
	maxSilence = 30 * time.Second
)

// view is the data of the page.
type view struct {
	now        time.Time
	Hub        *adminv1.ListMembersResponse
	Nodes      []node
	Agents     []agent
	NextAgents string
	Pacts      *adminv1.ListHubPactsResponse
	// Backups combines what all nodes report. It is nil if none has a schedule.
	Backups    *adminv1.BackupStatus
	RootExpiry *timestamppb.Timestamp
	// Problems has the most urgent first.
	Problems []web.Banner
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
	switch {
	case len(v.Problems) == 0:
		return web.Banner{Tone: web.ToneOK, Text: "The hub is healthy"}
	case v.Hub.Health == adminv1.HubHealth_HUB_HEALTH_NO_LEADER:
		return web.Banner{Tone: web.ToneBad, Text: "The hub has no leader"}
	}
	return web.Banner{Tone: v.Problems[0].Tone, Text: web.Count(len(v.Problems), "thing needs", "things need") + " your attention"}
}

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
	case adminv1.HubPactState_HUB_PACT_STATE_MOVED:
		return web.Banner{Tone: web.TonePause, Text: "Moved to another hub"}
	case adminv1.HubPactState_HUB_PACT_STATE_ERASING:
		return web.Banner{Tone: web.ToneWait, Text: "Erasing"}
	case adminv1.HubPactState_HUB_PACT_STATE_ERASED:
		return web.Banner{Tone: web.TonePause, Text: "Erased"}
	}
	return web.Banner{Tone: web.TonePause, Text: "Ended"}
}

// addAgents combines the enrollments with the contacts and feeds of all nodes.
func (v *view) addAgents(enrollments []*adminv1.Enrollment) {
	contacts, lags := map[[2]string]*timestamppb.Timestamp{}, map[string]time.Duration{}
	for _, n := range v.Nodes {
		for _, c := range n.Status.GetContacts() {
			if key := [2]string{c.Site, c.Agent}; c.Time.AsTime().After(contacts[key].AsTime()) {
				contacts[key] = c.Time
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
		a := agent{Enrollment: e, LastContact: contacts[[2]string{e.Site, e.Agent}]}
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
		case v.now.Sub(a.LastContact.AsTime()) > maxSilence:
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
			v.Backups.Failures, v.Backups.Error = 0, ""
		}
		v.Backups.Failures += b.Failures
		if b.LastSuccess.AsTime().After(v.Backups.LastSuccess.AsTime()) {
			v.Backups.LastSuccess, v.Backups.LastBytes = b.LastSuccess, b.LastBytes
		}
		if n.Name == v.Hub.Leader { // the error of an earlier leader is outdated
			v.Backups.Error = b.Error
		}
	}
}

func (v *view) add(tone web.Tone, format string, args ...any) {
	v.Problems = append(v.Problems, web.Banner{Tone: tone, Text: fmt.Sprintf(format, args...)})
}

func (v *view) addProblems() {
	switch v.Hub.Health {
	case adminv1.HubHealth_HUB_HEALTH_NO_LEADER:
		v.add(web.ToneBad, "Without a leader, the hub accepts no changes, and agents keep theirs. Start the nodes that are down. This page shows the last state that node %s has.", v.Hub.Node)
	case adminv1.HubHealth_HUB_HEALTH_LEADER_UNREACHABLE:
		v.add(web.ToneBad, "The leader, %s, does not respond. This page shows the last state that node %s has.", v.Hub.Leader, v.Hub.Node)
	}
	if slices.ContainsFunc(v.Nodes, func(n node) bool { return n.Status.GetDisputed() }) {
		v.add(web.ToneBad, "The nodes' states differ and no majority agrees, so the hub accepts no changes. Follow the hub's runbook.")
	}
	for _, n := range v.Nodes {
		v.addNodeProblems(n)
	}
	v.checkExpiry("The root certificate", v.RootExpiry)
	switch b := v.Backups; {
	case b.GetError() != "":
		v.add(web.ToneWarn, "The last backup failed, and is retried: %s", b.Error)
	case b.GetLastSuccess() != nil && v.now.Sub(b.LastSuccess.AsTime()) > 2*b.Interval.AsDuration():
		v.add(web.ToneWarn, "The newest backup is %s old. Check the leader's log.", web.Duration(v.now.Sub(b.LastSuccess.AsTime())))
	}
	slices.SortStableFunc(v.Problems, func(a, b web.Banner) int {
		order := []web.Tone{web.ToneBad, web.ToneWarn}
		return slices.Index(order, a.Tone) - slices.Index(order, b.Tone)
	})
}

func (v *view) addNodeProblems(n node) {
	v.checkExpiry("The certificate of node "+n.Name, n.CertificateExpireTime)
	if n.Status == nil {
		v.add(web.ToneWarn, "Node %s does not respond. Start it, or replace it.", n.Name)
		return
	}
	if n.Status.Unhealthy != "" {
		v.add(web.ToneBad, "Node %s is unhealthy: %s", n.Name, n.Status.Unhealthy)
	}
	switch n.Status.DiskLevel {
	case adminv1.NodeStatus_DISK_LEVEL_FULL:
		v.add(web.ToneBad, "The disk of node %s is full, so the node stores nothing. Enlarge its volume.", n.Name)
	case adminv1.NodeStatus_DISK_LEVEL_LOW:
		v.add(web.ToneWarn, "The disk of node %s is almost full. Enlarge its volume.", n.Name)
	}
	v.checkExpiry("The intermediate CA of node "+n.Name, n.Status.IssuerExpireTime)
	if at := n.Status.RootExpireTime; at != nil {
		v.RootExpiry = at
	}
}

func (v *view) checkExpiry(subject string, at *timestamppb.Timestamp) {
	switch left := at.AsTime().Sub(v.now); {
	case at == nil || left >= expiryWarning:
	case left <= 0:
		v.add(web.ToneBad, "%s has expired. Renew it.", subject)
	default:
		v.add(web.ToneWarn, "%s expires in %s. Renew it.", subject, web.Duration(left))
	}
}
