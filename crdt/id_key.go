package crdt

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"strings"

	"github.com/entente-sync/entente/crdt/value"
)

// IDKey is the secret of the hashes that form record IDs and the names of set elements. All members
// of a pact have the same one, and it never changes. Without it, the hub cannot test guesses of the
// hashed values. The hashes are the first 16 bytes of an HMAC-SHA-256.
type IDKey [32]byte

// Format hides the key from every fmt verb.
func (IDKey) Format(f fmt.State, _ rune) { _, _ = fmt.Fprint(f, "ID key ***") }

// NaturalID returns the record ID for a natural key, such as an SKU. It is the same at every site,
// so sites that have the same item share one record. values holds the pact's key fields in order;
// space around texts is ignored. A record keeps its ID if its key changes later.
func (k IDKey) NaturalID(pact Pact, typ Type, values []value.Value) RecordID {
	return k.NewHasher().NaturalID(pact, typ, values)
}

// IDHasher makes many natural IDs much faster than its key does. It is not safe for concurrent use.
type IDHasher struct {
	mac    hash.Hash
	buffer []byte
}

// NewHasher returns an IDHasher with the key k.
func (k IDKey) NewHasher() *IDHasher { return &IDHasher{mac: hmac.New(sha256.New, k[:])} }

// NaturalID is [IDKey.NaturalID].
func (h *IDHasher) NaturalID(pact Pact, typ Type, values []value.Value) RecordID {
	b := append(h.buffer[:0], "entente natural key 1\x00"...)
	b = appendString(b, pact)
	b = appendString(b, typ)
	for _, v := range values {
		if v.Kind() == value.KindText {
			v = value.Text(strings.TrimSpace(v.AsText()))
		}
		b = v.Append(b)
	}
	return h.sum(b)
}

// ElementField returns the name of the register of a set element.
func (k IDKey) ElementField(pact Pact, typ Type, set Field, element string) Field {
	b := append(make([]byte, 0, 256), "entente set element 1\x00"...)
	b = appendString(b, pact)
	b = appendString(b, typ)
	b = appendString(b, set)
	b = appendString(b, element)
	sum := k.NewHasher().sum(b)
	return set + "/" + Field(hex.EncodeToString(sum[:elementHexDigits/2]))
}

// CheckElement returns ErrMalformed unless key names a set element and v is null or the text that
// the name was derived from.
func (k IDKey) CheckElement(key Key, v value.Value) error {
	set, ok := key.Field.ElementOf()
	switch {
	case !ok:
		return fmt.Errorf("set element: %w: field %s", ErrMalformed, key.Field)
	case v.IsNull():
		return nil
	case v.Kind() != value.KindText || k.ElementField(key.Pact, key.Type, set, v.AsText()) != key.Field:
		return fmt.Errorf("set element %s: %w: the value does not match the register's name", key.Field, ErrMalformed)
	}
	return nil
}

// sum returns the truncated HMAC-SHA-256 (RFC 2104) of message.
func (h *IDHasher) sum(message []byte) RecordID {
	h.mac.Reset()
	h.mac.Write(message)
	h.buffer = h.mac.Sum(message[:0])
	return RecordID(h.buffer)
}
