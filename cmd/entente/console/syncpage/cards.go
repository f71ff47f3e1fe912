package syncpage

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// card is the summary of one sync.
type card struct {
	Name, Title string
	// Sync is nil if the list of syncs is unavailable.
	Sync  *display.Sync
	Tone  web.Tone
	State string
	// Note explains why a pact has no figures.
	Note     string
	Partners []partner
	Systems  []system
	// Lag is how long the oldest change has waited, and Waiting the number of changes that do.
	Lag        time.Duration
	Waiting    uint32
	Linked     uint32
	FirstLoad  *adminv1.FirstLoad // nil unless one is running
	LastChange *timestamppb.Timestamp
	Chart      chart
	// CanPause and CanResume mean that one of the systems runs, or is paused.
	CanPause, CanResume bool
}

// stateUnknown is the state of a partner about which the hub could not be asked.
const stateUnknown = "Unknown"

type partner struct {
	Site, State string
	Tone        web.Tone
	// Since, if set, is when the partner was last seen.
	Since *timestamppb.Timestamp
}

type system struct {
	*adminv1.SystemStatus
	Direction string
	InSetup   bool
	Quota     *quota // nil if the system reports none
}

type quota struct {
	Percent int64
	*adminv1.ConnectionQuota
}

// cards returns a card for each sync. The status alone has the running ones, if the list of syncs is unavailable.
func (s *snapshot) cards(problems []entry) (all []card) {
	for _, sync := range s.syncs {
		all = append(all, s.cardOf(sync, problems))
	}
	for _, p := range s.status.Pacts {
		if !slices.ContainsFunc(all, func(c card) bool { return c.Name == p.Pact }) {
			c := s.activeCard(p, problems)
			c.Title = c.Name
			all = append(all, c)
		}
	}
	return all
}

func (s *snapshot) cardOf(sync *display.Sync, problems []entry) card {
	c := card{Name: sync.Name, Tone: web.ToneWait, State: "Waiting for partner"}
	switch status, state := lists.FindBy(s.status.Pacts, (*adminv1.PactStatus).GetPact, sync.Name), sync.Pact.State; {
	case status != nil:
		c = s.activeCard(status, problems)
	case state == adminv1.PactState_PACT_STATE_INVITED:
		c.Note = "Syncing begins when your partner accepts the invitation."
	case state == adminv1.PactState_PACT_STATE_PENDING, state == adminv1.PactState_PACT_STATE_WAITING_FOR_KEYS:
		c.Note = "Syncing begins when your partner has confirmed that you joined."
	case state == adminv1.PactState_PACT_STATE_ACTIVE:
		c.State, c.Note = "Starting", "Entente is applying a change."
	case display.IsOver(sync.Pact):
		c.Tone, c.State, c.Note = web.ToneInfo, "Ended", "This sync has ended. The records stay in your systems."
	default:
		c.Tone, c.State, c.Note = web.ToneBad, "Interrupted", "The sync does not run."
	}
	c.Title, c.Sync = sync.Title(), sync
	return c
}

