package core

import (
	"bytes"
	"errors"
	"strings"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// The content of an attachment never passes through the core. A local file is read once
// (ReadAttachment), because its entry includes the SHA-256. A remote file is fetched
// (FetchAttachment) before it is written. Only the entry itself waits for a transfer; the record
// and its other entries do not.

const (
	tableFileSum     = 'S' // system, local key, attachment -> SHA-256 and size
	tableFetchedFile = 'G' // system, child -> marker that the content is in the spool
)

const fileSumVersion = 1

// maxTransfersInFlight limits the concurrent transfers per system.
const maxTransfersInFlight = 2

// Codes of holds for attachments.
const (
	codeFileUnavailable = "attachment.unavailable" // the content cannot be fetched yet
	codeFileSize        = "attachment.size"        // larger than the binding or the spool allows
)

// ReadAttachment requests that a local attachment be read and hashed. The driver answers with
// AttachmentRead.
type ReadAttachment struct {
	System     string
	Key        connectors.Key
	Attachment string
	BytesMax   int64
}

// FetchAttachment requests the content of a remote attachment. The driver answers with
// AttachmentFetched.
type FetchAttachment struct {
	System string
	Entry  crdt.Key // the entry's register
	Parent crdt.RecordID
	Sum    [32]byte
	Bytes  int64
}

func (ReadAttachment) effect()  {}
func (FetchAttachment) effect() {}

// AttachmentRead is the result of a ReadAttachment.
type AttachmentRead struct {
	NowMillis  int64
	System     string
	Key        connectors.Key
	Attachment string
	Sum        [32]byte // if Fault is nil
	Bytes      int64
	// Fault has ClassInvalid if the file is too large.
	Fault *Fault
}

// AttachmentFetched is the result of a FetchAttachment. If Fault is nil, the content is in the
// spool.
type AttachmentFetched struct {
	NowMillis int64
	System    string
	Entry     crdt.Key
	Parent    crdt.RecordID
	Fault     *Fault
}

func (e AttachmentRead) Now() int64    { return e.NowMillis }
func (e AttachmentFetched) Now() int64 { return e.NowMillis }

// transferQueue returns the name of a system's queue of transfers. It is stored like the work queue
// of a separate system, and has its own concurrency limit.
func transferQueue(system string) string { return system + "\x00files" }

func readFileItem(key connectors.Key, attachment string) workItem {
	return workItem{itemReadFile, string(pack.Key(0, string(key), attachment))}
}

func fetchFileItem(parent, child crdt.RecordID) workItem {
	return workItem{itemFetchFile, string(parent[:]) + string(child[:])}
}

// fillFileSums sets the stored SHA-256 and actual size on local attachments that were read before.
func (t *step) fillFileSums(system string, key connectors.Key, observed []connectors.Entry) error {
	for i := range observed {
		b, ok, err := t.tx.Get(pack.Key(tableFileSum, system, string(key), observed[i].Key))
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		r := pack.NewReader(b, fileSumVersion)
		copy(observed[i].Sum[:], r.String())
		observed[i].Bytes = r.Int()
		if err := r.Close("sum of an attachment"); err != nil {
			return err
		}
	}
	return nil
}

// copyFileSums copies the stored sums to the new key of a moved record, as far as the step's budget
// allows. The old rows stay, because entries are compared with them until the link moves.
func (t *step) copyFileSums(rc *recordCtx) error {
	return t.eachEntryLink(rc, func(_ *collectionCtx, link *shadow.EntryLink, c *connectors.Entry) error {
		if c == nil || link.Collection != connectors.Attachments || t.budgetExhausted() {
			return nil
		}
		b, ok, err := t.tx.Get(pack.Key(tableFileSum, rc.system, string(rc.shadow.Key), link.Key))
		if err != nil || !ok {
			return err
		}
		row := pack.Key(tableFileSum, rc.system, string(rc.rec.Key), link.Key)
		if old, _, err := t.tx.Get(row); err != nil || bytes.Equal(old, b) {
			return err
		}
		t.usedBytes += opOverheadBytes
		return t.tx.Set(row, bytes.Clone(b))
	})
}

// requestFileSum reports whether a local attachment cannot be emitted yet because its sum is
// unknown. It then enqueues the read, or opens a hold if the file is too large.
func (t *step) requestFileSum(rc *recordCtx, rule CollectionRule, c *connectors.Entry) (bool, error) {
	if rule.Collection() != connectors.Attachments || c.Sum != [32]byte{} {
		return false, nil
	}
	child := t.entryID(rc.system, rc.shadow.Key, rule.Collection(), c.Key)
	if c.Bytes > rule.BytesMax() {
		return true, t.holdEntry(rc, rule, child, codeFileSize, "the file is larger than the binding lets leave", true)
	}
	if h, held, err := t.loadHold(rc.system, child, rule.Field()); err != nil || held && h.Code == codeFileSize {
		return true, err
	}
	return true, t.enqueueTransfer(rc.system, readFileItem(rc.shadow.Key, c.Key))
}

// enqueueTransfer enqueues a transfer unless it is queued already.
func (t *step) enqueueTransfer(system string, it workItem) error {
	_, queued, err := t.loadWork(transferQueue(system), it)
	if err != nil || queued {
		return err
	}
	t.usedBytes += opOverheadBytes
	return t.enqueueNow(transferQueue(system), it)
}

// ensureFileFetched reports whether the content of an entry is ready to be written. If not, it
// enqueues the fetch, or opens a hold if the file is too large.
func (t *step) ensureFileFetched(rc *recordCtx, rule CollectionRule, e *entry) (bool, error) {
	if rule.Collection() != connectors.Attachments {
		return true, nil
	}
	if e.content["bytes"].AsInt() > rule.BytesMax() {
		return false, t.openHold(Hold{
			System: rc.system, Record: e.child, Key: rc.shadow.Key, Code: codeFileSize, Version: e.version, Quiet: true,
			Message: "the file is larger than the binding lets in",
		})
	}
	if waits, err := t.mayBeUnreadLocalFile(rc, e); err != nil || waits {
		return false, err
	}
	_, fetched, err := t.tx.Get(pack.Key(tableFetchedFile, rc.system, string(e.child[:])))
	if err != nil || fetched {
		return fetched, err
	}
	return false, t.enqueueTransfer(rc.system, fetchFileItem(rc.shadow.ID, e.child))
}

// clearFetchedFile drops the marker for the content of a write, which was written or must be
// fetched again.
func (t *step) clearFetchedFile(system string, in *intent) error {
	if in.Collection != connectors.Attachments {
		return nil
	}
	return t.tx.Delete(pack.Key(tableFetchedFile, system, string(in.Child[:])))
}

// attachmentRule returns a system's rule for attachments, or nil.
func (t *step) attachmentRule(system string) CollectionRule {
	for _, rule := range t.cfg.Systems[system].Binding.Collections() {
		if rule.Collection() == connectors.Attachments {
			return rule
		}
	}
	return nil
}

// scheduleTransfers starts the due transfers of a system.
func (t *step) scheduleTransfers(system string) error {
	rule, queueName := t.attachmentRule(system), transferQueue(system)
	if rule == nil || t.pactOf(system) == nil {
		return nil
	}
	if feed, err := inbox.GetFeed(t.tx, t.pactOf(system).Name); err != nil || !feed.HeadKnown() {
		return err
	}
	for range maxStartsPerStep {
		st, err := loadSystemState(t.tx, queueName)
		if err != nil || st.InFlight >= maxTransfersInFlight {
			return err
		}
		it, due, ok, err := t.nextWorkItem(tableDue, queueName)
		if err != nil || !ok {
			return err
		}
		if t.isNotYetDue(due) {
			t.addEffect(Wake{AtMillis: due})
			return nil
		}
		if err := t.startTransfer(system, rule, it); err != nil {
			return err
		}
	}
	t.addEffect(Wake{AtMillis: t.now})
	return nil
}

func (t *step) startTransfer(system string, rule CollectionRule, it workItem) error {
	queueName := transferQueue(system)
	k, _, err := t.loadWork(queueName, it)
	if err != nil {
		return err
	}
	old := k
	eff, err := t.transferEffect(system, rule, it)
	if err != nil || eff == nil {
		return errors.Join(err, t.putWork(queueName, it, &old, nil))
	}
	k.Issued, k.Requeue, k.Stale, k.DueMillis = true, false, false, t.now
	t.addEffect(eff)
	return errors.Join(t.addInFlight(queueName, 1), t.putWork(queueName, it, &old, &k))
}

// transferEffect returns the effect for a queued transfer, or nil if it is no longer needed.
func (t *step) transferEffect(system string, rule CollectionRule, it workItem) (Effect, error) {
	if it.kind == itemReadFile {
		parts, err := pack.Parts([]byte(it.name), 2)
		if err != nil {
			return nil, err
		}
		return ReadAttachment{System: system, Key: connectors.Key(parts[0]), Attachment: parts[1], BytesMax: rule.BytesMax()}, nil
	}
	rc := &recordCtx{system: system, sys: t.cfg.Systems[system], pact: t.pactOf(system), shadow: &shadow.Record{ID: crdt.RecordID([]byte(it.name[:16]))}}
	child := crdt.RecordID([]byte(it.name[16:]))
	e, ok, err := t.loadEntry(rc, rule, child)
	if err != nil || !ok || e.deleted {
		return nil, err
	}
	return FetchAttachment{
		System: system, Entry: rc.childKey(rule.Field(), child, pact.FieldEntry), Parent: rc.shadow.ID,
		Sum: [32]byte(e.content["sha256"].AsBytes()), Bytes: e.content["bytes"].AsInt(),
	}, nil
}

// handleAttachmentRead stores the sum of a local attachment, and enqueues its record so that the
// entry is emitted.
func (t *step) handleAttachmentRead(e AttachmentRead) error {
	if t.pactOf(e.System) == nil {
		return nil
	}
	it, queueName := readFileItem(e.Key, e.Attachment), transferQueue(e.System)
	k, err := t.finishRead(queueName, it)
	if err != nil {
		return err
	}
	if e.Fault == nil {
		w := pack.NewWriter(fileSumVersion)
		w.String(string(e.Sum[:]))
		w.Int(e.Bytes)
		return errors.Join(
			t.tx.Set(pack.Key(tableFileSum, e.System, string(e.Key), e.Attachment), w.Bytes()),
			t.enqueueNow(e.System, keyItem(e.Key)))
	}
	rule := t.attachmentRule(e.System)
	switch {
	case rule == nil:
		return nil
	case e.Fault.Class == connectors.ClassNotFound: // the file was deleted meanwhile
		return t.enqueueNow(e.System, keyItem(e.Key))
	case e.Fault.Class == connectors.ClassInvalid:
		return t.openHold(Hold{
			System: e.System, Record: t.entryID(e.System, e.Key, rule.Collection(), e.Attachment), Field: rule.Field(), Key: e.Key,
			Code: codeFileSize, Message: e.Fault.Message, Outgoing: true, Quiet: true,
		})
	}
	return t.retryLater(queueName, it, k.Attempts, e.Fault.RetryAfter)
}

// handleAttachmentFetched marks a content as fetched, or opens a quiet hold and schedules a retry.
func (t *step) handleAttachmentFetched(e AttachmentFetched) error {
	if t.pactOf(e.System) == nil {
		return nil
	}
	child := e.Entry.Record
	it, queueName := fetchFileItem(e.Parent, child), transferQueue(e.System)
	k, err := t.finishRead(queueName, it)
	if err != nil {
		return err
	}
	sh, err := t.loadShadow(e.System, e.Parent)
	if err != nil || sh == nil {
		return err
	}
	if e.Fault == nil {
		return errors.Join(
			t.tx.Set(pack.Key(tableFetchedFile, e.System, string(child[:])), []byte{fileSumVersion}),
			t.closeHoldWithCode(e.System, child, codeFileUnavailable),
			t.enqueueNow(e.System, keyItem(sh.Key)))
	}
	if k.Attempts == 0 { // a comment may be waiting for this file
		if err := t.enqueueNow(e.System, keyItem(sh.Key)); err != nil {
			return err
		}
	}
	r, err := t.desiredRegister(e.Entry)
	if err != nil {
		return err
	}
	return errors.Join(
		t.openHold(Hold{
			System: e.System, Record: child, Key: sh.Key, Code: codeFileUnavailable, Message: e.Fault.Message, Quiet: true, Version: r.Op.ID(),
		}),
		t.retryLater(queueName, it, k.Attempts, e.Fault.RetryAfter))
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
	System     string
	Key        connectors.Key
	Attachment string
	BytesMax   int64
}

// LocateAttachment returns the local attachment to serve when site requests the content of an
// entry. ok is false if there is no such attachment with that sum, or if site may not read it.
func LocateAttachment(tx store.Tx, cfg *Config, entry crdt.Key, sum [32]byte, site crdt.Site) (at AttachmentLocation, ok bool, err error) {
	t := &step{tx: tx, cfg: cfg, shadows: map[shadowKey]*cachedShadow{}}
	p := cfg.Pacts[entry.Pact]
	if p == nil || !p.IsMember(site) || !p.HasAttachments(entry.Type) || entry.Field != pact.FieldEntry {
		return at, false, nil
	}
	r, err := t.desiredRegister(entry)
	if err != nil || r.IsZero() {
		return at, false, err
	}
	val, isReadable := readableValue(p, &r)
	parent, _ := val.Get("parent")
	if !isReadable || len(parent.AsBytes()) != len(crdt.RecordID{}) {
		return at, false, nil
	}
	id := crdt.RecordID(parent.AsBytes())
	for _, system := range t.systemsOf(entry.Pact) {
		rule := t.attachmentRule(system)
		if rule == nil || p.EntriesType(rule.Field()) != entry.Type {
			continue
		}
		rc := &recordCtx{system: system, sys: cfg.Systems[system], pact: p, shadow: &shadow.Record{ID: id}}
		e, complete, err := t.loadEntry(rc, rule, entry.Record)
		if err != nil || !complete || e.deleted || string(e.content["sha256"].AsBytes()) != string(sum[:]) {
			return at, false, err
		}
		link, hasLink, err := shadow.EntryLinkOf(tx, system, id, entry.Record)
		if err != nil {
			return at, false, err
		}
		if sh, linked, err := shadow.Get(tx, system, id); err != nil {
			return at, false, err
		} else if hasLink && linked && link.Key != "" && sh.Scope != shadow.Restricted {
			key, err := t.currentKey(system, sh)
			return AttachmentLocation{system, key, link.Key, rule.BytesMax()}, err == nil, err
		}
	}
	return at, false, nil
}
