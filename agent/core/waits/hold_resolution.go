package waits

import (
	"bytes"

	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Resolution is an operator's decision on a hold. It applies only to the code and version that the
// hold had at that time.
type Resolution struct {
	Skip       bool // discard the held change; otherwise the hold is only acknowledged
	AtMillis   int64
	By, Reason string

	Code    string
	Version crdt.OpID
}

// ResolutionOf returns the resolution of a hold. ok is false if it has none.
func ResolutionOf(tx store.Tx, h *Hold) (r Resolution, ok bool, err error) {
	r, ok, err = resolutionRow(h.System, h.Record, h.Field).Get(tx)
	return r, ok && r.Code == h.Code && r.Version == h.Version, err
}

// resolutionBatch is the number of resolutions that EachResolved reads at once.
const resolutionBatch = 512

// EachResolved is like [EachHold] from the start, and also passes each hold's resolution, or nil. Both
// tables have the same order, so it reads them side by side instead of looking up each resolution.
func EachResolved(tx store.Tx, system string, fn func(Hold, *Resolution) error) error {
	batch, more := map[string]Resolution{}, true
	var last []byte // the key of the batch's last row
	return EachHold(tx, system, nil, func(h Hold) error {
		if !more && len(batch) == 0 {
			return fn(h, nil)
		}
		key := resolutionRow(h.System, h.Record, h.Field).Key()
		if more && bytes.Compare(key, last) > 0 {
			clear(batch)
			err := resolutions.Range().From(key).Scan(tx, func(k table.Key, r Resolution) error {
				if batch[string(k)], last = r, bytes.Clone(k); len(batch) == resolutionBatch {
					return store.ErrStop
				}
				return nil
			})
			if err != nil {
				return err
			}
			more = len(batch) == resolutionBatch
		}
		if r, ok := batch[string(key)]; ok && r.Code == h.Code && r.Version == h.Version {
			return fn(h, &r)
		}
		return fn(h, nil)
	})
}

// IsSkipped reports whether an operator discarded the held change.
func IsSkipped(tx store.Tx, h *Hold) (bool, error) {
	r, ok, err := ResolutionOf(tx, h)
	return ok && r.Skip, err
}

// ResolveHold stores the resolution for a field of a record, whose hold need not be open yet.
func ResolveHold(t *txn.Txn, system string, record crdt.RecordID, field crdt.Field, r Resolution) error {
	h, held, err := GetHold(t.Tx, system, record, field)
	if err != nil {
		return err
	}
	if !held {
		return resolutionRow(system, record, field).Put(t.Tx, r)
	}
	if err := adjustAlertCount(t, &h, -1); err != nil {
		return err
	}
	if err := resolutionRow(system, record, field).Put(t.Tx, r); err != nil {
		return err
	}
	return adjustAlertCount(t, &h, 1)
}

// SkippedFields returns the fields of a record that have a resolution with Skip, in order.
func SkippedFields(tx store.Tx, system string, record crdt.RecordID) ([]crdt.Field, error) {
	if resolutions.IsKnownEmpty(tx) {
		return nil, nil
	}
	var fields []crdt.Field
	err := resolutions.Range(system, table.ID(record)).Scan(tx, func(key table.Key, r Resolution) error {
		if r.Skip {
			fields = append(fields, crdt.Field(key.Text(2)))
		}
		return nil
	})
	return fields, err
}

func resolutionRow(system string, record crdt.RecordID, field crdt.Field) table.Row[Resolution] {
	return resolutions.At(system, table.ID(record), string(field))
}

func encodeResolution(r Resolution) *agentv1.Resolution {
	return &agentv1.Resolution{Skip: r.Skip, AtMillis: r.AtMillis, By: r.By, Reason: r.Reason, Code: r.Code, Version: table.EncodeOpID(r.Version)}
}

func decodeResolution(d *table.Decoder, m *agentv1.Resolution) Resolution {
	return Resolution{Skip: m.Skip, AtMillis: m.AtMillis, By: m.By, Reason: m.Reason, Code: m.Code, Version: d.OpID(m.Version)}
}

var resolutions = table.Convert(table.Resolutions, encodeResolution, decodeResolution)
