package crdt

import (
	"crypto/sha256"
	"strings"

	"github.com/entente-sync/entente/crdt/value"
)

// NaturalID returns the record ID for a natural key, such as an SKU. It is the same at every site,
// so sites that have the same item share one record. values holds the pact's key fields in order;
// space around texts is ignored. A record keeps its ID if its key changes later.
func NaturalID(pact Pact, typ Type, values []value.Value) RecordID {
	b := append(make([]byte, 0, 256), "entente natural key 1\x00"...)
	b = appendString(b, string(pact))
	b = appendString(b, string(typ))
	for _, v := range values {
		if v.Kind() == value.KindText {
			v = value.Text(strings.TrimSpace(v.AsText()))
		}
		b = v.Append(b)
	}
	sum := sha256.Sum256(b)
	return RecordID(sum[:len(RecordID{})])
}
