package sim

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/bench/sim/scenario"
)

// headInterval is short, so that many heads are emitted and compared while faults are active.
const headInterval = 2 * time.Second

// checkNoFalseAlarm fails on an alarm about an honest hub, even if it would clear later.
func (a *agent) checkNoFalseAlarm(n effect.Notice) {
	if n.Kind == effect.NoticeAlarm && !a.w.hostileHub {
		a.w.fail("no false alarm", []string{"~head/", "alarm"}, "%s raised %s (partner %q, field %q)", a.site(), n.Code, n.Partner, n.Field)
	}
}

func (a *agent) headStatus() (s reports.HeadStatus) {
	a.view(func(tx store.Tx) (err error) {
		s, err = reports.HeadStatusOf(tx, a.cfg, a.cfg.Pacts[scenario.PactName])
		return err
	})
	return s
}

// checkHeadsMatch checks that the agent has no alarm, and has found its final state in a head of
// every other agent.
func (w *world) checkHeadsMatch(a *agent) {
	s := a.headStatus()
	if len(s.Alarms) > 0 {
		w.fail("no false alarm", []string{"~head/", "alarm"}, "%s has the alarms %v", a.site(), s.Alarms)
	}
	for _, other := range w.agents {
		matches := func(p reports.Partner) bool { return p.Name == other.name() && p.Digest == s.Digest }
		if other != a && !slices.ContainsFunc(s.Partners, matches) {
			w.fail("heads match", []string{"~head/"}, "%s has the digest %s, but no such head of %s: %v", a.site(), s.Digest, other.site(), s.Partners)
		}
	}
}

// name returns "site/agent".
func (a *agent) name() string { return string(a.site()) + "/" + string(a.cfg.Agent) }

func (h *hub) countHeads() (n int) {
	for i := range h.applied {
		if h.applied[i].Key.IsHead() {
			n++
		}
	}
	return n
}
