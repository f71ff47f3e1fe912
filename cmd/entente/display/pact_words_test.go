package display

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/proto/ledger"
)

// Partners run different versions, so the words of a fingerprint must never change.
func TestWordsAreStable(t *testing.T) {
	if got, want := Words(ledger.Fingerprint{31: 1}.String()), "coping"+strings.Repeat(" abacus", 19); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := Words(strings.Repeat("0123456789abcdef", 4)), "paralyze radar cornfield buffing bring waviness trapper granite cottage cinnamon poplar badness strenuous bunion genetics smudgy unworn resort freeness annuity"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWordsCoverEveryBit(t *testing.T) {
	seen := map[string]bool{Words(ledger.Fingerprint{}.String()): true}
	for bit := range 256 {
		var f ledger.Fingerprint
		f[bit/8] = 1 << (bit % 8)
		words := Words(f.String())
		if seen[words] || len(strings.Fields(words)) != fingerprintWords {
			t.Errorf("bit %d: %q is incomplete or not unique", bit, words)
		}
		seen[words] = true
	}
}
