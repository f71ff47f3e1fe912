package pact

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/crdt"
)

// MayErase reports whether site may erase the records of type typ and their entries: it may delete
// them, or write one of their fields. A site that only reads cannot end the syncing of others.
func (p *Pact) MayErase(site crdt.Site, typ crdt.Type) bool {
	t, ok := p.RecordType(typ)
	return ok && (p.MayDelete(site) || slices.ContainsFunc(t.Fields, func(f Field) bool { return f.MayWrite(site) }))
}

// checkErasure is the part of CheckOp for tombstones and their reports. The collection of an entry may
// have been removed from the pact, which does not remove its data.
func (p *Pact) checkErasure(op *crdt.Op) string {
	key, by := &op.Key, op.Author
	typ, _, isEntry := strings.Cut(string(key.Type), ".")
	switch _, known := p.RecordType(crdt.Type(typ)); {
	case !known:
		return ReasonType
	case key.Record == crdt.LeaseRecord(), isEntry && !slices.ContainsFunc(slices.Concat(p.Members, p.Former), key.Record.IsEntryOf):
		return ReasonField
	case key.Field == crdt.ErasureReportField(by.Site, by.Agent):
		return ""
	case key.Field != crdt.TombstoneField(by.Site, by.Agent), !p.MayErase(by.Site, crdt.Type(typ)):
		return ReasonWriter
	}
	return ""
}
