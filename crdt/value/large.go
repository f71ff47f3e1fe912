package value

import (
	"crypto/sha256"
	"fmt"
)

// Limits of the canonical encoding of a value that [Value.Abbreviated] replaces.
const (
	// InlineBytesMax leaves room in an op for the envelope.
	InlineBytesMax = 63 << 10
	LargeBytesMax  = 64 << 20
)

// largeElementsMax limits the elements of all lists and maps in a large value, because each takes about 40
// times as much memory as its shortest encoding.
const largeElementsMax = 4 << 20

// Abbreviated returns a value of KindLarge that stands for v, if v is too large for an op. Agents transfer
// the content separately. A value that is small, or exceeds LargeBytesMax, is returned as it is.
func (v Value) Abbreviated() Value {
	if v.parts == nil && len(v.text) < InlineBytesMax/2 {
		return v
	}
	content := v.Canonical()
	if len(content) <= InlineBytesMax || len(content) > LargeBytesMax {
		return v
	}
	sum := sha256.Sum256(content)
	return Value{kind: KindLarge, num: int64(len(content)), text: string(sum[:])}
}

// AsLarge returns the SHA-256 and the length of the canonical encoding that v stands for, or zeros for
// another kind.
func (v Value) AsLarge() (sum [sha256.Size]byte, bytes int64) {
	if v.kind != KindLarge {
		return sum, 0
	}
	return [sha256.Size]byte([]byte(v.text)), v.num
}

// Expand decodes content, and verifies that it is the value that v stands for. It never panics.
func (v Value) Expand(content []byte) (Value, error) {
	if sum, bytes := v.AsLarge(); bytes != int64(len(content)) || sum != sha256.Sum256(content) {
		return Value{}, fmt.Errorf("%w: the content does not match its SHA-256", ErrMalformed)
	}
	return decodeAll(content, largeElementsMax)
}

func decodeLarge(b []byte) (v Value, rest []byte, ok bool) {
	n, b, ok := uvarint(b)
	if !ok || n <= InlineBytesMax || n > LargeBytesMax || len(b) < sha256.Size {
		return v, nil, false
	}
	return Value{kind: KindLarge, num: int64(n), text: string(b[:sha256.Size])}, b[sha256.Size:], true
}
