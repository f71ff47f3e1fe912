package notes

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// partnerWait is how long a note waits for the numbers of the remaining members.
const partnerWait = time.Minute

var validSystem = regexp.MustCompile(`^[A-Za-z0-9_.-]{1,64}$`)

func (w *Writer) view(tx store.Tx) *txn.Txn {
	return txn.New(tx, w.config.Core(), w.config.Now().UnixMilli())
}

func (p *planner) counterparts(tx store.Tx, sh *shadow.Record) ([]reports.Counterpart, error) {
	all, err := reports.Counterparts(p.view(tx), p.config.System, sh)
	return lists.Filter(all, func(c reports.Counterpart) bool { return validSystem.MatchString(c.System) }), err
}

// otherSide names all sides that this system is synced with.
func (p *planner) otherSide() wording.Side {
	return wording.Sides(p.config.Core().OtherSides(p.config.System))
}

// ticketAt names the counterpart of a record at the site that has changed it.
func (p *planner) ticketAt(tx store.Tx, sh *shadow.Record, site crdt.Site) (wording.Ticket, error) {
	all, err := p.counterparts(tx, sh)
	if there := lists.Filter(all, func(c reports.Counterpart) bool { return c.Site == site }); len(there) == 1 {
		return there[0].Ticket, err
	}
	return wording.Ticket{Side: p.config.Core().SideOf(site, "", "")}, err
}

// isOriginal reports whether the shared record began with the local one.
func (p *planner) isOriginal(tx store.Tx, sh *shadow.Record) (bool, error) {
	t := p.view(tx)
	if _, err := t.LoadIdentity(); err != nil {
		return false, err
	}
	return sh.ID == t.RecordID(p.config.System, sh.Key), t.Err()
}

// planLinks returns the next write that shows a record's links, or the end of its sync.
func (p *planner) planLinks(tx store.Tx, it item) (*task, error) {
	if !p.binding.Notes().Links {
		return nil, nil
	}
	sh, linked, err := localfeed.Shadow(tx, p.config.System, it.record)
	if err != nil {
		return nil, err
	}
	if linked && sh.State() == shadow.OutOfScope {
		return p.planStopped(tx, sh)
	}
	if sh, err = p.synced(tx, it.record); err != nil || sh == nil {
		return nil, err
	}
	others, err := p.counterparts(tx, sh)
	if err != nil {
		return nil, err
	}
	if t, err := p.planNumbers(tx, it, sh, others); err != nil || t != nil {
		return t, err
	}
	return p.planSharing(tx, it, sh, others)
}

// planNumbers returns the next write that shows the numbers of others: to the field that the binding names, or a native
// link, or else a note. A desk always gets the note, which tells its staff that the escalation has arrived.
func (p *planner) planNumbers(tx store.Tx, it item, sh *shadow.Record, others []reports.Counterpart) (*task, error) {
	numbered := lists.Filter(others, func(c reports.Counterpart) bool { return c.Number != "" && c.End != wording.Left })
	unshown, err := p.withoutV02Links(tx, sh, numbered)
	if err != nil {
		return nil, err
	}
	if field := p.binding.Notes().LinkField; len(unshown) > 0 && field != "" {
		return p.ifPending(tx, p.fieldTask(sh, p.field(field), reports.Tickets(numbered)))
	}
	var rest []reports.Counterpart
	linker, native := p.config.Object.(connectors.Linker)
	for _, c := range unshown {
		link := connectors.Link{ID: strings.ToLower(string(c.Site) + "/" + c.System), Label: c.Side.Name, Number: c.ShownNumber(), URL: c.URL}
		t := &task{
			record: sh.ID, key: sh.Key, subject: "link/" + link.ID, digest: digestOf(sh.Key, link),
			call: func(ctx context.Context) error { return linker.SetLink(ctx, sh.Key, link) },
		}
		if err := p.loadRow(tx, t); err != nil {
			return nil, err
		}
		switch {
		case native && t.row.Outcome == pending:
			return t, nil
		case !native || t.row.Outcome != shown || p.binding.Role() == model.RoleDesk:
			rest = append(rest, c)
		}
	}
	if len(rest) == 0 || !p.takesNotes() {
		return nil, nil
	}
	isOriginal, err := p.isOriginal(tx, sh)
	if err != nil {
		return nil, err
	}
	tickets := reports.Tickets(rest)
	t := &task{
		record: sh.ID, key: sh.Key, subject: "links", digest: digestOf(sh.Key, tickets), quiet: true, needsFields: !isOriginal,
		compose: func(rec *connectors.Record) (*note, error) { return p.linkNote(rec, sh, isOriginal, tickets), nil },
	}
	t.early = !sh.IsFollower() && p.waited(it) < partnerWait && slices.ContainsFunc(p.config.Pact.Members, func(site crdt.Site) bool {
		return site != p.config.Site && !slices.ContainsFunc(numbered, func(c reports.Counterpart) bool { return c.Site == site })
	})
	if !t.early && p.waited(it) < partnerWait { // the answer to a /link has the same words, and must come first
		command, err := p.planCommand(tx, item{key: sh.Key})
		if err != nil {
			return nil, err
		}
		t.early = command != nil
	}
	return p.ifPending(tx, t)
}

