package state_test

import (
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/wire"
)

// pendingReseed is the part of a reseed that an agent has yet to send.
type pendingReseed struct {
	registers []wire.ReseedRegister
	older     crdt.Lineage // ancestry of the epochs that it had read; nil once sent
}

// The hub is restored from a random backup or rebuilt from nothing, up to twice, while agents edit,
// lag, publish and reseed in any order. No applied op is lost, and in the end every agent has the
// hub's registers.
func TestRebuiltHubLosesNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, newLog(t))
		s.run(rapid.IntRange(1, 30).Draw(t, "before"), func() {})
		for range rapid.IntRange(1, 2).Draw(t, "losses") {
			s.restoreHub()
			for range rapid.IntRange(0, 40).Draw(t, "steps") {
				s.stepAfterRestore(s.agents[rapid.IntRange(0, len(s.agents)-1).Draw(t, "agent")])
			}
		}
		s.quiesce()
		if lost := s.lostOps(); len(lost) > 0 {
			t.Fatalf("lost: %v", lost)
		}
		s.checkConverged()
	})
}

// Reseeding by idle agents restores the same registers and origins without new conflict records,
// however the batches are ordered, split or repeated.
func TestReseedRestoresSameState(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, newLog(t))
		s.run(rapid.IntRange(1, 40).Draw(t, "steps"), func() {})
		if rapid.Bool().Draw(t, "restored before") {
			s.restoreHub()
			s.quiesce()
		}
		s.checkConverged()
		before, info := s.registers(), s.info()
		for _, a := range s.agents[1:] { // only one agent needs to be caught up
			for _, k := range sorted(a.localFeed) {
				if r := a.localFeed[k]; rapid.IntRange(0, 3).Draw(t, "lacks") == 0 && !r.Op.Key.Field.IsConflict() {
					delete(a.localFeed, k)
					a.caughtUpTo = 0 // it no longer has everything up to a head
				}
			}
			a.oldCursors = nil
		}
		s.restoreHub()
		for s.reseeding() {
			s.rejoin(s.agents[rapid.IntRange(0, len(s.agents)-1).Draw(t, "agent")])
		}
		after := s.registers()
		if len(after) != len(before) {
			t.Fatalf("%d registers, before %d", len(after), len(before))
		}
		for k, r := range before {
			got := after[k] // the origin of a conflict record is never used
			if got.Digest != r.Digest || got.Origin != r.Origin && !k.Field.IsConflict() {
				t.Fatalf("%s: %s with origin %s, before %s with origin %s", k, got.Op.ID(), got.Origin, r.Op.ID(), r.Origin)
			}
		}
		if now := s.info(); now.Digest.Registers != info.Digest.Registers || now.Pact.Version != info.Pact.Version {
			t.Fatalf("digest %s, before %s", &now.Digest.Registers, &info.Digest.Registers)
		}
		if err := state.New().Restore(s.m.Image()); err != nil {
			t.Fatal(err)
		}
		if other := replay(t, s.entries); !slices.EqualFunc(registersOf(t, other), registersOf(t, s.m), func(a, b *state.StoredRegister) bool {
			return a.Register.Digest == b.Register.Digest && a.Offset == b.Offset && a.Register.Origin == b.Register.Origin
		}) {
			t.Fatal("a second machine differs after the same log")
		}
	})
}

