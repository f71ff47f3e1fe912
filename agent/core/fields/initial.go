package fields

import (
	"errors"

	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// EmitInitialField emits one field of a new record.
func EmitInitialField(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, base EditBase, when model.EditTime) error {
	val, _ := OutgoingValue(rc, f, observed)
	if field, ok := rc.Pact.FieldForRegister(f); ok && !field.MayWrite(t.Config.Site) {
		record.SetShadowField(t, rc, f, observed, shadow.Version{}) // this site may not write the field; that needs no hold
		return nil
	} else if !ok {
		return record.HoldLocalEdit(t, rc, f, pact.ReasonField, "the pact has no such field", false)
	}
	version, ok, err := EmitEdit(t, rc, f, val, base, when)
	if err != nil || !ok {
		return err
	}
	record.SetShadowField(t, rc, f, observed, version)
	return nil
}

// DiscardSkippedEdits copies skipped local edits into the shadow, so that they are not emitted and
// incoming writes resume. It runs after Capture, so an edit that has become valid is still
// sent.
func DiscardSkippedEdits(t *txn.Txn, rc *record.Context, in *intents.Intent) error {
	var resolutions []holds.Resolution
	var fields []crdt.Field
	err := t.Tx.Scan(pack.Key(holds.TableResolution, rc.System, string(rc.Shadow.ID[:])), nil, func(key, b []byte) error {
		parts, err := pack.Parts(key, 3)
		if err != nil {
			return err
		}
		w, err := holds.DecodeResolution(b)
		resolutions, fields = append(resolutions, w), append(fields, crdt.Field(parts[2]))
		return err
	})
	if err != nil {
		return err
	}
	for i, f := range fields {
		if in != nil {
			if _, open := in.Fields[f]; open {
				continue // confirm the open write first
			}
		}
		h, ok, err := holds.Load(t, rc.System, rc.Shadow.ID, f)
		if err != nil {
			return err
		}
		observed, complete := model.TupleOf(rc.Rec.Fields, rc.Sys.Binding.Locals(f))
		if !ok || !h.Outgoing || !resolutions[i].Skip || !resolutions[i].AppliesTo(&h) || !complete {
			continue
		}
		if kind, _ := holds.BrakeKindOf(&h); kind == model.BrakeChangeOut || h.Code == holds.CodeUnrecognized {
			err = RevertToPactValue(t, rc, f, observed)
		} else {
			rc.Shadow.Fields[f] = shadow.Field{Observed: observed, Version: rc.Shadow.Fields[f].Version}
			t.MarkShadowDirty(rc.System, rc.Shadow)
		}
		if err := errors.Join(err, holds.Close(t, rc.System, rc.Shadow.ID, f)); err != nil {
			return err
		}
	}
	return nil
}

// RevertToPactValue clears the version in a field's shadow and exempts the pact's version from the
// brake, so that it overwrites the discarded local value.
func RevertToPactValue(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) error {
	rc.Shadow.Fields[f] = shadow.Field{Observed: observed}
	t.MarkShadowDirty(rc.System, rc.Shadow)
	want, err := t.DesiredRegister(rc.Key(f))
	if err != nil || want.IsZero() {
		return err
	}
	return brakes.GrantPass(t, model.BrakeChangeIn, &holds.Hold{System: rc.System, Record: rc.Shadow.ID, Field: f, Version: want.Op.ID()})
}
