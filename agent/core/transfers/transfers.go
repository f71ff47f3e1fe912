// Package transfers schedules the reads that the ordinary read of a record does not cover. It transfers the contents of attached
// files, and it rereads records in a system that does not list changes of comments; see [Recheck].
//
// There are two kinds of transfer. A local file is read to compute its sum, the SHA-256 that its shared entry includes. A file
// from another system is fetched before its copy is written. Package entries queues both kinds, [ScheduleTransfers] starts them,
// and [HandleAttachmentRead] and [HandleAttachmentFetched] take their results. [LocateAttachment] decides which local files a
// partner may fetch.
//
// Within agent, it may import store/..., effect, entries, event, links, model, pipeline, plan, txn and waits.
package transfers

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// Each system has a queue of its own for transfers, which package waits keeps like the queue of another system, under the name
// table.TransferQueue(system).

// maxTransfersInFlight limits the concurrent transfers per system.
const maxTransfersInFlight = 2

// ScheduleTransfers starts the due transfers of a system.
func ScheduleTransfers(t *txn.Txn, system string) error {
	rule, queueName := entries.RuleOf(t.BindingOf(system), connectors.Attachments), table.TransferQueue(system)
	if st, err := waits.LoadSystemState(t.Tx, queueName); err != nil || st.Items == 0 || t.PactOf(system) == nil {
		return err
	}
	// No transfer starts before the agent has reached a hub since its start.
	if feed, err := localfeed.GetFeed(t.Tx, t.PactOf(system).Name); err != nil || !feed.HeadKnown() {
		return err
	}
	for range waits.MaxStartsPerStep {
		st, err := waits.LoadSystemState(t.Tx, queueName)
		if err != nil || st.InFlight >= maxTransfersInFlight {
			return err
		}
		// A queue has two lanes, one for current work (Live) and one for bulk work. Transfers use only the first.
		it, due, ok, err := waits.NextItem(t, waits.Live, queueName)
		if err != nil || !ok {
			return err
		}
		if waits.IsNotYetDue(t, due) {
			t.WakeAt(due)
			return nil
		}
		if err := startTransfer(t, system, rule, it); err != nil {
			return err
		}
	}
	// One step starts only so many transfers, so another step follows at once.
	t.WakeAt(t.Now)
	return nil
}

// startTransfer asks the driver to perform a queued transfer, the item it, or removes the transfer from the queue if it is no
// longer needed. rule is the binding's rule for attachments, or nil.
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

// closeTransferHold closes the hold that an earlier failure of a transfer has opened. The transfer has now succeeded, or is no
// longer needed.
func closeTransferHold(t *txn.Txn, system string, it model.Item) error {
	// The name of a fetch is the record's ID of 16 bytes, followed by the ID of the file's entry. The name of a read consists of the
	// local keys of the record and of the file.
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
	// The name of a fetch is the ID of the record, followed by the ID of the file's entry.
	parent, child := crdt.RecordID([]byte(it.Name[:16])), crdt.RecordID([]byte(it.Name[16:]))
	view := t.PactOf(system)
	file, ok, err := loadFile(t, system, rule, parent, child)
	if err != nil || !ok {
		return nil, err
	}
	return effect.FetchAttachment{
		System: system, Entry: crdt.Key{Pact: view.Name, Type: view.EntriesType(rule.Field()), Record: child, Field: pact.FieldEntry},
		Parent: parent,
		Sum:    file.Sum, Bytes: file.Bytes,
	}, nil
}

