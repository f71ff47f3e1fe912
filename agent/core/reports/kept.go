package reports

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// A redacted description syncs as an edit, but most systems keep the earlier text in a history or a
// first message. Such a system lists the field in its crdt.HeldField, under keptPrefix, with the version
// that concealed the text. It and that version's author then have a hold, named after the register.

const keptPrefix = "~kept/"

// IsWithdrawable reports whether a redaction in the field f counts as a withdrawal. That is so for the
// rich text of a record whose entries can be withdrawn.
func IsWithdrawable(p *pact.Pact, f crdt.Field) bool {
	field, ok := p.Field(f)
	return ok && field.Type == pact.TypeRichText && slices.ContainsFunc(p.Fields, func(other pact.Field) bool { return other.Withdraw })
}

// Conceals reports whether the update in writes a text that was redacted.
func Conceals(rc *record.Context, in *plan.Intent) bool {
	for f, w := range in.Fields.All() {
		if IsWithdrawable(rc.Pact, f) && writeConceals(rc, f, w) {
			return true
		}
	}
	return false
}

func writeConceals(rc *record.Context, f crdt.Field, w plan.FieldWrite) bool {
	return lossOf(rc, f, w.Before, model.Overlay(w.Before, w.Writes)) == plan.TextConcealed
}

// lossOf classifies a change of the local values of f.
func lossOf(rc *record.Context, f crdt.Field, before, after model.Tuple) plan.TextLoss {
	old, unmapped := rc.Sys.Binding.Get(f, before)
	current, problem := rc.Sys.Binding.Get(f, after)
	if unmapped != nil || problem != nil {
		return plan.TextCorrected
	}
	return plan.CompareTexts(old.AsText(), current.AsText()).Loss
}

// UpdateKept reports and holds the fields in which a linked record still shows text that another system
// has redacted. For a paused record, it also holds a local redaction, which is not sent.
func UpdateKept(t *txn.Txn, rc *record.Context) error {
	texts := slices.DeleteFunc(slices.Clone(rc.Sys.Binding.Fields()), func(f crdt.Field) bool { return !IsWithdrawable(rc.Pact, f) })
	if len(texts) == 0 || rc.Rec.Deleted {
		return nil
	}
	register := crdt.HeldField(t.Config.Site, rc.System)
	r, err := t.DesiredRegister(rc.Key(register))
	if err != nil {
		return err
	}
	old, _ := t.Open(&r.Op) // an unreadable report is replaced
	report := partsOf(old)
	h := model.Hold{System: rc.System, Record: rc.Shadow.ID, Field: register, Key: rc.Shadow.Key}
	for _, f := range texts {
		version, err := keptVersion(t, rc, f, reportedKept(old, f))
		if err != nil {
			return err
		}
		delete(report, keptPrefix+string(f))
		if !version.IsZero() {
			report[keptPrefix+string(f)] = value.Text(version.String())
			h.Code, h.Subject, h.Version = model.CodeEntryNotRemoved, f, version
			h.Message = fmt.Sprintf("%s redacted text in the field %s, but the agent cannot remove it from this record or its history; "+
				"have an administrator remove it, and acknowledge this hold if it stays open", version.Author.Site, f)
		} else if h.Code == "" && hasUnsentRedaction(rc, f) {
			h.Code, h.Subject = model.CodeEntryKeptElsewhere, f
			h.Message = fmt.Sprintf("text in the field %s was redacted here, but the record is no longer shared, so its copies keep that text; "+
				"ask the other sites to remove it, or erase the record", f)
		}
	}
	if !maps.EqualFunc(report, partsOf(old), value.Value.Equal) {
		if err := record.SetRegister(t, rc, register, value.Map(report)); err != nil {
			return err
		}
	}
	if h.Code == "" {
		return waits.CloseHold(t, rc.System, rc.Shadow.ID, register)
	}
	return waits.OpenHold(t, h)
}

func partsOf(report value.Value) map[string]value.Value {
	parts := map[string]value.Value{}
	for _, key := range report.Keys() {
		parts[key], _ = report.Get(key)
	}
	return parts
}

// reportedKept returns the version that a report has for f, or zero.
func reportedKept(report value.Value, f crdt.Field) crdt.OpID {
	part, _ := report.Get(keptPrefix + string(f))
	text := part.AsText()
	if text == "" {
		return crdt.OpID{}
	}
	version, err := crdt.ParseOpID(text)
	if err != nil {
		return crdt.OpID{}
	}
	return version
}

