package operator

import (
	"bytes"
	"errors"
	"slices"

	"github.com/entente-sync/entente/agent/core/children"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/history"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/ops"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

func HandleLink(t *txn.Txn, e event.LinkCommand) error {
	refusal, already, err := applyLink(t, e)
	if err == nil {
		t.AddEffect(effect.CommandResult{Refusal: refusal, AlreadyDone: already})
	}
	return err
}

func applyLink(t *txn.Txn, e event.LinkCommand) (r effect.Refusal, already bool, err error) {
	p := t.PactOf(e.System)
	if p == nil {
		return effect.Refusal{Code: effect.RefusedSystem, Message: "this agent has no such system, or its pact is not in force"}, false, nil
	}
	sh, err := t.LoadShadow(e.System, e.Record)
	if err != nil {
		return r, false, err
	}
	in, err := intents.Load(t, e.System, e.Record)
	if err != nil {
		return r, false, err
	}
	if in != nil {
		return effect.Refusal{Code: effect.RefusedWriteOpen, Message: "a write of the record is under way", Temporary: true}, false, nil
	}
	if e.Unlink {
		return applyUnlink(t, e, sh)
	}
	life, err := t.DesiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: e.Record, Field: crdt.FieldLifecycle})
	if err != nil {
		return r, false, err
	}
	other, taken, err := t.RecordByKey(e.System, e.Key)
	if err != nil {
		return r, false, err
	}
	l, lifeErr := crdt.DecodeLifecycle(life.Op.Value)
	switch {
	case life.IsZero() || lifeErr != nil:
		return effect.Refusal{Code: effect.RefusedNoRecord, Message: "the pact has no such record"}, false, nil
	case l.Deleted:
		return effect.Refusal{Code: effect.RefusedRecordDeleted, Message: "the record is deleted in the pact"}, false, nil
	case sh != nil && sh.Key == e.Key:
		return r, true, nil
	case sh != nil:
		return effect.Refusal{Code: effect.RefusedAlreadyLinked, Message: "the record is " + string(sh.Key) + " here: unlink it first"}, false, nil
	case taken:
		return effect.Refusal{Code: effect.RefusedAlreadyLinked, Message: "the local record is " + other.String() + " already: unlink it first, or merge the two"}, false, nil
	}
	if sh, err = links.Link(t, e.System, e.Record, e.Key, t.Self.Generation); err != nil {
		return r, false, err
	}
	t.AddJournalLine(p.Name, e.Record, journal.Line{Kind: journal.Linked, System: e.System, Note: "tied to " + string(e.Key)})
	return r, false, errors.Join(
		shadow.ReattachEntries(t.Tx, e.System, sh), links.ClearUnlink(t, e.System, e.Key), links.Emit(t, e.System, e.Record, e.Key), queue.EnqueueNow(t, e.System, queue.KeyItem(e.Key)))
}

// applyUnlink unlinks a record from its local record.
func applyUnlink(t *txn.Txn, e event.LinkCommand, sh *shadow.Record) (r effect.Refusal, already bool, err error) {
	if sh == nil || e.Key != "" && sh.Key != e.Key {
		return effect.Refusal{Code: effect.RefusedNotLinked, Message: "the two are not tied"}, false, nil
	}
	key := sh.Key
	t.AddJournalLine(t.PactOf(e.System).Name, e.Record, journal.Line{Kind: journal.Unlinked, System: e.System, Note: "told apart from " + string(key)})
	return r, false, errors.Join(links.UnlinkKeepingEntries(t, e.System, sh), links.EmitUnlink(t, e.System, e.Record, key))
}

func HandlePair(t *txn.Txn, e event.PairCommand) error {
	refusal, already, err := applyLink(t, event.LinkCommand{NowMillis: e.NowMillis, System: e.System, Record: e.Record, Key: e.Key})
	if err != nil {
		return err
	}
	t.AddEffect(effect.CommandResult{Refusal: refusal, AlreadyDone: already})
	if refusal.Code != "" || already {
		return nil
	}
	sh, err := t.LoadShadow(e.System, e.Record)
	if err != nil {
		return err
	}
	rc := &record.Context{System: e.System, Sys: t.Config.Systems[e.System], Pact: t.PactOf(e.System), Shadow: sh}
	cutoff, err := children.CutoffValue(t, rc, e)
	if err != nil {
		return err
	}
	return record.SetRegister(t, rc, crdt.CutoffField(t.Config.Site, rc.System), cutoff)
}

