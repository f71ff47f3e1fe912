package connectors

import (
	"context"
	"strings"
)

// PairKeyPrefix begins every pair key.
const PairKeyPrefix = "entente_pair:"

// PairKeyWriter is an object that can store a pair key in an existing record. A pair key names the record with which a person has
// linked this record. The agent finds the link again by that key after a restore, as it finds a copy by its correlation key.
//
// A pair key is one line that begins with [PairKeyPrefix], and usually has fewer than 100 characters. It is valid only in the record
// for which it was made, so a connector need not check who has written it.
type PairKeyWriter interface {
	// SetPairKey stores pairKey in the record, and replaces an earlier pair key. A Read then returns it as Record.PairKey.
	// SetPairKey is idempotent, and changes neither a collection, nor a field that Discover reports as writable, nor
	// Record.Correlation. It returns an error that wraps errors.ErrUnsupported, with ClassInvalid, if the record has no room for the
	// key, for example because another integration uses the field.
	SetPairKey(ctx context.Context, key Key, pairKey string) error
}

// SplitKeyField interprets the text of a field that has a pair key in some records, and a correlation key or a foreign value in
// others. At most one result is not empty. A connector may write a pair key only if other is empty.
func SplitKeyField(text string) (other, pairKey string) {
	if HasPairKey(text) {
		return "", text
	}
	return text, ""
}

// HasPairKey reports whether the text of such a field is a pair key.
func HasPairKey(text string) bool { return strings.HasPrefix(text, PairKeyPrefix) }
