package service

import (
	"cmp"
	"context"
	"slices"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// LinkPairs links each pair in its own transaction, so an interrupted request is
// completed by repeating it.
func (s *RecordService) LinkPairs(ctx context.Context, req *adminv1.LinkPairsRequest) (*adminv1.LinkPairsResponse, error) {
	if err := CheckLimits(req); err != nil {
		return nil, err
	}
	system, err := s.pairedSystem(req.System, req.Pact)
	switch {
	case len(req.Pairs) > 0 && req.Field != "":
		return nil, adminrpc.Invalidf("give either pairs or a field")
	case slices.ContainsFunc(req.Pairs, func(pair *adminv1.LinkPair) bool { return len(pair.Cells) > admin.MaxPairColumns }):
		return nil, adminrpc.Invalidf("the list has more than %d columns", admin.MaxPairColumns).WithHint("keep only the two with the records' numbers")
	case req.Since.AsTime().After(s.Now()):
		return nil, adminrpc.Invalidf("--since is in the future")
	case err != nil:
		return nil, err
	}
	others := lists.Without(s.systemsLike(system), func(other *System) bool {
		isPeer := other == system || slices.Contains(s.Engine.Core().Systems[system.Name].Peers, other.Name)
		return isPeer || len(system.Pact.Members) > 1 || len(system.Pact.Key) > 0 || !isPartner(req.Partner, s.Site, other.Name)
	})
	s.AuditRead(ctx, "plan of links", system.Name, "all")
	p := &planner{LinkPairsRequest: req, env: s.Env, system: system, config: s.DryRunConfig(nil), others: others}
	resp, err := p.plan(connectors.WithPriority(ctx, connectors.PriorityBackfill))
	if err != nil {
		return nil, err
	}
	if p.isSample() {
		return resp, nil
	}
	if resp.Paused, err = Read(s.Env, system.IsPaused); err != nil {
		return nil, err
	}
	if !req.Partial && slices.ContainsFunc(p.rows, func(row *pairingRow) bool { return row.Code != "" }) {
		resp.State = adminv1.ChangeState_CHANGE_STATE_REFUSED
	} else if resp.State = changeState(req.Hash, resp.Hash); resp.State == adminv1.ChangeState_CHANGE_STATE_DONE {
		s.Audit(ctx, "linking pairs", req.Reason, "system", system.Name, "pairs", len(p.rows))
		err = s.applyPairs(ctx, p)
	}
	return resp, err
}

// pairedSystem returns the system whose records are the local ones of some pairs.
func (s *RecordService) pairedSystem(name, pact string) (*System, error) {
	systems := slices.DeleteFunc(s.SystemsNamed(name), func(system *System) bool { return pact != "" && pact != string(system.Pact.Name) })
	if len(systems) != 1 {
		return nil, adminrpc.Invalidf("%d systems of this agent match", len(systems)).WithHint("name one of them").WithCommand("add --system")
	}
	return systems[0], nil
}

// ListPairs returns the records that sync. It prefers the URL of the local record to its number, so that the pairs
// cannot be linked in another system by mistake.
func (s *RecordService) ListPairs(ctx context.Context, req *adminv1.ListPairsRequest) (*adminv1.ListPairsResponse, error) {
	system, err := s.pairedSystem(req.System, req.Pact)
	if err != nil {
		return nil, err
	}
	s.AuditRead(ctx, "list of links", system.Name, "all")
	resp := &adminv1.ListPairsResponse{}
	return resp, s.Store.View(func(tx store.Tx) error {
		keys := txn.Keys(s.view(tx))
		return shadow.ActiveKeys(tx, system.Name, "", func(key connectors.Key) error {
			sh, err := LinkedShadow(tx, system.Name, key)
			if err != nil || sh == nil {
				return err
			}
			numbers, err := reports.NumbersOf(tx, keys, system.RecordKey(sh.Shared()))
			if err != nil {
				return err
			}
			pair := &adminv1.LinkPair{Local: cmp.Or(sh.Number, string(key)), Follows: sh.IsFollower()}
			for _, n := range numbers {
				other, _, err := localfeed.Shadow(tx, n.System, sh.Shared())
				switch own := n.Site == s.Site; {
				case err != nil:
					return err
				case pair.Follows && shadow.SystemName(n.Site, n.System) != sh.Follows.System:
				case own && n.System == system.Name:
					pair.Local = cmp.Or(n.URL, pair.Local)
				case isPartner(req.Partner, n.Site, n.System) && (!own || other != nil && other.State() == shadow.Synced): // a number outlasts its link
					pair.Partner = n.Number
				}
			}
			if pair.Partner != "" {
				resp.Pairs = append(resp.Pairs, pair)
			}
			return ctx.Err()
		})
	})
}

// applyPairs links the valid pairs. It excludes the records of an invalid pair, which
// would otherwise be created on the other side a second time.
func (s *RecordService) applyPairs(ctx context.Context, p *planner) error {
	if err := p.findStops(ctx); err != nil {
		return err
	}
	for _, row := range p.rows {
		if err := ctx.Err(); err != nil {
			return err
		}
		if row.Code != "" || row.AlreadyDone {
			continue
		}
		result, err := s.Command(func(now int64) event.Event {
			row.command.NowMillis = now
			return row.command
		})
		if err != nil {
			return err
		}
		row.Code, row.Message = result.Refusal.Code, result.Refusal.Message
	}
	for _, rec := range slices.Concat(p.local.all, p.other.all) {
		if rec.outcome != excluded || rec.key == "" {
			continue
		}
		if _, err := s.Command(func(now int64) event.Event {
			return event.ExcludeCommand{NowMillis: now, System: rec.system, Key: rec.key, Record: rec.counterpart, Problem: rec.problem, Number: rec.Number}
		}); err != nil {
			return err
		}
	}
	return nil
}
