package shadow

import (
	"errors"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Tables of strangers.
const (
	tableStranger = 'e' // system, natural id, local key -> outside
	tableNatural  = 'g' // system, local key -> natural id
)

// Unlinked is a local record that was read and is linked to nothing. It is known by
// its natural key, so that nobody makes the same thing a second time.
type Unlinked struct {
	Key        connectors.Key
	OutOfScope bool // the binding does not let it in
}

// ListUnlinked returns the strangers whose natural key natural stands for, in order of
// their local keys.
func ListUnlinked(tx store.Tx, system string, natural crdt.RecordID) (out []Unlinked, err error) {
	return out, tx.Scan(pack.Key(tableStranger, system, string(natural[:])), nil, func(key, b []byte) error {
		parts, err := pack.Parts(key, 3)
		if err != nil {
			return err
		}
		r := pack.NewReader(b, version)
		out = append(out, Unlinked{Key: connectors.Key(parts[2]), OutOfScope: r.Bool()})
		return r.Close("stranger")
	})
}

// PutUnlinked notes a stranger by its natural key, in place of what was known of it.
func PutUnlinked(tx store.Tx, system string, natural crdt.RecordID, s Unlinked) error {
	if _, _, err := DropUnlinked(tx, system, s.Key); err != nil {
		return err
	}
	w, of := pack.NewWriter(version), pack.NewWriter(version)
	w.Bool(s.OutOfScope)
	of.Record(natural)
	return errors.Join(
		tx.Set(pack.Key(tableStranger, system, string(natural[:]), string(s.Key)), w.Bytes()),
		tx.Set(pack.Key(tableNatural, system, string(s.Key)), of.Bytes()))
}

// DropUnlinked forgets a local record that is linked, gone, or has no natural key,
// and returns which it had; ok is false if it was no stranger.
func DropUnlinked(tx store.Tx, system string, key connectors.Key) (natural crdt.RecordID, ok bool, err error) {
	b, ok, err := tx.Get(pack.Key(tableNatural, system, string(key)))
	if err != nil || !ok {
		return natural, false, err
	}
	r := pack.NewReader(b, version)
	natural = r.Record()
	return natural, true, errors.Join(
		r.Close("stranger"),
		tx.Delete(pack.Key(tableStranger, system, string(natural[:]), string(key))),
		tx.Delete(pack.Key(tableNatural, system, string(key))))
}
