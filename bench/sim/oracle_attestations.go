package sim

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/bench/sim/scenario"
)

// attestationInterval is short, so that many attestations are emitted and compared while faults are active.
const attestationInterval = 2 * time.Second

// checkNoFalseAlarm fails on an alarm about an honest hub, even if it would clear later.
func (a *agent) checkNoFalseAlarm(n effect.Notice) {
	if n.Kind == effect.NoticeAlarm && !a.w.hostileHub {
		a.w.fail("no false alarm", []string{"~head/", "alarm"}, "%s raised %s (partner %q, field %q)", a.site(), n.Code, n.Partner, n.Field)
	}
}

func (a *agent) attestationStatus() (s reports.AttestationStatus) {
	a.view(func(tx store.Tx) (err error) {
		s, err = reports.AttestationStatusOf(tx, a.cfg, a.cfg.Pacts[scenario.PactName])
		return err
	})
	return s
}

// checkAttestationsMatch checks that the agent has no alarm, and has found its final state in an attestation of
// every other agent.
func (w *world) checkAttestationsMatch(a *agent) {
	s := a.attestationStatus()
	if len(s.Alarms) > 0 {
		w.fail("no false alarm", []string{"~head/", "alarm"}, "%s has the alarms %v", a.site(), s.Alarms)
	}
	for _, other := range w.agents {
		matches := func(p reports.Partner) bool { return p.Name == other.name() && p.Digest == s.Digest }
		if other != a && !slices.ContainsFunc(s.Partners, matches) {
			w.fail("attestations match", []string{"~head/"}, "%s has the digest %s, but no such attestation of %s: %v", a.site(), s.Digest, other.site(), s.Partners)
		}
	}
}

// name returns "site/agent".
func (a *agent) name() string { return string(a.site()) + "/" + string(a.cfg.Agent) }

func (h *hub) countAttestations() (n int) {
	for i := range h.applied {
		if h.applied[i].Key.IsAttestation() {
			n++
		}
	}
	return n
}
