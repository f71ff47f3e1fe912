package service

import (
	"cmp"
	"context"
	"errors"
	"time"

	"golang.org/x/time/rate"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

// Delays after which agents should retry.
const (
	retryLeader = 100 * time.Millisecond
	retryBusy   = 50 * time.Millisecond
	retryEpoch  = time.Second
	retryDisk   = 5 * time.Second
	// The leader learns of an upgraded member within a few heartbeats.
	retryUpgrade = time.Second
)

// AdmissionLog is the part of a replica that admission uses.
type AdmissionLog interface {
	// ProposeAsync queues c and returns immediately. Commands of one flow are applied in the order
	// in which they were queued. Errors are those of package replica.
	ProposeAsync(c command.Command) (replica.WaitFunc, error)
	// Leader returns the name of the leader, or "" if it is unknown.
	Leader() string
}

// AdmissionState is the part of the state machine that admission reads.
type AdmissionState interface {
	Hub() (command.HubID, crdt.Epoch)
	state.PactReader
}

// AdmissionConfig configures an Admission. All fields are required.
type AdmissionConfig struct {
	Log   AdmissionLog
	State AdmissionState
	Now   func() time.Time
	// Self is the name of this node. AgentAddress returns the address at which agents reach a node,
	// or "" if it is unknown.
	Self         string
	AgentAddress func(node string) string
	// OnStorageFull, if not nil, is called when a site reaches the storage limit with the given code.
	OnStorageFull func(pact crdt.Pact, site crdt.Site, code string)
	// SiteRate limits each site in a pact that sets no limit itself. PactRate limits each pact as a
	// whole.
	SiteRate, PactRate Rate
	// OnPublishResult is called with the result of each published batch. It must not block.
	OnPublishResult func(wire.BatchResult)
	// OnReseedResult is called with the results for the registers of each reseed batch. completed
	// reports whether the batch had an End, which finishes the reseed, and that End was applied. It
	// must not block.
	OnReseedResult func(response wire.BatchResult, completed bool)
}

// Admission admits the requests to one node. It is safe for concurrent use.
type Admission struct {
	cfg        AdmissionConfig
	quotas     *quotas
	rejections rejections
}

// NewAdmission returns an Admission. On a follower, it redirects agents to the leader.
func NewAdmission(cfg AdmissionConfig) *Admission {
	return &Admission{
		cfg: cfg, quotas: newQuotas(), rejections: rejections{byAgent: map[identity.Agent]*rate.Limiter{}},
	}
}

// Pending is a batch whose result may not be known yet.
type Pending struct {
	admission  *Admission
	batch      uint64
	flow       quotaKey // the pact and site of a published batch
	results    []wire.OpResult
	parts      []part
	retry      time.Duration
	leader     string
	registers  int // number of reseeded registers
	isReseed   bool
	refusals   []refusal   // of a reseed; results lacks them until Wait returns
	proposeEnd func() bool // proposes the deferred last command of a reseed, or nil
}

// part is a range of the batch's ops that was proposed as one command.
type part struct {
	from int
	wait replica.WaitFunc
}

// Admit proposes a batch or rejects it, and returns immediately. A stream's batches must be admitted
// in order by one goroutine. Admit does not retain b.
func (a *Admission) Admit(agent identity.Agent, b wire.Batch) *Pending {
	p := &Pending{admission: a, batch: b.ID, flow: quotaKey{b.Pact, agent.Site}, results: make([]wire.OpResult, len(b.Ops))}
	bytes := 0
	for i := range b.Ops {
		bytes += wire.OpBytes(&b.Ops[i])
	}
	defer p.countIfRejected(agent, bytes)
	if p.refuseForged(agent, b.Ops) {
		return p
	}
	if reason, retry := a.takeQuota(agent, b.Pact, b.Epoch, len(b.Ops), bytes); reason != "" {
		p.reject(0, reason, retry)
		return p
	}
	if reason := a.verifyTombstones(&b); reason != "" {
		p.reject(0, reason, retryEpoch)
		return p
	}
	whole := command.Publish{
		Site: agent.Site, Agent: agent.Name, Pact: b.Pact, Epoch: b.Epoch, After: b.After, Ops: b.Ops,
	}
	from := 0
	for _, c := range whole.Split(replica.MaxCommandBytes) {
		if !p.propose(c, from) {
			return p
		}
		from += len(c.Ops)
	}
	return p
}

// countIfRejected counts a batch against its sender if none of it was proposed.
func (p *Pending) countIfRejected(agent identity.Agent, bytes int) {
	if len(p.parts) == 0 {
		p.admission.rejections.add(time.Now(), agent, bytes)
	}
}

// propose proposes the command for the ops starting at index from, and reports whether it was
// queued.
func (p *Pending) propose(c command.Command, from int) bool {
	wait, err := p.admission.cfg.Log.ProposeAsync(c)
	if err != nil {
		p.rejectForError(from, err)
		return false
	}
	p.parts = append(p.parts, part{from, wait})
	return true
}

// refuseForged reports whether the batch contains ops whose author is not the caller, and sets the
// results for that case. Forged ops are refused without a log entry, so that no agent can fill the
// log under another's name. The other ops can be resent.
func (p *Pending) refuseForged(agent identity.Agent, ops []crdt.Op) bool {
	found := false
	for i := range ops {
		p.results[i] = wire.OpResult{Outcome: wire.OutcomeRetry, Reason: wire.ReasonAuthorForged}
		if author := ops[i].Author; author.Site != agent.Site || author.Agent != agent.Name {
			p.results[i].Outcome = wire.OutcomeRefused
			found = true
		}
	}
	return found
}

// takeQuota checks the epoch and membership, and takes quota for a batch. If that fails, it returns the reason and
// the delay before a retry.
func (a *Admission) takeQuota(agent identity.Agent, pact crdt.Pact, requested crdt.Epoch, ops, bytes int) (wire.Reason, time.Duration) {
	if _, epoch := a.cfg.State.Hub(); requested != epoch {
		return wire.ReasonEpochChanged, retryEpoch
	}
	info, refused := state.Authorize(a.cfg.State, pact, agent.Site, agent.Name)
	switch {
	case refused != nil:
		return refused.Reason, retryEpoch
	case info.Pact.Ended():
		return wire.ReasonPactEnded, retryEpoch
	}
	limits := &info.Pact.Limits
	site := Rate{Ops: cmp.Or(limits.OpsPerSecond, a.cfg.SiteRate.Ops), Bytes: cmp.Or(limits.BytesPerSecond, a.cfg.SiteRate.Bytes)}
	return a.quotas.take(a.cfg.Now(), quotaKey{pact, agent.Site}, site, a.cfg.PactRate, ops, bytes)
}

// reject sets the results starting at index from to OutcomeRetry.
func (p *Pending) reject(from int, reason wire.Reason, retry time.Duration) {
	for i := from; i < len(p.results); i++ {
		p.results[i] = wire.OpResult{Outcome: wire.OutcomeRetry, Reason: reason}
	}
	p.retry = max(p.retry, retry)
}

// rejectForError rejects the ops starting at index from with the reason that matches an error of
// the log.
func (p *Pending) rejectForError(from int, err error) {
	cfg := &p.admission.cfg
	reason, retry := classifyProposalError(err)
	if reason == wire.ReasonLeaderNone {
		leader := cfg.Log.Leader()
		if p.leader = cfg.AgentAddress(leader); leader != "" && leader != cfg.Self && p.leader != "" {
			p.reject(from, wire.ReasonLeaderMoved, 0)
			return
		}
		p.leader = ""
	}
	p.reject(from, reason, retry)
}

// classifyProposalError returns the reason that an agent gets for a failed proposal, and the time until it should retry.
func classifyProposalError(err error) (wire.Reason, time.Duration) {
	switch {
	case errors.Is(err, replica.ErrDisputed):
		return wire.ReasonHubReadonly, retryEpoch
	case errors.Is(err, replica.ErrBusy):
		return wire.ReasonHubBusy, retryBusy
	case errors.Is(err, replica.ErrUnsupportedCommand):
		return wire.ReasonMemberOutdated, retryUpgrade
	case errors.Is(err, disk.ErrLow):
		return wire.ReasonHubDiskLow, retryDisk
	case errors.Is(err, replica.ErrNotLeader):
		return wire.ReasonLeaderNone, retryLeader
	}
	return wire.ReasonLeaderLost, retryLeader // the outcome is unknown
}

// awaitPart stores the results of one part, up to index end, and reports whether its outcome is
// known. Later parts may be applied even if it is not.
func (p *Pending) awaitPart(ctx context.Context, part part, end int) bool {
	result, err := part.wait(ctx)
	if err != nil {
		p.rejectForError(part.from, err)
		return false
	}
	if report := p.admission.cfg.OnStorageFull; result.Filled != "" && report != nil {
		report(p.flow.pact, p.flow.site, result.Filled)
	}
	copy(p.results[part.from:end], result.Ops)
	return true
}

// Wait returns one result per op, once every proposed command has been applied or has failed. It
// must be called once.
//
// The End of a reseed asserts that the hub has all of its registers, and any queued command may
// still be dropped. Wait therefore proposes the command with the End only after all earlier parts
// were applied.
func (p *Pending) Wait(ctx context.Context) wire.BatchResult {
	complete := true
	for i, part := range p.parts {
		end := len(p.results)
		if i+1 < len(p.parts) {
			end = p.parts[i+1].from
		}
		complete = p.awaitPart(ctx, part, end) && complete
	}
	if p.proposeEnd != nil && complete && p.proposeEnd() {
		p.awaitPart(ctx, p.parts[len(p.parts)-1], len(p.results))
	}
	p.insertRefusals()
	response := wire.BatchResult{
		Batch: p.batch, Results: p.results, TimeMillis: p.admission.cfg.Now().UnixMilli(),
		RetryAfter: p.retry, Leader: p.leader,
	}
	if p.isReseed {
		p.reportReseed(response)
	} else {
		p.admission.cfg.OnPublishResult(response)
	}
	return response
}
