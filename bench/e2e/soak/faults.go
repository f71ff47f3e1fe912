package soak

import (
	"time"

	"github.com/entente-sync/entente/bench/rig/tcpproxy"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// workTime is how long people work in an ordinary round.
const workTime = 25 * time.Second

// fault lasts while people work in one round.
type fault struct {
	name  string
	lasts time.Duration
	// begin and middle may be nil. run.heal ends every fault.
	begin, middle func()
}

// faults returns the faults, which take turns.
func (r *run) faults() []fault {
	vendors := func(faults ...simkit.Fault) func() {
		return func() {
			for _, s := range r.sites {
				for i := range faults {
					// People correct comments through the API, and the oracle must know that they succeeded.
					faults[i].ExceptUser = s.company.Sim.Definition.UserAuth.Username
				}
				s.company.Sim.SetFaults(faults...)
			}
		}
	}
	network := func(f func(*tcpproxy.Proxy)) func() {
		return func() {
			for _, n := range r.hub.nodes {
				f(n.proxy)
			}
		}
	}
	return []fault{
		{name: "lost requests and responses", lasts: workTime, begin: vendors(
			simkit.Fault{Type: simkit.FaultDropResponse, Rate: 0.1}, simkit.Fault{Type: simkit.FaultDropRequest, Rate: 0.1},
			simkit.Fault{Type: simkit.FaultLate, Kind: simkit.KindWrite, Rate: 0.1, Delay: 2 * time.Second},
		)},
		{name: "network cut that outlasts the agents' certificates", lasts: agentCertificateLifetime + 5*time.Second, begin: network((*tcpproxy.Proxy).Cut)},
		{name: "killed agent", lasts: workTime, middle: func() { r.restart(r.sites[len(r.sites)-1].member) }},
		{name: "vendor outage", lasts: workTime, middle: vendors(simkit.Fault{Type: simkit.FaultGateway})},
		{name: "killed leader", lasts: workTime, begin: func() { r.hub.lead(r.T, r.hub.victim()) }, middle: func() { r.restart(r.hub.victim().member) }},
		{name: "rate limits", lasts: workTime, begin: vendors(simkit.Fault{Type: simkit.FaultThrottle, Rate: 0.3})},
		{name: "half-open connections", lasts: workTime, begin: network(func(p *tcpproxy.Proxy) { p.HalfOpen() })},
	}
}

func (r *run) restart(m *member) {
	must(r.T, m.Kill())
	m.Start()
}

func (r *run) heal() {
	for _, s := range r.sites {
		s.company.Sim.SetFaults()
	}
	for _, n := range r.hub.nodes {
		n.proxy.Heal()
	}
}
