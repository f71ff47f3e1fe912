package plan

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/dryrun"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/driver/poller"
	"github.com/entente-sync/entente/agent/driver/retry"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// Request says what to plan.
type Request struct {
	System     string
	Draft, Now *model.Config // with the draft, and as it is in force
	Connector  connectors.Source
	Store      store.Store
	Clock      func() time.Time
	// Paused: nothing happens to the system by itself, so that all is told that would
	// happen once it goes on, and not only what differs from the binding in force.
	Paused bool
	// Since, unless zero, has the edits from then on replayed. Log returns the versions that a
	// register has had since; nil where only those that stand are known.
	Since time.Time
	Log   func(context.Context, crdt.Key) ([]crdt.Op, error)
	// Sample bounds the records that are read; 0 reads all.
	Sample int
	// Pause is the least time between two reads; 0 is none.
	Pause time.Duration
	// Progress is told how many of how many records were read. Total grows while the
	// system is listed.
	Progress func(done, total int)
}

// Run reads the records of a system, what it lists and what is linked, one after
// another, and says what the draft would do to them. The agent goes on meanwhile: an
// edit during the run is planned as it is found. Errors are the system's
// (*connectors.Error), Log's, the store's, or the context's.
func Run(ctx context.Context, r Request) (Outcome, error) {
	keys, err := r.keys(ctx)
	if err != nil {
		return Outcome{}, err
	}
	t := NewTally(r.pact())
	if !r.Since.IsZero() {
		t.out.Past = &Comparison{}
	}
	for i, key := range keys {
		if err := r.one(ctx, t, key); err != nil {
			return Outcome{}, err
		}
		r.Progress(i+1, len(keys))
		if err := ctx.Err(); err != nil {
			return Outcome{}, err
		}
		retry.Sleep(ctx, r.Pause)
	}
	if r.Paused && r.Sample == 0 { // a sample cannot know which of them are here already
		if err := r.coming(ctx, t); err != nil {
			return Outcome{}, err
		}
	}
	out := t.Outcome()
	err = r.Store.View(func(tx store.Tx) (err error) {
		out.Warnings, err = NotificationWarnings(tx, r.Draft, r.System, out.In, out.Out)
		return err
	})
	return out, err
}

func (r *Request) pact() *pact.Pact { return r.Draft.Pacts[r.Draft.Systems[r.System].Binding.Pact()] }

// keys returns what the system lists and what is linked, sorted, and of a sample
// each so many-th.
func (r *Request) keys(ctx context.Context) ([]connectors.Key, error) {
	var keys []connectors.Key
	err := r.Store.View(func(tx store.Tx) error {
		return shadow.Keys(tx, r.System, nil, func(key connectors.Key) error {
			keys = append(keys, key)
			return nil
		})
	})
	var cursor connectors.Cursor
	for more := true; more && err == nil; {
		var page connectors.Page
		err = retry.Call(ctx, func() (err error) {
			page, err = r.Connector.Scan(ctx, connectors.Query{Cursor: cursor, KeysOnly: true})
			return err
		})
		for _, ref := range page.Items {
			keys = append(keys, ref.Key)
		}
		r.Progress(0, len(keys))
		more = page.More && !bytes.Equal(page.Next, cursor)
		cursor = page.Next
	}
	slices.Sort(keys)
	keys = slices.Compact(keys)
	if r.Sample > 0 && r.Sample < len(keys) {
		sample := make([]connectors.Key, r.Sample)
		for i := range sample {
			sample[i] = keys[i*len(keys)/r.Sample]
		}
		keys = sample
	}
	return keys, err
}

