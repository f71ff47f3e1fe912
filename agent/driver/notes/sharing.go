package notes

import (
	"cmp"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// maxSharingNotes bounds the notes that a partner can cause by changing its scope or its number back and forth.
	maxSharingNotes = 10
	// recentComment is the age up to which a comment gets a note although the time of the end is unknown.
	recentComment = 10 * time.Minute
)

// mayNameOtherSide reports whether the system takes a note that reveals only the other side's name. Such a note may be public
// wherever the other side's comments are, because their bylines have the same name.
func (p *planner) mayNameOtherSide() bool {
	settings := p.binding.Notes()
	settings.Public = settings.Public || slices.ContainsFunc(p.binding.Collections(), func(r model.CollectionRule) bool {
		return r.Collection() == connectors.Comments && r.Receives()
	})
	return binding.TakesNotes(p.caps, settings) && !p.binding.SendsOnly()
}

// planSharing returns the next note about the end of a record's sync with one of others: that it has ended or resumed, or that
// a comment came too late. Without these, users would keep replying on a ticket that nobody reads.
func (p *planner) planSharing(tx store.Tx, it item, sh *shadow.Record, others []reports.Counterpart) (*task, error) {
	if !p.mayNameOtherSide() || sh.IsFollower() {
		return nil, nil
	}
	if !p.takesNotes() { // the note is public, so it names only the side
		others = slices.Clone(others)
		for i := range others {
			others[i].Ticket = wording.Ticket{Side: others[i].Side}
		}
	}
	ended := lists.Filter(others, func(c reports.Counterpart) bool { return c.End != wording.NotEnded })
	if len(ended) == 0 {
		return p.planResumed(tx, sh, others)
	}
	for i := range ended {
		for _, next := range []func(store.Tx, *shadow.Record, *reports.Counterpart) (*task, error){p.planEnded, p.planLateComment} {
			t, err := next(tx, sh, &ended[i])
			if t != nil && ended[i].End == wording.Closed && p.waited(it) < partnerWait { // the close notes come first
				t.early, err = p.isSyncing(tx, sh)
			}
			if err != nil || t != nil {
				return t, err
			}
		}
	}
	return nil, nil
}

// isSyncing reports whether the core is writing to a record, or is about to read it in order to do so.
func (p *planner) isSyncing(tx store.Tx, sh *shadow.Record) (bool, error) {
	writing, err := intents.WriteOpen(tx, p.config.System, sh.ID)
	if err != nil {
		return false, err
	}
	reading, err := waits.ReadPendingBy(tx, p.config.System, sh.Key, p.config.Now().UnixMilli())
	return writing || reading, err
}

// sharingTask returns a task that writes the note for one state of a record's sync. All such tasks have one row in the ledger
// for each system that can end it, which is "" for this one.
func sharingTask(sh *shadow.Record, system string, state ...any) *task {
	return &task{record: sh.ID, key: sh.Key, subject: "sharing/" + system, digest: digestOf(sh.Key, state)}
}

// planEnded returns the note that changes no longer reach c. An end that is old, or older than the record, gets none, and
// neither does a partner's departure, which would touch all its tickets at once.
func (p *planner) planEnded(tx store.Tx, sh *shadow.Record, c *reports.Counterpart) (*task, error) {
	sent, _ := binding.Directions(p.binding)
	createdMillis := sh.Created - systemio.ClockOffset(p.config.Object).Milliseconds()
	if c.End == wording.Left || p.isOld(c.EndMillis) || c.End == wording.Closed && (c.EndMillis <= createdMillis || len(sent) == 0) {
		return nil, nil
	}
	replaceable, err := p.isOriginal(tx, sh)
	if err != nil {
		return nil, err
	}
	text := wording.Ended(c.Ticket, c.End, len(sent) > 0)
	if c.End == wording.Deleted && replaceable && TakesCommands(p.caps, p.binding.Notes()) {
		text += " " + wording.Replaceable
	}
	t := sharingTask(sh, shadow.SystemName(c.Site, c.System), c.EndOp.String())
	t.compose = func(rec *connectors.Record) (*note, error) {
		if hasV02StoppedNote(rec, c.EndMillis+systemio.ClockOffset(p.config.Object).Milliseconds()) {
			return nil, nil
		}
		return stoppedNote(rec, c.EndOp, wording.Paragraph(text)), nil
	}
	return p.ifPending(tx, t)
}

