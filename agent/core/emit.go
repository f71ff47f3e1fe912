package core

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/hlc"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
)

// editTime is when an edit was made, on the system's clock.
type editTime struct {
	at    time.Time
	class crdt.EvidenceClass
	// uncertainty is how much earlier the edit may have been made.
	uncertainty time.Duration
	by          string // the system's name for the editor; "" if unknown
}

// opSpec describes an op that has no stamp or sequence number yet.
type opSpec struct {
	key    crdt.Key
	value  value.Value
	sealed bool // seal the value with the link key
	base   crdt.Base
	above  crdt.Stamp // the stamp must be greater than this
	when   editTime
	ahead  time.Duration // how far the system's clock is ahead of the agent's
	system string
	code   string // for the journal; "" for a user's edit
}

// clampReportThreshold is how far in the future an edit must be dated to be reported as clamped.
// Less is ordinary clock skew.
const clampReportThreshold = 5 * time.Second

// emitOp assigns a stamp and a sequence number and appends the op to the outbox. If the op cannot
// be stamped or is too large, emitOp opens a hold and returns false.
func (t *step) emitOp(d opSpec) (v shadow.Version, ok bool, err error) {
	now := t.now - t.self.AheadMillis
	at := now
	if !d.when.at.IsZero() {
		at = d.when.at.Add(-d.ahead).UnixMilli() - t.self.AheadMillis
	}
	stamp, err := hlc.Next(at, now, d.above)
	if err != nil {
		return v, false, t.openHold(Hold{
			System: d.system, Record: d.key.Record, Field: d.key.Field, Code: "stamp.exhausted",
			Message: "no stamp is left above the version that was edited", Outgoing: true,
		})
	}
	op := crdt.Op{
		Key: d.key, Stamp: stamp, Author: t.author(), Base: d.base,
		PactVersion: t.cfg.Pacts[d.key.Pact].Version,
		Binding:     t.cfg.Systems[d.system].Binding.Revision(),
		Evidence:    crdt.Evidence{Class: d.when.class, UncertaintyMillis: uint32(min(max(d.when.uncertainty.Milliseconds(), 0), 1<<32-1))},
	}
	finish := func(op *crdt.Op) (err error) {
		if d.sealed {
			op.Value, err = seal.Seal(t.linkKey(), op, d.value)
		}
		return err
	}
	if !d.sealed {
		op.Value = seal.Plain(d.value)
	}
	if len(op.Value) > crdt.ValueBytesMax {
		return v, false, t.openHold(Hold{
			System: d.system, Record: d.key.Record, Field: d.key.Field, Code: "op.oversize",
			Message: fmt.Sprintf("the value has %d bytes, limit %d", len(op.Value), crdt.ValueBytesMax), Outgoing: true,
		})
	}
	op, err = t.appendToOutbox(op, finish)
	if err != nil {
		return v, false, err
	}
	t.requestPublish(d.key.Pact, false)
	version := shadow.Version{ID: op.ID(), Stamp: op.Stamp, Origin: d.base.Origin}
	if isCheckpoint(&op) {
		return version, true, nil
	}
	if t.collectOps {
		t.emitted = append(t.emitted, op)
	}
	note := ""
	if ahead := time.Duration(at-now) * time.Millisecond; ahead > clampReportThreshold {
		d.code = cmp.Or(d.code, "stamp.clamped")
		note = fmt.Sprintf("the system dates it %s ahead; it counts as made now", ahead.Round(time.Second))
		t.addEffect(Notice{Kind: NoticeClamped, System: d.system, Pact: d.key.Pact, Record: d.key.Record, Field: d.key.Field})
	}
	t.addJournalLine(d.key.Pact, d.key.Record, journal.Line{
		Kind: journal.Edited, System: d.system, Field: d.key.Field, Op: op.ID(), Base: op.Base.Pred, Stamp: op.Stamp,
		Evidence: op.Evidence, Binding: op.Binding, By: d.when.by, Code: d.code, Note: note,
	})
	return version, true, nil
}

