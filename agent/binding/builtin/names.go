package builtin

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// SystemName returns the name of a system that syncs the record type p.Record. The name is valid, and differs from the name for
// every other type.
//
// For a pact with one type, the name is base. Otherwise it is BASE-PACT-TYPE, or BASE-PACT if the type is named like its pact.
// The pact is part of the name because one connection may serve several pacts that have types of the same name.
func SystemName(base string, p *pact.Pact) string {
	full := func(record crdt.Type) string {
		switch {
		case len(p.Whole().Related) == 0:
			return base
		case string(record) == string(p.Name):
			return base + "-" + string(p.Name)
		}
		return base + "-" + string(p.Name) + "-" + string(record)
	}
	name := ValidName(full(p.Record))
	if name != full(p.Record) && slices.ContainsFunc(p.RecordTypes(), func(t pact.RecordType) bool { return t.Name != p.Record && ValidName(full(t.Name)) == name }) {
		return withDigest(name, full(p.Record))
	}
	return name
}

var invalidNameChars = regexp.MustCompile(`[^a-z0-9-]+`)

// ValidName returns the nearest name that the hub accepts for a system.
func ValidName(name string) string {
	valid := strings.Trim(invalidNameChars.ReplaceAllString(strings.ToLower(name), "-"), "-")
	if len(valid) > crdt.NameBytesMax {
		return withDigest(valid, name)
	}
	return valid
}

// withDigest appends a digest of original to name, which it shortens if necessary.
func withDigest(name, original string) string {
	return fmt.Sprintf("%.*s-%.3x", crdt.NameBytesMax-7, name, sha256.Sum256([]byte(original)))
}
