package entries

import (
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/connectors"
)

// This file reads the shared entries and recognizes the copies that version 0.2 has written.

// withoutV02Prefix returns the name of the system in an entry's author. At an unnamed site, version 0.2 named a help desk
// "desk:NAME". No system has such a name, so no follower receives the entry.
func withoutV02Prefix(system string) string { return strings.TrimPrefix(system, "desk:") }

// v02Byline matches the byline of a comment, such as "Alice Archer (acme, 2026-03-01 14:05 UTC):".
var v02Byline = regexp.MustCompile(`^[^>\n][^\n]*? \([^()\n]+, \d{4}\\?-\d\d\\?-\d\d \d\d:\d\d [^()\s]+\):(?:\s+|$)`)

// isV02CopyOf reports whether version 0.2 has written c for the entry that input now stands for. Only the byline differs. That of
// a worklog had today's form, and another name for the side.
func isV02CopyOf(rule model.CollectionRule, c *connectors.Entry, input *connectors.EntryInput) bool {
	author, want, found := wording.CutByline(rule.Text(input.Body, ""))
	if !found {
		return false
	}
	text := rule.Text(c.Body, c.Format)
	if byline := v02Byline.FindString(text); byline != "" {
		return strings.HasPrefix(wordsOf(byline), wordsOf(author.Name)) && slices.Equal(strings.Fields(text[len(byline):]), strings.Fields(want))
	}
	shown, got, found := wording.CutByline(text)
	return found && rule.Collection() == connectors.Worklogs && shown.Name == author.Name && got == want
}
