package notemark

import (
	"regexp"
	"strings"
)

// Version 0.2 ended each note with a visible mark, such as "Ref. syncnotea0123456789a". The digits are those of a [Mark]. Such
// notes stay in their tickets for good.
const (
	v02Prefix = "syncnote"
	// v02Defused replaces v02Prefix. It has the same length, so the text stays within its limit.
	v02Defused = "syncmemo"
)

var v02Pattern = regexp.MustCompile(v02Prefix + `([0-9a-f]{12})`)

// OfV02 returns the visible mark of version 0.2 in a comment's text, or "". Unlike [Of], it does not check the author.
func OfV02(text string) Mark {
	if !strings.Contains(text, v02Prefix) {
		return ""
	}
	return Mark(strings.TrimPrefix(v02Pattern.FindString(text), v02Prefix))
}

// defuseV02 changes the visible marks in a text so that [OfV02] ignores them.
func defuseV02(text string) string {
	if !strings.Contains(text, v02Prefix) {
		return text
	}
	return v02Pattern.ReplaceAllString(text, v02Defused+"$1")
}
