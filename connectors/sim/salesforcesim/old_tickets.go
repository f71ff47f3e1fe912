package salesforcesim

import (
	"fmt"
	"maps"

	"github.com/entente-sync/entente/connectors"
)

// CopyTicket implements simkit.Archive.
func (o *Org) CopyTicket(original connectors.Key, title string) {
	from := o.byID[string(original)]
	values := maps.Clone(from.values)
	values["Subject"], values["CaseNumber"] = title, fmt.Sprintf("%08d", 1001+len(from.table.rows))
	o.store(from.table, values, o.byID[from.text("CreatedById")])
}
