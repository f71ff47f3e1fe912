package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/entente-sync/entente/connectors"
)

// group holds statements with the same SQL. The server executes them as one statement, which takes each
// parameter as an array.
type group []*statement

// errGroupFailed is the error of a transaction that was rolled back because of an unknown member of a
// group.
var errGroupFailed = errors.New("a statement for several rows failed")

// groupStatements keeps the order within each group. A statement without parameters stays alone.
func groupStatements(statements []*statement) []group {
	var groups []group
	for _, st := range statements {
		i := slices.IndexFunc(groups, func(g group) bool { return g[0].sameSQL(st) })
		if i < 0 || len(st.values)+len(st.key) == 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], st)
	}
	return groups
}

// groupColumn returns the name of the column that holds parameter n. Column 0 numbers the rows from 1.
// The names must differ from those of the table, which scope.filter does not qualify.
func groupColumn(n int) string { return fmt.Sprintf(`"entente_parameter_%d"`, n) }

// groupSource returns a FROM item that turns the given number of arrays into rows.
func groupSource(params int) string {
	var arrays, columns []string
	for n := 1; n <= params; n++ {
		arrays, columns = append(arrays, arrayParam(n)), append(columns, groupColumn(n))
	}
	return fmt.Sprintf(`unnest(%s) WITH ORDINALITY "entente_parameters"(%s, %s)`, strings.Join(arrays, ", "), strings.Join(columns, ", "), groupColumn(0))
}

// query returns the SQL and the parameters for all of g.
func (g group) query() (string, [][]byte) {
	params := g[0].appendParams(nil)
	if len(g) == 1 {
		return g[0].sql(""), params
	}
	arrays := make([][]byte, len(params))
	for _, st := range g {
		params = st.appendParams(params[:0])
		for i, p := range params {
			if p == nil {
				arrays[i] = append(arrays[i], ",NULL"...)
			} else {
				arrays[i] = appendElement(append(arrays[i], ','), p)
			}
		}
	}
	for i, a := range arrays {
		a[0] = '{' // in place of the first comma
		arrays[i] = append(a, '}')
	}
	return g[0].sql(groupSource(len(arrays))), arrays
}

// accept passes each row that g returned to its statement, and reports whether all accepted theirs.
func (g group) accept(rows [][][]byte) bool {
	// An INSERT cannot return the columns of its source. It returns its rows in order, but leaves out
	// those that a trigger skipped.
	inOrder := len(g) == 1 || g[0].write.Kind == connectors.WriteCreate
	if inOrder && len(rows) > 0 && len(rows) != len(g) {
		return false
	}
	for i, r := range rows {
		if !inOrder {
			i = parseInt(r[len(r)-1]) - 1
		}
		if i < 0 || i >= len(g) || g[i].accept(r) != nil {
			return false
		}
	}
	return true
}

// sendGroups is like send for the last statements, and much cheaper for the server. It returns
// errGroupFailed where send would name the statement at fault.
func (tx *transaction) sendGroups(ctx context.Context, statements []*statement) error {
	var batch pgconn.Batch
	groups := groupStatements(statements)
	for _, g := range groups {
		sql, params := g.query()
		batch.ExecParams(sql, params, nil, nil, nil)
	}
	batch.ExecParams(runDeferredSQL, nil, nil, nil, nil)
	results, err := tx.session.ExecBatch(ctx, &batch).ReadAll()
	if err != nil {
		if isStatementError(err) {
			return errGroupFailed
		}
		return err
	}
	for i, g := range groups {
		if !g.accept(results[i].Rows) {
			return errGroupFailed
		}
	}
	return nil
}
