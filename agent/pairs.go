package agent

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/pairing"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/adminhttp"
)

// LinkPairs implements admin.Agent. Each pair is linked in its own transaction, so an
// interrupted request is completed by repeating it.
func (a *Agent) LinkPairs(ctx context.Context, r admin.PairsRequest) (admin.PairsResult, error) {
	if (len(r.Pairs) == 0) == (r.Field == "") {
		return admin.PairsResult{}, fmt.Errorf("%w: give either pairs or a field", admin.ErrInvalid)
	}
	if r.Since.After(a.config.Now()) {
		return admin.PairsResult{}, fmt.Errorf("%w: --since is in the future", admin.ErrInvalid)
	}
	systems := slices.DeleteFunc(a.called(r.System), func(s *System) bool { return r.Pact != "" && r.Pact != string(s.Binding.Pact()) })
	if len(systems) != 1 {
		return admin.PairsResult{}, fmt.Errorf("%w: %d systems of this agent match; name one with --system", admin.ErrInvalid, len(systems))
	}
	r.System = systems[0].Name
	plan, err := pairing.New(connectors.WithPriority(ctx, connectors.PriorityBackfill), pairing.Request{
		PairsRequest: r, Config: a.coreWith("", nil), Store: a.store, Source: a.systems[r.System].source, Now: a.config.Now,
	})
	if err != nil {
		return admin.PairsResult{}, pairingError(r, err)
	}
	pauses, err := a.paused()
	if err != nil {
		return admin.PairsResult{}, err
	}
	out := admin.PairsResult{
		System: r.System, Hash: plan.Hash(r.Since), UnpairedLocal: plan.UnpairedLocal, UnpairedPartner: plan.UnpairedPartner,
		Paused: slices.ContainsFunc(pauses, func(p admin.Pause) bool { return p.System == r.System }),
	}
	switch {
	case !r.Partial && slices.ContainsFunc(plan.Rows, func(row pairing.Row) bool { return row.Code != "" }):
		out.State = admin.PairsRefused
	case r.Apply == "":
		out.State = admin.PairsPlanned
	case r.Apply != out.Hash:
		out.State = admin.PairsStale
	default:
		a.config.Log.Info("audit: linking pairs", "system", r.System, "pairs", len(plan.Rows), "by", r.By, "reason", r.Reason)
		if err := a.applyPairs(ctx, plan); err != nil {
			return out, err
		}
		out.State = admin.PairsDone
	}
	for i := range plan.Rows {
		out.Pairs = append(out.Pairs, plan.Rows[i].PairResult)
	}
	return out, nil
}

// applyPairs links the valid pairs. It excludes the records of an invalid pair, which
// would otherwise be created on the other side a second time.
func (a *Agent) applyPairs(ctx context.Context, plan *pairing.Plan) error {
	for i := range plan.Rows {
		row := &plan.Rows[i]
		if err := ctx.Err(); err != nil {
			return err
		}
		if row.Event.Key == "" || row.Already {
			continue
		}
		answer, err := a.ask(func(now int64) event.Event {
			if row.Code != "" {
				return event.ExcludeCommand{NowMillis: now, System: row.Event.System, Key: row.Event.Key, Record: row.Event.Record}
			}
			e := row.Event
			e.NowMillis = now
			return e
		})
		if err != nil {
			return err
		}
		if answer.Refusal.Code != "" {
			row.Code, row.Message = answer.Refusal.Code, answer.Refusal.Message
		}
	}
	return nil
}

func pairingError(r admin.PairsRequest, err error) error {
	e := &adminhttp.Error{
		Status: http.StatusConflict, Message: err.Error(),
		Impact: adminhttp.Impact{Scope: "system", Who: "you", Retried: "no", Lost: "no"},
	}
	_, fromConnector := errors.AsType[*connectors.Error](err)
	switch {
	case errors.Is(err, pairing.ErrNoNumbers):
		e.Code, e.Who = "link.no_numbers", "partner"
		e.Next = "the partner sets share_number: true in its binding and runs its agent unpaused; check --partner if you gave it"
	case errors.Is(err, pairing.ErrNoField):
		e.Code, e.Message = "link.field", fmt.Sprintf("no record of system %s has a value in field %q", r.System, r.Field)
		e.Next = "use the local field's name, as a binding writes it"
	case errors.Is(err, pipeline.ErrFeedBehind):
		e.Status, e.Code, e.Next = http.StatusServiceUnavailable, "link.busy", "try again in a moment; entente status shows the connection to the hub"
	case fromConnector:
		e.Status, e.Code, e.Next = http.StatusServiceUnavailable, "link.read_failed", "entente doctor; then try again"
		e.Message = fmt.Sprintf("system %s cannot be read: %s", r.System, connectors.ClassOf(err))
	default:
		return err
	}
	return e
}

// findByNumber returns the records that a local system shows under a number, such as
// "OPS-12". It knows only the numbers that bindings share.
func (a *Agent) findByNumber(tx store.Tx, number string) (found []place, err error) {
	for _, s := range a.config.Systems {
		if !a.binding(s.Name).SharesNumber() {
			continue
		}
		numbers, err := pipeline.Numbers(tx, s.Binding.Pact())
		if err != nil && !errors.Is(err, pipeline.ErrFeedBehind) {
			return nil, err
		}
		for _, n := range numbers {
			at := place{s.Binding.Pact(), n.Record}
			if n.Site == a.config.Site && n.System == s.Name && pairing.Normalize(n.Number) == pairing.Normalize(number) && !slices.Contains(found, at) {
				found = append(found, at)
			}
		}
	}
	return found, nil
}
