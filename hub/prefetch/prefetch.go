// Package prefetch issues CPU prefetch instructions, so that independent cache misses overlap. A
// prefetch has no observable effect, so deterministic packages may use it. On architectures other
// than amd64 and arm64 it does nothing.
package prefetch

import "unsafe"

// Fetch starts loading the cache line that contains p. It neither waits nor dereferences p, which
// may be nil.
func Fetch[T any](p *T) { fetch(unsafe.Pointer(p)) }

// Bytes is Fetch for every cache line of b.
func Bytes(b []byte) {
	const lineBytes = 64
	for i := 0; i < len(b); i += lineBytes {
		Fetch(&b[i])
	}
}