// HandleAttachmentRead stores the sum of a local file, and queues the file's record so that the file is shared.
//
// If the read has failed, it opens a hold with the cause, and schedules a retry unless the file is too large. The hold is quiet
// if the system is down, or if the file exceeds a size limit that the user has chosen. Any other hold alerts at once.
func HandleAttachmentRead(t *txn.Txn, e event.AttachmentRead) error {
	if t.PactOf(e.System) == nil {
		return nil
	}
	it, queueName := model.ReadFileItem(e.Key, e.Attachment), table.TransferQueue(e.System)
	state, err := waits.FinishRead(t, queueName, it)
	if err != nil {
		return err
	}
	rule := entries.RuleOf(t.BindingOf(e.System), connectors.Attachments)
	if e.Fault == nil || e.Fault.Class == connectors.ClassNotFound || rule == nil {
		if err := closeTransferHold(t, e.System, it); err != nil {
			return err
		}
	}
	if err := storeFileSum(t, e); err != nil {
		return err
	}
	// No hold is needed if the read has succeeded, if the binding no longer syncs files, or if the file was deleted meanwhile.
	if e.Fault == nil || rule == nil || e.Fault.Class == connectors.ClassNotFound {
		return waits.EnqueueKey(t, e.System, e.Key)
	}
	// A comment may be waiting for this file. After the first failure, the comment is sent without the file.
	if state.Attempts == 0 {
		if err := waits.EnqueueKey(t, e.System, e.Key); err != nil {
			return err
		}
	}
	h := model.Hold{
		System: e.System, Record: t.EntryID(e.System, e.Key, rule.Collection(), e.Attachment), Field: rule.Field(), Key: e.Key,
		Code: model.CodeFileUnavailable, Message: "the file cannot be downloaded from this system: " + e.Fault.Message, Outgoing: true,
		Quiet: e.Fault.IsOutage(),
	}
	if e.Fault.TooLarge {
		h.Code, h.Message, h.Quiet = model.CodeFileSize, e.Fault.Message, rule.ChoosesBytesMax()
		return waits.OpenHold(t, h)
	}
	if err := waits.OpenHold(t, h); err != nil {
		return err
	}
	return waits.RetryLater(t, queueName, it, state.Attempts, e.Fault.RetryAfter, e.Fault.Message)
}

// storeFileSum stores the sum and size of a local attachment, or that it could not be read.
func storeFileSum(t *txn.Txn, e event.AttachmentRead) error {
	row := pipeline.FileSumRow(e.System, plan.FileKey{Record: e.Key, Attachment: e.Attachment})
	file, err := row.Load(t.Tx)
	if err != nil {
		return err
	}
	switch {
	case e.Fault == nil:
		file.Sha256, file.Bytes = e.Sum[:], e.Bytes
	case len(file.Sha256) == 0:
		file.Bytes = entries.UnreadableBytes
	}
	return row.Put(t.Tx, file)
}

// HandleAttachmentFetched stores that the content of a shared file has arrived, and queues the file's record so that the copy is
// written. If the fetch has failed, it opens a hold and schedules a retry. The hold is quiet at first if the sender may only be
// offline.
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
		if err := pipeline.FetchedRow(e.System, child).Put(t.Tx, nil); err != nil {
			return err
		}
		if err := closeTransferHold(t, e.System, it); err != nil {
			return err
		}
		return waits.EnqueueKey(t, e.System, sh.Key)
	}
	// A comment may be waiting for this file. After this many failures, the comment is written without the file.
	if state.Attempts == model.FetchAttempts-1 {
		if err := waits.EnqueueKey(t, e.System, sh.Key); err != nil {
			return err
		}
	}
	r, err := t.DesiredRegister(e.Entry)
	if err != nil {
		return err
	}
	if err := waits.OpenHold(t, model.Hold{
		System: e.System, Record: child, Key: sh.Key, Code: model.CodeFileUnavailable, Message: e.Fault.Message, Version: r.Op.ID(),
		Quiet: e.Fault.IsOutage(),
	}); err != nil {
		return err
	}
	return waits.RetryLater(t, queueName, it, state.Attempts, e.Fault.RetryAfter, e.Fault.Message)
}

// CloseHoldsOfDeletedFiles closes the holds of a record's files that were too large to be sent, and that a user has
// deleted since. Such a file has no entry link, so its hold cannot be found from the record. To stay cheap, the function
// looks only while such a hold alerts, and only at the holds that [waits.ListHolds] returns.
func CloseHoldsOfDeletedFiles(t *txn.Txn, system string, rec *connectors.Record) error {
	if entries.RuleOf(t.BindingOf(system), connectors.Attachments) == nil || slices.Contains(rec.Partial, connectors.Attachments) {
		return nil
	}
	if alerting, err := waits.CountAlerting(t.Tx, system, model.CodeFileSize); err != nil || alerting == 0 {
		return err
	}
	holds, err := waits.ListHolds(t.Tx, system)
	if err != nil {
		return err
	}
	for _, h := range holds {
		isHeld := func(file connectors.Entry) bool {
			return t.EntryID(system, rec.Key, connectors.Attachments, file.Key) == h.Record
		}
		if h.Key != rec.Key || h.Code != model.CodeFileSize || !h.Outgoing || slices.ContainsFunc(rec.Attachments(), isHeld) {
			continue
		}
		if err := waits.CloseHold(t, system, h.Record, h.Field); err != nil {
			return err
		}
	}
	return nil
}

