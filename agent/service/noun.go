package service

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/crdt/pact"
)

// nouns has the record types that are known to be nouns in the singular. Any other type may be named after a file or a
// table, such as "people" or "f".
var nouns = strings.Fields(`account article asset campaign case comment company contact customer deal event incident invoice issue item lead
	member membership message note opportunity order payment person price product project refund request shipment subscription task ticket user variant`)

// NounOf returns what users call a record of p's type.
func NounOf(p *pact.Pact) string {
	switch {
	case tables.IsCopy(p.ViewFor(p.Record)):
		return "row"
	case p.Record == "stock":
		return "stock level"
	case slices.Contains(nouns, string(p.Record)):
		return string(p.Record)
	}
	return "record"
}
