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

// EntryLink ties one entry of a local log to a child record, and remembers what it
// showed.
type EntryLink struct {
	Collection connectors.Collection
	Key        string // "" if the system never told it
	Child      crdt.RecordID
	// ObservedDigest is a digest of what the system showed last; "" means never compared, so
	// that what it shows next is the image of what stands. Means is a digest of the
	// content in the pact that it is an image of.
	ObservedDigest, SharedDigest string
	// MissingMillis is when the record was first read whole without it; 0 if it was
	// there at the last look. Gone: it does not exist here any more.
	MissingMillis int64
	Gone          bool
	// AtMillis is the entry's time on the system's clock; 0 unknown.
	AtMillis int64
	// CreatedHere: the child record was born of this entry, whether or not its id tells so.
	CreatedHere bool
	// Duplicate marks a second copy that a late write added. No pact has its Child.
	Duplicate bool
}

// place names an entry within its record. Comments stand under their bare keys,
// other logs behind a byte that no key begins with.
func place(log connectors.Collection, key string) string {
	if log == connectors.Comments || key == "" {
		return key
	}
	return "\x00" + string(log) + "\x00" + key
}

func parsePlace(s string) (connectors.Collection, string) {
	rest, named := strings.CutPrefix(s, "\x00")
	if !named {
		return connectors.Comments, s
	}
	name, key, _ := strings.Cut(rest, "\x00")
	return connectors.Collection(name), key
}

// EntryLinks returns what a log of a record is tied to, by local key.
func EntryLinks(tx store.Tx, system string, parent crdt.RecordID, log connectors.Collection) (map[string]EntryLink, error) {
	out := map[string]EntryLink{}
	err := tx.Scan(pack.Key(tableEntry, system, string(parent[:])), nil, func(key, b []byte) error {
		parts, err := pack.Parts(key, 3)
		if err != nil {
			return err
		}
		of, name := parsePlace(parts[2])
		if of != log {
			return nil
		}
		e, err := decodeEntry(b)
		e.Collection, e.Key = of, strings.Clone(name)
		out[e.Key] = e
		return err
	})
	return out, err
}

// HasEntryLink reports whether the entry with a local key is tied to a child record.
func HasEntryLink(tx store.Tx, system string, parent crdt.RecordID, log connectors.Collection, key string) (bool, error) {
	_, ok, err := tx.Get(pack.Key(tableEntry, system, string(parent[:]), place(log, key)))
	return ok, err
}

// EntryLinkOf returns the entry that a child record is tied to in a system; ok is false
// if there is none.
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
	log, key := parsePlace(at)
	if key != "" {
		if b, ok, err = tx.Get(pack.Key(tableEntry, system, string(parent[:]), at)); err != nil {
			return e, false, err
		}
		if ok {
			if e, err = decodeEntry(b); err != nil {
				return e, false, err
			}
			if e.Child != child { // its key was given out again
				e = EntryLink{Gone: true}
			}
		}
	}
	e.Collection, e.Key, e.Child = log, key, child
	return e, true, nil
}

// PutEntryLink stores an entry's tie, both ways.
func PutEntryLink(tx store.Tx, system string, parent crdt.RecordID, e *EntryLink) error {
	at := place(e.Collection, e.Key)
	w := pack.NewWriter(version)
	w.String(at)
	if err := tx.Set(pack.Key(tableChild, system, string(e.Child[:])), w.Bytes()); err != nil || e.Key == "" {
		return err
	}
	return tx.Set(pack.Key(tableEntry, system, string(parent[:]), at), encodeEntry(e))
}

// UnlinkEntry forgets which entry a child record is, so that it may become another. The
// entry that it was is gone, and whoever still shows it tells nothing new.
func UnlinkEntry(tx store.Tx, system string, parent crdt.RecordID, e *EntryLink) error {
	e.Gone = true
	if err := tx.Set(pack.Key(tableEntry, system, string(parent[:]), place(e.Collection, e.Key)), encodeEntry(e)); err != nil {
		return err
	}
	if now, tied, err := EntryLinkOf(tx, system, parent, e.Child); err != nil || tied && now.Key != e.Key {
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
