package shadow

import (
	"strings"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// entryVersion 2 knows what was shown, 3 when and where it was written, 4 duplicates.
const entryVersion = 4

// EntryLink links an entry of a local child collection, such as a comment, to a child record, and
// holds the entry's last observed state.
type EntryLink struct {
	Collection connectors.Collection
	Key        string // "" if the system never returned a key
	Child      crdt.RecordID
	// ObservedDigest is a digest of the entry as last read. If it is "", the entry was never
	// compared, and the next read is taken to represent the current version. SharedDigest is a
	// digest of the shared content that the entry represents.
	ObservedDigest, SharedDigest string
	// MissingMillis is when a complete read of the record first lacked the entry, or 0 if the last
	// read had it. Gone means that the entry no longer exists in this system.
	MissingMillis int64
	Gone          bool
	// AtMillis is the entry's time on the system's clock, or 0 if unknown.
	AtMillis int64
	// CreatedHere means that the child record originated from this entry, even if its ID is not
	// derived from the entry's key.
	CreatedHere bool
	// Duplicate marks a second copy that a late write added. Its Child is not in any pact.
	Duplicate bool
}

// entryPath returns the key part that identifies an entry within its record. Comments use their
// bare keys. Other collections are prefixed with a byte that no key starts with.
func entryPath(collection connectors.Collection, key string) string {
	if collection == connectors.Comments || key == "" {
		return key
	}
	return "\x00" + string(collection) + "\x00" + key
}

func parseEntryPath(s string) (connectors.Collection, string) {
	rest, named := strings.CutPrefix(s, "\x00")
	if !named {
		return connectors.Comments, s
	}
	name, key, _ := strings.Cut(rest, "\x00")
	return connectors.Collection(name), key
}

// EntryLinks returns the entry links of one collection of a record, by local key.
func EntryLinks(tx store.Tx, system string, parent crdt.RecordID, collection connectors.Collection) (map[string]EntryLink, error) {
	out := map[string]EntryLink{}
	err := tx.Scan(pack.Key(tableEntry, system, string(parent[:])), nil, func(key, b []byte) error {
		parts, err := pack.Parts(key, 3)
		if err != nil {
			return err
		}
		of, name := parseEntryPath(parts[2])
		if of != collection {
			return nil
		}
		e, err := decodeEntry(b)
		e.Collection, e.Key = of, strings.Clone(name)
		out[e.Key] = e
		return err
	})
	return out, err
}

// HasEntryLink reports whether the entry with a local key is linked to a child record.
func HasEntryLink(tx store.Tx, system string, parent crdt.RecordID, collection connectors.Collection, key string) (bool, error) {
	_, ok, err := tx.Get(pack.Key(tableEntry, system, string(parent[:]), entryPath(collection, key)))
	return ok, err
}

// EntryLinkOf returns the entry link of a child record in a system. ok is false if there is none.
func EntryLinkOf(tx store.Tx, system string, parent, child crdt.RecordID) (e EntryLink, ok bool, err error) {
	b, ok, err := tx.Get(pack.Key(tableChild, system, string(child[:])))
	if err != nil || !ok {
		return e, false, err
	}
	r := pack.NewReader(b, version)
	at := r.String()
	if err := r.Close("child link"); err != nil {
		return e, false, err
	}
	collection, key := parseEntryPath(at)
	if key != "" {
		if b, ok, err = tx.Get(pack.Key(tableEntry, system, string(parent[:]), at)); err != nil {
			return e, false, err
		}
		if ok {
			if e, err = decodeEntry(b); err != nil {
				return e, false, err
			}
			if e.Child != child { // the system reused the key
				e = EntryLink{Gone: true}
			}
		}
	}
	e.Collection, e.Key, e.Child = collection, key, child
	return e, true, nil
}

// PutEntryLink stores an entry link in both directions.
func PutEntryLink(tx store.Tx, system string, parent crdt.RecordID, e *EntryLink) error {
	at := entryPath(e.Collection, e.Key)
	w := pack.NewWriter(version)
	w.String(at)
	if err := tx.Set(pack.Key(tableChild, system, string(e.Child[:])), w.Bytes()); err != nil || e.Key == "" {
		return err
	}
	return tx.Set(pack.Key(tableEntry, system, string(parent[:]), at), encodeEntry(e))
}

// UnlinkEntry unlinks a child record from its entry, so that it can be linked to another. The entry
// is marked as gone, so that a stale read of it is not captured as new.
func UnlinkEntry(tx store.Tx, system string, parent crdt.RecordID, e *EntryLink) error {
	e.Gone = true
	if err := tx.Set(pack.Key(tableEntry, system, string(parent[:]), entryPath(e.Collection, e.Key)), encodeEntry(e)); err != nil {
		return err
	}
	if now, linked, err := EntryLinkOf(tx, system, parent, e.Child); err != nil || linked && now.Key != e.Key {
		return err
	}
	return tx.Delete(pack.Key(tableChild, system, string(e.Child[:])))
}

func encodeEntry(e *EntryLink) []byte {
	w := pack.NewWriter(entryVersion)
	w.Record(e.Child)
	w.String(e.ObservedDigest)
	w.String(e.SharedDigest)
	w.Int(e.MissingMillis)
	w.Bool(e.Gone)
	w.Int(e.AtMillis)
	w.Bool(e.CreatedHere)
	w.Bool(e.Duplicate)
	return w.Bytes()
}

func decodeEntry(b []byte) (EntryLink, error) {
	r := pack.NewReader(b, entryVersion)
	e := EntryLink{Child: r.Record()}
	if len(b) > 0 && b[0] > 1 { // version 1 did not know
		e.ObservedDigest, e.SharedDigest = r.String(), r.String()
		e.MissingMillis, e.Gone = r.Int(), r.Bool()
	}
	if len(b) > 0 && b[0] > 2 {
		e.AtMillis, e.CreatedHere = r.Int(), r.Bool()
	}
	if len(b) > 0 && b[0] > 3 {
		e.Duplicate = r.Bool()
	}
	return e, r.Close("entry")
}
