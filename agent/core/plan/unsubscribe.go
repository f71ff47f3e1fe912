package plan

import (
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// A consent belongs to an address, and not to one record. This file exchanges unsubscribes between a shared record and a local
// record that has its address, but does not sync: a duplicate, an archived record, or a record that is out of scope. Nothing else is
// sent from such a record or written to it, not even an opt-in. It starts at [ExchangeUnsubscribes].
//
// Each unsubscribe passes only once, so that a later opt-in stays. The record has no usable shadow, so the agent remembers its state
// in a decision on the consent field, under the record's local ID. The decision's Version is the last unsubscribe that the agent has
// written to the record.

// The codes of that decision. No hold has them.
const (
	stateShown   = "unsubscribe/shown"   // the record shows an unsubscribe that the pact has had
	stateLifted  = "unsubscribe/lifted"  // the record has stopped showing it
	stateWriting = "unsubscribe/writing" // the write of Version has begun, and may have failed
	stateWritten = "unsubscribe/written" // the write has succeeded, and no read has shown it yet
)

// ConsentFields returns the fields of the binding that are a consent.
func ConsentFields(rc *Context) (fields []crdt.Field) {
	for i := range rc.Pact.Fields {
		if f := &rc.Pact.Fields[i]; f.Type == pact.TypeConsent && slices.Contains(rc.Sys.Binding.Fields(), f.Name) {
			fields = append(fields, f.Name)
		}
	}
	return fields
}

// ExchangeUnsubscribes sends the new unsubscribes of p.Rec as edits of the shared record p.ID. If mayWrite is true, it also writes
// the new unsubscribes of the shared record to p.Rec. The holds of p.LocalID must be loaded.
func ExchangeUnsubscribes(p *FieldPlanner, mayWrite bool) {
	fields := ConsentFields(p.Context)
	if len(fields) == 0 || p.DryRun || IsDeleted(new(p.Life(p.ID))) {
		return
	}
	for _, f := range fields {
		observed, complete := p.Observed(f)
		switch {
		case !complete, p.Record(p.LocalID()).Write != nil: // the read may predate that write
		case prevails(p, f, observed):
			sendUnsubscribe(p, f, observed)
		default:
			if s := unsubscribeState(p, f); s.Code == stateShown || s.Code == stateWritten || s.Code == "" && showedUnsubscribe(p, f) {
				setUnsubscribeState(p.Planner, f, stateLifted, s.Version)
			}
			if mayWrite && p.Sys.Binding.Receives(f) {
				writeUnsubscribe(p, f)
			}
		}
	}
}

// unsubscribeState returns the decision with the state of f, or zero. An operator's decision on a hold of f replaces the state.
func unsubscribeState(p *FieldPlanner, f crdt.Field) model.Decision {
	if d := p.Record(p.LocalID()).Holds.Decision(f); slices.Contains([]string{stateShown, stateLifted, stateWriting, stateWritten}, d.Code) {
		return d
	}
	return model.Decision{}
}

func setUnsubscribeState(p *Planner, f crdt.Field, state string, written crdt.OpID) {
	p.Decide(p.LocalID(), model.Decision{Field: f, Kind: model.Acknowledged, Code: state, Version: written, AtMillis: p.Now})
}

// showedUnsubscribe reports whether the record is linked, and had an unsubscribe in f when it last synced.
func showedUnsubscribe(p *FieldPlanner, f crdt.Field) bool {
	return p.Shadow != nil && p.Shadow.Field(f).Observed != "" && prevails(p, f, p.Shadow.Field(f).Observed.Tuple())
}

// sendUnsubscribe emits the unsubscribe that the record shows in f, unless the pact has had it.
func sendUnsubscribe(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	s, key := unsubscribeState(p, f), p.KeyOf(p.ID, f)
	if s.Code == stateShown || s.Code == "" && showedUnsubscribe(p, f) {
		return
	}
	isOwnWrite := s.Code == stateWriting || s.Code == stateWritten
	if !isOwnWrite && p.Sys.Binding.Sends(f) && p.PactField(f).MayWrite(p.Config.Site) {
		h := p.LocalHold(p.LocalID(), "", "more records were changed here within an hour than the limit allows")
		if h.Field = f; p.ApplyBrake(model.BrakeChangeOut, h) || !emitUnsubscribe(p, key) {
			return
		}
	}
	p.CloseHold(p.LocalID(), f)
	setUnsubscribeState(p.Planner, f, stateShown, s.Version)
	if r := p.Desired(key); p.Shadow != nil && Prevails(p, &r) { // if the record syncs again, this is no new edit
		setSynced(p, f, observed, p.VersionOf(&r))
	}
}

// emitUnsubscribe replaces the current version of a consent. It does so even if that is an unsubscribe, because an opt-in may
// already follow that version.
func emitUnsubscribe(p *FieldPlanner, key crdt.Key) (ok bool) {
	if ok = p.Overwrite(new(p.Desired(key)), PolledOp(key, value.Text(pact.Unsubscribed))); ok {
		p.Do(WakeOtherSystems)
	}
	return ok
}

// writeUnsubscribe writes the shared record's unsubscribe to f, unless the record has had it.
func writeUnsubscribe(p *FieldPlanner, f crdt.Field) {
	r, s := p.Desired(p.KeyOf(p.ID, f)), unsubscribeState(p, f)
	version := r.Op.ID()
	hasHadIt := s.Version == version && s.Code != stateWriting || p.Shadow != nil && p.Shadow.Field(f).Version.ID == version
	if !Prevails(p, &r) || hasHadIt {
		p.CloseHold(p.LocalID(), f)
		return
	}
	if h, _ := p.Hold(p.LocalID(), f); h.Code == model.CodeInvalid && h.Version == version {
		return // an operator retries it
	}
	local, problem := p.Sys.Binding.Put(f, value.Text(pact.Unsubscribed), p.Rec.Fields)
	writes := maps.Collect(model.ChangedValues(local, p.Rec.Fields).All())
	h := model.Hold{Record: p.LocalID(), Field: f, Key: p.Rec.Key, Number: p.Rec.Number, Version: version, Message: "incoming edits exceeded the hourly limit"}
	if problem != nil || len(writes) == 0 || p.ApplyBrake(model.BrakeChangeIn, h) {
		return
	}
	setUnsubscribeState(p.Planner, f, stateWriting, version)
	p.Start(p.ConditionalWrite(&Intent{Kind: connectors.WriteUpdate, Record: p.LocalID(), EntryVersion: version}, connectors.Write{Fields: writes}))
}

// EndUnsubscribe stores the result of a write that [ExchangeUnsubscribes] has started. It does nothing for any other write.
// refusal is nil if the write has succeeded.
func EndUnsubscribe(p *Planner, in *Intent, refusal *model.Fault) {
	for _, d := range p.Record(in.Record).Holds.Decisions {
		switch {
		case d.Code != stateWriting || d.Version != in.EntryVersion:
		case refusal == nil:
			d.Code = stateWritten
			p.Decide(in.Record, d)
		default:
			p.OpenHold(model.Hold{
				Record: in.Record, Field: d.Field, Key: in.Key, Version: d.Version, Code: model.CodeInvalid,
				Message: "a record with the same address was not unsubscribed: " + refusal.Message,
			})
		}
	}
}

// InheritUnsubscribes unsubscribes the linked record, which a user has merged into survivor, if survivor is unsubscribed. The two are one
// person, and the other systems still have the address of the merged record. The holds of p.LocalID must be loaded.
func InheritUnsubscribes(p *FieldPlanner, survivor crdt.RecordID) {
	for _, f := range ConsentFields(p.Context) {
		r := p.Desired(p.KeyOf(survivor, f))
		isNew := Prevails(p, &r) && unsubscribeState(p, f).Version != r.Op.ID()
		if isNew && p.Sys.Binding.Sends(f) && p.PactField(f).MayWrite(p.Config.Site) && emitUnsubscribe(p, p.Key(f)) {
			setUnsubscribeState(p.Planner, f, stateShown, r.Op.ID())
		}
	}
}
