package postgres

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// foreignKeysSQL lists the foreign keys that refer to the table $1.$2, to its partitions, or to a table of which it is a partition.
// The key of a partition counts as that of its root if the role may read the root. The last column is true if row security may hide
// rows.
const foreignKeysSQL = `
WITH target AS (SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = $1 AND relname = $2),
family AS (TABLE target UNION SELECT relid FROM target, pg_partition_tree(oid) UNION SELECT relid FROM target, pg_partition_ancestors(oid))
SELECT DISTINCT nspname, relname, relkind = 'r', columns, targets, operators, collations, confdeltype, confupdtype,
	has_schema_privilege(n.oid, 'USAGE'), (SELECT bool_and(has_column_privilege(r.oid, name, 'SELECT')) FROM unnest(columns) name),
	row_security_active(r.oid) AND NOT coalesce((SELECT bool_and(polpermissive) AND bool_or(pg_get_expr(polqual, polrelid) = 'true')
		FROM pg_policy, unnest(polroles) role WHERE polrelid = r.oid AND polcmd IN ('r', '*')
			AND CASE role WHEN 0 THEN true ELSE pg_has_role(role, 'USAGE') END), false)
FROM pg_constraint k
CROSS JOIN LATERAL (SELECT array_agg(a.attname::text ORDER BY i), array_agg(t.attname::text ORDER BY i),
		array_agg((SELECT format('OPERATOR(%s.%s)', oprnamespace::regnamespace, oprname) FROM pg_operator WHERE oid = op) ORDER BY i),
		array_agg(coalesce((SELECT format(' COLLATE %s.%I', collnamespace::regnamespace, collname) FROM pg_collation
			WHERE oid = t.attcollation AND a.attcollation NOT IN (0, oid)), '') ORDER BY i)
	FROM unnest(conkey, confkey, conpfeqop) WITH ORDINALITY u(own, other, op, i)
	JOIN pg_attribute a ON a.attrelid = conrelid AND a.attnum = own JOIN pg_attribute t ON t.attrelid = confrelid AND t.attnum = other
) pairs(columns, targets, operators, collations)
JOIN pg_class r ON r.oid = CASE WHEN has_table_privilege(pg_partition_root(conrelid), 'SELECT') THEN pg_partition_root(conrelid)::oid ELSE conrelid END
JOIN pg_namespace n ON n.oid = relnamespace
WHERE contype = 'f' AND conparentid = 0 AND confrelid = ANY (ARRAY(TABLE family)) ORDER BY 1, 2, 4`

// referentialActions maps pg_constraint.confdeltype and confupdtype.
var referentialActions = map[string]sqlkit.Action{"c": sqlkit.Cascade, "n": sqlkit.Clear, "d": sqlkit.Clear}

func (tx *transaction) ForeignKeys(ctx context.Context, table sqlkit.TableName) ([]sqlkit.ForeignKey, error) {
	rows, err := tx.query(ctx, foreignKeysSQL, table.Schema, table.Name)
	return lists.Map(rows, tx.table.conn.setup.foreignKey), err
}

// foreignKey converts a row of foreignKeysSQL.
func (s setup) foreignKey(r row) sqlkit.ForeignKey {
	k := sqlkit.ForeignKey{
		Table: sqlkit.TableName{Schema: r.Text(0), Name: r.Text(1)}, Only: r.Bool(2), Columns: parseTextArray(r[3]), Targets: parseTextArray(r[4]),
		Operators: parseTextArray(r[5]), Collations: parseTextArray(r[6]), OnDelete: referentialActions[r.Text(7)], OnUpdate: referentialActions[r.Text(8)],
	}
	var grants []string
	if !r.Bool(9) {
		grants = append(grants, s.grant(useSchema, quoteIdent(k.Table.Schema)))
	}
	if !r.Bool(10) {
		grants = append(grants, s.grant(onTable("SELECT"), quoteIdent(k.Table.Schema, k.Table.Name)))
	}
	if r.Bool(11) {
		grants = append(grants, s.bypassRowSecurity())
	}
	k.Grant = strings.Join(grants, "; ")
	return k
}

