package pipeline

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// currentCheckpoint returns the checkpoint of the shadow as it is now. It leaves out fields
// whose local edit is held unpublished, so that a rebuilt store captures that edit again.
func currentCheckpoint(t *txn.Txn, rc *record.Context) (*model.Checkpoint, error) {
	mapped := rc.Sys.Binding.Fields()
	c := model.NewCheckpoint(plan.LastMark(rc.Rec.History), len(mapped))
	for _, f := range mapped {
		sh := rc.Shadow.Fields.Get(f)
		if _, element := f.ElementOf(); sh.Observed == "" || element && c.Len() >= model.MaxCheckpointFields {
			continue
		}
		h, held, err := waits.LoadHold(t, rc.System, rc.Shadow.ID, f)
		if err != nil {
			return nil, err
		}
		if !held || !h.Outgoing || h.IsConflict() {
			c.Add(f, &sh)
		}
	}
	return c, nil
}

// emitFirstCheckpoint emits a record's link, with the checkpoint of its shadow if the system needs one.
func emitFirstCheckpoint(t *txn.Txn, rc *record.Context) error {
	rc.LinkDue, rc.Checkpointed = false, true
	if t.KeepsPosition(rc.System) {
		return links.Emit(t, rc.System, rc.Shadow)
	}
	first, err := currentCheckpoint(t, rc)
	if err != nil {
		return err
	}
	first.Respelled = listRespellings(rc)
	return links.EmitLinkValue(t, rc.System, rc.Shadow.ID, first.LinkValue(model.LinkOf(rc.Shadow)))
}

// fieldState is the part of a field's shadow that a checkpoint describes.
type fieldState struct {
	field    crdt.Field
	observed shadow.Values
	version  crdt.OpID
}

func stateOf(rc *record.Context, f crdt.Field) fieldState {
	sh := rc.Shadow.Fields.Get(f)
	return fieldState{f, sh.Observed, sh.Version.ID}
}

// appendStates appends the state of each mapped field.
func appendStates(states []fieldState, rc *record.Context) []fieldState {
	for _, f := range rc.Sys.Binding.Fields() {
		states = append(states, stateOf(rc, f))
	}
	return states
}

// saveCheckpoint publishes a new checkpoint if a rebuilt store would need it, or if force is
// set. before is the result of appendStates before this read.
func saveCheckpoint(t *txn.Txn, rc *record.Context, before []fieldState, force bool) error {
	unchanged := !force && !slices.ContainsFunc(before, func(was fieldState) bool { return stateOf(rc, was.field) != was })
	if unchanged && rc.Checkpointed {
		return nil
	}
	if t.KeepsPosition(rc.System) {
		return updateLink(t, rc, before, force)
	}
	published, err := record.LoadCheckpoint(t, rc)
	if err == nil && published.Link.IsZero() && rc.Sys.Capabilities.Table { // the link was implied under an earlier setup
		return emitFirstCheckpoint(t, rc)
	}
	saved := published.Checkpoint
	if err != nil || saved == nil || unchanged && !saved.IsMissing() {
		return err
	}
	current, err := currentCheckpoint(t, rc)
	if err != nil {
		return err
	}
	needed := force
	for _, was := range before {
		f, now := was.field, stateOf(rc, was.field)
		changed := now != was
		if needed || !changed && !saved.IsMissing() {
			continue
		}
		old, _ := saved.Field(f)
		if was.observed == "" && old.HasValues(now.observed) {
			changed = false // the shadow was only rebuilt
		}
		if fresh, ok := current.Field(f); !ok || fresh == old || !changed && !saved.IsMissing() {
			continue
		}
		explained, err := historyExplains(t, rc, f, changed)
		if err != nil {
			return err
		}
		needed = !explained
	}
	if !needed {
		return nil
	}
	current.Respelled = listRespellings(rc)
	if current.Copies, err = keylessCopies(t, rc); err != nil {
		return err
	}
	link := &published.Link
	// The stamp stays in the same millisecond, because other code reads it as the time of linking.
	_, err = record.Overwrite(t, link, record.OpSpec{
		Key: link.Op.Key, Value: current.LinkValue(model.LinkOf(rc.Shadow)), Private: true, System: rc.System,
		When: plan.EditTime{At: time.UnixMilli(link.Op.Stamp.Millis()), Class: crdt.EvidenceCheckpoint},
	})
	return err
}

