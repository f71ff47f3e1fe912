package shadow

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Entries has the entry links of one record, and needs no store. Its methods correspond to the functions of the same names.
type Entries struct {
	links map[string]EntryLink     // by entry path
	paths map[crdt.RecordID]string // by child record, as far as they were loaded
}

// LoadEntries returns the entry links of a record.
func LoadEntries(tx store.Tx, system string, parent crdt.RecordID) (all Entries, err error) {
	all = Entries{map[string]EntryLink{}, map[crdt.RecordID]string{}}
	err = entryLinks.Range(system, table.ID(parent)).Scan(tx, func(key table.Key, e EntryLink) error {
		e.Collection, e.Key = parseEntryPath(key.Text(2))
		all.links[key.Text(2)] = e
		return nil
	})
	return all, err
}

// LoadChild adds the link of a child record, so that Of knows it.
func (all *Entries) LoadChild(tx store.Tx, system string, child crdt.RecordID) error {
	local, ok, err := table.ChildLinks.At(system, table.ID(child)).Get(tx)
	if ok {
		all.paths[child] = local.EntryPath
	}
	return err
}

// Children returns the child records that local entries are linked to, in no particular order.
func (all *Entries) Children() (ids []crdt.RecordID) {
	for _, e := range all.links {
		ids = append(ids, e.Child)
	}
	return ids
}

// At returns the link of a local entry, without Superseded.
func (all *Entries) At(collection connectors.Collection, key string) (EntryLink, bool) {
	e, ok := all.links[entryPath(collection, key)]
	return e, ok
}

// In returns the links of one collection, by local key.
func (all *Entries) In(collection connectors.Collection) map[string]EntryLink {
	out, perChild := map[string]EntryLink{}, map[crdt.RecordID]int{}
	for _, e := range all.links {
		if e.Collection == collection {
			out[e.Key] = e
			perChild[e.Child]++
		}
	}
	for key, e := range out {
		if perChild[e.Child] > 1 && !e.Gone && !e.CreatedHere {
			current, _ := all.Of(e.Child)
			e.Superseded = current.Key != key
			out[key] = e
		}
	}
	return out
}

// Of is like [EntryLinkOf].
func (all *Entries) Of(child crdt.RecordID) (e EntryLink, ok bool) {
	path, ok := all.paths[child]
	if !ok {
		return e, false
	}
	if e, ok = all.links[path]; ok && e.Child != child { // the system reused the key
		e = EntryLink{Gone: true}
	}
	e.Collection, e.Key = parseEntryPath(path)
	e.Child = child
	return e, true
}

// Put is like [PutEntryLink].
func (all *Entries) Put(e EntryLink) {
	all.PutChild(e)
	if e.Superseded = false; e.Key != "" {
		all.links[entryPath(e.Collection, e.Key)] = e
	}
}

// PutChild is Put for the link of an entry of another record, which only Of returns.
func (all *Entries) PutChild(e EntryLink) {
	if all.links == nil {
		*all = Entries{map[string]EntryLink{}, map[crdt.RecordID]string{}}
	}
	if !e.Superseded {
		all.paths[e.Child] = entryPath(e.Collection, e.Key)
	}
}

// Unlink is like [UnlinkEntry].
func (all *Entries) Unlink(e EntryLink) {
	e.Gone, e.Superseded = true, false
	all.links[entryPath(e.Collection, e.Key)] = e
	if now, linked := all.Of(e.Child); linked && now.Key == e.Key {
		delete(all.paths, e.Child)
	}
}
