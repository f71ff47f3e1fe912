package shadow

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Unlinked is a local record that was read but has no link. It is indexed by natural key, so that
// the agent does not create a duplicate of it.
type Unlinked struct {
	Key        connectors.Key
	OutOfScope bool // the record does not match the binding
}

// ListUnlinked returns the unlinked records whose natural key has the given natural ID (crdt.IDKey.NaturalID), ordered
// by local key.
func ListUnlinked(tx store.Tx, system string, natural crdt.RecordID) (out []Unlinked, err error) {
	err = table.UnlinkedRecords.Range(system, table.ID(natural)).Scan(tx, func(key table.Key, m *agentv1.UnlinkedRecord) error {
		out = append(out, Unlinked{Key: connectors.Key(key.Text(2)), OutOfScope: m.OutOfScope})
		return nil
	})
	return out, err
}

// MayHaveUnlinked is false only if ListUnlinked would find nothing in any system. It reads no row.
func MayHaveUnlinked(tx store.Tx) bool { return !table.UnlinkedRecords.IsKnownEmpty(tx) }

// PutUnlinked indexes an unlinked record by its natural ID, replacing any earlier entry for it.
func PutUnlinked(tx store.Tx, system string, natural crdt.RecordID, s Unlinked) error {
	if _, _, err := DropUnlinked(tx, system, s.Key); err != nil {
		return err
	}
	if err := table.NaturalIDs.At(system, string(s.Key)).Put(tx, natural); err != nil {
		return err
	}
	return table.UnlinkedRecords.At(system, table.ID(natural), string(s.Key)).Put(tx, &agentv1.UnlinkedRecord{OutOfScope: s.OutOfScope})
}

// DropUnlinked removes a local record from the index after it was linked, was deleted or lost its
// natural key. It returns the record's natural ID; ok is false if the record was not indexed.
func DropUnlinked(tx store.Tx, system string, key connectors.Key) (natural crdt.RecordID, ok bool, err error) {
	if natural, ok, err = table.NaturalIDs.At(system, string(key)).Take(tx); !ok {
		return natural, false, err
	}
	return natural, true, table.UnlinkedRecords.At(system, table.ID(natural), string(key)).Delete(tx)
}

// NaturalIDOfUnlinked returns the natural ID under which a local record is indexed, if it is.
func NaturalIDOfUnlinked(tx store.Tx, system string, key connectors.Key) (natural crdt.RecordID, ok bool, err error) {
	return table.NaturalIDs.At(system, string(key)).Get(tx)
}
