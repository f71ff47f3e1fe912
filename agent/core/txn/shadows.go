package txn

import (
	"github.com/entente-sync/entente/agent/store"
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

// shadowCache holds the shadows that a step has used.
type shadowCache struct {
	byKey map[shadowKey]*cachedShadow
	all   []*cachedShadow // in order of first use
	last  *cachedShadow   // the one that was used last, or nil
}

func (s *shadowCache) find(at shadowKey) *cachedShadow {
	if s.last == nil || s.last.at != at {
		s.last = s.byKey[at]
	}
	return s.last
}

func (s *shadowCache) add(at shadowKey) *cachedShadow {
	if s.byKey == nil {
		s.byKey = map[shadowKey]*cachedShadow{}
	}
	c := &cachedShadow{at: at}
	s.byKey[at], s.all, s.last = c, append(s.all, c), c
	return c
}

func (s *shadowCache) set(system string, r *shadow.Record) *cachedShadow {
	at := shadowKey{system, r.ID}
	c := s.find(at)
	if c == nil {
		c = s.add(at)
	}
	c.record, c.dirty = r, true
	return c
}

// flush stores the changed shadows.
func (s *shadowCache) flush(tx store.Tx) error {
	for _, c := range s.all {
		if !c.dirty {
			continue
		}
		put := shadow.Put
		if c.stored == c.record.Index() {
			put = shadow.PutIndexed
		}
		if err := put(tx, c.at.system, c.record); err != nil {
			return err
		}
	}
	return nil
}

// LoadShadow returns the cached shadow of a record in a system, or nil if it is not linked. Call
// MarkShadowDirty after changing it.
func (t *Txn) LoadShadow(system string, id crdt.RecordID) (*shadow.Record, error) {
	at := shadowKey{system, id}
	if c := t.shadows.find(at); c != nil {
		return c.record, nil
	}
	if t.parent != nil { // the parent stores its shadows only at its end
		if c := t.parent.shadows.find(at); c != nil && c.dirty {
			r := *c.record
			r.Fields = r.Fields.Clone()
			return t.shadows.set(system, &r).record, nil
		}
	}
	r, ok, err := shadow.Get(t.Tx, system, id)
	if err != nil {
		return nil, err
	}
	c := t.shadows.add(at)
	if ok {
		c.record, c.stored = r, r.Index()
	}
	return c.record, nil
}

// MarkShadowDirty marks r to be stored at the end of the step.
func (t *Txn) MarkShadowDirty(system string, r *shadow.Record) { t.shadows.set(system, r) }

// LinkShadow is MarkShadowDirty for a new shadow. It stores the link at once, so that a lookup by key
// finds it within this step.
func (t *Txn) LinkShadow(system string, r *shadow.Record) error {
	t.shadows.set(system, r).stored = r.Index()
	if p := t.PactOf(system); p != nil {
		if err := shadow.SetRecordType(t.Tx, system, p.Name, p.Record); err != nil {
			return err
		}
	}
	return shadow.PutIndex(t.Tx, system, r)
}

// ForgetShadow marks a record as unlinked in the cache, so that its shadow is not stored again.
func (t *Txn) ForgetShadow(system string, id crdt.RecordID) {
	if c := t.shadows.find(shadowKey{system, id}); c != nil {
		*c = cachedShadow{at: c.at}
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
	sh, err := t.LoadShadow(system, id)
	if err != nil || sh == nil {
		return false, err
	}
	// A row's revision may be a digest, which it has again when it comes back after a delete.
	back := sh.State().IsDetached() && t.Config.Systems[system].Capabilities.Table
	return sh.Revision == item.Revision && !back, nil
}
