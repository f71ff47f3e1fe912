package feed

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/crdt"
)

// DropReceivedOp reports an op from a pact's feed that the agent does not store. op need not be valid. reason completes the
// sentence "the change was dropped, because ...".
//
// The report is a hold that blocks nothing. There is one hold for each code and each site that an op names as its author, and the
// hold describes the newest such op. If an operator has acknowledged the hold, it alerts again at the next dropped op.
func DropReceivedOp(t *txn.Txn, name crdt.Pact, op *crdt.Op, code, reason string) error {
	// The local feed now differs from the partners' feeds, which must not raise an alarm against the hub.
	if err := reports.RecordDropped(t, name, op.Key); err != nil {
		return err
	}
	// For a conflict record, report the losing op inside it, because that op has the signature.
	if inner, err := crdt.Authored(op); err == nil {
		op = inner
	}
	// site stays empty if the op names a site that never was a member. Invented names could otherwise open any number of holds.
	var site crdt.Site
	if p := t.Config.Pacts[name]; p != nil && p.WasMember(op.Author.Site) {
		site = op.Author.Site
	}
	h := model.Hold{
		Record: model.DropReportID(name, site, code), Code: code,
		Message: fmt.Sprintf("a change of field %q of record %s in the name of %q was dropped, because %s",
			op.Key.Field, op.Key.Record, string(op.Author.Site)+"/"+string(op.Author.Agent), reason),
	}
	if op.Author.Validate() == nil {
		h.Version = op.ID()
	}
	if systems := t.SystemsOf(name); len(systems) > 0 {
		h.System = systems[0]
	}
	old, open, err := waits.LoadHold(t, h.System, h.Record, "")
	if err != nil {
		return err
	}
	decision, err := waits.DecisionOn(t.Tx, &old)
	acknowledged := decision.Resolves(&old)
	if err != nil {
		return err
	}
	t.AddEffect(effect.Notice{
		Kind: effect.NoticeDropped, Pact: name, Record: op.Key.Record, Field: op.Key.Field, Code: code,
		Author: op.Author, Repeated: open && !acknowledged,
	})
	return waits.OpenHold(t, h)
}

// dropUnverified reports the ops of a batch that failed verification.
//
// Here a batch is one delivery of the feed, and verification is the check of an op's signature and author.
func dropUnverified(t *txn.Txn, e *event.FeedBatch) error {
	for i := range e.Unverified {
		u, code := &e.Unverified[i], model.CodeOpForged
		if errors.Is(u.Err, keyring.ErrForeignEntry) {
			code = model.CodeOpForeignEntry
		}
		if err := DropReceivedOp(t, e.Pact, &u.Op, code, u.Err.Error()); err != nil {
			return err
		}
	}
	return nil
}
