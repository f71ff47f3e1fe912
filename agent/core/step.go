package core

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/operator"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/transfers"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt/pact"
)

// Errors of Step. They report misuse or a takeover, never bad data from a system or a hub.
var (
	errUnknownEvent = errors.New("agent core: unknown event")
	// ErrSuperseded is returned for every event after another copy of this agent has taken over,
	// until an Opened event sets TakeOver.
	ErrSuperseded = errors.New("another copy of this agent has taken over")
)

// maxJournalPrune limits the journal rows that one Woken deletes.
const maxJournalPrune = 2048

// Step processes one event and returns its effects. It is deterministic: the same store, configuration and event give the same
// writes and effects.
//
// An [effect.Read] may start at once. The other effects must wait until tx has committed, except as [MayStartEarly] allows. If tx
// is a [table.Buffer], the caller flushes it. On an error, such as a failing or corrupt store, the caller must roll tx back.
func Step(tx store.Tx, cfg *model.Config, ev event.Event) ([]effect.Effect, error) {
	rows := table.BufferOf(tx)
	effects, err := runStep(txn.New(rows, cfg, ev.Now()), ev)
	if _, shared := tx.(*table.Buffer); err == nil && !shared {
		err = rows.Flush()
	}
	if err != nil {
		return nil, fmt.Errorf("agent core: %T: %w", ev, err)
	}
	return effects, nil
}

// runStep handles the event, and then starts the work that has become possible: writes for changes from the feed, retries of
// refused writes, and due items of the queues.
func runStep(t *txn.Txn, ev event.Event) ([]effect.Effect, error) {
	if err := handleEvent(t, ev); err != nil {
		return nil, err
	}
	if err := handleOffers(t); err != nil {
		return nil, err
	}
	if err := retryAfterChanges(t); err != nil {
		return nil, err
	}
	if t.Self.Superseded != 0 {
		// Another copy of the agent has taken over. The step stores its state, but discards its effects and only reports the
		// takeover.
		_, err := finishStep(t)
		return []effect.Effect{effect.Notice{Kind: effect.NoticeSuperseded}, effect.Wake{AtMillis: t.Now}}, err
	}
	if err := schedule(t, ev); err != nil {
		return nil, err
	}
	return finishStep(t)
}

// finishStep signs the step's new ops, stores its remaining changes, and returns its effects.
func finishStep(t *txn.Txn) ([]effect.Effect, error) {
	if err := feed.SignOps(t); err != nil {
		return nil, err
	}
	return t.Finish()
}

// handleEvent loads the agent's identity and handles ev, if this copy of the agent may run.
func handleEvent(t *txn.Txn, ev event.Event) error {
	known, err := t.LoadIdentity()
	if err != nil {
		return err
	}
	opened, isOpened := ev.(event.Opened)
	switch {
	case t.Self.Superseded != 0 && !opened.TakeOver:
		return fmt.Errorf("%w: its incarnation is %d", ErrSuperseded, t.Self.Superseded)
	case isOpened:
		return handleOpened(t, opened)
	case !known:
		return txn.ErrUnopened
	}
	return dispatchEvent(t, ev)
}

// dispatchEvent passes any event except Opened to its handler.
func dispatchEvent(t *txn.Txn, ev event.Event) error {
	// A result that arrives after its system was paused only ends its call. The record is read again after the pause.
	ev, err := scan.DeferIfPaused(t, mergeAsDelete(t, ev))
	if err != nil {
		return err
	}
	if refused, err := refuseBeforeHandshake(t, ev); err != nil || refused {
		return err
	}
	switch e := ev.(type) {
	case event.Handshake:
		return feed.HandleHandshake(t, e)
	case event.FeedBatch:
		return feed.HandleFeedBatch(t, e)
	case event.ReseedAcked:
		return feed.HandleReseedAcked(t, e)
	case event.Acked:
		return feed.HandleAcked(t, e)
	case event.Listed:
		return handleListed(t, e)
	case event.Hinted:
		return handleHinted(t, e)
	case event.Vanished:
		return handleVanished(t, e)
	case event.Restored:
		if err := links.DoubtLinks(t, e.System, t.Now); err != nil {
			return err
		}
		return waits.StartRestoreCheck(t, e.System, e.Rollback)
	case event.RestoreChecked:
		return handleRestoreChecked(t, e)
	case event.PositionLoaded:
		return links.HandlePositionLoaded(t, e)
	case event.Sampled:
		return waits.HandleSampled(t, e)
	case event.SyncRequested:
		return operator.HandleSyncRequested(t, e)
	case event.Observed:
		if err := handleObserved(t, e); err != nil {
			return err
		}
		// If the record is not on its way to being linked, the records that refer to it must stop waiting for it.
		return refs.WakeIfStalled(t, e.System, model.KeyItem(e.Record.Key))
	case event.ReadFailed:
		if err := handleReadFailed(t, e); err != nil {
			return err
		}
		if err := scan.HandleReadFailed(t, &e); err != nil {
			return err
		}
		return refs.WakeIfStalled(t, e.System, model.KeyItem(e.Key))
	case event.Written:
		return handleWritten(t, e)
	case event.Results:
		return handleResults(t, e)
	case event.Found:
		return handleFound(t, e)
	case event.AttachmentRead:
		return transfers.HandleAttachmentRead(t, e)
	case event.AttachmentFetched:
		return transfers.HandleAttachmentFetched(t, e)
	case event.ReleaseHoldCommand:
		return operator.HandleReleaseHold(t, e)
	case event.StartScanCommand:
		return scan.HandleStart(t, e)
	case event.SetScanStateCommand:
		return scan.HandleSetState(t, e)
	case event.RepairCommand:
		return scan.HandleRepair(t, e)
	case event.ScanListed:
		return scan.HandleListed(t, e)
	case event.Inspected:
		return scan.HandleInspected(t, e)
	case event.Planned:
		return scan.HandlePlanned(t, e)
	case event.RereadFeed:
		return feed.HandleRereadFeed(t, e)
	case event.ResolveHoldCommand:
		return operator.HandleResolveHold(t, e)
	case event.ResolveBrakeCommand:
		return operator.HandleResolveBrake(t, e)
	case event.RestoreCommand:
		return answer(t, e, operator.HandleRestore)
	case event.UndoCommand:
		return answer(t, e, operator.HandleUndo)
	case event.LinkCommand:
		return answer(t, e, operator.HandleLink)
	case event.PairCommand:
		return operator.HandlePair(t, e)
	case event.ExcludeCommand:
		return operator.HandleExclude(t, e)
	case event.MergeCommand:
		return answer(t, e, operator.HandleMerge)
	case event.EraseCommand:
		return erasure.HandleCommand(t, e)
	case event.PauseCommand:
		return operator.HandlePause(t, e)
	case event.ResumeCommand:
		return operator.HandleResume(t, e)
	case reports.Summarized:
		return reports.PublishAttestation(t, e.Pact, &e.Summary)
	case event.Woken:
		return handleWoken(t, e)
	}
	return fmt.Errorf("%w: %T", errUnknownEvent, ev)
}

