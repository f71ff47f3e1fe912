package entries

import (
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// A comment and its files are emitted in one step, the files first, so the comment waits until they are hashed. Each
// of these files names its comment, and the receiver writes them together.
//
// A loose file (connectors.Entry.Loose) may belong to an internal comment that the agent cannot see. Only maySendLoose
// decides whether it is sent. model.FileWait gives its uploader the time to finish a comment.

// UnreadableBytes is the size in the stored description of a local file whose download has failed. No comment waits for it.
const UnreadableBytes = -1

// sameRequest is the longest time between the creation of a record and that of the files in the same form.
const sameRequest = 2 * time.Second

// isLoose reports whether an unlinked file is subject to the rules for loose files.
func isLoose(p *Planner, file *connectors.Entry) bool {
	if !file.Loose || fileSum(p, file.Key).Comment != "" {
		return false
	}
	isPassedOn := p.Copies[connectors.Attachments][file.Key]
	isTrial := file.Author.Self && strings.HasPrefix(file.Name, connectors.TrialText)
	cameWithRecord := isSamePerson(file.Author, p.Rec.CreatedBy) && !file.At.IsZero() && file.At.Sub(p.Rec.Created) <= sameRequest
	return !isPassedOn && !isTrial && !cameWithRecord
}

func isSamePerson(a, b connectors.Actor) bool {
	return a.ID == b.ID && (a.ID != "" || a.Name != "" && a.Person == b.Person)
}

// maySendLoose reports whether the binding sends all files, or the record's requester has attached this one. The requester
// must be a customer, because a member of staff may have meant the file for a comment that the agent cannot see.
func maySendLoose(p *Planner, rule model.CollectionRule, file *connectors.Entry) bool {
	if r, ok := rule.(model.FileRule); ok && r.SendsLoose() {
		return true
	}
	return p.Rec.Requester.Customer && isSamePerson(file.Author, p.Rec.Requester)
}

// commentOf returns the comment with which an unlinked file is sent, or nil. For a loose file, that is the first shared
// comment that its uploader has written during the wait.
func commentOf(p *Planner, file *connectors.Entry) *connectors.Entry {
	comments, rule := p.Rec.Comments(), RuleOf(p.Sys.Binding, connectors.Comments)
	if rule == nil || file.Comment == "" && !isLoose(p, file) {
		return nil
	}
	for i := range comments {
		c := &comments[i]
		after := c.At.Sub(file.At)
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
	looseLeaves looseState = iota // also any entry that is not a loose file
	looseWaits
	looseStays
)

func looseStateOf(p *Planner, l *collectionCtx, c *connectors.Entry) looseState {
	if !isLoose(p, c) {
		return looseLeaves
	}
	switch _, emitted := loadEntry(p, l.rule, childIDOf(p, l, c)); {
	case emitted: // a lost store has sent it
		return looseLeaves
	case endOfFileWait(p, c) > p.Now && commentOf(p, c) == nil:
		return looseWaits
	case maySendLoose(p, l.rule, c):
		return looseLeaves
	}
	return looseStays
}

func endOfFileWait(p *Planner, file *connectors.Entry) int64 {
	return agentMillis(p, file.At) + model.FileWait.Milliseconds()
}

// keepLooseFile lets a loose file wait or holds it, and reports whether it did either. The hold alerts unless the uploader gets a note.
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
	// waiting has the local keys of the comments that wait for a hash, or follow a new comment that does.
	waiting map[string]bool
}

// loadNewFiles returns nil if no unlinked file has a comment.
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

// emitFilesOf emits the new files of the comment c, whose child record is given. It reports whether the comment must wait
// instead, because one of them is still being hashed. l is the collection of c.
func emitFilesOf(p *Planner, l *collectionCtx, in *plan.Intent, c *connectors.Entry, comment crdt.RecordID) (wait bool) {
	if l.files == nil || l.collection != connectors.Comments {
		return false
	}
	attachments := l.files.attachments
	var ready []int
	wait = len(l.files.waiting) > 0 && l.isUnlinked(c) // new comments keep their order
	for _, i := range l.files.byComment[c.Key] {
		file := &attachments.observed[i]
		if !attachments.isUnlinked(file) || p.BudgetExhausted() {
			continue
		}
		if isReady, problem := prepareNewEntry(p, attachments, in, file); isReady && problem == nil {
			ready = append(ready, i)
		}
		wait = wait || isBeingHashed(p, file)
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

// sentCommentOf returns the child record of the comment of a new entry, or zero unless that is a file whose comment was sent.
// wait means that the comment has yet to be sent together with the file.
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