func (s *snapshot) activeCard(p *adminv1.PactStatus, problems []entry) card {
	c := card{Name: p.Pact, Partners: s.partnersOf(p), Lag: p.Lag.AsDuration(), Waiting: p.Outbox, FirstLoad: p.FirstLoad}
	if s.status.DiskFull {
		return card{Name: p.Pact, Tone: web.ToneBad, State: "Interrupted", Note: "The figures return when the disk has space again."}
	}
	c.addUnknownPartners(s, p)
	busy := p.Cursor < p.Head || p.FirstLoad != nil
	for _, one := range s.status.Systems {
		if one.Pact != p.Pact {
			continue
		}
		row := s.describeSystem(one)
		c.Systems = append(c.Systems, row)
		c.Lag, c.Waiting = max(c.Lag, one.PendingAge.AsDuration()), c.Waiting+one.PendingWrites
		c.CanPause, c.CanResume = c.CanPause || one.Pause == nil, c.CanResume || one.Pause != nil && !row.InSetup
		busy = busy || one.Job.GetRunning() || one.PendingAge.AsDuration() > 0
	}
	c.Linked = display.CountLinked(s.status, p.Pact)
	activity := lists.FilterBy(s.activity, (*adminv1.SystemActivity).GetPact, p.Pact)
	for _, a := range activity {
		if a.LastChange.AsTime().After(c.LastChange.AsTime()) {
			c.LastChange = a.LastChange
		}
	}
	c.Chart = newChart(activity)
	severities := map[adminv1.Problem_Severity]bool{}
	for _, e := range problems {
		if e.affects(p.Pact) {
			severities[e.Severity] = true
		}
	}
	switch {
	case severities[problem.Critical]:
		c.Tone, c.State = web.ToneBad, "Interrupted"
	case c.CanResume && c.CanPause:
		c.Tone, c.State = web.TonePause, "Partly paused"
	case c.CanResume:
		c.Tone, c.State = web.TonePause, "Paused"
	case !c.CanPause:
		c.Tone, c.State = web.ToneWait, "Not started"
	case severities[problem.Warning]:
		c.Tone, c.State = web.ToneWarn, "Needs attention"
	case !admin.HubNamed(s.status, p.Hub).GetConnected():
		c.Tone, c.State = web.ToneInfo, "Connecting to the hub"
	case slices.ContainsFunc(c.Partners, func(one partner) bool { return one.Tone != web.ToneOK && one.State != stateUnknown }):
		c.Tone, c.State = web.ToneWait, "Waiting for partner"
	case busy || c.Waiting > 0:
		c.Tone, c.State = web.ToneInfo, "Syncing"
	default:
		c.Tone, c.State = web.ToneOK, "Up to date"
	}
	return c
}

// addUnknownPartners adds the members about which the hub could not be asked.
func (c *card) addUnknownPartners(s *snapshot, p *adminv1.PactStatus) {
	for _, member := range p.Storage { // it has every member
		if member.Site != s.status.Site && !slices.ContainsFunc(c.Partners, func(one partner) bool { return one.Site == member.Site }) {
			c.Partners = append(c.Partners, partner{Site: member.Site, State: stateUnknown, Tone: web.ToneWait})
		}
	}
}

func (s *snapshot) describeSystem(status *adminv1.SystemStatus) system {
	row := system{SystemStatus: status, InSetup: status.Pause.GetReason() == admin.ReasonAwaitStart, Direction: "Sends and receives"}
	switch {
	case status.SentFields+status.ReceivedFields == 0:
		row.Direction = "Only links records"
	case status.ReceivedFields == 0:
		row.Direction = "Only sends"
	case status.SentFields == 0:
		row.Direction = "Only receives"
	}
	for _, c := range s.status.Connections {
		if q := c.Quota; c.Connection == status.Connection && q.GetLimit() > 0 {
			row.Quota = &quota{min(max(100*(q.Limit-q.Remaining)/q.Limit, 0), 100), q}
		}
	}
	return row
}

// partnersOf returns the partners about which the hub has reported.
func (s *snapshot) partnersOf(p *adminv1.PactStatus) (all []partner) {
	if !admin.HubNamed(s.status, p.Hub).GetConnected() { // the last report may be outdated
		return nil
	}
	for _, status := range p.Partners {
		one := partner{Site: status.Site, State: "Online", Tone: web.ToneOK}
		switch {
		case !status.Connected:
			one.State, one.Tone, one.Since = "Offline", web.ToneWarn, status.LastSeen
		case lists.ContainsBy(p.PartnerPauses, (*adminv1.Pause).GetSite, status.Site):
			one.State, one.Tone = "Paused", web.TonePause
		case !status.Syncing:
			one.State, one.Tone = "Not syncing", web.ToneWarn
		}
		all = append(all, one)
	}
	return all
}