// keptVersion returns the version of f whose redaction the system has not carried out in full, or zero.
// reported is the previous result.
func keptVersion(t *txn.Txn, rc *record.Context, f crdt.Field, reported crdt.OpID) (crdt.OpID, error) {
	observed, ok := model.TupleOf(rc.Rec.Fields, rc.Sys.Binding.Locals(f))
	if !ok {
		return reported, nil
	}
	if version, err := blockedRedaction(t, rc, f, observed); err != nil || !version.IsZero() {
		return version, err
	}
	if rc.LastWrite.Updates(f) {
		if w := rc.LastWrite.Fields.Get(f); !model.EqualTuple(observed, w.Before) && writeConceals(rc, f, w) {
			reported = w.Version.ID
		}
	}
	if reported.IsZero() || rc.Sys.Capabilities.KeepsOldTexts || historyShowsMore(rc, f, observed) {
		return reported, nil
	}
	return crdt.OpID{}, nil
}

// blockedRedaction returns the pact's version of f if that conceals local text and is not being written.
func blockedRedaction(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) (crdt.OpID, error) {
	h, _, err := waits.LoadHold(t, rc.System, rc.Shadow.ID, f)
	if err != nil || !h.IsUnapplied() && !rc.Shadow.State().IsPaused() && rc.Sys.Binding.Receives(f) {
		return crdt.OpID{}, err
	}
	want, err := t.DesiredRegister(rc.Key(f))
	if err != nil || want.Op.ID() == rc.Shadow.Fields.Get(f).Version.ID {
		return crdt.OpID{}, err
	}
	wanted, readable := txn.ReadableValue(t, rc.Pact, &want)
	local, problem := rc.Sys.Binding.Get(f, observed)
	if !readable || problem != nil || plan.CompareTexts(local.AsText(), wanted.AsText()).Loss != plan.TextConcealed {
		return crdt.OpID{}, nil
	}
	return want.Op.ID(), nil
}

// historyShowsMore reports whether an earlier value of f in the record's history has text that observed lacks.
func historyShowsMore(rc *record.Context, f crdt.Field, observed model.Tuple) bool {
	locals := rc.Sys.Binding.Locals(f)
	return plan.Covers(&rc.Sys.Capabilities, locals) && slices.ContainsFunc(rc.Rec.History, func(c connectors.Change) bool {
		return slices.Contains(locals, c.Field) && lossOf(rc, f, model.Overlay(observed, model.Tuple{c.Field: c.Old}), observed) >= plan.TextCut
	})
}

// hasUnsentRedaction reports whether a user redacted a shared text after its record was paused.
func hasUnsentRedaction(rc *record.Context, f crdt.Field) bool {
	sh := rc.Shadow.Fields.Get(f)
	if !rc.Shadow.State().IsPaused() || rc.Shadow.State().IsDeletedElsewhere() || !rc.Sys.Binding.Sends(f) || sh.Observed == "" {
		return false
	}
	observed, ok := model.TupleOf(rc.Rec.Fields, rc.Sys.Binding.Locals(f))
	return ok && !sh.Observed.Equal(observed) && lossOf(rc, f, sh.Observed.Tuple(), observed) == plan.TextConcealed
}

// ReceiveKept opens or closes the holds for the [crdt.HeldField] r of a record, in the systems of the site
// whose redaction it names. A report is untrusted, so it is only compared with the pact's fields.
func ReceiveKept(t *txn.Txn, p *pact.Pact, r *crdt.Register) error {
	key := r.Op.Key
	site, remote, _ := key.Field.HeldOf()
	report, _ := t.Open(&r.Op)
	var names []string
	var version crdt.OpID
	for i := range p.Fields {
		f := p.Fields[i].Name
		if v := reportedKept(report, f); v.Author.Site == t.Config.Site && IsWithdrawable(p, f) && p.CheckFeedOp(&r.Op) == "" {
			names, version = append(names, string(f)), v
		}
	}
	for _, system := range t.SystemsFor(key.Pact, key.Type) {
		sh, err := t.LoadShadow(system, key.Record)
		switch {
		case err != nil, site == t.Config.Site && system == remote: // UpdateKept owns that hold
		case sh == nil || len(names) == 0:
			err = waits.CloseHold(t, system, key.Record, key.Field)
		default:
			err = waits.OpenHold(t, model.Hold{
				System: system, Record: key.Record, Field: key.Field, Subject: crdt.Field(names[0]), Key: sh.Key,
				Code: model.CodeEntryKeptElsewhere, Version: version,
				Message: fmt.Sprintf("text in the field %s was redacted here, but the copy at %s (system %s) or its history still has it; ask that site to remove it",
					strings.Join(names, ", "), site, remote),
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
