package shadow

import (
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

var (
	records       = table.Convert(table.Shadows, encodeRecord, decodeRecord)
	sharedRecords = records.Retained(2 << 20)
	suspended     = table.Convert(table.SuspendedShadows, encodeRecord, decodeRecord)
	links         = table.Convert(table.Links, encodeLink, decodeLink)
	entryLinks    = table.Convert(table.EntryLinks, encodeEntryLink, decodeEntryLink)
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
