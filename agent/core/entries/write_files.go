package entries

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file writes a received comment together with its files, such as a reply with a screenshot. It starts at gatherFiles.
//
// The comment and its files are one write if the system allows that. A file that cannot be part of that write goes first, so that
// the comment can show it. A file that is held, or that cannot be fetched, is written by itself later.

// isCommentOf reports whether file was sent with comment. Both must come from the same site, so that no site can add a file to
// another site's comment.
func isCommentOf(p *Planner, comment, file *entry) bool {
	return !file.comment.IsZero() && p.AliasOf(file.comment) == comment.child && file.site == comment.site
}

// hasInternalComment reports whether e is a file that the system should hide, because it hides the file's comment.
func hasInternalComment(p *Planner, e *entry) bool {
	rule := RuleOf(p.Sys.Binding, connectors.Comments)
	if rule == nil || e.comment.IsZero() || !capabilitiesOf(p, connectors.Attachments).Internal {
		return false
	}
	return slices.ContainsFunc(loadEntries(p, rule), func(comment entry) bool { return isCommentOf(p, &comment, e) && comment.internal() })
}

// unwrittenFiles returns the files of a comment that the system still lacks. A file belongs to the comment if it was sent with
// the comment, or if it was sent without any comment and this comment shows it as an image.
func unwrittenFiles(p *Planner, rule model.CollectionRule, comment *entry) (files []*entry) {
	names := imageNames(RuleOf(p.Sys.Binding, connectors.Comments), comment)
	for _, file := range loadEntries(p, rule) {
		isShown := file.comment.IsZero() && slices.Contains(names, file.text("name"))
		belongsToComment := isShown || isCommentOf(p, comment, &file)
		if !belongsToComment || file.deleted || isOverflow(file.child) {
			continue
		}
		if _, linked := p.Links.Of(file.child); !linked && needsCopy(p, rule, &file) {
			files = append(files, &file)
		}
	}
	return files
}

// gatherFiles returns the files to include in the write w, which adds the entry e. It queues their fetches, and starts the write
// of a file that must go first. wait is true if w cannot start yet, because a file is being fetched or is written first.
func gatherFiles(p *Planner, e *entry, w *connectors.Write) (files []*entry, wait bool) {
	rule := RuleOf(p.Sys.Binding, connectors.Attachments)
	if w.Collection != connectors.Comments || rule == nil || !rule.Receives() || !capabilitiesOf(p, connectors.Attachments).Add {
		return nil, false
	}
	if p.Preview { // a dry run downloads nothing
		return nil, false
	}
	for _, file := range unwrittenFiles(p, rule, e) {
		switch {
		case mayInclude(p, w, files, file):
			if ensureFileFetched(p, rule, file) {
				files = append(files, file)
			}
		// The last write has failed, and this file may have been the cause, so the comment does not wait for it.
		case p.Attempts > 0 || p.LastWriteFailed:
			continue
		// An earlier file is still being fetched. Files keep their order, so this file is only fetched for now.
		case wait:
			ensureFileFetched(p, rule, file)
		case reconcileEntry(p, rule, file, nil):
			return nil, true
		}
		attempts, queued := p.Transfers[model.FetchFileItem(p.Shadow.ID, file.child)]
		wait = wait || queued && attempts < model.FetchAttempts
	}
	return files, wait
}

// mayInclude reports whether w, the write of a comment, can take a file in addition to the files in included.
func mayInclude(p *Planner, w *connectors.Write, included []*entry, file *entry) bool {
	if len(included) >= capabilitiesOf(p, connectors.Comments).Files {
		return false
	}
	if w.Entry.Internal && !capabilitiesOf(p, connectors.Attachments).Internal || !w.Entry.Internal && file.internal() {
		return false
	}
	if h, held := p.Hold(file.child, ""); held && (h.Code != model.CodeFileUnavailable || p.IsSkipped(&h)) {
		return false
	}
	return !lists.ContainsBy(included, (*entry).name, file.name()) // the text refers to a file by its name, so names must differ
}

func (e *entry) name() string { return e.text("name") }

// bodyWithFiles returns the text of a comment that is written together with files. It refers to them by their bare names,
// even if the record has older files with those names.
func bodyWithFiles(p *Planner, comment *entry, files []*entry) string {
	rec := *p.Rec
	rec.SetEntries(connectors.Attachments, lists.Without(rec.Attachments(), func(older connectors.Entry) bool {
		return lists.ContainsBy(files, (*entry).name, older.Name)
	}))
	shown := *comment
	shown.attached = lists.Map(files, (*entry).name)
	return entryInputOf(RuleOf(model.ForRecord(p.BindingOf(p.System), &rec), connectors.Comments), &shown).Body
}

// addFiles adds files to the write of a comment and to its intent.
func addFiles(p *Planner, in *plan.Intent, w *connectors.Write, files []*entry) {
	for _, file := range files {
		input := entryInputOf(RuleOf(p.Sys.Binding, connectors.Attachments), file)
		in.FilesMark = LastEntryKey(p.Rec.Attachments())
		in.Files = append(in.Files, plan.AddedFile{Child: file.child, Name: input.Name, Bytes: input.Bytes, Internal: input.Internal, ContentDigest: file.digest()})
		input.Internal = w.Entry.Internal
		w.Entry.Files = append(w.Entry.Files, input)
	}
}

// SeparateFiles has the comment and the files of the failed write in written one by one, so that one file cannot block the rest.
// It marks each file with a quiet hold, which keeps the file out of the comment's write but does not block it.
func SeparateFiles(p *Planner, in *plan.Intent) {
	for _, file := range in.Files {
		delete(p.Fetched, file.Child)
		p.Do(plan.ForgetFetched{Child: file.Child})
		p.OpenHold(model.Hold{
			Record: file.Child, Key: in.Key, Code: model.CodeDeferred, Quiet: true,
			Message: "the file is written by itself, because the system did not accept it together with its comment",
		})
	}
}

// awaitLateFile reports whether e is a file that was part of a comment's write, and that write has timed out but may still take
// effect. In that case it queues the record for the write's deadline.
func awaitLateFile(p *Planner, e *entry) (wait bool) {
	for _, late := range p.Unconfirmed() {
		if deadline := p.Deadline(late); late.Child != e.child && late.WritesEntry(e.child) && deadline > p.Now {
			p.WaitUntil(deadline, "the write of a file's comment may still take effect")
			return true
		}
	}
	return false
}
