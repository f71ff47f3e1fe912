package sim

import (
	"context"
	"errors"
	"time"

	"github.com/entente-sync/entente/bench/sim/scenario"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/service"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/hub/state/statetest"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

// maxDriftMillis is how far stamps may be ahead of the hub's clock.
const maxDriftMillis = 5000

// hub runs the real admission and state machine on an in-memory log instead of Raft.
type hub struct {
	w              *world
	log            [][]byte
	machine        *state.Machine
	admission      *service.Admission
	lastCheckpoint *state.Image // a copy of the state, or nil
	backup         int          // number of log entries in the backup; 0 if there is none
	epochs         uint64

	ops     map[crdt.OpID]crdt.Digest // every op ever proposed
	stamps  map[crdt.OpID]crdt.Stamp
	applied []crdt.Op // every op that was applied, in any epoch
}

func newHub(w *world) *hub {
	h := &hub{w: w, epochs: 1, ops: map[crdt.OpID]crdt.Digest{}, stamps: map[crdt.OpID]crdt.Stamp{}}
	h.boot(state.New())
	h.commit(&command.Bootstrap{Hub: command.HubID{1}, Epoch: 1}, statetest.Upload(w.config.Ledger))
	if w.plan.Rare.SecondPact {
		h.commit(statetest.Upload(w.config.SecondLedger))
		w.secondPact = newSecondPact(w)
	}
	return h
}

// boot starts the hub process on the state m.
func (h *hub) boot(m *state.Machine) {
	h.machine = m
	h.admission = service.NewAdmission(service.AdmissionConfig{
		Log: h, State: m, Now: func() time.Time { return time.UnixMilli(h.w.nowMillis) }, Self: "n1",
		AgentAddress: func(string) string { return "" }, SiteRate: service.Rate{Ops: 1 << 20, Bytes: 1 << 30},
		PactRate: service.Rate{Ops: 1 << 20, Bytes: 1 << 30}, OnPublishResult: func(wire.BatchResult) {},
		OnReseedResult: func(wire.BatchResult, bool) {},
	})
}

// Leader implements service.AdmissionLog.
func (h *hub) Leader() string { return "n1" }

// errLeadershipLost is returned for a proposal that may have been applied.
var errLeadershipLost = errors.New("leadership lost during the proposal")

// ProposeAsync implements service.AdmissionLog. It commits and applies the command at once. With network
// faults it may reject the command, or apply it and return an error.
func (h *hub) ProposeAsync(c command.Command) (func(context.Context) (state.CommandResult, error), error) {
	if h.w.faultOccurs(h.w.plan.NetworkFaults, 40) {
		return nil, replica.ErrBusy
	}
	res := h.commit(c).Commands[0]
	var err error
	if h.w.faultOccurs(h.w.plan.NetworkFaults, 40) {
		err = errLeadershipLost
	}
	return func(context.Context) (state.CommandResult, error) { return res, err }, nil
}

// commit appends one log entry with the commands and applies it from its encoding, as a replica
// does.
func (h *hub) commit(commands ...command.Command) state.Result {
	b := command.NewBuilder(h.w.nowMillis, maxDriftMillis, 0)
	for _, c := range commands {
		if p, ok := c.(*command.Publish); ok {
			h.checkOpIDs(p)
		}
		if !b.AddEncoded(command.EncodeCommand(c)) {
			h.w.fail("hub", nil, "a command does not fit an entry")
		}
	}
	h.log = append(h.log, b.Bytes())
	h.w.trace.Mix(uint64(len(h.log)), h.log[len(h.log)-1])
	h.w.checkNoSecrets(h.log[len(h.log)-1])
	before, _ := h.machine.Pact(scenario.PactName) // zero before the pact exists
	res := h.apply(h.machine, len(h.log))
	if after, _ := h.machine.Pact(scenario.PactName); after.Head != before.Head && after.Digest.Registers == before.Digest.Registers {
		h.w.fail("divergence", nil, "a replica that missed entry %d would have the same digest", len(h.log))
	}
	for i, c := range commands {
		if p, ok := c.(*command.Publish); ok {
			h.checkStamps(p, res.Commands[i].Ops)
		}
	}
	return res
}

// apply applies entry n, counted from 1.
func (h *hub) apply(m *state.Machine, n int) state.Result {
	e, err := command.Decode(h.log[n-1])
	if err != nil {
		h.w.fail("hub", nil, "entry %d: %v", n, err)
	}
	return m.Apply(uint64(n), e)
}

// checkOpIDs checks that no op ID is used for two different ops, and that new ops are not echoes.
func (h *hub) checkOpIDs(p *command.Publish) {
	for i := range p.Ops {
		op := &p.Ops[i]
		digest := op.Digest()
		h.w.trace.AddOp(digest)
		if known, ok := h.ops[op.ID()]; ok && known != digest {
			h.w.fail("unique op IDs", []string{shortID(op.Key.Record)}, "ID %s is reused by an op on %s", op.ID(), op.Key)
		}
		if _, known := h.ops[op.ID()]; !known {
			h.w.checkSealed(op)
			h.w.checkNoEcho(op)
		}
		h.ops[op.ID()] = digest
	}
}

// checkStamps checks that each applied op has a greater stamp than its base, and is within the
// drift limit.
func (h *hub) checkStamps(p *command.Publish, results []wire.OpResult) {
	for i := range p.Ops {
		op := &p.Ops[i]
		if h.w.trace.Keep {
			v, _ := h.w.open(*op) // null for a link
			h.w.tracef("hub %v %s %s/%s = %s: %s at %d on %s", results[i].Outcome, results[i].Reason,
				shortID(op.Key.Record), op.Key.Field, v, op.ID(), op.Stamp.Millis()-startMillis, op.Base.Pred)
		}
		if results[i].Outcome != wire.OutcomeApplied {
			continue
		}
		h.stamps[op.ID()], h.applied = op.Stamp, append(h.applied, *op)
		if ahead := op.Stamp.Millis() - h.w.nowMillis; ahead > maxDriftMillis {
			h.w.fail("bounded clocks", []string{shortID(op.Key.Record)}, "%s was applied with a stamp %d ms in the future", op.ID(), ahead)
		}
		if before, ok := h.stamps[op.Base.Pred]; ok && op.Stamp <= before {
			h.w.fail("causality", []string{shortID(op.Key.Record)}, "%s on %s does not have a greater stamp than its base %s",
				op.ID(), op.Key, op.Base.Pred)
		}
	}
}

// handshake returns the hub's response to an agent that connects.
func (h *hub) handshake(a *agent) (state.PactInfo, []wire.AuthorState) {
	info, err := h.machine.Pact(scenario.PactName)
	if err != nil {
		h.w.fail("hub", nil, "handshake: %v", err)
	}
	return info, h.machine.Authors(scenario.PactName, a.cfg.Site, a.cfg.Agent)
}

// publish admits a batch and returns the result.
func (h *hub) publish(site crdt.Site, b wire.Batch) wire.BatchResult {
	return h.admission.Admit(identity.Agent{Site: site, Name: agentName}, b).Wait(context.Background())
}

// reseed admits a reseed batch and returns the result.
func (h *hub) reseed(site crdt.Site, o wire.ReseedBatch) wire.BatchResult {
	return h.admission.AdmitReseed(identity.Agent{Site: site, Name: agentName}, o).Wait(context.Background())
}

// feed reads a feed batch and checks that its entries are ordered, unique and current.
func (h *hub) feed(cursor crdt.Position, maxEntries int) (state.FeedBatch, []*state.StoredRegister, error) {
	batch, err := h.machine.Feed(scenario.PactName, cursor, maxEntries, 1<<20)
	if err != nil {
		return batch, nil, err
	}
	entries := batch.Registers()
	last := cursor.Offset
	for _, e := range entries {
		cur, err := h.machine.Get(e.Register.Op.Key)
		if err != nil {
			return batch, nil, err
		}
		if e.Offset <= last || e.Offset > batch.Head || cur == nil || cur.Offset != e.Offset {
			h.w.fail("feed", []string{shortID(e.Register.Op.Key.Record)},
				"entry %d of %s after %d, head %d: out of order, duplicated or not current", e.Offset, e.Register.Op.Key, last, batch.Head)
		}
		last = e.Offset
	}
	if batch.Cursor.Offset < last || batch.Cursor.Offset > batch.Head {
		h.w.fail("feed", nil, "cursor %d is not between the last entry %d and the head %d", batch.Cursor.Offset, last, batch.Head)
	}
	return batch, entries, nil
}

// checkpoint saves a copy of the state, as the hub's store does.
func (h *hub) checkpoint() { h.lastCheckpoint = h.machine.Image() }

// restart rebuilds the state from the checkpoint and the log, and checks that it is unchanged.
func (h *hub) restart() {
	was := h.machine
	h.boot(h.replay(h.lastCheckpoint, len(h.log)))
	h.checkSameState(was, "a restart")
}

func (h *hub) replay(image *state.Image, entries int) *state.Machine {
	m := state.New()
	if image != nil {
		if err := m.Restore(image); err != nil {
			h.w.fail("atomic apply", nil, "checkpoint: %v", err)
		}
	}
	for n := 1; n <= entries; n++ { // Apply skips entries that the image includes
		h.apply(m, n)
	}
	return m
}

func (h *hub) checkSameState(was *state.Machine, after string) {
	index, digests := h.machine.Digests()
	wasIndex, wasDigests := was.Digests()
	same := index == wasIndex && len(digests) == len(wasDigests)
	for i := range digests {
		same = same && digests[i] == wasDigests[i]
	}
	if !same {
		h.w.fail("atomic apply", nil, "after %s, the state at index %d differs from the earlier one at index %d", after, index, wasIndex)
	}
}

// restore reverts the hub to its backup and starts a new epoch.
func (h *hub) restore() {
	h.log, h.lastCheckpoint = h.log[:h.backup], nil
	h.boot(h.replay(nil, h.backup))
	_, parent := h.machine.Hub()
	h.epochs++
	if res := h.commit(&command.Fork{Parent: parent, Child: crdt.Epoch(h.epochs)}); res.Commands[0].Reason != "" {
		h.w.fail("hub", nil, "fork refused: %s", res.Commands[0].Reason)
	}
}

// checkDigest compares the state's digest with a replay of the whole log, and with the sum over the
// registers in the feed.
func (h *hub) checkDigest() {
	was := h.machine
	h.machine = h.replay(nil, len(h.log))
	h.checkSameState(was, "a replay of the log")
	var sum crdt.Multiset
	seen := map[crdt.Key]bool{}
	cursor := crdt.Position{}
	for {
		batch, entries, err := h.feed(cursor, 16)
		if err != nil {
			h.w.fail("feed", nil, "from the start: %v", err)
		}
		for _, e := range entries {
			sum.Add(e.Register.Op.Digest())
			seen[e.Register.Op.Key] = true
		}
		if cursor = batch.Cursor; cursor.Offset == batch.Head {
			break
		}
	}
	info, err := h.machine.Pact(scenario.PactName)
	if want := info.Digest.Registers; err != nil || want.Bytes() != sum.Bytes() || uint64(len(seen)) != sum.Count() {
		h.w.fail("atomic apply", nil, "the digest is not the sum of the %d registers in the feed (%v)", len(seen), err)
	}
}
