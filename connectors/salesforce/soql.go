package salesforce

import (
	"errors"
	"regexp"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/markup/scan"
)

// Id prefixes of standard objects.
const (
	userPrefix     = "005"
	queuePrefix    = "00G"
	versionPrefix  = "068"
	documentPrefix = "069"
)

var (
	nameSyntax = regexp.MustCompile(`^[A-Za-z]\w{0,254}$`)
	idSyntax   = regexp.MustCompile(`^[a-zA-Z0-9]{18}$`)

	// See the SOQL and SOSL Reference, "Quoted String Escape Sequences".
	literalSyntax  = regexp.MustCompile(`(?s)'(?:[^'\\]|\\.)*'`)
	literalEscaper = strings.NewReplacer(`\`, `\\`, `'`, `\'`, `"`, `\"`, "\n", `\n`, "\r", `\r`, "\t", `\t`, "\b", `\b`, "\f", `\f`)
)

// isID reports whether s is an id of the object with the given key prefix. Salesforce
// rejects a whole query that compares an id field with anything else.
func isID(s, prefix string) bool { return idSyntax.MatchString(s) && strings.HasPrefix(s, prefix) }

// quote returns a string literal. It must not be used with LIKE.
func quote(s string) string { return "'" + literalEscaper.Replace(s) + "'" }

func idIn[S ~string](ids []S) string { return fieldIn("Id", ids) }

func fieldIn[S ~string](field string, ids []S) string {
	quoted := make([]string, len(ids))
	for i, id := range ids {
		quoted[i] = quote(string(id))
	}
	return field + " IN (" + strings.Join(quoted, ",") + ")"
}

// idAfter and modstamp return a condition, or "" for a zero id or time.
func idAfter(id string) string {
	if id == "" {
		return ""
	}
	return "Id > " + quote(id)
}

func modstamp(operator string, t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return "SystemModstamp " + operator + " " + t.UTC().Format(time.RFC3339)
}

// selectFrom returns a query for the rows that match all non-empty conditions.
func selectFrom(columns []string, table string, conditions ...string) string {
	soql, keyword := "SELECT "+strings.Join(columns, ",")+" FROM "+table, " WHERE "
	for _, c := range conditions {
		if c != "" {
			soql, keyword = soql+keyword+c, " AND "
		}
	}
	return soql
}

// selectInScope is selectFrom for the records of o.
func (o *object) selectInScope(columns []string, conditions ...string) string {
	if o.scope.Where != "" {
		conditions = append(conditions, "("+o.scope.Where+")")
	}
	return selectFrom(columns, o.scope.SObject, conditions...)
}

// validateCondition checks that an administrator's condition stays within the
// parentheses that are put around it. Salesforce checks the rest.
func validateCondition(s string) error {
	if bare := literalSyntax.ReplaceAllString(s, ""); strings.Contains(bare, "'") || !scan.HasBalancedParens(bare) {
		return errors.New("the condition has unbalanced parentheses or quotes")
	}
	return nil
}