// updateLink is saveCheckpoint for a table that keeps a position. Only a change of the key or of the exemption concerns its link.
func updateLink(t *txn.Txn, rc *record.Context, before []fieldState, force bool) error {
	for _, was := range before {
		if force || rc.Checkpointed || !slices.Contains(rc.Pact.Key, was.field) {
			continue
		}
		current, err := txn.DesiredID(t, rc.Key(was.field))
		if err != nil {
			return err
		}
		force = current != was.version
	}
	if !force {
		return nil
	}
	return links.Emit(t, rc.System, rc.Shadow)
}

// listRespellings returns the value of [model.Checkpoint.Respelled].
func listRespellings(rc *record.Context) []model.Respelling {
	var all []model.Respelling
	size := 0
	for _, f := range rc.Sys.Binding.Fields() {
		set, element := f.ElementOf()
		if !element {
			continue
		}
		text, spellings := fields.DecodeElementValue(rc.Shadow.Fields.Get(f).Observed.Get(string(f)))
		for _, local := range spellings {
			if r := (model.Respelling{Local: model.ShortHash(string(set) + "/" + local), Text: text}); local != text {
				if size += len(r.Local) + len(r.Text); size > model.MaxRespelledBytes {
					return all
				}
				all = append(all, r)
			}
		}
	}
	return all
}

// keylessCopies returns the value of [model.Checkpoint.Copies].
func keylessCopies(t *txn.Txn, rc *record.Context) ([]string, error) {
	if len(rc.Rec.Comments()) == 0 {
		return nil, nil
	}
	items, err := shadow.EntryLinks(t.Tx, rc.System, rc.Shadow.ID, connectors.Comments)
	if err != nil {
		return nil, err
	}
	var copies []string
	for _, c := range rc.Rec.Comments() {
		if link, linked := items[c.Key]; linked && entries.IsKeylessOwnComment(connectors.Comments, &c) {
			copies = append(copies, model.CopyHash(c.Key, link.Child))
		}
	}
	return copies[max(0, len(copies)-model.MaxCheckpointCopies):], nil
}

// needsCheckpoint reports whether a rebuilt store could not recognize the result of a write to a
// child collection: an update, a deletion, or a new comment without a correlation key.
func needsCheckpoint(rc *record.Context, in *plan.Intent) bool {
	if in == nil {
		return false
	}
	if in.Kind == connectors.WriteUpdateEntry || in.Kind == connectors.WriteDeleteEntry {
		return true
	}
	return in.Kind == connectors.WriteAddEntry && in.Collection == connectors.Comments &&
		slices.ContainsFunc(rc.Rec.Comments(), func(c connectors.Entry) bool { return entries.IsKeylessOwnComment(in.Collection, &c) })
}

// historyExplains reports whether a rebuilt store can recover the shadow of f from the
// system's history alone: the value is the agent's own write, and reads back as it was written.
func historyExplains(t *txn.Txn, rc *record.Context, f crdt.Field, changed bool) (bool, error) {
	locals, sh := rc.Sys.Binding.Locals(f), rc.Shadow.Fields.Get(f)
	if !plan.Covers(&rc.Sys.Capabilities, locals) {
		return false, nil
	}
	if !plan.KindOf(rc.Pact, f).Versioned() {
		return true, nil // counters are recovered from their sum
	}
	if !fields.IsOwnWrite(t, rc, locals) {
		return false, nil
	}
	if !changed {
		return true, nil // it was checked when it changed
	}
	want, err := t.DesiredRegister(rc.Key(f))
	if err != nil {
		return false, err
	}
	if want.Op.ID() != sh.Version.ID {
		return true, nil
	}
	return fields.MapsTo(t, rc, f, sh.Observed.Tuple())
}
