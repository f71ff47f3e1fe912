package service

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// silentIntervals is how long a partner may be behind without sending an attestation. One interval is enough for a partner
// that runs.
const silentIntervals = 4

var reasons = map[reports.Reason]adminv1.UnappliedReason{
	reports.ReasonQueued:        adminv1.UnappliedReason_UNAPPLIED_REASON_QUEUED,
	reports.ReasonRefused:       adminv1.UnappliedReason_UNAPPLIED_REASON_REFUSED,
	reports.ReasonHeld:          adminv1.UnappliedReason_UNAPPLIED_REASON_HELD,
	reports.ReasonDeclined:      adminv1.UnappliedReason_UNAPPLIED_REASON_DECLINED,
	reports.ReasonWritesFailing: adminv1.UnappliedReason_UNAPPLIED_REASON_WRITES_FAILING,
	reports.ReasonSystemDown:    adminv1.UnappliedReason_UNAPPLIED_REASON_SYSTEM_DOWN,
	reports.ReasonPaused:        adminv1.UnappliedReason_UNAPPLIED_REASON_PAUSED,
	reports.ReasonNotSetUp:      adminv1.UnappliedReason_UNAPPLIED_REASON_NOT_SET_UP,
}

type partner struct {
	pact  crdt.Pact
	site  crdt.Site
	agent crdt.AgentName
}

// silence is since when a partner's newest attestation has been outdated.
type silence struct {
	attestation crdt.Position
	sinceMillis int64
}

// watchPartners notes which partners have yet to confirm what this agent has received. It does not rely on the
// hub's word that they are connected.
func (s *Summaries) watchPartners(t *txn.Txn, p *pact.Pact) error {
	reports, err := reports.List(t.Tx, t.Config, p, t.Now)
	if err != nil {
		return err
	}
	connected := s.Hubs.IsConnected(p.Name)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.behind == nil {
		s.behind = map[partner]silence{}
	}
	for _, r := range reports {
		key := partner{p.Name, r.Site, r.Agent}
		switch old, known := s.behind[key]; {
		case r.Current || !connected:
			delete(s.behind, key)
		case !known || old.attestation != r.Position || old.sinceMillis > t.Now:
			s.behind[key] = silence{r.Position, t.Now}
		}
	}
	return nil
}

func (s *Summaries) isSilent(name crdt.Pact, r *reports.Report, nowMillis int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	old, known := s.behind[partner{name, r.Site, r.Agent}]
	return known && old.attestation == r.Position && nowMillis-old.sinceMillis >= silentIntervals*s.Interval.Milliseconds()
}

// standing is what is known about one partner.
type standing struct {
	*adminv1.PartnerSummary
	changes []change // oldest first
}

type change struct {
	reports.OwnChange
	reason adminv1.UnappliedReason
}

// Partners returns PactStatus.partner_summaries.
func (s *Summaries) Partners(tx store.Tx, p *pact.Pact) (all []*adminv1.PartnerSummary, err error) {
	standings, err := s.standings(s.begin(tx), p)
	for _, st := range standings {
		for _, c := range st.changes {
			count := lists.FindBy(st.Unapplied, (*adminv1.UnappliedCount).GetReason, c.reason)
			if count == nil {
				count = &adminv1.UnappliedCount{Reason: c.reason, Oldest: Time(c.SinceMillis)}
				st.Unapplied = append(st.Unapplied, count)
			}
			count.Changes++
		}
		all = append(all, st.PartnerSummary)
	}
	return all, err
}

// Unapplied returns this agent's changes in a pact that partners have not applied, oldest first for each partner.
// record selects one record, unless it is zero. more means that there may be others.
func (s *Summaries) Unapplied(tx store.Tx, p *pact.Pact, record crdt.RecordID) (all []*adminv1.UnappliedChange, more bool, err error) {
	standings, err := s.standings(s.begin(tx), p)
	if err != nil {
		return nil, false, err
	}
	for _, st := range standings {
		more = more || st.More
		for i := range st.changes {
			c := &st.changes[i]
			if !record.IsZero() && c.Record != record {
				continue
			}
			locals, err := s.LocalRecords(tx, crdt.Key{Pact: p.Name, Type: c.Type, Record: c.Record})
			if err != nil {
				return nil, false, err
			}
			one := &adminv1.UnappliedChange{
				Partner: st.Partner, Pact: string(p.Name), Record: c.Record.String(), Field: string(c.Field),
				Deleted: IsDelete(&c.Op), Reason: c.reason, Since: Time(c.SinceMillis),
			}
			if len(locals) > 0 {
				one.System, one.Number = locals[0].System, cmp.Or(locals[0].Number, locals[0].Key)
			}
			all = append(all, one)
		}
	}
	return all, more, nil
}

