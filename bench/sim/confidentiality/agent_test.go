package confidentiality

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"reflect"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/transfers"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
)

const sweepInterval = 10 * time.Minute

// agent is acme's agent: the real core, and a driver that runs its pending tasks in random order.
type agent struct {
	w        *world
	cfg      *model.Config
	store    store.Store
	recovery [32]byte
	tasks    []func()
}

// start starts or restarts the process. Calls and results in flight are lost.
func (a *agent) start() {
	w := a.w
	w.logf("the agent starts")
	a.tasks = nil
	a.cfg = &model.Config{Site: "acme", Agent: "main", Pacts: map[crdt.Pact]*pact.Pact{}, Systems: map[string]model.System{}, BackoffMax: 4 * time.Second}
	var keys []keyring.Pact
	for _, p := range w.partners() {
		sys := model.System{
			Capabilities: w.system.Capabilities(), Binding: p.binding, OnDelete: p.binding.OnDelete(),
			AmbiguousWait: model.MinAmbiguousWait, SweepInterval: sweepInterval,
		}
		if w.plan.fromNowOn {
			sys.BackfillBefore = time.UnixMilli(startMillis)
		}
		a.cfg.Pacts[p.pact.Name], a.cfg.Systems[string(p.site)] = p.pact, sys
		keys = append(keys, keyringtest.FromLedger(p.ledger, agentOf("acme"), 0))
		must(pactrows.Claim(a.store, p.pact.Name, p.keys.PactID(p.pact.Name)))
		check(a.store.Update(func(tx store.Tx) error {
			return pactrows.MarkCurrent(tx, string(p.site), shadow.Source{Pact: p.pact.Name})
		}))
	}
	a.cfg.Keyring = keyring.New(keys...)
	a.step(event.Opened{NowMillis: w.now, Entropy: ledgertest.Secret(w.rng.Uint64()), Recovery: a.recovery})
	for _, p := range w.partners() {
		info := must(p.hub.Pact(p.pact.Name))
		e := event.Handshake{NowMillis: w.now, HubMillis: w.now, Pact: p.pact.Name, Epoch: info.Epoch, Head: info.Head, Lineage: info.Lineage}
		for _, s := range p.hub.Authors(p.pact.Name, "acme", "main") {
			e.Authors = append(e.Authors, event.AuthorState(s))
		}
		a.step(e)
	}
}

func (a *agent) loseStore() {
	a.w.logf("the agent loses its store")
	check(a.store.View(func(tx store.Tx) (err error) { a.recovery, _, err = txn.RecoveryKey(tx); return err }))
	a.store = store.NewMemory()
	a.start()
}

func view[T any](a *agent, read func(store.Tx) (T, error)) (v T) {
	check(a.store.View(func(tx store.Tx) (err error) { v, err = read(tx); return err }))
	return v
}

func (a *agent) step(e event.Event) {
	check(a.store.Update(func(tx store.Tx) error {
		for _, out := range must(core.Step(tx, a.cfg, e)) {
			switch n := out.(type) {
			case effect.Wake, effect.Publish:
			case effect.Notice:
				if n.Code == model.CodeRecordBug {
					return errors.New(n.Code)
				}
			default:
				a.later(func() { a.execute(out) })
			}
		}
		return nil
	}))
}

func (a *agent) later(task func()) { a.tasks = append(a.tasks, task) }

// work runs up to limit tasks, and reports whether the agent is idle.
func (a *agent) work(limit int) bool {
	for range limit {
		if len(a.tasks) == 0 || a.w.oneIn(8) {
			a.step(event.Woken{NowMillis: a.w.now})
			busy := false
			for _, i := range a.w.rng.Perm(6) {
				busy = []func(*partner) bool{a.poll, a.publish, a.readFeed}[i/2](a.w.partners()[i%2]) || busy
			}
			if !busy && len(a.tasks) == 0 {
				return true
			}
			continue
		}
		i := a.w.rng.IntN(len(a.tasks))
		task := a.tasks[i]
		a.tasks = slices.Delete(a.tasks, i, i+1)
		a.w.now++
		task()
	}
	return false
}

