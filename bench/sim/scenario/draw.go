package scenario

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// Rand returns one of a seed's independent random streams. Each feature draws from its own, so that
// adding a feature does not change the rest of a run. Stream numbers are arbitrary, but those below
// 1<<32 belong to the actions of a run.
func Rand(seed, stream uint64) *rand.Rand {
	return rand.New(rand.NewPCG(seed, 0x656e74656e7465^stream<<8)) // "entente" in ASCII
}

// Draw returns the plan of a seed. rng must be Rand(seed, 0), which the run continues to use.
// The order matters, because later draws depend on earlier ones.
func Draw(seed uint64, rng *rand.Rand) Plan {
	p := drawBase(rng)
	p.Policies = drawPolicies(seed, &p)
	p.drawRareFaults(Rand(seed, 1<<34))
	p.drawLosses(Rand(seed, 1<<36))
	p.drawTornWrites(seed)
	p.FollowUp = drawFollowUp(seed, &p)
	p.drawAssignees(seed)
	p.CommentEdits = drawCommentEdits(seed, &p)
	p.drawUnlink(seed)
	p.drawRecovery(seed)
	p.drawLateWrites(seed)
	p.drawTriggers(seed)
	p.KeyDelay = []int{0, 3, 15, 100}[Rand(seed, 1<<33+19).IntN(4)]
	p.drawUniqueRevisions(Rand(seed, 1<<33+41))
	return p
}

// drawUniqueRevisions lets agents update some systems without reading them first. A simulated system
// reuses revisions only after a restore.
func (p *Plan) drawUniqueRevisions(rng *rand.Rand) {
	for i := range p.Systems {
		if s := &p.Systems[i]; rng.IntN(4) > 0 && s.Caps.Conditional && p.FollowUp != SystemRestore {
			s.Caps.UniqueRevisions = true
			s.traits = append(s.traits, "unique revisions")
		}
	}
}

func drawBase(rng *rand.Rand) Plan {
	oneIn := func(n int) bool { return rng.IntN(n) == 0 }
	p := Plan{
		Crashes: !oneIn(4), NetworkFaults: !oneIn(4), HubRestarts: oneIn(2), HubRestore: oneIn(8), FastClock: oneIn(12),
		Actions: 250 + rng.IntN(200),
	}
	n := 2
	if oneIn(3) {
		n, p.SharedAgent = 3, oneIn(2)
	}
	if oneIn(16) {
		p.ClockLeap = []time.Duration{10 * time.Minute, 10 * 365 * 24 * time.Hour}[rng.IntN(2)]
	}
	order := rng.Perm(3)
	for i := range n {
		p.Systems = append(p.Systems, drawSystem(rng, Profiles()[order[i]], order[i]))
	}
	return p
}

// drawPolicies draws the policies of p.
func drawPolicies(seed uint64, p *Plan) (t policies) {
	t.References = Rand(seed, 1<<35).IntN(6) == 0
	rng := Rand(seed, 1<<33)
	if rng.IntN(3) > 0 {
		return t
	}
	t.Conflict = []pact.Policy{"", pact.Prefer("acme"), pact.Prefer("globex"), pact.PolicyAsk, pact.PolicyMerge}[rng.IntN(5)]
	if t.Conflict == pact.PolicyMerge && slices.ContainsFunc(p.Systems, func(s System) bool { return len(s.Normalizer) > 0 }) {
		t.Conflict = pact.PolicyAsk // a system that truncates texts may cut off the merged part
	}
	t.ScopeChanges = rng.IntN(2) == 0
	for range p.Systems {
		t.OnDelete = append(t.OnDelete, []model.DeletePolicy{
			{}, {Ignore: true}, {Delete: true}, {Comment: "deleted elsewhere"}, {Comment: "closed elsewhere", Set: map[string]value.Value{}},
		}[rng.IntN(5)])
	}
	return t
}

// drawRareFaults draws rare faults and temporary schema changes, unless the plan has delete
// policies.
func (p *Plan) drawRareFaults(rng *rand.Rand) {
	if len(p.Policies.OnDelete) > 0 {
		return
	}
	oneIn := func(n int) bool { return rng.IntN(n) == 0 }
	p.Rare = rareFaults{OneWayCut: oneIn(6), StaleStore: oneIn(6) && p.canResolveAllWrites(), MassDelete: oneIn(10), SecondPact: oneIn(6) && !p.HubRestore}
	for i := range p.Systems {
		s := &p.Systems[i]
		profile := Profiles()[s.Profile]
		if oneIn(10) {
			s.Faults = append(s.Faults, memory.Fault{
				Kind: memory.Refuse, Calls: []memory.Call{memory.CallUpdate}, Field: profile.Status, Value: profile.Statuses[1+rng.IntN(2)],
			})
			s.RejectsField, s.traits = true, append(s.traits, "rejects a status")
		}
		if oneIn(10) {
			s.RenamedField, s.RejectsField, s.traits = profile.Due, true, append(s.traits, profile.Due+" is renamed")
		}
	}
}

// drawLosses draws unreliable webhooks and a lost store. For a lost store it gives the first system
// the capabilities that canResolveAllWrites requires.
func (p *Plan) drawLosses(rng *rand.Rand) {
	p.Rare.Webhooks = rng.IntN(8) == 0
	if rng.IntN(8) > 0 || len(p.Policies.OnDelete) > 0 || p.Rare.StaleStore {
		return
	}
	s, was := &p.Systems[0], p.Systems[0]
	s.Caps, s.EntryCorrelation, s.Quirks, s.Normalizer = memory.All(), true, nil, nil
	s.Caps.MaxStaleness, s.Caps.Deltas, s.Caps.IdempotentDeltas = maxStaleness, was.Caps.Deltas, was.Caps.IdempotentDeltas
	s.traits = append(s.traits, "overridden: all capabilities, no quirks")
	if p.Rare.LostStore = p.canResolveAllWrites(); !p.Rare.LostStore {
		*s = was
	}
}