// Reseeding versions from several epochs, in any order and repeatedly, leaves the greatest version
// of each register (see crdt.Join).
func TestReseedYieldsJoin(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := newLog(t)
		var all []wire.ReseedRegister
		want := map[crdt.Key]crdt.Register{}
		for i := range rapid.IntRange(1, 12).Draw(t, "registers") {
			a := author(rapid.SampledFrom([]crdt.Site{"acme", "globex"}).Draw(t, "site"), 1)
			k := key(byte(rapid.IntRange(1, 2).Draw(t, "record")), rapid.SampledFrom([]crdt.Field{"title", "notes"}).Draw(t, "field"))
			op := edit(a, crdt.Seq(i+1), k, int64(rapid.IntRange(0, 5).Draw(t, "time")), rapid.StringN(0, 2, 4).Draw(t, "value"))
			origin := crdt.Position{Epoch: crdt.Epoch(rapid.IntRange(1, 3).Draw(t, "epoch")), Offset: crdt.Offset(i + 1)}
			r := crdt.NewRegister(op, origin)
			known := want[k]
			want[k] = *crdt.Join(&known, &r)
			all = append(all, wire.ReseedRegister{Op: op, Origin: origin})
		}
		for _, i := range rapid.Permutation(append(indexes(len(all)), indexes(len(all))...)).Draw(t, "order") {
			for _, r := range l.reseed("initech", nil, nil, all[i]).Ops {
				if r.Outcome != wire.OutcomeApplied {
					t.Fatalf("%s %s", r.Outcome, r.Reason)
				}
			}
			l.reload(t)
		}
		for k, r := range want {
			if got := l.get(k); got == nil || got.Register.Digest != r.Digest {
				t.Fatalf("%s is not the join", k)
			}
		}
	})
}

func sorted(m map[crdt.Key]localFeedEntry) []crdt.Key {
	return slices.SortedFunc(maps.Keys(m), crdt.Key.Compare)
}

func indexes(n int) (out []int) {
	for i := range n {
		out = append(out, i)
	}
	return out
}

// reseed applies one reseed batch from the agent of a site. older is nil except in the first batch,
// and end except in the last.
func (l *log) reseed(site crdt.Site, older crdt.Lineage, end *wire.ReseedEnd, registers ...wire.ReseedRegister) state.CommandResult {
	_, epoch := l.m.Hub()
	return l.apply(&command.Reseed{
		Site: site, Agent: "main", Pact: tickets, Epoch: epoch, Registers: registers, Lineage: older, End: end,
	}).Commands[0]
}

func (s *sim) info() state.PactInfo {
	info, err := s.m.Pact(tickets)
	if err != nil {
		s.t.Fatal(err)
	}
	return info
}

func (s *sim) registers() map[crdt.Key]crdt.Register {
	out := map[crdt.Key]crdt.Register{}
	for _, e := range feedAll(s.t, s.m, crdt.Position{}, 100) {
		out[e.Register.Op.Key] = e.Register
	}
	return out
}

// restoreHub replaces the hub by one in a new epoch that has a prefix of the log, possibly empty.
func (s *sim) restoreHub() {
	kept := s.entries[:rapid.IntRange(0, len(s.entries)).Draw(s.t, "backup")]
	l := &log{m: state.New()}
	for _, e := range kept {
		l.apply(e.Commands...)
	}
	s.epoch++
	var res state.Result
	if _, parent := l.m.Hub(); parent == 0 {
		res = l.apply(&command.Bootstrap{Hub: hubID, Epoch: s.epoch}, foundTestPact())
	} else {
		res = l.apply(&command.Fork{Parent: parent, Child: s.epoch})
	}
	for _, c := range res.Commands {
		if c.Reason != "" {
			s.t.Fatalf("begin epoch %s: %s", s.epoch, c.Reason)
		}
	}
	*s.log = *l
	s.results = map[crdt.OpID]wire.OpResult{}
}

// rejoin performs the next step of an agent's handshake and reseed. It returns false if both are
// complete.
func (s *sim) rejoin(a *agent) bool {
	switch {
	case a.cursor.Epoch != s.epoch:
		s.handshake(a)
	case a.reseed != nil:
		s.sendReseed(a)
	default:
		return false
	}
	return true
}

