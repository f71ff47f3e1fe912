package core

import (
	"cmp"
	"errors"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// PairCommand links a local record to a shared record that another tool kept in sync with it. Their
// fields are compared as for [LinkCommand]. Their existing comments, attachments and worklogs are
// not synced, because that tool has copied them. The result is a [CommandResult].
type PairCommand struct {
	NowMillis int64
	System    string
	Record    crdt.RecordID
	Key       connectors.Key
	// Entries are the local record's. Only their Key and At are used.
	Entries    map[connectors.Collection][]connectors.Entry
	ClockAhead time.Duration // of the system's clock
	// SinceMillis, unless zero, is when the other tool stopped. Later entries are synced.
	SinceMillis int64
}

// ExcludeCommand keeps an unlinked local record out of the pact until it is linked. The result is a
// [CommandResult].
type ExcludeCommand struct {
	NowMillis int64
	System    string
	Key       connectors.Key
	// Record, unless zero, is the partner's record that Key may belong to. It is not created here.
	Record crdt.RecordID
}

func (e PairCommand) Now() int64    { return e.NowMillis }
func (e ExcludeCommand) Now() int64 { return e.NowMillis }

// cutoffMargin covers coarse timestamps and clock skew. Entries this close to the moment
// of linking are identified by id, so that a comment made just after it is never skipped.
const cutoffMargin = 10 * time.Minute

func (t *step) handlePair(e PairCommand) error {
	refusal, already, err := t.applyLink(LinkCommand{NowMillis: e.NowMillis, System: e.System, Record: e.Record, Key: e.Key})
	if err != nil {
		return err
	}
	t.addEffect(CommandResult{Refusal: refusal, AlreadyDone: already})
	if refusal.Code != "" || already {
		return nil
	}
	sh, err := t.loadShadow(e.System, e.Record)
	if err != nil {
		return err
	}
	rc := &recordCtx{system: e.System, sys: t.cfg.Systems[e.System], pact: t.pactOf(e.System), shadow: sh}
	cutoff, err := t.cutoffValue(rc, e)
	if err != nil {
		return err
	}
	return t.setRegister(rc, crdt.CutoffField(t.cfg.Site, rc.system), cutoff)
}

// cutoffValue returns the value of a cutoff register: a time in milliseconds, followed by the IDs
// of the later entries that exist already. The hub stores it, so it survives the loss of the
// agent's store.
func (t *step) cutoffValue(rc *recordCtx, e PairCommand) (value.Value, error) {
	if e.SinceMillis != 0 {
		return value.List(value.Int(e.SinceMillis)), nil
	}
	before := t.now - cutoffMargin.Milliseconds()
	list := []value.Value{value.Int(before)}
	add := func(child crdt.RecordID, atMillis int64) {
		if atMillis >= before {
			list = append(list, value.Bytes(child[:]))
		}
	}
	for _, rule := range rc.sys.Binding.Collections() {
		for _, c := range e.Entries[rule.Collection()] {
			add(t.entryID(rc.system, e.Key, rule.Collection(), c.Key), millis(c.At)-e.ClockAhead.Milliseconds())
		}
		shared, err := t.loadEntries(rc, rule)
		if err != nil {
			return value.Value{}, err
		}
		for i := range shared {
			add(shared[i].child, shared[i].atMillis)
		}
	}
	return value.List(list...), nil
}

// beforeCutoff reports whether another tool synced an entry before its record was paired.
func (t *step) beforeCutoff(rc *recordCtx, child crdt.RecordID, atMillis int64) (bool, error) {
	r, err := t.desiredRegister(rc.key(crdt.CutoffField(t.cfg.Site, rc.system)))
	if err != nil || r.IsZero() {
		return false, err
	}
	list, ok := plainList(&r)
	if !ok || list.Len() == 0 {
		return false, nil
	}
	for i := 1; i < list.Len(); i++ {
		if string(list.At(i).AsBytes()) == string(child[:]) {
			return true, nil
		}
	}
	return atMillis < list.At(0).AsInt(), nil
}

func (t *step) handleExclude(e ExcludeCommand) error {
	if t.pactOf(e.System) == nil {
		t.addEffect(CommandResult{Refusal: Refusal{Code: refusedSystem, Message: "this agent has no such system, or its pact is not in force"}})
		return nil
	}
	_, linked, err := t.recordByKey(e.System, e.Key)
	if err != nil {
		return err
	}
	t.addEffect(CommandResult{AlreadyDone: linked})
	if linked {
		return nil
	}
	sh, err := t.loadShadow(e.System, e.Record)
	if err != nil {
		return err
	}
	in, err := t.loadIntent(e.System, e.Record)
	if err != nil {
		return err
	}
	if e.Record.IsZero() || sh != nil || in != nil {
		return t.emitUnlink(e.System, t.unlinkMarkerID(e.System, e.Key), e.Key)
	}
	return t.emitUnlink(e.System, e.Record, e.Key)
}

// publishNumber keeps the number register of a linked record up to date.
func (t *step) publishNumber(rc *recordCtx) error {
	if !rc.sys.ShareNumber {
		return nil
	}
	number := value.List(value.Text(cmp.Or(rc.rec.Number, string(rc.rec.Key))), value.Text(rc.rec.URL))
	return t.setRegister(rc, crdt.NumberField(t.cfg.Site, rc.system), number)
}

// setRegister emits an op for a register that only this system writes, unless it has
// that value.
func (t *step) setRegister(rc *recordCtx, f crdt.Field, val value.Value) error {
	r, err := t.desiredRegister(rc.key(f))
	if err != nil {
		return err
	}
	if old, err := crdt.OpenPlain(r.Op.Value); err == nil && old.Equal(val) {
		return nil
	}
	base, err := t.shadowVersionOf(&r)
	if err != nil {
		return err
	}
	_, _, err = t.emitOp(opSpec{
		key: rc.key(f), value: val, system: rc.system, base: base.Base(), above: r.Op.Stamp, when: editTime{class: crdt.EvidencePoll},
	})
	return err
}

func plainList(r *crdt.Register) (value.Value, bool) {
	v, err := crdt.OpenPlain(r.Op.Value)
	return v, err == nil && v.Kind() == value.KindList
}

// Number is the number and URL that a shared record has in one system.
type Number struct {
	Record      crdt.RecordID
	Site        crdt.Site
	System      string
	Number, URL string
}

// ErrFeedBehind means that the agent has not yet received everything that the hub has.
var ErrFeedBehind = errors.New("the agent has not yet received all records from the hub")

// Numbers returns the numbers that systems have published in a pact. It reads the whole
// inbox, and fails with [ErrFeedBehind] until the feed has been read to its head once.
func Numbers(tx store.Tx, name crdt.Pact) ([]Number, error) {
	feed, err := inbox.GetFeed(tx, name)
	if err != nil {
		return nil, err
	}
	if !feed.Ready() {
		return nil, ErrFeedBehind
	}
	var all []Number
	err = inbox.Scan(tx, name, nil, func(_ []byte, r crdt.Register) error {
		if n, ok := numberIn(&r); ok {
			all = append(all, n)
		}
		return nil
	})
	return all, err
}
