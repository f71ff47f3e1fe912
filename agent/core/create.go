package core

import (
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
)

// syncRemoteRecord handles a record from the feed that may have no local key yet, and creates it
// once it is live and complete. attempts counts earlier failures. absent is a create that was just
// proven not to have happened, or nil.
func (t *step) syncRemoteRecord(system string, id crdt.RecordID, attempts uint64, absent *intent) error {
	sh, err := t.loadShadow(system, id)
	if err = errors.Join(err, t.resumeMergeCopy(t.pactOf(system), id)); err != nil {
		return err
	}
	if sh != nil {
		return t.revisitLinked(system, sh)
	}
	if waits, err := t.deferCreateAfterRestart(system, id); err != nil || waits {
		return err
	}
	in, err := t.loadIntent(system, id)
	if err != nil {
		return err
	}
	if in != nil {
		return t.resolveAmbiguousCreate(system, in, attempts)
	}
	rc := &recordCtx{system: system, sys: t.cfg.Systems[system], pact: t.pactOf(system), rec: &connectors.Record{}}
	if target, _, err := t.mergeTargetOf(rc.pact, id); err != nil || !target.IsZero() {
		return err // merged into another record
	}
	if busy, err := t.hasOpenKeylessCreate(system); err != nil {
		return err
	} else if busy {
		return t.enqueueAt(system, recordItem(id), t.now+t.cfg.MinRetryDelay().Milliseconds())
	}
	life, err := t.desiredRegister(crdt.Key{Pact: rc.pact.Name, Type: rc.pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if err != nil || life.IsZero() || rc.pact.CheckFeedOp(&life.Op) != "" {
		return err
	}
	if l, err := crdt.DecodeLifecycle(life.Op.Value); err != nil || l.Deleted {
		return t.closeHoldWithCode(system, id, BrakeCreateIn.Code())
	}
	if blocked, err := t.checkEarlierLink(rc, id, &life); err != nil || blocked {
		return err
	}
	if known, err := t.deferCreateOnKeyMatch(rc, id, life.Op.ID(), attempts); err != nil || known {
		return err
	}
	in, err = t.planCreate(rc, id)
	if err != nil || in == nil {
		return err
	}
	if absent == nil || !absent.MayExist { // otherwise it passed the brake before the lookup
		if stopped, err := t.applyBrake(BrakeCreateIn, Hold{
			System: system, Record: id, Version: life.Op.ID(),
			Message: "more records were to be created here within an hour than the brake allows",
		}); err != nil || stopped {
			return err
		}
	}
	if h, ok, err := t.loadHold(system, id, ""); err != nil {
		return err
	} else if ok && h.Code != codeCreateRefused {
		err = t.closeHold(system, id, "")
		if err != nil {
			return err
		}
	} else if ok {
		return nil // the system rejected the create; wait for ReleaseHoldCommand
	}
	t.attempts = attempts
	if absent != nil {
		return t.startCreate(rc, in)
	}
	return t.createOrLookUp(rc, in, &life)
}

// createOrLookUp creates a record, but first looks for it if the store may have lost the memory of
// an earlier create.
func (t *step) createOrLookUp(rc *recordCtx, in *intent, life *crdt.Register) error {
	if mayExist, err := t.mayPredateRestore(life); err != nil {
		return err
	} else if mayExist {
		in.MayExist = true
		return errors.Join(t.addIntent(rc.system, in), t.markInDoubt(rc.system, in), t.enqueueNow(rc.system, recordItem(in.Record)))
	}
	if older, err := t.predatesStart(rc, life); err != nil {
		return err
	} else if older {
		return t.lookUpBeforeCreate(rc.system, in)
	}
	return t.startCreate(rc, in)
}

// checkEarlierLink reports whether a record without a shadow must not be created: it went out of
// scope here, an operator unlinked it, or its link names a local record that this store cannot
// identify. The last case opens a hold. A link to an unused key means that the record was deleted
// here, and does not prevent the create.
func (t *step) checkEarlierLink(rc *recordCtx, id crdt.RecordID, life *crdt.Register) (bool, error) {
	r, err := t.desiredRegister(life.Op.Key.Sibling(crdt.LinkField(t.cfg.Site, rc.system)))
	if err != nil || r.IsZero() || isNullLink(&r) {
		return !r.IsZero(), err
	}
	message := "the record is tied to a local one by a link that this store cannot read"
	switch t.linkStateOf(&r) {
	case linkStateUnlinked:
		return true, t.closeHoldWithCode(rc.system, id, codeLinkUnreadable)
	case linkStateLinked:
		key, err := seal.Open(t.linkKey(), &r.Op)
		if err != nil {
			return false, err
		}
		if _, taken, err := t.recordByKey(rc.system, connectors.Key(withoutCheckpoint(key).AsText())); err != nil || !taken {
			return false, err
		}
		message = "the record's local key " + key.AsText() + " belongs to another record now; run entente record link if it exists under another key"
	}
	return true, t.openHold(Hold{System: rc.system, Record: id, Code: codeLinkUnreadable, Version: life.Op.ID(), Message: message})
}

// hasOpenKeylessCreate reports whether a system without correlation keys has an open create. Such a
// system gets one create at a time, so that an unknown record of the agent's account can be
// attributed to it even after it was edited. An ambiguous create stops counting once a listing
// would have included it, so that other records do not share its wait.
func (t *step) hasOpenKeylessCreate(system string) (bool, error) {
	if t.cfg.Systems[system].Capabilities.Correlation {
		return false, nil
	}
	st, err := loadSystemState(t.tx, system)
	if err != nil {
		return false, err
	}
	open, err := t.listIntents(system)
	return slices.ContainsFunc(open, func(in *intent) bool {
		visible := t.cfg.visibleBy(system, in)
		overdue := in.ambiguous() && visible <= st.ListedMillis && visible < t.ambiguityDeadline(system, in)
		return in.Kind == connectors.WriteCreate && in.Key == "" && !in.MayExist && !overdue
	}), err
}

// startCreate starts the write of a planned create.
func (t *step) startCreate(rc *recordCtx, in *intent) error {
	writes := tuple{}
	maps.Copy(writes, rc.sys.Binding.OnCreate())
	for _, f := range sortedFields(in.Fields) {
		maps.Copy(writes, in.Fields[f].Writes)
	}
	w := connectors.Write{Kind: connectors.WriteCreate, Fields: writes}
	collapseSets(rc, &w)
	if rc.sys.Capabilities.Correlation {
		w.Correlation = in.Record.String()
	}
	return t.startWrite(rc.system, in, w)
}

// mayPredateRestore reports whether a record may have been created here during the time that a
// restored or rebuilt store has lost. life is its lifecycle register.
func (t *step) mayPredateRestore(life *crdt.Register) (bool, error) {
	f, err := inbox.GetFeed(t.tx, life.Op.Key.Pact)
	if f.RestoreHead == 0 {
		return false, err
	}
	return life.Origin.Epoch != f.Epoch || life.Origin.Offset <= f.RestoreHead, err // other epochs are older
}

// planCreate returns the intent for a create, or nil if the create has to wait. It opens holds for
// the fields that cannot be written.
func (t *step) planCreate(rc *recordCtx, id crdt.RecordID) (*intent, error) {
	if err := t.expandSets(rc, id); err != nil {
		return nil, err
	}
	in := &intent{Kind: connectors.WriteCreate, Record: id, Fields: map[crdt.Field]intentField{}}
	b := rc.sys.Binding
	receives := false
	for _, f := range b.Fields() {
		if !b.Receives(f) {
			continue
		}
		receives = true
		if isCounter(rc.pact, f) {
			if err := t.planCounterCreate(rc, id, f, in); err != nil {
				return nil, err
			}
			continue
		}
		field, ok := rc.pact.FieldForRegister(f)
		if !ok {
			continue
		}
		r, err := t.desiredRegister(crdt.Key{Pact: rc.pact.Name, Type: rc.pact.Record, Record: id, Field: f})
		if err != nil {
			return nil, err
		}
		deferred, err := t.isFieldDeferred(rc.system, id, f)
		if err != nil {
			return nil, err
		}
		if deferred {
			continue
		}
		required := field.Required && !field.Type.IsRef() // a create never waits for another record
		val, code, message := checkRegister(rc.pact, &r)
		if code == "register.empty" && !required {
			continue
		}
		var writes tuple
		quiet := false
		if code == "" {
			var problem *Problem
			if writes, problem = b.Put(f, val, nil); problem != nil {
				code, message, quiet = problem.Code, problem.Message, problem.Keep
			}
		}
		if h, refused, err := t.rejectionHold(rc.system, &r); err != nil {
			return nil, err
		} else if refused && code == "" {
			code, message, quiet = h.Code, h.Message, h.Quiet
		}
		if code != "" {
			if code == "register.empty" {
				return nil, nil // a required field has not arrived yet
			}
			if err := t.openHold(Hold{
				System: rc.system, Record: id, Field: f, Code: code, Message: message, Quiet: quiet, Version: r.Op.ID(),
			}); err != nil || required {
				return nil, err
			}
			continue
		}
		if val.IsNull() || len(writes) == 0 || b.UsesTransitions(f) { // transitions start from the system's initial status
			continue
		}
		version, err := t.shadowVersionOf(&r)
		if err != nil {
			return nil, err
		}
		in.Fields[f] = intentField{Writes: writes, Version: version}
	}
	if !receives || len(in.Fields) == 0 {
		return nil, nil
	}
	return in, nil
}

// rejectionHold returns the hold that blocks the version in r, if there is one.
func (t *step) rejectionHold(system string, r *crdt.Register) (h Hold, refused bool, err error) {
	h, ok, err := t.loadHold(system, r.Op.Key.Record, r.Op.Key.Field)
	if err != nil || !ok || r.IsZero() || h.Version != r.Op.ID() {
		return h, false, err
	}
	refused, err = t.holdBlocksVersion(&h, r.Op.ID())
	return h, refused, err
}

// resolveAmbiguousCreate looks for a record that may have been created. It retries the create only
// if the record is still absent after the system's staleness bound.
func (t *step) resolveAmbiguousCreate(system string, in *intent, attempts uint64) error {
	if in.awaitsDriver() {
		return nil // wait for the result
	}
	if in.State == stateDone {
		return t.enqueueNow(system, keyItem(in.Key))
	}
	if err := t.clampIntentTime(system, in); err != nil {
		return err
	}
	if t.cfg.Systems[system].Capabilities.Correlation {
		in.Attempts = attempts
		return t.startLookUp(system, in)
	}
	if absent, err := t.listingProvesAbsence(system, in); err != nil || !absent {
		wait := max(t.ambiguityDeadline(system, in)-t.now, t.cfg.MinRetryDelay().Milliseconds())
		return errors.Join(err, t.enqueueAt(system, recordItem(in.Record), t.now+wait))
	}
	return t.retryCreate(system, in)
}

// startLookUp searches for the result of a create by its correlation key.
func (t *step) startLookUp(system string, in *intent) error {
	in.State, in.CalledMillis = stateLookingUp, t.now
	t.addEffect(Find{System: system, Intent: in.ID, Correlation: in.Record.String()})
	return errors.Join(t.addInFlight(system, t.cfg.cost(system, callFind)), t.saveIntent(system, in))
}

// retryCreate abandons a create that is proven not to have happened, and starts over.
func (t *step) retryCreate(system string, in *intent) error {
	if err := t.abandonIntent(system, in); err != nil {
		return err
	}
	return t.syncRemoteRecord(system, in.Record, in.Attempts, in)
}

// listingProvesAbsence reports whether a create without a correlation key has certainly not
// happened: a complete listing started after the deadline, and every unlinked record in it was read
// (see findOwnCreate).
func (t *step) listingProvesAbsence(system string, in *intent) (bool, error) {
	st, err := loadSystemState(t.tx, system)
	if err != nil || st.ListedMillis < t.ambiguityDeadline(system, in) || st.ListedMillis > t.now {
		return false, err // too early, or the clock went back
	}
	unread, err := t.hasUnreadUnlinked(system)
	return !unread, err
}

// hasUnreadUnlinked reports whether the read of an unlinked local record is queued.
func (t *step) hasUnreadUnlinked(system string) (waits bool, err error) {
	return waits, t.tx.Scan(pack.Key(tableWork, system), nil, func(key, _ []byte) error {
		parts, err := pack.Parts(key, 2)
		if err != nil {
			return err
		}
		it, err := parseWorkItem(parts[1])
		if err != nil || it.kind != itemKey {
			return err
		}
		if _, known, err := t.recordByKey(system, connectors.Key(it.name)); err != nil || known {
			return err
		}
		waits = true
		return store.ErrStop
	})
}

// keylessStalenessFactor multiplies the staleness bound for a create without a correlation key. A
// listing has a record only at the position of its newest change, so each edit hides it for one
// more bound.
const keylessStalenessFactor = 3

// minStoredBytesPerSecond is the slowest assumed rate at which a system stores a fully received
// file. It keeps storing the file after the sender has crashed or timed out.
const minStoredBytesPerSecond = 1 << 20

// ambiguityDeadline returns the time from which a write that is not visible counts as failed.
func (t *step) ambiguityDeadline(system string, in *intent) int64 { return t.cfg.retryAt(system, in) }

// visibleBy returns the time by which a write is visible if it took effect at once.
func (c *Config) visibleBy(system string, in *intent) int64 {
	caps := c.Systems[system].Capabilities
	stale := max(caps.MaxStaleness, c.MinAmbiguousWaitOrDefault())
	if in.Kind == connectors.WriteCreate && !caps.Correlation {
		stale *= keylessStalenessFactor
	}
	return in.SinceMillis + stale.Milliseconds() + in.Entry.Bytes*1000/minStoredBytesPerSecond
}

// handleFound handles the result of a lookup by correlation key.
func (t *step) handleFound(e Found) error {
	system, in, err := t.loadIntentByID(e.Intent)
	if err != nil || in == nil || in.State != stateLookingUp || system != e.System {
		return err
	}
	in.State = stateInDoubt
	if err := errors.Join(t.addInFlight(system, -t.cfg.cost(system, callFind)), t.saveIntent(system, in)); err != nil {
		return err
	}
	it := recordItem(in.Record)
	if e.Fault != nil && in.isPrecaution() && t.pactOf(system) != nil {
		return t.failPrecautionLookup(e, in)
	}
	if e.Fault != nil {
		return t.retryLater(system, it, in.Attempts, e.Fault.RetryAfter)
	}
	if t.pactOf(system) == nil {
		return t.enqueueNow(system, it)
	}
	for _, key := range e.Keys {
		if _, taken, err := t.recordByKey(system, key); err != nil {
			return err
		} else if taken {
			continue // a user's copy of a record has the same correlation key
		}
		if err := t.linkCreatedRecord(system, in, key); err != nil {
			return err
		}
		in.State, in.SinceMillis = stateDone, t.now
		return errors.Join(t.saveIntent(system, in), t.enqueueNow(system, keyItem(key)))
	}
	// Use the start time of the lookup, because its result may be stale.
	if in.CalledMillis > t.now {
		return t.enqueueAt(system, it, t.now+t.cfg.MinRetryDelay().Milliseconds()) // the clock went back
	}
	if wait := t.ambiguityDeadline(system, in) - in.CalledMillis; wait > 0 {
		return t.enqueueAt(system, it, t.now+min(wait, max(t.cfg.MinRetryDelay().Milliseconds(), wait/4)))
	}
	return t.retryCreate(system, in)
}

// linkCreatedRecord links a record to the local key that the agent's create returned. Without a
// key, the create is in doubt.
func (t *step) linkCreatedRecord(system string, in *intent, key connectors.Key) error {
	if key == "" {
		in.State = stateInDoubt
		return nil
	}
	in.Key = key
	generation := t.self.Generation
	if in.MayExist {
		generation = 0 // ops may have been lost: see mayBeUnpublishedEdit
	}
	if err := t.unlinkReusedKey(system, key, in.Record); err != nil {
		return err
	}
	sh, err := t.linkRecord(system, in.Record, key, generation)
	if err != nil {
		return err
	}
	if err := errors.Join(t.dropBrakePass(system, in.Record, ""), t.enqueueIfMerged(system, in.Record)); err != nil {
		return err
	}
	return t.emitLink(system, sh.ID, key)
}

// emitLink publishes a record's local key in its sealed link register.
func (t *step) emitLink(system string, id crdt.RecordID, key connectors.Key) error {
	return t.emitLinkValue(system, id, value.Text(string(key)))
}

// emitLinkValue sets the link register of a record, unless only the checkpoint would change. See
// linkStateOf for the values.
func (t *step) emitLinkValue(system string, id crdt.RecordID, link value.Value) error {
	p := t.pactOf(system)
	key := crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: crdt.LinkField(t.cfg.Site, system)}
	r, err := t.desiredRegister(key)
	if err != nil {
		return err
	}
	if old, err := seal.Open(t.linkKey(), &r.Op); err == nil && withoutCheckpoint(old).Equal(withoutCheckpoint(link)) {
		return nil
	} else if err := t.preserveUnlink(system, old); err != nil {
		return err
	}
	base, err := t.shadowVersionOf(&r)
	if err != nil {
		return err
	}
	_, _, err = t.emitOp(opSpec{
		key: key, value: link, sealed: true, system: system,
		base: base.Base(), above: r.Op.Stamp, when: editTime{class: crdt.EvidencePoll},
	})
	return err
}