// planStopped returns the note for a record that no longer satisfies the binding's match.
func (p *planner) planStopped(tx store.Tx, sh *shadow.Record) (*task, error) {
	link, err := localfeed.Register(tx, p.keyOf(sh.ID).Sibling(crdt.LinkField(p.config.Site, p.config.System)))
	if err != nil {
		return nil, err
	}
	others, err := p.counterparts(tx, sh)
	if err != nil {
		return nil, err
	}
	others = lists.Filter(others, func(c reports.Counterpart) bool { return c.End == wording.NotEnded })
	if len(others) == 0 || !model.IsNullLink(p.config.Keyring(), &link) || p.isOld(link.Op.Stamp.Millis()) || !p.takesNotes() || p.binding.SendsOnly() {
		return nil, nil
	}
	t := sharingTask(sh, "", link.Op.ID().String())
	t.cause, t.perHour, t.needsFields = "stopped", conflictNotesPerHour, true // a change of the rules can exclude thousands
	t.compose = func(rec *connectors.Record) (*note, error) {
		_, tag := binding.MissingLabel(p.binding, rec)
		words := wording.Stopped
		if binding.SharesChildren(p.binding) {
			words = wording.StoppedWithParent
		}
		return stoppedNote(rec, link.Op.ID(), words(reports.Tickets(others), tag)), nil
	}
	return p.ifPending(tx, t)
}

// stoppedNote returns the note of the end that op has reported, or nil if rec has had too many such notes. The last of them
// then says that the sync has stopped.
func stoppedNote(rec *connectors.Record, op crdt.OpID, text wording.Note) *note {
	if countNotes(rec, notemark.Stopped) >= maxSharingNotes/2 {
		return nil
	}
	return &note{notemark.New(notemark.Stopped, op.String()), text}
}

func countNotes(rec *connectors.Record, kind notemark.Kind) int {
	return len(lists.Filter(rec.Comments(), func(c connectors.Entry) bool { return notemark.Of(&c).Kind() == kind }))
}

// planResumed returns the note that a record is synced again, if the ledger has a note of its end.
func (p *planner) planResumed(tx store.Tx, sh *shadow.Record, others []reports.Counterpart) (*task, error) {
	compose := func(rec *connectors.Record) (*note, error) {
		if countNotes(rec, notemark.Stopped) >= maxSharingNotes/2 {
			return nil, nil
		}
		for _, c := range slices.Backward(rec.Comments()) {
			switch mark := notemark.Of(&c); {
			case mark.Kind() == notemark.Stopped:
				return &note{notemark.New(notemark.Resumed, string(mark)), wording.Paragraph(wording.Resumed(reports.Tickets(others)))}, nil
			case mark.Kind() == notemark.Resumed, NamesAll(&c, reports.Tickets(others)): // a new copy has replaced a deleted one
				return nil, nil
			}
		}
		return nil, nil
	}
	for _, system := range append(lists.Map(others, func(c reports.Counterpart) string { return shadow.SystemName(c.Site, c.System) }), "") {
		t := sharingTask(sh, system)
		t.compose = compose
		_, hasEnded, err := p.ledgerRow(t).Get(tx)
		if err == nil && !hasEnded && system == "" {
			hasEnded, err = p.hasV02Ended(tx, sh)
		}
		if err != nil {
			return nil, err
		}
		if !hasEnded {
			continue
		}
		if t, err = p.ifPending(tx, t); err != nil || t != nil {
			return t, err
		}
	}
	return nil, nil
}