func (tx *transaction) Matching(ctx context.Context, child *sqlkit.Child, keys []connectors.Key, _ []string, condition string) ([]connectors.Key, error) {
	l := tx.layout
	if i := slices.Index(l.Children, child); i >= 0 {
		l = l.children[i]
	}
	list, args := l.keyRows(keys)
	rows, err := tx.query(ctx, fmt.Sprintf("SELECT %s FROM %s %s WHERE (%[1]s) IN (%[4]s) AND %s", l.KeyList(), l.from, sqlkit.RowAlias, list, condition), args...)
	return lists.Map(rows, func(r row) connectors.Key { return keyIn(r, 0, len(l.Key)) }), err
}

func (*transaction) Locate(table string) sqlkit.TableName {
	schema, name, _ := strings.Cut(qualify(table), ".")
	return sqlkit.TableName{Schema: schema, Name: name}
}

// ChangeKey lets the table's triggers run, because turning them off would also turn off the actions of the foreign keys.
func (tx *transaction) ChangeKey(ctx context.Context, key connectors.Key, values []sqlkit.Assignment) (connectors.Key, error) {
	l := tx.layout
	args, _ := sqlkit.SplitKey(key, len(l.Key))
	var sets []string
	for _, a := range values {
		args = append(args, string(a.Text))
		sets = append(sets, a.Column.Quoted+" = $"+strconv.Itoa(len(args)))
	}
	sql := fmt.Sprintf("UPDATE %s SET %s WHERE (%s) = (%s) RETURNING %[3]s", l.from, strings.Join(sets, ", "), l.KeyList(), l.keyParams())
	return tx.queryKey(ctx, sql, args...)
}

// GenerateKey uses one statement, after which the server checks the foreign keys.
func (tx *transaction) GenerateKey(ctx context.Context, key connectors.Key, skip int, followers []sqlkit.Follower) (connectors.Key, error) {
	l := tx.layout
	rows, err := tx.query(ctx, keySequenceSQL+"SELECT (SELECT max(nextval(seqrelid) - n) FROM generate_series(1, $3::int) n) FROM q",
		l.oidText(), textArray([]string{strconv.Itoa(l.identity.KeyNumbers[0])}), strconv.Itoa(skip))
	if err != nil {
		return "", err
	}
	if len(rows) == 0 {
		return "", sqlkit.ErrNoSequence()
	}
	id, old := l.Key[0].Quoted, l.keyParams()
	sql := fmt.Sprintf("WITH entente_moved AS (UPDATE %s SET %s = DEFAULT WHERE %[2]s = %s RETURNING %[2]s)", l.from, id, old)
	for i, f := range followers {
		from, other := quoteIdent(f.Table.Schema, f.Table.Name), "true"
		if f.Only {
			from = "ONLY " + from
		}
		if f.Table == l.Name { // a statement cannot update a row twice
			other = id + " <> " + old
		}
		sets := sqlkit.Join(f.Columns, func(name string) string {
			return fmt.Sprintf("%s = CASE WHEN %[1]s = %s THEN (TABLE entente_moved) ELSE %[1]s END", quoteIdent(name), old)
		})
		sql += fmt.Sprintf(", entente_follower_%d AS (UPDATE %s SET %s WHERE %s IN (%s) AND %s)", i, from, sets, old, qualified("", f.Columns), other)
	}
	return tx.queryKey(ctx, sql+" TABLE entente_moved", string(key))
}

// queryKey runs a statement that returns the key columns of one row.
func (tx *transaction) queryKey(ctx context.Context, sql string, args ...string) (connectors.Key, error) {
	rows, err := tx.query(ctx, sql, args...)
	if err != nil {
		return "", err
	}
	if len(rows) == 0 {
		return "", sqlkit.ErrSkipped()
	}
	return keyIn(rows[0], 0, len(tx.layout.Key)), nil
}
