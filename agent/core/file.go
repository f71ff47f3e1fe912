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

func (e AttachmentRead) now() int64    { return e.NowMillis }
func (e AttachmentFetched) now() int64 { return e.NowMillis }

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
func (s *step) fillFileSums(system string, key connectors.Key, observed []connectors.Entry) error {
	for i := range observed {
		b, ok, err := s.tx.Get(pack.Key(tableFileSum, system, string(key), observed[i].Key))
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
func (s *step) copyFileSums(v *recordCtx) error {
	return s.eachEntryLink(v, func(_ *collectionCtx, link *shadow.EntryLink, c *connectors.Entry) error {
		if c == nil || link.Collection != connectors.Attachments || s.budgetExhausted() {
			return nil
		}
		b, ok, err := s.tx.Get(pack.Key(tableFileSum, v.system, string(v.shadow.Key), link.Key))
		if err != nil || !ok {
			return err
		}
		row := pack.Key(tableFileSum, v.system, string(v.rec.Key), link.Key)
		if old, _, err := s.tx.Get(row); err != nil || bytes.Equal(old, b) {
			return err
		}
		s.usedBytes += opOverheadBytes
		return s.tx.Set(row, bytes.Clone(b))
	})
}

// requestFileSum reports whether a local attachment cannot be emitted yet because its sum is
// unknown. It then enqueues the read, or opens a hold if the file is too large.
func (s *step) requestFileSum(v *recordCtx, rule CollectionRule, c *connectors.Entry) (bool, error) {
	if rule.Collection() != connectors.Attachments || c.Sum != [32]byte{} {
		return false, nil
	}
	child := s.entryID(v.system, v.shadow.Key, rule.Collection(), c.Key)
	if c.Bytes > rule.BytesMax() {
		return true, s.holdEntry(v, rule, child, codeFileSize, "the file is larger than the binding lets leave", true)
	}
	if h, held, err := s.loadHold(v.system, child, rule.Field()); err != nil || held && h.Code == codeFileSize {
		return true, err
	}
	return true, s.enqueueTransfer(v.system, readFileItem(v.shadow.Key, c.Key))
}

// enqueueTransfer enqueues a transfer unless it is queued already.
func (s *step) enqueueTransfer(system string, it workItem) error {
	_, queued, err := s.loadWork(transferQueue(system), it)
	if err != nil || queued {
		return err
	}
	s.usedBytes += opOverheadBytes
	return s.enqueueNow(transferQueue(system), it)
}

// ensureFileFetched reports whether the content of an entry is ready to be written. If not, it
// enqueues the fetch, or opens a hold if the file is too large.
func (s *step) ensureFileFetched(v *recordCtx, rule CollectionRule, e *entry) (bool, error) {
	if rule.Collection() != connectors.Attachments {
		return true, nil
	}
	if e.content["bytes"].AsInt() > rule.BytesMax() {
		return false, s.openHold(Hold{
			System: v.system, Record: e.child, Key: v.shadow.Key, Code: codeFileSize, Version: e.version, Quiet: true,
			Message: "the file is larger than the binding lets in",
		})
	}
	if waits, err := s.mayBeUnreadLocalFile(v, e); err != nil || waits {
		return false, err
	}
	_, fetched, err := s.tx.Get(pack.Key(tableFetchedFile, v.system, string(e.child[:])))
	if err != nil || fetched {
		return fetched, err
	}
	return false, s.enqueueTransfer(v.system, fetchFileItem(v.shadow.ID, e.child))
}

// clearFetchedFile drops the marker for the content of a write, which was written or must be
// fetched again.
func (s *step) clearFetchedFile(system string, in *intent) error {
	if in.Collection != connectors.Attachments {
		return nil
	}
	return s.tx.Delete(pack.Key(tableFetchedFile, system, string(in.Child[:])))
}

// attachmentRule returns a system's rule for attachments, or nil.
func (s *step) attachmentRule(system string) CollectionRule {
	for _, rule := range s.cfg.Systems[system].Binding.Collections() {
		if rule.Collection() == connectors.Attachments {
			return rule
		}
	}
	return nil
}

// scheduleTransfers starts the due transfers of a system.
func (s *step) scheduleTransfers(system string) error {
	rule, queue := s.attachmentRule(system), transferQueue(system)
	if rule == nil || s.pactOf(system) == nil {
		return nil
	}
	if feed, err := inbox.GetFeed(s.tx, s.pactOf(system).Name); err != nil || !feed.HeadKnown() {
		return err
	}
	for range maxStartsPerStep {
		st, err := loadSystemState(s.tx, queue)
		if err != nil || st.InFlight >= maxTransfersInFlight {
			return err
		}
		it, due, ok, err := s.nextWorkItem(tableDue, queue)
		if err != nil || !ok {
			return err
		}
		if s.isNotYetDue(due) {
			s.addEffect(Wake{AtMillis: due})
			return nil
		}
		if err := s.startTransfer(system, rule, it); err != nil {
			return err
		}
	}
	s.addEffect(Wake{AtMillis: s.now})
	return nil
}

func (s *step) startTransfer(system string, rule CollectionRule, it workItem) error {
	queue := transferQueue(system)
	k, _, err := s.loadWork(queue, it)
	if err != nil {
		return err
	}
	old := k
	effect, err := s.transferEffect(system, rule, it)
	if err != nil || effect == nil {
		return errors.Join(err, s.putWork(queue, it, &old, nil))
	}
	k.Issued, k.Requeue, k.Stale, k.DueMillis = true, false, false, s.now
	s.addEffect(effect)
	return errors.Join(s.addInFlight(queue, 1), s.putWork(queue, it, &old, &k))
}

// transferEffect returns the effect for a queued transfer, or nil if it is no longer needed.
func (s *step) transferEffect(system string, rule CollectionRule, it workItem) (Effect, error) {
	if it.kind == itemReadFile {
		parts, err := pack.Parts([]byte(it.name), 2)
		if err != nil {
			return nil, err
		}
		return ReadAttachment{System: system, Key: connectors.Key(parts[0]), Attachment: parts[1], BytesMax: rule.BytesMax()}, nil
	}
	v := &recordCtx{system: system, sys: s.cfg.Systems[system], pact: s.pactOf(system), shadow: &shadow.Record{ID: crdt.RecordID([]byte(it.name[:16]))}}
	child := crdt.RecordID([]byte(it.name[16:]))
	e, ok, err := s.loadEntry(v, rule, child)
	if err != nil || !ok || e.deleted {
		return nil, err
	}
	return FetchAttachment{
		System: system, Entry: v.childKey(rule.Field(), child, pact.FieldEntry), Parent: v.shadow.ID,
		Sum: [32]byte(e.content["sha256"].AsBytes()), Bytes: e.content["bytes"].AsInt(),
	}, nil
}

// handleAttachmentRead stores the sum of a local attachment, and enqueues its record so that the
// entry is emitted.
func (s *step) handleAttachmentRead(e AttachmentRead) error {
	if s.pactOf(e.System) == nil {
		return nil
	}
	it, queue := readFileItem(e.Key, e.Attachment), transferQueue(e.System)
	k, err := s.finishRead(queue, it)
	if err != nil {
		return err
	}
	if e.Fault == nil {
		w := pack.NewWriter(fileSumVersion)
		w.String(string(e.Sum[:]))
		w.Int(e.Bytes)
		return errors.Join(
			s.tx.Set(pack.Key(tableFileSum, e.System, string(e.Key), e.Attachment), w.Bytes()),
			s.enqueueNow(e.System, keyItem(e.Key)))
	}
	rule := s.attachmentRule(e.System)
	switch {
	case rule == nil:
		return nil
	case e.Fault.Class == connectors.ClassNotFound: // the file was deleted meanwhile
		return s.enqueueNow(e.System, keyItem(e.Key))
	case e.Fault.Class == connectors.ClassInvalid:
		return s.openHold(Hold{
			System: e.System, Record: s.entryID(e.System, e.Key, rule.Collection(), e.Attachment), Field: rule.Field(), Key: e.Key,
			Code: codeFileSize, Message: e.Fault.Message, Outgoing: true, Quiet: true,
		})
	}
	return s.retryLater(queue, it, k.Attempts, e.Fault.RetryAfter)
}

// handleAttachmentFetched marks a content as fetched, or opens a quiet hold and schedules a retry.
func (s *step) handleAttachmentFetched(e AttachmentFetched) error {
	if s.pactOf(e.System) == nil {
		return nil
	}
	child := e.Entry.Record
	it, queue := fetchFileItem(e.Parent, child), transferQueue(e.System)
	k, err := s.finishRead(queue, it)
	if err != nil {
		return err
	}
	sh, err := s.loadShadow(e.System, e.Parent)
	if err != nil || sh == nil {
		return err
	}
	if e.Fault == nil {
		return errors.Join(
			s.tx.Set(pack.Key(tableFetchedFile, e.System, string(child[:])), []byte{fileSumVersion}),
			s.closeHoldWithCode(e.System, child, codeFileUnavailable),
			s.enqueueNow(e.System, keyItem(sh.Key)))
	}
	if k.Attempts == 0 { // a comment may be waiting for this file
		if err := s.enqueueNow(e.System, keyItem(sh.Key)); err != nil {
			return err
		}
	}
	r, err := s.desiredRegister(e.Entry)
	if err != nil {
		return err
	}
	return errors.Join(
		s.openHold(Hold{
			System: e.System, Record: child, Key: sh.Key, Code: codeFileUnavailable, Message: e.Fault.Message, Quiet: true, Version: r.Op.ID(),
		}),
		s.retryLater(queue, it, k.Attempts, e.Fault.RetryAfter))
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
	s := &step{tx: tx, cfg: cfg, shadows: map[shadowKey]*cachedShadow{}}
	p := cfg.Pacts[entry.Pact]
	if p == nil || !p.IsMember(site) || !p.HasAttachments(entry.Type) || entry.Field != pact.FieldEntry {
		return at, false, nil
	}
	r, err := s.desiredRegister(entry)
	if err != nil || r.IsZero() {
		return at, false, err
	}
	val, isReadable := readableValue(p, &r)
	parent, _ := val.Get("parent")
	if !isReadable || len(parent.AsBytes()) != len(crdt.RecordID{}) {
		return at, false, nil
	}
	id := crdt.RecordID(parent.AsBytes())
	for _, system := range s.systemsOf(entry.Pact) {
		rule := s.attachmentRule(system)
		if rule == nil || p.EntriesType(rule.Field()) != entry.Type {
			continue
		}
		v := &recordCtx{system: system, sys: cfg.Systems[system], pact: p, shadow: &shadow.Record{ID: id}}
		e, complete, err := s.loadEntry(v, rule, entry.Record)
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
			key, err := s.currentKey(system, sh)
			return AttachmentLocation{system, key, link.Key, rule.BytesMax()}, err == nil, err
		}
	}
	return at, false, nil
}
