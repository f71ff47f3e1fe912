package uplink

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

const handshakeTimeout = 10 * time.Second

// handshake opens a session and passes the hub's state of each runnable pact to the core.
func (l *Loop) handshake(ctx context.Context, client *wire.Client, address string) (wire.HandshakeResponse, error) {
	response, refusals, err := l.negotiate(ctx, client)
	if err != nil {
		return response, fmt.Errorf("handshake with %s: %w", address, err)
	}
	ahead := l.clockAhead(response.TimeMillis)
	if err := checkIncarnations(&response, l.config.Now()); err != nil {
		return response, fmt.Errorf("handshake with %s: %w", address, err)
	}
	if l.config.AwaitKeys != nil && len(runnablePacts(&response)) > 0 {
		if err := l.config.AwaitKeys(ctx); err != nil {
			return response, fmt.Errorf("handshake with %s: %w", address, err)
		}
	}
	status := Status{
		Connected: true, Address: address, Path: response.Path, Hub: response.Hub, Epoch: response.Epoch, ClockAhead: ahead,
		Pacts: make(map[crdt.Pact]PactStatus, len(response.Pacts)),
	}
	for i := range response.Pacts {
		p := &response.Pacts[i]
		at := PactStatus{Head: p.Head, Refused: refusals[p.Pact]}
		if p.Refused != "" {
			l.config.Log.Error("pact cannot run; its edits stay queued", "pact", p.Pact, "reason", at.Refused)
		} else {
			if err := l.config.Engine.Step(handshakeEvent(&response, p)); err != nil {
				return response, asLocalError(err)
			}
			cursor, err := l.config.Store.FeedCursor(p.Pact)
			if err != nil {
				return response, asLocalError(err)
			}
			at.Cursor = cursor.Offset
		}
		status.Pacts[p.Pact] = at
	}
	l.status.Store(&status)
	return response, nil
}

// negotiate performs the handshake without informing the core. It marks a pact as refused if the
// hub's document differs from the one that this site accepted. refusals holds a message for each
// refused pact.
func (l *Loop) negotiate(ctx context.Context, client *wire.Client) (response wire.HandshakeResponse, refusals map[crdt.Pact]string, err error) {
	incarnation, err := l.config.Store.Incarnation()
	if err != nil {
		return response, nil, asLocalError(err)
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	request := wire.HandshakeRequest{
		Protocol: wire.Protocol, Level: ledger.OwnLevel, Software: l.config.Software,
		Incarnation: incarnation, Pacts: l.config.Pacts,
	}
	if response, err = client.Handshake(ctx, request); err != nil {
		return response, nil, err
	}
	l.recordContact()
	refusals = map[crdt.Pact]string{}
	for i := range response.Pacts {
		p := &response.Pacts[i]
		if p.Refused != "" {
			refusals[p.Pact] = string(p.Refused) + ": " + wire.Describe(p.Refused).Text
		} else if err := l.config.CheckDocument(*p); err != nil {
			p.Refused = wire.ReasonPactVersion
			refusals[p.Pact] = string(p.Refused) + ": " + err.Error()
		}
	}
	return response, refusals, nil
}

// checkIncarnations refuses a handshake with an incarnation that no clock can have produced. The agent
// would move above it, and could be left without further incarnations.
func checkIncarnations(response *wire.HandshakeResponse, now time.Time) error {
	limit := plan.IncarnationAt(now.AddDate(1000, 0, 0).UnixMilli())
	for i := range response.Pacts {
		for _, a := range response.Pacts[i].Authors {
			if a.Author.Incarnation > limit {
				return wire.Errorf(wire.ReasonMalformed, "the hub reports the impossible author %s", a.Author)
			}
		}
	}
	return nil
}

// watchRefusedPacts repeats the handshake periodically, and ends the session when the runnable
// pacts change.
func (l *Loop) watchRefusedPacts(ctx context.Context, client *wire.Client, running []crdt.Pact) error {
	interval := refusedPactInterval
	if len(l.config.Pacts) == 0 {
		interval = noPactInterval
	}
	for retry.Sleep(ctx, interval) {
		response, refusals, err := l.negotiate(ctx, client)
		switch {
		case err != nil && len(running) == 0:
			return err
		case err != nil: // if the hub is failing, the streams will break anyway
		case !slices.Equal(runnablePacts(&response), running):
			return errPactsChanged
		default:
			for pact, why := range refusals {
				l.updatePact(pact, func(at *PactStatus) { at.Refused = why })
			}
		}
	}
	return ctx.Err()
}

// idle keeps a session in which no pact runs, to notice when one can or the hub becomes unreachable.
func (l *Loop) idle(ctx context.Context, client *wire.Client, hub string) error {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return l.watchRefusedPacts(ctx, client, nil) })
	group.Go(func() error { return l.awaitTask(ctx) })
	if len(l.config.Pacts) > 0 {
		refused := func() error { return fmt.Errorf("hub %s: %w: %s", hub, errAllRefused, l.refusals()) }
		l.updateStatus(func(s *Status) {
			s.Connected, s.Connecting, s.Problem, s.AllRefused = false, false, refused().Error(), true
		})
		group.Go(func() error {
			if !retry.Sleep(ctx, allRefusedTimeout) {
				return nil
			}
			return refused()
		})
	}
	return group.Wait()
}

// runnablePacts returns the pacts that were not refused.
func runnablePacts(response *wire.HandshakeResponse) (pacts []crdt.Pact) {
	for i := range response.Pacts {
		if response.Pacts[i].Refused == "" {
			pacts = append(pacts, response.Pacts[i].Pact)
		}
	}
	return pacts
}

// refusals describes why each pact was refused.
func (l *Loop) refusals() string {
	var all []string
	for pact, at := range l.status.Load().Pacts {
		all = append(all, fmt.Sprintf("%s: %s", pact, at.Refused))
	}
	slices.Sort(all)
	return strings.Join(all, "; ")
}

func handshakeEvent(response *wire.HandshakeResponse, p *wire.PactState) func(int64) event.Event {
	authors := make([]event.AuthorState, len(p.Authors))
	for i, a := range p.Authors {
		authors[i] = event.AuthorState(a)
	}
	return func(now int64) event.Event {
		return event.Handshake{
			NowMillis: now, HubMillis: response.TimeMillis, Pact: p.Pact,
			Epoch: response.Epoch, Head: p.Head, Lineage: p.Lineage, Authors: authors,
		}
	}
}
