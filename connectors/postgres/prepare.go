package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/kit/sqlschema"
)

// serverAccessSQL describes the role, the connector's schema, the publication and the server.
const serverAccessSQL = `
SELECT rolreplication OR rolsuper OR EXISTS (SELECT FROM pg_roles WHERE rolname = 'rds_replication' AND pg_has_role(oid, 'MEMBER')),
	EXISTS (SELECT FROM pg_roles WHERE rolname = 'rds_replication'), has_parameter_privilege('session_replication_role', 'SET'),
	(SELECT has_schema_privilege(oid, 'USAGE') AND (has_schema_privilege(oid, 'CREATE')
		OR EXISTS (SELECT FROM pg_class WHERE relnamespace = n.oid AND relname = 'correlations')) FROM pg_namespace n WHERE nspname = $1),
	p.oid IS NOT NULL, pubviaroot, puballtables, current_setting('wal_level') = 'logical', current_setting('max_slot_wal_keep_size') = '-1'
FROM pg_roles LEFT JOIN pg_publication p ON pubname = $2 WHERE rolname = current_user`

// tableAccessSQL has a row for each of the named tables, which need not exist: whether the role may use its
// schema, its privileges, the sequences that it may not use, whether it is published and partitioned, the
// columns of its replica identity, and its partitions whose identity is not FULL.
const tableAccessSQL = `
SELECT coalesce(has_schema_privilege(n.oid, 'USAGE'), false),
	ARRAY(SELECT p FROM unnest('{SELECT,INSERT,UPDATE,DELETE}'::text[]) p WHERE has_table_privilege(c.oid, p)),
	ARRAY(SELECT DISTINCT format('%I.%I', sn.nspname, s.relname) FROM pg_class s JOIN pg_namespace sn ON sn.oid = s.relnamespace
		WHERE s.oid IN (SELECT refobjid FROM pg_attrdef d JOIN pg_depend ON classid = 'pg_attrdef'::regclass AND objid = d.oid WHERE adrelid = c.oid
			UNION ALL SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refobjid = c.oid AND deptype = 'i')
		AND CASE s.relkind WHEN 'S' THEN NOT has_sequence_privilege(s.oid, 'USAGE') END),
	EXISTS (SELECT FROM pg_publication p WHERE pubname = $3 AND (EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = c.oid)
		OR EXISTS (SELECT FROM pg_publication_namespace WHERE pnpubid = p.oid AND pnnspid = n.oid))),
	c.relkind = 'p',
	ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0
		AND (relreplident = 'f' OR EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND attnum = ANY (indkey) AND indimmediate
			AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END))),
	ARRAY(SELECT format('%I.%I', ln.nspname, l.relname) FROM pg_partition_tree(c.oid) JOIN pg_class l ON l.oid = relid
		JOIN pg_namespace ln ON ln.oid = l.relnamespace WHERE isleaf AND l.oid <> c.oid AND l.relreplident <> 'f')
FROM unnest($1::text[], $2::text[]) WITH ORDINALITY u(namespace, name, position)
LEFT JOIN pg_namespace n ON nspname = u.namespace LEFT JOIN pg_class c ON relnamespace = n.oid AND relname = u.name ORDER BY position`

// Access implements sqlschema.Database. The statements that need a superuser come last.
func (c *connection) Access(ctx context.Context, uses []sqlschema.Use) (out sqlschema.Script, err error) {
	const op = "read the privileges"
	var namespaces, names []string
	for _, u := range uses {
		namespace, name := sqlschema.SplitName(u.Table.Name)
		namespaces, names = append(namespaces, namespace), append(names, name)
	}
	tables, err := c.query(ctx, tableAccessSQL, textArray(namespaces), textArray(names), c.options.Publication)
	if err != nil {
		return out, c.failSetup(op, err)
	}
	rows, err := c.query(ctx, serverAccessSQL, c.options.Schema, c.options.Publication)
	if err != nil {
		return out, c.failSetup(op, err)
	}
	server, role := rows[0], quoteIdent(c.config.User)
	add := func(format string, args ...any) {
		out.Statements = append(out.Statements, fmt.Sprintf(format, args...))
	}
	out.Statements = grantStatements(uses, tables, role)
	writes := slices.ContainsFunc(uses, func(u sqlschema.Use) bool { return u.Writes || u.Deletes })
	if writes && server[3] == nil {
		add("CREATE SCHEMA %s AUTHORIZATION %s", quoteIdent(c.options.Schema), role)
	} else if writes && !server.bool(3) {
		add("GRANT USAGE, CREATE ON SCHEMA %s TO %s", quoteIdent(c.options.Schema), role)
	}
	if c.options.Mode == ModeLogical {
		out.Statements = append(out.Statements, publicationStatements(uses, tables, server, quoteIdent(c.options.Publication))...)
		switch {
		case server.bool(0):
		case server.bool(1):
			add("GRANT rds_replication TO %s", role)
		default:
			add("ALTER ROLE %s REPLICATION", role)
		}
		if !server.bool(7) {
			out.Remarks = append(out.Remarks, "wal_level is not logical; run ALTER SYSTEM SET wal_level = logical and restart the server, or set options.mode to poll")
		}
		if server.bool(8) {
			add("ALTER SYSTEM SET max_slot_wal_keep_size = '%dMB'", c.options.MaxWALMB)
			add("SELECT pg_reload_conf()")
		}
	}
	if !server.bool(2) && slices.ContainsFunc(uses, func(u sqlschema.Use) bool { return u.SkipsTriggers }) {
		add("GRANT SET ON PARAMETER session_replication_role TO %s", role)
	}
	return out, nil
}

