package servicedeskplussim

import (
	"maps"

	"github.com/entente-sync/entente/connectors"
)

// CopyTicket implements simkit.Archive.
func (d *Desk) CopyTicket(original connectors.Key, title string) {
	m := d.modules[0]
	from := m.byID[string(original)]
	m.created++
	r := &record{module: m, id: d.nextID(), number: m.created, values: maps.Clone(from.values), createdBy: from.createdBy, created: d.now()}
	r.values[m.title] = title
	m.records, m.byID[r.id] = append(m.records, r), r
}
