package shadow

import (
	"errors"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Tables of unlinked records.
const (
	tableUnlinked = 'e' // system, natural ID, local key -> out of scope
	tableNatural  = 'g' // system, local key -> natural ID
)

// Unlinked is a local record that was read but has no link. It is indexed by natural key, so that
// the agent does not create a duplicate of it.
type Unlinked struct {
	Key        connectors.Key
	OutOfScope bool // the record does not match the binding
}

// ListUnlinked returns the unlinked records with the given natural ID, ordered by local key.
func ListUnlinked(tx store.Tx, system string, natural crdt.RecordID) (out []Unlinked, err error) {
	return out, tx.Scan(pack.Key(tableUnlinked, system, string(natural[:])), nil, func(key, b []byte) error {
		parts, err := pack.Parts(key, 3)
		if err != nil {
			return err
		}
		r := pack.NewReader(b, version)
		out = append(out, Unlinked{Key: connectors.Key(parts[2]), OutOfScope: r.Bool()})
		return r.Close("unlinked record")
	})
}

// PutUnlinked indexes an unlinked record by its natural ID, replacing any earlier entry for it.
func PutUnlinked(tx store.Tx, system string, natural crdt.RecordID, s Unlinked) error {
	if _, _, err := DropUnlinked(tx, system, s.Key); err != nil {
		return err
	}
	w, of := pack.NewWriter(version), pack.NewWriter(version)
	w.Bool(s.OutOfScope)
	of.Record(natural)
	return errors.Join(
		tx.Set(pack.Key(tableUnlinked, system, string(natural[:]), string(s.Key)), w.Bytes()),
		tx.Set(pack.Key(tableNatural, system, string(s.Key)), of.Bytes()))
}

// DropUnlinked removes a local record from the index after it was linked, was deleted or lost its
// natural key. It returns the record's natural ID; ok is false if the record was not indexed.
func DropUnlinked(tx store.Tx, system string, key connectors.Key) (natural crdt.RecordID, ok bool, err error) {
	b, ok, err := tx.Get(pack.Key(tableNatural, system, string(key)))
	if err != nil || !ok {
		return natural, false, err
	}
	r := pack.NewReader(b, version)
	natural = r.Record()
	return natural, true, errors.Join(
		r.Close("unlinked record"),
		tx.Delete(pack.Key(tableUnlinked, system, string(natural[:]), string(key))),
		tx.Delete(pack.Key(tableNatural, system, string(key))))
}