// enqueueInOtherSystems enqueues a record in all systems of a pact except from.
func (t *step) enqueueInOtherSystems(from string, name crdt.Pact, record crdt.RecordID) error {
	for _, system := range t.systemsOf(name) {
		if system == from {
			continue
		}
		sh, err := t.loadShadow(system, record)
		if err != nil {
			return err
		}
		it := recordItem(record)
		if sh != nil {
			it = keyItem(sh.Key)
		}
		if err := t.enqueueNow(system, it); err != nil {
			return err
		}
	}
	return nil
}

// fillVersionOrigin sets the origin of a version if the feed has delivered it since.
func (t *step) fillVersionOrigin(key crdt.Key, v shadow.Version) (shadow.Version, error) {
	if v.ID.IsZero() {
		return v, nil
	}
	r, err := inbox.Register(t.tx, key)
	if err == nil && r.Op.ID() == v.ID && !r.Origin.IsZero() {
		v.Origin = r.Origin
	}
	return v, err
}

// shadowVersionOf returns the version in r in the form that a shadow stores.
func (t *step) shadowVersionOf(r *crdt.Register) (shadow.Version, error) {
	v := shadow.Version{ID: r.Op.ID(), Stamp: r.Op.Stamp, Origin: r.Origin}
	if !v.Origin.IsZero() {
		return v, nil
	}
	v.Origin = r.Op.Base.Origin // a pending op inherits the origin of its base
	return t.fillVersionOrigin(r.Op.Key, v)
}

// calibrateClock lowers the stored clock correction when the agent's clock is less far ahead of the
// hub's than before. Otherwise edits would be backdated forever. hubMillis is the hub's clock, or 0
// if unknown.
func (t *step) calibrateClock(hubMillis int64) error {
	if ahead := max(t.now-hubMillis, 0); hubMillis > 0 && ahead < t.self.AheadMillis {
		t.self.AheadMillis = ahead
		return t.saveIdentity()
	}
	return nil
}

// handleAcked applies the hub's results for published ops.
func (t *step) handleAcked(e Acked) error {
	f, err := inbox.GetFeed(t.tx, e.Pact)
	if err != nil || f.Epoch != e.Epoch {
		return err
	}
	if err := t.calibrateClock(e.HubMillis); err != nil {
		return err
	}
	for _, result := range e.Results {
		entry, ok, err := outbox.Find(t.tx, e.Pact, result.Op)
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		switch result.Outcome {
		case OutcomeApplied:
			if !entry.Acked && !isCheckpoint(&entry.Op) {
				t.addJournalLine(e.Pact, entry.Op.Key.Record, journal.Line{Kind: journal.Accepted, Field: entry.Op.Key.Field, Op: result.Op, Stamp: entry.Op.Stamp})
			}
			err = errors.Join(outbox.Ack(t.tx, entry, result.Offset), t.wakeAwaitingRecord(&entry))
		case OutcomeRefused:
			err = t.handleRefusedOp(entry, result.Reason, e.HubMillis)
		default:
			t.requestPublish(e.Pact, true)
		}
		if err != nil {
			return err
		}
	}
	return t.trimOutbox(&f, e.Pact)
}

// trimOutbox removes the acknowledged ops that the feed has covered. It waits until the feed is
// caught up: before that, the version that replaced an op may still lie ahead, and losing the hub
// would lose both.
func (t *step) trimOutbox(f *inbox.Feed, name crdt.Pact) error {
	if f.Offset < f.Head {
		return nil
	}
	more, err := outbox.DropCovered(t.tx, name, f.Offset)
	if more {
		t.addEffect(Wake{AtMillis: t.now})
	}
	return err
}

