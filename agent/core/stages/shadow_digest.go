package stages

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file decides when a record's shadow digest is published in its link register. After a lost store, the digest shows which
// local values are edits and which are merely outdated. Each digest costs an op, so the agent publishes a new digest only if the
// system's history could not tell the same. Start at saveShadowDigest.
//
// A table that keeps a position in its database needs no digests. It has plain links, which are link registers without a digest.
//
// Most systems keep a history of each record's changes. A digest has a history mark, the ID of the newest entry in that history, so
// that a rebuilt store can tell which changes came later.

// shadowDigestState is what [Confirm] notes for saveShadowDigest, which runs at the end of the read.
type shadowDigestState struct {
	// before has the fields that the link register depends on, as they were before this read changed the shadow.
	before []fieldState
	// published is true if this read has published a shadow digest already.
	published bool
	// needed is true if this read must publish a shadow digest even if no field changes.
	needed bool
}

// fieldState is the part of a field's shadow that a shadow digest describes.
type fieldState struct {
	Field    crdt.Field
	Observed shadow.Values
	Version  crdt.OpID
}

// currentShadowDigest returns the shadow digest of the shadow as it is now. It leaves out fields whose local edit is held and was
// not sent, so that a rebuilt store captures that edit again.
func currentShadowDigest(p *plan.Planner) *model.ShadowDigest {
	mapped := p.Sys.Binding.Fields()
	c := model.NewShadowDigest(plan.LastMark(p.Rec.History), len(mapped))
	for _, f := range mapped {
		sh := p.Shadow.Fields.Get(f)
		// A field without values was never compared. The elements of a set count only up to a limit, which bounds the digest's
		// size.
		if _, element := f.ElementOf(); sh.Observed == "" || element && c.Len() >= model.MaxShadowDigestFields {
			continue
		}
		h, held := p.Hold(p.Shadow.ID, f)
		// An outgoing hold keeps an edit from being sent. The hold of a conflict is the exception, because that edit was sent.
		if !held || !h.Outgoing || h.IsConflict() {
			c.Add(f, &sh)
		}
	}
	return c
}

// emitFirstShadowDigest publishes a record's link together with its shadow digest. A table that keeps a position gets a plain
// link.
func emitFirstShadowDigest(p *plan.Planner) {
	if p.KeepsPosition(p.System) {
		p.Do(plan.PublishPlainLink)
		return
	}
	first := currentShadowDigest(p)
	first.Respelled = listRespellings(p)
	p.Do(plan.PublishLink{Value: first.LinkValue(model.LinkOf(p.Shadow))})
}

func stateOf(p *plan.Planner, f crdt.Field) fieldState {
	sh := p.Shadow.Field(f)
	return fieldState{Field: f, Observed: sh.Observed, Version: sh.Version.ID}
}

// fieldStates returns the state of each mapped field that the link register depends on. In a table that keeps a position, those
// are only the fields of the natural key.
func fieldStates(p *plan.Planner) (states []fieldState) {
	keyOnly := p.KeepsPosition(p.System)
	for _, f := range p.Sys.Binding.Fields() {
		if !keyOnly || slices.Contains(p.Pact.Key, f) {
			states = append(states, stateOf(p, f))
		}
	}
	return states
}

