package feed

import (
	"bytes"
	"slices"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// A site that joins a pact later gets no earlier encryption key, so it cannot open the values that were sent before it joined.
// This file gives such a site the current values of the records that are still shared. The agent that shared a record discloses
// each value: it publishes the key of that single value (a value key) in a register of the record.
//
// The work starts in AdvanceDisclosure. For each version of the pact, the agent first sweeps its systems, to learn of deleted
// records. It then scans the local feed, makes every record due, and visits the due records. noteForDisclosure makes a record due
// again.
//
// Keyring.Joins returns the pact versions in which this site (own) and the newest member (last) joined. An op predates a member if
// it is sealed with a key from before that member joined.

const (
	// maxRecordsPerStep limits the due records that one step visits.
	maxRecordsPerStep = 128
	// maxScannedPerStep limits the registers of the local feed that one step scans.
	maxScannedPerStep = 1024
	// maxOutboxLen is the length of the outbox at which disclosures wait, so that they do not delay live edits.
	maxOutboxLen = 1024
	// pageBytes limits the value keys in one register. A record with more value keys uses several registers.
	pageBytes = 1024 * keyring.DisclosureBytes
)

// dueRow returns the row that exists while key's record is due for a visit.
func dueRow(key crdt.Key) table.Row[*agentv1.Wait] {
	return wait.OfPact(key.Pact, wait.Disclosed).At(0, wait.Register(key.Sibling("")))
}

// noteForDisclosure makes the record of the received register r due for a visit, if a later member cannot open r, or if r may
// mean that the record is shared again. For a register of an entry, the entry's parent becomes due. p is the pact's view for the
// type of r.
func noteForDisclosure(t *txn.Txn, p *pact.Pact, r *crdt.Register) error {
	key := r.Op.Key
	own, last := t.Config.Keyring.Joins(p.Name)
	// Only a site that joined before the newest member has anything to disclose.
	if last <= own {
		return nil
	}
	switch {
	// The record's sharing or its merge has changed, or the newest member cannot open the value.
	case key.Field.IsUnshared(), key.Field == crdt.FieldMergedInto, t.Config.Keyring.PredatesMember(&r.Op):
	// A lifecycle op matters unless it is the first op of a record that was shared after the newest member joined. So it matters
	// if it is from before that join, if it replaces an earlier version, as an undelete does, or if it belongs to an entry.
	case key.Field == crdt.FieldLifecycle && (r.Op.PactVersion < last || r.Op.Base != crdt.Base{} || key.Type != p.Record):
	default:
		return nil
	}
	if key.Type != p.Record {
		content, err := txn.ReceivedRegister(t, key.Sibling(pact.FieldEntry))
		if err != nil {
			return err
		}
		if !t.Config.Keyring.PredatesMember(&content.Op) {
			return nil
		}
		parent, ok := entries.EntryParent(txn.Keys(t), p, &content)
		if !ok {
			return nil
		}
		key = plan.RegisterKey(p, parent, "")
	}
	return dueRow(key).Put(t.Tx, nil)
}

// AdvanceDisclosure publishes some of the value keys that are due, and requests another step if more may be due. It waits until
// the feed f has been read to its head under the pact's active version, because a local feed that lags has values that are no longer
// current.
func AdvanceDisclosure(t *txn.Txn, name crdt.Pact, f *localfeed.Feed) error {
	p := t.Config.Pacts[name]
	// There is nothing to do if the pact is not configured, if no site has joined after this site, if the active version does not
	// have the newest member yet, or if no system uses the pact.
	if own, last := t.Config.Keyring.Joins(name); p == nil || last <= own || last > p.Version || len(t.SystemsOf(name)) == 0 {
		return nil
	}
	scan, err := awaitSweeps(t, p)
	if err != nil {
		return err
	}
	feedIsCurrent := f.Complete() && f.Keys.CaughtUpVersion == p.Version
	// Draining means that the agent is about to stop. The current keys are needed to seal the disclosures.
	if len(scan.Sweeping) > 0 || t.Config.Draining || !feedIsCurrent || !t.Config.Keyring.HasCurrentKeys(name) {
		return nil
	}
	st, err := outbox.GetState(t.Tx, name)
	if err != nil {
		return err
	}
	if st.Len >= maxOutboxLen {
		return nil // AdvanceDisclosure is called again when the outbox's ops come back in the feed
	}
	due, err := wait.OfPact(name, wait.Disclosed).First(t.Tx, maxRecordsPerStep)
	if err != nil {
		return err
	}
	if len(due) == 0 {
		return continueScan(t, p, scan)
	}
	for _, w := range due {
		key := w.Register(name)
		done, err := discloseRecord(t, key)
		if err != nil {
			return err
		}
		if !done {
			break
		}
		if err := dueRow(key).Delete(t.Tx); err != nil {
			return err
		}
	}
	t.WakeAt(t.Now)
	return nil
}

// awaitSweeps returns the state of the disclosure scan for the pact's active version. If the version is new, it starts a sweep of
// the linked records in each system. The result lists the systems whose sweeps have not ended yet in Sweeping.
func awaitSweeps(t *txn.Txn, p *pact.Pact) (*agentv1.DisclosureScan, error) {
	row, systems := table.DisclosureScans.At(string(p.Name)), t.SystemsOf(p.Name)
	old, err := row.Load(t.Tx)
	if err != nil {
		return nil, err
	}
	listing := &agentv1.DisclosureScan{Version: p.Version}
	for _, system := range systems {
		over := true
		if old.Version != p.Version {
			over, err = false, scan.StartLinked(t, system)
		} else if slices.Contains(old.Sweeping, system) {
			over, err = scan.IsLinkedOver(t, system)
		}
		if err != nil {
			return nil, err
		}
		if !over {
			listing.Sweeping = append(listing.Sweeping, system)
		}
	}
	if old.Version == p.Version && len(old.Sweeping) == len(listing.Sweeping) {
		return old, nil
	}
	return listing, row.Put(t.Tx, listing)
}

// continueScan scans the next part of the local feed, and makes the records in that part due. old is the stored state of the
// scan.
func continueScan(t *txn.Txn, p *pact.Pact, old *agentv1.DisclosureScan) error {
	if old.Done {
		return nil
	}
	scan, scanned := &agentv1.DisclosureScan{Version: p.Version, Done: true}, 0
	var found []crdt.Key
	err := localfeed.Scan(t.Tx, p.Name, old.Next, func(position []byte, r crdt.Register) error {
		if scanned++; scanned > maxScannedPerStep {
			scan.Next, scan.Done = position, false
			return store.ErrStop
		}
		if _, isRecord := p.RecordType(r.Op.Key.Type); isRecord && r.Op.Key.Field == crdt.FieldLifecycle {
			found = append(found, r.Op.Key)
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, key := range found {
		if err := dueRow(key).Put(t.Tx, nil); err != nil {
			return err
		}
	}
	t.WakeAt(t.Now)
	return table.DisclosureScans.At(string(p.Name)).Put(t.Tx, scan)
}

// SharingOp returns the lifecycle op that has marked key's record or entry as live. It returns nil if the record or entry is
// incomplete, erased, deleted, unshared or merged into another record. p is the pact's view for the type of key.
func SharingOp(t *txn.Txn, p *pact.Pact, key crdt.Key) (*crdt.Op, error) {
	life, err := t.DesiredRegister(key.Sibling(crdt.FieldLifecycle))
	if err != nil {
		return nil, err
	}
	erased, err := txn.IsErased(t, key)
	if err != nil {
		return nil, err
	}
	if erased || life.IsZero() || p.CheckFeedOp(&life.Op) != "" {
		return nil, nil
	}
	end, err := txn.SharingEnd(t, key, "")
	if err != nil {
		return nil, err
	}
	target, _, err := t.MergeTargetOf(p, key.Record)
	if end != nil || !target.IsZero() {
		return nil, err
	}
	return &life.Op, err
}

// discloseRecord publishes the value keys of a record's entries, and then the value keys of the record itself. With that order,
// the new member creates no copy before it can read the entries too. done is false if the step's budget did not suffice.
func discloseRecord(t *txn.Txn, key crdt.Key) (done bool, err error) {
	p := t.Config.View(key.Pact, key.Type)
	if p == nil || p.Record != key.Type {
		return true, nil // the type was removed
	}
	if t.BudgetExhausted() {
		return false, nil
	}
	sharing, err := SharingOp(t, p, key)
	if err != nil {
		return false, err
	}
	if sharing == nil {
		return true, discloseMerge(t, p, key)
	}
	entries, err := localfeed.Children(t.Tx, p.Name, key.Record)
	if err != nil {
		return false, err
	}
	for i := range p.Fields {
		if !p.Fields[i].Type.IsCollection() {
			continue
		}
		for _, id := range entries {
			if t.BudgetExhausted() {
				return false, nil
			}
			entry := crdt.Key{Pact: p.Name, Type: p.EntriesType(p.Fields[i].Name), Record: id}
			if by, err := SharingOp(t, p, entry); err != nil {
				return false, err
			} else if by == nil {
				continue
			}
			if err := discloseValues(t, entry, sharing); err != nil {
				return false, err
			}
		}
	}
	return true, discloseValues(t, key, sharing)
}

// discloseMerge discloses the ID of the record that key's record was merged into, if it was merged. The new member needs that ID
// to follow references to the merged record.
func discloseMerge(t *txn.Txn, p *pact.Pact, key crdt.Key) error {
	target, _, err := t.MergeTargetOf(p, key.Record)
	if err != nil {
		return err
	}
	if target.IsZero() {
		return nil
	}
	r, err := t.DesiredRegister(key.Sibling(crdt.FieldMergedInto))
	if err != nil {
		return err
	}
	disclosure, err := disclose(t, &r.Op, &r.Op)
	if err != nil {
		return err
	}
	return publish(t, key, disclosure)
}

// disclose returns the result of [keyring.Keyring.Disclose] for op, the current op of a register. sharing is the op that has
// shared the record. If op was loaded without its whole envelope, disclose first loads the signed op from the local feed.
func disclose(t *txn.Txn, op, sharing *crdt.Op) ([]byte, error) {
	if t.Config.Keyring.PredatesMember(op) && len(op.Value) < op.EnvelopeBytes() {
		signed, err := localfeed.Signed(t.Tx, op.Key)
		if err != nil {
			return nil, err
		}
		op = &signed.Op
	}
	return txn.Keys(t).Disclose(op, sharing, t.Config.Agent), nil
}

// discloseValues publishes the keys of the current values of one record or entry.
func discloseValues(t *txn.Txn, key crdt.Key, sharing *crdt.Op) error {
	registers, err := localfeed.OfRecord(t.Tx, key)
	if err != nil {
		return err
	}
	var disclosures []byte
	for i := range registers {
		op := &registers[i].Op
		current, err := txn.DesiredID(t, op.Key)
		if err != nil {
			return err
		}
		if current != op.ID() {
			continue // an op in the outbox replaces this version
		}
		disclosure, err := disclose(t, op, sharing)
		if err != nil {
			return err
		}
		disclosures = append(disclosures, disclosure...)
	}
	return publish(t, key, disclosures)
}

// publish writes value keys to this agent's registers in key's record, one page in each register. It skips a page if its register
// already has the page's keys and all members can open that register.
func publish(t *txn.Txn, key crdt.Key, disclosures []byte) error {
	for i, page := range slices.Collect(slices.Chunk(disclosures, pageBytes)) {
		key.Field = crdt.ValueKeysField(t.Config.Site, t.Config.Agent, i)
		r, err := t.DesiredRegister(key)
		if err != nil {
			return err
		}
		if old, _ := t.Open(&r.Op); !t.Config.Keyring.PredatesMember(&r.Op) && containsAll(old.AsBytes(), page) {
			continue
		}
		t.SpendRow()
		t.SpendBytes(len(page))
		if err := record.Overwrite(t, "", &r, plan.PolledOp(key, value.Bytes(page))); err != nil {
			return err
		}
	}
	return nil
}

// containsAll reports whether published has each of the value keys in disclosures.
func containsAll(published, disclosures []byte) bool {
	for d := range slices.Chunk(disclosures, keyring.DisclosureBytes) {
		if !bytes.Contains(published, d) {
			return false
		}
	}
	return true
}
