package plan

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file tells an edit that takes something out of a text, such as a password in a comment, from an edit that corrects the
// text. No system reports why a user edited a text, so [CompareTexts] decides by the words that the edit removed and added. A
// mask is a placeholder for removed words, such as "****" or "[removed]".

// TextLoss is how much an edit takes out of a text.
type TextLoss uint8

// The values of TextLoss, in ascending order.
const (
	// TextCorrected means that words were added, respelled or reworded.
	TextCorrected TextLoss = iota
	// TextCut means that a passage, a number or an address was removed, most of the text was replaced or removed, or
	// a word was replaced in a text about credentials.
	TextCut
	// TextConcealed means that words were masked, or a credential or card number was removed.
	TextConcealed
)

// TextEdit describes the difference between two versions of a text.
type TextEdit struct {
	Loss TextLoss
	// Adds is true if the new version has words that the old version lacks. Masks do not count as words.
	Adds bool
}

const (
	// minCutRunes is how many characters make a cut (see [TextCut]), if an edit removes words without adding any.
	minCutRunes = 7
	// minCutWords is by how many words a rewording must shorten a text to be a cut.
	minCutWords = 8
	// maxInspected limits the search for respelled words. If an edit loses or gains more words, no word counts as respelled.
	maxInspected = 256
	// maxRespelled is the length in bytes of the longest word that can count as respelled.
	maxRespelled = 64
	// credentialReach is how many words after a name such as "password" the credential's value is looked for.
	credentialReach = 3
	// assignmentReach replaces credentialReach if "is" or a colon precedes the value.
	assignmentReach = 9
)

var (
	wordPattern = regexp.MustCompile(`[\pL\pN\pM]+(?:[-@$&!#%^+_.'’]+[\pL\pN\pM]+)*`)
	// unspaced matches a character of the scripts in which no spaces separate the words.
	unspaced = regexp.MustCompile(`[\p{Han}\p{Hiragana}\p{Katakana}\p{Thai}]`)
	// maskPattern matches a mask. Three asterisks without escapes are markup, and not a mask.
	maskPattern = regexp.MustCompile(`(?i)[▇█]|(?:\\\*){3,}|\*{4,}|•{3,}|\bx{3,64}\b|\d+x{4,}\d*|x{4,}\d+|\bredacted(?:\.txt)?\b|[\[(<](?:removed|deleted|hidden|censored)\\?[\])>]`)
	// credentialName matches a word that may introduce a credential.
	credentialName = regexp.MustCompile(`(?i)(?:^|[-_.])(?:` + credentialNames + `|pass|login|key|credentials?)$`)
	// assignment matches the text from a credential's name up to its value, such as "password is ".
	assignment = regexp.MustCompile(`(?i)(?:^|[^\pL])(?:` + credentialNames + `)(?:[^\pL\pN.!?][^.!?\n]*)?(?:[:=]|\s(?:is|was|ist|lautet|est|es)\s)[^\pL\pN]*$`)
	// loginHint matches a text about signing in. In such a text, any word may be the password.
	loginHint  = regexp.MustCompile(`(?i)\b(?:` + credentialNames + `|credentials?|(?:log|sign)[- ]?(?:in|on))\b`)
	cardNumber = regexp.MustCompile(`\b[3-6]\d{3}(?:[ -]?\d){11,12}\b`)
)

const credentialNames = `password|passwd|passphrase|passcode|pwd?|pin|token|secret|apikey|passwort|kennwort|passe|contraseña|senha|wachtwoord`

// word is a word of a text. Separators such as "@" and "." within it are part of it.
type word struct {
	text string
	key  string // its letters and digits, in lower case
	// named is true if the word closely follows the name of a credential.
	named bool
	// assigned is true if the word is given as the value of a credential, as in "password: hunter2".
	assigned bool
}

// CompareTexts classifies the edit from before to after, which are CommonMark or plain text. It ignores case,
// punctuation and the order of words. Its time is linear in the lengths of the texts.
func CompareTexts(before, after string) TextEdit {
	if before == after {
		return TextEdit{}
	}
	old, current := splitWords(before), splitWords(after)
	lost, gained := subtract(old, current), subtract(current, old)
	edit := TextEdit{Adds: len(gained) > 0}
	if len(lost) == 0 {
		return edit
	}
	// A corrected typo removes nothing, so only the words that are really gone count.
	gone, added := dropRespelled(lost, gained)
	switch {
	case len(maskPattern.FindAllStringIndex(after, -1)) > len(maskPattern.FindAllStringIndex(before, -1)) || countMarks(after) > countMarks(before),
		slices.ContainsFunc(gone, word.isCredential),
		len(cardNumber.FindAllStringIndex(before, -1)) > len(cardNumber.FindAllStringIndex(after, -1)):
		// The text has more masks than before, or has lost a credential or a card number.
		edit.Loss = TextConcealed
	case isCut(gone, added, len(old)), len(gone) > 0 && loginHint.MatchString(before):
		// Much is gone, or any word is gone from a text about signing in, where that word may be the password.
		edit.Loss = TextCut
	}
	return edit
}

