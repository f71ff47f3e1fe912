package localfeed

import (
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Usage is how much of a pact's local feed each site has written. A conflict record counts for the
// author of the losing op.
type Usage struct {
	Sites []SiteUsage

	batches   uint64 // received batches that were ever added to the log
	garbage   int64  // the size of the ops that were replaced since the last pruning began
	pruneNext []byte // the key at which the pruning continues, or nil
}

// SiteUsage is the usage of one site.
type SiteUsage struct {
	Site  crdt.Site
	Bytes int64 // see quota.Size
	// DroppingAt is the limit at which the agent began to drop the site's ops, or 0.
	DroppingAt int64
}

var usages = table.Convert(table.Usages, encodeUsage, decodeUsage).Buffered()

func encodeUsage(u Usage) *agentv1.Usage {
	return &agentv1.Usage{Batches: u.batches, Garbage: u.garbage, PruneNext: u.pruneNext, Sites: lists.Map(u.Sites, func(s SiteUsage) *agentv1.Usage_Site {
		return &agentv1.Usage_Site{Site: string(s.Site), Bytes: s.Bytes, DroppingAt: s.DroppingAt}
	})}
}

func decodeUsage(_ *table.Decoder, m *agentv1.Usage) Usage {
	sites := lists.Map(m.GetSites(), func(s *agentv1.Usage_Site) SiteUsage { return SiteUsage{crdt.Site(s.Site), s.Bytes, s.DroppingAt} })
	return Usage{Sites: sites, batches: m.GetBatches(), garbage: m.GetGarbage(), pruneNext: m.GetPruneNext()}
}

// GetUsage returns the usage of a pact's local feed.
func GetUsage(tx store.Tx, pact crdt.Pact) (Usage, error) { return usages.At(string(pact)).Load(tx) }

// PutUsage stores the usage of a pact's local feed.
func PutUsage(tx store.Tx, pact crdt.Pact, u Usage) error { return usages.At(string(pact)).Put(tx, u) }

// Of returns the usage of a site, adding it if necessary. The result is valid until the next call.
func (u *Usage) Of(site crdt.Site) *SiteUsage {
	i := slices.IndexFunc(u.Sites, func(s SiteUsage) bool { return s.Site == site })
	if i < 0 {
		i, u.Sites = len(u.Sites), append(u.Sites, SiteUsage{Site: site})
	}
	return &u.Sites[i]
}

// replace counts the version next in place of old. Either may be zero.
func (u *Usage) replace(old, next *crdt.Register) {
	if !old.IsZero() {
		u.Of(old.Op.Author.Site).Bytes -= quota.Size(&old.Op)
		u.garbage += quota.Size(&old.Op)
	}
	if !next.IsZero() {
		u.Of(next.Op.Author.Site).Bytes += quota.Size(&next.Op)
	}
}
