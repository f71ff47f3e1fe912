package servicenow

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Encoded queries have no quoting: "^" starts a condition, "," separates the values of
// IN, and a value that starts with "javascript:" is run. Only text that matches one of
// these patterns is ever put into a query.
var (
	idPattern   = regexp.MustCompile(`^[0-9A-Za-z_-]{1,32}$`)         // imported and built-in ids are not always hex
	namePattern = regexp.MustCompile(`^[\pL\pN_][\pL\pN _.@+'\\-]*$`) // user names and e-mail addresses
)

// isID reports whether s can be a sys_id. NULL is a keyword in queries.
func isID[S ~string](s S) bool { return idPattern.MatchString(string(s)) && s != "NULL" }

// isName checks the length itself, because a pattern that counts Unicode letters needs megabytes.
func isName(s string) bool {
	return namePattern.MatchString(s) && utf8.RuneCountInString(s) <= 255 && s != "NULL"
}

// in returns the condition that a field has one of the values, which must be safe.
func in[S ~string](field string, values ...S) string {
	return field + "IN" + strings.Join(lists.Strings(values), ",")
}

// filter is a validated Scope.Query. ^OR binds more tightly than ^, so conditions that
// are appended to it apply to every record.
type filter struct {
	text string
	// fields are those that the conditions name, possibly with dots.
	fields []string
	// required holds a value that meets each condition with = or IN, by field. Of alternatives, it
	// has the first. See requiredValues.
	required map[string]string
}

// condition matches the operators whose meaning does not depend on the time or the user.
var condition = regexp.MustCompile(`^(OR)?([a-z][a-z0-9_]*(?:\.[a-z][a-z0-9_]*)*)` +
	`(?:ISEMPTY|ISNOTEMPTY|(!=|>=|<=|=|>|<|NOT IN|NOT LIKE|INSTANCEOF|IN|LIKE|STARTSWITH|ENDSWITH)([^\x00-\x1f]+))$`)

// parseFilter is strict, because ServiceNow ignores a condition that it cannot parse
// and then returns more records.
func parseFilter(text string) (filter, error) {
	f := filter{text: strings.TrimSuffix(strings.TrimSpace(text), "^EQ"), required: map[string]string{}}
	if f.text == "" {
		return f, nil
	}
	if strings.Contains(strings.ToLower(f.text), "javascript:") {
		return filter{}, errors.New("javascript: is not supported, because its result can change without an edit; write the value itself")
	}
	terms := strings.Split(f.text, "^")
	for i, term := range terms {
		m := condition.FindStringSubmatch(term)
		switch {
		case strings.HasPrefix(term, "NQ"):
			return filter{}, errors.New("^NQ is not supported; use ^OR, IN or a second sync")
		case strings.HasPrefix(term, "ORDERBY"), strings.HasPrefix(term, "GROUPBY"):
			return filter{}, errors.New("remove ORDERBY and GROUPBY")
		case m == nil, i == 0 && m[1] != "":
			return filter{}, fmt.Errorf("cannot parse the condition %q; want a field, an operator and a value, such as category=network", term)
		}
		f.fields = append(f.fields, m[2])
		switch {
		case m[1] != "" || m[4] == "NULL":
		case m[3] == "=":
			f.required[m[2]] = m[4]
		case m[3] == "IN":
			f.required[m[2]], _, _ = strings.Cut(m[4], ",")
		}
	}
	return f, nil
}

// requiredValues returns the stored values that bring a new record into the scope. A condition such as
// assignment_group.name=Network sets the reference to the record that it describes. If it describes
// several, as in caller_id.company.name=Acme, only the binding's on_create can choose one.
func (o *object) requiredValues(ctx context.Context, t *table) (map[string]string, error) {
	values, conditions := map[string]string{}, map[string][]string{}
	for _, path := range lists.SortedKeys(o.filter.required) {
		name, rest, isDotted := strings.Cut(path, ".")
		switch f, ok := t.fields.Lookup(name); {
		case !ok || f.ReadOnly:
		case !isDotted:
			values[name] = o.filter.required[path]
		case identifier.MatchString(t.references[name]):
			conditions[name] = append(conditions[name], rest+"="+o.filter.required[path])
		}
	}
	for name, where := range conditions {
		if values[name] != "" {
			continue
		}
		id, err := o.targets.Get(ctx, name, func(ctx context.Context) (string, error) { return o.findTarget(ctx, t.references[name], where) })
		if err != nil {
			return nil, err
		}
		if id != "" {
			values[name] = id
		}
	}
	return values, nil
}

// findTarget returns the sys_id of the only record of a table that meets the conditions, or "" if
// there are several. An active record takes precedence.
func (o *object) findTarget(ctx context.Context, table string, where []string) (string, error) {
	const limit = 20
	res, err := o.get(ctx, query{table: table, where: where, fields: []string{fieldActive}, limit: limit})
	if err != nil {
		return "", err
	}
	rows := res.rows
	if len(rows) == 0 {
		return "", o.badScope("scope.query", "the account sees no record of %s with %s, so new records would be outside the synced records",
			table, strings.Join(where, " and "))
	}
	if len(rows) > 1 && len(rows) < limit {
		rows = slices.DeleteFunc(rows, func(r row) bool { return r[fieldActive] == "false" })
	}
	if len(rows) != 1 {
		return "", nil
	}
	return rows[0].id(), nil
}

// guardFields returns the fields that decide whether a record may be shared.
func (o *object) guardFields() []string {
	if o.restrictedField == "" {
		return o.filter.fields
	}
	return append([]string{o.restrictedField}, o.filter.fields...)
}

// scoped returns a query for the records in scope. Pass its rows to verifyScope.
func (o *object) scoped(where string, fields ...string) query {
	fields = append(append([]string{fieldModCount, fieldUpdated}, fields...), o.guardFields()...)
	return query{table: o.name, where: []string{o.filter.text, where}, fields: fields}
}

// verifyScope fails if ServiceNow may have ignored a condition of the filter. It does so
// for a field that was removed or that the account may not read, and such a field is
// also missing from the rows.
func (o *object) verifyScope(rows []row) error {
	for _, r := range rows {
		for _, name := range o.guardFields() {
			if _, ok := r[name]; !ok && !r.isDamaged() { // its read fails
				return o.badScope("scope.query", "the query depends on %s.%s, which does not exist or is hidden from the account", o.name, name)
			}
		}
	}
	return nil
}

// badScope returns the error for a setting that does not fit the instance. It concerns
// all records, so it is ClassUnavailable, which opens no holds.
func (o *object) badScope(setting, format string, args ...any) *connectors.Error {
	e := o.Failure("read "+o.name, connectors.ClassUnavailable, setting, fmt.Sprintf(format, args...))
	e.Hint = "Correct the table or query, or the account's permissions in ServiceNow."
	return e
}
