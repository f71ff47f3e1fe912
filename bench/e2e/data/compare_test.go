//go:build servers

package data_test

import (
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
)

// table is a table of the source, as its catalog describes it.
type table struct {
	name    string
	columns []column
	// isParent means that a foreign key refers to the table.
	isParent bool
}

type column struct {
	name, typ            string
	isKey, isAuto, isRef bool
}

func quote(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// catalogQueries return a row for each stored column: table, column, type, and whether it is in the primary key, gets
// a generated value, is in a foreign key, and belongs to a table that a foreign key refers to.
var catalogQueries = map[string]string{
	postgres: `
SELECT t.relname, attname, format_type(coalesce(nullif(y.typbasetype, 0), atttypid), NULL),
  (SELECT count(*) FROM pg_constraint WHERE conrelid = t.oid AND contype = 'p' AND attnum = ANY (conkey)),
  (attidentity <> '' OR coalesce(pg_get_expr(adbin, adrelid) ~ 'nextval|uuid', false))::int,
  (SELECT count(*) FROM pg_constraint WHERE conrelid = t.oid AND contype = 'f' AND attnum = ANY (conkey)),
  (SELECT count(*) FROM pg_constraint WHERE confrelid = t.oid)
FROM pg_class t JOIN pg_attribute ON attrelid = t.oid JOIN pg_type y ON y.oid = atttypid LEFT JOIN pg_attrdef ON adrelid = t.oid AND adnum = attnum
WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p') AND NOT relispartition AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
ORDER BY 1, attnum`,
	mysql: `
SELECT table_name, column_name, data_type, column_key = 'PRI', extra = 'auto_increment',
  (SELECT count(referenced_table_name) FROM information_schema.key_column_usage k WHERE k.table_name = c.table_name AND k.column_name = c.column_name),
  (SELECT count(*) FROM information_schema.key_column_usage WHERE referenced_table_name = c.table_name)
FROM information_schema.columns c JOIN information_schema.tables USING (table_schema, table_name)
WHERE table_schema = 'shop' AND table_type = 'BASE TABLE' AND generation_expression = '' ORDER BY 1, ordinal_position`,
	sqlite: `
SELECT t.name, c.name, lower(c.type), pk, pk > 0 AND t.sql LIKE '%AUTOINCREMENT%',
  (SELECT count(*) FROM pragma_foreign_key_list(t.name) WHERE "from" = c.name),
  (SELECT count(*) FROM sqlite_master o, pragma_foreign_key_list(o.name) k WHERE k."table" = t.name)
FROM sqlite_master t, pragma_table_info(t.name) c WHERE t.type = 'table' AND t.name NOT LIKE 'sqlite_%' ORDER BY 1, cid`,
}

func (s *site) tables() (all []*table) {
	for _, r := range s.query("%s", catalogQueries[s.kind]) {
		if len(all) == 0 || all[len(all)-1].name != *r[0] {
			all = append(all, &table{name: *r[0], isParent: *r[6] != "0"})
		}
		t := all[len(all)-1]
		t.columns = append(t.columns, column{name: *r[1], typ: *r[2], isKey: *r[3] != "0", isAuto: *r[4] != "0", isRef: *r[5] != "0"})
	}
	return all
}

// asText returns an expression for the exact content of a column.
func (s *site) asText(c column) string {
	name := quote(c.name)
	binary := c.typ == "bytea" || strings.HasSuffix(c.typ, "blob")
	switch {
	case binary && s.kind == postgres:
		return "upper(encode(" + name + ", 'hex'))"
	case binary:
		return "CASE WHEN " + name + " IS NOT NULL THEN hex(" + name + ") END"
	case s.kind == mysql:
		return "CAST(" + name + " AS char)"
	case s.kind == sqlite: // a cast would round to 15 digits
		return fmt.Sprintf("CASE typeof(%[1]s) WHEN 'real' THEN +%[1]s ELSE CAST(%[1]s AS text) END", name)
	case c.typ == "ARRAY" || strings.HasSuffix(c.typ, "[]"):
		return "to_json(" + name + ")::text"
	}
	return name + "::text"
}

var timeLayouts = []string{"2006-01-02 15:04:05Z07", time.DateTime, time.RFC3339, "2006-01-02 15:04:05Z07:00"}

// normalize returns the spelling of a value that is the same in all kinds of databases.
func normalize(c column, text string) string {
	switch {
	case c.typ == "boolean":
		return strings.NewReplacer("true", "1", "false", "0").Replace(text)
	case c.typ == "numeric" || c.typ == "decimal":
		if n, ok := new(big.Rat).SetString(text); ok {
			return n.String()
		}
	case strings.HasPrefix(c.typ, "double"):
		if f, err := strconv.ParseFloat(text, 64); err == nil {
			return fmt.Sprint(f)
		}
	case strings.HasPrefix(c.typ, "timestamp") || c.typ == "datetime":
		for _, layout := range timeLayouts {
			if t, err := time.Parse(layout, text); err == nil {
				return t.UTC().Format(time.RFC3339Nano)
			}
		}
	case strings.HasPrefix(c.typ, "json") || strings.HasSuffix(c.typ, "[]"):
		var v any
		if json.Unmarshal([]byte(text), &v) == nil {
			return fmt.Sprintf("%#v", v)
		}
	}
	return text
}

// cells returns the rows of a table by their keys. With mixed, values are normalized.
func (s *site) cells(t *table, mixed bool) map[string][]string {
	var list []string
	for _, c := range t.columns {
		list = append(list, s.asText(c))
	}
	rows := map[string][]string{}
	for _, r := range s.query("SELECT %s FROM %s", strings.Join(list, ", "), quote(t.name)) {
		var key string
		row := make([]string, len(r))
		for i, c := range t.columns {
			if row[i] = "NULL"; r[i] != nil && mixed {
				row[i] = "'" + normalize(c, *r[i]) + "'"
			} else if r[i] != nil {
				row[i] = "'" + *r[i] + "'"
			}
			if c.isKey {
				key += row[i]
			}
		}
		rows[key] = row
	}
	return rows
}

// comparison is the result of comparing two databases. Each cell of a row that one of them lacks differs.
type comparison struct {
	rows, cells, differing int
	examples               []string
}

func compare(tables []*table, a, b *site) (c comparison) {
	for _, t := range tables {
		left, right := a.cells(t, a.kind != b.kind), b.cells(t, a.kind != b.kind)
		for key := range right {
			if left[key] == nil {
				left[key] = nil
			}
		}
		before := c.differing
		for key, row := range left {
			c.rows, c.cells = c.rows+1, c.cells+len(t.columns)
			if row == nil || right[key] == nil {
				if c.differing += len(t.columns); c.differing-before <= 3*len(t.columns) {
					c.examples = append(c.examples, fmt.Sprintf("%s %s: at %s %t, at %s %t", t.name, key, a.name, row != nil, b.name, right[key] != nil))
				}
				continue
			}
			for i, column := range t.columns {
				if row[i] == right[key][i] {
					continue
				}
				if c.differing++; c.differing-before <= 5 {
					c.examples = append(c.examples, fmt.Sprintf("%s %s %s: %.80s and %.80s", t.name, key, column.name, row[i], right[key][i]))
				}
			}
		}
	}
	slices.Sort(c.examples)
	return c
}

// patience is how long the databases may differ without progress.
const patience = 3 * time.Minute

// awaitEqual waits until no cell differs and no agent has a hold.
func awaitEqual(t *testing.T, stage string, tables []*table, a, b *site) {
	t.Helper()
	began, progress, fewest := time.Now(), time.Now(), 0
	for {
		compared := time.Now()
		c := compare(tables, a, b)
		if c.differing == 0 {
			if a.agent.CheckNoHolds() == nil && b.agent.CheckNoHolds() == nil {
				t.Logf("%s: %d tables, %d rows, %d cells, 0 differing, 0 holds, after %.0f s", stage, len(tables), c.rows, c.cells, time.Since(began).Seconds())
				return
			}
		}
		if c.differing != fewest {
			fewest, progress = c.differing, time.Now()
		}
		if time.Since(progress) > patience {
			t.Fatalf("%s: %d of %d cells differ\n%s\n%.6000s\n%.6000s", stage, c.differing, c.cells, strings.Join(c.examples, "\n"),
				a.reportHolds()+a.report("status", "--details"), b.reportHolds()+b.report("status", "--details"))
		}
		time.Sleep(max(300*time.Millisecond, 2*time.Since(compared)))
	}
}

// await waits until get returns want.
func (s *site) await(what, want string, get func() string) {
	s.t.Helper()
	if got := ""; !rig.Reaches(patience, func() bool { got = get(); return got == want }) {
		s.t.Fatalf("site %s: %s: got %q, want %q\n%s", s.name, what, got, want, s.reportHolds()+s.report("status", "--details"))
	}
}
