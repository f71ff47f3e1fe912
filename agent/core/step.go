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

// Errors of Step. None of them is caused by what a system or a hub says.
var (
	ErrUnopened     = errors.New("agent core: the first event must be Opened")
	ErrUnknownEvent = errors.New("agent core: unknown event")
	// ErrSuperseded is of every event after another copy of this agent has taken over,
	// until Opened.TakeOver.
	ErrSuperseded = errors.New("another copy of this agent has taken over")
)

// Step takes one event and returns what to do after tx committed. An error
// means that the store failed or that its bytes cannot be read; the caller rolls
// back and nothing happened. Equal store, configuration and event give equal
// writes and effects.
func Step(tx store.Tx, cfg *Config, ev Event) ([]Effect, error) {
	s := &step{tx: tx, cfg: cfg, now: ev.now(), shadows: map[shadowKey]*cachedShadow{}}
	if err := s.runEvent(ev); err != nil {
		return nil, fmt.Errorf("agent core: %T: %w", ev, err)
	}
	return s.effects, nil
}

// step is the work of one event.
type step struct {
	tx      store.Tx
	cfg     *Config
	now     int64
	self    identity
	effects []Effect

	shadows     map[shadowKey]*cachedShadow
	shadowOrder []shadowKey            // of shadows, as first touched
	pendingOps  map[crdt.Key][]crdt.Op // by record, once asked for: see pendingOpsOf
	publish     map[crdt.Pact]bool
	lines       []recordLines // for the journal
	collectOps  bool          // keep what is said
	emitted     []crdt.Op

	// refErr is what the store answered while a link was looked up: see pointing.
	refErr error

	// readStart is when the read of what is at hand began, 0 for now.
	readStart int64
	// attempts is how often the item at hand failed before.
	attempts uint64
	// usedBytes counts the entries, ties and holds that this step changed: see maxStepBytes.
	usedBytes int
}

type shadowKey struct {
	system string
	record crdt.RecordID
}

type cachedShadow struct {
	record *shadow.Record // nil: not linked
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
	if s.self.Superseded != 0 { // nothing that this step wanted is done any more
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
		return s.handleReseedAck(e)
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
		return s.handleMissing(e)
	case Written:
		return s.handleWritten(e)
	case Found:
		return s.handleFound(e)
	case AttachmentRead:
		return s.handleAttachmentRead(e)
	case AttachmentFetched:
		return s.handleAttachmentFetched(e)
	case ReleaseHoldCommand:
		return s.handleReleased(e)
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

// requestPublish notes that the outbox of a pact has something to send.
func (s *step) requestPublish(name crdt.Pact, rewind bool) {
	if s.publish == nil {
		s.publish = map[crdt.Pact]bool{}
	}
	s.publish[name] = s.publish[name] || rewind
}

// loadShadow returns the shadow of a record in a system, nil if it is not linked.
// Changes must be announced with touch.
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

// markShadowDirty announces that r, the shadow of a record in a system, is new or changed.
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

// linkRecord makes a new shadow, written through at once so that a look-up by key
// sees it within this step. What waited because the two were not linked is over.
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
