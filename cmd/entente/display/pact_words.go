package display

import (
	"math/big"
	"strings"

	"github.com/sethvargo/go-diceware/diceware"

	"github.com/entente-sync/entente/proto/ledger"
)

// fingerprintWords words of a list of 6⁵ hold 258 bits, so different fingerprints never have the same words.
const fingerprintWords = 20

// Words returns a fingerprint in the form that people read aloud: 20 words of the EFF's large word list, separated by
// spaces. It returns any other text unchanged.
func Words(fingerprint string) string {
	f, err := ledger.ParseFingerprint(fingerprint)
	if err != nil {
		return fingerprint
	}
	// The list is indexed by rolls of dice, so each digit of the fingerprint in base 6 stands for one die.
	list := diceware.WordListEffLarge()
	rest, sides, die := new(big.Int).SetBytes(f[:]), big.NewInt(6), new(big.Int)
	words := make([]string, fingerprintWords)
	for i := range words {
		roll := 0
		for range list.Digits() {
			rest.DivMod(rest, sides, die)
			roll = 10*roll + int(die.Int64()) + 1
		}
		words[i] = list.WordAt(roll)
	}
	return strings.Join(words, " ")
}
