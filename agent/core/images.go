package core

import (
	"slices"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// ImageBinding is a Binding whose rich text can refer to a record's attachments by URL.
type ImageBinding interface {
	// ForAttachments returns the binding for a record with these attachments.
	ForAttachments(attachments []connectors.Entry) Binding
	// LinkImages returns the write that gives the images in field f their missing URLs
	// and changes nothing else, or nil. v is the field's value in the pact.
	LinkImages(f crdt.Field, v value.Value, local map[string]value.Value) map[string]value.Value
}

// ImageRule is a CollectionRule of an ImageBinding.
type ImageRule interface {
	// ImageNames returns the names of the attachments whose URLs the text of an entry needs.
	ImageNames(text string) []string
	// DiffersOnlyInURLs reports whether two local bodies differ, but only in those URLs.
	DiffersOnlyInURLs(a, b string) bool
}

// digestMissingImages replaces the digest in the entry link of a comment that lacks the URL of an
// image. It equals no real digest, so the comment is updated.
const digestMissingImages = "unlinked"

// recordBinding returns a system's binding for rec, which may be nil, without the wrappers for sets
// and references.
func (t *step) recordBinding(system string, rec *connectors.Record) Binding {
	b := t.cfg.Systems[system].Binding
	if images, ok := b.(ImageBinding); ok && rec != nil && len(rec.Attachments()) > 0 {
		return images.ForAttachments(rec.Attachments())
	}
	return b
}

func imageNames(rule CollectionRule, e *entry) []string {
	if images, ok := rule.(ImageRule); ok {
		return images.ImageNames(e.text("body"))
	}
	return nil
}

func differsOnlyInURLs(rule CollectionRule, a, b string) bool {
	images, ok := rule.(ImageRule)
	return ok && images.DiffersOnlyInURLs(a, b)
}

// planImageLinks returns the write that adds URLs to the images of a field that already has the
// version in r. Like a revert, it keeps the version and counts toward maxReverts, which ends the
// attempts if the system rejects or ignores it.
func (t *step) planImageLinks(rc *recordCtx, f crdt.Field, observed tuple, r *crdt.Register) (w intentField, ok bool, err error) {
	sh := rc.shadow.Fields[f]
	field, known := rc.pact.Field(f)
	if !known || field.Type != pact.TypeRichText || sh.Reverts >= maxReverts || !equalTuple(observed, sh.Observed) {
		return w, false, nil
	}
	images, ok := t.recordBinding(rc.system, rc.rec).(ImageBinding)
	if !ok || len(rc.rec.Attachments()) == 0 {
		return w, false, nil
	}
	val, _ := readableValue(rc.pact, r) // null if it is unreadable, which has no images
	writes := images.LinkImages(f, val, rc.rec.Fields)
	if len(writes) == 0 {
		return w, false, nil
	}
	if _, held, err := t.loadHold(rc.system, rc.shadow.ID, f); err != nil || held {
		return w, false, err
	}
	sh.Reverts++
	rc.shadow.Fields[f] = sh
	t.markShadowDirty(rc.system, rc.shadow)
	return intentField{Before: observed, Writes: writes, Version: sh.Version}, true, nil
}

// writeImagesFirst starts to sync the attachments that a new comment displays, and reports
// whether the comment must wait for that. It does not wait for a file that is unknown or
// held, or after a failed attempt.
func (t *step) writeImagesFirst(rc *recordCtx, comments CollectionRule, comment *entry) (wait bool, err error) {
	names, rule := imageNames(comments, comment), t.attachmentRule(rc.system)
	if len(names) == 0 || rule == nil || !rule.Receives() || !rc.sys.Capabilities.Collections[connectors.Attachments].Add {
		return false, nil
	}
	if t.attempts > 0 || rc.entryFailed || t.collectOps { // a dry run downloads nothing
		return false, nil
	}
	files, err := t.loadEntries(rc, rule)
	if err != nil {
		return false, err
	}
	for i := range files {
		file := &files[i]
		if file.deleted || !slices.Contains(names, file.text("name")) {
			continue
		}
		if opened, err := t.reconcileEntry(rc, rule, file); err != nil || opened {
			return opened, err
		}
		download, queued, err := t.loadWork(transferQueue(rc.system), fetchFileItem(rc.shadow.ID, file.child))
		if err != nil {
			return false, err
		}
		wait = wait || queued && download.Attempts == 0
	}
	return wait, nil
}

// markCommentsMissingImages schedules an update of the copied comments that were written before
// the attachment that the write in has just added, and that display it.
func (t *step) markCommentsMissingImages(rc *recordCtx, in *intent) error {
	if in.Collection != connectors.Attachments || !rc.sys.Capabilities.Collections[connectors.Comments].Update {
		return nil
	}
	rules := rc.sys.Binding.Collections()
	at := slices.IndexFunc(rules, func(rule CollectionRule) bool { return rule.Collection() == connectors.Comments })
	if at < 0 {
		return nil
	}
	rule := rules[at]
	links, err := shadow.EntryLinks(t.tx, rc.system, rc.shadow.ID, connectors.Comments)
	if err != nil {
		return err
	}
	for _, c := range rc.rec.Comments() {
		link, linked := links[c.Key]
		if !linked || link.Duplicate || t.isLocalOriginal(rc, &link) {
			continue
		}
		e, ok, err := t.loadEntry(rc, rule, link.Child)
		if err != nil {
			return err
		}
		if !ok || !slices.Contains(imageNames(rule, &e), in.Entry.Name) || t.budgetExhausted() {
			continue
		}
		// A comment that displays an older file of that name keeps it.
		if countAttachmentsNamed(rc.rec.Attachments(), in.Entry.Name) == 1 && differsOnlyInURLs(rule, c.Body, entryInputOf(rule, &e).Body) {
			link.SharedDigest = digestMissingImages
			if err := t.putEntryLink(rc, &link); err != nil {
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
