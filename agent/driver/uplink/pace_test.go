package uplink

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/crdt"
)

// stepCounter records the number of steps in each call of StepAll.
type stepCounter struct {
	Engine
	calls []int
}

func (e *stepCounter) StepAll(builds ...func(int64) event.Event) error {
	e.calls = append(e.calls, len(builds))
	return nil
}

func TestOnlyBulkChangesArePaced(t *testing.T) {
	const paced = 0 // stands for a call of Pace
	engine := &stepCounter{}
	l := &Loop{config: Config{Engine: engine, Pace: func(crdt.Pact) { engine.calls = append(engine.calls, paced) }}}
	var chunks []event.FeedBatch
	for _, records := range []int{maxPacedRecords / 2, maxPacedRecords / 2, maxPacedRecords, minPacedRecords - 1} {
		entries := make([]crdt.Register, 2*records)
		for i := range entries {
			entries[i].Op.Key.Record[0] = byte(i / 2)
		}
		chunks = append(chunks, event.FeedBatch{Entries: entries})
	}
	if err, want := l.stepFeed("p", chunks), []int{paced, 2, paced, 1, 1}; err != nil || !slices.Equal(engine.calls, want) {
		t.Errorf("calls = %v (%v), want %v", engine.calls, err, want)
	}
}
