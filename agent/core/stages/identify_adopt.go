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

// A former link only names the candidate for [admit], and stands for the request that has once shared the record. The original is
// shared again under its old ID if the gate admits it. Its copies wait for that, and are then linked like any existing record.

// isAdopting reports whether the former link names the record's candidate. A natural key needs none.
func isAdopting(p *IdentifyInput) bool {
	f := &p.Local.Adoption
	return f.State != shadow.FormerNone && len(p.Pact.Key) == 0 && (f.Follows == "" || f.State == shadow.FormerSynced && !p.Local.Selected)
}

// isSelected reports whether somebody has asked to share the record, in this sync or before.
func isSelected(p *IdentifyInput) bool {
	return p.Local.Selected || continuesPair(p)
}

// continuesPair reports whether the record has a former link with the same other side that needs no new request.
func continuesPair(p *IdentifyInput) bool {
	return !p.Local.Undecided && p.Local.Adoption.Continues(p.Sys.Manual)
}

// admitFormer is admit for a record that has had a link, or may have.
func admitFormer(p *IdentifyInput) (out NewLink) {
	f, keyed := &p.Local.Adoption, len(p.Pact.Key) > 0
	if keyed && !p.State.HasFormerRows {
		p.Do(plan.NoteFormerRow)
	}
	switch {
	case p.Local.Undecided && (!keyed || p.Origin.FormerOwner != ""): // the former partner may be the one who joins
		p.Do(plan.SeekOriginals)
	case StaysUnlinked(p):
		p.Do(plan.KeepUnlinked)
	case !isAdopting(p):
		return admit(p)
	case f.Copy && !p.IsShared(f.Record) && !p.Local.Selected:
	case f.Follows != "": // Confirm passes the follower through the gate, as after a command
		out = link(p, p.Self.Generation)
		p.EditShadow().Follows = shadow.Followed{Record: f.Record, System: f.Follows}
	default:
		p.Local.Existing = false // it needs no decision between copying and linking
		out = admit(p)
	}
	if out.Linked {
		entries.Adopt(p.Entries, f)
		p.Do(plan.FinishAdoption)
	} else if isAdopting(p) { // so that no second copy is created
		p.Do(plan.AwaitAdoption{Former: f})
	}
	return out
}

// StaysUnlinked reports whether the record is known to have had a link that was ended on purpose. It needs the facts of the
// former link. After a restore, only the record's notes may show that end.
func StaysUnlinked(p *IdentifyInput) bool {
	f := p.Local.Adoption
	if f.State == shadow.FormerNone || p.Local.Undecided {
		return false
	}
	if f.State == shadow.FormerLost {
		f.EndedMillis = 0
	}
	return f.State == shadow.FormerUnlinked || !p.Local.Selected && notesShowUnlink(p.Planner, f.EndedMillis)
}

// notesShowUnlink reports whether staff or an operator have unlinked the record after a time, and no command has linked it again.
func notesShowUnlink(p *plan.Planner, sinceMillis int64) (unlinked bool) {
	for _, note := range plan.Notes(p.Rec) {
		c, ok := notemark.ParseCommand(&note)
		isNew := model.Millis(note.At.Add(-p.ClockAhead)) > sinceMillis
		ok = ok && (p.Sys.Commands || p.Shadow == nil) // the rules of an earlier sync are unknown
		isOurs := c.Argument == "" || c.Name == notemark.Link || slices.Contains(p.Sys.Addressees, strings.ToLower(c.Argument))
		if ok && isNew && isOurs && notemark.MayRun(&note) && c.Name != notemark.Sync {
			unlinked = c.Name == notemark.Unlink
		}
		unlinked = unlinked || note.Author.Self && notemark.Of(&note).IsUnlinkAfter(p.System, sinceMillis)
	}
	return unlinked
}

// repeatUnlink unlinks a record whose link is from a backup that is older than its unlink, and reports whether it did. A sync with a
// partner loses no unlink, because the partner reseeds the hub.
func repeatUnlink(p *plan.Planner) bool {
	if !p.IsRebuilding() || len(p.Pact.Members) > 1 || len(plan.Notes(p.Rec)) == 0 {
		return false
	}
	if link := p.LinkRegister(p.ID); link.IsZero() || !notesShowUnlink(p, link.Op.Stamp.Millis()+p.Self.AheadMillis) {
		return false
	}
	p.Do(plan.MarkUnshared{Record: p.ID})
	p.Do(plan.Unfollow{Reason: "a note shows an unlink that is newer than the backup"})
	return true
}
