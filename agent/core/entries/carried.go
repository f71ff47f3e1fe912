package entries

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// isFromUnsharedRecord reports whether a merge has moved c here from a record that this binding does not share.
func isFromUnsharedRecord(t *txn.Txn, rc *record.Context, c *connectors.Entry) (bool, error) {
	if c.MergedFrom == "" {
		return false, nil
	}
	id, _, err := t.RecordByKey(rc.System, c.MergedFrom)
	if err != nil {
		return false, err
	}
	sh, err := t.LoadShadow(rc.System, id)
	return sh == nil || sh.IsFollower() || sh.State().IsOutOfScope() || sh.State().IsRestricted(), err
}

// holdCarriedEntry holds an entry of an unshared record until an operator releases it, and reports whether
// it is held. Only a person knows whether that record was the partner's duplicate or another customer's.
func holdCarriedEntry(t *txn.Txn, rc *record.Context, rule model.CollectionRule, c *connectors.Entry, child crdt.RecordID) (bool, error) {
	h := model.Hold{
		System: rc.System, Record: child, Field: rule.Field(), Key: rc.Shadow.Key, Code: model.CodeEntryFromUnshared, Outgoing: true,
		Message: "entry " + c.Key + " is not sent, because it came with the merge of " + string(c.MergedFrom) + ", which is not shared in this pact",
	}
	if released, err := waits.UsePass(t, waits.PassKindLink, &h); err != nil || released {
		return false, err
	}
	return true, waits.OpenHold(t, h)
}
