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
	s := &step{tx: tx, cfg: cfg, now: ev.now(), shadows: map[shadowKey]*cachedShadow{}}
	if err := s.runEvent(ev); err != nil {
		return nil, fmt.Errorf("agent core: %T: %w", ev, err)
	}
	return s.effects, nil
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

func (s *step) runEvent(ev Event) error {
	known, err := s.loadIdentity()
	if err != nil {
		return err
	}
	if opened, ok := ev.(Opened); ok {
		err = errors.Join(s.handleOpened(opened), s.applyInitialPauses(opened.Pauses))
	} else if !known {
		return ErrUnopened
	} else if s.self.Superseded != 0 {
		return fmt.Errorf("%w: its incarnation is %d", ErrSuperseded, s.self.Superseded)
	} else {
		err = s.dispatchEvent(ev)
	}
	if err = errors.Join(err, s.refErr); err != nil {
		return err
	}
	if s.self.Superseded != 0 { // discard all other effects
		s.effects = []Effect{Notice{Kind: NoticeSuperseded}, Wake{AtMillis: s.now}}
		return errors.Join(s.flushShadows(), s.flushJournal())
	}
	for _, name := range slices.Sorted(maps.Keys(s.cfg.Systems)) {
		paused, err := s.refreshPause(name)
		switch {
		case err != nil:
		case paused:
			err = s.clearCanceledJob(name)
		default:
			err = errors.Join(s.scheduleWork(name), s.scheduleTransfers(name))
		}
		if err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.publish)) {
		s.addEffect(Publish{Pact: name, Rewind: s.publish[name]})
	}
	return errors.Join(s.flushShadows(), s.flushJournal())
}

func (s *step) dispatchEvent(ev Event) error {
	ev, err := s.deferIfPaused(ev)
	if err != nil {
		return err
	}
	if refused, err := s.refuseBeforeHandshake(ev); err != nil || refused {
		return err
	}
	switch e := ev.(type) {
	case Handshake:
		return s.handleHandshake(e)
	case FeedBatch:
		return s.handleFeedBatch(e)
	case ReseedAcked:
		return s.handleReseedAcked(e)
	case Acked:
		return s.handleAcked(e)
	case Listed:
		return s.handleListed(e)
	case Hinted:
		return s.handleHinted(e)
	case SyncRequested:
		return s.handleSyncRequested(e)
	case Observed:
		return s.handleObserved(e)
	case ReadFailed:
		return s.handleReadFailed(e)
	case Written:
		return s.handleWritten(e)
	case Found:
		return s.handleFound(e)
	case AttachmentRead:
		return s.handleAttachmentRead(e)
	case AttachmentFetched:
		return s.handleAttachmentFetched(e)
	case ReleaseHoldCommand:
		return s.handleReleaseHold(e)
	case StartJobCommand:
		return s.handleStartJob(e)
	case SetJobStateCommand:
		return s.handleSetJobState(e)
	case RereadFeed:
		return s.handleRereadFeed(e)
	case JobListed:
		return s.handleJobListed(e)
	case ResolveHoldCommand:
		return s.handleResolveHold(e)
	case ResolveBrakeCommand:
		return s.handleResolveBrake(e)
	case RestoreCommand:
		return s.handleRestore(e)
	case UndoCommand:
		return s.handleUndo(e)
	case LinkCommand:
		return s.handleLink(e)
	case PairCommand:
		return s.handlePair(e)
	case ExcludeCommand:
		return s.handleExclude(e)
	case MergeCommand:
		return s.handleMerge(e)
	case PauseCommand:
		return s.handlePause(e)
	case ResumeCommand:
		return s.handleResume(e)
	case Woken:
		return s.handleWoken()
	}
	return fmt.Errorf("%w: %T", ErrUnknownEvent, ev)
}

func (s *step) addEffect(e Effect) { s.effects = append(s.effects, e) }

// requestPublish adds a Publish effect for a pact at the end of the step.
func (s *step) requestPublish(name crdt.Pact, rewind bool) {
	if s.publish == nil {
		s.publish = map[crdt.Pact]bool{}
	}
	s.publish[name] = s.publish[name] || rewind
}

// loadShadow returns the cached shadow of a record in a system, or nil if it is not linked. Call
// markShadowDirty after changing it.
func (s *step) loadShadow(system string, id crdt.RecordID) (*shadow.Record, error) {
	at := shadowKey{system, id}
	if c, ok := s.shadows[at]; ok {
		return c.record, nil
	}
	r, ok, err := shadow.Get(s.tx, system, id)
	if err != nil {
		return nil, err
	}
	if !ok {
		r = nil
	}
	s.shadows[at] = &cachedShadow{record: r}
	s.shadowOrder = append(s.shadowOrder, at)
	return r, nil
}

// markShadowDirty marks r to be stored at the end of the step.
func (s *step) markShadowDirty(system string, r *shadow.Record) {
	at := shadowKey{system, r.ID}
	c, ok := s.shadows[at]
	if !ok {
		c = &cachedShadow{}
		s.shadows[at] = c
		s.shadowOrder = append(s.shadowOrder, at)
	}
	c.record, c.dirty = r, true
}

func (s *step) flushShadows() error {
	for _, at := range s.shadowOrder {
		c := s.shadows[at]
		if !c.dirty {
			continue
		}
		if err := shadow.Put(s.tx, at.system, c.record); err != nil {
			return err
		}
	}
	return nil
}

// linkRecord creates a shadow and closes the holds that the two records had while unlinked. The
// shadow is stored at once, so that a lookup by key finds it within this step.
func (s *step) linkRecord(system string, id crdt.RecordID, key connectors.Key, generation uint64) (*shadow.Record, error) {
	r := &shadow.Record{
		ID: id, Key: key, Generation: generation, Binding: s.cfg.Systems[system].Binding.Revision(), Fields: map[crdt.Field]shadow.Field{},
	}
	s.markShadowDirty(system, r)
	_, _, err := shadow.DropUnlinked(s.tx, system, key)
	return r, errors.Join(err, s.closeHold(system, id, ""), s.closeHold(system, s.recordID(system, key), ""), shadow.Put(s.tx, system, r),
		s.openAbsenceHolds(system, id))
}

// systemsOf returns the names of the systems bound to a pact, sorted.
func (s *step) systemsOf(name crdt.Pact) []string {
	var out []string
	for system, sys := range s.cfg.Systems {
		if sys.Binding.Pact() == name {
			out = append(out, system)
		}
	}
	slices.Sort(out)
	return out
}

// pactOf returns the pact of a system, nil if this site has not accepted it.
func (s *step) pactOf(system string) *pact.Pact {
	sys, ok := s.cfg.Systems[system]
	if !ok {
		return nil
	}
	return s.cfg.Pacts[sys.Binding.Pact()]
}
