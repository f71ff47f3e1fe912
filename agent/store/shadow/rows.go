package shadow

import (
	"fmt"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

var (
	spilled    = table.Convert(table.Shadows, encodeRecord, decodeRecord) // also encodes a part of a record's row
	suspended  = table.Convert(table.SuspendedShadows, encodeRecord, decodeRecord)
	links      = table.Convert(table.Links, encodeLink, decodeLink).Buffered()
	entryLinks = table.Convert(table.EntryLinks, encodeEntryLink, decodeEntryLink)
)

// link is the row that maps a local key to its shared record.
type link struct {
	record   crdt.RecordID
	inactive bool
}

func encodeLink(l link) *agentv1.Link {
	return &agentv1.Link{Record: l.record[:], Inactive: l.inactive}
}

func decodeLink(d *table.Decoder, m *agentv1.Link) link {
	return link{record: d.ID(m.Record), inactive: m.Inactive}
}

// encodeEntryLink omits Collection and Key, which are in the row's key.
func encodeEntryLink(e EntryLink) *agentv1.EntryLink {
	return &agentv1.EntryLink{
		Child: e.Child[:], ObservedDigest: e.ObservedDigest, SharedDigest: e.SharedDigest, MissingMillis: e.MissingMillis,
		Gone: e.Gone, AtMillis: e.AtMillis, CreatedHere: e.CreatedHere, Duplicate: e.Duplicate,
	}
}

func decodeEntryLink(d *table.Decoder, m *agentv1.EntryLink) EntryLink {
	return EntryLink{
		Child: d.ID(m.Child), ObservedDigest: m.ObservedDigest, SharedDigest: m.SharedDigest, MissingMillis: m.MissingMillis,
		Gone: m.Gone, AtMillis: m.AtMillis, CreatedHere: m.CreatedHere, Duplicate: m.Duplicate,
	}
}

// inlineBytesMax limits a shadow in its record's row, which each received register rewrites. A larger one is spilled.
const inlineBytesMax = 8 << 10

// SetRecordType makes a system keep its shadows in the rows of the records of a pact and type, unless it has had a shadow before.
func SetRecordType(tx store.Tx, system string, pact crdt.Pact, typ crdt.Type) error {
	count, err := linkCounts.At(system).Load(tx)
	if err != nil || count.Type != "" {
		return err
	}
	count.Pact, count.Type = string(pact), string(typ)
	return linkCounts.At(system).Put(tx, count)
}

// keyOf returns the key of the row that has the shadow of a record in a system.
func keyOf(tx store.Tx, system string, id crdt.RecordID) (crdt.Key, error) {
	count, err := linkCounts.At(system).Load(tx)
	return crdt.Key{Pact: crdt.Pact(count.Pact), Type: crdt.Type(count.Type), Record: id}, err
}

// decodeCopy decodes a shadow from its record's row.
func decodeCopy(tx store.Tx, system string, id crdt.RecordID, encoded []byte) (*Record, error) {
	if len(encoded) > 0 {
		return spilled.Decode(encoded)
	}
	r, ok, err := spilled.At(system, table.ID(id)).Get(tx)
	if err == nil && !ok {
		err = fmt.Errorf("%w: a spilled shadow is missing", table.ErrCorrupt)
	}
	return r, err
}

// putCopy stores the shadow of a record, or deletes it if r is nil.
func putCopy(tx store.Tx, system string, id crdt.RecordID, r *Record) error {
	key, err := keyOf(tx, system, id)
	if err != nil {
		return err
	}
	var encoded []byte
	if r != nil {
		if encoded, err = spilled.Encode(r); err != nil {
			return err
		}
	}
	if len(encoded) > inlineBytesMax {
		encoded, err = nil, spilled.At(system, table.ID(id)).Put(tx, r)
	} else {
		_, err = spilled.At(system, table.ID(id)).Remove(tx)
	}
	if err != nil {
		return err
	}
	if r == nil {
		return inbox.DeleteCopy(tx, key, system)
	}
	return inbox.PutCopy(tx, key, system, encoded)
}
