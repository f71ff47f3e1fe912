package notes

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// planUnapplied returns the note for a received change that this system cannot apply.
func (p *planner) planUnapplied(tx store.Tx, it item) (*task, error) {
	sh, err := p.synced(tx, it.record)
	if err != nil {
		return nil, err
	}
	if sh == nil || !p.notesEdits() {
		return nil, nil
	}
	holds, err := reports.UnappliedHolds(tx, p.config.Pact, p.config.System, sh)
	if err != nil {
		return nil, err
	}
	for i := range holds {
		h := &holds[i]
		r, err := localfeed.Register(tx, p.keyOf(sh.ID).Sibling(h.Field))
		if err != nil {
			return nil, err
		}
		if h.Code == model.CodeUnsupported || r.Op.ID() != h.Version || p.isOld(r.Op.Stamp.Time().UnixMilli()) {
			continue
		}
		from, err := p.ticketAt(tx, sh, r.Op.Author.Site)
		if err != nil {
			return nil, err
		}
		t, err := p.ifPending(tx, &task{
			record: sh.ID, key: sh.Key, subject: "unapplied/" + string(h.Field), digest: digestOf(h.Version.String()),
			cause: "unapplied/" + h.Code + "/" + string(h.Field), perHour: holdNotesPerHour,
			compose: func(*connectors.Record) (*note, error) {
				return unappliedNote(h, p.label(h.Field), from.Side, p.showOp(&r.Op)), nil
			},
		})
		if err != nil {
			return nil, err
		}
		if t != nil {
			return t, nil
		}
	}
	return nil, nil
}

// remoteHold is a change of this agent that another system has refused.
type remoteHold struct {
	Site   crdt.Site
	System string // set only for a system of this agent
	reports.OwnChange
}

