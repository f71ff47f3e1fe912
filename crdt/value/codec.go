package value

import (
	"encoding/binary"
	"errors"
	"fmt"
	"unicode/utf8"
)

// Limits of a decoded value. BytesMax exceeds crdt.ValueBytesMax because a conflict record holds a
// whole op.
const (
	DepthMax = 32
	BytesMax = 68 << 10
)

// ErrMalformed is wrapped by every decoding error.
var ErrMalformed = errors.New("malformed value")

// Append appends the canonical encoding of v to b: its kind, then its content. A value has exactly
// one encoding.
func (v Value) Append(b []byte) []byte {
	b = append(b, byte(v.kind))
	switch v.kind {
	case KindBool:
		b = append(b, byte(v.num))
	case KindInt, KindTime, KindDate:
		b = binary.AppendVarint(b, v.num)
	case KindText, KindDecimal, KindBytes:
		b = appendText(b, v.text)
	case KindLarge:
		b = append(binary.AppendUvarint(b, uint64(v.num)), v.text...)
	case KindList:
		b = binary.AppendUvarint(b, uint64(len(v.list())))
		for _, e := range v.list() {
			b = e.Append(b)
		}
	case KindMap:
		b = binary.AppendUvarint(b, uint64(len(v.list())))
		for i, e := range v.list() {
			b = appendText(b, v.Keys()[i])
			b = e.Append(b)
		}
	}
	return b
}

// Canonical returns the canonical encoding of v.
func (v Value) Canonical() []byte {
	return v.Append(make([]byte, 0, 1+binary.MaxVarintLen64+len(v.text)))
}

// Size returns the length of the canonical encoding of v.
func (v Value) Size() int {
	var short [256]byte
	return len(v.Append(short[:0]))
}

// Decode decodes b, which must be exactly one canonical value. It rejects other encodings, unknown
// kinds, and values beyond DepthMax or BytesMax. It never panics.
func Decode(b []byte) (Value, error) {
	if len(b) > BytesMax {
		return Value{}, fmt.Errorf("%w: %d bytes, limit %d", ErrMalformed, len(b), BytesMax)
	}
	return decodeAll(b, BytesMax)
}

// decodeAll decodes one value whose lists and maps have at most the given number of elements in all.
func decodeAll(b []byte, elements int) (Value, error) {
	v, rest, ok := decode(b, 0, &elements)
	if !ok || len(rest) != 0 {
		return Value{}, fmt.Errorf("%w: %d bytes", ErrMalformed, len(b))
	}
	return v, nil
}

func decode(b []byte, depth int, elementsLeft *int) (v Value, rest []byte, ok bool) {
	if len(b) == 0 || depth > DepthMax {
		return v, nil, false
	}
	v.kind, b = Kind(b[0]), b[1:]
	switch v.kind {
	case KindNull:
		return v, b, true
	case KindBool:
		if len(b) == 0 || b[0] > 1 {
			return v, nil, false
		}
		v.num = int64(b[0])
		return v, b[1:], true
	case KindInt, KindTime, KindDate:
		n, size := binary.Varint(b)
		if size <= 0 || size > 1 && b[size-1] == 0 {
			return v, nil, false
		}
		v.num = n
		return v, b[size:], true
	case KindText, KindDecimal, KindBytes:
		v.text, b, ok = text(b)
		return v, b, ok && validText(v)
	case KindList, KindMap:
		return decodeListOrMap(v, b, depth, elementsLeft)
	case KindLarge:
		if depth == 0 { // only a whole value is abbreviated
			return decodeLarge(b)
		}
	}
	return v, nil, false
}

func decodeListOrMap(v Value, b []byte, depth int, elementsLeft *int) (Value, []byte, bool) {
	n, b, ok := uvarint(b)
	if !ok || n > uint64(len(b)) { // each element takes at least one byte
		return v, nil, false
	}
	if *elementsLeft -= int(n); *elementsLeft < 0 {
		return v, nil, false
	}
	var list []Value
	var keys []string
	for i := range n {
		if v.kind == KindMap {
			var key string
			if key, b, ok = text(b); !ok || !utf8.ValidString(key) || i > 0 && key <= keys[i-1] {
				return v, nil, false
			}
			keys = append(keys, key)
		}
		var e Value
		if e, b, ok = decode(b, depth+1, elementsLeft); !ok {
			return v, nil, false
		}
		list = append(list, e)
	}
	return collection(v.kind, list, keys), b, true
}

func validText(v Value) bool {
	switch v.kind {
	case KindText:
		return utf8.ValidString(v.text)
	case KindDecimal:
		c, ok := ParseDecimal(v.text)
		return ok && c.text == v.text
	}
	return true
}

func appendText(b []byte, s string) []byte {
	b = binary.AppendUvarint(b, uint64(len(s)))
	return append(b, s...)
}

func text(b []byte) (string, []byte, bool) {
	n, b, ok := uvarint(b)
	if !ok || n > uint64(len(b)) {
		return "", nil, false
	}
	return string(b[:n]), b[n:], true
}

func uvarint(b []byte) (uint64, []byte, bool) {
	n, size := binary.Uvarint(b)
	if size <= 0 || size > 1 && b[size-1] == 0 {
		return 0, nil, false
	}
	return n, b[size:], true
}
