package core

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// Errors of Step. They report misuse or a takeover, never bad data from a system or a hub.
var (
	ErrUnopened     = errors.New("agent core: the first event must be Opened")
	ErrUnknownEvent = errors.New("agent core: unknown event")
	// ErrSuperseded is returned for every event after another copy of this agent has taken over,
	// until an Opened event sets TakeOver.
	ErrSuperseded = errors.New("another copy of this agent has taken over")
)

// Step processes one event and returns the effects to execute after tx has committed. On an error,
// such as a failing or corrupt store, the caller must roll tx back. Step is deterministic: the same
// store, configuration and event give the same writes and effects.
func Step(tx store.Tx, cfg *Config, ev Event) ([]Effect, error) {
	t := &step{tx: tx, cfg: cfg, now: ev.Now(), shadows: map[shadowKey]*cachedShadow{}}
	if err := t.runEvent(ev); err != nil {
		return nil, fmt.Errorf("agent core: %T: %w", ev, err)
	}
	return t.effects, nil
}

// step holds the state of one call of Step.
type step struct {
	tx      store.Tx
	cfg     *Config
	now     int64
	self    identity
	effects []Effect

	shadows     map[shadowKey]*cachedShadow
	shadowOrder []shadowKey            // keys of shadows in order of first use
	pendingOps  map[crdt.Key][]crdt.Op // cache of pendingOpsOf
	publish     map[crdt.Pact]bool
	lines       []recordLines // stored by flushJournal
	collectOps  bool          // append emitted ops to emitted
	emitted     []crdt.Op

	// refErr collects the store errors of refBinding, whose methods cannot return them.
	refErr error

	// readStart is when the read of the current record started; 0 means now.
	readStart int64
	// attempts is how often the current work item has failed before.
	attempts uint64
	// usedBytes estimates this step's writes of entries, links and holds; see maxStepBytes.
	usedBytes int
}

type shadowKey struct {
	system string
	record crdt.RecordID
}

type cachedShadow struct {
	record *shadow.Record // nil if not linked
	dirty  bool
}

func (t *step) runEvent(ev Event) error {
	known, err := t.loadIdentity()
	if err != nil {
		return err
	}
	if opened, ok := ev.(Opened); ok {
		err = errors.Join(t.handleOpened(opened), t.applyInitialPauses(opened.Pauses))
	} else if !known {
		return ErrUnopened
	} else if t.self.Superseded != 0 {
		return fmt.Errorf("%w: its incarnation is %d", ErrSuperseded, t.self.Superseded)
	} else {
		err = t.dispatchEvent(ev)
	}
	if err = errors.Join(err, t.refErr); err != nil {
		return err
	}
	if t.self.Superseded != 0 { // discard all other effects
		t.effects = []Effect{Notice{Kind: NoticeSuperseded}, Wake{AtMillis: t.now}}
		return errors.Join(t.flushShadows(), t.flushJournal())
	}
	for _, name := range slices.Sorted(maps.Keys(t.cfg.Systems)) {
		paused, err := t.refreshPause(name)
		switch {
		case err != nil:
		case paused:
			err = t.clearCanceledJob(name)
		default:
			err = errors.Join(t.scheduleWork(name), t.scheduleTransfers(name))
		}
		if err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(t.publish)) {
		t.addEffect(Publish{Pact: name, Rewind: t.publish[name]})
	}
	return errors.Join(t.flushShadows(), t.flushJournal())
}

