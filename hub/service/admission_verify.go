package service

import (
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// refusal is the result of a register that was left out of the commands of a reseed.
type refusal struct {
	index  int // in the batch
	reason wire.Reason
}

// removeForged removes the registers from c that their authors have not signed, so that they never
// reach the log. The hub then lacks a part of what the caller claims to have read, so the caller's
// cursors are removed too.
func (p *Pending) removeForged(l *ledger.Ledger, c *command.Reseed) {
	kept := c.Registers[:0]
	for i := range c.Registers {
		if reason := p.admission.verify(l, &c.Registers[i].Op); reason != "" {
			p.refusals = append(p.refusals, refusal{i, reason})
		} else {
			kept = append(kept, c.Registers[i])
		}
	}
	c.Registers, p.results = kept, p.results[len(p.refusals):]
	if c.End != nil && len(p.refusals) > 0 {
		c.End.Cursors = nil
	}
}

// verify returns the reason to refuse a reseeded op, or "" if it is signed with the key that its
// version of the pact lists for its author.
func (a *Admission) verify(l *ledger.Ledger, op *crdt.Op) wire.Reason {
	op, err := crdt.Authored(op)
	if err != nil {
		return wire.ReasonOpMalformed
	}
	if op.PactVersion > l.Active().Pact.Version {
		return wire.ReasonPactVersion
	}
	key, listed := l.AuthorKey(op.Author, op.PactVersion)
	if !listed || crdt.Verify(key.Signing[:], l.Versions[0].Hash, op) != nil {
		return wire.ReasonAuthorForged
	}
	return ""
}

// insertRefusals adds the results of the registers that removeForged removed.
func (p *Pending) insertRefusals() {
	for _, r := range p.refusals {
		p.results = slices.Insert(p.results, r.index, wire.OpResult{Outcome: wire.OutcomeRefused, Reason: r.reason})
	}
}

// verifyTombstones returns the reason to reject a batch in which a tombstone lacks its author's signature.
// The hub would erase the record for good, while the agents would drop the op and report no erasure.
func (a *Admission) verifyTombstones(b *wire.Batch) wire.Reason {
	for i := range b.Ops {
		op := &b.Ops[i]
		if !op.Key.Field.IsTombstone() {
			continue
		}
		info, err := a.cfg.State.Pact(b.Pact)
		if err != nil {
			return wire.ReasonPactUnknown
		}
		if reason := a.verify(info.Ledger, op); reason != "" {
			return reason
		}
	}
	return ""
}
