package agents

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/bench/chaos/link"
	"github.com/entente-sync/entente/bench/e2e/pair"
)

// hands carry out faults. They are for one goroutine.
type hands struct {
	pair  *pair.Pair
	doors map[string]*Door      // by site, to its system
	wires map[string]*link.Link // by site, to the hub
	down  map[string]bool       // processes that were killed
	lost  map[string]int        // answers that a door had lost when it became forgetful
}

// reach puts doors and wires between the agents and the world; no agent runs yet.
func reach(p *pair.Pair) (*hands, error) {
	h := &hands{pair: p, doors: map[string]*Door{}, wires: map[string]*link.Link{}, down: map[string]bool{}, lost: map[string]int{}}
	for site, system := range map[string]string{pair.Acme: p.Redmine.URL, pair.Globex: p.RT.URL} {
		door, err := NewDoor(system)
		if err != nil {
			return nil, errors.Join(err, h.close())
		}
		h.doors[site] = door
		wire, err := link.New("")
		if err != nil {
			return nil, errors.Join(err, h.close())
		}
		h.wires[site] = wire
		wire.Connect(p.HubAt)
		file := site + ".yaml"
		if err := errors.Join(p.Reroute(file, system, door.URL()), p.Reroute(file, p.HubAt, wire.Address())); err != nil {
			return nil, errors.Join(err, h.close())
		}
	}
	return h, nil
}

func (h *hands) close() error {
	var errs []error
	for site, door := range h.doors {
		errs = append(errs, door.Close())
		if wire := h.wires[site]; wire != nil {
			errs = append(errs, wire.Close())
		}
	}
	return errors.Join(errs...)
}

// moment is a part of a fault.
type moment struct {
	at time.Duration
	do func() error
}

// recovers is how long a killed agent runs before it is killed again.
const recovers = 150 * time.Millisecond

// strike carries out a round's faults, in time.
func (h *hands) strike(ctx context.Context, faults []Fault) error {
	var moments []moment
	for _, f := range faults {
		moments = append(moments, moment{f.At, func() error { return h.begin(f) }}, moment{f.At + f.For, func() error { return h.end(f) }})
		if f.Class == KillTwice {
			moments = append(moments,
				moment{f.At + f.For + recovers, func() error { return h.kill(f.Site) }},
				moment{f.At + f.For + recovers, func() error { return h.start(f.Site) }})
		}
	}
	slices.SortStableFunc(moments, func(a, b moment) int { return int(a.at - b.at) })
	began := time.Now()
	for _, m := range moments {
		select {
		case <-time.After(m.at - time.Since(began)):
		case <-ctx.Done():
			return ctx.Err()
		}
		if err := m.do(); err != nil {
			return err
		}
	}
	return nil
}

// everybody are the processes, the hub first.
func everybody() []string { return []string{pair.Hub, pair.Acme, pair.Globex} }

func (h *hands) begin(f Fault) error {
	switch f.Class {
	case KillHub:
		return h.kill(pair.Hub)
	case KillAll:
		return h.kill(everybody()...)
	case KillAgent, KillTwice:
		return h.kill(f.Site)
	case PauseHub:
		return h.pair.Pause(pair.Hub)
	case PauseAgent:
		return h.pair.Pause(f.Site)
	case CutFromHub:
		h.wires[f.Site].Hold(link.Out)
		h.wires[f.Site].Hold(link.Back)
	case HalfOpen:
		h.wires[f.Site].HalfOpen()
	default:
		h.lost[f.Site] = h.doors[f.Site].Lost()
		h.doors[f.Site].Feel(moods()[f.Class])
	}
	return nil
}

// loseMax is how much longer a door stays forgetful when it had nothing to forget.
const loseMax = 6 * time.Second

func moods() map[Class]Mood {
	return map[Class]Mood{SystemShut: Shut, LostAnswers: Forgetful, SystemBusy: Busy, SystemDown: Broken, SystemHangs: Hanging}
}

func (h *hands) end(f Fault) error {
	switch f.Class {
	case KillHub:
		return h.start(pair.Hub)
	case KillAll:
		return h.start(everybody()...)
	case KillAgent, KillTwice:
		return h.start(f.Site)
	case PauseHub:
		return h.pair.Resume(pair.Hub)
	case PauseAgent:
		return h.pair.Resume(f.Site)
	case CutFromHub, HalfOpen:
		h.wires[f.Site].Heal()
	default:
		door := h.doors[f.Site]
		for began := time.Now(); f.Class == LostAnswers && door.Lost() == h.lost[f.Site] && time.Since(began) < loseMax; {
			time.Sleep(20 * time.Millisecond)
		}
		door.Feel(Open)
	}
	return nil
}

func (h *hands) kill(names ...string) error {
	for _, name := range names {
		if err := h.alive(name); err != nil {
			return err
		}
		h.down[name] = true
		if err := h.pair.Kill(name); err != nil {
			return err
		}
	}
	return nil
}

func (h *hands) start(names ...string) error {
	for _, name := range names {
		if !h.down[name] {
			continue // another fault's end started it
		}
		h.down[name] = false
		if err := h.pair.Run(name); err != nil {
			return err
		}
	}
	return nil
}

// alive complains of a process that ended by itself.
func (h *hands) alive(name string) error {
	if !h.down[name] && h.pair.Ended(name) {
		return fmt.Errorf("%s ended by itself", name)
	}
	return nil
}

// heal ends all faults and brings back who is down.
func (h *hands) heal() error {
	for site, door := range h.doors {
		door.Feel(Open)
		h.wires[site].Heal()
	}
	for _, name := range everybody() {
		if err := errors.Join(h.alive(name), h.pair.Resume(name)); err != nil {
			return err
		}
	}
	return h.start(everybody()...)
}