// drain runs the agent for longer than it waits for anything.
func (a *agent) drain() {
	for range 5 {
		if a.w.now += 10_000; !a.work(5000) {
			fail("progress", "the agent is in an endless loop")
		}
	}
}

func (a *agent) poll(p *partner) bool {
	cursor := view(a, func(tx store.Tx) (connectors.Cursor, error) { return core.SourceCursor(tx, string(p.site)) })
	page := must(a.w.system.Connector().List(context.Background(), cursor, 0))
	a.step(event.Listed{NowMillis: a.w.now, System: string(p.site), Items: page.Items, Next: page.Next, More: page.More})
	return page.More
}

func (a *agent) publish(p *partner) bool {
	entries := view(a, func(tx store.Tx) ([]outbox.Entry, error) { return outbox.Unacked(tx, p.pact.Name, 0, 64) })
	var ops []crdt.Op
	for i := 0; i < len(entries) && (i == 0 || entries[i].After == ops[i-1].ID()); i++ {
		op := entries[i].Op
		if ops = append(ops, op); keyring.HasLinkKey(&op) {
			a.w.logf("acme publishes %s", op.Key)
			continue
		}
		v := must(p.keys.Open(&op))
		a.w.logf("acme publishes %s = %.200s", op.Key, v)
		p.receive(op.Key, v.Canonical())
	}
	if len(ops) == 0 {
		return false
	}
	e := event.Acked{NowMillis: a.w.now, HubMillis: a.w.now, Pact: p.pact.Name, Epoch: must(p.hub.Pact(p.pact.Name)).Epoch}
	for i, r := range p.admit("acme", entries[0].After, ops).Results {
		e.Results = append(e.Results, event.OpResult{Op: ops[i].ID(), Outcome: event.Outcome(r.Outcome), Reason: string(r.Reason), Offset: r.Offset})
	}
	a.step(e)
	return true
}

func (a *agent) readFeed(p *partner) bool {
	name := p.pact.Name
	cursor := view(a, func(tx store.Tx) (crdt.Position, error) { return txn.Cursor(tx, name) })
	batch := must(p.hub.Feed(name, cursor, pick(a.w, 3, 64, 64), 1<<20))
	if batch.Cursor == cursor && view(a, func(tx store.Tx) (localfeed.Feed, error) { return localfeed.GetFeed(tx, name) }).CaughtUp {
		return false
	}
	e := event.FeedBatch{NowMillis: a.w.now, Pact: name, Cursor: batch.Cursor, Head: batch.Head, Lineage: batch.Lineage}
	for _, stored := range batch.Registers() {
		check(a.cfg.Keyring.Verify(name, &stored.Register.Op))
		e.Entries = append(e.Entries, stored.Register)
	}
	a.step(e)
	return true
}

func (a *agent) partnerOf(system string) *partner {
	if system == string(a.w.hostile.site) {
		return a.w.hostile
	}
	return a.w.honest
}

// execute makes the call of an effect. Its result is another task.
func (a *agent) execute(e effect.Effect) {
	w, ctx := a.w, context.Background()
	switch e := e.(type) {
	case effect.Read:
		rec, err := a.read(e.System, e.Key)
		if err != nil {
			a.step(event.ReadFailed{NowMillis: w.now, System: e.System, Key: e.Key, Fault: *model.FaultOf(err)})
			return
		}
		a.later(func() { a.step(event.Observed{NowMillis: w.now, System: e.System, Record: *rec}) })
	case effect.Write:
		a.write(e)
	case effect.Find:
		keys := must(w.system.Connector().Find(ctx, e.Correlation))
		w.logf("%s looks up %s: %v", e.System, e.Correlation, keys)
		a.later(func() { a.step(event.Found{NowMillis: w.now, System: e.System, Intent: e.Intent, Keys: keys}) })
	case effect.List:
		page := must(w.system.Connector().Scan(ctx, connectors.Query{Cursor: e.Cursor}))
		a.step(event.ScanListed{NowMillis: w.now, System: e.System, Scan: e.Scan, Items: page.Items, Next: page.Next, More: page.More})
	case effect.ReadAttachment:
		content := w.system.Content(e.Key, e.Attachment)
		a.step(event.AttachmentRead{NowMillis: w.now, System: e.System, Key: e.Key, Attachment: e.Attachment, Sum: sha256.Sum256(content), Bytes: int64(len(content))})
	case effect.FetchAttachment: // the partners have only hashes
		fault := &model.Fault{Class: connectors.ClassUnavailable, RetryAfter: time.Minute}
		a.step(event.AttachmentFetched{NowMillis: w.now, System: e.System, Entry: e.Entry, Parent: e.Parent, Fault: fault})
	}
}

