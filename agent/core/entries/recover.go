package entries

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/connectors"
)

// This file keeps a record from getting an entry twice after its entry links were lost, as with a lost store. A restore also sets
// the pact back: the pact then lacks the entries, edits and deletes since the backup, although both systems show them. The
// originals supply those again when they are read. Until then, a copy must neither be shared nor be set back.

// isSent reports whether the pact has an entry with the ID of c. That proves that c is an original, whoever its author is.
func isSent(p *Planner, l *collectionCtx, c *connectors.Entry) bool {
	_, sent := loadEntry(p, l.rule, childIDOf(p, l, c))
	return sent
}

// cameFromHere reports whether the original of e was added in this system. A help desk's entries name only its title.
func cameFromHere(p *Planner, e *entry) bool {
	if e.site != p.Config.Site || e.system != "" {
		return e.site == p.Config.Site && e.system == p.System
	}
	isSource := func(name string) bool { return e.author.Side == p.Config.SideOf(e.site, "", name) }
	return p.Sys.Capabilities.IsHelpDesk() && (isSource(p.Sys.SourceName()) || isSource(p.Sys.Title)) // the system may have got its owner since
}

// hasByline reports whether the text of c has the line that names the author of a copy, and one of the sync's other sides. The
// system may have put a header before that line. A quoted byline does not count.
func hasByline(p *Planner, rule model.CollectionRule, c *connectors.Entry) bool {
	for line := range strings.Lines(rule.Text(c.Body, c.Format)) {
		if v02Byline.MatchString(line) {
			return true
		}
		author, _, found := wording.CutByline(line)
		if found && !strings.HasPrefix(line, ">") && slices.ContainsFunc(p.Config.OtherSides(p.System), func(s wording.Side) bool { return s.Name == author.Side.Name }) {
			return true
		}
	}
	return false
}

// isOwnCopy reports whether the agent has written the unlinked entry c as a copy, whether or not the pact has its original. The
// account alone does not prove that, because a person or a script may use the same account.
//
// A correlation key or a byline shows a copy, and a file is a copy if its comment is. An entry that could have none of these signs
// counts as a copy if it is older than the loss of the store; see saveLossTime.
func isOwnCopy(p *Planner, rule model.CollectionRule, c *connectors.Entry) bool {
	if !c.Author.Self || c.Correlation != "" {
		return c.Author.Self
	}
	if rule.Collection() != connectors.Attachments {
		if hasByline(p, rule, c) {
			return true
		}
		if _, _, addsByline := wording.CutByline(rule.Text(rule.Body(wording.Author{Side: wording.System("Other")}, "text"), "")); addsByline {
			return false
		}
	}
	comments, commentRule := p.Rec.Comments(), RuleOf(p.Sys.Binding, connectors.Comments)
	if at := model.IndexOfEntry(comments, c.Comment); at >= 0 && commentRule != nil && c.Comment != "" {
		return isOwnCopy(p, commentRule, &comments[at])
	}
	lossMillis, lost := p.Shadow.Accounts.Lookup(lostStore)
	return lost && model.Millis(c.At) <= lossMillis && !capabilitiesOf(p, rule.Collection()).Correlation
}

// lostStore is the name under which a shadow's Accounts has the time up to which a lost store may have added entries.
const lostStore = "\x00lost store"

// saveLossTime notes the time of the newest entry of the agent's account, when the record is first read after a store was lost.
// That is needed only if the pact may lack originals. A pact with a partner lacks none, unless its hub was restored.
func saveLossTime(p *Planner) {
	if !p.IsRebuilding() || len(p.Pact.Members) > 1 && len(p.Feed.Lineage) == 0 {
		return
	}
	for _, rule := range p.Sys.Binding.Collections() {
		for _, c := range p.Rec.Children[rule.Collection()] {
			if c.Author.Self {
				raiseAccountTime(p, lostStore, model.Millis(c.At))
			}
		}
	}
}

// lostFileComments is the name under which a shadow's Accounts has the time up to which a lost store may have known the comments
// of loose files.
const lostFileComments = "\x00lost file comments"

// saveLooseFileTime notes the time of the newest loose file, when the record is first read after a store was lost. A file becomes
// loose when its comment is deleted, and only the lost store knew whether that comment was internal.
func saveLooseFileTime(p *Planner) {
	if !p.IsRebuilding() {
		return
	}
	for _, file := range p.Rec.Attachments() {
		if file.Loose {
			raiseAccountTime(p, lostFileComments, max(1, model.Millis(file.At)))
		}
	}
}

// predatesRebuild reports whether a loose file is no newer than the time that saveLooseFileTime has noted.
func predatesRebuild(p *Planner, file *connectors.Entry) bool {
	millis, lost := p.Shadow.Accounts.Lookup(lostFileComments)
	return lost && model.Millis(file.At) <= millis
}

// unshareMissingOriginals runs when the record is first read after a store was lost. It finds the shared entries whose originals
// this record no longer has, and marks them as not shared. Otherwise a comment that was deleted after the backup would return in
// every system. The remaining copies stay, because the lost links leave no proof that a user has deleted the original.
func unshareMissingOriginals(p *Planner, l *collectionCtx) {
	if !p.IsRebuilding() || p.Shadow.IsFollower() || !capabilitiesOf(p, l.collection).Complete || slices.Contains(p.Rec.Partial, l.collection) {
		return
	}
	for _, e := range loadEntries(p, l.rule) {
		_, linked := p.Links.Of(e.child)
		if linked || e.deleted || !cameFromHere(p, &e) || isOverflow(e.child) || textFileName.MatchString(e.name()) || p.BudgetExhausted() {
			continue
		}
		// The original may be present, and wait for its link: a file waits for its hash, for example.
		mayBeOriginal := func(c connectors.Entry) bool {
			isNamesake := l.collection == connectors.Attachments && sanitizeFileName(c.Name) == e.name()
			return isNamesake || childIDOf(p, l, &c) == e.child
		}
		if !slices.ContainsFunc(l.observed, mayBeOriginal) {
			p.SetUnshared(p.ChildKey(l.field, e.child, ""), true)
		}
	}
}

// awaitOriginal reports whether the write of a copy of e must wait, because e may be outdated after a store was lost or
// restored. The newer version is then still in the feed, or in another system of this agent that has yet to read the record again.
func awaitOriginal(p *Planner, e *entry) (wait bool) {
	link, linked := p.Links.Of(e.child)
	switch showsUnknownText := linked && link.SharedDigest == ""; {
	case !p.IsCaughtUp() && (showsUnknownText || p.Feed.Offset < p.Feed.RestoreHead):
		p.WaitBriefly("the feed may have a newer version of an entry")
	case p.OthersRebuilding && e.site == p.Config.Site && e.version.Author.Incarnation != p.Self.Incarnation:
		p.WaitLonger("the original of an entry is read again first")
	default:
		return false
	}
	return true
}
