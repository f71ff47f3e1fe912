package postgres

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// statement is one write, ready to be sent. Its SQL returns whether the written row is in scope and
// the row's key columns, or nothing if no row matched.
type statement struct {
	write  *connectors.Write
	index  int // of write in its batch
	result *connectors.WriteResult

	// The parameters are values, key and revision, in that order.
	values   []sqlkit.Assignment
	key      []string // nil for a create
	revision string   // "" if the statement does not compare it
	lockSQL  string   // if set, replaces the SQL of the write

	table  *table
	layout *layout       // of table
	child  *sqlkit.Child // set if that is a child table, and write is part of the write at index
}

// newStatement validates w and converts its values.
func (t *table) newStatement(l *layout, w *connectors.Write) (*statement, error) {
	values, err := l.Assignments(*w, t.scope.Counters)
	if err != nil {
		if w.IfRevision != "" && !strings.Contains(w.IfRevision, l.revisionPrefix("")) {
			return nil, sqlkit.ErrConflict() // w was planned for the table's earlier columns
		}
		return nil, err
	}
	st := &statement{write: w, values: values, table: t, layout: l}
	if w.Kind == connectors.WriteCreate {
		return st, nil
	}
	var ok bool
	if st.key, ok = sqlkit.SplitKey(w.Key, len(l.Key)); !ok {
		return nil, sqlkit.ErrNoRow()
	}
	if len(t.children) == 0 { // otherwise see lockFamilies
		st.revision = w.IfRevision
	}
	return st, nil
}

// leavesRow reports whether st inserts or updates a row.
func (st *statement) leavesRow() bool {
	return st.write.Kind == connectors.WriteCreate || st.write.Kind == connectors.WriteUpdate && len(st.values) > 0
}

// appendParams appends the parameters of st.
func (st *statement) appendParams(params [][]byte) [][]byte {
	for _, a := range st.values {
		params = append(params, a.Text)
	}
	for _, part := range st.key {
		params = append(params, []byte(part))
	}
	if st.revision != "" {
		params = append(params, []byte(st.revision))
	}
	return params
}

// sameSQL reports whether two statements differ only in their parameters.
func (st *statement) sameSQL(other *statement) bool {
	return st.layout == other.layout && st.write.Kind == other.write.Kind && st.lockSQL == other.lockSQL && (st.revision == "") == (other.revision == "") &&
		slices.EqualFunc(st.values, other.values, func(a, b sqlkit.Assignment) bool { return a.Column == b.Column && a.Delta == b.Delta })
}

// sql returns the text of st. If source is "", its parameters are $1, $2 and so on. Otherwise they are
// the columns of source, which is the result of groupSource. A write also returns outputs, which is empty
// or starts with a comma, after the key.
func (st *statement) sql(source, outputs string) string {
	if st.lockSQL != "" {
		return st.lockSQL
	}
	t, l, n := st.table, st.layout, 0
	next := func() string {
		if n++; source != "" {
			return groupColumn(n)
		}
		return "$" + strconv.Itoa(n)
	}
	var names, values, sets []string
	for _, a := range st.values {
		expression := next()
		if a.Delta {
			expression = fmt.Sprintf("coalesce(%s, 0) + %s::bigint", a.Column.Quoted, expression)
		} else if source != "" {
			expression += "::" + l.baseTypes[a.Column.Name]
		}
		names, values, sets = append(names, a.Column.Quoted), append(values, expression), append(sets, a.Column.Quoted+" = "+expression)
	}
	returning := " RETURNING " + t.filter + " IS TRUE, " + l.KeyList() + outputs
	if st.write.Kind == connectors.WriteCreate {
		into := "INSERT INTO " + t.quoted + " (" + strings.Join(names, ", ") + ") "
		switch {
		case len(names) == 0:
			return "INSERT INTO " + t.quoted + " DEFAULT VALUES" + returning
		case source == "":
			return into + "VALUES (" + strings.Join(values, ", ") + ")" + returning
		}
		return into + "SELECT " + strings.Join(values, ", ") + " FROM " + source + " ORDER BY " + groupColumn(0) + returning
	}

	var key []string
	for _, c := range l.Key {
		key = append(key, next()+"::"+c.Type)
	}
	where := fmt.Sprintf(" WHERE %s AND (%s) = (%s)", t.filter, l.KeyList(), strings.Join(key, ", "))
	if st.revision != "" {
		where += fmt.Sprintf(" AND starts_with(%s, xmin::text || '%s')", next(), l.revisionPrefix(""))
	}
	join, ordinal := func(string) string { return "" }, ""
	if source != "" {
		join, ordinal = func(keyword string) string { return keyword + source }, ", "+groupColumn(0)
	}
	switch {
	case st.write.Kind == connectors.WriteDelete:
		return "DELETE FROM " + l.from + join(" USING ") + where + returning + ordinal
	case len(sets) == 0: // nothing changes, but the row and its revision are still checked
		return "SELECT true, " + l.KeyList() + ordinal + " FROM " + l.from + join(", ") + where
	}
	return "UPDATE " + l.from + " SET " + strings.Join(sets, ", ") + join(" FROM ") + where + returning + ordinal
}

