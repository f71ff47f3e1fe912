package inbox

import (
	"regexp"
	"strings"

	"github.com/entente-sync/entente/crdt/value/align"
)

// part is a piece of a value. Differs means that the other value lacks it.
type part struct {
	Text    string
	Differs bool
}

// minDiffTokens is the length from which a text is compared word by word: five words and their spaces.
const minDiffTokens = 9

var tokenPattern = regexp.MustCompile(`\s+|\S+`)

// diffWords splits two texts into common and differing parts. Short texts stay whole.
func diffWords(a, b string) (partsA, partsB []part) {
	tokensA, tokensB := tokenPattern.FindAllString(a, -1), tokenPattern.FindAllString(b, -1)
	if max(len(tokensA), len(tokensB)) < minDiffTokens {
		return []part{{Text: a}}, []part{{Text: b}}
	}
	commonA, commonB := make([]bool, len(tokensA)), make([]bool, len(tokensB))
	for i, j := range align.Match(tokensA, tokensB) {
		if j >= 0 {
			commonA[i], commonB[j] = true, true
		}
	}
	return joinTokens(tokensA, commonA), joinTokens(tokensB, commonB)
}

func joinTokens(tokens []string, common []bool) (parts []part) {
	for i := 1; i+1 < len(tokens); i++ { // a space between two differing words belongs to them
		common[i] = common[i] && (common[i-1] || common[i+1] || strings.TrimSpace(tokens[i]) != "")
	}
	for from, i := 0, 1; i <= len(tokens); i++ {
		if i == len(tokens) || common[i] != common[from] {
			parts, from = append(parts, part{strings.Join(tokens[from:i], ""), !common[from]}), i
		}
	}
	return parts
}
