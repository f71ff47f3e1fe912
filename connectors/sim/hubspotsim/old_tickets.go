package hubspotsim

import (
	"slices"

	"github.com/entente-sync/entente/connectors"
)

// CopyTicket implements simkit.Archive.
func (a *Account) CopyTicket(original connectors.Key, title string) {
	from := a.records[number(string(original))]
	a.lastID++
	// The copy shares the versions of the original. They are older, and are only ever appended to.
	r := &record{id: a.lastID, typ: from.typ, versions: make(map[string][]version, len(from.versions)), created: a.tick()}
	own := map[string]string{"subject": title, "hs_object_id": text(r.id), "createdate": formatTime(r.created)}
	for name, versions := range from.versions {
		if own[name] == "" && name != r.typ.modified {
			r.versions[name] = slices.Clip(versions)
		}
	}
	a.store(r, own, from.versions["subject"][0].by, r.created)
	a.records[r.id], r.typ.records = r, append(r.typ.records, r)
}
