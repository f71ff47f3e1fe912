package notes

import (
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/published"
	"github.com/entente-sync/entente/agent/notemark"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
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
	holds, err := published.UnappliedHolds(tx, p.config.Pact, p.config.System, sh)
	if err != nil {
		return nil, err
	}
	for i := range holds {
		h := &holds[i]
		r, err := inbox.Register(tx, p.keyOf(sh.ID).Sibling(h.Field))
		if err != nil {
			return nil, err
		}
		if r.Op.ID() != h.Version || p.isOld(r.Op.Stamp.Time().UnixMilli()) {
			continue
		}
		t, err := p.ifPending(tx, &task{
			record: sh.ID, key: sh.Key, subject: "unapplied/" + string(h.Field), digest: digestOf(h.Version.String()),
			cause: "unapplied/" + h.Code + "/" + string(h.Field), perHour: holdNotesPerHour,
			compose: func(*connectors.Record) (*note, error) {
				return unappliedNote(h, p.label(h.Field), r.Op.Author.Site, p.showOp(&r.Op)), nil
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

// planRemoteHolds returns the note of an edit that was made in this system, and that a partner cannot apply.
func (p *planner) planRemoteHolds(tx store.Tx, it item) (*task, error) {
	sh, err := p.synced(tx, it.record)
	if err != nil {
		return nil, err
	}
	if sh == nil || !p.notesEdits() {
		return nil, nil
	}
	holds, err := published.RemoteHolds(tx, p.config.Keyring(), p.config.Pact, p.keyOf(sh.ID))
	if err != nil {
		return nil, err
	}
	for i := range holds {
		h, f := &holds[i], holds[i].Op.Key.Field
		if sh.Fields.Get(f).Version.ID != h.Op.ID() || p.isOld(h.Op.Stamp.Time().UnixMilli()) {
			continue
		}
		edit, err := p.userEdit(tx, &h.Op)
		if err != nil {
			return nil, err
		}
		if edit == nil {
			continue
		}
		// A partner chooses the names of its systems, so they must not multiply the notes.
		subject, partner := "remote/"+string(h.Site)+"/"+string(f), string(h.Site)
		if h.Site == p.config.Site {
			partner = h.System
		}
		t, err := p.ifPending(tx, &task{
			record: sh.ID, key: sh.Key, subject: subject, digest: digestOf(h.Op.ID().String()), cause: subject, perHour: holdNotesPerHour,
			compose: func(*connectors.Record) (*note, error) {
				return remoteHoldNote(h, p.label(f)+byline(edit.By), partner, p.showOp(&h.Op)), nil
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

func unappliedNote(h *holds.Hold, field string, from crdt.Site, text string) *note {
	reason, action := misconfigured.reason, "enter the value here by hand, or ask your administrator to check the sync."
	var message []block
	switch {
	case strings.HasPrefix(h.Code, "system."):
		reason = "This system rejected it."
		action = "correct what the message names. Then enter the value here by hand, or ask your administrator to retry the change."
		message = []block{paragraph("The system's message:"), quote(h.Message)}
	case h.Code == mapping.CodeUnmapped:
		reason, action = "The sync has no matching value in this system.", "ask your administrator to add this value to the sync."
	case h.Code == mapping.CodeNoPath:
		reason, action = "This ticket's workflow has no known path to that status.", "move the ticket there by hand, or ask your administrator."
	case h.Code == "value.stuck", h.Code == "value.overridden":
		reason = "This system did not keep the value."
	}
	blocks := []block{
		paragraph("**%s could not be applied here.** %s The two tickets now differ.", markup.Literal("A change to "+field+" from "+string(from)), reason),
		paragraph("Not applied:"), quote(text),
	}
	blocks = append(blocks, message...)
	return &note{notemark.New(notemark.Edit, "unapplied", h.Version.String()), append(blocks, paragraph("What to do: %s", action))}
}

func remoteHoldNote(h *published.RemoteHold, field, partner, text string) *note {
	return &note{notemark.New(notemark.Edit, "remote", string(h.Site), h.Op.ID().String()), []block{
		paragraph("**%s.** Their system could not take the value, and the two tickets now differ.",
			markup.Literal("The change to "+field+" did not reach "+partner)),
		paragraph("Entered here:"), quote(text),
		paragraph("What to do: ask %s to apply the change; their administrator can see the reason. Or choose another value. "+
			"You do not need to enter this one again.", markup.Literal(partner)),
	}}
}
