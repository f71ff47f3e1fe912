package servicedeskplussim

import (
	"maps"

	"github.com/entente-sync/entente/connectors"
)

// CopyTicket implements simkit.Archive.
func (d *Desk) CopyTicket(original connectors.Key, title string) {
	m := d.modules[0]
	from := m.byID[string(original)]
	r := d.insert(m, maps.Clone(from.values), from.createdBy)
	r.values[m.title] = title
}
