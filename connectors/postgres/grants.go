package postgres

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// writeGrantsSQL returns the missing privileges on the table, the sequences of column
// defaults that the role cannot use, and whether it has the schema.
const writeGrantsSQL = `
SELECT ARRAY(SELECT p FROM unnest('{INSERT,UPDATE}'::text[]) p WHERE EXISTS (SELECT FROM pg_attribute
			WHERE attrelid = $1 AND attname = ANY ($2::text[]) AND NOT has_column_privilege(attrelid, attnum, p))
		UNION ALL SELECT 'DELETE' WHERE $3 AND NOT has_table_privilege($1::oid, 'DELETE')),
	ARRAY(SELECT DISTINCT s.oid::regclass::text FROM pg_attrdef d
		JOIN pg_depend ON classid = 'pg_attrdef'::regclass AND objid = d.oid AND refclassid = 'pg_class'::regclass
		JOIN pg_class s ON s.oid = refobjid
		WHERE adrelid = $1 AND CASE relkind WHEN 'S' THEN NOT has_sequence_privilege(s.oid, 'USAGE, UPDATE') END),
	(SELECT has_schema_privilege(oid, $5) FROM pg_namespace WHERE nspname = $4)`

// CheckWrites implements connectors.WriteChecker. It reports all missing grants, each
// with the statement that adds it.
func (t *table) CheckWrites(ctx context.Context, needs connectors.Needs) (string, error) {
	const op = "check writes to"
	l, err := t.Reload(ctx)
	if err != nil {
		return "", t.Fail(op, err)
	}
	problems := []error{t.checkWritable(ctx), t.checkGrants(ctx, l, needs.Fields, needs.Deletes), l.CheckTriggers()}
	for i, child := range t.children {
		if needs.Deletes || slices.Contains(needs.Fields, child.field) {
			problems = append(problems, child.checkGrants(ctx, l.children[i], slices.Collect(maps.Keys(l.children[i].ByName)), true))
		}
	}
	return "", t.Fail(op, sqlkit.JoinProblems(classify, problems))
}

// checkWritable fails on a standby, and under default_transaction_read_only. Neither shows in the privileges.
func (t *table) checkWritable(ctx context.Context) error {
	rows, err := t.conn.query(ctx, "SELECT current_setting('transaction_read_only')::bool")
	if err != nil {
		return err
	}
	if !rows[0].Bool(0) {
		return nil
	}
	e := sqlkit.Misconfigured("the server is a standby, or the role's transactions are read-only")
	e.Hint = hints[codeReadOnly]
	return e
}

// checkGrants is CheckWrites for one table.
func (t *table) checkGrants(ctx context.Context, l *layout, fields []string, deletes bool) error {
	onSchema := "CREATE"
	if l.HasCorrelations {
		onSchema = "USAGE"
	}
	rows, err := t.conn.query(ctx, writeGrantsSQL, l.oidText(), textArray(fields), strconv.FormatBool(deletes),
		t.conn.options.Schema, onSchema)
	if err != nil {
		return err
	}
	var problems []error
	if missing := parseTextArray(rows[0][0]); len(missing) > 0 {
		problems = append(problems, sqlkit.Problem(connectors.ClassDenied, "", "the role cannot write to the table; run: %s",
			t.conn.setup.grant(onTable(missing...), t.quoted)))
	}
	if sequences := parseTextArray(rows[0][1]); len(sequences) > 0 && len(fields) > 0 {
		problems = append(problems, sqlkit.Problem(connectors.ClassDenied, "", "the role cannot fill in a column's default; run: %s",
			t.conn.setup.grant(useSequence, sequences...)))
	}
	if t.field == "" && !rows[0].Bool(2) {
		problems = append(problems, t.errNoSchema(rows[0][2] != nil))
	}
	return sqlkit.JoinProblems(classify, problems)
}
