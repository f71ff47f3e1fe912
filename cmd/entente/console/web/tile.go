package web

import (
	"fmt"
	"hash/crc32"
	"html/template"
	"strings"
	"unicode"
)

// brand is how the tile of a product looks. static/pages/tiles.css has its color.
type brand struct {
	// logo is a symbol of static/vendor/logos.svg. Without one, the tile has letters.
	logo, letters string
}

// brands is keyed by connector.
var brands = map[string]brand{
	"asana": {logo: "asana"}, "azuredevops": {letters: "Az"}, "caldav": {letters: "Ca"}, "csv": {letters: "Cs"},
	"freshdesk": {letters: "Fd"}, "freshservice": {letters: "Fs"}, "gitea": {logo: "gitea"}, "github": {logo: "github"},
	"gitlab": {logo: "gitlab"}, "hubspot": {logo: "hubspot"}, "jira": {logo: "jira"}, "jsm": {logo: "jira"},
	"linear": {logo: "linear"}, "mailchimp": {logo: "mailchimp"}, "mysql": {logo: "mysql"}, "postgres": {logo: "postgresql"},
	"redmine": {letters: "Rm"}, "rt": {letters: "RT"}, "salesforce": {letters: "Sf"}, "servicedeskplus": {letters: "SD"},
	"servicenow": {letters: "SN"}, "shopify": {logo: "shopify"}, "slack": {letters: "Sl"}, "sqlite": {logo: "sqlite"},
	"stripe": {logo: "stripe"}, "woocommerce": {logo: "woo"}, "zammad": {letters: "Za"}, "zendesk": {logo: "zendesk"},
}

// plainColors is the number of colors in tiles.css for the products without a brand.
const plainColors = 6

// tile draws the logo of a connector's product, or else the first letters of name. Such a tile gets its color from name,
// so it also suits a user's profile or a partner, whose connector is "". size is "small" or "large".
//
// Screen readers skip a tile, so the page must have the name as text too.
func tile(connector, name string, size ...string) (template.HTML, error) {
	b, isKnown := brands[connector]
	color := connector
	if !isKnown {
		b.letters = initials(name)
		color = fmt.Sprint("plain-", crc32.ChecksumIEEE([]byte(b.letters))%plainColors)
	}
	return component("tile", struct{ Logo, Letters, Color, Size string }{b.logo, b.letters, color, strings.Join(size, " ")})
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
