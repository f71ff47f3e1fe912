package trace

import (
	"encoding/binary"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
)

// AddEffect adds an effect of the core to the effect hash. The hash covers values only, not the
// names of types and fields, so a refactoring that keeps the behavior keeps the hash.
func (t *Trace) AddEffect(e effect.Effect) {
	if n, ok := e.(effect.Notice); ok {
		if n.Kind == effect.NoticeQueued || n.Kind == effect.NoticeConflict {
			return // these only feed metrics
		}
		// Kind and Code are names, which a refactoring may change.
		for _, v := range []any{"", n.System, n.Pact, n.Record, n.Field, "", n.Author, n.Repeated, n.Partner} {
			t.effects.Write(appendValue(nil, reflect.ValueOf(v)))
		}
		return
	}
	t.effects.Write(appendValue(nil, reflect.ValueOf(e)))
}

// AddOp adds the digest of an op that reached the hub to the effect hash.
func (t *Trace) AddOp(digest [32]byte) { t.effects.Write(digest[:]) }

// appendValue appends a deterministic encoding of v to b.
func appendValue(b []byte, v reflect.Value) []byte {
	switch v.Kind() {
	case reflect.Invalid:
		return append(b, 0)
	case reflect.Pointer, reflect.Interface:
		return appendValue(append(b, 1), v.Elem())
	case reflect.Struct:
		if v.CanInterface() {
			if at, ok := v.Interface().(time.Time); ok {
				return binary.AppendVarint(b, at.UnixMilli())
			}
		}
		for i := range v.NumField() {
			b = appendValue(b, v.Field(i))
		}
		return b
	case reflect.Slice, reflect.Array:
		b = binary.AppendUvarint(b, uint64(v.Len()))
		for i := range v.Len() {
			b = appendValue(b, v.Index(i))
		}
		return b
	case reflect.Map:
		var entries [][]byte
		for key, value := range v.Seq2() {
			entries = append(entries, appendValue(appendValue(nil, key), value))
		}
		slices.SortFunc(entries, slices.Compare)
		return append(binary.AppendUvarint(b, uint64(len(entries))), slices.Concat(entries...)...)
	case reflect.String:
		return append(binary.AppendUvarint(b, uint64(v.Len())), v.String()...)
	}
	switch {
	case v.CanInt():
		return binary.AppendVarint(b, v.Int())
	case v.CanUint():
		return binary.AppendUvarint(b, v.Uint())
	}
	return fmt.Appendf(b, "%v;", v)
}
