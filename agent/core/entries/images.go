package entries

import (
	"path"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
)

func imageNames(rule model.CollectionRule, e *entry) []string {
	if images, ok := rule.(model.ImageRule); ok {
		return images.ImageNames(e.text("body"))
	}
	return nil
}

func differsOnlyInURLs(rule model.CollectionRule, a, b string) bool {
	images, ok := rule.(model.ImageRule)
	return ok && images.DiffersOnlyInURLs(a, b)
}

// withoutFileNames returns the text of e without the names of files at its end.
func withoutFileNames(rule model.CollectionRule, e *entry, isFile func(name string) bool) string {
	if images, ok := rule.(model.ImageRule); ok && rule.Collection() == connectors.Comments {
		return images.WithoutFileNames(e.text("body"), isFile)
	}
	return e.text("body")
}

// looksLikeFileName reports whether name ends with an extension.
func looksLikeFileName(name string) bool {
	extension := path.Ext(name)
	return len(extension) > 1 && !strings.Contains(extension, " ")
}

// markCommentsMissingImages runs after a write has added an attachment. It schedules an update of
// the copied comments that display the attachment but were written before it.
func markCommentsMissingImages(p *Planner, in *plan.Intent) {
	if in.Collection != connectors.Attachments || !capabilitiesOf(p, connectors.Comments).Update {
		return
	}
	rule := RuleOf(p.Sys.Binding, connectors.Comments)
	if rule == nil {
		return
	}
	links := p.Links.In(connectors.Comments)
	for _, c := range p.Rec.Comments() {
		link, linked := links[c.Key]
		if !linked || link.Duplicate || link.Superseded || isLocalOriginal(p, &link) {
			continue
		}
		e, ok := loadEntry(p, rule, link.Child)
		if !ok || link.SharedDigest != e.digest() || !slices.Contains(imageNames(rule, &e), in.Entry.Name) || p.BudgetExhausted() {
			continue
		}
		// A comment that displays an older file of that name keeps it.
		if countAttachmentsNamed(p.Rec.Attachments(), in.Entry.Name) == 1 && differsOnlyInURLs(rule, c.Body, entryInputOf(rule, e.shownBy(p, &c)).Body) {
			link.SharedDigest = digestMissingImages
			putEntryLink(p, &link)
		}
	}
}

// countAttachmentsNamed counts the attachments with a name.
func countAttachmentsNamed(attachments []connectors.Entry, name string) (n int) {
	for i := range attachments {
		if attachments[i].Name == name {
			n++
		}
	}
	return n
}

// digestMissingImages replaces the digest in the entry link of a comment that lacks the URL of an
// image. It equals no real digest, so the comment is updated.
const digestMissingImages = "unlinked"
