package setup

import (
	"slices"

	"github.com/entente-sync/entente/crdt/pact"
)

// chooseAlwaysAllowed passes the tables in SyncChange.always_allow to the sides of a new sync. A table is named as in the first
// database, or by its record type.
func chooseAlwaysAllowed(c *proposal) {
	views := c.terms.Views()
	for _, name := range c.req.AlwaysAllow {
		i := slices.IndexFunc(views, func(v *pact.Pact) bool { return string(v.Record) == name || v.Table != nil && v.Table.Name == name })
		if i < 0 {
			c.rejectf(0, "always_allow", "the sync has no table %q; use the name that it has in the first database", name)
			continue
		}
		for _, one := range c.sides {
			one.opts.AlwaysAllow = append(one.opts.AlwaysAllow, views[i].Record)
		}
	}
}