// remoteHolds returns the refused changes of one record, or of all for the zero id. It finds them in the partners' summaries,
// and in the holds of the agent's other systems.
func (w *Writer) remoteHolds(tx store.Tx, only crdt.RecordID) (all []remoteHold, err error) {
	t, p := w.view(tx), w.config.Pact
	if _, err := t.LoadIdentity(); err != nil {
		return nil, err
	}
	add := func(site crdt.Site, system string, changes []reports.Change) error {
		own, err := reports.OwnChanges(t, p, slices.DeleteFunc(changes, func(c reports.Change) bool {
			return c.Reason != reports.ReasonRefused || c.Type != p.Record || !only.IsZero() && c.Record != only
		}))
		for _, c := range own {
			all = append(all, remoteHold{site, system, c})
		}
		return err
	}
	list, err := reports.List(tx, t.Config, p, t.Now)
	if err != nil {
		return nil, err
	}
	for _, r := range list {
		if r.Summary == nil {
			continue
		}
		if err := add(r.Site, "", r.Summary.Changes); err != nil {
			return nil, err
		}
	}
	for _, system := range t.SystemsFor(p.Name, p.Record) {
		if system == w.config.System {
			continue
		}
		refused, err := reports.RefusedOwn(t, system, only)
		if err != nil {
			return nil, err
		}
		if err := add(w.config.Site, system, refused); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// planRemoteHolds returns the note of a change that was made in this system, and that another one has refused.
func (p *planner) planRemoteHolds(tx store.Tx, it item) (*task, error) {
	sh, err := p.synced(tx, it.record)
	if err != nil {
		return nil, err
	}
	if sh == nil || !p.notesLostEdits() {
		return nil, nil
	}
	holds, err := p.remoteHolds(tx, sh.ID)
	if err != nil {
		return nil, err
	}
	for i := range holds {
		h, planNote := &holds[i], p.planRemoteField
		switch {
		case !h.Entry.IsZero():
			planNote = p.planRemoteEntry
		case h.Field == "":
			planNote = p.planRemoteCreate
		}
		// A partner chooses the names of its agents, so they must not multiply the notes.
		other, err := p.ticketAt(tx, sh, h.Site)
		if err != nil {
			return nil, err
		}
		if h.System != "" {
			other.Side = p.config.Core().SideOf(h.Site, h.System, "")
		}
		t, err := planNote(tx, sh, h, other.Side)
		if err != nil {
			return nil, err
		}
		if t != nil {
			return t, nil
		}
	}
	return nil, nil
}

func (p *planner) planRemoteField(tx store.Tx, sh *shadow.Record, h *remoteHold, by wording.Side) (*task, error) {
	f := h.Op.Key.Field
	if sh.Field(f).Version.ID != h.Op.ID() || p.isOld(h.Op.Stamp.Time().UnixMilli()) {
		return nil, nil
	}
	edit, err := p.userEdit(tx, &h.Op)
	if err != nil || edit == nil {
		return nil, err
	}
	var own model.Hold // a partner reports no reason
	if h.System != "" {
		holds, err := waits.LoadHolds(tx, h.System, sh.ID)
		if err != nil {
			return nil, err
		}
		own, _ = holds.Hold(f)
	}
	subject := "remote/" + string(h.Site) + h.System + "/" + string(f)
	return p.ifPending(tx, &task{
		record: sh.ID, key: sh.Key, subject: subject, digest: digestOf(h.Op.ID().String()), cause: subject, perHour: holdNotesPerHour,
		compose: func(rec *connectors.Record) (*note, error) {
			change := wording.Change{By: nameOf(rec, edit.By), Field: p.label(h.Field), Text: p.showOp(&h.Op)}
			n := refusedNote(h, change, by)
			if own.Code == model.CodeUnsupported {
				n.text = wording.Unsupported(change.Field, by, own.Message)
			}
			return n, nil
		},
	})
}

func (p *planner) planRemoteEntry(tx store.Tx, sh *shadow.Record, h *remoteHold, by wording.Side) (*task, error) {
	link, linked, err := shadow.EntryLinkOf(tx, p.config.System, sh.ID, h.Entry)
	if err != nil || !linked || !link.CreatedHere || link.Gone || p.isOld(link.AtMillis) {
		return nil, err
	}
	cause := "remote/" + string(h.Site) + h.System + "/" + string(link.Collection)
	return p.ifPending(tx, &task{
		record: sh.ID, key: sh.Key, subject: cause + "/" + h.Entry.String(), digest: digestOf(h.Entry.String()), cause: cause, perHour: holdNotesPerHour,
		compose: func(rec *connectors.Record) (*note, error) {
			entries := rec.Children[link.Collection]
			i := slices.IndexFunc(entries, func(e connectors.Entry) bool { return e.Key == link.Key })
			if i < 0 {
				return nil, nil
			}
			change, ok := p.describeEntry(link.Collection, &entries[i])
			if !ok {
				return nil, nil
			}
			return refusedNote(h, change, by), nil
		},
	})
}

// planRemoteCreate returns the note that the copy of a ticket could not be created.
func (p *planner) planRemoteCreate(tx store.Tx, sh *shadow.Record, h *remoteHold, by wording.Side) (*task, error) {
	isOriginal, err := p.isOriginal(tx, sh)
	if err != nil || !isOriginal || plan.IsDeleted(&crdt.Register{Op: h.Op}) || p.isOld(sh.Updated) {
		return nil, err
	}
	subject := "remote/" + string(h.Site) + h.System
	return p.ifPending(tx, &task{
		record: sh.ID, key: sh.Key, subject: subject, digest: digestOf(h.Op.ID().String()), cause: subject, perHour: holdNotesPerHour,
		compose: func(*connectors.Record) (*note, error) { return refusedNote(h, wording.Change{}, by), nil },
	})
}

func refusedNote(h *remoteHold, c wording.Change, by wording.Side) *note {
	subject := h.Op.ID().String()
	if !h.Entry.IsZero() {
		subject = h.Entry.String()
	}
	return &note{notemark.New(notemark.Edit, "remote", string(h.Site), h.System, subject), wording.Refused(c, by)}
}

func unappliedNote(h *model.Hold, field string, from wording.Side, text string) *note {
	why, message := wording.Unprocessed, ""
	switch {
	case strings.HasPrefix(h.Code, "system."):
		why, message = wording.Rejected, h.Message
	case h.Code == mapping.CodeUnmapped:
		why = wording.NoMatch
	case h.Code == mapping.CodeNoPath:
		why = wording.NoPath
	case h.Code == model.CodeStuck, h.Code == model.CodeOverridden:
		why = wording.NotKept
	}
	return &note{notemark.New(notemark.Edit, "unapplied", h.Version.String()), wording.NotApplied(field, text, from, why, message)}
}
