package stages

import (
	"fmt"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles a redaction that does not take full effect. Suppose that a partner masks a password in a ticket's
// description. The redaction syncs like any edit, but this system may refuse the write, or keep the old text in the ticket's
// history. The text is then kept. The agent opens a hold, and tells the partner through a report, which is the value of the
// system's crdt.HeldField register. Start at updateKept.
//
// A change conceals text if it masks words or removes a credential; see [plan.TextConcealed]. A record is paused while it is
// restricted or no longer shared.

// KeptPrefix and a field's name form the key under which a report lists a redaction that the system has not carried out.
const KeptPrefix = "~kept/"

// IsWithdrawable reports whether a redaction in the field f counts as a withdrawal, which the other systems must carry out in
// full. That is so if f is a rich text, and the pact lets users withdraw the record's entries, such as comments.
func IsWithdrawable(p *pact.Pact, f crdt.Field) bool {
	field, ok := p.Field(f)
	return ok && field.Type == pact.TypeRichText && slices.ContainsFunc(p.Fields, func(other pact.Field) bool { return other.Withdraw })
}

// ReportedKept returns the version of f whose redaction a report lists as not carried out, or zero.
func ReportedKept(report value.Value, f crdt.Field) crdt.OpID {
	part, _ := report.Get(KeptPrefix + string(f))
	if part.AsText() == "" {
		return crdt.OpID{}
	}
	version, _ := crdt.ParseOpID(part.AsText()) // zero if it is invalid
	return version
}

// updateKept reports and holds the fields in which a linked record still shows text that another system has redacted.
//
// It also holds the opposite case: a user has redacted text here, but the record is paused, so the redaction is not sent.
func updateKept(p *plan.FieldPlanner) {
	var texts []crdt.Field
	for i := range p.Pact.Fields {
		if f := &p.Pact.Fields[i]; f.Type == pact.TypeRichText && IsWithdrawable(p.Pact, f.Name) && slices.Contains(p.Sys.Binding.Fields(), f.Name) {
			texts = append(texts, f.Name)
		}
	}
	if len(texts) == 0 || p.Rec.Deleted {
		return
	}
	register := crdt.HeldField(p.Config.Site, p.System)
	r := p.Desired(p.Key(register))
	old, _ := p.Open(&r.Op) // an unreadable report is replaced
	report := model.PartsOf(old)
	h := model.Hold{Record: p.Shadow.ID, Field: register, Key: p.Shadow.Key}
	for _, f := range texts {
		version := keptVersion(p, f, ReportedKept(old, f))
		delete(report, KeptPrefix+string(f))
		if !version.IsZero() {
			report[KeptPrefix+string(f)] = value.Text(version.String())
			h.Code, h.Subject, h.Version = model.CodeEntryNotRemoved, f, version
			h.Message = fmt.Sprintf("%s redacted text in the field %s, but Entente cannot remove it from this record or its history; "+
				"have an administrator remove it, and acknowledge this if it stays open", version.Author.Site, f)
		} else if h.Code == "" && hasUnsentRedaction(p, f) {
			h.Code, h.Subject = model.CodeEntryKeptElsewhere, f
			h.Message = fmt.Sprintf("text in the field %s was redacted here, but the record is no longer shared, so its copies keep that text; "+
				"ask the other sides to remove it, or erase the record", f)
		}
	}
	if !maps.EqualFunc(report, model.PartsOf(old), value.Value.Equal) {
		p.SetRegister(p.Key(register), value.Map(report))
	}
	if h.Code == "" {
		p.CloseHold(p.Shadow.ID, register)
		return
	}
	p.OpenHold(h)
}

// keptVersion returns the version of f whose redaction the system has not carried out in full, or zero. Either the redaction is
// not written at all, or it is written and users can still read the old text. reported is the result of the previous read.
func keptVersion(p *plan.FieldPlanner, f crdt.Field, reported crdt.OpID) crdt.OpID {
	observed, ok := p.Observed(f)
	if !ok {
		return reported
	}
	if version := blockedRedaction(p, f, observed); !version.IsZero() {
		return version
	}
	// If this read confirms the write of a redaction, that redaction is the one to check.
	if p.LastWrite.Updates(f) {
		if w := p.LastWrite.Fields.Get(f); !model.EqualTuple(observed, w.Before) && writeConceals(p, f, w) {
			reported = w.Version.ID
		}
	}
	// A written redaction stays in the report while users can read the old text: the system keeps all old texts, or its history
	// shows this text.
	if reported.IsZero() || p.Sys.Capabilities.KeepsOldTexts || historyShowsMore(p, f, observed) {
		return reported
	}
	return crdt.OpID{}
}

// blockedRedaction returns the pact's version of f if that version conceals text which the record still shows, and the agent is
// not going to write it. The field may be held, the record paused, or the binding may not receive f. Otherwise the result is
// zero.
func blockedRedaction(p *plan.FieldPlanner, f crdt.Field, observed model.Tuple) crdt.OpID {
	h, _ := p.Hold(p.Shadow.ID, f)
	// The agent is going to write the version if no hold rejects it, the record is not paused, and the binding receives f.
	if !h.IsUnapplied() && !p.Shadow.State().IsPaused() && p.Sys.Binding.Receives(f) {
		return crdt.OpID{}
	}
	want := p.Desired(p.Key(f))
	if want.Op.ID() == p.Shadow.Field(f).Version.ID {
		return crdt.OpID{}
	}
	wanted, readable := p.Readable(&want)
	local, problem := p.Sys.Binding.Get(f, observed)
	if !readable || problem != nil || plan.CompareTexts(local.AsText(), wanted.AsText()).Loss != plan.TextConcealed {
		return crdt.OpID{}
	}
	return want.Op.ID()
}

// historyShowsMore reports whether an earlier value of f in the record's history has text that observed lacks.
func historyShowsMore(p *plan.FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	locals := p.Locals(f)
	return p.HasHistory(locals) && slices.ContainsFunc(p.Rec.History, func(c connectors.Change) bool {
		return slices.Contains(locals, c.Field) && lossOf(p, f, model.Overlay(observed, model.Tuple{{Name: c.Field, Value: c.Old}}), observed) >= plan.TextCut
	})
}

// hasUnsentRedaction reports whether a user redacted a shared text after its record was paused.
func hasUnsentRedaction(p *plan.FieldPlanner, f crdt.Field) bool {
	sh := p.Shadow.Fields.Get(f)
	if !p.Shadow.State().IsPaused() || p.Shadow.State().IsDeletedElsewhere() || !p.Sys.Binding.Sends(f) || sh.Observed == "" {
		return false
	}
	observed, ok := p.Observed(f)
	return ok && !sh.Observed.Equal(observed) && lossOf(p, f, sh.Observed.Tuple(), observed) == plan.TextConcealed
}

// conceals reports whether an update (the intent in) carries out a redaction in a withdrawable field.
func conceals(p *plan.FieldPlanner, in *plan.Intent) bool {
	for f, w := range in.Fields.All() {
		if IsWithdrawable(p.Pact, f) && writeConceals(p, f, w) {
			return true
		}
	}
	return false
}

// writeConceals reports whether the write w conceals text that the field f had before.
func writeConceals(p *plan.FieldPlanner, f crdt.Field, w plan.FieldWrite) bool {
	return lossOf(p, f, w.Before, model.Overlay(w.Before, w.Writes)) == plan.TextConcealed
}

// lossOf returns how much text the field f loses when its local values change from before to after. Values that the binding
// cannot convert count as a mere correction.
func lossOf(p *plan.FieldPlanner, f crdt.Field, before, after model.Tuple) plan.TextLoss {
	old, unmapped := p.Sys.Binding.Get(f, before)
	current, problem := p.Sys.Binding.Get(f, after)
	if unmapped != nil || problem != nil {
		return plan.TextCorrected
	}
	return plan.CompareTexts(old.AsText(), current.AsText()).Loss
}
