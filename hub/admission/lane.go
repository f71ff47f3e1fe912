package admission

import (
	"context"
	"sync"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/command"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/state"
)

const (
	// sipBytes bounds a command of a flood, so that it holds up the log hardly
	// longer than a single op does.
	sipBytes = 8 << 10
	// laneMax bounds a batch's wait for the lane, and its time in it. Agents give
	// up on an answer after 30 s.
	laneMax = 10 * time.Second
	// restMax keeps one slow write from being paid for several times over.
	restMax = 100 * time.Millisecond
)

// lane is the one way into the log for all floods: a batch at a time, pacts in
// turns. Safe for concurrent use.
type lane struct {
	log     Log
	percent int           // of the time for which the log may be busy with it
	taken   chan struct{} // holds a token while a batch is in the lane

	mu    sync.Mutex
	doors map[crdt.Pact]chan struct{} // likewise, while one of that pact is in it or next
}

func newLane(log Log, percent int) *lane {
	return &lane{log: log, percent: percent, taken: make(chan struct{}, 1), doors: map[crdt.Pact]chan struct{}{}}
}

// outcome waits for what became of a command.
type outcome = func(context.Context) (state.CommandResult, error)

// road is how the commands of one batch go into the log.
type road struct {
	bytesMax int // of a command
	start    func(command.Command) (outcome, error)
	leave    func() // after the last one
}

// straight is the road of what is not paced.
func straight(log Log) road {
	return road{bytesMax: replica.MaxCommandBytes, start: log.ProposeAsync, leave: func() {}}
}

// enter waits for a pact's turn; replica.ErrBusy if ctx ends first. A batch that has
// waited for laneMax goes straight: were it turned away, those sent behind it would
// fill the lane only to be answered as gaps, and keep others out in their turn.
func (l *lane) enter(ctx context.Context, pact crdt.Pact) (road, error) {
	door, overdue := l.door(pact), time.After(laneMax)
	select {
	case door <- struct{}{}:
	case <-overdue:
		return straight(l.log), nil
	case <-ctx.Done():
		return road{}, replica.ErrBusy
	}
	select {
	case l.taken <- struct{}{}:
	case <-overdue:
		<-door
		return straight(l.log), nil
	case <-ctx.Done():
		<-door
		return road{}, replica.ErrBusy
	}
	// Not the caller's context: hanging up must not be a way to go faster.
	paced, end := context.WithTimeout(context.WithoutCancel(ctx), laneMax)
	return road{
		bytesMax: sipBytes,
		start:    func(c command.Command) (outcome, error) { return l.sip(paced, c) },
		leave:    func() { end(); <-l.taken; <-door },
	}, nil
}

func (l *lane) door(pact crdt.Pact) chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.doors[pact] == nil {
		l.doors[pact] = make(chan struct{}, 1)
	}
	return l.doors[pact]
}

// sip puts c through the log and then leaves the log to others, for a multiple of
// the time that it took. Once paced has ended it only starts c: a batch gets
// through however slow the disks are.
func (l *lane) sip(paced context.Context, c command.Command) (outcome, error) {
	began := time.Now()
	wait, err := l.log.ProposeAsync(c)
	if err != nil || paced.Err() != nil {
		return wait, err
	}
	result, err := wait(context.WithoutCancel(paced)) // a node that stalls, stops or loses office answers
	if err != nil {
		return nil, err
	}
	time.Sleep(min(restMax, time.Since(began)*time.Duration(100-l.percent)/time.Duration(l.percent)))
	return func(context.Context) (state.CommandResult, error) { return result, nil }, nil
}