// saveShadowDigest runs at the end of a read, and publishes a new shadow digest if a rebuilt store would need it. That is so if
// state.needed is set, or if a field's shadow has changed in a way that the system's history does not explain.
func saveShadowDigest(p *Planners, state shadowDigestState) {
	before, force := state.before, state.needed
	unchanged := !force && !slices.ContainsFunc(before, func(was fieldState) bool { return stateOf(p.Planner, was.Field) != was })
	if unchanged && state.published {
		return
	}
	if p.KeepsPosition(p.System) {
		changed := func(was fieldState) bool { return p.DesiredID(p.Key(was.Field)) != was.Version }
		// A plain link depends only on the natural key, and on whether the record is exempt from matching the binding.
		// force covers the exemption. The natural key has changed if one of its fields has a new version in the pact.
		if force || !state.published && slices.ContainsFunc(before, changed) {
			p.Do(plan.PublishPlainLink)
		}
		return
	}
	published := p.Published()
	if published.Link.IsZero() && p.Sys.Capabilities.Table {
		// Under an earlier setup the link followed from the primary key, so it was never published.
		emitFirstShadowDigest(p.Planner)
		return
	}
	saved := published.ShadowDigest
	// saved is nil if the link register does not name this local record. saved.IsMissing is true for a plain link.
	if saved == nil || unchanged && !saved.IsMissing() {
		return
	}
	current := currentShadowDigest(p.Planner)
	// A new digest is needed for the first field that meets three conditions. This read has changed its shadow, or the link has no
	// digest yet. The new digest would say something else about the field than the saved digest. And the history cannot explain
	// it.
	needed := force
	for _, was := range before {
		f, now := was.Field, stateOf(p.Planner, was.Field)
		changed := now != was
		if needed || !changed && !saved.IsMissing() {
			continue
		}
		old, _ := saved.Field(f)
		if was.Observed == "" && old.HasValues(now.Observed) {
			changed = false // the shadow was only rebuilt
		}
		if fresh, ok := current.Field(f); !ok || fresh == old || !changed && !saved.IsMissing() {
			continue
		}
		needed = !historyExplains(p.Fields, f, changed)
	}
	if !needed {
		return
	}
	current.Respelled = listRespellings(p.Planner)
	current.Copies = keylessCopies(p.Entries)
	link := &published.Link
	// The stamp stays in the same millisecond, because other code reads it as the time of linking.
	p.Overwrite(link, &plan.Op{
		Key: link.Op.Key, Value: current.LinkValue(model.LinkOf(p.Shadow)), Private: true,
		When: plan.EditTime{At: time.UnixMilli(link.Op.Stamp.Millis()), Class: crdt.EvidenceShadowDigest},
	})
}

// listRespellings lists the set elements that the system spells differently from the pact, for [model.ShadowDigest.Respelled].
// The list ends at the size limit.
func listRespellings(p *plan.Planner) []model.Respelling {
	var all []model.Respelling
	size := 0
	for _, f := range p.Sys.Binding.Fields() {
		set, element := f.ElementOf()
		if !element {
			continue
		}
		text, spellings := plan.DecodeElementValue(p.Shadow.Field(f).Observed.Get(string(f)))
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

// keylessCopies returns a hash for each of the newest comments that the agent has written without a correlation key, for
// [model.ShadowDigest.Copies]. Once the original of such a comment is edited, the text no longer identifies the copy.
func keylessCopies(p *entries.Planner) []string {
	if len(p.Rec.Comments()) == 0 {
		return nil
	}
	items := p.Links.In(connectors.Comments)
	var copies []string
	for _, c := range p.Rec.Comments() {
		if link, linked := items[c.Key]; linked && entries.IsKeylessOwnComment(connectors.Comments, &c) {
			copies = append(copies, model.CopyHash(c.Key, link.Child))
		}
	}
	return copies[max(0, len(copies)-model.MaxShadowDigestCopies):]
}

// needsShadowDigest reports whether a rebuilt store could not recognize the result of a write (the intent in). That is so for the
// update or the deletion of an entry, and for a new comment without a correlation key.
func needsShadowDigest(p *plan.Planner, in *plan.Intent) bool {
	if in == nil {
		return false
	}
	if in.Kind == connectors.WriteUpdateEntry || in.Kind == connectors.WriteDeleteEntry {
		return true
	}
	return in.Kind == connectors.WriteAddEntry && in.Collection == connectors.Comments &&
		slices.ContainsFunc(p.Rec.Comments(), func(c connectors.Entry) bool { return entries.IsKeylessOwnComment(in.Collection, &c) })
}

// historyExplains reports whether a rebuilt store can recover the shadow of f from the system's history alone. It can if the
// value is the agent's own write, and reads back as it was written. changed is true if this read has changed the shadow of f.
func historyExplains(p *plan.FieldPlanner, f crdt.Field, changed bool) bool {
	locals, sh := p.Locals(f), p.Shadow.Fields.Get(f)
	if !p.HasHistory(locals) {
		return false
	}
	if !plan.KindOf(p.Pact, f).Versioned() {
		return true // counters are recovered from their sum
	}
	if !plan.IsOwnWrite(p, locals) {
		return false
	}
	if !changed {
		// The value was checked by the read in which it changed.
		return true
	}
	// If the pact has another version, the field is due for a write anyway. Otherwise the value must convert to the pact's value,
	// or a rebuilt store would see a difference.
	return p.DesiredID(p.Key(f)) != sh.Version.ID || plan.MapsTo(p, f, sh.Observed.Tuple())
}