// planLateComment returns the note for a comment that was written after the sync with c had ended. Each author gets one.
func (p *planner) planLateComment(tx store.Tx, sh *shadow.Record, c *reports.Counterpart) (*task, error) {
	links, err := shadow.EntryLinks(tx, p.config.System, sh.ID, connectors.Comments)
	if err != nil {
		return nil, err
	}
	// Many systems report the time of a comment in whole seconds.
	since := cmp.Or(c.EndMillis, p.config.Now().Add(-recentComment).UnixMilli()) + (systemio.ClockOffset(p.config.Object) - time.Second).Milliseconds()
	for _, key := range lists.SortedKeys(links) {
		link := links[key]
		if !link.CreatedHere || link.Gone || link.AtMillis < since || p.isOld(link.AtMillis) {
			continue
		}
		t, err := p.ifPending(tx, &task{
			record: sh.ID, key: sh.Key, subject: "late/" + link.Child.String(), digest: digestOf(c.Site, c.System, c.EndOp.String()),
			compose: func(rec *connectors.Record) (*note, error) { return lateCommentNote(rec, key, c), nil },
		})
		if err != nil || t != nil {
			return t, err
		}
	}
	return nil, nil
}

// lateCommentNote returns nil if the note of the end follows the comment, or if a customer has written it, who could not
// read the note.
func lateCommentNote(rec *connectors.Record, key string, c *reports.Counterpart) *note {
	i := model.IndexOfEntry(rec.Comments(), key)
	if i < 0 {
		return nil
	}
	end, author := notemark.New(notemark.Stopped, c.EndOp.String()), rec.Comments()[i].Author
	if author.Customer || author.Automation || slices.ContainsFunc(rec.Comments()[i:], func(e connectors.Entry) bool { return notemark.Of(&e) == end }) {
		return nil
	}
	mark := notemark.New(notemark.Edit, "late", string(c.Site), c.EndOp.String(), cmp.Or(author.ID, author.Email, author.Name))
	return &note{mark, wording.LateComment(author.Name, c.Ticket, c.End)}
}

// planUnheard returns the note for a comment on a one-way copy. Each author gets one.
func (p *planner) planUnheard(tx store.Tx, it item) (*task, error) {
	sh, err := p.synced(tx, it.record)
	if err != nil {
		return nil, err
	}
	if sh == nil || !p.notesEdits() {
		return nil, nil
	}
	return p.ifPending(tx, &task{
		record: sh.ID, key: sh.Key, subject: "unheard", digest: digestOf(sh.Updated),
		compose: func(rec *connectors.Record) (*note, error) {
			for _, c := range rec.Comments() {
				mark := notemark.New(notemark.Edit, "unheard", cmp.Or(c.Author.ID, c.Author.Email, c.Author.Name))
				if plan.IsUnheard(&c, p.config.Now().UnixMilli()) && !hasNote(rec, mark) {
					return &note{mark, wording.Unheard(c.Author.Name, p.otherSide())}, nil
				}
			}
			return nil, nil
		},
	})
}

func hasNote(rec *connectors.Record, mark notemark.Mark) bool {
	return slices.ContainsFunc(rec.Comments(), func(c connectors.Entry) bool { return notemark.Of(&c) == mark })
}

// planRestricted returns the note that a record is not shared although it satisfies the binding's match. A
// user has usually made it do so, and would otherwise wait for an answer. Without a match nobody has asked
// for the record. The note is never public, and has nothing from a partner.
func (p *planner) planRestricted(tx store.Tx, it item) (*task, error) {
	h, _, err := waits.GetHold(tx, p.config.System, it.record, "")
	if err != nil {
		return nil, err
	}
	if h.Code != model.CodeRestricted || !h.Quiet || p.binding.Match() == "" || !p.binding.Notes().Edits || !binding.TakesNotes(p.caps, binding.Notes{}) {
		return nil, nil
	}
	return p.ifPending(tx, &task{
		record: it.record, key: h.Key, subject: "restricted", digest: digestOf(h.SinceMillis), cause: h.Code, perHour: holdNotesPerHour,
		compose: func(rec *connectors.Record) (*note, error) {
			if p.isOld(rec.Updated.UnixMilli()) {
				return nil, nil
			}
			return &note{notemark.New(notemark.Edit, h.Code), wording.Paragraph(wording.Restricted(p.otherSide()))}, nil
		},
	})
}
