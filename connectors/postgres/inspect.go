package postgres

import (
	"context"
	"regexp"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// The following queries need no privileges. userRelations has the relations of the applications, without
// partitions and those of extensions, and maps each table to itself and its partitions.
const (
	userRelations = `
WITH rel AS (
	SELECT c.oid, nspname, relname, relkind, relpersistence FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
	WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND NOT relispartition AND nspname !~ '^pg_' AND nspname NOT IN ('information_schema', $1)
		AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
), part AS (
	SELECT oid AS root, oid AS relid, 1 AS leaves FROM rel WHERE relkind IN ('r', 'p')
	UNION ALL SELECT oid, relid, count(*) OVER (PARTITION BY oid) FROM rel, pg_partition_tree(oid) WHERE relkind = 'p' AND isleaf
)`

	relationsSQL = userRelations + `
SELECT oid, nspname, relname, relkind, relpersistence, NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = rel.oid AND attisdropped)
FROM rel ORDER BY nspname <> 'public', nspname, relname`

	unlistedSQL = userRelations + `
SELECT nspname, relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE relkind IN ('r', 'p') AND nspname !~ '^pg_' AND c.oid NOT IN (SELECT oid FROM rel)`

	// A sequence belongs to a column if it is its identity or its default mentions it, whoever owns it.
	allColumnsSQL = userRelations + `
SELECT attrelid, attname, format_type(coalesce(nullif(typbasetype, 0), atttypid), greatest(atttypmod, typtypmod)), attnotnull OR typnotnull,
	coalesce(pg_get_expr(adbin, adrelid), typdefault), attgenerated <> '', attidentity <> '', q.*
FROM rel JOIN pg_attribute ON attrelid = rel.oid JOIN pg_type t ON t.oid = atttypid
LEFT JOIN pg_attrdef d ON adrelid = attrelid AND adnum = attnum
LEFT JOIN LATERAL (
	SELECT n.nspname, s.relname, seqmin, seqmax, CASE WHEN has_sequence_privilege(seqrelid, 'SELECT, USAGE')
		THEN coalesce(pg_sequence_last_value(seqrelid)::numeric + seqincrement, seqstart) END,
		has_sequence_privilege(seqrelid, 'SELECT') AND NOT has_sequence_privilege(seqrelid, 'USAGE')
	FROM (SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refclassid = 'pg_class'::regclass AND refobjid = attrelid
			AND refobjsubid = attnum AND deptype = 'i'
		UNION ALL SELECT refobjid FROM pg_depend WHERE classid = 'pg_attrdef'::regclass AND objid = d.oid AND refclassid = 'pg_class'::regclass) used
	JOIN pg_sequence ON seqrelid = objid JOIN pg_class s ON s.oid = seqrelid JOIN pg_namespace n ON n.oid = s.relnamespace LIMIT 1
) q ON true
WHERE relkind IN ('r', 'p') AND attnum > 0 AND NOT attisdropped ORDER BY attrelid, attnum`

	// An index of all partitions counts as the table's.
	allIndexesSQL = userRelations + `
SELECT root, columns, bool_or(indisprimary) FROM (
	SELECT part.*, indisprimary, ARRAY(SELECT attname::text FROM unnest(indkey) WITH ORDINALITY k(attnum, n) JOIN pg_attribute USING (attnum)
		WHERE attrelid = relid AND n <= indnkeyatts ORDER BY n) AS columns
	FROM part JOIN pg_index ON indrelid = relid
	WHERE indisunique AND indisvalid AND indpred IS NULL AND indexprs IS NULL AND (relid = root OR indisprimary)
) i GROUP BY root, columns HAVING bool_or(relid = root) OR count(*) = max(leaves) ORDER BY root, columns`

	// So does a foreign key of any partition.
	allForeignKeysSQL = userRelations + `
SELECT root, columns, target, targets, min(confdeltype::text), min(confupdtype::text), bool_or(condeferred),
	NOT bool_and(convalidated) OR NOT bool_or(relid = root) AND count(DISTINCT relid) < max(leaves)
FROM (
	SELECT part.*, confdeltype, confupdtype, condeferred, convalidated, coalesce(pg_partition_root(confrelid)::oid, confrelid) AS target,
		ARRAY(SELECT attname::text FROM unnest(conkey) WITH ORDINALITY k(attnum, n) JOIN pg_attribute USING (attnum) WHERE attrelid = relid ORDER BY n) AS columns,
		ARRAY(SELECT attname::text FROM unnest(confkey) WITH ORDINALITY k(attnum, n) JOIN pg_attribute USING (attnum) WHERE attrelid = confrelid ORDER BY n) AS targets
	FROM part JOIN pg_constraint ON conrelid = relid WHERE contype = 'f' AND conparentid = 0
) k GROUP BY root, columns, target, targets ORDER BY root, columns, target`

	// typesSQL has a row for each schema, even an empty one.
	typesSQL = `
SELECT nspname, typname, ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder)
FROM pg_namespace n LEFT JOIN pg_type t ON typnamespace = n.oid WHERE nspname !~ '^pg_' AND nspname NOT IN ('information_schema', $1)`
)

// actions maps pg_constraint.confdeltype to the action of a sqlschema.ForeignKey.
var actions = map[string]string{"c": "cascade", "r": "restrict", "n": "set null"}

// Inspect implements sqlschema.Database.
func (c *connection) Inspect(ctx context.Context) (*sqlschema.Schema, error) {
	var results [6][]row
	for i, query := range []string{relationsSQL, allColumnsSQL, allIndexesSQL, allForeignKeysSQL, typesSQL, unlistedSQL} {
		var err error
		if results[i], err = c.query(ctx, query, c.options.Schema); err != nil {
			return nil, c.failSetup("list the tables", err)
		}
	}
	s := &sqlschema.Schema{Dialect: sqlkit.Postgres, Reserved: []string{"information_schema", c.options.Schema}, Types: map[string][]string{}}
	byOID := map[string]*sqlschema.Table{}
	for _, r := range results[0] {
		t := &sqlschema.Table{Name: sqlschema.JoinName(r.Text(1), r.Text(2)), NeverDropped: r.Bool(5)}
		switch kind := r.Text(3); {
		case kind != "r" && kind != "p":
			s.Views = append(s.Views, t.Name)
			continue
		case strings.Contains(r.Text(1), ".") || strings.Contains(t.Name, `"`):
			t.Unsupported = "has a double quote in its name, or a dot in that of its schema; rename it"
		case r.Text(4) == "u" && c.options.Mode == ModeLogical:
			t.Unsupported = "is unlogged; run: ALTER TABLE " + quoteIdent(r.Text(1), r.Text(2)) + " SET LOGGED"
		}
		s.Tables, byOID[r.Text(0)] = append(s.Tables, t), t
	}
	for _, r := range results[1] {
		if t := byOID[r.Text(0)]; t != nil {
			t.Columns = append(t.Columns, inspectColumn(r))
		}
	}
	for _, r := range results[5] {
		s.Unlisted = append(s.Unlisted, sqlschema.JoinName(r.Text(0), r.Text(1)))
	}
	addConstraints(byOID, results[2], results[3])
	for _, r := range results[4] {
		s.Types[sqlschema.JoinName(r.Text(0), r.Text(1))] = parseTextArray(r[2])
		s.Namespaces = lists.Add(s.Namespaces, r.Text(0))
	}
	for _, t := range s.Tables {
		for _, column := range t.Columns {
			column.Labels = s.Types[s.TypeName(column)]
		}
	}
	return s, nil
}

var numberType = regexp.MustCompile(`^(smallint|integer|bigint|numeric)`)

// inspectColumn converts a row of allColumnsSQL.
func inspectColumn(r row) *sqlschema.Column {
	c := &sqlschema.Column{Name: r.Text(1), Type: r.Text(2), NotNull: r.Bool(3)}
	switch {
	case r.Bool(5):
		c.Generate = sqlschema.GenerateComputed
	case r.Bool(6):
		c.Generate = sqlschema.GenerateSequence
	default:
		c.SetDefault(r.Text(4))
	}
	if c.Generate == sqlschema.GenerateSequence && !numberType.MatchString(c.Type) {
		c.Generate = sqlschema.GenerateOther
	}
	if c.Generate == sqlschema.GenerateOther || c.Generate == sqlschema.GenerateUUID {
		c.Expression = r.Text(4)
	}
	if r[7] != nil {
		c.Sequence = &sqlschema.Sequence{Name: quoteIdent(r.Text(7), r.Text(8)), Min: r.Int64(9), Max: r.Int64(10), Next: r.Int64(11), ReadOnly: r.Bool(12)}
	}
	return c
}

// addConstraints adds the rows of allIndexesSQL and allForeignKeysSQL.
func addConstraints(byOID map[string]*sqlschema.Table, indexes, foreignKeys []row) {
	for _, r := range indexes {
		switch t := byOID[r.Text(0)]; {
		case t == nil:
		case r.Bool(2):
			t.PrimaryKey = parseTextArray(r[1])
		default:
			t.Unique = append(t.Unique, parseTextArray(r[1]))
		}
	}
	for _, r := range foreignKeys {
		if t, target := byOID[r.Text(0)], byOID[r.Text(2)]; t != nil && target != nil {
			t.ForeignKeys = append(t.ForeignKeys, sqlschema.ForeignKey{
				Columns: parseTextArray(r[1]), Table: target.Name, Targets: parseTextArray(r[3]),
				OnDelete: actions[r.Text(4)], OnUpdate: actions[r.Text(5)], Deferred: r.Bool(6), Partial: r.Bool(7),
			})
		}
	}
}

// Highest implements sqlschema.Database.
func (c *connection) Highest(ctx context.Context, t *sqlschema.Table, column *sqlschema.Column, r sqlschema.Range) (int64, bool, error) {
	name := quoteIdent(column.Name)
	rows, err := c.query(ctx, "SELECT max("+name+")::bigint FROM "+quoteIdent(sqlschema.SplitName(t.Name))+" WHERE "+name+" BETWEEN $1::bigint AND $2::bigint",
		strconv.FormatInt(r.Min, 10), strconv.FormatInt(r.Max, 10))
	switch {
	case serverError(err).Code == codeInsufficientPrivilege:
		return 0, false, nil
	case err != nil:
		return 0, false, c.failSetup("read "+t.Name, err)
	}
	return rows[0].Int64(0), rows[0][0] != nil, nil
}

// Next implements sqlschema.Prober. Unlike pg_sequence_last_value, it sees a position that was set and not used yet.
func (c *connection) Next(ctx context.Context, q *sqlschema.Sequence) (int64, error) {
	ctx = sqlkit.WithMemo(ctx) // an earlier result could be behind the rows that were read since
	rows, err := c.query(ctx, "SELECT last_value::numeric + is_called::int FROM "+q.Name)
	switch {
	case serverError(err).Code == codeInsufficientPrivilege:
		return 0, nil
	case err != nil:
		return 0, c.failSetup("read sequence "+q.Name, err)
	}
	return rows[0].Int64(0), nil
}

// CanEvaluate implements sqlschema.Evaluator.
func (c *connection) CanEvaluate(ctx context.Context, expression string) (bool, error) {
	err := c.session(ctx, func(ctx context.Context, s session) error {
		_, err := s.Prepare(ctx, "", "SELECT ("+expression+")", nil)
		return err
	})
	if err != nil && serverError(err).SeverityUnlocalized != "ERROR" {
		return false, c.failSetup("check a column's default", err)
	}
	return err == nil, nil
}

// failSetup returns err as the error of an operation on the whole database.
func (c *connection) failSetup(op string, err error) error {
	e := classify(err)
	e.System, e.Op = c.env.Name, op
	return e
}
