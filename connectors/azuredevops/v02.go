package azuredevops

import (
	"strings"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// In version 0.2, a scope had exactly one type of work items. Scope.Type keeps the meaning of such a binding, including the names
// of its routes' systems.

// wiqlWithType returns the scope's condition, narrowed to its type. A create gets the type from that condition.
func (s Scope) wiqlWithType() string {
	ofType := "[" + fieldType + "] = " + quote(s.Type)
	switch {
	case s.Type == "":
		return s.WIQL
	case s.WIQL == "":
		return ofType
	}
	return ofType + " AND (" + s.WIQL + ")"
}

// withoutOwnType returns the excluded types without the scope's type, which syncs even if it is meant for tests.
func (s Scope) withoutOwnType(excluded []string) []string {
	return lists.Without(excluded, func(name string) bool { return strings.EqualFold(name, s.Type) })
}
