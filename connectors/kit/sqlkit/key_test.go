package sqlkit

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/connectors"
)

func TestKeyRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		parts := rapid.SliceOfN(rapid.StringOf(rapid.RuneFrom([]rune("a,\"\\ \nü`'"))), 1, 3).Draw(t, "parts")
		key := connectors.JoinKey(parts)
		if got, ok := SplitKey(key, len(parts)); !ok || key == "" || !slices.Equal(got, parts) {
			t.Fatalf("key %q splits into %q, %t", key, got, ok)
		}
	})
	for _, key := range []connectors.Key{"", "a", "a,b,c", "a,", `"a",b`, `"a,b`, `a"x,b`, `""x,b`} {
		if parts, ok := SplitKey(key, 2); ok {
			t.Errorf("%q splits into %q", key, parts)
		}
	}
}