// countMarks counts the block characters with which text is blacked out.
func countMarks(text string) int { return strings.Count(text, "▇") + strings.Count(text, "█") }

// isCut reports whether replacing the words gone by the words added is more than a rewording of a text
// with total words.
func isCut(gone, added []word, total int) bool {
	runes := 0
	for _, w := range gone {
		runes += utf8.RuneCountInString(w.text)
	}
	// A number or an address that is gone is a mere correction if another number or address has taken its place.
	replaced := func(is func(word) bool) bool { return !slices.ContainsFunc(gone, is) || slices.ContainsFunc(added, is) }
	lostIdentifier := !replaced(word.isNumber) || !replaced(word.isAddress)
	onlyRemoved := len(added) == 0 && runes >= minCutRunes
	muchShorter := len(gone)-len(added) >= minCutWords
	// More than two thirds of the words are gone.
	mostlyGone := len(gone) > 2 && 3*len(gone) > 2*total
	return lostIdentifier || onlyRemoved || muchShorter || mostlyGone
}

// splitWords returns the words of a text, without its masks.
func splitWords(text string) []word {
	// Drop the masks and Markdown's backslashes, and make each character of a script without spaces a word of its own.
	text = unspaced.ReplaceAllString(strings.ReplaceAll(maskPattern.ReplaceAllString(text, " "), `\`, ""), " $0 ")
	spans := wordPattern.FindAllStringIndex(text, -1)
	// name is the index of the last word that may introduce a credential, or -1.
	words, name := make([]word, len(spans)), -1
	for i, span := range spans {
		w := &words[i]
		w.text = text[span[0]:span[1]]
		w.key = strings.Map(func(r rune) rune {
			if unicode.IsLetter(r) || unicode.IsNumber(r) || unicode.IsMark(r) {
				return unicode.ToLower(r)
			}
			return -1
		}, w.text)
		if name >= 0 && i-name <= assignmentReach {
			w.named = i-name <= credentialReach
			w.assigned = assignment.MatchString(text[spans[name][0]:span[0]]) && !slices.Contains([]string{"is", "was", "not"}, w.key)
		}
		if credentialName.MatchString(w.text) {
			name = i
		}
	}
	return words
}

// subtract returns the words of a that b lacks.
func subtract(a, b []word) []word {
	has := make(map[string]bool, len(b))
	for _, w := range b {
		has[w.key] = true
	}
	return lists.Without(a, func(w word) bool { return has[w.key] })
}

// dropRespelled returns lost and gained without the words that were only respelled, joined or split.
func dropRespelled(lost, gained []word) (gone, added []word) {
	if len(lost) > maxInspected || len(gained) > maxInspected {
		return lost, gained
	}
	without := func(words, others []word) []word {
		var joined strings.Builder
		for _, w := range others {
			joined.WriteString(w.key)
		}
		return lists.Without(words, func(w word) bool {
			return strings.Contains(joined.String(), w.key) || slices.ContainsFunc(others, func(o word) bool { return isRespelling(w.key, o.key) })
		})
	}
	return without(lost, gained), without(gained, lost)
}

// isRespelling reports whether one typing mistake, or two in a longer word, turn a into b.
func isRespelling(a, b string) bool {
	if len(a) > maxRespelled || len(b) > maxRespelled {
		return false
	}
	x, y := []rune(a), []rune(b)
	if min(len(x), len(y)) < 5 {
		return differsBy(x, y, 1)
	}
	return differsBy(x, y, 2)
}

// differsBy reports whether at most n insertions, deletions, substitutions or swaps turn a into b.
func differsBy(a, b []rune, n int) bool {
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	if len(a) == 0 || len(b) == 0 || n == 0 {
		return len(a)+len(b) <= n
	}
	swapped := len(a) > 1 && len(b) > 1 && a[0] == b[1] && a[1] == b[0]
	return differsBy(a[1:], b, n-1) || differsBy(a, b[1:], n-1) || differsBy(a[1:], b[1:], n-1) || swapped && differsBy(a[2:], b[2:], n-1)
}

func (w word) has(class func(rune) bool) bool { return strings.ContainsFunc(w.text, class) }

// isNumber reports whether w may be a number that identifies something.
func (w word) isNumber() bool { return len(w.key) >= 4 && w.has(unicode.IsDigit) }

func (w word) isAddress() bool { return strings.Contains(w.text, "@") }

// isCredential reports whether w is introduced as a credential, or is made like a password.
func (w word) isCredential() bool {
	_, size := utf8.DecodeRuneInString(w.text)
	// unusual is true for a capital after the first letter, or a special character. mixed is true for digits among lower-case
	// letters, unless a dot suggests a file or host name.
	unusual := strings.ContainsFunc(w.text[size:], unicode.IsUpper) || strings.ContainsAny(w.text, "@$&!#%^")
	mixed := w.has(unicode.IsDigit) && w.has(unicode.IsLower) && !strings.Contains(w.text, ".")
	followsName := w.named && (w.isNumber() || unusual && w.has(unicode.IsLower))
	looksLikePassword := mixed && (unusual || w.has(unicode.IsUpper)) && len(w.text) >= 8
	return w.assigned || followsName || looksLikePassword
}
