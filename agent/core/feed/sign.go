package feed

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// SignOps signs the ops that a step has emitted. It must be the step's last action before [txn.Txn.Finish].
func SignOps(t *txn.Txn) error {
	if err := txn.MarkAppliedOps(t); err != nil {
		return err
	}
	for _, name := range txn.EmittedPacts(t) {
		o, err := t.Outbox(name)
		if err != nil {
			return err
		}
		err = o.SignNew(func(entries []*outbox.Entry) (bool, error) {
			if err := t.Config.Keyring.Sign(name, lists.Map(entries, func(e *outbox.Entry) *crdt.Op { return &e.Op })); err != nil {
				return false, err
			}
			return prepareEcho(t, entries)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// prepareEcho reports whether receiveRegister would only store and index each of the entries, unless something else reaches
// their records first. It indexes them in advance.
func prepareEcho(t *txn.Txn, entries []*outbox.Entry) (bool, error) {
	backfill := crdt.BackfillField(t.Config.Site, t.Config.Agent)
	if slices.ContainsFunc(entries, func(e *outbox.Entry) bool { return !e.Applied && e.Op.Key.Field != backfill && !isQuietLink(t, &e.Op) }) {
		return false, nil
	}
	for i, e := range entries {
		key := e.Op.Key
		p := t.Config.View(key.Pact, key.Type)
		if i == 0 || key.Record != entries[i-1].Op.Key.Record {
			if open, err := localfeed.ConflictsOf(t.Tx, key); err != nil || len(open) > 0 {
				return false, err
			}
			if _, merged, err := t.MergeTargetOf(p, key.Record); err != nil || merged {
				return false, err
			}
		}
		if key.Field == crdt.FieldLifecycle { // an undelete has more effects
			if life, err := txn.ReceivedRegister(t, key); err != nil || !life.IsZero() {
				return false, err
			}
		}
		if err := links.IndexNaturalKey(t, p, key, t.DesiredRegister); err != nil {
			return false, err
		}
		if err := links.IndexIdentifiers(t, p, key.Record, key.Field); err != nil {
			return false, err
		}
	}
	return true, nil
}

// isQuietLink reports whether op, which this agent has just emitted, is a link whose echo causes no work.
// Each change in a system without a position has one, for its shadow digest.
func isQuietLink(t *txn.Txn, op *crdt.Op) bool {
	return op.Key.Field.IsPrivate() && (model.IsShadowDigestOp(op) || !model.IsNullLink(t.Config.Keyring, &crdt.Register{Op: *op}))
}

// receiveEcho stores the leading registers at once if they are a batch that prepareEcho has accepted, and returns their number.
func receiveEcho(t *txn.Txn, to *localfeed.Receiver, registers []crdt.Register) (int, error) {
	op := &registers[0].Op
	if op.Author != t.Author() {
		return 0, nil
	}
	name := op.Key.Pact
	if _, last := t.Config.Keyring.Joins(name); last > 1 || t.Config.Pacts[name] == nil {
		return 0, nil // see processForLaterMembers
	}
	if waits, err := localfeed.CountKeyWaits(t.Tx, name); err != nil || waits.All > 0 {
		return 0, err
	}
	o, err := t.Outbox(name)
	if err != nil {
		return 0, err
	}
	n, err := o.Echo(to, registers)
	if n > 0 {
		txn.ForgetRegisters(t)
	}
	for i := 0; i < n && err == nil && shadow.MayHaveFollowers(t.Tx); i++ {
		if key := registers[i].Op.Key; plan.IsFollowed(t.Config.View(name, key.Type), key.Field) {
			err = links.EnqueueFollowers(t, key)
		}
	}
	return n, err
}
