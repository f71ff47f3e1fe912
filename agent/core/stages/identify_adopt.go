package stages

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
)

// This file handles a record with a former link: it was linked in a sync that was removed, or before the agent was restored from
// a backup. The new sync adopts such links, so that pairs of tickets continue and nobody gets a second copy. Start at
// admitFormer.
//
// A former link grants nothing by itself. It only names the record's ID for [admit], and stands for the request that once shared
// the record. The original ticket is shared again under its old ID if the gate admits it. Its copies wait until then, and are
// linked like any other record that the pact already has.
//
// The gate is [plan.Admit], which decides whether a record is in scope and may sync. A note is an internal comment on a ticket, in
// which staff can write a command such as /unlink.

// isAdopting reports whether the record takes its ID from its former link. A record with a natural key does not, because that key
// finds the shared record. A follower, which only receives the status and the comments of another record, does so only if it was
// still syncing and nobody has asked to share it by itself.
func isAdopting(p *IdentifyInput) bool {
	f := &p.Local.Adoption
	keepsFollowing := (f.State == shadow.FormerSynced || f.State == shadow.FormerLost) && !p.Local.Selected
	return f.State != shadow.FormerNone && len(p.Pact.Key) == 0 && (f.Follows == "" || keepsFollowing)
}

// isSelected reports whether somebody has asked to share the record, in this sync or before.
func isSelected(p *IdentifyInput) bool {
	return p.Local.Selected || continuesPair(p)
}

// continuesPair reports whether the record was linked with the same other side before, and may continue without a new request.
func continuesPair(p *IdentifyInput) bool {
	return !p.Local.Undecided && p.Local.Adoption.Continues(p.Sys.Manual)
}

// admitFormer is admit for a record that has a former link, or for which the agent cannot tell yet whether a former link applies.
func admitFormer(p *IdentifyInput) (out NewLink) {
	f, keyed := &p.Local.Adoption, len(p.Pact.Key) > 0
	// Store, once for the table, that it still has rows that an earlier sync had linked.
	if keyed && !p.State.HasFormerRows {
		p.Do(plan.NoteFormerRow)
	}
	switch {
	case p.Local.Undecided && (!keyed || p.Origin.FormerOwner != ""):
		// The agent cannot tell yet whether the former link applies, for example because no partner has joined. The record waits,
		// because the partner who joins may be its former partner. A record with a natural key needs no former link, and waits
		// only if another sync has owned it. A sweep then reads the record again.
		p.Do(plan.SeekOriginals)
	case StaysUnlinked(p):
		p.Do(plan.KeepUnlinked)
	case !isAdopting(p):
		return admit(p)
	case f.Copy && !p.IsShared(f.Record) && !p.Local.Selected:
		// The record is a copy, and waits until its original is shared again.
	case f.Follows != "":
		// The follower is linked at once. Confirm passes it through the gate, as it does after a command.
		out = link(p, p.ID, p.Self.Generation)
		p.EditShadow().Follows = shadow.Followed{Record: f.Record, System: f.Follows}
	default:
		// The record's pair is known, so it need not wait for the decision whether existing records are copied or linked.
		p.Local.Existing = false
		out = admit(p)
	}
	if !out.ID.IsZero() {
		entries.Adopt(p.Entries, f)
		p.Do(plan.FinishAdoption)
	} else if isAdopting(p) {
		// Note the record, so that the agent creates no second copy when the original is shared again.
		p.Do(plan.AwaitAdoption{Former: f})
	}
	return out
}

// StaysUnlinked reports whether the record had a link that somebody ended on purpose. The caller must have loaded
// p.Local.Adoption and p.Local.Undecided. After a restore, the record's notes may be the only evidence of the unlink.
func StaysUnlinked(p *IdentifyInput) bool {
	f := p.Local.Adoption
	if f.State == shadow.FormerNone || p.Local.Undecided {
		return false
	}
	// A restore has lost this link, so an unlink in the notes counts however old it is.
	if f.State == shadow.FormerLost {
		f.EndedMillis = 0
	}
	return f.State == shadow.FormerUnlinked || !p.Local.Selected && notesShowUnlink(p.Planner, f.EndedMillis)
}

// notesShowUnlink reports whether the record's notes show that it was unlinked after sinceMillis, and was not linked again by a
// later command. The evidence is an /unlink command by staff, or the note that the agent writes when an operator unlinks a
// record. An unlink does not count if a person has linked the record since.
func notesShowUnlink(p *plan.Planner, sinceMillis int64) (unlinked bool) {
	sinceMillis = max(sinceMillis, p.HandLink.Millis)
	for _, note := range plan.Notes(p.Rec) {
		c, ok := notemark.ParseCommand(&note)
		isNew := model.Millis(note.At.Add(-p.ClockAhead)) > sinceMillis
		// For an unlinked record, commands count even if this sync has them turned off, because an earlier sync may have allowed
		// them.
		ok = ok && (p.Sys.Commands || p.Shadow == nil)
		// A command is meant for this sync unless its argument names another addressee. The argument of /link is a record
		// instead.
		isOurs := c.Argument == "" || c.Name == notemark.Link || slices.Contains(p.Sys.Addressees, strings.ToLower(c.Argument))
		applies := ok && isNew && isOurs && notemark.MayRun(&note)
		// The last command decides, except that /sync changes nothing here.
		if applies && c.Name != notemark.Sync {
			unlinked = c.Name == notemark.Unlink
		}
		// The agent's own notes carry a note mark, a tag that says what the note reports.
		unlinked = unlinked || note.Author.Self && notemark.Of(&note).IsUnlinkAfter(p.System, sinceMillis)
	}
	return unlinked
}

// repeatUnlink unlinks a record again whose unlink was lost in a restore, and reports whether it did. The backup still has the
// link, but a note in the record shows a later unlink. Only a sync without a partner can lose an unlink, because a partner
// reseeds the hub.
func repeatUnlink(p *plan.Planner) bool {
	if !p.IsRebuilding() || len(p.Pact.Members) > 1 || len(plan.Notes(p.Rec)) == 0 {
		return false
	}
	// The link's stamp is the time of linking on the hub's clock, and AheadMillis converts it to the agent's clock.
	if link := p.LinkRegister(p.ID); link.IsZero() || !notesShowUnlink(p, link.Op.Stamp.Millis()+p.Self.AheadMillis) {
		return false
	}
	p.Do(plan.MarkUnshared{Record: p.ID})
	p.Do(plan.Unfollow{Reason: "a note shows an unlink that is newer than the backup"})
	return true
}
