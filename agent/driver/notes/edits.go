package notes

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/transfers"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

const (
	// Notes per hour, for one field and cause. Many holds of one cause are an administrator's
	// problem, whereas each lost edit matters to its author.
	holdNotesPerHour     = 20
	conflictNotesPerHour = 200
	// maxEditAge keeps notes off old tickets, such as those of a first load.
	maxEditAge = 7 * 24 * time.Hour
)

func (p *planner) notesEdits() bool {
	return p.binding.Notes().Edits && p.takesNotes()
}

// notesLostEdits reports whether users are told that their edit was replaced, or that the other system has refused it. Such a note
// quotes only values that the ticket has shown, so all members of a private repository may read it.
func (p *planner) notesLostEdits() bool {
	isPrivate := p.caps.Audience != connectors.AudiencePublic && p.mayNameOtherSide()
	return p.binding.Notes().Edits && (p.takesNotes() || isPrivate)
}

func (p *planner) isOld(atMillis int64) bool {
	return atMillis != 0 && p.config.Now().Sub(time.UnixMilli(atMillis)) > maxEditAge
}

// planConflicts returns the note of an edit that was made in this system and lost.
func (p *planner) planConflicts(tx store.Tx, it item) (*task, error) {
	sh, err := p.synced(tx, it.record)
	if err != nil {
		return nil, err
	}
	if sh == nil || !p.notesLostEdits() {
		return nil, nil
	}
	open, err := fields.ConflictsOf(tx, p.keyOf(it.record))
	if err != nil {
		return nil, err
	}
	for i := range open {
		c, f := &open[i], open[i].Loser.Key.Field
		if !p.isFinal(c) {
			continue
		}
		edit, err := p.userEdit(tx, &c.Loser)
		if err != nil {
			return nil, err
		}
		if edit == nil {
			continue
		}
		other, err := p.ticketAt(tx, sh, c.Current.Op.Author.Site)
		if err != nil {
			return nil, err
		}
		t, err := p.ifPending(tx, &task{
			record: sh.ID, key: sh.Key, subject: "lost/" + string(f), digest: digestOf(c.Loser.ID().String()),
			cause: "lost/" + string(f), perHour: conflictNotesPerHour,
			compose: func(rec *connectors.Record) (*note, error) {
				return p.conflictNote(wording.Replaced, c, nameOf(rec, edit.By), other.Side), nil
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

// isFinal reports whether c is an open conflict of this site that no policy resolves or holds, and
// whose field now has another value.
func (p *planner) isFinal(c *fields.Conflict) bool {
	field, ok := p.config.Pact.Field(c.Loser.Key.Field)
	if !ok || c.State != crdt.ConflictOpen || c.Restoring || c.Hidden || c.Loser.Author.Site != p.config.Site || c.Winner.Field != field.Name {
		return false
	}
	preferred, _ := field.Conflict.Preferred()
	if field.Conflict == pact.PolicyAsk || field.Conflict == pact.PolicyMerge || preferred == p.config.Site {
		return false
	}
	ours, errOurs := p.config.Keyring().Open(&c.Loser)
	theirs, errTheirs := p.config.Keyring().Open(&c.Current.Op)
	return errOurs == nil && errTheirs == nil && !ours.Equal(theirs)
}

// userEdit returns the journal line of op if it is a recent edit by a user of this system, and its users have
// not set the field again since. Otherwise it returns nil.
func (p *planner) userEdit(tx store.Tx, op *crdt.Op) (*journal.Line, error) {
	var last journal.Line
	since := p.config.Now().Add(-maxEditAge).UnixMilli()
	err := journal.Scan(tx, op.Key.Pact, op.Key.Record, since, func(l journal.Line) error {
		if l.Kind == journal.Edited && l.Field == op.Key.Field && l.System == p.config.System && !strings.HasPrefix(l.Code, "conflict.") {
			last = l
		}
		return nil
	})
	if err != nil || last.Op != op.ID() {
		return nil, err
	}
	return &last, nil
}

// nameOf returns the display name of a user whom the journal names by an address or an ID, or "" if rec does not show it.
func nameOf(rec *connectors.Record, user string) string {
	for _, change := range slices.Backward(rec.History) {
		if a := change.Actor; user != "" && (a.Ref() == user || a.ID == user || a.Name == user) {
			return cmp.Or(a.Name, rec.People[user].Name)
		}
	}
	return rec.People[user].Name
}

// conflictNote returns the note for a conflict in the given words. by is the author of the edit that has lost, or "".
func (p *planner) conflictNote(words func(wording.Change, wording.Side, string) wording.Note, c *fields.Conflict, by string, winner wording.Side) *note {
	ours := wording.Change{By: by, Field: p.label(c.Loser.Key.Field), Text: p.showOp(&c.Loser)}
	return &note{notemark.New(notemark.Edit, c.Loser.ID().String()), words(ours, winner, p.showOp(&c.Current.Op))}
}

// planHold returns the note of a local edit that is held.
func (p *planner) planHold(tx store.Tx, it item) (*task, error) {
	h, held, err := waits.GetHold(tx, p.config.System, it.record, it.field)
	if err != nil {
		return nil, err
	}
	field, known := p.config.Pact.FieldForRegister(h.Field)
	if !known {
		field, known = p.config.Pact.Field(h.Field)
	}
	if !held || !getsNote(&h) || !known || !p.notesEdits() {
		return nil, nil
	}
	record, _, err := shadow.ByKey(tx, p.config.System, h.Key)
	if err != nil {
		return nil, err
	}
	if h.Key == "" {
		record = h.Record
	}
	sh, err := p.synced(tx, record)
	if err != nil {
		return nil, err
	}
	if sh == nil || p.isOld(sh.Updated) {
		return nil, nil
	}
	t := &task{
		record: sh.ID, key: sh.Key, subject: "hold/" + string(field.Name), cause: h.Code + "/" + string(field.Name), perHour: holdNotesPerHour,
		// A retry of the hold keeps the digest. An edit that syncs in between changes it.
		digest:  digestOf(h.Code, h.Version.String(), sh.Field(field.Name).Version.ID.String()),
		compose: func(rec *connectors.Record) (*note, error) { return p.heldFieldNote(&h, field.Name, rec), nil },
	}
	switch {
	case field.Type.IsCollection():
		t.subject += "/" + h.Record.String()
		t.compose = func(rec *connectors.Record) (*note, error) {
			return p.heldEntryNote(&h, sh.ID, binding.CollectionOf(field.Type), rec)
		}
	case field.Required && h.Code == mapping.CodeInvalid:
		shared := !sh.Field(field.Name).Version.ID.IsZero()
		t.compose = func(rec *connectors.Record) (*note, error) {
			if p.isEmpty(field.Name, rec.Fields) {
				text := wording.Required(p.label(field.Name), p.otherSide(), shared)
				return &note{notemark.New(notemark.Edit, string(field.Name), strconv.FormatBool(shared)), text}, nil
			}
			return p.heldFieldNote(&h, field.Name, rec), nil
		}
	case h.IsConflict():
		open, err := fields.ConflictsOf(tx, p.keyOf(sh.ID).Sibling(h.Field))
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(open, func(c fields.Conflict) bool { return c.Loser.ID() == h.Version })
		if i < 0 {
			return nil, nil
		}
		t.perHour = conflictNotesPerHour
		other, err := p.ticketAt(tx, sh, open[i].Current.Op.Author.Site)
		if err != nil {
			return nil, err
		}
		t.compose = func(*connectors.Record) (*note, error) {
			return p.conflictNote(wording.Disputed, &open[i], "", other.Side), nil
		}
	}
	return p.ifPending(tx, t)
}

func (p *planner) heldFieldNote(h *model.Hold, f crdt.Field, rec *connectors.Record) *note {
	if _, problem := p.binding.Get(f, model.Pick(p.binding.WithNumberAndURL(rec).Fields, p.binding.Locals(f))); problem == nil && strings.HasPrefix(h.Code, "value.") {
		return nil // the user has corrected it
	}
	return p.heldNote(h, string(f), wording.Change{Field: p.label(f), Text: p.showLocal(f, rec.Fields)})
}

// heldNote describes a held change. place identifies the field or entry.
func (p *planner) heldNote(h *model.Hold, place string, c wording.Change) *note {
	why := obstacles[h.Code]
	if format := p.caps.Collections[connectors.Comments].Format; why == wording.NotInComment && format != connectors.FormatADF && format != connectors.FormatWiki {
		why = wording.NotNamed // only Jira's editor inserts files into a comment
	}
	return &note{notemark.New(notemark.Edit, place, c.Text), wording.NotSent(c, p.otherSide(), why)}
}

func (p *planner) heldEntryNote(h *model.Hold, parent crdt.RecordID, collection connectors.Collection, rec *connectors.Record) (*note, error) {
	i, core := -1, p.config.Core()
	err := p.config.Store.View(func(tx store.Tx) (err error) {
		i, err = transfers.HeldEntry(tx, core, h, parent, collection, rec.Children[collection])
		return err
	})
	if err != nil {
		return nil, err
	}
	if i < 0 {
		return nil, nil
	}
	e := &rec.Children[collection][i]
	change, ok := p.describeEntry(collection, e)
	if !ok {
		return nil, nil
	}
	return p.heldNote(h, string(collection)+"/"+e.Key, change), nil
}

// describeEntry returns how a note names and quotes an entry. It reports false if the entry gets no note.
func (p *planner) describeEntry(collection connectors.Collection, e *connectors.Entry) (c wording.Change, ok bool) {
	if e.Internal && !binding.TakesNotes(p.caps, binding.Notes{}) || p.isOld(max(e.At.UnixMilli(), e.Edited.UnixMilli(), 0)) {
		return c, false // a public note must not quote an internal entry
	}
	switch c.By = e.Author.Name; collection {
	case connectors.Attachments:
		c.File = e.Name
	case connectors.Worklogs:
		c.Entry, c.Text = "worklog", plainText(e.Format, e.Body)
	default:
		c.Entry, c.Text = "comment", plainText(e.Format, e.Body)
	}
	return c, true
}
