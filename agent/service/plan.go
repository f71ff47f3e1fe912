package service

import (
	"context"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// PlanRequest is the input of [RunPlan].
type PlanRequest struct {
	System string
	// Candidate and Active are the core's configuration with each of the two bindings.
	Candidate, Active *model.Config
	Source            connectors.Source
	Store             store.Store
	Now               func() time.Time
	// Paused means that the system is paused. The plan then covers everything that
	// happens when it resumes, and not only the differences from the active binding.
	Paused bool
	// Sample limits the number of records to read. 0 means all.
	Sample int
	// Interval is the minimum time between two calls to the system.
	Interval time.Duration
	// Progress receives the numbers of records read and of all records. The total grows
	// while the system is listed.
	Progress func(done, total int)
	// HashSalt is included in the hash, to tie it to an agent and its configuration.
	HashSalt []string
}

// RunPlan plans the records that the system lists or that are linked, one at a time, and
// returns the outcome and its hash. The agent keeps syncing meanwhile, so each record is
// planned as it is when it is read. Errors are those of the connector, the store and
// the context.
func RunPlan(ctx context.Context, r PlanRequest) (outcome *adminv1.PlanOutcome, hash string, err error) {
	keys, err := r.listKeys(ctx)
	if err != nil {
		return nil, "", err
	}
	t := newTally(r.pact())
	for i, key := range keys {
		if err := r.planRecord(ctx, t, key); err != nil {
			return nil, "", err
		}
		r.Progress(i+1, len(keys))
		if err := ctx.Err(); err != nil {
			return nil, "", err
		}
		retry.Sleep(ctx, r.Interval)
	}
	if r.Sample == 0 { // a sample cannot determine which shared records exist locally
		if err := r.planCreates(ctx, t); err != nil {
			return nil, "", err
		}
	}
	t.outcome.Counts = PlanCounts(t.counts)
	err = r.Store.View(func(tx store.Tx) (err error) {
		t.outcome.Warnings, err = NotificationWarnings(tx, r.Candidate, r.System, t.in, t.out)
		return err
	})
	return t.outcome, t.hash(r.HashSalt), err
}

func (r *PlanRequest) pact() *pact.Pact {
	return r.Candidate.PactOf(r.System)
}

// listKeys returns the sorted keys of the listed and the linked records, or an evenly
// spaced sample of them.
func (r *PlanRequest) listKeys(ctx context.Context) ([]connectors.Key, error) {
	var keys []connectors.Key
	err := r.Store.View(func(tx store.Tx) error {
		return shadow.Keys(tx, r.System, nil, func(key connectors.Key) error {
			keys = append(keys, key)
			return nil
		})
	})
	if err != nil {
		return nil, err
	}
	err = ScanKeys(ctx, r.Source, func(page *connectors.Page) {
		for _, item := range page.Items {
			keys = append(keys, item.Key)
		}
		r.Progress(0, len(keys))
	})
	if err != nil {
		return nil, err
	}
	slices.Sort(keys)
	keys = slices.Compact(keys)
	if r.Sample == 0 || r.Sample >= len(keys) {
		return keys, nil
	}
	sample := make([]connectors.Key, r.Sample)
	for i := range sample {
		sample[i] = keys[i*len(keys)/r.Sample]
	}
	return sample, nil
}

func (r *PlanRequest) planRecord(ctx context.Context, t *tally, key connectors.Key) error {
	var rec connectors.Record
	err := Retry(ctx, func() (err error) {
		rec, err = connectors.ReadOne(ctx, r.Source, key, connectors.Selection{})
		return err
	})
	if class := connectors.ClassOf(err); class == connectors.ClassNotFound || class == connectors.ClassDenied {
		t.counts.Failed++
		return nil
	}
	if err != nil {
		return err
	}
	var candidate, active scan.PreviewResult
	var current map[crdt.Field]*adminv1.FieldValue
	err = r.Store.View(func(tx store.Tx) (err error) {
		now, clockAhead := r.Now().UnixMilli(), systemio.ClockOffset(r.Source)
		if candidate, err = scan.Preview(tx, r.Candidate, now, r.System, &rec, clockAhead); err != nil {
			return err
		}
		if !r.Paused {
			if active, err = scan.Preview(tx, r.Active, now, r.System, &rec, clockAhead); err != nil {
				return err
			}
		}
		current, err = r.currentValues(tx, &candidate)
		return err
	})
	if err != nil {
		return err
	}
	if digest(candidate.Actions) != digest(active.Actions) {
		if err := r.validateWrites(ctx, t, &candidate); err != nil {
			return err
		}
	}
	t.add(key, rec.Number, &candidate, &active, current)
	return nil
}

// planCreates plans the shared records that the system lacks.
func (r *PlanRequest) planCreates(ctx context.Context, t *tally) error {
	var ids []crdt.RecordID
	err := r.Store.View(func(tx store.Tx) (err error) {
		ids, err = scan.Unlinked(tx, r.Candidate, r.System)
		return err
	})
	if err != nil {
		return err
	}
	for _, id := range ids {
		if err := ctx.Err(); err != nil {
			return err
		}
		if t.matched[id] {
			continue
		}
		var candidate, active scan.PreviewResult
		err := r.Store.View(func(tx store.Tx) (err error) {
			if candidate, err = scan.PreviewCreate(tx, r.Candidate, r.Now().UnixMilli(), r.System, id); err != nil || r.Paused {
				return err
			}
			active, err = scan.PreviewCreate(tx, r.Active, r.Now().UnixMilli(), r.System, id)
			return err
		})
		if err != nil {
			return err
		}
		if digest(candidate.Actions) == digest(active.Actions) {
			continue
		}
		if err := r.validateWrites(ctx, t, &candidate); err != nil {
			return err
		}
		t.add(connectors.Key(id.String()), "", &candidate, &active, nil)
	}
	return nil
}

// validateWrites passes the creates and updates of a preview to the system's own dry run,
// if it has one, and appends an action for each rejection.
func (r *PlanRequest) validateWrites(ctx context.Context, t *tally, preview *scan.PreviewResult) error {
	runner, ok := r.Source.(connectors.DryRunner)
	if !ok {
		return nil
	}
	for _, w := range preview.Writes {
		if w.Kind != connectors.WriteCreate && w.Kind != connectors.WriteUpdate {
			continue
		}
		retry.Sleep(ctx, r.Interval)
		err := Retry(ctx, func() error { return runner.DryRun(ctx, w) })
		t.outcome.ValidatedWrites++
		switch connectors.ClassOf(err) {
		case "":
		case connectors.ClassInvalid, connectors.ClassDenied, connectors.ClassNotFound:
			fault, b := model.FaultOf(err), r.Candidate.Systems[r.System].Binding
			action := scan.PlannedAction{Kind: journal.Refused, Code: "system." + string(fault.Class), Value: new(value.Text(fault.Message))}
			for _, f := range b.Fields() {
				if slices.Contains(b.Locals(f), fault.Field) {
					action.Field = f
				}
			}
			preview.Actions = append(preview.Actions, action)
		default:
			return err
		}
	}
	return nil
}

// currentValues returns the values of the registers that a preview would edit.
func (r *PlanRequest) currentValues(tx store.Tx, preview *scan.PreviewResult) (map[crdt.Field]*adminv1.FieldValue, error) {
	values, p := map[crdt.Field]*adminv1.FieldValue{}, r.pact()
	for _, action := range preview.Actions {
		if action.Kind != journal.Edited {
			continue
		}
		register, _, err := txn.Desired(tx, crdt.Key{Pact: p.Name, Type: p.Record, Record: preview.Record, Field: action.Register})
		if err != nil {
			return nil, err
		}
		if v, err := txn.New(tx, r.Active, 0).Open(&register.Op); err == nil {
			values[action.Register] = Value(v)
		}
	}
	return values, nil
}
