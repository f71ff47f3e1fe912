package sqlkit

import (
	"regexp"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup/scan"
)

// quotesAndComments matches the parts of a condition in which a parenthesis has no meaning.
var quotesAndComments = regexp.MustCompile(`'[^']*'|"[^"]*"|` + "`[^`]*`" + `|--.*|(?s:/\*.*?\*/)`)

// validateFilter rejects a filter that would end its statement, or the parentheses around it. A
// semicolon is rejected even in quotes, because the databases disagree about where those end.
func validateFilter(system, filter string) error {
	if strings.Contains(filter, ";") {
		return connectors.BadSetting(system, "scope.filter", "write one condition without a semicolon; in a text, write it as char(59), or chr(59) in PostgreSQL")
	}
	bare := quotesAndComments.ReplaceAllString(filter, " ")
	if !scan.HasBalancedParens(bare) || strings.ContainsAny(bare, "'\"`\x00") || strings.Contains(bare, "/*") {
		return connectors.BadSetting(system, "scope.filter", "write one condition whose parentheses, quotes and comments are closed; in a text, write a quote twice")
	}
	return nil
}
