package feed

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file signs the agent's new ops, and prepares a shortcut for their echo, that is, their return in the feed. The echo of an
// ordinary local edit causes no work. prepareEcho recognizes such a batch when it is signed, and receiveEcho later stores the
// whole batch at once, without calling receiveRegister for each op.
//
// An entry here is an op in the outbox. It is Applied if all of this agent's systems had its version when it was emitted. The
// indexes let a local record find its shared record by natural key or by identifiers.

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

// prepareEcho reports whether the echo of a batch can take the shortcut. That is the case if receiveRegister would only store and
// index each of the batch's ops, provided that nothing else reaches their records first. prepareEcho does that indexing in
// advance.
func prepareEcho(t *txn.Txn, entries []*outbox.Entry) (bool, error) {
	// Each op must be applied already, or be bookkeeping that needs no write: the note that a backfill has shared the record, or a
	// link.
	backfill := crdt.BackfillField(t.Config.Site, t.Config.Agent)
	if slices.ContainsFunc(entries, func(e *outbox.Entry) bool { return !e.Applied && e.Op.Key.Field != backfill && !isQuietLink(t, &e.Op) }) {
		return false, nil
	}
	for i, e := range entries {
		key := e.Op.Key
		p := t.Config.View(key.Pact, key.Type)
		// Check each record once. The echo causes work if the record has an open conflict, or was merged into another record.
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

// isQuietLink reports whether op, which this agent has just emitted, writes a link register and has an echo that causes no work.
// Such ops are common: each change includes a link op for the new shadow digest, unless the system keeps a position instead.
//
// The exception is a null link, which says that the record has left the scope.
func isQuietLink(t *txn.Txn, op *crdt.Op) bool {
	return op.Key.Field.IsPrivate() && (model.IsShadowDigestOp(op) || !model.IsNullLink(t.Config.Keyring, &crdt.Register{Op: *op}))
}

// receiveEcho stores the leading registers at once if they are a batch that prepareEcho has accepted. It returns the number of
// registers that it has stored, which is 0 if they must take the ordinary way.
func receiveEcho(t *txn.Txn, to *localfeed.Receiver, registers []crdt.Register) (int, error) {
	op := &registers[0].Op
	if op.Author != t.Author() {
		return 0, nil
	}
	name := op.Key.Pact
	if _, last := t.Config.Keyring.Joins(name); last > 1 || t.Config.Pacts[name] == nil {
		return 0, nil // if a site has joined later, each register must pass processForLaterMembers
	}
	// The echo may replace a register that waits for its encryption key, and only receiveRegister ends such a wait.
	if waits, err := localfeed.CountKeyWaits(t.Tx, name); err != nil || waits.All > 0 {
		return 0, err
	}
	o, err := t.Outbox(name)
	if err != nil {
		return 0, err
	}
	n, err := o.Echo(to, registers)
	if n > 0 {
		// Echo has bypassed the transaction's cache of registers.
		txn.ForgetRegisters(t)
	}
	for i := 0; i < n && err == nil && shadow.MayHaveFollowers(t.Tx); i++ {
		if key := registers[i].Op.Key; plan.IsFollowed(t.Config.View(name, key.Type), key.Field) {
			err = links.EnqueueFollowers(t, key)
		}
	}
	if !hasDependents(t, name) {
		return n, err
	}
	for i := 0; i < n && err == nil; i++ {
		if _, owned := registers[i].Op.Key.Field.Owner(); !owned {
			err = cmp.Or(refs.WakeReaders(t, registers[i].Op.Key), enqueueSameAddress(t, complete(t, &registers[i])))
		}
	}
	return n, err
}

// hasDependents reports whether an edit in a pact may concern other records of this agent: those whose expressions read the edited
// record, or those that have its address.
func hasDependents(t *txn.Txn, name crdt.Pact) bool {
	return slices.ContainsFunc(t.SystemsOf(name), func(system string) bool {
		return len(t.Config.Systems[system].Derived) > 0 || links.SyncsConsent(t, system)
	})
}
