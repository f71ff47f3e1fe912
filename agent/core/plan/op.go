package plan

import (
	"cmp"
	"fmt"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/hlc"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// Op is an edit of one register.
type Op struct {
	Key   crdt.Key
	Value value.Value
	Base  crdt.Base
	Above crdt.Stamp // the stamp must be greater than this
	When  EditTime
	Ahead time.Duration // how far the clock of When is ahead of the agent's
	Code  string        // for the journal; "" for a user's edit

	// SetStamp sets these.
	Stamp    crdt.Stamp
	InFuture time.Duration // how far When is ahead of the present, which caps the stamp

	ID crdt.OpID // the ID that the outbox will assign; set only in a Plan
}

// SetStamp gives op the stamp of its edit time, as far as its base and the present allow. p is the op's pact.
func (op *Op) SetStamp(a *Agent, p *pact.Pact) *model.Problem {
	// now and at are on the hub's clock. Subtracting op.Ahead converts the system's clock to the
	// agent's, and subtracting a.AheadMillis converts the agent's clock to the hub's.
	now := a.NowMillis - a.AheadMillis
	at := now
	if !op.When.At.IsZero() {
		at = op.When.At.Add(-op.Ahead).UnixMilli() - a.AheadMillis
	}
	if RankOf(p, op.Key, op.Value) == RankYields {
		// The lowest stamp that follows the base loses to a concurrent value that prevails in every join, so
		// the rule holds at all sites at once, although the hub cannot read the values.
		at = 0
	}
	stamp, err := hlc.Next(at, now, op.Above)
	if err != nil {
		return &model.Problem{Code: "stamp.exhausted", Message: "the edit is not sent, because the edited version has the highest possible stamp"}
	}
	op.Stamp, op.InFuture = stamp, time.Duration(at-now)*time.Millisecond
	return nil
}

// CheckSize returns a Problem if v is too large for an op.
func CheckSize(v value.Value) *model.Problem {
	if keyring.CheckSize(v) == nil {
		return nil
	}
	return &model.Problem{Code: "op.oversize", Message: fmt.Sprintf("the value has %d bytes, limit %d; shorten it", len(v.Canonical()), keyring.ValueBytesMax)}
}

// register returns op as a pending version of its register.
func (op *Op) register() *Register {
	return &Register{
		Register: crdt.Register{Op: crdt.Op{Key: op.Key, Stamp: op.Stamp, Author: op.ID.Author, Seq: op.ID.Seq, Base: op.Base}},
		Value:    op.Value,
	}
}

// emitFacts are the facts that emit needs.
const emitFacts = FactOutbox | FactSeal

// emit adds op to the plan, and returns its version. If op cannot be stamped or sealed, emit opens a hold and returns
// false. It also does the latter for an erased record.
func emit(p *planner, op *Op) (v shadow.Version, ok bool) {
	f := op.Key.Field
	state := p.field(f, emitFacts)
	if p.Erased && !f.SurvivesErasure() {
		return v, false
	}
	if problem := cmp.Or(op.SetStamp(&p.Agent, p.Pact), CheckSize(op.Value), state.Unsealable); problem != nil {
		p.openHold(model.Hold{Field: f, Code: problem.Code, Message: problem.Message, Outgoing: true})
		return v, false
	}
	op.ID = crdt.OpID{Author: p.Agent.Author, Seq: p.NextSeq}
	p.NextSeq, p.ops = p.NextSeq+1, append(p.ops, op)
	p.do(Emit{op})
	return shadow.Version{ID: op.ID, Stamp: op.Stamp, Origin: op.Base.Origin}, true
}