// one plans one record.
func (r *Request) one(ctx context.Context, t *Tally, key connectors.Key) error {
	var rec connectors.Record
	err := retry.Call(ctx, func() (err error) {
		rec, err = connectors.ReadOne(ctx, r.Connector, key, connectors.Selection{})
		return err
	})
	if class := connectors.ClassOf(err); err != nil && (class == connectors.ClassNotFound || class == connectors.ClassDenied) {
		t.out.Count.Failed++
		return nil
	}
	if err != nil {
		return err
	}
	var draft, now dryrun.Result
	var before map[crdt.Field]*value.Value
	err = r.Store.View(func(tx store.Tx) (err error) {
		at, ahead := r.Clock().UnixMilli(), poller.ClockOffset(r.Connector)
		if draft, err = dryrun.Preview(tx, r.Draft, at, r.System, &rec, ahead); err != nil {
			return err
		}
		if before, err = r.before(tx, &draft); err != nil || r.Paused {
			return err
		}
		now, err = dryrun.Preview(tx, r.Now, at, r.System, &rec, ahead)
		return err
	})
	if err == nil && digest(draft.Actions) != digest(now.Actions) {
		err = r.dryRun(ctx, t, &draft)
	}
	if err == nil && t.out.Past != nil {
		err = r.replay(ctx, t.out.Past, &rec)
	}
	t.Add(key, &draft, &now, before)
	return err
}

// coming plans the records of the pact that wait to be created in the system.
func (r *Request) coming(ctx context.Context, t *Tally) error {
	var ids []crdt.RecordID
	if err := r.Store.View(func(tx store.Tx) (err error) {
		ids, err = queue.QueuedRecords(tx, r.System)
		return err
	}); err != nil {
		return err
	}
	for _, id := range ids {
		if t.met[id] {
			continue
		}
		var draft dryrun.Result
		err := r.Store.View(func(tx store.Tx) (err error) {
			draft, err = dryrun.PreviewCreate(tx, r.Draft, r.Clock().UnixMilli(), r.System, id)
			return err
		})
		if err = cmp.Or(err, ctx.Err()); err == nil {
			err = r.dryRun(ctx, t, &draft)
		}
		if err != nil {
			return err
		}
		t.Add(connectors.Key(id.String()), &draft, &dryrun.Result{}, nil)
	}
	return nil
}

// dryRun asks a system that can tell whether it would take the writes of p, and adds
// its refusals to the deeds.
func (r *Request) dryRun(ctx context.Context, t *Tally, p *dryrun.Result) error {
	system, can := r.Connector.(connectors.DryRunner)
	for _, w := range p.Writes {
		if !can || w.Kind != connectors.WriteCreate && w.Kind != connectors.WriteUpdate {
			continue
		}
		retry.Sleep(ctx, r.Pause)
		err := retry.Call(ctx, func() error { return system.DryRun(ctx, w) })
		t.out.Asked++
		switch connectors.ClassOf(err) {
		case "":
		case connectors.ClassInvalid, connectors.ClassDenied, connectors.ClassNotFound:
			fault, b := model.FaultOf(err), r.Draft.Systems[r.System].Binding
			d := dryrun.PlannedAction{Kind: journal.Refused, Code: "system." + string(fault.Class), Value: new(value.Text(fault.Message))}
			for _, f := range b.Fields() {
				if slices.Contains(b.Locals(f), fault.Field) {
					d.Field = f
				}
			}
			p.Actions = append(p.Actions, d)
		default:
			return err
		}
	}
	return nil
}

// before returns the values that stand in the registers which p would edit.
func (r *Request) before(tx store.Tx, p *dryrun.Result) (map[crdt.Field]*value.Value, error) {
	out, of := map[crdt.Field]*value.Value{}, r.pact()
	for _, d := range p.Actions {
		if d.Kind != journal.Edited {
			continue
		}
		now, _, err := txn.Desired(tx, crdt.Key{Pact: of.Name, Type: of.Record, Record: p.Record, Field: d.Register})
		if err != nil {
			return nil, err
		}
		if v, err := crdt.OpenPlain(now.Op.Value); err == nil {
			out[d.Register] = &v
		}
	}
	return out, nil
}
