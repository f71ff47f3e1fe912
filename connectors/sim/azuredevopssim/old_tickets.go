package azuredevopssim

import (
	"maps"
	"strconv"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// CopyTicket implements simkit.Archive.
func (o *Organization) CopyTicket(original connectors.Key, title string) {
	id, _ := strconv.Atoi(string(original)) // Create made it
	from := o.items[id-1].current()
	it := &item{id: len(o.items) + 1, project: from.item.project}
	r := &revision{item: it, rev: 1, at: o.server.Now().Truncate(time.Millisecond), by: from.by, fields: maps.Clone(from.fields), formats: from.formats}
	at := formatTime(r.at)
	r.fields[fieldTitle], r.fields["System.CreatedDate"], r.fields["System.ChangedDate"] = title, at, at
	it.revisions, o.items, o.log = []*revision{r}, append(o.items, it), append(o.log, r)
}