// parameterContext matches the context of an error in converting a parameter:
// "unnamed portal parameter $2 = '...'". The words depend on the server's locale.
var parameterContext = regexp.MustCompile(`(?m)^[^$"']*\$(\d+)(?: = .*)?$`)

// rejection returns the error with which st's write fails because st failed with err.
func (st *statement) rejection(err error) error {
	e := st.explain(err)
	if st.child != nil {
		e = st.child.Blame(e)
	}
	return &sqlkit.Rejected{Index: st.index, Err: e}
}

// explain converts the server's error for st and names the field at fault.
func (st *statement) explain(err error) *connectors.Error {
	e, pg := classify(err), serverError(err)
	if !isDataError(err) {
		return e
	}
	if m := parameterContext.FindStringSubmatch(pg.Where); m != nil {
		n, _ := strconv.Atoi(m[1])
		if n < 1 || n > len(st.values) {
			return classify(sqlkit.ErrNoRow()) // the key does not fit its columns
		}
		e.Field = st.values[n-1].Column.Name
		return e
	}
	if st.write.Kind == connectors.WriteDelete && pg.Code == codeForeignKeyViolation {
		e.Message += "; rows of table " + pg.TableName + " still refer to this row"
		return e
	}
	columns := st.layout.Constraints[pg.ConstraintName]
	if st.layout.ByName[pg.ColumnName] != nil {
		columns = []string{pg.ColumnName}
	}
	sqlkit.Blame(e, *st.write, columns)
	for _, c := range st.layout.Children {
		if columns := c.Layout.Constraints[pg.ConstraintName]; e.Field == "" && columns != nil { // a deferred constraint
			sqlkit.Blame(e, connectors.Write{}, columns)
			return c.Blame(e)
		}
	}
	if e.Field == "" && len(st.values) == 1 && st.write.Kind == connectors.WriteUpdate {
		e.Field = st.values[0].Column.Name
	}
	return e
}

// accept checks the row that st returned, and sets the key in st's result.
func (st *statement) accept(r row) error {
	if !r.bool(0) {
		return sqlkit.Problem(connectors.ClassInvalid, "", "the written row would not match scope.filter")
	}
	for i, part := range st.key {
		switch c := st.layout.Key[i]; {
		case part == string(r[1+i]):
		case slices.ContainsFunc(st.values, func(a sqlkit.Assignment) bool { return a.Column == c }):
			return sqlkit.Problem(connectors.ClassInvalid, c.Name, "a key column cannot be changed")
		default:
			return sqlkit.ErrNoRow() // another spelling of the key, such as 007 for 7
		}
	}
	st.result.Key = r.key(1, len(st.layout.Key))
	return nil
}