// grantStatements returns the missing grants, with one statement for all objects that lack the same. rows are
// those of tableAccessSQL.
func grantStatements(uses []sqlschema.Use, rows []row, role string) (statements []string) {
	var kinds []string
	objects := map[string][]string{}
	need := func(kind string, names ...string) {
		for _, name := range names {
			if objects[kind] == nil {
				kinds = append(kinds, kind)
			}
			if !slices.Contains(objects[kind], name) {
				objects[kind] = append(objects[kind], name)
			}
		}
	}
	for i, u := range uses {
		namespace, name := sqlschema.SplitName(u.Table.Name)
		if !rows[i].bool(0) {
			need("USAGE ON SCHEMA", quoteIdent(namespace))
		}
		held := parseTextArray(rows[i][1])
		if missing := slices.DeleteFunc(u.Privileges(), func(p string) bool { return slices.Contains(held, p) }); len(missing) > 0 {
			need(strings.Join(missing, ", ")+" ON", quoteIdent(namespace, name))
		}
		if !u.Writes {
			continue
		}
		// An identity column does not need the privilege, but the check of its sequence does.
		need("USAGE ON SEQUENCE", parseTextArray(rows[i][2])...)
		for _, column := range u.Table.Columns {
			if u.New && column.Sequence != nil {
				need("USAGE ON SEQUENCE", column.Sequence.Name)
			}
		}
	}
	for _, kind := range kinds {
		statements = append(statements, "GRANT "+kind+" "+sqlschema.List(objects[kind])+" TO "+role)
	}
	return statements
}

// publicationStatements publishes the tables. Their replica identity comes first, because a published table
// without one refuses updates.
func publicationStatements(uses []sqlschema.Use, rows []row, server row, publication string) (statements []string) {
	var missing []string
	partitioned := false
	for i, u := range uses {
		table, identity := quoteIdent(sqlschema.SplitName(u.Table.Name)), parseTextArray(rows[i][5])
		needed := u.Table.Key()
		if u.Parent != "" {
			needed = []string{u.Parent}
		}
		if u.New {
			identity = u.Table.PrimaryKey
		}
		if slices.ContainsFunc(needed, func(name string) bool { return !slices.Contains(identity, name) }) {
			for _, name := range append([]string{table}, parseTextArray(rows[i][6])...) {
				statements = append(statements, "ALTER TABLE "+name+" REPLICA IDENTITY FULL")
			}
		}
		if partitioned = partitioned || rows[i].bool(4); !rows[i].bool(3) && !server.bool(6) && !slices.Contains(missing, "ONLY "+table) {
			missing = append(missing, "ONLY "+table) // its inheritance children may have no key
		}
	}
	if !server.bool(4) {
		return append(statements, "CREATE PUBLICATION "+publication+" FOR TABLE "+sqlschema.List(missing)+" WITH (publish_via_partition_root = true)")
	}
	if partitioned && !server.bool(5) {
		statements = append(statements, "ALTER PUBLICATION "+publication+" SET (publish_via_partition_root = true)")
	}
	if len(missing) > 0 {
		statements = append(statements, "ALTER PUBLICATION "+publication+" ADD TABLE "+sqlschema.List(missing))
	}
	return statements
}

// Exec implements sqlschema.Database. Its error has the server's own message.
func (c *connection) Exec(ctx context.Context, statements []string) error {
	return c.session(ctx, func(ctx context.Context, s session) error {
		for _, statement := range statements {
			if _, err := s.query(ctx, statement); err != nil {
				return fmt.Errorf("%.80q: %w", statement, err)
			}
		}
		return nil
	})
}
