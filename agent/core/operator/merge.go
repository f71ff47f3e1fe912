package operator

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// If one real thing, such as a customer, was shared twice, an operator can merge the two shared records. The source is merged into
// the target. An open write (an intent) for either record delays the command.

// HandleMerge merges two shared records, or undoes their merge. The record with the greater ID is merged into the record with the
// lesser ID, whatever their order in the command.
func HandleMerge(t *txn.Txn, e event.MergeCommand) (r effect.CommandResult, err error) {
	p, systems := t.Config.View(e.Pact, e.Type), t.SystemsFor(e.Pact, e.Type)
	target, source := e.First, e.Second
	if model.CompareIDs(target, source) > 0 {
		target, source = source, target
	}
	switch {
	case p == nil || len(systems) == 0:
		return effect.Refuse(effect.RefusedNoRecord, "Entente does not sync this type of record"), nil
	case !slices.Contains(p.Merges, t.Config.Site):
		return effect.Refuse(effect.RefusedMergeDenied, "the sync does not allow your side to merge records; allow that in its terms"), nil
	case e.Oversize:
		return effect.Refuse(model.CodeRecordOversize, "the two records are too large to merge in one step; shorten their longest texts first"), nil
	case target == source:
		return effect.Refuse(effect.RefusedSameRecord, "a record cannot be merged with itself"), nil
	}
	if r, err = checkMergeable(t, p, systems, target, source); err != nil || r.Refusal.Code != "" {
		return r, err
	}
	current, _, err := t.MergeTargetOf(p, source)
	if err != nil {
		return r, err
	}
	targetOfTarget, _, err := t.MergeTargetOf(p, target)
	switch {
	case err != nil:
		return r, err
	case e.Unmerge && current != target:
		return effect.Refuse(effect.RefusedMergeState, "the two records are not merged with each other"), nil
	case !e.Unmerge && current == target:
		return effect.CommandResult{AlreadyDone: true}, nil
	case !e.Unmerge && (!current.IsZero() || !targetOfTarget.IsZero()):
		return effect.Refuse(effect.RefusedMergeState, "one of the records is already merged into a third one; merge with that record instead"), nil
	}
	return r, links.SetMerged(t, p, source, target, !e.Unmerge)
}

// checkMergeable returns the reason why the records cannot be merged or unmerged now, or the zero
// result.
func checkMergeable(t *txn.Txn, p *pact.Pact, systems []string, both ...crdt.RecordID) (r effect.CommandResult, err error) {
	for _, id := range both {
		life, err := t.Life(p, id)
		if err != nil {
			return r, err
		}
		if life.IsZero() || plan.IsDeleted(&life) {
			return effect.Refuse(effect.RefusedNoRecord, "the sync has no record "+id.String()+", or it is deleted"), nil
		}
		for _, system := range systems {
			if in, err := intents.Load(t, system, id); err != nil {
				return r, err
			} else if in != nil {
				return effect.RefuseForNow(effect.RefusedWriteOpen, "a write to the record is in progress; try again shortly"), nil
			}
		}
	}
	return r, nil
}
