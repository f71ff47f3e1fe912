package sim

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/connectors"
)

// ring sends the webhook of a change, whoever made it: never, once or twice.
func (w *world) ring(p place) {
	if !w.plan.worse.hints || !w.chaos || p.key == "" {
		return
	}
	for range w.rng.IntN(3) {
		w.hints = append(w.hints, p)
	}
}

// hint lets any one of the webhooks arrive that are on their way, now and then.
func (w *world) hint() {
	if !w.stormy(len(w.hints) > 0, 8) {
		return
	}
	i := w.rng.IntN(len(w.hints))
	p := w.hints[i]
	w.hints = slices.Delete(w.hints, i, i+1)
	p.desk.agent.step(event.Hinted{NowMillis: p.desk.agent.clock(), System: p.desk.name, Keys: []connectors.Key{p.key}})
}
