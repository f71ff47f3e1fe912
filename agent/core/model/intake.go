package model

import (
	"strings"
	"unicode"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Intake decides whether a shared record is created in a system. Its methods are pure.
type Intake interface {
	// Fields returns the pact's fields that Place needs. It is empty if the result is the same for all records.
	Fields() []crdt.Field
	// Place decides about a record. shared has each of Fields, with null for an empty one. origin is the site
	// that shared the record.
	Place(shared map[crdt.Field]value.Value, origin crdt.Site) (Placement, *Problem)
}

// Placement is the decision of an [Intake].
type Placement struct {
	Interest Interest
	// Set has local values for the create. They replace those of Binding.OnCreate.
	Set map[string]value.Value
}

// Interest is how much a system wants a record. Of several peers, the one with the highest gets it.
type Interest uint8

// The levels of interest. A record with one of the first two is not created.
const (
	Declined  Interest = iota // the binding does not accept the record
	Elsewhere                 // the record belongs in a peer
	Tolerated                 // the binding has no condition
	Matching                  // it has none, but the copy would satisfy its match
	Requested                 // its condition is true
)

// RouteSeparator is in the name of a route's system, between the name of the binding's own system and the scope.
const RouteSeparator = "--"

// UnnamedSite is the site of "entente up" without --site. The word means nothing to the users of a ticket, so they are
// shown the name of its system instead.
const UnnamedSite crdt.Site = "local"

// SystemTitle returns the name of a system without a route's suffix. It returns "" if a partner has sent a name that
// is not safe to show.
func SystemTitle(system string) string {
	isUnsafe := func(r rune) bool {
		return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789_.-", unicode.ToLower(r))
	}
	name, _, _ := strings.Cut(system, RouteSeparator)
	if len(name) > crdt.NameBytesMax || strings.ContainsFunc(name, isUnsafe) {
		return ""
	}
	return name
}

// SameBinding reports whether two names are those of systems that one binding covers or has covered.
func SameBinding(a, b string) bool {
	a, _, _ = strings.Cut(a, RouteSeparator)
	b, _, _ = strings.Cut(b, RouteSeparator)
	return a == b
}
