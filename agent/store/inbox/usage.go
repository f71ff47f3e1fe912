package inbox

import (
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Usage is how much of a pact's inbox each site has written. A conflict record counts for the
// author of the losing op.
type Usage struct {
	Sites []SiteUsage
}

// SiteUsage is the usage of one site.
type SiteUsage struct {
	Site  crdt.Site
	Bytes int64 // see quota.Size
	// DroppingAt is the limit at which the agent began to drop the site's ops, or 0.
	DroppingAt int64
}

var usages = table.Convert(table.Usages,
	func(u Usage) *agentv1.Usage {
		return &agentv1.Usage{Sites: table.Map(u.Sites, func(s SiteUsage) *agentv1.Usage_Site {
			return &agentv1.Usage_Site{Site: string(s.Site), Bytes: s.Bytes, DroppingAt: s.DroppingAt}
		})}
	},
	func(_ *table.Decoder, m *agentv1.Usage) Usage {
		return Usage{table.Map(m.Sites, func(s *agentv1.Usage_Site) SiteUsage { return SiteUsage{crdt.Site(s.Site), s.Bytes, s.DroppingAt} })}
	}).Buffered()

// GetUsage returns the usage of a pact's inbox.
func GetUsage(tx store.Tx, pact crdt.Pact) (Usage, error) { return usages.At(string(pact)).Load(tx) }

// PutUsage stores the usage of a pact's inbox.
func PutUsage(tx store.Tx, pact crdt.Pact, u Usage) error { return usages.At(string(pact)).Put(tx, u) }

// Of returns the usage of a site, adding it if necessary. The result is valid until the next call.
func (u *Usage) Of(site crdt.Site) *SiteUsage {
	i := slices.IndexFunc(u.Sites, func(s SiteUsage) bool { return s.Site == site })
	if i < 0 {
		i, u.Sites = len(u.Sites), append(u.Sites, SiteUsage{Site: site})
	}
	return &u.Sites[i]
}
