package state_test

import (
	"slices"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// sim simulates agents against a Machine. They lag behind the feed, publish duplicates and gaps,
// and start new incarnations. The sim tracks which versions the author of each op had really seen.
type sim struct {
	*log
	t       *rapid.T
	epoch   crdt.Epoch
	agents  []*agent
	applied map[crdt.Digest]crdt.Op
	saw     map[crdt.Digest]map[crdt.Digest]bool // for every op, the ops that it has seen, transitively
	results map[crdt.OpID]wire.OpResult
}

type agent struct {
	author  crdt.Author
	next    crdt.Seq
	outbox  []crdt.Op // every op ever emitted, including refused ones
	acked   int       // length of the acknowledged prefix of outbox
	cursor  crdt.Position
	visible map[crdt.Key]visible

	localFeed  map[crdt.Key]localFeedEntry // the greatest version of each register read from a feed
	retired    int                         // length of the prefix of outbox whose effects were read from the feed
	reseed     *pendingReseed              // nil if no reseed is in progress
	caughtUpTo crdt.Offset                 // the latest head that was reached
	oldCursors []crdt.Position             // the heads reached in earlier epochs
	lineage    crdt.Lineage                // as last reported by the hub
}

// localFeedEntry is a register and the position at which it was read.
type localFeedEntry struct {
	crdt.Register
	readAt crdt.Position
}

// visible is the version that users see in one field.
type visible struct {
	base   crdt.Base
	stamp  crdt.Stamp
	digest crdt.Digest
	reg    crdt.Register
}

func newSim(t *rapid.T, l *log) *sim {
	s := &sim{
		log: l, t: t, epoch: epochOne, applied: map[crdt.Digest]crdt.Op{},
		saw: map[crdt.Digest]map[crdt.Digest]bool{}, results: map[crdt.OpID]wire.OpResult{},
	}
	for _, site := range []crdt.Site{"acme", "globex", "initech"} {
		s.agents = append(s.agents, &agent{
			author: author(site, 1), next: 1, visible: map[crdt.Key]visible{}, localFeed: map[crdt.Key]localFeedEntry{},
			cursor: crdt.Position{Epoch: epochOne},
		})
	}
	return s
}

// run performs random steps and calls check after each.
func (s *sim) run(steps int, check func()) {
	for range steps {
		a := s.agents[rapid.IntRange(0, len(s.agents)-1).Draw(s.t, "agent")]
		switch rapid.IntRange(0, 9).Draw(s.t, "step") {
		case 0, 1, 2, 3:
			s.edit(a)
		case 4, 5:
			s.read(a)
		case 6:
			a.author.Incarnation++
			a.next = 1
		default:
			s.send(a)
		}
		check()
	}
	for _, a := range s.agents {
		for a.acked < len(a.outbox) {
			s.publishRange(a, a.acked, len(a.outbox))
		}
	}
	check()
}

func (s *sim) edit(a *agent) {
	fields := []crdt.Field{"title", "notes", "title", "notes", crdt.FieldLifecycle, "status"}
	k := key(byte(rapid.IntRange(1, 2).Draw(s.t, "record")), rapid.SampledFrom(fields).Draw(s.t, "field"))
	op := edit(a.author, a.next, k, int64(rapid.IntRange(0, 20).Draw(s.t, "time")), rapid.StringN(0, 3, 8).Draw(s.t, "value"))
	before := a.visible[k]
	op.Base = before.base
	if op.Stamp <= before.stamp {
		op.Stamp, _ = before.stamp.Next()
	}
	if rapid.IntRange(0, 19).Draw(s.t, "future") == 0 {
		op.Stamp = crdt.StampOf(now+int64(maxDrift)+1, 0)
	}
	seen := map[crdt.Digest]bool{}
	if k.Field == crdt.FieldLifecycle {
		op.Value = s.lifecycleValue(a, k, seen)
	}
	if !before.reg.IsZero() {
		s.addSeen(seen, before.digest)
	}
	digest := op.Digest()
	s.saw[digest] = seen
	a.next++
	a.outbox = append(a.outbox, op)
	inherited := crdt.Base{Pred: op.ID(), Origin: op.Base.Origin}
	a.visible[k] = visible{base: inherited, stamp: op.Stamp, digest: digest, reg: crdt.NewRegister(op, crdt.Position{})}
}

// lifecycleValue returns either "live" or a delete that has seen the agent's visible versions.
func (s *sim) lifecycleValue(a *agent, k crdt.Key, seen map[crdt.Digest]bool) []byte {
	l := crdt.Lifecycle{Deleted: rapid.Bool().Draw(s.t, "deleted")}
	if !l.Deleted {
		return l.Envelope()
	}
	l.Seen = map[crdt.Field]crdt.Base{}
	for _, f := range []crdt.Field{"title", "notes", "status"} {
		if v, ok := a.visible[k.Sibling(f)]; ok {
			l.Seen[f] = v.base
			s.addSeen(seen, v.digest)
		}
	}
	return l.Envelope()
}

func (s *sim) addSeen(into map[crdt.Digest]bool, d crdt.Digest) {
	into[d] = true
	for older := range s.saw[d] {
		into[older] = true
	}
}

// read reads one feed batch. A field then shows the greater of the feed's version and the agent's
// own.
func (s *sim) read(a *agent) {
	batch, err := s.m.Feed(tickets, a.cursor, rapid.IntRange(1, 6).Draw(s.t, "page"), 1<<20)
	if err != nil {
		s.t.Fatal(err)
	}
	a.cursor, a.lineage = batch.Cursor, batch.Lineage
	for _, e := range batch.Registers() {
		reg := e.Register
		known := a.localFeed[reg.Op.Key]
		if known.IsZero() || reg.Compare(&known.Register) >= 0 {
			a.localFeed[reg.Op.Key] = localFeedEntry{reg, crdt.Position{Epoch: s.epoch, Offset: e.Offset}}
		}
		if reg.Op.Key.Field.IsConflict() {
			continue
		}
		mine := a.visible[reg.Op.Key]
		if mine.reg.IsZero() || reg.Compare(&mine.reg) >= 0 {
			a.visible[reg.Op.Key] = visible{
				base: crdt.Base{Pred: reg.Op.ID(), Origin: reg.Origin}, stamp: reg.Op.Stamp, digest: reg.Digest, reg: reg,
			}
		}
	}
	// The effect of an op is complete only at the head. Before that, a version that replaced it may
	// still lie ahead.
	if a.cursor.Offset == batch.Head {
		a.caughtUpTo = a.cursor.Offset
		for a.retired < a.acked && s.results[a.outbox[a.retired].ID()].Offset <= a.caughtUpTo {
			a.retired++
		}
	}
}

// send publishes part of the outbox: usually the next ops, sometimes earlier ones again, sometimes
// ops after a gap.
func (s *sim) send(a *agent) {
	if len(a.outbox) == 0 {
		return
	}
	from := a.acked
	if first := s.oldestResendable(a); first < len(a.outbox) && rapid.IntRange(0, 3).Draw(s.t, "anywhere") == 0 {
		from = rapid.IntRange(first, len(a.outbox)-1).Draw(s.t, "from")
	}
	if from == len(a.outbox) {
		return
	}
	s.publishRange(a, from, rapid.IntRange(from+1, len(a.outbox)).Draw(s.t, "to"))
}

// oldestResendable returns the index of the oldest op that may still be sent. A batch with ops that
// left the outbox in an earlier epoch would be rejected for its epoch.
func (s *sim) oldestResendable(a *agent) int {
	if s.epoch == epochOne {
		return 0
	}
	return a.retired
}

func (s *sim) publishRange(a *agent, from, to int) {
	var after crdt.OpID
	if from > 0 {
		after = a.outbox[from-1].ID()
	}
	results := s.publish(s.epoch, after, a.outbox[from:to]...)
	for i, r := range results {
		op := a.outbox[from+i]
		gap := from+i > a.acked
		switch {
		case gap && s.epoch != epochOne && r.Outcome != wire.OutcomeGap: // the backup contained it
			continue
		case gap != (r.Outcome == wire.OutcomeGap):
			s.t.Fatalf("op %s: outcome %s %q, %d of %d acknowledged", op.ID(), r.Outcome, r.Reason, a.acked, from+i)
		case gap:
			continue
		}
		s.checkResult(op, r)
		if from+i == a.acked {
			a.acked++
			s.acknowledge(a, op, r)
		}
	}
}

// checkResult checks that an op gets the same result every time it is sent.
func (s *sim) checkResult(op crdt.Op, r wire.OpResult) {
	if before, ok := s.results[op.ID()]; ok && (before.Outcome != r.Outcome || before.Reason != r.Reason) {
		s.t.Fatalf("op %s: result %v, then %v", op.ID(), before, r)
	}
	info, err := s.m.Pact(tickets)
	if applied := r.Outcome == wire.OutcomeApplied; err != nil || applied != (r.Offset > 0) || r.Offset > info.Head {
		s.t.Fatalf("op %s: offset %d with outcome %s, head %d", op.ID(), r.Offset, r.Outcome, info.Head)
	}
	s.results[op.ID()] = r
}

func (s *sim) acknowledge(a *agent, op crdt.Op, r wire.OpResult) {
	if r.Outcome == wire.OutcomeApplied {
		s.applied[op.Digest()] = op
		return
	}
	// The field reverts to the hub's version, unless it was edited again.
	if v := a.visible[op.Key]; v.reg.Op.ID() == op.ID() {
		delete(a.visible, op.Key)
		if cur := s.get(op.Key); cur != nil && cur.Offset <= a.cursor.Offset {
			reg := cur.Register
			a.visible[op.Key] = visible{
				base: crdt.Base{Pred: reg.Op.ID(), Origin: reg.Origin}, stamp: reg.Op.Stamp, digest: reg.Digest, reg: reg,
			}
		}
	}
}

// lostOps returns the applied ops that are neither current, nor seen by the author of a later
// version, nor in a conflict record. It also returns current edits in a deleted record that the
// delete has not seen and that have no conflict record.
func (s *sim) lostOps() []crdt.OpID {
	kept := map[crdt.Digest]bool{}
	recorded := map[crdt.Digest]bool{}
	for _, e := range feedAll(s.t, s.m, crdt.Position{}, 100) {
		if !e.Register.Op.Key.Field.IsConflict() {
			s.addSeen(kept, e.Register.Digest)
			continue
		}
		l, err := crdt.DecodeConflict(&e.Register.Op)
		if err != nil {
			s.t.Fatal(err)
		}
		s.addSeen(kept, l.Loser.Digest())
		recorded[l.Loser.Digest()] = true
	}
	var out []crdt.OpID
	for d, op := range s.applied {
		lifecycle := s.get(op.Key.Sibling(crdt.FieldLifecycle))
		cur := s.get(op.Key)
		unrecorded := !op.Key.Field.Reserved() && lifecycle != nil && cur.Register.Digest == d &&
			deleted(&lifecycle.Register) && !s.saw[lifecycle.Register.Digest][d] && !recorded[d]
		if !kept[d] || unrecorded {
			out = append(out, op.ID())
		}
	}
	slices.SortFunc(out, func(a, b crdt.OpID) int { return a.Author.Compare(b.Author) })
	return out
}

func deleted(r *crdt.Register) bool {
	l, err := crdt.DecodeLifecycle(r.Op.Value)
	return err == nil && l.Deleted
}