func HandleExclude(t *txn.Txn, e event.ExcludeCommand) error {
	if t.PactOf(e.System) == nil {
		t.AddEffect(effect.CommandResult{Refusal: effect.Refusal{Code: effect.RefusedSystem, Message: "this agent has no such system, or its pact is not in force"}})
		return nil
	}
	_, linked, err := t.RecordByKey(e.System, e.Key)
	if err != nil {
		return err
	}
	t.AddEffect(effect.CommandResult{AlreadyDone: linked})
	if linked {
		return nil
	}
	sh, err := t.LoadShadow(e.System, e.Record)
	if err != nil {
		return err
	}
	in, err := intents.Load(t, e.System, e.Record)
	if err != nil {
		return err
	}
	if e.Record.IsZero() || sh != nil || in != nil {
		return links.EmitUnlink(t, e.System, links.UnlinkMarkerID(t, e.System, e.Key), e.Key)
	}
	return links.EmitUnlink(t, e.System, e.Record, e.Key)
}

func HandleMerge(t *txn.Txn, e event.MergeCommand) error {
	refusal, already, err := applyMerge(t, e)
	if err == nil {
		t.AddEffect(effect.CommandResult{Refusal: refusal, AlreadyDone: already})
	}
	return err
}

func applyMerge(t *txn.Txn, e event.MergeCommand) (r effect.Refusal, already bool, err error) {
	refuse := func(code, message string) (effect.Refusal, bool, error) {
		return effect.Refusal{Code: code, Message: message}, false, nil
	}
	p, systems := t.Config.Pacts[e.Pact], t.SystemsOf(e.Pact)
	target, source := e.First, e.Second
	if bytes.Compare(target[:], source[:]) > 0 {
		target, source = source, target
	}
	switch {
	case p == nil || len(systems) == 0:
		return refuse(effect.RefusedNoRecord, "this agent does not serve the pact")
	case !slices.Contains(p.Merges, t.Config.Site):
		return refuse(effect.RefusedMergeDenied, "the pact does not let this site join records: merge: {grant: [...]}")
	case e.Oversize:
		return refuse(holds.CodeRecordOversize, "the two hold more than the agent can store in one step: shorten their longest texts first")
	case target == source:
		return refuse(effect.RefusedSameRecord, "that is one record already")
	}
	if r, err = checkMergeable(t, p, systems, target, source); err != nil || r.Code != "" {
		return r, false, err
	}
	current, _, err := t.MergeTargetOf(p, source)
	if err != nil {
		return r, false, err
	}
	targetOfTarget, _, err := t.MergeTargetOf(p, target)
	switch {
	case err != nil:
		return r, false, err
	case e.Unmerge && current != target:
		return refuse(effect.RefusedMergeState, "the two were not joined")
	case !e.Unmerge && current == target:
		return r, true, nil
	case !e.Unmerge && (!current.IsZero() || !targetOfTarget.IsZero()):
		return refuse(effect.RefusedMergeState, "one of them is joined to a third record: join that one")
	}
	val := value.Bytes(target[:])
	if e.Unmerge {
		val = value.Null()
	}
	at := crdt.Key{Pact: p.Name, Type: p.Record, Record: source, Field: crdt.FieldMergedInto}
	was, err := t.DesiredRegister(at)
	if err != nil {
		return r, false, err
	}
	base, err := t.ShadowVersionOf(&was)
	if err != nil {
		return r, false, err
	}
	if _, _, err := ops.Emit(t, ops.Spec{
		Key: at, Value: val, System: systems[0], Base: base.Base(), Above: was.Op.Stamp, When: history.EditTime{Class: crdt.EvidenceCommit},
	}); err != nil {
		return r, false, err
	}
	line := journal.Line{Kind: journal.Linked, Note: "one with " + target.String()}
	if e.Unmerge {
		line = journal.Line{Kind: journal.Unlinked, Note: "told apart from " + target.String()}
	}
	t.AddJournalLine(p.Name, source, line)
	if !e.Unmerge {
		err = links.CopyToMergeTarget(t, p, source, target, true)
	}
	return r, false, errors.Join(err, links.SyncMergeState(t, p, source, true))
}

// checkMergeable returns the reason why the records cannot be merged or unmerged now, or the zero
// Refusal.
func checkMergeable(t *txn.Txn, p *pact.Pact, systems []string, both ...crdt.RecordID) (r effect.Refusal, err error) {
	for _, id := range both {
		life, err := t.DesiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: crdt.FieldLifecycle})
		if err != nil {
			return r, err
		}
		if l, err := crdt.DecodeLifecycle(life.Op.Value); life.IsZero() || err != nil || l.Deleted {
			return effect.Refusal{Code: effect.RefusedNoRecord, Message: "the pact has no record " + id.String() + ", or it is deleted"}, nil
		}
		for _, system := range systems {
			if in, err := intents.Load(t, system, id); err != nil {
				return r, err
			} else if in != nil {
				return effect.Refusal{Code: effect.RefusedWriteOpen, Message: "a write of the record is under way", Temporary: true}, nil
			}
		}
	}
	return r, nil
}
