package entries

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file writes a received comment together with its files, such as a reply with a screenshot. It starts at gatherFiles.
//
// A received file is fetched first, which means that its content is downloaded. The comment and its files are one write if the
// system allows that. A file that cannot be part of that write goes first, so that the comment can show it. A file that is held, or
// that cannot be fetched, is written by itself later.

// isCommentOf reports whether file was sent with comment. Both must come from the same site, so that no site can add a file to
// another site's comment.
func isCommentOf(p *Planner, comment, file *entry) bool {
	return !file.comment.IsZero() && p.AliasOf(file.comment) == comment.child && file.site == comment.site
}

// hasInternalComment reports whether e is a file whose comment is internal in this system. That comment may not have arrived yet.
// A file that was added to the record without a comment counts as a comment of its own.
func hasInternalComment(p *Planner, e *entry) bool {
	rule := RuleOf(p.Sys.Binding, connectors.Comments)
	if rule == nil {
		return false
	}
	hidesAll := rule.Receives() && rule.Hides()
	if e.comment.IsZero() {
		return hidesAll && !isPartOfRecord(p, e)
	}
	return hidesAll || slices.ContainsFunc(loadEntries(p, rule), func(comment entry) bool { return isCommentOf(p, &comment, e) && comment.internal() })
}

// isPartOfRecord reports whether a file is as visible as the record's fields: it was submitted together with the record, a received
// text such as the description shows it, or it has the whole of such a text.
func isPartOfRecord(p *Planner, file *entry) bool {
	if created := p.Desired(p.Key(crdt.FieldLifecycle)).Op.Stamp; file.atMillis <= created.Millis()+sameRequest.Milliseconds() {
		return true
	}
	images, _ := RuleOf(p.Sys.Binding, connectors.Comments).(model.ImageRule)
	return slices.ContainsFunc(p.Sys.Binding.Fields(), func(f crdt.Field) bool {
		field, known := p.Pact.Field(f)
		if !known || !p.Sys.Binding.Receives(f) || field.Visibility == pact.VisibilityInternal {
			return false
		}
		r := p.Desired(p.Key(f))
		text, _ := p.Readable(&r)
		isShown := field.Type == pact.TypeRichText && images != nil && slices.Contains(images.ImageNames(text.AsText()), file.name())
		return isShown || strings.HasPrefix(file.name(), namePrefix(fieldSource(f)))
	})
}

// isMoreVisibleThanComment reports whether e is a file that more people could see here than its comment, because the system has no internal
// files. Such a file stays behind, unless the user has chosen to receive files in public.
func isMoreVisibleThanComment(p *Planner, e *entry) bool {
	rule, ok := RuleOf(p.Sys.Binding, connectors.Attachments).(model.FileRule)
	isFile := ok && e.name() != ""
	return isFile && !rule.ReceivesInPublic() && !capabilitiesOf(p, connectors.Attachments).Internal && hasInternalComment(p, e)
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
		// The file can be part of the comment's write, once its content has arrived.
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
		// The file must go first. This call is not only a test: it starts the write of the file alone, and returns true if it did. A
		// record has only one open write, so the comment then waits. If the file is held or not fetched yet, the call returns false.
		case reconcileEntry(p, rule, file, nil):
			return nil, true
		}
		// The comment waits for a queued fetch, but not for a fetch that has failed model.FetchAttempts times.
		attempts, queued := p.Transfers[model.FetchFileItem(p.Shadow.ID, file.child)]
		wait = wait || queued && attempts < model.FetchAttempts
	}
	return files, wait
}

// mayInclude reports whether w, the write of a comment, can take a file in addition to the files in included.
func mayInclude(p *Planner, w *connectors.Write, included []*entry, file *entry) bool {
	// Files is the number of files that the system accepts in the write of a comment.
	if len(included) >= capabilitiesOf(p, connectors.Comments).Files {
		return false
	}
	// An included file gets the visibility of its comment. So an internal comment needs a system with internal files, and a public
	// comment must not take an internal file.
	if w.Entry.Internal && !capabilitiesOf(p, connectors.Attachments).Internal || !w.Entry.Internal && file.internal() {
		return false
	}
	// A held file stays out. The exception is a file whose fetch has failed and is retried, unless an operator has skipped that file.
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
	rule := RuleOf(model.ForRecord(p.BindingOf(p.System), &rec), connectors.Comments)
	return entryInputOf(rule, shown.toWrite(p, rule, shown.internal())).Body
}

// addFiles adds files to w, the write of a comment, and to the intent in, which is stored for that write.
func addFiles(p *Planner, in *plan.Intent, w *connectors.Write, files []*entry) {
	for _, file := range files {
		input := entryInputOf(RuleOf(p.Sys.Binding, connectors.Attachments), file)
		// FilesMark is the key of the newest file before the write. The added files are later looked for after that file.
		in.FilesMark = LastEntryKey(p.Rec.Attachments())
		in.Files = append(in.Files, plan.AddedFile{Child: file.child, Name: input.Name, Bytes: input.Bytes, Internal: input.Internal, ContentDigest: file.digest()})
		input.Internal = w.Entry.Internal
		w.Entry.Files = append(w.Entry.Files, input)
	}
}

// SeparateFiles follows a failed write of a comment with files, which the intent in describes. The next attempts write the comment
// and each file separately, so that one bad file cannot block the rest. To that end, each file gets a quiet hold, which makes
// mayInclude leave the file out of the comment's write. The hold does not stop a write of the file alone. Each file is also fetched
// again.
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
// effect. In that case it queues the record for the write's deadline, the time until which the agent waits for its effect. Writing
// the file sooner could attach it twice.
func awaitLateFile(p *Planner, e *entry) (wait bool) {
	for _, late := range p.Unconfirmed() {
		if deadline := p.Deadline(late); late.Child != e.child && late.WritesEntry(e.child) && deadline > p.Now {
			p.WaitUntil(deadline, "the write of a file's comment may still take effect")
			return true
		}
	}
	return false
}
