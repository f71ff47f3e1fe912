//go:build servers && long

package breakage

import "time"

func processBreakages() []breakage {
	systems := simulatedPair("jira", "servicenow")
	return []breakage{{
		name: "agent's disk full", systems: systems, smallAgent: true,
		inflict: func(s *scene) func() { return s.fill(s.near.agent, 1<<20) },
		want:    symptom{code: "agent.disk_full", cause: "is full"},
	}, {
		name: "hub's disk full", systems: systems, ownHub: true, smallHub: true,
		inflict: func(s *scene) func() { return s.fill(s.hub, 1<<20) },
		want:    symptom{code: "hub.disk_low", cause: "disk"},
		atHub:   symptom{code: "hub.disk_low", cause: "almost full"},
		also:    []string{"partner.unapplied"},
	}, {
		name: "hub stopped", systems: systems, ownHub: true,
		inflict: func(s *scene) func() {
			must(s, s.hub.Stop(time.Minute))
			return func() { s.hub.Start() }
		},
		want: symptom{code: "agent.hub_unreachable", cause: "refused"},
	}, {
		name: "partner's agent killed", systems: systems, ownHub: true,
		inflict: func(s *scene) func() {
			must(s, s.far.agent.Kill())
			return func() {
				s.far.agent.Start()
				s.far.observer.console = nil // it has another port now
			}
		},
		want: symptom{code: "partner.offline", cause: "globex"}, also: []string{"partner.unapplied"},
		atHub: symptom{code: "site.offline", cause: "globex"},
	}, {
		name: "partner paused", systems: systems,
		inflict: func(s *scene) func() {
			s.far.agent.Entente("sync", "pause", "--all")
			return func() { s.far.agent.Entente("sync", "resume", "--all") }
		},
		want: symptom{code: "partner.not_syncing", cause: "paused"},
	}, {
		name: "partner's system down", systems: systems,
		inflict: func(s *scene) func() {
			far := s.far.system.(*simulated)
			must(s, far.server.Close())
			return far.listen
		},
		want: symptom{code: "partner.not_syncing", cause: "system"}, also: []string{"partner.unapplied"},
	}}
}
