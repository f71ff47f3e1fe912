package table

import (
	"encoding/binary"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/entente-sync/entente/crdt"
)

// Key is a store key: a table's prefix byte, then each part preceded by its length as a varint.
// Different lists of parts give different keys, and the key of a list is a prefix of the keys of all
// longer lists that begin with it. Parts sort by length, then by content.
//
// A scan checks each key against the table's layout, so the methods that return a part cannot fail.
type Key []byte

// Join builds a key.
func Join(prefix byte, parts ...string) Key {
	size := 1
	for _, p := range parts {
		size += protowire.SizeBytes(len(p))
	}
	key := append(make([]byte, 0, size), prefix)
	for _, p := range parts {
		key = protowire.AppendString(key, p)
	}
	return key
}

// inlineKey holds a Key. One of the usual length needs no allocation.
type inlineKey struct {
	long  Key // set if the key does not fit in short
	size  uint8
	short [79]byte
}

func (k *inlineKey) set(prefix byte, parts []string) {
	k.short[0] = prefix
	n := 1
	for _, p := range parts {
		if n+1+len(p) > len(k.short) {
			k.long = Join(prefix, parts...)
			return
		}
		k.short[n] = byte(len(p)) // a varint, because it is below 128
		n += 1 + copy(k.short[n+1:], p)
	}
	k.size = uint8(n)
}

func (k *inlineKey) bytes() []byte {
	if k.long != nil {
		return k.long
	}
	return k.short[:k.size]
}

// ID returns the key part for a record ID.
func ID(id crdt.RecordID) string { return string(id[:]) }

// Number returns a key part that sorts in numeric order.
func Number(n uint64) string {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], n)
	return string(b[:])
}

// Text returns part i, counted from 0.
func (k Key) Text(i int) string { return string(k.part(i)) }

// ID returns part i, which must be a record ID.
func (k Key) ID(i int) crdt.RecordID { return crdt.RecordID(k.part(i)) }

// Number returns part i, which must be a number.
func (k Key) Number(i int) uint64 { return binary.BigEndian.Uint64(k.part(i)) }

// Register returns the register of a key whose parts are a pact, a type, a record and, optionally, a field.
func (k Key) Register() crdt.Key {
	return crdt.Key{Pact: crdt.Pact(k.Text(0)), Type: crdt.Type(k.Text(1)), Record: k.ID(2), Field: crdt.Field(k.Text(3))}
}

// part returns part i, or nil if there is none.
func (k Key) part(i int) []byte {
	for rest := k[min(1, len(k)):]; ; i-- {
		part, n := protowire.ConsumeBytes(rest)
		if n < 0 || i == 0 {
			return part
		}
		rest = rest[n:]
	}
}

// layout is the part of a table's definition that does not depend on its row type.
type layout struct {
	prefix byte
	name   string
	key    []keyPart
}

// keyPart describes one part of a table's keys.
type keyPart struct {
	name string
	size int // in bytes; 0 if it varies
}

// checkKey returns ErrCorrupt unless key has exactly the table's parts.
func (l *layout) checkKey(key []byte) error {
	rest := key[1:]
	for _, want := range l.key {
		part, n := protowire.ConsumeBytes(rest)
		if n < 0 || want.size != 0 && len(part) != want.size {
			return l.wrap(fmt.Errorf("%w: invalid %s in key", ErrCorrupt, want.name))
		}
		rest = rest[n:]
	}
	if len(rest) != 0 {
		return l.wrap(fmt.Errorf("%w: key is too long", ErrCorrupt))
	}
	return nil
}

// wrap adds the table's name to an error.
func (l *layout) wrap(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("table %q: %w", l.name, err)
}