// trimOutboxes continues the trimming that did not fit in earlier steps.
func (t *step) trimOutboxes() error {
	for _, name := range slices.Sorted(maps.Keys(t.cfg.Pacts)) {
		f, err := inbox.GetFeed(t.tx, name)
		if err == nil && f.CaughtUp {
			err = t.trimOutbox(&f, name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// handleRefusedOp drops an op that the hub refused permanently. If a later op was made on it, that
// op is rebased. Otherwise the value is reissued with a corrected stamp, or held for an operator.
func (t *step) handleRefusedOp(e outbox.Entry, reason string, hubMillis int64) error {
	const superseded = "author.superseded"
	if reason == superseded && e.Op.Author == t.author() {
		return t.markSuperseded(t.self.Incarnation + 1)
	}
	if e.Op.Key.Record == crdt.LeaseRecord() {
		return t.dropRefusedLease(e, reason)
	}
	t.addEffect(Notice{Kind: NoticeRefused, Pact: e.Op.Key.Pact, Record: e.Op.Key.Record, Field: e.Op.Key.Field, Code: reason})
	t.addJournalLine(e.Op.Key.Pact, e.Op.Key.Record, journal.Line{Kind: journal.Refused, Field: e.Op.Key.Field, Op: e.Op.ID(), Stamp: e.Op.Stamp, Code: reason})
	pending, err := outbox.Pending(t.tx, e.Op.Key)
	if err != nil {
		return err
	}
	if err := t.dropFromOutbox(e); err != nil {
		return err
	}
	base := e.Base()
	onBase := shadow.Version{ID: base.Pred, Origin: base.Origin}
	if cur, err := t.desiredRegister(e.Op.Key); err != nil {
		return err
	} else if cur.Op.ID() == base.Pred {
		onBase.Stamp = cur.Op.Stamp
	}
	for _, later := range pending {
		if later.Base().Pred == e.Op.ID() {
			return errors.Join(
				outbox.Rebase(t.tx, later, base),
				t.replaceVersion(e.Op.Key, e.Op.ID(), onBase))
		}
	}
	if reason == "stamp.future" || reason == "stamp.base" || reason == "seq.reused" || reason == superseded {
		reissued, ok, err := t.restampOp(e, reason, hubMillis)
		if err != nil {
			return err
		}
		if ok {
			return t.replaceVersion(e.Op.Key, e.Op.ID(), reissued)
		}
	}
	for _, system := range t.systemsOf(e.Op.Key.Pact) {
		sh, err := t.loadShadow(system, e.Op.Key.Record)
		if err != nil {
			return err
		}
		if sh != nil && sh.Fields[e.Op.Key.Field].Version.ID != e.Op.ID() && !e.Op.Key.Field.Reserved() {
			continue // another system made the edit
		}
		if err := t.openHold(Hold{
			System: system, Record: e.Op.Key.Record, Field: visibleField(e.Op.Key.Field), Code: reason,
			Message: "the hub refused this change", Outgoing: true, Version: e.Op.ID(),
		}); err != nil {
			return err
		}
	}
	return t.replaceVersion(e.Op.Key, e.Op.ID(), onBase)
}

// restampOp reissues a refused op with a stamp that is above its base and not later than the hub's
// clock. It returns false if a retry is pointless.
func (t *step) restampOp(e outbox.Entry, reason string, hubMillis int64) (shadow.Version, bool, error) {
	if ahead := t.now - hubMillis; hubMillis > 0 && ahead > t.self.AheadMillis {
		t.self.AheadMillis = ahead
		if err := t.saveIdentity(); err != nil {
			return shadow.Version{}, false, err
		}
	}
	above, err := t.baseStampBound(&e)
	if err != nil {
		return shadow.Version{}, false, err
	}
	now := t.now - t.self.AheadMillis
	stamp, err := hlc.Next(e.Op.Stamp.Millis(), now, above)
	if err != nil {
		return shadow.Version{}, false, nil
	}
	if stamp == e.Op.Stamp && reason != "seq.reused" && reason != "author.superseded" {
		// The same stamp is worth retrying only if the base is a pending op whose own refusal is
		// still to come. That op will have been restamped by the next refusal.
		if pending, err := outbox.Pending(t.tx, e.Op.Key); err != nil || len(pending) == 0 {
			return shadow.Version{}, false, err
		}
	}
	reissued, err := t.reissueOp(e.Op, e.Base(), stamp)
	return reissued, err == nil, err
}

// baseStampBound returns an upper bound for the stamps of the versions that the author of an op had
// seen.
func (t *step) baseStampBound(e *outbox.Entry) (crdt.Stamp, error) {
	base := e.Base()
	cur, err := t.desiredRegister(e.Op.Key)
	if err != nil {
		return 0, err
	}
	if saw, err := t.baseCovers(base, &cur); err != nil || saw {
		return cur.Op.Stamp, err
	}
	if base.Pred.IsZero() {
		return 0, nil
	}
	if own, ok, err := outbox.Find(t.tx, e.Op.Key.Pact, base.Pred); err != nil || ok {
		return own.Op.Stamp, err
	}
	// The base's stamp is not stored. It is below the op's, and not above its successor's.
	received, err := inbox.Register(t.tx, e.Op.Key)
	return min(received.Op.Stamp, e.Op.Stamp-1), err
}

// reissueOp appends a copy of a dropped op to the outbox, under the current incarnation.
func (t *step) reissueOp(old crdt.Op, base crdt.Base, stamp crdt.Stamp) (shadow.Version, error) {
	op := old
	op.Stamp, op.Base = stamp, base
	if counter, author, share := old.Key.Field.ShareOf(); share && author != t.author() {
		var err error
		if op, err = t.moveToOwnShare(old, counter, stamp); err != nil {
			return shadow.Version{}, err
		}
		base = op.Base
	}
	op.Author, op.Seq = t.author(), 0
	var finish func(*crdt.Op) error
	if id, err := seal.KeyID(old.Value); err == nil && id == t.linkKey().ID {
		finish = func(op *crdt.Op) error { // a sealed value is bound to its op
			v, err := seal.Open(t.linkKey(), &old)
			if err == nil {
				op.Value, err = seal.Seal(t.linkKey(), op, v)
			}
			return err
		}
	}
	op, err := t.appendToOutbox(op, finish)
	if err != nil {
		return shadow.Version{}, err
	}
	t.requestPublish(op.Key.Pact, false)
	return shadow.Version{ID: op.ID(), Stamp: op.Stamp, Origin: base.Origin}, nil
}

// replaceVersion replaces a version in the shadows, defended edits and intents that refer to it.
func (t *step) replaceVersion(key crdt.Key, from crdt.OpID, to shadow.Version) error {
	for _, system := range t.systemsOf(key.Pact) {
		sh, err := t.loadShadow(system, key.Record)
		if err != nil {
			return err
		}
		if sh != nil && sh.Fields[key.Field].Version.ID == from {
			f := sh.Fields[key.Field]
			f.Version = to
			sh.Fields[key.Field] = f
			t.markShadowDirty(system, sh)
		}
		if err := t.replaceDefendedOp(system, key, from, to.ID); err != nil {
			return err
		}
		in, err := t.loadIntent(system, key.Record)
		if err != nil {
			return err
		}
		if in == nil || in.Fields[key.Field].Version.ID != from {
			continue
		}
		f := in.Fields[key.Field]
		f.Version = to
		in.Fields[key.Field] = f
		if err := t.saveIntent(system, in); err != nil {
			return err
		}
	}
	return nil
}

// baseCovers reports whether the author of an edit on base had seen the version in r.
func (t *step) baseCovers(base crdt.Base, r *crdt.Register) (bool, error) {
	if r.IsZero() {
		return false, nil
	}
	f, err := inbox.GetFeed(t.tx, r.Op.Key.Pact)
	return base.HasSeen(r, f.Lineage), err
}
