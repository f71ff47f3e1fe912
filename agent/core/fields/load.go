package fields

import (
	"iter"
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// newState returns the state of the record in rc, without stored facts. It is valid until the next call.
func newState(t *txn.Txn, rc *record.Context) *plan.State {
	s := t.Facts.Reset()
	s.Agent, s.System, s.Sys, s.Configured, s.Pact = t.Agent(), rc.System, &rc.Sys, t.Config.Systems[rc.System].Binding, rc.Pact
	s.Rec, s.ClockAhead, s.Released, s.OwnAccount, s.Foreign = rc.Rec, rc.ClockAhead, rc.Released, rc.OwnAccount, foreignFields(rc)
	s.Shadow, s.LastWrite, s.Unconfirmed, s.Unloaded = rc.Shadow, rc.LastWrite, rc.Unconfirmed, plan.AllFacts
	// These facts are known not to exist, which saves the plans of most records a round.
	if _, expanded := rc.Sys.Binding.(*expandedBinding); !expanded {
		s.Unloaded &^= plan.FactSets | plan.FactElement
	}
	if b, wrapped := withoutRefs(rc.Sys.Binding); wrapped {
		sys := rc.Sys
		sys.Binding, s.Sys = b, &sys
	} else {
		s.Unloaded &^= plan.FactConversion
	}
	return s
}

// withoutRefs removes the wrapper that translates references from b, and reports whether there was one. That wrapper
// reads the store, so a plan gets its results as facts.
func withoutRefs(b model.Binding) (_ model.Binding, wrapped bool) {
	expanded, ok := b.(*expandedBinding)
	if !ok {
		return refs.UnwrapBinding(b)
	}
	inner, wrapped := refs.UnwrapBinding(expanded.Binding)
	if !wrapped {
		return b, false
	}
	plain := *expanded
	plain.Binding, plain.sys.Binding = inner, inner
	return &plain, true
}

// sharedFacts are the facts that a follower takes from the record that it follows.
const sharedFacts = plan.FactRegister | plan.FactDelivered | plan.FactReceived

// load adds the facts in needs to s.
func load(t *txn.Txn, rc *record.Context, s *plan.State, needs []plan.Need) error {
	for _, need := range needs {
		for fact := range eachFact(need.Facts & s.Unloaded &^ plan.FieldFacts) {
			if err := loadRecordFact(t, rc, s, fact); err != nil {
				return err
			}
		}
		if need.Facts&plan.FieldFacts == 0 {
			continue
		}
		state := t.Facts.Field(need.Field)
		if need.Conversion != nil {
			state.Conversions = append(state.Conversions, convert(rc.Sys.Binding, need.Field, *need.Conversion))
			continue
		}
		key := record.Key(rc.Pact, s.Shadow.ID, need.Field)
		for fact := range eachFact(need.Facts & plan.FieldFacts &^ state.Loaded) {
			if key.Record = s.Shadow.ID; fact&sharedFacts != 0 {
				key.Record = s.Shadow.Shared()
			}
			if err := loadFieldFact(t, rc, key, state, fact); err != nil {
				return err
			}
			state.Loaded |= fact
		}
	}
	return t.Err()
}

// eachFact returns the single facts of a set.
func eachFact(facts plan.Fact) iter.Seq[plan.Fact] {
	return func(yield func(plan.Fact) bool) {
		for facts != 0 && yield(facts&-facts) {
			facts &= facts - 1
		}
	}
}

func convert(b model.Binding, f crdt.Field, c plan.Conversion) *plan.Conversion {
	if c.Put {
		c.Writes, c.Problem = b.Put(f, c.Value, c.Local)
	} else {
		c.Value, c.Problem = b.Get(f, c.Local)
	}
	return &c
}

// loadFieldFact adds one fact about the register key to s.
func loadFieldFact(t *txn.Txn, rc *record.Context, key crdt.Key, s *plan.FieldState, fact plan.Fact) (err error) {
	var r crdt.Register
	switch fact {
	case plan.FactRegister:
		r, err = t.DesiredRegister(key)
		s.Register = txn.OpenRegister(t, rc.Pact, &r)
	case plan.FactDelivered:
		if s.Register != nil && !s.Register.Origin.IsZero() { // it is the received version
			r = s.Register.Register
		} else {
			r, err = txn.ReceivedRegister(t, key)
		}
		s.Delivered = shadow.Version{ID: r.Op.ID(), Stamp: r.Op.Stamp, Origin: r.Origin}
	case plan.FactReceived:
		r, err = txn.ReceivedRegister(t, key)
		s.Received = txn.OpenRegister(t, rc.Pact, &r)
	case plan.FactParts:
		s.Parts, err = loadCounter(t, rc.Pact, key)
	case plan.FactHold:
		all, _ := waits.LoadHolds(t.Tx, rc.System, key.Record)
		if h, ok := all.Hold(key.Field); ok {
			s.Hold = &h
		}
		if d := all.Decision(key.Field); d.Kind == model.Skipped {
			s.Skip = &d
		}
	case plan.FactPass:
		s.Pass, err = loadPass(t, rc.System, key)
	case plan.FactLoop:
		s.Loop, err = loadLoop(t, rc.System, key.Record, key.Field)
	case plan.FactElement:
		s.Element = describeElement(rc.Sys.Binding, key.Field)
	case plan.FactSeal:
		s.Unsealable = record.CheckKey(t, key)
	case plan.FactConflicts:
		s.Conflicts, err = LoadConflicts(t, key)
	case plan.FactDefended:
		s.Defended, err = LoadDefended(t, rc.System, key.Record, key.Field)
	case plan.FactDefendedOp:
		r, err = FindDefendedOp(t, rc.System, key)
		s.DefendedOp = txn.OpenRegister(t, rc.Pact, &r)
	}
	return err
}

// loadRecordFact adds one fact about the record to s.
func loadRecordFact(t *txn.Txn, rc *record.Context, s *plan.State, fact plan.Fact) (err error) {
	s.Unloaded &^= fact
	key := record.Key(rc.Pact, s.Shadow.ID, "")
	switch fact {
	case plan.FactOutbox:
		if s.Erased, err = txn.IsErased(t, key); err != nil {
			return err
		}
		s.NextSeq, err = record.NextSeq(t, key.Pact)
	case plan.FactPending:
		s.Pending, err = t.PendingEntriesOf(key)
	case plan.FactOutdated:
		s.Outdated, err = listOutdated(t, rc)
	case plan.FactFeed:
		feed, err := inbox.GetFeed(t.Tx, key.Pact)
		s.Feed = plan.Feed{Offset: feed.Offset, Head: feed.Head, Lineage: feed.Lineage}
		return err
	case plan.FactLost:
		s.Lost, err = LoadLost(t, rc.Pact, key)
	case plan.FactSkipped:
		all, _ := waits.LoadHolds(t.Tx, rc.System, key.Record)
		for _, d := range all.Decisions {
			if d.Kind == model.Skipped {
				s.Skipped = append(s.Skipped, d.Field)
			}
		}
	case plan.FactAllowedOut:
		s.AllowedOut, err = waits.BrakeRemaining(t, rc.System, model.BrakeChangeOut)
	case plan.FactAllowedIn:
		s.AllowedIn, err = waits.BrakeRemaining(t, rc.System, model.BrakeChangeIn)
	case plan.FactBackfill:
		s.BackfilledUntil, err = intents.BackfilledUntil(t, rc.System, key.Record)
	case plan.FactSibling:
		s.HasSibling, err = hasSibling(t, rc)
	case plan.FactSets:
		s.Sets = describeSets(rc.Sys.Binding)
	case plan.FactCopies:
		s.Copies, err = loadCopies(t, rc)
	case plan.FactCheckpoint:
		s.Checkpoint, err = record.SavedCheckpoint(t, rc)
	case plan.FactInbox:
		s.OnlySystem = len(t.SystemsFor(key.Pact, key.Type)) == 1
		s.Inbox, err = inbox.OfRecord(t.Tx, key)
	}
	return err
}

func loadPass(t *txn.Txn, system string, key crdt.Key) (*model.Decision, error) {
	d, err := waits.DecisionOn(t.Tx, &model.Hold{System: system, Record: key.Record, Field: key.Field})
	if d.Kind != model.Approved {
		return nil, err
	}
	return &d, nil
}

func listOutdated(t *txn.Txn, rc *record.Context) (outdated []crdt.Field, err error) {
	for _, f := range rc.Sys.Binding.Fields() {
		id, err := txn.DesiredID(t, rc.Key(f))
		if err != nil {
			return nil, err
		}
		if id != rc.Shadow.Fields.Get(f).Version.ID {
			outdated = append(outdated, f)
		}
	}
	return outdated, nil
}

func hasSibling(t *txn.Txn, rc *record.Context) (bool, error) {
	for _, system := range slices.Concat(rc.Sys.Siblings, rc.Sys.NeighborNames()) {
		id, linked, err := t.RecordByKey(system, rc.Rec.Key)
		if err != nil {
			return false, err
		}
		if !linked {
			continue
		}
		sh, err := t.LoadShadow(system, id)
		if err != nil {
			return false, err
		}
		if sh != nil && !sh.State().IsPaused() {
			return true, nil
		}
	}
	return false, nil
}

func loadCopies(t *txn.Txn, rc *record.Context) (map[plan.EntryKey]crdt.Stamp, error) {
	copies := map[plan.EntryKey]crdt.Stamp{}
	for _, rule := range rc.Sys.Binding.Collections() {
		links, err := shadow.EntryLinks(t.Tx, rc.System, rc.Shadow.ID, rule.Collection())
		if err != nil {
			return nil, err
		}
		for _, e := range rc.Rec.Children[rule.Collection()] {
			child, copied := t.CorrelatedID(rc.Pact, e.Correlation)
			if link, linked := links[e.Key]; linked {
				child, copied = link.Child, !link.CreatedHere
			}
			if !copied || !e.Author.Self {
				continue
			}
			life, err := t.DesiredRegister(rc.ChildKey(rule.Field(), child, crdt.FieldLifecycle))
			if err != nil {
				return nil, err
			}
			copies[plan.EntryKey{Collection: rule.Collection(), Key: e.Key}] = life.Op.Stamp
		}
	}
	return copies, nil
}
