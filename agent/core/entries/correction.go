package entries

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// If the copy of a comment cannot be edited, the new text is added as a correction: a further copy, whose text
// begins with wording.Correction. The entry is then linked to that one. The earlier copies keep their links
// (shadow.EntryLink.Superseded), so that they are not shared and a withdrawal reaches them.

// asCorrection returns e in the form in which a correction shows it.
func (e *entry) asCorrection() *entry {
	corrected := *e
	corrected.correction = true
	return &corrected
}

// shownBy returns e in the form that its copy c has.
func (e *entry) shownBy(p *Planner, c *connectors.Entry) *entry {
	shown := *e
	shown.attached = lists.Map(lists.Filter(p.Rec.Attachments(), func(file connectors.Entry) bool {
		return file.Comment != "" && file.Comment == c.Key && file.Author.Self
	}), func(file connectors.Entry) string { return file.Name })
	shown.author.Late = wording.ShowsTime(c.Body, e.text("body"))
	if n := strings.Count(c.Body, wording.Correction); n > 0 && n > strings.Count(e.text("body"), wording.Correction) {
		shown.correction = true
	}
	return &shown
}

// copyText returns the text of a copy of e, without its byline.
func (e *entry) copyText(rule model.CollectionRule) string {
	if e.correction {
		return wording.Correction + ":\n\n" + e.text("body")
	}
	return e.shownBody(rule)
}

// shownBody returns the text of e without the names of the files that the system shows with its copy.
func (e *entry) shownBody(rule model.CollectionRule) string {
	if len(e.attached) == 0 {
		return e.text("body")
	}
	return withoutFileNames(rule, e, func(name string) bool { return slices.Contains(e.attached, name) })
}

// mayUpdateCopy reports whether the agent can edit the copy of e, as far as it knows.
func mayUpdateCopy(p *Planner, collection connectors.Collection, e *entry) bool {
	h, _ := p.Hold(e.child, "")
	refused := collection == connectors.Comments && h.IsRefusal() && h.Code != model.CodeFailed && h.Version == e.version
	return capabilitiesOf(p, collection).Update && !refused
}

// localCopy is a copy of an entry in the system.
type localCopy struct {
	link  shadow.EntryLink
	entry *connectors.Entry // nil if the read lacks it
}

// copyOf returns the copy that link names.
func copyOf(p *Planner, link shadow.EntryLink) localCopy {
	observed := p.Rec.Children[link.Collection]
	if at := model.IndexOfEntry(observed, link.Key); at >= 0 && link.ObservedDigest != "" {
		return localCopy{link, &observed[at]}
	}
	return localCopy{link: link}
}

// supersededCopies returns the copies that corrections have followed, by entry.
func supersededCopies(p *Planner, collection connectors.Collection) map[crdt.RecordID][]localCopy {
	if collection != connectors.Comments {
		return nil
	}
	links := p.Links.In(collection)
	copies := map[crdt.RecordID][]localCopy{}
	for _, link := range links {
		if link.Superseded && link.MissingMillis == 0 {
			copies[link.Child] = append(copies[link.Child], copyOf(p, link))
		}
	}
	for _, all := range copies {
		slices.SortFunc(all, func(a, b localCopy) int { return strings.Compare(a.link.Key, b.link.Key) })
	}
	return copies
}
