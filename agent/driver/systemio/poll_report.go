package systemio

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/waits"
)

// Report passes the results of a batch of calls to the core, in few steps. No step gets more results
// than it can start new calls.
func Report(engine Engine, results []func(nowMillis int64) event.Event) error {
	if len(results) == 1 {
		return engine.StepAll(results...)
	}
	var steps []func(int64) event.Event
	for chunk := range slices.Chunk(results, waits.MaxStartsPerStep) {
		steps = append(steps, func(now int64) event.Event {
			e := event.Results{NowMillis: now, Events: make([]event.Event, len(chunk))}
			for i, build := range chunk {
				e.Events[i] = build(now)
			}
			return e
		})
	}
	return engine.StepAll(steps...)
}
