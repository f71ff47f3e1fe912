package shadow

import "testing"

// TestTransitions checks every pair of trigger and state against a second description of the
// lifecycle, as a reason for a pause and an independent detached flag.
func TestTransitions(t *testing.T) {
	type parts struct {
		pause    State // Synced if the record is not paused
		detached bool
	}
	split := func(s State) parts {
		p := parts{detached: s.IsDetached()}
		switch {
		case s.IsRestricted():
			p.pause = Restricted
		case s.IsOutOfScope():
			p.pause = OutOfScope
		case s.IsDeletedElsewhere():
			p.pause = DeletedElsewhere
		}
		if s.IsPaused() != (p.pause != Synced) {
			t.Errorf("%v: IsPaused() = %t", s, s.IsPaused())
		}
		return p
	}
	rules := map[Trigger]func(parts) (next parts, defined bool){
		OnRestricted: func(p parts) (parts, bool) {
			return parts{Restricted, p.detached}, p.pause == Synced || p.pause == Restricted
		},
		OnUnrestricted:   func(p parts) (parts, bool) { return parts{Synced, p.detached}, p.pause == Restricted },
		OnLeftScope:      func(p parts) (parts, bool) { return parts{OutOfScope, p.detached}, p.pause == Synced },
		OnEnteredScope:   func(p parts) (parts, bool) { return parts{Synced, p.detached}, p.pause == OutOfScope },
		OnLocalDelete:    func(p parts) (parts, bool) { return parts{Synced, true}, p == parts{Synced, false} },
		OnLocalUndelete:  func(p parts) (parts, bool) { return parts{Synced, false}, p == parts{Synced, true} },
		OnRemoteDelete:   func(p parts) (parts, bool) { return parts{DeletedElsewhere, p.detached}, true },
		OnRemoteUndelete: func(p parts) (parts, bool) { return parts{Synced, p.detached}, p.pause == DeletedElsewhere },
		OnDeleteSkipped:  func(p parts) (parts, bool) { return parts{p.pause, true}, true },
		OnInherited:      func(parts) (parts, bool) { return parts{}, true },
	}
	if len(rules) != len(transitions) {
		t.Fatalf("the table has %d triggers, the test %d", len(transitions), len(rules))
	}
	for trigger, rule := range rules {
		for from := range numStates {
			r := &Record{state: from}
			err := r.Apply(trigger)
			switch want, defined := rule(split(from)); {
			case defined && (err != nil || split(r.State()) != want):
				t.Errorf("%q in state %q: got %q (%v), want %+v", trigger, from, r.State(), err, want)
			case !defined && (err == nil || r.State() != from):
				t.Errorf("%q in state %q: got %q (%v), want an error and no change", trigger, from, r.State(), err)
			}
		}
	}
}
