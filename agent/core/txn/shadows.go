package txn

import (
	"maps"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

type shadowKey struct {
	system string
	record crdt.RecordID
}

type cachedShadow struct {
	at     shadowKey
	record *shadow.Record // nil if not linked
	stored shadow.Index   // as in the store; zero if unknown
	dirty  bool
}

// LoadShadow returns the cached shadow of a record in a system, or nil if it is not linked. Call
// MarkShadowDirty after changing it.
func (t *Txn) LoadShadow(system string, id crdt.RecordID) (*shadow.Record, error) {
	at := shadowKey{system, id}
	if c := t.findShadow(at); c != nil {
		return c.record, nil
	}
	if t.parent != nil { // the parent stores its shadows only at its end
		if c := t.parent.findShadow(at); c != nil && c.dirty {
			r := *c.record
			r.Fields = maps.Clone(r.Fields)
			return t.setShadow(system, &r).record, nil
		}
	}
	r, ok, err := shadow.Get(t.Tx, system, id)
	if err != nil {
		return nil, err
	}
	c := t.addShadow(at)
	if ok {
		c.record, c.stored = r, r.Index()
	}
	return c.record, nil
}

// MarkShadowDirty marks r to be stored at the end of the step.
func (t *Txn) MarkShadowDirty(system string, r *shadow.Record) { t.setShadow(system, r) }

// LinkShadow is MarkShadowDirty for a new shadow. It stores the link at once, so that a lookup by key
// finds it within this step.
func (t *Txn) LinkShadow(system string, r *shadow.Record) error {
	t.setShadow(system, r).stored = r.Index()
	return shadow.PutIndex(t.Tx, system, r)
}

// ForgetShadow marks a record as unlinked in the cache, so that its shadow is not stored again.
func (t *Txn) ForgetShadow(system string, id crdt.RecordID) {
	if c := t.findShadow(shadowKey{system, id}); c != nil {
		*c = cachedShadow{at: c.at}
	}
}

func (t *Txn) findShadow(at shadowKey) *cachedShadow {
	if t.lastShadow == nil || t.lastShadow.at != at {
		t.lastShadow = t.shadows[at]
	}
	return t.lastShadow
}

func (t *Txn) addShadow(at shadowKey) *cachedShadow {
	c := &cachedShadow{at: at}
	t.shadows[at], t.shadowOrder, t.lastShadow = c, append(t.shadowOrder, c), c
	return c
}

func (t *Txn) setShadow(system string, r *shadow.Record) *cachedShadow {
	at := shadowKey{system, r.ID}
	c := t.findShadow(at)
	if c == nil {
		c = t.addShadow(at)
	}
	c.record, c.dirty = r, true
	return c
}

func (t *Txn) flushShadows() error {
	for _, c := range t.shadowOrder {
		if !c.dirty {
			continue
		}
		put := shadow.Put
		if c.stored == c.record.Index() {
			put = shadow.PutIndexed
		}
		if err := put(t.Tx, c.at.system, c.record); err != nil {
			return err
		}
	}
	return nil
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
	sh, err := t.LoadShadow(system, id)
	return sh != nil && sh.Revision == item.Revision, err
}