// stepAfterRestore performs one random action of an agent that may not have noticed the new epoch.
func (s *sim) stepAfterRestore(a *agent) {
	if rapid.IntRange(0, 3).Draw(s.t, "checkpoint") == 0 {
		s.reload(s.t)
	}
	if !s.rejoin(a) {
		switch rapid.IntRange(0, 4).Draw(s.t, "step") {
		case 0, 1:
			if a.cursor.Offset == s.info().Head { // an agent catches up before it captures edits
				s.edit(a)
			}
		case 2:
			s.read(a)
		default:
			s.send(a)
		}
	}
}

func (s *sim) handshake(a *agent) {
	info := s.info()
	if a.caughtUpTo > 0 {
		a.oldCursors = append(a.oldCursors, crdt.Position{Epoch: a.cursor.Epoch, Offset: a.caughtUpTo})
	}
	a.caughtUpTo = 0
	a.reseed = &pendingReseed{older: a.lineage}
	a.lineage = info.Lineage
	all := rapid.IntRange(0, 3).Draw(s.t, "reseeds all") == 0
	for _, k := range sorted(a.localFeed) {
		r := a.localFeed[k]
		now := crdt.Position{Epoch: s.epoch, Offset: info.Head}
		if all || !info.Lineage.Covers(now, r.Origin) && !info.Lineage.Covers(now, r.readAt) {
			a.reseed.registers = append(a.reseed.registers, wire.ReseedRegister{Op: r.Op, Origin: r.Origin, ReadAt: r.readAt})
		}
	}
	a.cursor = crdt.Position{Epoch: s.epoch}
	a.acked = a.retired
	a.author.Incarnation++
	a.next = 1
}

// sendReseed sends one reseed batch. Sometimes the response is lost.
func (s *sim) sendReseed(a *agent) {
	rest := a.reseed.registers
	n := rapid.IntRange(0, len(rest)).Draw(s.t, "part")
	var end *wire.ReseedEnd
	if n == len(rest) {
		end = &wire.ReseedEnd{Cursors: a.oldCursors}
		if a.retired > 0 {
			end.After = a.outbox[a.retired-1].ID()
		}
	}
	res := s.reseed(a.author.Site, a.reseed.older, end, rest[:n]...)
	for i, r := range res.Ops {
		if r.Outcome != wire.OutcomeApplied {
			s.t.Fatalf("reseeded register %d of %d: %s %s", i, n, r.Outcome, r.Reason)
		}
	}
	if rapid.IntRange(0, 4).Draw(s.t, "response is lost") == 0 {
		return
	}
	a.reseed.older = nil
	if a.reseed.registers = rest[n:]; end != nil {
		a.reseed = nil
	}
}

// reseeding reports whether any agent has not completed its reseed.
func (s *sim) reseeding() bool {
	return slices.ContainsFunc(s.agents, func(a *agent) bool { return a.cursor.Epoch != s.epoch || a.reseed != nil })
}

// quiesce lets all agents finish reseeding, publishing and reading.
func (s *sim) quiesce() {
	for s.reseeding() {
		s.rejoin(s.agents[rapid.IntRange(0, len(s.agents)-1).Draw(s.t, "agent")])
	}
	for _, a := range s.agents {
		for a.acked < len(a.outbox) {
			s.publishRange(a, a.acked, len(a.outbox))
		}
	}
	for _, a := range s.agents {
		s.readAll(a)
	}
}

func (s *sim) readAll(a *agent) {
	for a.cursor.Offset < s.info().Head {
		s.read(a)
	}
}

// checkConverged checks that every agent has the hub's registers after reading to the head.
func (s *sim) checkConverged() {
	registers := s.registers()
	for _, a := range s.agents {
		s.readAll(a)
		if len(a.localFeed) != len(registers) {
			s.t.Fatalf("%s has %d registers, the hub %d", a.author.Site, len(a.localFeed), len(registers))
		}
		for k, r := range a.localFeed {
			if want := registers[k]; want.Digest != r.Digest {
				s.t.Fatalf("%s has %s of %s, the hub %s", a.author.Site, r.Op.ID(), k, want.Op.ID())
			}
		}
	}
}