func (s *Summaries) standings(t *txn.Txn, p *pact.Pact) (all []standing, err error) {
	list, err := reports.List(t.Tx, t.Config, p, t.Now)
	if err != nil {
		return nil, err
	}
	for i := range list {
		r := &list[i]
		st := standing{PartnerSummary: &adminv1.PartnerSummary{Site: string(r.Site), Partner: string(r.Site)}}
		if r.Site == s.Site || slices.ContainsFunc(list, func(other reports.Report) bool { return other.Site == r.Site && other.Agent != r.Agent }) {
			st.Partner += "/" + string(r.Agent)
		}
		if err := st.addSummary(t, p, r); err != nil {
			return nil, err
		}
		if unreachable := s.addPresence(&st, p.Name, r, t.Now); !r.Current && (unreachable || s.isSilent(p.Name, r, t.Now)) {
			if err := st.addNotReceived(t, p, r, unreachable); err != nil {
				return nil, err
			}
		}
		slices.SortStableFunc(st.changes, func(a, b change) int { return cmp.Compare(a.SinceMillis, b.SinceMillis) })
		all = append(all, st)
	}
	return all, nil
}

// addSummary adds what the partner has reported.
func (st *standing) addSummary(t *txn.Txn, p *pact.Pact, r *reports.Report) error {
	s := r.Summary
	if s == nil {
		return nil
	}
	st.Reported, st.Obstacle = Time(r.AtMillis), reasons[s.Obstacle]
	if c := s.Check; c.AtMillis != 0 {
		st.Check = &adminv1.PartnerCheck{
			At: Time(c.AtMillis), Matching: uint64(c.Matching), Differing: uint64(c.Differing), Unreadable: uint64(c.Unreadable), Partial: c.Partial,
			Intended: uint64(c.Intended), UnderWay: uint64(c.UnderWay),
		}
	}
	own, err := reports.OwnChanges(t, p, s.Changes)
	for _, c := range own {
		st.changes = append(st.changes, change{c, reasons[c.Reason]})
	}
	st.More = s.More && len(own) > 0
	return err
}

// addPresence adds the obstacles that a partner cannot report itself, and reports whether there is one.
func (s *Summaries) addPresence(st *standing, name crdt.Pact, r *reports.Report, nowMillis int64) bool {
	all := s.Hubs.Of(name).Presence.Partners(name)
	i := slices.IndexFunc(all, func(p uplink.Partner) bool { return p.Site == r.Site })
	if i < 0 || !s.Hubs.IsConnected(name) {
		return false
	}
	switch p := all[i]; {
	case !p.Connected:
		st.Obstacle, st.ObstacleSince = adminv1.UnappliedReason_UNAPPLIED_REASON_OFFLINE, optionalTime(p.LastSeen)
		return true
	case p.Syncing:
		return false
	default:
		st.ObstacleSince = optionalTime(p.LastSyncing)
	}
	// After a recovery, the partner's summary may be newer than the hub's answer.
	if st.Obstacle != 0 || nowMillis-r.AtMillis < 2*s.Interval.Milliseconds() {
		return false
	}
	st.Obstacle = adminv1.UnappliedReason_UNAPPLIED_REASON_NOT_SET_UP
	return true
}

// addNotReceived adds the changes after the partner's attestation. explained means that st.Obstacle is their reason.
func (st *standing) addNotReceived(t *txn.Txn, p *pact.Pact, r *reports.Report, explained bool) error {
	all, cut, err := reports.NotReceived(t, p, r)
	all, more := reports.OldestAndNewest(all, func(c reports.OwnChange) int64 { return c.SinceMillis })
	reason := adminv1.UnappliedReason_UNAPPLIED_REASON_NOT_RECEIVED
	if explained {
		reason = st.Obstacle
	}
	for _, c := range all {
		st.changes = append(st.changes, change{c, reason})
	}
	st.More = st.More || cut || more
	return err
}
