package access

import (
	"encoding/json"
	"slices"
	"strings"
	"sync"

	"github.com/ccojocar/zxcvbn-go/data"
)

// commonPasswords has about 7,000 passwords in lowercase. Only the list of zxcvbn is used, because its estimator loads
// all dictionaries when the program starts, which would slow down every command.
var commonPasswords = sync.OnceValue(func() map[string]bool {
	var file struct{ List []string }
	text, _ := data.Asset("data/Passwords.json") // it is compiled in, and a test depends on its content
	_ = json.Unmarshal(text, &file)
	all := map[string]bool{"entente": true, "admin": true, "administrator": true}
	for _, password := range file.List {
		all[password] = true
	}
	return all
})

// sequences has the rows and columns of keyboards, the digits and the alphabet.
const sequences = "01234567890123456789 abcdefghijklmnopqrstuvwxyz qwertyuiop qwertzuiop azertyuiop asdfghjkl zxcvbnm !@#$%^&*() " +
	"1q2w3e4r5t6y7u8i9o0p q1w2e3r4t5y6u7i8o9p0 1qaz2wsx3edc4rfv5tgb qazwsxedcrfvtgb zaq12wsxcde3"

// isGuessable reports whether a password consists of only a few parts that a guesser tries first (OWASP ASVS 5.0,
// 6.2.4). Such a part is a common password, the user's name, a sequence or a repetition. It is worth two characters.
func isGuessable(password, name string) bool {
	const minPartRunes, partWorth, minWorth = 3, 2, 8
	runes := []rune(strings.ToLower(password))
	isPart := func(from, to int) bool {
		part, reversed := string(runes[from:to]), slices.Clone(runes[from:to])
		slices.Reverse(reversed)
		return commonPasswords()[part] || strings.EqualFold(part, name) || strings.Contains(string(runes[:to-1]), part) ||
			strings.Contains(sequences, part) || strings.Contains(sequences, string(reversed))
	}
	worth := make([]int, len(runes)+1) // of each prefix, if it is divided in the guesser's favor
	for to := 1; to <= len(runes); to++ {
		worth[to] = worth[to-1] + 1
		for from := 0; from <= to-minPartRunes; from++ {
			if isPart(from, to) {
				worth[to] = min(worth[to], worth[from]+partWorth)
			}
		}
	}
	return worth[len(runes)] < minWorth
}
