package feed

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file has two decisions about an entry (a comment, worklog or attachment) that arrives in the feed: whether it must be held
// as unreadable, and whether a system has to sync it.
//
// An entry has a content register, which also names the entry's parent record, and a lifecycle register, which says whether the
// entry is deleted. Its link in a system has a digest of the content that the local copy stands for (SharedDigest), and says
// whether that copy is gone.

// holdIfUnreadable holds a received entry that fails authentication, cannot be decoded, or fits only an earlier version of the
// pact. It opens the hold in each system that would receive the entry. If content is a readable version, it closes that hold
// instead. The hold names no local record, because the entry's parent is part of the unreadable value.
func holdIfUnreadable(t *txn.Txn, p *pact.Pact, content *crdt.Register) error {
	key := content.Op.Key
	isUnreadable := func(code string) bool {
		return code == model.CodeForged || code == model.CodeUnreadable || code == pact.ReasonValue || code == pact.ReasonVersion
	}
	val, code, message := plan.CheckRegister(txn.Keys(t), p, content)
	if code == "" {
		if message = plan.OutdatedValue(p, &content.Op, val); message != "" {
			code = pact.ReasonValue
		}
	}
	for _, system := range t.SystemsFor(p.Name, p.Record) {
		if !slices.ContainsFunc(t.BindingOf(system).Collections(), func(rule model.CollectionRule) bool {
			return rule.Receives() && p.EntriesType(rule.Field()) == key.Type
		}) {
			continue
		}
		old, _, err := waits.LoadHold(t, system, key.Record, "")
		if err != nil {
			return err
		}
		if isUnreadable(code) {
			err = waits.OpenHold(t, model.Hold{System: system, Record: key.Record, Code: code, Message: message, Version: content.Op.ID()})
		} else if isUnreadable(old.Code) && !old.Outgoing {
			err = waits.CloseHold(t, system, key.Record, "")
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// needsSync reports whether a system must read the record parent again to sync one of its entries. content and life are the
// entry's content and lifecycle registers. The result is true if the entry has no link in the system yet, if the entry is deleted
// and its copy is not, or if the copy is outdated or gone.
func needsSync(t *txn.Txn, system string, parent crdt.RecordID, content *crdt.Register, life *crdt.Register) (bool, error) {
	link, linked, err := shadow.EntryLinkOf(t.Tx, system, parent, content.Op.Key.Record)
	if err != nil || !linked {
		return true, err
	}
	if plan.IsDeleted(life) {
		return !link.Gone, nil
	}
	val, err := t.Open(&content.Op)
	// Without the content or the link's digest, nothing shows that the copy is outdated.
	if err != nil || link.SharedDigest == "" {
		return false, nil
	}
	return link.Gone || link.SharedDigest != entries.ContentDigest(content, val), nil
}
