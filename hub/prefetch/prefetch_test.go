package prefetch_test

import (
	"testing"

	"github.com/entente-sync/entente/hub/prefetch"
)

// Fetch accepts any pointer, including nil.
func TestFetch(t *testing.T) {
	prefetch.Fetch((*int)(nil))
	large := make([]byte, 1<<20)
	for i := range large {
		prefetch.Fetch(&large[i])
	}
	prefetch.Fetch(&struct{}{})
}
