package entries

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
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

// writeImagesFirst starts to sync the attachments that a new comment displays, and reports
// whether the comment must wait for that. It does not wait for a file that is unknown or
// held, or after a failed attempt.
func writeImagesFirst(t *txn.Txn, rc *record.Context, comments model.CollectionRule, comment *entry) (wait bool, err error) {
	names, rule := imageNames(comments, comment), attachmentRule(t, rc.System)
	if len(names) == 0 || rule == nil || !rule.Receives() || !rc.Sys.Capabilities.Collections[connectors.Attachments].Add {
		return false, nil
	}
	if rc.Attempts > 0 || rc.EntryFailed || t.IsPreview() { // a dry run downloads nothing
		return false, nil
	}
	files, err := loadEntries(t, rc, rule)
	if err != nil {
		return false, err
	}
	for i := range files {
		file := &files[i]
		if file.deleted || !slices.Contains(names, file.text("name")) {
			continue
		}
		if opened, err := reconcileEntry(t, rc, rule, file, nil); err != nil || opened {
			return opened, err
		}
		download, queued, err := waits.LoadWork(t, table.TransferQueue(rc.System), model.FetchFileItem(rc.Shadow.ID, file.child))
		if err != nil {
			return false, err
		}
		wait = wait || queued && download.Attempts == 0
	}
	return wait, nil
}

// markCommentsMissingImages runs after a write has added an attachment. It schedules an update of
// the copied comments that display the attachment but were written before it.
func markCommentsMissingImages(t *txn.Txn, rc *record.Context, in *plan.Intent) error {
	if in.Collection != connectors.Attachments || !rc.Sys.Capabilities.Collections[connectors.Comments].Update {
		return nil
	}
	rules := rc.Sys.Binding.Collections()
	at := slices.IndexFunc(rules, func(rule model.CollectionRule) bool { return rule.Collection() == connectors.Comments })
	if at < 0 {
		return nil
	}
	rule := rules[at]
	links, err := shadow.EntryLinks(t.Tx, rc.System, rc.Shadow.ID, connectors.Comments)
	if err != nil {
		return err
	}
	for _, c := range rc.Rec.Comments() {
		link, linked := links[c.Key]
		if !linked || link.Duplicate || link.Superseded || isLocalOriginal(t, rc, &link) {
			continue
		}
		e, ok, err := loadEntry(t, rc, rule, link.Child)
		if err != nil {
			return err
		}
		if !ok || link.SharedDigest != model.Digest(e.content) || !slices.Contains(imageNames(rule, &e), in.Entry.Name) || t.BudgetExhausted() {
			continue
		}
		// A comment that displays an older file of that name keeps it.
		if countAttachmentsNamed(rc.Rec.Attachments(), in.Entry.Name) == 1 && differsOnlyInURLs(rule, c.Body, entryInputOf(rule, e.shownBy(&c)).Body) {
			link.SharedDigest = digestMissingImages
			if err := putEntryLink(t, rc, &link); err != nil {
				return err
			}
		}
	}
	return nil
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
