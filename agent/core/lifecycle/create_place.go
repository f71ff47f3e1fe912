package lifecycle

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
)

// CodeDeclined is the code, in the journal and in a comparison, of a record that the binding does not accept.
const CodeDeclined = "record.declined"

// deferOrDecline reports whether a shared record must not be created in the system, for now or as long as its values stay
// the same. Every change of them enqueues it again. life is its lifecycle register.
func deferOrDecline(p *CreateInput, life *crdt.Register) bool {
	if p.Sys.Intake == nil {
		return false
	}
	id := p.ID
	// A feed that lags has a field that was edited since after the lifecycle register, so that it would look empty.
	if len(p.Sys.Intake.Fields())+len(p.Sys.Peers) > 0 && !p.DryRun && !p.IsCaughtUp() {
		p.WaitBriefly("the feed may have newer values for the conditions")
		return true
	}
	placement := p.Shared.Placement
	if placement.Problem != nil {
		p.OpenHold(model.Hold{
			Record: id, Code: model.CodeAcceptFailed, Version: life.Op.ID(), Message: "the record is not created: " + placement.Problem.Message,
		})
		return true
	}
	p.CloseHoldWithCode(id, model.CodeAcceptFailed)
	if placement.Contested {
		p.WaitLonger("another project is creating the record")
		return true
	}
	if !placement.IsLeftOut() {
		return false
	}
	if placement.Interest == model.Declined && !p.DryRun {
		p.Journal(id, journal.Line{
			Kind: journal.LeftScope, Code: CodeDeclined, Note: "the record is not created here until it meets the condition for receiving",
		})
	}
	for _, h := range p.Record(id).Holds.Open { // an earlier attempt may have left some
		if h.Field != "" {
			p.CloseHold(id, h.Field)
		}
	}
	cancelCreate(p)
	return true
}