// linkNote returns the note that names the counterparts of rec, or nil if its description or an earlier note does.
func (p *planner) linkNote(rec *connectors.Record, sh *shadow.Record, isOriginal bool, tickets []wording.Ticket) *note {
	if countNotes(rec, notemark.Links) >= maxSharingNotes || slices.ContainsFunc(rec.Comments(), func(c connectors.Entry) bool { return NamesAll(&c, tickets) }) {
		return nil
	}
	relation := wording.LinkedTo
	switch {
	case sh.IsFollower():
		relation = wording.Follows
	case isOriginal:
		relation = RelationOfOriginal(p.binding.Role())
	case rec.CreatedBy.Self && len(tickets) == 1:
		if model.HasWords(p.binding.Intro(rec.Fields), tickets[0].Number) {
			return nil
		}
		relation = wording.CopiedFrom
	}
	numbers := lists.Map(tickets, wording.Ticket.Link)
	return &note{notemark.New(notemark.Links, numbers...), wording.Paragraph(wording.Linked(relation, tickets))}
}

// RelationOfOriginal returns how a ticket is related to its copies, if its system has the given role.
func RelationOfOriginal(role model.Role) wording.Relation {
	if role == model.RoleDesk {
		return wording.EscalatedTo
	}
	return wording.CopiedTo
}

// NamesAll reports whether c is a note that announces the links to all tickets. The answer to a command may be that note.
func NamesAll(c *connectors.Entry, tickets []wording.Ticket) bool {
	if kind := notemark.Of(c).Kind(); kind != notemark.Links && kind != notemark.Answer {
		return false
	}
	return !slices.ContainsFunc(tickets, func(t wording.Ticket) bool {
		_, found := wording.RelationIn(cmp.Or(markup.Format(c.Format), markup.Plain), c.Body, t)
		return !found
	})
}

func (p *planner) fieldTask(sh *shadow.Record, field connectors.FieldSchema, tickets []wording.Ticket) *task {
	return &task{
		record: sh.ID, key: sh.Key, subject: "field", digest: digestOf(sh.Key, field.Name, tickets),
		call: func(ctx context.Context) error {
			text, err := fieldText(field, tickets)
			if err != nil {
				return &connectors.Error{Class: connectors.ClassInvalid, System: p.config.System, Op: "show links", Field: field.Name, Message: err.Error()}
			}
			return connectors.WriteOne(ctx, p.config.Object, connectors.Write{
				Kind: connectors.WriteUpdate, Key: sh.Key, Fields: map[string]value.Value{field.Name: value.Text(text)}, Quiet: true,
				Select: connectors.Selection{Fields: []string{field.Name}, Collections: []connectors.Collection{}},
			}).Err
		},
	}
}

// fieldText renders links as one line for a field. It leaves out the URLs if they do not fit.
func fieldText(field connectors.FieldSchema, tickets []wording.Ticket) (string, error) {
	withoutURLs := lists.Map(tickets, func(t wording.Ticket) wording.Ticket { return wording.Ticket{Side: t.Side, Number: t.Number} })
	for _, shown := range [][]wording.Ticket{tickets, withoutURLs} {
		text, markdown := wording.LinkField(shown)
		if field.Kind == connectors.FieldRichText && field.Format != "" {
			var err error
			if text, err = markup.Write(markup.Format(field.Format), markdown, ""); err != nil {
				return "", err
			}
		}
		if within(utf8.RuneCountInString(text), field.MaxLength) && within(len(text), field.MaxBytes) {
			return text, nil
		}
	}
	return "", errors.New("the partners' numbers are longer than the field")
}

// within reports whether n respects a limit, for which zero means none.
func within(n, limit int) bool { return limit == 0 || n <= limit }
