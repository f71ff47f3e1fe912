package web

import (
	"cmp"
	"hash/crc32"
	"html/template"
	"strconv"
	"strings"
	"unicode"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// plainColors are for the products without a color of their own.
var plainColors = []string{"#4a5a70", "#7a4bb0", "#0f7370", "#a1500f", "#a83a6b", "#3f5bb5"}

// tile draws the logo of a product, which may be nil, or else the first letters of name. Such a tile gets its color from name, so it
// also suits a partner. size is "small" or "large".
//
// Screen readers skip a tile, so the page must have the name as text too.
func tile(logo *adminv1.Logo, name string, size ...string) (template.HTML, error) {
	t := struct{ Icon, Path, Letters, Color, Classes string }{Icon: logo.GetIcon(), Path: logo.GetPath()}
	if t.Icon+t.Path == "" {
		t.Letters = cmp.Or(logo.GetLetters(), initials(name))
	}
	t.Color = cmp.Or(logo.GetColor(), plainColors[crc32.ChecksumIEEE([]byte(initials(name)))%uint32(len(plainColors))])
	classes := append([]string{"tile"}, size...)
	if logo.GetWide() {
		classes = append(classes, "wide-logo")
	}
	if isBright(t.Color) {
		classes = append(classes, "bright")
	}
	t.Classes = strings.Join(classes, " ")
	return component("tile", t)
}

// isBright reports whether white would be hard to see on a color such as #ffe01b.
func isBright(color string) bool {
	rgb, _ := strconv.ParseUint(strings.TrimPrefix(color, "#"), 16, 24) // anything else counts as black
	return 299*(rgb>>16)+587*(rgb>>8&0xff)+114*(rgb&0xff) > 160_000
}

// initials returns the first two letters of a name, such as "Tr" for "tracker ops".
func initials(name string) string {
	var letters []rune
	for _, r := range name {
		if len(letters) < 2 && (unicode.IsLetter(r) || unicode.IsDigit(r)) {
			letters = append(letters, r)
		}
	}
	if len(letters) > 0 {
		letters[0] = unicode.ToUpper(letters[0])
	}
	return string(letters)
}
