package holds

import (
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/crdt"
)

const TableResolution = 'y' // system, record, field -> Resolution

const resolutionVersion = 1

// Resolution is an operator's decision on a hold. It applies only to the code and version that the
// hold had at that time.
type Resolution struct {
	Skip       bool // discard the held change; otherwise the hold is only acknowledged
	AtMillis   int64
	By, Reason string

	Code    string
	Version crdt.OpID
}

func (w *Resolution) AppliesTo(h *Hold) bool { return w.Code == h.Code && w.Version == h.Version }

// ResolutionOf returns the resolution of a hold. ok is false if it has none.
func ResolutionOf(tx store.Tx, h *Hold) (w Resolution, ok bool, err error) {
	b, ok, err := tx.Get(ResolutionKey(h.System, h.Record, h.Field))
	if err != nil || !ok {
		return Resolution{}, false, err
	}
	w, err = DecodeResolution(b)
	return w, err == nil && w.AppliesTo(h), err
}

// IsSkipped reports whether an operator discarded the held change.
func IsSkipped(tx store.Tx, h *Hold) (bool, error) {
	w, ok, err := ResolutionOf(tx, h)
	return ok && w.Skip, err
}

func ResolutionKey(system string, record crdt.RecordID, field crdt.Field) []byte {
	return pack.Key(TableResolution, system, string(record[:]), string(field))
}

func EncodeResolution(v Resolution) []byte {
	w := pack.NewWriter(resolutionVersion)
	w.Bool(v.Skip)
	w.Int(v.AtMillis)
	w.String(v.By)
	w.String(v.Reason)
	w.String(v.Code)
	w.OpID(v.Version)
	return w.Bytes()
}

func DecodeResolution(b []byte) (Resolution, error) {
	r := pack.NewReader(b, resolutionVersion)
	w := Resolution{Skip: r.Bool(), AtMillis: r.Int(), By: r.String(), Reason: r.String(), Code: r.String(), Version: r.OpID()}
	return w, r.Close("word on a hold")
}

// dropResolution deletes the resolution of a hold, and reports whether there was one.
func dropResolution(t *txn.Txn, system string, record crdt.RecordID, field crdt.Field) (bool, error) {
	key := ResolutionKey(system, record, field)
	if _, ok, err := t.Tx.Get(key); err != nil || !ok {
		return false, err
	}
	return true, t.Tx.Delete(key)
}
