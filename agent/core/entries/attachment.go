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

// The content of an attachment never passes through the core. A local file is read once
// (effect.ReadAttachment), because its entry includes the SHA-256. A remote file is fetched
// (effect.FetchAttachment) before it is written. Only the entry itself waits for a transfer; the record
// and its other entries do not.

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

// isReplaced reports whether the system shows another content for a file than it did at first. Its sizes are compared
// with each other, because some systems do not report the exact one.
func isReplaced(stored *agentv1.FileSum, c *connectors.Entry) bool {
	resized := stored.ListedBytes != 0 && c.Bytes != 0 && c.Bytes != stored.ListedBytes && c.Bytes != stored.Bytes
	return resized || stored.ListedDigest != "" && c.Digest != "" && c.Digest != stored.ListedDigest
}

// trackFileContents stores the size and digest that the system first reports for each shared file, and returns the
// value of collectionCtx.replaced. A copy's size is in its entry link already.
func trackFileContents(p *Planner, l *collectionCtx) map[string]bool {
	replaced := map[string]bool{}
	for i := range l.observed {
		c := &l.observed[i]
		stored := fileSum(p, c.Key)
		read, linked := len(stored.Sha256) > 0, !l.isUnlinked(c)
		switch changed := isReplaced(stored, c); {
		case changed && linked:
			replaced[c.Key] = true
			continue
		case changed: // it has not been shared yet, and is read again
			stored, c.Sum = &agentv1.FileSum{Comment: stored.Comment}, [32]byte{}
		case p.BudgetExhausted():
			continue
		case read && stored.ListedBytes == 0 && c.Bytes != 0, (read || linked) && stored.ListedDigest == "" && c.Digest != "":
			stored.ListedBytes, stored.ListedDigest = cmp.Or(stored.ListedBytes, c.Bytes), cmp.Or(stored.ListedDigest, c.Digest)
		default:
			continue
		}
		p.SpendRow()
		setFileSum(p, p.Shadow.Key, c.Key, stored)
	}
	return replaced
}

// replacedProblem describes a linked file whose content has changed. Neither side can follow that, because an entry
// names its content by the hash.
func replacedProblem(original bool) *model.Problem {
	if original {
		return &model.Problem{Code: model.CodeFileReplaced, Message: "the file's content changed after it was shared; the other sides keep the old content"}
	}
	return &model.Problem{Code: model.CodeEntryCopyChanged, Message: "the content of the copy of another system's file changed; the change is not synced", Keep: true}
}

// copyFileSums copies the stored sums to the new key of a moved record, as far as the step's budget
// allows. The old rows stay, because entries are compared with them until the link moves.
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

// requestFileSum reports whether a local attachment cannot be emitted yet because its sum is
// unknown. It then enqueues the read, or opens a hold if the file is too large.
func requestFileSum(p *Planner, rule model.CollectionRule, c *connectors.Entry) bool {
	if rule.Collection() != connectors.Attachments || c.Sum != [32]byte{} {
		return false
	}
	child := p.EntryID(p.Shadow.Key, rule.Collection(), c.Key)
	if c.Bytes > rule.BytesMax() {
		holdEntry(p, rule, child, model.CodeFileSize, "the file is not sent, because it exceeds the size limit in the rules", rule.ChoosesBytesMax())
		return true
	}
	if h, held := p.Hold(child, rule.Field()); held && h.Code == model.CodeFileSize {
		return true
	}
	enqueueTransfer(p, model.ReadFileItem(p.Shadow.Key, c.Key))
	return true
}

// ensureFileFetched reports whether the content of an entry is ready to be written. If not, it
// enqueues the fetch, or opens a hold if the file is too large.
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
	if e.overflow != "" {
		return true
	}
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
	Site  crdt.Site // that has the original
	Sum   [32]byte
	Bytes int64
}

// FileOf returns the content of an entry of the record. live is false if the entry is deleted, incomplete or another record's.
func FileOf(p *Planner, rule model.CollectionRule, child crdt.RecordID) (f File, live bool) {
	e, ok := loadEntry(p, rule, child)
	copy(f.Sum[:], e.content["sha256"].AsBytes())
	f.Site, f.Bytes = e.site, e.content["bytes"].AsInt()
	return f, ok && !e.deleted
}
