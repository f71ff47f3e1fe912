package txn

import (
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

type shadowKey struct {
	system string
	record crdt.RecordID
}

type cachedShadow struct {
	record *shadow.Record // nil if not linked
	dirty  bool
}

// LoadShadow returns the cached shadow of a record in a system, or nil if it is not linked. Call
// MarkShadowDirty after changing it.
func (t *Txn) LoadShadow(system string, id crdt.RecordID) (*shadow.Record, error) {
	at := shadowKey{system, id}
	if c, ok := t.shadows[at]; ok {
		return c.record, nil
	}
	r, ok, err := shadow.Get(t.Tx, system, id)
	if err != nil {
		return nil, err
	}
	if !ok {
		r = nil
	}
	t.shadows[at] = &cachedShadow{record: r}
	t.shadowOrder = append(t.shadowOrder, at)
	return r, nil
}

// MarkShadowDirty marks r to be stored at the end of the step.
func (t *Txn) MarkShadowDirty(system string, r *shadow.Record) {
	at := shadowKey{system, r.ID}
	c, ok := t.shadows[at]
	if !ok {
		c = &cachedShadow{}
		t.shadows[at] = c
		t.shadowOrder = append(t.shadowOrder, at)
	}
	c.record, c.dirty = r, true
}

func (t *Txn) flushShadows() error {
	for _, at := range t.shadowOrder {
		c := t.shadows[at]
		if !c.dirty {
			continue
		}
		if err := shadow.Put(t.Tx, at.system, c.record); err != nil {
			return err
		}
	}
	return nil
}

// ForgetShadow marks a record as unlinked in the cache, so that its shadow is not stored again.
func (t *Txn) ForgetShadow(system string, id crdt.RecordID) {
	if c := t.shadows[shadowKey{system, id}]; c != nil {
		c.record, c.dirty = nil, false
	}
}

// RecordByKey returns the shared record that a local key is linked to, if any.
func (t *Txn) RecordByKey(system string, key connectors.Key) (crdt.RecordID, bool, error) {
	return shadow.ByKey(t.Tx, system, key)
}

// IsKnownRevision reports whether the revision of a listed item has already been read.
func (t *Txn) IsKnownRevision(system string, item connectors.Item) (bool, error) {
	if item.Revision == "" || item.Provisional {
		return false, nil
	}
	id, ok, err := t.RecordByKey(system, item.Key)
	if err != nil || !ok {
		return false, err
	}
	if c := t.shadows[shadowKey{system, id}]; c != nil && c.dirty { // dirty shadows are stored at the end of the step
		return c.record.Revision == item.Revision, nil
	}
	read, err := shadow.Revision(t.Tx, system, id)
	return read == item.Revision, err
}