func (t *step) dispatchEvent(ev Event) error {
	ev, err := t.deferIfPaused(ev)
	if err != nil {
		return err
	}
	if refused, err := t.refuseBeforeHandshake(ev); err != nil || refused {
		return err
	}
	switch e := ev.(type) {
	case Handshake:
		return t.handleHandshake(e)
	case FeedBatch:
		return t.handleFeedBatch(e)
	case ReseedAcked:
		return t.handleReseedAcked(e)
	case Acked:
		return t.handleAcked(e)
	case Listed:
		return t.handleListed(e)
	case Hinted:
		return t.handleHinted(e)
	case SyncRequested:
		return t.handleSyncRequested(e)
	case Observed:
		return t.handleObserved(e)
	case ReadFailed:
		return t.handleReadFailed(e)
	case Written:
		return t.handleWritten(e)
	case Found:
		return t.handleFound(e)
	case AttachmentRead:
		return t.handleAttachmentRead(e)
	case AttachmentFetched:
		return t.handleAttachmentFetched(e)
	case ReleaseHoldCommand:
		return t.handleReleaseHold(e)
	case StartJobCommand:
		return t.handleStartJob(e)
	case SetJobStateCommand:
		return t.handleSetJobState(e)
	case RereadFeed:
		return t.handleRereadFeed(e)
	case JobListed:
		return t.handleJobListed(e)
	case ResolveHoldCommand:
		return t.handleResolveHold(e)
	case ResolveBrakeCommand:
		return t.handleResolveBrake(e)
	case RestoreCommand:
		return t.handleRestore(e)
	case UndoCommand:
		return t.handleUndo(e)
	case LinkCommand:
		return t.handleLink(e)
	case PairCommand:
		return t.handlePair(e)
	case ExcludeCommand:
		return t.handleExclude(e)
	case MergeCommand:
		return t.handleMerge(e)
	case PauseCommand:
		return t.handlePause(e)
	case ResumeCommand:
		return t.handleResume(e)
	case Woken:
		return t.handleWoken()
	}
	return fmt.Errorf("%w: %T", ErrUnknownEvent, ev)
}

func (t *step) addEffect(e Effect) { t.effects = append(t.effects, e) }

// requestPublish adds a Publish effect for a pact at the end of the step.
func (t *step) requestPublish(name crdt.Pact, rewind bool) {
	if t.publish == nil {
		t.publish = map[crdt.Pact]bool{}
	}
	t.publish[name] = t.publish[name] || rewind
}

// loadShadow returns the cached shadow of a record in a system, or nil if it is not linked. Call
// markShadowDirty after changing it.
func (t *step) loadShadow(system string, id crdt.RecordID) (*shadow.Record, error) {
	at := shadowKey{system, id}
	if c, ok := t.shadows[at]; ok {
		return c.record, nil
	}
	r, ok, err := shadow.Get(t.tx, system, id)
	if err != nil {
		return nil, err
	}
	if !ok {
		r = nil
	}
	t.shadows[at] = &cachedShadow{record: r}
	t.shadowOrder = append(t.shadowOrder, at)
	return r, nil
}

// markShadowDirty marks r to be stored at the end of the step.
func (t *step) markShadowDirty(system string, r *shadow.Record) {
	at := shadowKey{system, r.ID}
	c, ok := t.shadows[at]
	if !ok {
		c = &cachedShadow{}
		t.shadows[at] = c
		t.shadowOrder = append(t.shadowOrder, at)
	}
	c.record, c.dirty = r, true
}

func (t *step) flushShadows() error {
	for _, at := range t.shadowOrder {
		c := t.shadows[at]
		if !c.dirty {
			continue
		}
		if err := shadow.Put(t.tx, at.system, c.record); err != nil {
			return err
		}
	}
	return nil
}

// linkRecord creates a shadow and closes the holds that the two records had while unlinked. The
// shadow is stored at once, so that a lookup by key finds it within this step.
func (t *step) linkRecord(system string, id crdt.RecordID, key connectors.Key, generation uint64) (*shadow.Record, error) {
	r := &shadow.Record{
		ID: id, Key: key, Generation: generation, Binding: t.cfg.Systems[system].Binding.Revision(), Fields: map[crdt.Field]shadow.Field{},
	}
	t.markShadowDirty(system, r)
	_, _, err := shadow.DropUnlinked(t.tx, system, key)
	return r, errors.Join(err, t.closeHold(system, id, ""), t.closeHold(system, t.recordID(system, key), ""), shadow.Put(t.tx, system, r),
		t.openAbsenceHolds(system, id))
}

// systemsOf returns the names of the systems bound to a pact, sorted.
func (t *step) systemsOf(name crdt.Pact) []string {
	var out []string
	for system, sys := range t.cfg.Systems {
		if sys.Binding.Pact() == name {
			out = append(out, system)
		}
	}
	slices.Sort(out)
	return out
}

// pactOf returns the pact of a system, nil if this site has not accepted it.
func (t *step) pactOf(system string) *pact.Pact {
	sys, ok := t.cfg.Systems[system]
	if !ok {
		return nil
	}
	return t.cfg.Pacts[sys.Binding.Pact()]
}