// answer runs a command and adds its result to the effects.
func answer[E any](t *txn.Txn, command E, handle func(*txn.Txn, E) (effect.CommandResult, error)) error {
	result, err := handle(t, command)
	t.AddEffect(result)
	return err
}

// handleResults handles several results of calls in one step. Each result gets a write budget of its own, which limits how much
// is stored for one record.
func handleResults(t *txn.Txn, e event.Results) error {
	if err := preloadCreated(t, e.Events); err != nil {
		return err
	}
	for _, result := range e.Events {
		t.RenewBudget()
		if err := dispatchEvent(t, result); err != nil {
			return err
		}
	}
	return nil
}

// refuseBeforeHandshake refuses a command that would emit an op before the first handshake, and reports whether it did. The
// handshake detects a restored store by comparing the hub's ops with the newest op of the outbox. A new op would hide the
// difference.
func refuseBeforeHandshake(t *txn.Txn, ev event.Event) (refused bool, err error) {
	var p *pact.Pact
	switch e := ev.(type) {
	case event.LinkCommand:
		p = t.PactOf(e.System)
	case event.PairCommand:
		p = t.PactOf(e.System)
	case event.ExcludeCommand:
		p = t.PactOf(e.System)
	case event.MergeCommand:
		p = t.Config.Pacts[e.Pact]
	case event.RestoreCommand:
		p = t.Config.Pacts[e.Pact]
	case event.UndoCommand:
		p = t.Config.Pacts[e.Pact]
	case event.EraseCommand:
		p = t.Config.Pacts[e.Record.Pact]
	case event.ResolveHoldCommand:
		// Of the answers to a hold, only skipping a conflict counts as a command that emits an op.
		if h, _, err := waits.LoadHold(t, e.System, e.Record, e.Field); err != nil || !e.Skip || !h.IsConflict() {
			return false, err
		}
		p = t.PactOf(e.System)
	}
	if p == nil {
		return false, nil
	}
	if f, err := localfeed.GetFeed(t.Tx, p.Name); err != nil || f.HeadKnown() {
		return false, err
	}
	t.AddEffect(effect.RefuseForNow(effect.RefusedNoHandshake, "the agent has not reached the hub for this pact since it started; try again when it is connected"))
	return true, nil
}

// handleWoken does the periodic work. A Woken that names a system only advances that system's scans.
func handleWoken(t *txn.Txn, e event.Woken) error {
	if e.System != "" {
		return scan.AdvanceDue(t, e.System)
	}
	for _, system := range t.Config.SystemNames() {
		if err := scan.AdvanceDue(t, system); err != nil {
			return err
		}
		if err := waits.EnqueueScheduled(t, system); err != nil {
			return err
		}
		if err := waits.ForgetRetries(t, system); err != nil {
			return err
		}
		if err := waits.ForgetSentDeletes(t, system); err != nil {
			return err
		}
	}
	if err := feed.ProcessArrivedKeys(t); err != nil {
		return err
	}
	if err := feed.HandleWoken(t); err != nil {
		return err
	}
	if err := links.AdvanceRefRewrite(t); err != nil {
		return err
	}

	more, err := journal.Prune(t.Tx, t.Now-t.Config.JournalRetentionOrDefault().Milliseconds(), t.Config.JournalBytesOrDefault(), maxJournalPrune)
	if more {
		t.WakeAt(t.Now)
	}
	return err
}
