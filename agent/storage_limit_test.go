package agent

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// The hub passes on everything that globex sends.
func TestHostileHubPassesOnAFlood(t *testing.T) {
	t.Parallel()
	s := newSignedPact(t)
	s.config.MemberStoredBytes = 100_000
	a := start(t, s.config)
	globex := s.keys("globex")
	title := func(n byte) crdt.Key {
		return crdt.Key{Pact: "tickets", Type: "ticket", Record: crdt.RecordID{n}, Field: "title"}
	}
	// state returns which of ops are stored, as a string of 0 and 1, and the number of holds.
	state := func(ops []crdt.Op) (stored string, open int) {
		s.view(a, func(tx store.Tx) error {
			for i := range ops {
				r, err := localfeed.Register(tx, ops[i].Key)
				if err != nil {
					return err
				}
				stored += map[bool]string{false: "0", true: "1"}[r.Digest == ops[i].Digest()]
			}
			return waits.EachHold(tx, "", nil, func(model.Hold) error { open++; return nil })
		})
		return stored, open
	}
	var ops []crdt.Op
	for n := range byte(5) {
		ops = append(ops, s.op(globex, "globex", title(n+1), value.Text(strings.Repeat("x", 30_000))))
	}
	ops = append(ops,
		s.op(globex, "globex", title(6), value.Text("small, but after a dropped op")),
		s.op(globex, "globex", title(1), value.Text("smaller than before")),
		s.op(s.keys("initech"), "initech", title(7), value.Text(strings.Repeat("x", 30_000))))
	s.deliver(a, ops...)
	if stored, open := state(ops); stored != "01100011" || open != 1 {
		t.Errorf("stored ops %s and %d holds, want 01100011 and 1", stored, open)
	}
	a.wantMetrics(`entente_agent_member_dropping{pact="tickets",site="globex"} 1`, `entente_agent_member_dropping{pact="tickets",site="initech"} 0`)
	a.stop()
	if log := s.log.String(); !strings.Contains(log, model.CodeOpOverLimit) || !strings.Contains(log, "globex") {
		t.Errorf("the log does not name globex:\n%s", log)
	}

	s.config.MemberStoredBytes = 0
	a = start(t, s.config)
	eventually(t, "the dropped ops", func() bool { stored, open := state(ops); return stored == "01111111" && open == 0 })
	a.wantMetrics(`entente_agent_member_dropping{pact="tickets",site="globex"} 0`)
}
