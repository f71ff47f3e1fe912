package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// group holds statements with the same SQL. The server executes them as one statement, which takes each
// parameter as an array.
type group []*statement

// groupStatements keeps the order within each group. A statement without parameters stays alone.
func groupStatements(statements []*statement) []group {
	var groups []group
	for _, st := range statements {
		i := slices.IndexFunc(groups, func(g group) bool { return g[0].sameSQL(st) })
		if i < 0 || len(st.Values)+len(st.key) == 0 {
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

// query returns the SQL and the parameters for all of g. outputs is as in statement.sql.
func (g group) query(outputs string) (string, [][]byte) {
	params := g[0].appendParams(nil)
	if len(g) == 1 {
		return g[0].sql("", outputs), params
	}
	arrays := make([][]byte, len(params))
	for i, p := range params {
		arrays[i] = make([]byte, 0, len(g)*(min(len(p), 100)+8))
	}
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
	return g[0].sql(groupSource(len(arrays)), outputs), arrays
}

// accept passes each row that g returned to its statement, and then to returned unless that is nil. It
// reports whether all statements accepted theirs.
func (g group) accept(rows *pgconn.ResultReader, returned *returnedRows) bool {
	// An INSERT cannot return the columns of its source. It returns its rows in order, but leaves out
	// those that a trigger skipped.
	inOrder, n := len(g) == 1 || g[0].Write.Kind == connectors.WriteCreate, 0
	for ; rows.NextRow(); n++ {
		r, i := rows.Values(), n
		if !inOrder {
			i = row(r).Int(len(r)-1) - 1
		}
		if i < 0 || i >= len(g) || g[i].accept(r) != nil || returned != nil && returned.add(g[i].Key, r) != nil {
			return false
		}
	}
	return !inOrder || n == 0 || n == len(g)
}

// returnedRows collects the records that inserts and updates return.
type returnedRows struct {
	recordBuilder
	list []*connectors.Record
}

// outputs returns the outputs for statement.sql.
func (rr *returnedRows) outputs() string {
	var b strings.Builder
	b.WriteString(", xmin")
	for _, c := range rr.columns {
		b.WriteString(", " + c.Quoted)
	}
	return b.String()
}

func (rr *returnedRows) add(key connectors.Key, r row) error {
	r = r[1+len(rr.layout.Key):]
	if err := rr.setVersion(r[0], []byte(rr.layout.identity.File), nil); err != nil {
		return err
	}
	rr.list = append(rr.list, rr.build(key, r[1:]))
	return nil
}

// countChangesSQL returns a counter of the rows of a table that the session has changed, also through
// triggers and functions. The server resets it only between transactions, and it stays 0 if track_counts is
// off. There is no result if the table has other columns or another file than given, or if a rule or a
// policy may make a query differ from RETURNING.
const countChangesSQL = `
SELECT pg_stat_get_xact_tuples_inserted(oid) + pg_stat_get_xact_tuples_updated(oid) + pg_stat_get_xact_tuples_deleted(oid)
FROM pg_class WHERE oid = $1 AND relnatts = $2 AND relfilenode = $3 AND NOT relhasrules AND NOT relrowsecurity`

// sendGroups is like send for the last statements, and much cheaper for the server. It returns
// sqlkit.ErrGroupFailed where send would name the statement at fault.
//
// If each statement returned its row and no other row of the table was changed, no trigger has touched those
// rows since. sendGroups then returns them with the fields of sel. Otherwise it returns nil.
func (tx *transaction) sendGroups(ctx context.Context, statements []*statement, sel connectors.Selection) (sqlkit.Records, error) {
	l, groups := tx.layout, groupStatements(statements)
	var returned *returnedRows
	outputs := ""
	if !l.partitioned() && !slices.ContainsFunc(groups, func(g group) bool { return !g[0].leavesRow() }) {
		returned = &returnedRows{recordBuilder{table: tx.table, layout: l, columns: l.Selected(sel), sel: sel}, make([]*connectors.Record, 0, len(statements))}
		outputs = returned.outputs()
	}
	countName, err := tx.prepare(ctx, countChangesSQL)
	if err != nil {
		return nil, err
	}
	var batch pgconn.Batch
	countParams := [][]byte{[]byte(l.oidText()), []byte(l.lastNumber), []byte(l.identity.File)}
	batch.ExecPrepared(countName, countParams, nil, nil)
	for _, g := range groups {
		sql, params := g.query(outputs)
		batch.ExecParams(sql, params, nil, nil, nil)
	}
	if slices.ContainsFunc(groups, func(g group) bool { return g[0].needsZone() }) {
		batch.ExecParams(resetZoneSQL, nil, nil, nil, nil)
	}
	batch.ExecParams(runDeferredSQL, nil, nil, nil, nil)
	batch.ExecPrepared(countName, countParams, nil, nil)

	results, accepted := tx.ExecBatch(ctx, &batch), true
	var counts []int
	for i := -1; results.NextResult(); i++ {
		rows := results.ResultReader()
		if i >= 0 && i < len(groups) {
			accepted = accepted && groups[i].accept(rows, returned)
		} else if rows.NextRow() {
			counts = append(counts, row(rows.Values()).Int(0))
		}
		_, _ = rows.Close() // results.Close returns the error
	}
	switch err := results.Close(); {
	case err != nil && !failure(err).ConcernsStatement():
		return nil, err
	case err != nil || !accepted:
		return nil, sqlkit.ErrGroupFailed
	case returned == nil || len(returned.list) != len(statements) || len(counts) != 2 || counts[1]-counts[0] != len(statements):
		return nil, nil
	}
	tx.returned = returned.list
	return sqlkit.ByKey(returned.list), nil
}
