package keyringtest

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
)

// DecryptAll returns all values that a holder of keys can get out of ops if it ignores the pact's terms, one
// on each line. It also opens the losers of conflicts, and uses all value keys that it finds.
func DecryptAll(keys []seal.Key, ops []crdt.Op) string {
	type opener func(*crdt.Op) (value.Value, error)
	byID, byNonce := map[string]opener{}, map[string]opener{}
	for _, k := range keys {
		if c, err := seal.NewCipher(k); err == nil {
			byID[k.ID] = c.Open
		}
	}
	var text strings.Builder
	decrypt := func(op crdt.Op) bool {
		if c, err := crdt.DecodeConflict(&op); err == nil {
			op = c.Loser
		}
		open := byID[keyring.KeyID(&op)]
		if open == nil {
			open = byNonce[string(seal.Nonce(op.Value))]
		}
		if open == nil {
			return false
		}
		v, err := open(&op)
		if !op.Key.Field.IsValueKeys() {
			text.WriteString(v.String() + "\n")
			return err == nil
		}
		for d := range slices.Chunk(v.AsBytes(), keyring.DisclosureBytes) {
			byNonce[string(d[:seal.NonceBytes])] = seal.ValueKey(d[seal.NonceBytes:]).Open
		}
		return err == nil
	}
	for left, before := slices.Clone(ops), -1; len(left) != before; {
		before = len(left)
		left = slices.DeleteFunc(left, decrypt)
	}
	return text.String()
}