// AttachmentLocation identifies a local attachment.
type AttachmentLocation struct {
	Record     crdt.RecordID // the shared record that has the attachment now, after any merge
	System     string
	Key        connectors.Key
	Attachment string
	BytesMax   int64
	// Sum and Bytes are the SHA-256 and the size that the entry declares.
	Sum   [32]byte
	Bytes int64
}

// LocateAttachment returns the local attachment to serve when site requests the content of an entry. ok is false if there is no
// such attachment, if site is not a member of the pact, or if the attachment or its record is no longer shared.
//
// Only the entries that this site has shared are served. A partner chooses the hash in its own entries, so those prove no right
// to a local file.
func LocateAttachment(tx store.Tx, cfg *model.Config, entry crdt.Key, site crdt.Site) (at AttachmentLocation, ok bool, err error) {
	t := txn.New(tx, cfg, 0)
	p := cfg.View(entry.Pact, entry.Type)
	if p == nil || !p.IsMember(site) || !p.HasAttachments(entry.Type) || entry.Field != pact.FieldEntry {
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
	for _, system := range t.SystemsForKey(entry) {
		rule := entries.RuleOf(t.BindingOf(system), connectors.Attachments)
		if rule == nil || p.EntriesType(rule.Field()) != entry.Type {
			continue
		}
		file, live, err := loadFile(t, system, rule, id, entry.Record)
		if err != nil || !live || file.Site != cfg.Site {
			return at, false, err
		}
		if at, ok, err = locateShared(t, system, rule, id, entry.Record, file); err != nil || ok {
			return at, ok, err
		}
	}
	return at, false, nil
}

// locateShared returns the local attachment of the entry child in one system. ok is false unless that system still shares both
// the attachment and its record.
func locateShared(t *txn.Txn, system string, rule model.CollectionRule, parent, child crdt.RecordID, file entries.File) (at AttachmentLocation, ok bool, err error) {
	link, _, err := shadow.EntryLinkOf(t.Tx, system, parent, child)
	// The file cannot be served if its local key is unknown, if it is deleted, or if the last read has lacked it.
	if err != nil || link.Key == "" || link.Gone || link.MissingMillis != 0 {
		return at, false, err
	}
	// A file with a hold is not served, because the hold may be that of a withdrawal, or of a filter that cannot be evaluated.
	if _, held, err := waits.LoadHold(t, system, child, rule.Field()); err != nil || held {
		return at, false, err
	}
	// If a user has merged the ticket into another ticket, the file is now in that other ticket, the survivor.
	id, err := links.SurvivorOf(t, system, parent)
	if err != nil {
		return at, false, err
	}
	sh, linked, err := localfeed.Shadow(t.Tx, system, id)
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
		Sum: file.Sum, Bytes: file.Bytes,
	}, true, nil
}

// HeldEntry returns the index in entries of the entry that the hold h is about, or -1. entries is one collection of the local
// record h.Key, and parent is the shared record that this local record is linked to.
func HeldEntry(tx store.Tx, cfg *model.Config, h *model.Hold, parent crdt.RecordID, collection connectors.Collection, entries []connectors.Entry) (int, error) {
	t := txn.New(tx, cfg, 0)
	if _, err := t.LoadIdentity(); err != nil {
		return -1, err
	}
	link, linked, err := shadow.EntryLinkOf(tx, h.System, parent, h.Record)
	if err != nil {
		return -1, err
	}
	return slices.IndexFunc(entries, func(c connectors.Entry) bool {
		return linked && link.Key == c.Key || t.EntryID(h.System, h.Key, collection, c.Key) == h.Record
	}), nil
}

// loadFile returns the result of [entries.FileOf].
func loadFile(t *txn.Txn, system string, rule model.CollectionRule, parent, child crdt.RecordID) (file entries.File, live bool, err error) {
	err = pipeline.RunForEntry(t, system, parent, child, func(p *entries.Planner) { file, live = entries.FileOf(p, rule, child) })
	return file, live, err
}
