package mysql

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
)

// InnoDB performs the actions of foreign keys itself, so the binary log has only the change of the parent row. See
// https://dev.mysql.com/doc/refman/8.4/en/innodb-and-mysql-replication.html. A table therefore also watches the
// tables from which an action can reach it.

// effects is a set of things that foreign keys may have done to a synced table.
type effects uint8

const (
	rowsDeleted effects = 1 << iota
	rowsNulled          // one of cascades.nullable was set to NULL
	rowsChanged         // any column was changed, or a child row
)

// tableName names a table in the binary log.
type tableName struct{ database, table string }

// cascades describes how changes of other rows reach a synced table.
type cascades struct {
	ancestors map[tableName]*ancestor
	// onAnyDelete follows from an ancestor whose own foreign keys are hidden from the user.
	onAnyDelete effects
	// nullable has the quoted columns of the table that an action sets to NULL.
	nullable []string
}

// ancestor is a table whose changes can start a cascade.
type ancestor struct {
	onDelete, onUpdate effects
	// referenced has the ordinals of the columns whose update has the effects. It is nil if they are unknown.
	referenced []int
	mention    *regexp.Regexp
}

// foreignKey is a foreign key with its actions, which are "", "CASCADE" or "SET NULL".
type foreignKey struct {
	columns, targets   []string
	parent             tableName
	onDelete, onUpdate string
}

// tableKeys is what cascades need to know about a table. It is zero if the user may not see the table.
type tableKeys struct {
	columns     []string
	foreignKeys []foreignKey
}

const (
	namePattern   = "`(?:[^`]|``)+`"
	listPattern   = `\(((?:` + namePattern + `,? ?)+)\)`
	actionPattern = `(?:(CASCADE|SET NULL)|RESTRICT|NO ACTION|SET DEFAULT)`
)

var (
	quotedName     = regexp.MustCompile(namePattern)
	foreignKeyLine = regexp.MustCompile(`FOREIGN KEY ` + listPattern + ` REFERENCES (` + namePattern + `(?:\.` + namePattern + `)?) ` + listPattern +
		`(?: ON DELETE ` + actionPattern + `)?(?: ON UPDATE ` + actionPattern + `)?`)
)

// parseForeignKeys returns the foreign keys in the output of SHOW CREATE TABLE for a table of a database.
func parseForeignKeys(database, definition string) (keys []foreignKey) {
	for _, m := range foreignKeyLine.FindAllStringSubmatch(definition, -1) {
		parent := append([]string{database}, unquoteNames(m[2])...)
		keys = append(keys, foreignKey{
			columns: unquoteNames(m[1]), parent: tableName{parent[len(parent)-2], parent[len(parent)-1]}, targets: unquoteNames(m[3]),
			onDelete: m[4], onUpdate: m[5],
		})
	}
	return keys
}

func unquoteNames(list string) []string {
	names := quotedName.FindAllString(list, -1)
	for i, name := range names {
		names[i] = strings.ReplaceAll(name[1:len(name)-1], "``", "`")
	}
	return names
}

// loadCascades reads the foreign keys of a table, its child tables and their ancestors.
func (c *connection) loadCascades(ctx context.Context, l *sqltable.Layout) (*cascades, error) {
	var family []tableName
	for _, member := range l.Family() {
		family = append(family, tableName{member.Database, member.Table})
	}
	tables := map[tableName]tableKeys{}
	for queue := slices.Clone(family); len(queue) > 0; queue = queue[1:] {
		if _, loaded := tables[queue[0]]; loaded {
			continue
		}
		keys, err := c.loadKeys(ctx, queue[0])
		if err != nil {
			return nil, err
		}
		tables[queue[0]] = keys
		for _, k := range keys.foreignKeys {
			if k.onDelete != "" || k.onUpdate != "" {
				queue = append(queue, k.parent)
			}
		}
	}
	return planCascades(family, tables), nil
}

