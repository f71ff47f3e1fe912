package entries

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// Unwritten returns the received comments, worklogs and files that a linked record should have, but whose current version the
// agent has not written yet. Each key names the content register of one entry. The function needs no read of the record, and
// changes nothing.
func Unwritten(p *Planner) (keys []crdt.Key) {
	for _, rule := range p.Sys.Binding.Collections() {
		// Nothing is due if the system cannot add such entries, if the record does not receive them now, or if it is closed for good.
		if !capabilitiesOf(p, rule.Collection()).Add || !mayWriteEntries(p, rule) || plan.IsClosed(p.Planner) {
			continue
		}
		known := loadEntries(p, rule)
		for i := range known {
			if isUnwritten(p, rule, &known[i]) {
				keys = append(keys, p.ChildKey(rule.Field(), known[i].child, pact.FieldEntry))
			}
		}
	}
	return keys
}

// isUnwritten reports whether the shared entry e still needs a copy in the system, or has a copy with outdated content.
func isUnwritten(p *Planner, rule model.CollectionRule, e *entry) bool {
	if e.deleted {
		return false
	}
	link, linked := p.Links.Of(e.child)
	if linked {
		// Only a copy that still exists can be outdated. SharedDigest is a hash of the shared content that the copy stands for, or ""
		// if that is unknown.
		return !link.Gone && !isLocalOriginal(p, &link) && link.SharedDigest != "" && link.SharedDigest != e.digest()
	}
	return needsCopy(p, rule, e)
}
