package entries

import (
	"bytes"
	"cmp"
	"strings"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// The content of an attachment never passes through the core. A local file is read once
// (effect.ReadAttachment), because its entry includes the SHA-256. A remote file is fetched
// (effect.FetchAttachment) before it is written. Only the entry itself waits for a transfer; the record
// and its other entries do not.

// maxTransfersInFlight limits the concurrent transfers per system.
const maxTransfersInFlight = 2

// fillFileSums sets the stored SHA-256 and actual size on local attachments that were read before.
func fillFileSums(t *txn.Txn, system string, key connectors.Key, observed []connectors.Entry) error {
	for i := range observed {
		sum, err := table.FileSums.At(system, string(key), observed[i].Key).Load(t.Tx)
		if err != nil {
			return err
		}
		if len(sum.Sha256) > 0 {
			copy(observed[i].Sum[:], sum.Sha256)
			if !isReplaced(sum, &observed[i]) {
				observed[i].Bytes = sum.Bytes
			}
		}
	}
	return nil
}

// isReplaced reports whether the system shows another content for a file than it did at first. Its sizes are compared
// with each other, because some systems do not report the exact one.
func isReplaced(stored *agentv1.FileSum, c *connectors.Entry) bool {
	resized := stored.ListedBytes != 0 && c.Bytes != 0 && c.Bytes != stored.ListedBytes && c.Bytes != stored.Bytes
	return resized || stored.ListedDigest != "" && c.Digest != "" && c.Digest != stored.ListedDigest
}

// trackFileContents stores the size and digest that the system first reports for each shared file, and returns the
// value of collectionCtx.replaced. A copy's size is in its entry link already.
func trackFileContents(t *txn.Txn, rc *record.Context, l *collectionCtx) (map[string]bool, error) {
	replaced := map[string]bool{}
	for i := range l.observed {
		c := &l.observed[i]
		row := table.FileSums.At(rc.System, string(rc.Shadow.Key), c.Key)
		stored, err := row.Load(t.Tx)
		if err != nil {
			return nil, err
		}
		read, linked := len(stored.Sha256) > 0, !l.isUnlinked(c)
		switch changed := isReplaced(stored, c); {
		case changed && linked:
			replaced[c.Key] = true
			continue
		case changed: // it has not been shared yet, and is read again
			stored, c.Sum = &agentv1.FileSum{Comment: stored.Comment}, [32]byte{}
		case t.BudgetExhausted():
			continue
		case read && stored.ListedBytes == 0 && c.Bytes != 0, (read || linked) && stored.ListedDigest == "" && c.Digest != "":
			stored.ListedBytes, stored.ListedDigest = cmp.Or(stored.ListedBytes, c.Bytes), cmp.Or(stored.ListedDigest, c.Digest)
		default:
			continue
		}
		t.SpendRow()
		if err := row.Put(t.Tx, stored); err != nil {
			return nil, err
		}
	}
	return replaced, nil
}

// replacedProblem describes a linked file whose content has changed. Neither side can follow that, because an entry
// names its content by the hash.
func replacedProblem(original bool) *model.Problem {
	if original {
		return &model.Problem{Code: model.CodeFileReplaced, Message: "the file's content changed after it was shared; the other sites keep the old content"}
	}
	return &model.Problem{Code: model.CodeEntryCopyChanged, Message: "the content of the copy of another system's file changed; the change is not synced", Keep: true}
}

// copyFileSums copies the stored sums to the new key of a moved record, as far as the step's budget
// allows. The old rows stay, because entries are compared with them until the link moves.
func copyFileSums(t *txn.Txn, rc *record.Context) error {
	return eachEntryLink(t, rc, func(_ *collectionCtx, link *shadow.EntryLink, c *connectors.Entry) error {
		if c == nil || link.Collection != connectors.Attachments || t.BudgetExhausted() {
			return nil
		}
		sum, ok, err := table.FileSums.At(rc.System, string(rc.Shadow.Key), link.Key).Get(t.Tx)
		if err != nil || !ok {
			return err
		}
		row := table.FileSums.At(rc.System, string(rc.Rec.Key), link.Key)
		if old, err := row.Load(t.Tx); err != nil || bytes.Equal(old.Sha256, sum.Sha256) && old.Bytes == sum.Bytes {
			return err
		}
		t.SpendRow()
		return row.Put(t.Tx, sum)
	})
}

// requestFileSum reports whether a local attachment cannot be emitted yet because its sum is
// unknown. It then enqueues the read, or opens a hold if the file is too large.
func requestFileSum(t *txn.Txn, rc *record.Context, rule model.CollectionRule, c *connectors.Entry) (bool, error) {
	if rule.Collection() != connectors.Attachments || c.Sum != [32]byte{} {
		return false, nil
	}
	child := t.EntryID(rc.System, rc.Shadow.Key, rule.Collection(), c.Key)
	if c.Bytes > rule.BytesMax() {
		return true, holdEntry(t, rc, rule, child, model.CodeFileSize, "the file is not sent, because it exceeds the binding's size limit", rule.ChoosesBytesMax())
	}
	if h, held, err := waits.LoadHold(t, rc.System, child, rule.Field()); err != nil || held && h.Code == model.CodeFileSize {
		return true, err
	}
	return true, enqueueTransfer(t, rc.System, model.ReadFileItem(rc.Shadow.Key, c.Key))
}

// enqueueTransfer enqueues a transfer unless it is queued already.
func enqueueTransfer(t *txn.Txn, system string, it model.Item) error {
	_, queued, err := waits.LoadWork(t, table.TransferQueue(system), it)
	if err != nil || queued {
		return err
	}
	t.SpendRow()
	return waits.EnqueueNow(t, table.TransferQueue(system), it)
}

// ensureFileFetched reports whether the content of an entry is ready to be written. If not, it
// enqueues the fetch, or opens a hold if the file is too large.
func ensureFileFetched(t *txn.Txn, rc *record.Context, rule model.CollectionRule, e *entry) (bool, error) {
	if rule.Collection() != connectors.Attachments {
		return true, nil
	}
	if e.content["bytes"].AsInt() > rule.BytesMax() {
		return false, waits.OpenHold(t, model.Hold{
			System: rc.System, Record: e.child, Key: rc.Shadow.Key, Code: model.CodeFileSize, Version: e.version, Quiet: rule.ChoosesBytesMax(),
			Message: "the file is not copied, because it exceeds the binding's size limit",
		})
	}
	if e.overflow != "" {
		return true, nil
	}
	if waits, err := mayBeUnreadLocalFile(t, rc, e); err != nil || waits {
		return false, err
	}
	fetched, err := table.FetchedFiles.At(rc.System, table.ID(e.child)).Exists(t.Tx)
	if err != nil || fetched {
		return fetched, err
	}
	return false, enqueueTransfer(t, rc.System, model.FetchFileItem(rc.Shadow.ID, e.child))
}

// ClearFetchedFile drops the marker for the content of a write, which was written or must be
// fetched again.
func ClearFetchedFile(t *txn.Txn, system string, in *plan.Intent) error {
	if in.Collection != connectors.Attachments {
		return nil
	}
	return table.FetchedFiles.At(system, table.ID(in.Child)).Delete(t.Tx)
}

// attachmentRule returns a system's rule for attachments, or nil.
func attachmentRule(t *txn.Txn, system string) model.CollectionRule {
	return ruleOf(t, system, connectors.Attachments)
}

// ruleOf returns a system's rule for a collection, or nil.
func ruleOf(t *txn.Txn, system string, collection connectors.Collection) model.CollectionRule {
	for _, rule := range t.Config.Systems[system].Binding.Collections() {
		if rule.Collection() == collection {
			return rule
		}
	}
	return nil
}

// ScheduleTransfers starts the due transfers of a system.
func ScheduleTransfers(t *txn.Txn, system string) error {
	rule, queueName := attachmentRule(t, system), table.TransferQueue(system)
	if st, err := waits.LoadSystemState(t.Tx, queueName); err != nil || st.Items == 0 || t.PactOf(system) == nil {
		return err
	}
	if feed, err := inbox.GetFeed(t.Tx, t.PactOf(system).Name); err != nil || !feed.HeadKnown() {
		return err
	}
	for range waits.MaxStartsPerStep {
		st, err := waits.LoadSystemState(t.Tx, queueName)
		if err != nil || st.InFlight >= maxTransfersInFlight {
			return err
		}
		it, due, ok, err := waits.NextItem(t, waits.Live, queueName)
		if err != nil || !ok {
			return err
		}
		if waits.IsNotYetDue(t, due) {
			t.AddEffect(effect.Wake{AtMillis: due})
			return nil
		}
		if err := startTransfer(t, system, rule, it); err != nil {
			return err
		}
	}
	t.AddEffect(effect.Wake{AtMillis: t.Now})
	return nil
}

func startTransfer(t *txn.Txn, system string, rule model.CollectionRule, it model.Item) error {
	queueName := table.TransferQueue(system)
	state, _, err := waits.LoadWork(t, queueName, it)
	if err != nil {
		return err
	}
	transfer, err := transferEffect(t, system, rule, it)
	if err != nil {
		return err
	}
	if transfer == nil {
		if err := closeTransferHold(t, system, it); err != nil {
			return err
		}
		return waits.RemoveWork(t, queueName, it, state)
	}
	t.AddEffect(transfer)
	return waits.StartRead(t, queueName, it, &state)
}

// closeTransferHold closes the hold of a failed transfer, which has succeeded now or is no longer needed.
func closeTransferHold(t *txn.Txn, system string, it model.Item) error {
	if it.Kind != model.ItemReadFile {
		return waits.CloseHoldWithCode(t, system, crdt.RecordID([]byte(it.Name[16:])), model.CodeFileUnavailable)
	}
	name := table.Key(it.Name)
	held, err := waits.HoldsOfRecord(t.Tx, system, t.EntryID(system, connectors.Key(name.Text(0)), connectors.Attachments, name.Text(1)))
	if err != nil || len(held) == 0 || held[0].Code != model.CodeFileUnavailable {
		return err
	}
	return waits.CloseHold(t, system, held[0].Record, held[0].Field)
}

// transferEffect returns the effect for a queued transfer, or nil if it is no longer needed.
func transferEffect(t *txn.Txn, system string, rule model.CollectionRule, it model.Item) (effect.Effect, error) {
	if rule == nil {
		return nil, nil
	}
	if it.Kind == model.ItemReadFile {
		name := table.Key(it.Name)
		key := connectors.Key(name.Text(0))
		id, linked, err := t.RecordByKey(system, key)
		if err != nil || !linked {
			return nil, err
		}
		return effect.ReadAttachment{Pact: t.PactOf(system).Name, Record: id, System: system, Key: key, Attachment: name.Text(1), BytesMax: rule.BytesMax()}, nil
	}
	rc := record.NewContext(t, system)
	rc.Shadow = &shadow.Record{ID: crdt.RecordID([]byte(it.Name[:16]))}
	child := crdt.RecordID([]byte(it.Name[16:]))
	e, ok, err := loadEntry(t, rc, rule, child)
	if err != nil || !ok || e.deleted {
		return nil, err
	}
	return effect.FetchAttachment{
		System: system, Entry: rc.ChildKey(rule.Field(), child, pact.FieldEntry), Parent: rc.Shadow.ID,
		Sum: [32]byte(e.content["sha256"].AsBytes()), Bytes: e.content["bytes"].AsInt(),
	}, nil
}

// HandleAttachmentRead stores the sum of a local attachment, and enqueues its record so that the
// entry is emitted. After a failure it opens a hold with the cause.
func HandleAttachmentRead(t *txn.Txn, e event.AttachmentRead) error {
	if t.PactOf(e.System) == nil {
		return nil
	}
	it, queueName := model.ReadFileItem(e.Key, e.Attachment), table.TransferQueue(e.System)
	state, err := waits.FinishRead(t, queueName, it)
	if err != nil {
		return err
	}
	rule := attachmentRule(t, e.System)
	if e.Fault == nil || e.Fault.Class == connectors.ClassNotFound || rule == nil {
		if err := closeTransferHold(t, e.System, it); err != nil {
			return err
		}
	}
	if e.Fault == nil {
		row := table.FileSums.At(e.System, string(e.Key), e.Attachment)
		file, err := row.Load(t.Tx)
		if err != nil {
			return err
		}
		file.Sha256, file.Bytes = e.Sum[:], e.Bytes
		if err := row.Put(t.Tx, file); err != nil {
			return err
		}
		return waits.EnqueueNow(t, e.System, model.KeyItem(e.Key))
	}
	if rule == nil || e.Fault.Class == connectors.ClassNotFound { // the file was deleted meanwhile
		return waits.EnqueueNow(t, e.System, model.KeyItem(e.Key))
	}
	h := model.Hold{
		System: e.System, Record: t.EntryID(e.System, e.Key, rule.Collection(), e.Attachment), Field: rule.Field(), Key: e.Key,
		Code: model.CodeFileUnavailable, Message: "the file cannot be downloaded from this system: " + e.Fault.Message, Outgoing: true, Quiet: true,
	}
	if e.Fault.Class == connectors.ClassInvalid && e.Fault.Status == 0 {
		h.Code, h.Message, h.Quiet = model.CodeFileSize, e.Fault.Message, rule.ChoosesBytesMax()
		return waits.OpenHold(t, h)
	}
	if err := waits.OpenHold(t, h); err != nil {
		return err
	}
	return waits.RetryLater(t, queueName, it, state.Attempts, e.Fault.RetryAfter)
}

// HandleAttachmentFetched marks a content as fetched, or opens a quiet hold and schedules a retry.
func HandleAttachmentFetched(t *txn.Txn, e event.AttachmentFetched) error {
	if t.PactOf(e.System) == nil {
		return nil
	}
	child := e.Entry.Record
	it, queueName := model.FetchFileItem(e.Parent, child), table.TransferQueue(e.System)
	state, err := waits.FinishRead(t, queueName, it)
	if err != nil {
		return err
	}
	sh, err := t.LoadShadow(e.System, e.Parent)
	if err != nil {
		return err
	}
	if sh == nil {
		return closeTransferHold(t, e.System, it)
	}
	if e.Fault == nil {
		if err := table.FetchedFiles.At(e.System, table.ID(child)).Put(t.Tx, nil); err != nil {
			return err
		}
		if err := closeTransferHold(t, e.System, it); err != nil {
			return err
		}
		return waits.EnqueueNow(t, e.System, model.KeyItem(sh.Key))
	}
	if state.Attempts == 0 { // a comment may be waiting for this file
		if err := waits.EnqueueNow(t, e.System, model.KeyItem(sh.Key)); err != nil {
			return err
		}
	}
	r, err := t.DesiredRegister(e.Entry)
	if err != nil {
		return err
	}
	if err := waits.OpenHold(t, model.Hold{
		System: e.System, Record: child, Key: sh.Key, Code: model.CodeFileUnavailable, Message: e.Fault.Message, Quiet: true, Version: r.Op.ID(),
	}); err != nil {
		return err
	}
	return waits.RetryLater(t, queueName, it, state.Attempts, e.Fault.RetryAfter)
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

// AttachmentLocation identifies a local attachment.
type AttachmentLocation struct {
	Record     crdt.RecordID // the record that has it now
	System     string
	Key        connectors.Key
	Attachment string
	BytesMax   int64
	// Sum and Bytes are the SHA-256 and the size that the entry declares.
	Sum   [32]byte
	Bytes int64
}

// LocateAttachment returns the local attachment to serve when site requests the content of an
// entry. ok is false if there is no such attachment, if site may not read it, or if it or its record
// is no longer shared. Only this site's entries are served, because a partner chooses the hash of its own.
func LocateAttachment(tx store.Tx, cfg *model.Config, entry crdt.Key, site crdt.Site) (at AttachmentLocation, ok bool, err error) {
	t := txn.New(tx, cfg, 0)
	p := cfg.View(entry.Pact, entry.Type)
	if p == nil || !p.IsMember(site) || !p.HasAttachments(entry.Type) || entry.Field != pact.FieldEntry {
		return at, false, nil
	}
	if field, _ := p.FieldForKey(entry); !field.MayRead(site) {
		return at, false, nil
	}
	r, err := t.DesiredRegister(entry)
	if err != nil || r.IsZero() {
		return at, false, err
	}
	val, isReadable := txn.ReadableValue(t, p, &r)
	parent, _ := val.Get("parent")
	if !isReadable || len(parent.AsBytes()) != len(crdt.RecordID{}) {
		return at, false, nil
	}
	id := crdt.RecordID(parent.AsBytes())
	for _, system := range t.SystemsFor(entry.Pact, entry.Type) {
		rule := attachmentRule(t, system)
		if rule == nil || p.EntriesType(rule.Field()) != entry.Type {
			continue
		}
		rc := &record.Context{System: system, Sys: cfg.Systems[system], Pact: p, Shadow: &shadow.Record{ID: id}}
		e, complete, err := loadEntry(t, rc, rule, entry.Record)
		if err != nil || !complete || e.deleted || e.site != cfg.Site {
			return at, false, err
		}
		if at, ok, err = locateShared(t, system, rule, id, &e); err != nil || ok {
			return at, ok, err
		}
	}
	return at, false, nil
}

// locateShared returns the attachment of an entry in one system, if that still shares it.
func locateShared(t *txn.Txn, system string, rule model.CollectionRule, parent crdt.RecordID, e *entry) (at AttachmentLocation, ok bool, err error) {
	link, _, err := shadow.EntryLinkOf(t.Tx, system, parent, e.child)
	if err != nil || link.Key == "" || link.Gone || link.MissingMillis != 0 {
		return at, false, err
	}
	// A held change may be a withdrawal, or a filter that fails.
	if _, held, err := waits.LoadHold(t, system, e.child, rule.Field()); err != nil || held {
		return at, false, err
	}
	id, err := links.SurvivorOf(t, system, parent)
	if err != nil {
		return at, false, err
	}
	sh, linked, err := inbox.Shadow(t.Tx, system, id)
	if err != nil || !linked || sh.State() != shadow.Synced {
		return at, false, err
	}
	h, _, err := waits.LoadHold(t, system, id, "")
	if err != nil {
		return at, false, err
	}
	switch h.Code { // the record is deleted or hidden, although its shadow does not show that yet
	case model.CodeNotFound, model.CodeDenied, model.CodeDeletedHere, model.CodeMaybeMoved, model.BrakeDeleteOut.Code():
		return at, false, nil
	}
	return AttachmentLocation{
		Record: id, System: system, Key: sh.Key, Attachment: link.Key, BytesMax: rule.BytesMax(),
		Sum: [32]byte(e.content["sha256"].AsBytes()), Bytes: e.content["bytes"].AsInt(),
	}, true, nil
}
