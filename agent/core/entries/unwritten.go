package entries

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// Unwritten returns the content registers of the received entries that a linked record should have, and has not
// been given in their current version. It needs only rc's shadow, and writes nothing.
func Unwritten(t *txn.Txn, rc *record.Context) (keys []crdt.Key, err error) {
	for _, rule := range rc.Sys.Binding.Collections() {
		if !rc.Sys.Capabilities.Collections[rule.Collection()].Add || !mayWriteEntries(rc, rule) {
			continue
		}
		known, err := loadEntries(t, rc, rule)
		if err != nil {
			return nil, err
		}
		for i := range known {
			if unwritten, err := isUnwritten(t, rc, rule, &known[i]); err != nil {
				return nil, err
			} else if unwritten {
				keys = append(keys, rc.ChildKey(rule.Field(), known[i].child, pact.FieldEntry))
			}
		}
	}
	return keys, nil
}

func isUnwritten(t *txn.Txn, rc *record.Context, rule model.CollectionRule, e *entry) (bool, error) {
	if e.deleted {
		return false, nil
	}
	link, linked, err := shadow.EntryLinkOf(t.Tx, rc.System, rc.Shadow.ID, e.child)
	if err != nil {
		return false, err
	}
	if linked {
		return !link.Gone && !isLocalOriginal(t, rc, &link) && link.SharedDigest != "" && link.SharedDigest != model.Digest(e.content), nil
	}
	if old, err := beforeCutoff(t, rc, e.child, e.atMillis); err != nil || old {
		return false, err
	}
	end, err := txn.SharingEnd(t, rc.ChildKey(rule.Field(), e.child, ""), "")
	return end == nil, err
}
