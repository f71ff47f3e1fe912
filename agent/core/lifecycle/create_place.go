package lifecycle

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
)

// CodeDeclined is the code, in the journal and in a comparison, of a record that the binding does not accept.
const CodeDeclined = "record.declined"

// deferOrDecline applies the binding's conditions for receiving, and reports whether the shared record must not be created in
// this system now. For example, a binding may accept only urgent tickets, or may place a ticket in one of several projects, which
// are called peers. A declined record is queued again whenever its values change. life is the record's lifecycle register.
func deferOrDecline(p *CreateInput, life *crdt.Register) bool {
	// Intake has those conditions. Without it, every shared record is created.
	if p.Sys.Intake == nil {
		return false
	}
	id := p.ID
	// The conditions need the whole feed. A field that was edited after the record was shared comes later in the feed than the
	// lifecycle register, and would look empty until the agent has caught up.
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
	// A record is left out if the binding declines it, or places it in a peer.
	if !placement.IsLeftOut() {
		return false
	}
	if placement.Interest == model.Declined && !p.DryRun {
		p.Journal(id, journal.Line{
			Kind: journal.LeftScope, Code: CodeDeclined, Note: "the record is not created here until it meets the condition for receiving",
		})
	}
	for _, h := range p.Record(id).Holds.Open { // an earlier attempt may have left holds on fields
		if h.Field != "" {
			p.CloseHold(id, h.Field)
		}
	}
	cancelCreate(p)
	return true
}