func (a *agent) read(system string, key connectors.Key) (*connectors.Record, error) {
	rec, err := a.w.system.Connector().ReadOne(context.Background(), key)
	if err != nil {
		return nil, err
	}
	p := a.partnerOf(system)
	p.readEligible[key] = p.isEligible(&rec)
	a.w.logf("%s reads %s, eligible %t", system, key, p.readEligible[key])
	return &rec, nil
}

func (a *agent) write(e effect.Write) {
	w, p, conn := a.w, a.partnerOf(e.System), a.w.system.Connector()
	if e.Write.Kind == connectors.WriteCreate && w.plan.upsert {
		for _, rec := range w.records() {
			if rec.Correlation == e.Write.Correlation {
				e.Write.Kind, e.Write.Key = connectors.WriteUpdate, rec.Key
			}
		}
	}
	before, existed := w.system.Get(e.Write.Key)
	keys := w.system.Keys()
	receipt, err := conn.WriteOne(context.Background(), e.Write)
	w.logf("%s writes %q (%v) %v %q: %q, %v", e.System, e.Write.Key, e.Write.Kind, e.Write.Fields, e.Write.Entry.Body, receipt.Key, err)
	if after, _ := w.system.Get(e.Write.Key); existed && !reflect.DeepEqual(before, after) {
		p.checkWrite(&before)
		p.checkFollowerWrite(&e.Write)
	}
	for _, key := range w.system.Keys() {
		p.copies[key] = p.copies[key] || !slices.Contains(keys, key)
	}
	w.noteEligibleValues()
	result := event.Written{System: e.System, Intent: e.Intent, Receipt: receipt, Fault: model.FaultOf(err)}
	a.later(func() {
		if key := cmp.Or(receipt.Key, e.Write.Key); err == nil && !w.oneIn(8) {
			result.Record, _ = a.read(e.System, key) // the core reads again if this is nil
		}
		result.NowMillis = w.now
		a.step(result)
	})
}

// serveFile returns the content that the agent serves when a site requests an attachment, or nil.
func (a *agent) serveFile(entry crdt.Key, site crdt.Site) []byte {
	return view(a, func(tx store.Tx) ([]byte, error) {
		at, ok, err := transfers.LocateAttachment(tx, a.cfg, entry, site)
		if !ok {
			return nil, err
		}
		return a.w.system.Content(at.Key, at.Attachment), nil
	})
}

func (a *agent) holds(p *partner) []model.Hold {
	return view(a, func(tx store.Tx) ([]model.Hold, error) { return waits.ListHolds(tx, string(p.site)) })
}

// resolveHold skips a hold of the hostile pact, as an operator who keeps a deleted record does. Skipping
// approves nothing.
func (a *agent) resolveHold() {
	if all := a.holds(a.w.hostile); len(all) > 0 {
		h := pick(a.w, all...)
		a.w.logf("the operator skips %s of %s", h.Code, h.Key)
		a.step(event.ResolveHoldCommand{NowMillis: a.w.now, System: h.System, Record: h.Record, Field: h.Field, Skip: true})
	}
}

// confirmNewRecords answers the question that a rebuilt store asks in a system without correlation keys:
// whether a record that a user has created may be the copy of one that left the scope.
func (a *agent) confirmNewRecords() {
	if a.w.plan.correlation || a.recovery == [32]byte{} {
		return
	}
	for _, p := range a.w.partners() {
		for _, h := range a.holds(p) {
			if rec, _ := a.w.system.Get(h.Key); h.Code == model.CodeLinkUnreadable && h.Outgoing && !rec.CreatedBy.Self {
				a.step(event.ReleaseHoldCommand{NowMillis: a.w.now, System: h.System, Record: h.Record})
			}
		}
	}
	a.drain()
}