// loadKeys uses SHOW CREATE TABLE, because information_schema hides the actions from some users who may read the table.
func (c *connection) loadKeys(ctx context.Context, name tableName) (keys tableKeys, err error) {
	rows, err := c.Query(ctx, "SHOW CREATE TABLE "+sqltable.Quote(name.database)+"."+sqltable.Quote(name.table))
	if err != nil {
		if e := c.Classify(err); e.Class == connectors.ClassDenied || e.Class == connectors.ClassInvalid {
			return keys, nil
		}
		return keys, err
	}
	for line := range strings.Lines(rows[0].Text(1)) {
		if strings.HasPrefix(line, "  `") {
			keys.columns = append(keys.columns, unquoteNames(line)[0])
		}
	}
	keys.foreignKeys = parseForeignKeys(name.database, rows[0].Text(1))
	return keys, nil
}

// planCascades returns the cascades of family[0], whose child tables are the rest of family.
func planCascades(family []tableName, tables map[tableName]tableKeys) *cascades {
	p := planner{tables: tables, cascades: &cascades{ancestors: map[tableName]*ancestor{}}}
	for i, name := range family {
		for _, k := range tables[name].foreignKeys {
			if i > 0 && k.parent == family[0] {
				continue // that is a change of the same record
			}
			byAction := map[string]effects{"CASCADE": rowsDeleted, "SET NULL": rowsNulled}
			onDelete, onUpdate := byAction[k.onDelete], byAction[k.onUpdate]
			if onUpdate == rowsDeleted {
				onUpdate |= rowsChanged // the columns may be part of the key
			}
			if i > 0 {
				onDelete, onUpdate = min(onDelete, 1)*rowsChanged, min(onUpdate, 1)*rowsChanged
			} else if (onDelete|onUpdate)&rowsNulled != 0 {
				p.nullable = append(p.nullable, sqltable.Quote(k.columns[0]))
			}
			p.watchDeletes(k.parent, onDelete)
			p.watchUpdates(k.parent, k.targets, onUpdate)
		}
	}
	return p.cascades
}

type planner struct {
	*cascades
	tables map[tableName]tableKeys
}

func (p planner) ancestor(name tableName) *ancestor {
	if p.ancestors[name] == nil {
		p.ancestors[name] = &ancestor{mention: wordPattern(name.table)}
	}
	return p.ancestors[name]
}

// watchDeletes gives the effects to everything that deletes a row of a table.
func (p planner) watchDeletes(name tableName, e effects) {
	if e == 0 || p.ancestor(name).onDelete&e == e {
		return
	}
	p.ancestors[name].onDelete |= e
	if p.tables[name].columns == nil {
		p.onAnyDelete |= e
	}
	for _, k := range p.tables[name].foreignKeys {
		if k.onDelete == "CASCADE" {
			p.watchDeletes(k.parent, e)
		}
	}
}

// watchUpdates gives the effects to everything that changes one of a table's columns.
func (p planner) watchUpdates(name tableName, columns []string, e effects) {
	if e == 0 {
		return
	}
	a, keys := p.ancestor(name), p.tables[name]
	grown := a.onUpdate&e != e
	a.onUpdate |= e
	for i, column := range keys.columns {
		if containsName(columns, column) && !slices.Contains(a.referenced, i) {
			a.referenced, grown = append(a.referenced, i), true
		}
	}
	for _, k := range keys.foreignKeys {
		if !grown || !slices.ContainsFunc(k.columns, func(c string) bool { return containsName(columns, c) }) {
			continue
		}
		if k.onUpdate != "" {
			p.watchUpdates(k.parent, k.targets, a.onUpdate)
		}
		if k.onDelete == "SET NULL" {
			p.watchDeletes(k.parent, a.onUpdate)
		}
	}
}

func containsName(columns []string, name string) bool {
	return slices.ContainsFunc(columns, func(c string) bool { return strings.EqualFold(c, name) })
}

// condition returns the SQL condition for the rows that may have changed.
func (c *cascades) condition(e effects) string {
	if e&rowsChanged != 0 || len(c.nullable) == 0 {
		return "1 = 1"
	}
	return "(" + strings.Join(c.nullable, " IS NULL OR ") + " IS NULL)"
}
