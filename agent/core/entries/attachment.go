package entries

import (
	"bytes"
	"cmp"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file handles the contents of attached files, which never pass through the core. The core only queues transfers, which the
// driver performs.
//
// A local file is read once (effect.ReadAttachment) before it is shared, because its shared entry includes the SHA-256 of the
// content. The agent stores that hash and the size as the file's sum. A file from another system is fetched
// (effect.FetchAttachment) before its copy is written. The rest of the record keeps syncing meanwhile, except that a comment may
// wait for its own files, and a change of status may wait for that comment.
//
// Besides the hash, a file's sum has ListedBytes and ListedDigest, the size and the digest that the system itself first reported.

// fillFileSums sets the stored SHA-256 and actual size on local attachments that were read before.
func fillFileSums(p *Planner, observed []connectors.Entry) {
	for i := range observed {
		if sum := fileSum(p, observed[i].Key); len(sum.Sha256) > 0 {
			copy(observed[i].Sum[:], sum.Sha256)
			if !isReplaced(sum, &observed[i]) {
				observed[i].Bytes = sum.Bytes
			}
		}
	}
}

// isReplaced reports whether the content of the file c has changed since the system first listed it, judging by the size and the
// digest that the system reports. A size counts as changed only if it differs from both the first listed size and the actual
// size, because some systems do not report exact sizes.
func isReplaced(stored *agentv1.FileSum, c *connectors.Entry) bool {
	resized := stored.ListedBytes != 0 && c.Bytes != 0 && c.Bytes != stored.ListedBytes && c.Bytes != stored.Bytes
	return resized || stored.ListedDigest != "" && c.Digest != "" && c.Digest != stored.ListedDigest
}

// trackFileContents stores the size and the digest that the system first reports for each file that was read or linked, so that
// isReplaced can notice a change. It returns the local keys of the linked files whose content has changed. The size of a copy
// need not be stored, because the digest in the copy's entry link covers it.
func trackFileContents(p *Planner, l *collectionCtx) map[string]bool {
	replaced := map[string]bool{}
	for i := range l.observed {
		c := &l.observed[i]
		stored := fileSum(p, c.Key)
		read, linked := len(stored.Sha256) > 0, !l.isUnlinked(c)
		listsFirstSize := read && stored.ListedBytes == 0 && c.Bytes != 0
		listsFirstDigest := (read || linked) && stored.ListedDigest == "" && c.Digest != ""
		switch changed := isReplaced(stored, c); {
		case changed && linked:
			replaced[c.Key] = true
			continue
		// The file has not been shared yet, so its sum is forgotten and the file is read again.
		case changed:
			stored, c.Sum = &agentv1.FileSum{Comment: stored.Comment}, [32]byte{}
		case p.BudgetExhausted():
			continue
		case listsFirstSize, listsFirstDigest:
			stored.ListedBytes, stored.ListedDigest = cmp.Or(stored.ListedBytes, c.Bytes), cmp.Or(stored.ListedDigest, c.Digest)
		default:
			continue
		}
		p.SpendRow()
		setFileSum(p, p.Shadow.Key, c.Key, stored)
	}
	return replaced
}

// replacedProblem describes a linked file whose content has changed. Such a change cannot sync, because a shared entry names its
// content by the hash. original is true if the file was attached in this system, and false if it is a copy.
func replacedProblem(original bool) *model.Problem {
	if original {
		return &model.Problem{Code: model.CodeFileReplaced, Message: "the file's content changed after it was shared; the other sides keep the old content"}
	}
	return &model.Problem{Code: model.CodeEntryCopyChanged, Message: "the content of the copy of another system's file changed; the change is not synced", Keep: true}
}

// copyFileSums copies the stored sums of a moved record's files to the record's new key, as far as the step's budget allows. The
// sums under the old key stay, because the files are compared with those sums until the record's link has moved.
func copyFileSums(p *Planner) {
	eachEntryLink(p, func(_ *collectionCtx, link *shadow.EntryLink, c *connectors.Entry) {
		if c == nil || link.Collection != connectors.Attachments || p.BudgetExhausted() {
			return
		}
		sum, old := p.Sums[plan.FileKey{Record: p.Shadow.Key, Attachment: link.Key}], p.Sums[plan.FileKey{Record: p.Rec.Key, Attachment: link.Key}]
		if sum != nil && (!bytes.Equal(old.GetSha256(), sum.Sha256) || old.GetBytes() != sum.Bytes) {
			p.SpendRow()
			setFileSum(p, p.Rec.Key, link.Key, sum)
		}
	})
}

// requestFileSum reports whether c is a local file that cannot be shared yet, because its sum is unknown. In that case it queues
// the read of the file, or opens a hold if the file is too large.
func requestFileSum(p *Planner, rule model.CollectionRule, c *connectors.Entry) bool {
	if rule.Collection() != connectors.Attachments || c.Sum != [32]byte{} {
		return false
	}
	child := p.EntryID(p.Shadow.Key, rule.Collection(), c.Key)
	if c.Bytes > rule.BytesMax() {
		holdEntry(p, rule, child, model.CodeFileSize, "the file is not sent, because it exceeds the size limit in the rules", rule.ChoosesBytesMax())
		return true
	}
	// An earlier download has shown that the file is too large, so it is not downloaded again.
	if h, held := p.Hold(child, rule.Field()); held && h.Code == model.CodeFileSize {
		return true
	}
	enqueueTransfer(p, model.ReadFileItem(p.Shadow.Key, c.Key))
	return true
}

// ensureFileFetched reports whether the content of the shared entry e is ready to be written. That is always true of a comment or
// a worklog. For a file that is not ready, it queues the fetch, or opens a hold if the file is too large.
func ensureFileFetched(p *Planner, rule model.CollectionRule, e *entry) bool {
	if rule.Collection() != connectors.Attachments {
		return true
	}
	if e.content["bytes"].AsInt() > rule.BytesMax() {
		p.OpenHold(model.Hold{
			Record: e.child, Key: p.Shadow.Key, Code: model.CodeFileSize, Version: e.version, Quiet: rule.ChoosesBytesMax(),
			Message: "the file is not copied, because it exceeds the size limit in the rules",
		})
		return false
	}
	// The file has a text that is too long for the system. The agent has that text already, so there is nothing to fetch.
	if e.overflow != "" {
		return true
	}
	// The entry may turn out to be a local file whose hash is still unknown. A copy would then attach that file twice.
	if mayBeUnreadLocalFile(p, e) {
		return false
	}
	if p.Fetched[e.child] {
		return true
	}
	enqueueTransfer(p, model.FetchFileItem(p.Shadow.ID, e.child))
	return false
}

// sanitizeFileName replaces path separators and control characters, and limits the length.
func sanitizeFileName(name string) string {
	name = strings.Map(func(r rune) rune {
		if r < ' ' || r == '/' || r == '\\' || r == 0x7f {
			return '_'
		}
		return r
	}, strings.ToValidUTF8(name, "_"))
	if len(name) > pact.AttachmentNameBytesMax { // keep the end, which has the extension
		name = strings.ToValidUTF8(name[len(name)-pact.AttachmentNameBytesMax:], "")
	}
	if name == "" {
		return "file"
	}
	return name
}

// fileSum returns a copy of the stored description of a file of the linked record, which may be empty.
func fileSum(p *Planner, attachment string) plan.FileSum {
	return cmp.Or(proto.CloneOf(p.Sums[plan.FileKey{Record: p.Shadow.Key, Attachment: attachment}]), new(agentv1.FileSum))
}

// setFileSum stores the description of a file of the local record key, or deletes it if sum is nil.
func setFileSum(p *Planner, key connectors.Key, attachment string, sum plan.FileSum) {
	file := plan.FileKey{Record: key, Attachment: attachment}
	p.Sums[file] = sum
	p.Do(plan.SetFileSum{File: file, Sum: sum})
}

// isTransferring reports whether the read or the fetch of a file is queued or running.
func isTransferring(p *Planner, it model.Item) bool {
	_, queued := p.Transfers[it]
	return queued
}

// enqueueTransfer enqueues a transfer unless it is queued already.
func enqueueTransfer(p *Planner, it model.Item) {
	if !isTransferring(p, it) {
		p.SpendRow()
		p.Transfers[it] = 0
		p.Do(plan.Transfer{Item: it})
	}
}

// File describes the content of a shared attachment.
type File struct {
	// Site is the site that has the original.
	Site crdt.Site
	// Sum is the SHA-256 of the content.
	Sum   [32]byte
	Bytes int64
}

// FileOf describes the content of the shared attachment child. live is false if the entry is deleted, is incomplete, or belongs
// to another record.
func FileOf(p *Planner, rule model.CollectionRule, child crdt.RecordID) (f File, live bool) {
	e, ok := loadEntry(p, rule, child)
	copy(f.Sum[:], e.content["sha256"].AsBytes())
	f.Site, f.Bytes = e.site, e.content["bytes"].AsInt()
	return f, ok && !e.deleted
}
