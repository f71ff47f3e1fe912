package notes

import (
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file recognizes the links and notes that version 0.2 has written, so that an upgrade does not write to every linked ticket.

// v02Link returns the link that version 0.2 showed for c.
func v02Link(own crdt.Site, c reports.Counterpart) connectors.Link {
	label := fmt.Sprintf("%s (%s)", c.Site, c.System)
	if c.Site == own || c.Site == model.UnnamedSite {
		label, _, _ = strings.Cut(c.System, model.RouteSeparator)
	}
	return connectors.Link{ID: strings.ToLower(string(c.Site) + "/" + c.System), Label: label, Number: c.Number, URL: c.URL}
}

// withoutV02Links returns the counterparts that version 0.2 has not shown yet, as a native link or in the binding's link field. The
// field shows all counterparts or none.
func (p *planner) withoutV02Links(tx store.Tx, sh *shadow.Record, all []reports.Counterpart) (rest []reports.Counterpart, err error) {
	isShown := func(subject string, content ...any) (bool, error) {
		t := &task{record: sh.ID, subject: subject, digest: digestOf(append([]any{sh.Key}, content...)...)}
		err := p.loadRow(tx, t)
		return t.row.GetOutcome() == shown, err
	}
	links := lists.Map(all, func(c reports.Counterpart) connectors.Link { return v02Link(p.config.Site, c) })
	if field := p.binding.Notes().LinkField; field != "" {
		done, err := isShown("field", p.field(field).Name, links)
		if err != nil {
			return nil, err
		}
		if done {
			return nil, nil
		}
		return all, nil
	}
	for i, link := range links {
		done, err := isShown("link/"+link.ID, link)
		if err != nil {
			return nil, err
		}
		if !done {
			rest = append(rest, all[i])
		}
	}
	return rest, nil
}

// hasV02Ended reports whether version 0.2 has noted an end of a record's sync. It had one row in the ledger for all systems.
func (p *planner) hasV02Ended(tx store.Tx, sh *shadow.Record) (bool, error) {
	_, found, err := p.ledgerRow(&task{record: sh.ID, subject: "sharing"}).Get(tx)
	return found, err
}

// hasV02StoppedNote reports whether version 0.2 has written the note for an end at the given time, on the system's clock. Its
// mark may be that of several ends together.
func hasV02StoppedNote(rec *connectors.Record, endMillis int64) bool {
	return slices.ContainsFunc(rec.Comments(), func(c connectors.Entry) bool {
		mark := notemark.Of(&c)
		// Many systems report the time of a comment in whole seconds.
		return mark.Kind() == notemark.Stopped && mark == notemark.OfV02(c.Body) && c.At.Unix() >= endMillis/1000
	})
}
