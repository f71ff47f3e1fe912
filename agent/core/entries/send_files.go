package entries

import (
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file decides when a newly attached file is shared, and with which comment.
//
// A comment and its files are emitted in one step, the files first. The comment therefore waits until the agent has read and
// hashed the files. Each file names its comment, so that the receiver can write them together.
//
// A file is loose (connectors.Entry.Loose) if the connector cannot tell which comment it belongs to. It may then belong to an
// internal comment that the agent cannot see. Only maySendLoose decides whether a loose file is sent. Before that, the file waits
// for up to model.FileWait, which gives its uploader the time to finish a comment.

// UnreadableBytes is stored as the size of a local file that the agent has failed to download. No comment waits for such a file.
const UnreadableBytes = -1

// sameRequest is how soon after the creation of a record a file must be attached to count as submitted together with the record.
const sameRequest = 2 * time.Second

// isLoose reports whether an unlinked file is subject to the rules for loose files. The rules do not apply to a file whose
// comment the agent has seen earlier, a copy that is passed on from another sync, the agent's own trial file, or a file that the
// record's creator submitted together with the record.
func isLoose(p *Planner, file *connectors.Entry) bool {
	if !file.Loose || fileSum(p, file.Key).Comment != "" {
		return false
	}
	isPassedOn := p.Copies[connectors.Attachments][file.Key]
	isTrial := file.Author.Self && strings.HasPrefix(file.Name, connectors.TrialText)
	cameWithRecord := isSamePerson(file.Author, p.Rec.CreatedBy) && !file.At.IsZero() && file.At.Sub(p.Rec.Created) <= sameRequest
	return !isPassedOn && !isTrial && !cameWithRecord
}

// isSamePerson compares two actors by their IDs or, if neither has an ID, by their personal details.
func isSamePerson(a, b connectors.Actor) bool {
	return a.ID == b.ID && (a.ID != "" || a.Name != "" && a.Person == b.Person)
}

// maySendLoose reports whether a loose file may be sent: the binding sends all files, or the record's requester has attached the
// file. The requester must be a customer, because a member of staff may have meant the file for a comment that the agent cannot
// see. Even a binding that sends all files keeps a file that was there when a lost store was rebuilt; see saveLooseFileTime.
func maySendLoose(p *Planner, rule model.CollectionRule, file *connectors.Entry) bool {
	if r, ok := rule.(model.FileRule); ok && r.SendsLoose() && !predatesRebuild(p, file) {
		return true
	}
	return p.Rec.Requester.Customer && isSamePerson(file.Author, p.Rec.Requester)
}

// commentOf returns the comment with which an unlinked file is sent, or nil. The comment must be a comment that the binding
// sends. For a loose file, it is the first such comment that the uploader has written within model.FileWait after the upload.
func commentOf(p *Planner, file *connectors.Entry) *connectors.Entry {
	comments, rule := p.Rec.Comments(), RuleOf(p.Sys.Binding, connectors.Comments)
	if rule == nil || file.Comment == "" && !isLoose(p, file) {
		return nil
	}
	for i := range comments {
		c := &comments[i]
		after := c.At.Sub(file.At)
		// A comment with a correlation key is a copy that the agent wrote, and so is not the uploader's.
		follows := file.Comment == "" && isSamePerson(c.Author, file.Author) && c.Correlation == "" && 0 <= after && after <= model.FileWait
		if c.Key != file.Comment && !follows {
			continue
		}
		if sends, _ := rule.Sends(*c); sends {
			return c
		}
	}
	return nil
}

// looseState is what the rules for loose files say about an unlinked entry.
type looseState uint8

const (
	// looseLeaves means that the entry may be sent. This is also the state of every entry that is not a loose file.
	looseLeaves looseState = iota
	// looseWaits means that the file waits for a comment of its uploader.
	looseWaits
	// looseStays means that the file is not sent.
	looseStays
)

// looseStateOf applies the rules for loose files to the unlinked entry c.
func looseStateOf(p *Planner, l *collectionCtx, c *connectors.Entry) looseState {
	if !isLoose(p, c) {
		return looseLeaves
	}
	switch _, emitted := loadEntry(p, l.rule, childIDOf(p, l, c)); {
	case emitted: // the agent has sent the file already, before its store was lost
		return looseLeaves
	case endOfFileWait(p, c) > p.Now && commentOf(p, c) == nil:
		return looseWaits
	case maySendLoose(p, l.rule, c):
		return looseLeaves
	}
	return looseStays
}

// endOfFileWait returns the time, on the agent's clock, until which a loose file waits for a comment of its uploader.
func endOfFileWait(p *Planner, file *connectors.Entry) int64 {
	return agentMillis(p, file.At) + model.FileWait.Milliseconds()
}

// keepLooseFile has a loose file wait, or holds it, and reports whether it did either. The hold alerts unless the uploader gets a
// note in the ticket.
func keepLooseFile(p *Planner, l *collectionCtx, c *connectors.Entry) (kept bool) {
	switch looseStateOf(p, l, c) {
	case looseWaits:
		p.WaitUntil(endOfFileWait(p, c), model.ReasonFileWaits)
		return true
	case looseStays:
		holdEntry(p, l.rule, childIDOf(p, l, c), model.CodeFileLoose,
			"file "+c.Key+" is not sent, because no shared comment or description shows it, and it may belong to an internal comment", p.Sys.NotesEdits)
		return true
	default:
		return false
	}
}

// newFiles groups the unlinked files of a record by their comments, for one call of Capture.
type newFiles struct {
	attachments *collectionCtx
	byComment   map[string][]int // indexes in attachments.observed, by the local key of the comment
	// waiting has the local keys of the comments that wait for the hash of a file, or that follow a new comment which is waiting.
	waiting map[string]bool
}

// loadNewFiles groups the record's unlinked files by their comments. It returns nil if no unlinked file has a comment.
func loadNewFiles(p *Planner, in *plan.Intent) *newFiles {
	rule := RuleOf(p.Sys.Binding, connectors.Attachments)
	if rule == nil || len(p.Rec.Attachments()) == 0 {
		return nil
	}
	files := &newFiles{attachments: loadCollection(p, rule), byComment: map[string][]int{}, waiting: map[string]bool{}}
	l := files.attachments
	for i := range l.observed {
		if !l.isUnlinked(&l.observed[i]) {
			continue
		}
		if c := commentOf(p, &l.observed[i]); c != nil {
			files.byComment[c.Key] = append(files.byComment[c.Key], i)
		}
	}
	if len(files.byComment) == 0 {
		return nil
	}
	adoptOrphans(p, l, in)
	return files
}

// emitFilesOf emits the new files of the local comment c. comment is the ID of its shared entry, and l is its collection. The
// intent in is the record's open write, or nil. wait is true if the comment cannot be emitted yet: one of its files is still being
// hashed, an earlier comment is waiting, or the step's budget has run out.
func emitFilesOf(p *Planner, l *collectionCtx, in *plan.Intent, c *connectors.Entry, comment crdt.RecordID) (wait bool) {
	if l.files == nil || l.collection != connectors.Comments {
		return false
	}
	attachments := l.files.attachments
	var ready []int
	wait = len(l.files.waiting) > 0 && l.isUnlinked(c) && !isSent(p, l, c) // new comments keep their order
	for _, i := range l.files.byComment[c.Key] {
		file := &attachments.observed[i]
		if !attachments.isUnlinked(file) || p.BudgetExhausted() {
			continue
		}
		if isReady, problem := prepareNewEntry(p, attachments, in, file); isReady && problem == nil {
			ready = append(ready, i)
		}
		wait = wait || isBeingHashed(p, file) && !isSent(p, attachments, file)
	}
	for _, i := range ready {
		if file := &attachments.observed[i]; !wait && !p.BudgetExhausted() && !holdPossibleCopy(p, attachments, in, file) {
			attachments.position = i
			emitNewEntry(p, attachments, file, nil, comment)
		}
	}
	if len(l.files.byComment[c.Key]) > 0 && p.BudgetExhausted() {
		p.Requeue()
		wait = true
	}
	if wait {
		l.files.waiting[c.Key] = true
	}
	return wait
}

// isBeingHashed reports whether the first download of a local file is queued or running. A dry run downloads nothing.
func isBeingHashed(p *Planner, file *connectors.Entry) bool {
	return !p.Preview && !p.DryRun && isTransferring(p, model.ReadFileItem(p.Shadow.Key, file.Key)) && fileSum(p, file.Key).Bytes != UnreadableBytes
}

// sentCommentOf returns the ID of the shared comment that a new file belongs to. The ID is zero if the entry is not a file, or if
// it has no comment that was sent. wait is true if the file must wait, to be sent together with its comment.
func sentCommentOf(p *Planner, l *collectionCtx, file *connectors.Entry) (comment crdt.RecordID, wait bool) {
	if l.files == nil || l.collection != connectors.Attachments {
		return comment, false
	}
	c := commentOf(p, file)
	if c == nil {
		return comment, false
	}
	if link, linked := p.Links.At(connectors.Comments, c.Key); linked && link.CreatedHere {
		comment = link.Child
	}
	return comment, l.files.waiting[c.Key]
}