// canResolveAllWrites reports whether the first agent can determine the outcome of every write.
// Only such an agent can fully recover from a stale store.
func (p *Plan) canResolveAllWrites() bool {
	s := &p.Systems[0]
	return !p.SharedAgent && !p.HubRestore && !p.FastClock && p.ClockLeap == 0 && len(s.Normalizer) == 0 && len(s.Quirks) == 0 &&
		s.Caps.History && s.Caps.HistoryFields == nil && s.Caps.Correlation && s.Caps.Conditional && s.Caps.WriteRevision && s.EntryCorrelation
}

// drawTornWrites gives about one run in 200 stores on disk, which are 30 times slower than those in
// memory.
func (p *Plan) drawTornWrites(seed uint64) {
	p.TornWrites = seed%128 == 0 && p.Crashes && !p.Rare.StaleStore && !p.Rare.LostStore
}

// drawFollowUp draws a follow-up for plans in which no field stays held permanently.
func drawFollowUp(seed uint64, p *Plan) FollowUp {
	all := []FollowUp{SystemRestore, RecordMove, RecordMerge}
	i := Rand(seed, 1<<37).IntN(15)
	if i >= len(all) || !p.allowsFollowUp() {
		return ""
	}
	return all[i]
}

func (p *Plan) allowsFollowUp() bool {
	return p.ClockLeap == 0 && !p.Policies.References && len(p.Policies.OnDelete) == 0 && !p.Rare.MassDelete &&
		!slices.ContainsFunc(p.Systems, func(s System) bool { return s.RejectsField })
}

// drawAssignees decides whether users assign records. Only plans with the basic pact qualify.
func (p *Plan) drawAssignees(seed uint64) {
	p.Assignees = Rand(seed, 1<<46).IntN(12) == 0 && !p.Policies.References && p.Policies.Conflict == "" && p.FollowUp == ""
	for i := 0; p.Assignees && i < len(p.Systems); i++ {
		s := &p.Systems[i]
		s.Quirks = append(s.Quirks, memory.Fault{Kind: memory.Refuse, Field: AssigneeField, Value: Accounts()[s.Profile]})
	}
}

// drawCommentEdits decides whether users edit and delete their comments: in one run of ten, and in
// half of the runs with a follow-up.
func drawCommentEdits(seed uint64, p *Plan) bool {
	n := Rand(seed, 1<<45).IntN(10)
	return n == 0 || p.FollowUp != "" && n < 5
}

// drawUnlink gives some plans without another follow-up an unlink.
func (p *Plan) drawUnlink(seed uint64) {
	n := Rand(seed, 1<<47).IntN(7)
	if p.FollowUp == "" && !p.Assignees && p.allowsFollowUp() && (n == 0 || n < 4 && p.DamagesStore()) {
		p.FollowUp = Unlink
	}
}

// drawRecovery gives half of the plans without another follow-up a store recovery. Unlike
// StaleStore and LostStore, it requires no capabilities of the system.
func (p *Plan) drawRecovery(seed uint64) {
	if p.FollowUp == "" && !p.TornWrites && p.allowsFollowUp() && Rand(seed, 1<<52).IntN(2) == 0 {
		p.FollowUp = StoreRecovery
	}
}

// drawLateWrites makes the writes of one run in four time out and take effect later: some during
// the agent's wait and some after its retry. The oracle then detects remaining duplicates and
// overwritten edits.
//
// It leaves out the cases in which the agent can only open a hold, which the tests of agent/core
// cover: a lost or restored store, creates without a correlation key, and unconditional updates
// without a history.
func (p *Plan) drawLateWrites(seed uint64) {
	if Rand(seed, 1<<50).IntN(4) != 0 || p.Rare.LostStore || p.Rare.StaleStore || p.FollowUp == StoreRecovery {
		return
	}
	p.LateWrites = true
	for i := range p.Systems {
		s := &p.Systems[i]
		calls := []memory.Call{memory.CallAddEntry}
		if s.Caps.Correlation && p.FollowUp != RecordMove { // with a natural key, a simultaneous duplicate is held as key.duplicate
			calls = append(calls, memory.CallCreate)
		}
		if s.Caps.History && s.Caps.HistoryFields == nil {
			calls = append(calls, memory.CallUpdate)
		}
		for _, delay := range []time.Duration{lateWriteWait - 4*time.Second, 3 * lateWriteWait} {
			s.Faults = append(s.Faults, memory.Fault{Kind: memory.Late, Share: 0.15, Calls: calls, Duration: delay})
		}
	}
}

// drawTriggers gives some systems a rule that sets the status when the agent adds a comment.
func (p *Plan) drawTriggers(seed uint64) {
	rng := Rand(seed, 1<<55)
	for i := range p.Systems {
		s := &p.Systems[i]
		if rng.IntN(6) > 0 || !s.Caps.History {
			continue
		}
		profile := Profiles()[s.Profile]
		s.traits = append(s.traits, "comments set the status")
		s.Quirks = append(s.Quirks, memory.Fault{
			Kind: memory.Trigger, Calls: []memory.Call{memory.CallAddEntry}, Target: profile.Status, Value: profile.Statuses[1],
			Duration: time.Duration(rng.IntN(2)) * 700 * time.Millisecond,
		})
		if s.RevertsRules = rng.IntN(3) == 0; s.RevertsRules {
			s.traits = append(s.traits, "reverts rules")
		}
	}
}
