package postgres

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// statement is a statement with its table. Its SQL returns whether the written row is in scope and
// the row's key columns, or nothing if no row matched. Its parameters are Values, key and Revision, in that order.
type statement struct {
	*sqlkit.Statement
	key     []string // nil for a create
	lockSQL string   // if set, replaces the SQL of the write
	table   *table
	layout  *layout // of table
}

func (tx *transaction) bind(statements []*sqlkit.Statement) []*statement {
	all, list := make([]statement, len(statements)), make([]*statement, len(statements))
	for i, shared := range statements {
		st := &all[i]
		st.Statement, st.table, st.layout = shared, tx.table, tx.layout
		if child := slices.Index(tx.layout.Children, st.Child); child >= 0 {
			st.table, st.layout = tx.table.children[child], tx.layout.children[child]
		}
		st.key, _ = sqlkit.SplitKey(st.Write.Key, len(st.layout.Key))
		list[i] = st
	}
	return list
}

// lock returns a statement that locks the rows of a table whose columns have the key of st.
func (st *statement) lock(from, columns string) *statement {
	// HAVING keeps the query from returning a row, which send would verify.
	sql := fmt.Sprintf("SELECT FROM (SELECT FROM %s WHERE (%s) = (%s) FOR UPDATE) r HAVING count(*) < 0", from, columns, st.layout.keyParams())
	return &statement{Statement: &sqlkit.Statement{Write: st.Write, Index: st.Index, Child: st.Child}, layout: st.layout, lockSQL: sql, key: st.key}
}

// leavesRow reports whether st inserts or updates a row.
func (st *statement) leavesRow() bool {
	return st.Write.Kind == connectors.WriteCreate || st.Write.Kind == connectors.WriteUpdate && len(st.Values) > 0
}

// appendParams appends the parameters of st.
func (st *statement) appendParams(params [][]byte) [][]byte {
	for _, a := range st.Values {
		params = append(params, a.Text)
	}
	for _, part := range st.key {
		params = append(params, []byte(part))
	}
	if st.Revision != "" {
		params = append(params, []byte(st.Revision))
	}
	return params
}

// sameSQL reports whether two statements differ only in their parameters.
func (st *statement) sameSQL(other *statement) bool {
	return st.layout == other.layout && st.Write.Kind == other.Write.Kind && st.lockSQL == other.lockSQL && (st.Revision == "") == (other.Revision == "") &&
		slices.EqualFunc(st.Values, other.Values, func(a, b sqlkit.Assignment) bool { return a.Column == b.Column && a.Delta == b.Delta })
}

// sql returns the text of st. If source is "", its parameters are $1, $2 and so on. Otherwise they are
// the columns of source, which is the result of groupSource. A write also returns outputs, which is empty
// or starts with a comma, after the key.
func (st *statement) sql(source, outputs string) string {
	if st.lockSQL != "" {
		return st.lockSQL
	}
	t, l, n, inZone := st.table, st.layout, 0, st.needsZone()
	next := func() string {
		if n++; source != "" {
			return groupColumn(n)
		}
		return "$" + strconv.Itoa(n)
	}
	var names, values, sets []string
	for _, a := range st.Values {
		expression := next()
		if a.Delta {
			expression = fmt.Sprintf("coalesce(%s, 0) + %s::numeric", a.Column.Quoted, expression)
		} else if source != "" || inZone {
			expression += "::" + l.baseTypes[a.Column.Name]
		}
		if inZone && st.Write.Kind == connectors.WriteUpdate {
			expression = "(" + l.selectInZone([]string{expression}, "") + ")"
		}
		names, values, sets = append(names, a.Column.Quoted), append(values, expression), append(sets, a.Column.Quoted+" = "+expression)
	}
	verdict := st.verdictSQL()
	if inZone {
		verdict = "CASE WHEN " + toUTC + " IS NOT NULL THEN " + verdict + " END"
	}
	returning := " RETURNING " + verdict + ", " + l.KeyList() + outputs
	if st.Write.Kind == connectors.WriteCreate {
		into := "INSERT INTO " + t.quoted + " (" + strings.Join(names, ", ") + ") OVERRIDING SYSTEM VALUE "
		from := ""
		if source != "" {
			from = " FROM " + source + " ORDER BY " + groupColumn(0)
		}
		switch {
		case len(names) == 0 && inZone:
			return "INSERT INTO " + t.quoted + " " + l.selectInZone(nil, "") + returning
		case len(names) == 0:
			return "INSERT INTO " + t.quoted + " DEFAULT VALUES" + returning
		case inZone:
			return into + l.selectInZone(values, from) + returning
		case source == "":
			return into + "VALUES (" + strings.Join(values, ", ") + ")" + returning
		}
		return into + "SELECT " + strings.Join(values, ", ") + from + returning
	}

	var key []string
	for _, c := range l.Key {
		key = append(key, next()+"::"+c.Type)
	}
	where := fmt.Sprintf(" WHERE %s AND (%s) = (%s)", t.filter, l.KeyList(), strings.Join(key, ", "))
	if st.Revision != "" {
		where += fmt.Sprintf(" AND starts_with(%s, xmin::text || '%s')", next(), l.revisionPrefix(""))
	}
	join, ordinal := func(string) string { return "" }, ""
	if source != "" {
		join, ordinal = func(keyword string) string { return keyword + source }, ", "+groupColumn(0)
	}
	switch {
	case st.Write.Kind == connectors.WriteDelete:
		return "DELETE FROM " + l.from + join(" USING ") + where + returning + ordinal
	case len(sets) == 0: // nothing changes, but the row and its revision are still checked
		return "SELECT true, " + l.KeyList() + ordinal + " FROM " + l.from + join(", ") + where
	}
	return "UPDATE " + l.from + " SET " + strings.Join(sets, ", ") + join(" FROM ") + where + returning + ordinal
}

// parameterContext matches the context of an error in converting a parameter:
// "unnamed portal parameter $2 = '...'". The words depend on the server's locale.
var parameterContext = regexp.MustCompile(`(?m)^[^$"']*\$(\d+)(?: = .*)?$`)

func (executor) Explain(_ context.Context, _ *layout, st *sqlkit.Statement, err error) *sqlkit.Failure {
	f := failure(err)
	if !isDataError(err) {
		return f
	}
	if m := parameterContext.FindStringSubmatch(serverError(err).Where); m != nil {
		n, _ := strconv.Atoi(m[1])
		if n < 1 || n > len(st.Values) {
			return failure(sqlkit.ErrNoRow()) // the key does not fit its columns
		}
		return &sqlkit.Failure{Err: f.Err, Columns: []string{st.Values[n-1].Column.Name}}
	}
	if len(st.Values) == 1 && st.Write.Kind == connectors.WriteUpdate {
		f.Err.Field = st.Values[0].Column.Name
	}
	return f
}

// accept checks the row that st returned, and sets st.Key.
func (st *statement) accept(r row) error {
	if i, err := strconv.Atoi(r.Text(0)); err == nil { // see verdictSQL
		return &pgconn.PgError{Code: codeForeignKeyViolation, ConstraintName: st.layout.relations[i].name}
	}
	if !r.Bool(0) {
		return sqlkit.Problem(connectors.ClassInvalid, "", "the written row would not match the setting Filter")
	}
	for i, part := range st.key {
		if part != string(r[1+i]) {
			return sqlkit.ErrNoRow() // another spelling of the key, such as 007 for 7
		}
	}
	st.Key = keyIn(r, 1, len(st.layout.Key))
	return nil
}
