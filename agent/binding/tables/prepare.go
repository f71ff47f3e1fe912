package tables

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file plans the SQL statements that make a database ready for a sync. It starts at Prepare. New tables and columns follow
// the pact's description of the source, which is the database that the pact was generated from. Anything that cannot be
// reproduced in this database becomes a remark for the user.

// Prepare returns the script that adds everything the database lacks to sync the places: tables, columns, ranges of ids for its
// sequences, and access for the connection's user. Prepare itself only reads the database. It also fills in the definitions of
// the new tables in places.
func Prepare(ctx context.Context, db sqlschema.Database, s *sqlschema.Schema, places []*Place, role Role) (sqlschema.Script, error) {
	for _, place := range places {
		if t := place.Table; !place.New && Unusable(s, t) != "" {
			return sqlschema.Script{}, fmt.Errorf("table %s %s", t.Name, Unusable(s, t))
		}
	}
	collisions, err := Collisions(ctx, db, s, places, role)
	if err != nil {
		return sqlschema.Script{}, err
	}
	p := planner{DDL: sqlschema.DDL{Schema: s, Ranges: map[*sqlschema.Column]sqlschema.Range{}}, places: places, role: role, types: maps.Clone(s.Types)}
	if p.defaults, err = copyDefaults(ctx, db, s, places, role.Other); err != nil {
		return sqlschema.Script{}, err
	}
	p.plan()
	for _, c := range collisions {
		if p.moves = append(p.moves, c.Statements...); len(c.Statements) == 0 {
			p.notes.Add("the ids "+c.Problem, c.Column)
		}
	}
	for _, place := range families(places) {
		advances, err := advanceOwnSequences(ctx, db, s, place)
		if err != nil {
			return sqlschema.Script{}, err
		}
		p.moves = append(p.moves, advances...)
		p.keepIDs(place, collisions)
	}
	access, err := db.Access(ctx, p.uses)
	if err != nil {
		return sqlschema.Script{}, err
	}
	// Settings of the server come last, so that the rest succeeds without the right to change them.
	var settings []string
	for _, statement := range p.moves {
		if strings.HasPrefix(statement, "PRAGMA writable_schema") {
			p.notes.Add("the statements add AUTOINCREMENT to existing tables, so back the file up first; if sqlite3 refuses to modify sqlite_master, let Entente run them", "")
		}
		if !strings.HasPrefix(statement, "SET ") {
			p.Add(statement)
		} else if !slices.Contains(settings, statement) {
			settings = append(settings, statement)
			p.notes.Add(interleaveNote(s), "")
		}
	}
	if slices.ContainsFunc(places, func(place *Place) bool { return place.New && place.View.Table != nil }) {
		p.notes.Add("triggers, check constraints and indexes other than keys are not copied; if the source's tables have any, create them here too, "+
			"or for triggers have the source change the setting Triggers to run", "")
	}
	if s.Hidden != "" && slices.ContainsFunc(places, func(place *Place) bool { return place.New }) {
		p.notes.Add(s.Hidden, "")
	}
	return sqlschema.Script{
		Statements: slices.Concat(p.Statements(), access.Statements), Optional: slices.Concat(access.Optional, settings), Remarks: append(p.notes.Lines(), access.Remarks...),
	}, nil
}

// copyDefaults returns the default expressions that the columns of new tables can take over from the source database, whose
// schema is other. other is nil for a partner's database, so a partner's SQL is never run.
func copyDefaults(ctx context.Context, db sqlschema.Database, s *sqlschema.Schema, places []*Place, other *sqlschema.Schema) (map[*pact.Column]string, error) {
	defaults := map[*pact.Column]string{}
	evaluator, ok := db.(sqlschema.Evaluator)
	if !ok || other == nil || other.Dialect != s.Dialect {
		return defaults, nil
	}
	for _, place := range families(places) {
		if !place.New || place.View.Table == nil || other.Table(place.View.Table.Name) == nil {
			continue
		}
		for _, c := range other.Table(place.View.Table.Name).Columns {
			f := lists.Find(ordered(place.View), func(f *pact.Field) bool { return f.Column != nil && f.Column.Name == c.Name })
			if f == nil || c.Expression == "" {
				continue
			}
			if ok, err := evaluator.CanEvaluate(ctx, c.Expression); err != nil {
				return nil, err
			} else if ok {
				defaults[f.Column] = c.Expression
			}
		}
	}
	return defaults, nil
}

// interleaveNote returns the remark about the server settings with which two MySQL sites take turns in generating ids.
func interleaveNote(s *sqlschema.Schema) string {
	note := "auto_increment_increment and auto_increment_offset are needed only if another side has MySQL too, which must have another server; " +
		"they apply to the whole server, and only to new sessions, so let the applications reconnect"
	if s.MariaDB {
		note += "; also add both to the server's configuration, or a restart undoes them"
	}
	return note
}

// Unusable returns why a table cannot be synced and what to do, or "".
func Unusable(s *sqlschema.Schema, t *sqlschema.Table) string {
	if t.Unsupported != "" || t.Key() != nil {
		return t.Unsupported
	}
	var columns []string
	for _, key := range t.ForeignKeys {
		columns = append(columns, key.Columns...)
	}
	alter := "ALTER TABLE " + s.QuoteTable(t.Name) + " ADD "
	switch {
	case s.Dialect == sqlkit.SQLite:
		return "has no key; create a unique index on NOT NULL columns, or create the table again with a primary key"
	case len(t.Unique) > 0:
		return "has no key; if the columns have no NULL, run: " + alter + "PRIMARY KEY " + s.QuoteList(t.Unique[0])
	case len(columns) == len(t.Columns):
		return "has no key; if no row is there twice, run: " + alter + "PRIMARY KEY " + s.QuoteList(columns)
	case s.Dialect == sqlkit.MySQL:
		return "has no key; add a primary key, as in: " + alter + "row_id bigint AUTO_INCREMENT PRIMARY KEY"
	}
	return "has no key; add a primary key, as in: " + alter + "row_id bigint GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY"
}

// Notes collects remarks for the user. A remark that applies to many columns is printed once, with a list of the columns.
type Notes struct {
	texts    []string
	subjects map[string][]string
}

// Add adds a remark about a subject, which may be "".
func (n *Notes) Add(text, subject string) {
	if n.subjects == nil {
		n.subjects = map[string][]string{}
	}
	if _, known := n.subjects[text]; !known {
		n.texts, n.subjects[text] = append(n.texts, text), nil
	}
	if subject != "" {
		n.subjects[text] = lists.Add(n.subjects[text], subject)
	}
}

// Lines returns one line for each remark, which begins with the remark's subjects. If many columns merely accept more values
// than their source, only the first five are named.
func (n *Notes) Lines() (lines []string) {
	const namedMax = 5
	for _, text := range n.texts {
		switch subjects := n.subjects[text]; {
		case len(subjects) > namedMax+1 && strings.HasPrefix(text, "to the source: "):
			text = fmt.Sprintf("%s and %d more: %s", strings.Join(subjects[:namedMax], ", "), len(subjects)-namedMax, text)
		case len(subjects) > 0:
			text = strings.Join(subjects, ", ") + ": " + text
		}
		lines = append(lines, text)
	}
	return lines
}

// planner defines the tables and columns that are missing.
type planner struct {
	sqlschema.DDL
	places []*Place
	role   Role

	// types has the values of each enum type, by name. It includes the types that are planned but not created yet.
	types map[string][]string
	// defaults is the result of copyDefaults.
	defaults map[*pact.Column]string
	// added has the new columns of existing tables.
	added map[*Place][]*sqlschema.Column
	// follows maps a new column of a foreign key to its target column, whose type it must have.
	follows map[*sqlschema.Column]*sqlschema.Column
	// uses says how the agent uses each table, which determines the access that it needs.
	uses []sqlschema.Use
	// moves has the statements that move sequences into this site's range of ids.
	moves []string
	notes Notes
}

// plan adds the statements that widen existing columns, create the missing tables and add the missing columns.
func (p *planner) plan() {
	p.added, p.follows = map[*Place][]*sqlschema.Column{}, map[*sqlschema.Column]*sqlschema.Column{}
	all, parents := families(p.places), map[*Place]*Place{}
	for _, place := range p.places {
		for _, child := range place.Children {
			parents[child] = place
		}
	}
	for _, place := range all {
		p.widen(place)
	}
	for _, place := range all {
		p.defineColumns(place)
	}
	keys := map[*Place][]sqlschema.ForeignKey{}
	for _, place := range all {
		keys[place] = p.foreignKeys(place, parents[place])
	}
	// A target column may itself take its type from another column, so this is repeated once for each table.
	for range all {
		for c, target := range p.follows {
			c.Type = target.Type
		}
	}
	for _, place := range all {
		p.uses = append(p.uses, p.use(place, cmp.Or(parents[place], place)))
		if place.New {
			place.Table.ForeignKeys = keys[place]
			p.confine(place)
			p.CreateTable(place.Table)
		}
		for _, c := range p.added[place] {
			if i := slices.IndexFunc(keys[place], func(key sqlschema.ForeignKey) bool { return slices.Equal(key.Columns, []string{c.Name}) }); i >= 0 {
				p.AddColumn(place.Table, c, &keys[place][i])
			} else {
				p.AddColumn(place.Table, c, nil)
			}
		}
	}
}

// use describes what the agent does with the table of a place. For a child table, owner is the place of its parent. Otherwise
// owner is the place itself.
func (p *planner) use(place, owner *Place) sqlschema.Use {
	view, skips := owner.View, IsCopy(owner.View)
	u := sqlschema.Use{Table: place.Table, New: place.New, Parent: place.Parent, StableKeys: owner.HasStableKeys()}
	for _, site := range view.Members {
		// Changes come from the other members. If the pact has only one member, they come from that member's other systems.
		if !owner.SendsOnly() && (site != p.role.Site || len(view.Members) == 1) {
			u.Deletes = u.Deletes || view.MayDelete(site)
			u.Writes = u.Writes || slices.ContainsFunc(view.Fields, func(f pact.Field) bool { return len(f.Writers) == 0 || slices.Contains(f.Writers, site) })
		}
	}
	if owner.scope != nil {
		skips, u.StableKeys = owner.scope["triggers"] != sqlkit.TriggersRun, owner.scope["stable_keys"] == "true"
	}
	u.SkipsTriggers = skips && u.Changes()
	return u
}

// defineColumns defines the missing columns of a place and, if its table is new, the keys.
func (p *planner) defineColumns(place *Place) {
	view, t := place.View, place.Table
	for _, f := range ordered(view) {
		switch name, needed := place.Columns[f.Name]; {
		case !needed:
			p.notes.Add("a table cannot hold such a field, so it is not synced", string(view.Record)+"."+string(f.Name))
		case t.Column(name) != nil || place.Children[f.Name] != nil:
		case place.New:
			t.Columns = append(t.Columns, p.column(place, f))
		case f.Column == nil && place.SendsOnly(): // nothing would ever fill it
		case f.Column != nil && place.bound[f.Name] != "":
			p.notes.Add("it was dropped or renamed, and is not added again", place.Qualify(name))
		default:
			p.added[place] = append(p.added[place], p.column(place, f))
		}
	}
	if !place.New {
		return
	}
	key := place.names(view.Key)
	if view.PrimaryKey {
		t.PrimaryKey = key
	} else {
		p.addGeneratedKey(t)
		t.Unique = append(t.Unique, key)
	}
	if view.Table != nil {
		for _, fields := range view.Table.Unique {
			t.Unique = append(t.Unique, place.names(fields))
		}
	}
	if place.ForeignID != "" {
		t.Unique = append(t.Unique, []string{place.Columns[place.ForeignID]})
	}
	t.Unique = slices.DeleteFunc(t.Unique, func(columns []string) bool {
		return len(columns) == 0 || slices.ContainsFunc(columns, func(name string) bool { return t.Column(name) == nil })
	})
	if p.limitSequences(place); p.Dialect == sqlkit.MySQL {
		p.limitRowSize(place)
	}
}

// limitRowSize turns the last varchar columns of a wide table into texts, which do not count toward MySQL's limit
// of 65,535 bytes for a row.
func (p *planner) limitRowSize(place *Place) {
	room := 50_000 // the rest is for indexed columns and other types
	for _, f := range ordered(place.View) {
		c, length := place.Column(f.Name), 0
		if c == nil || isIndexed(place.View, f) || f.Name == place.ForeignID {
			continue
		}
		if _, err := fmt.Sscanf(c.Type, "varchar(%d)", &length); err == nil && 4*length > room {
			c.Type = "mediumtext CHARACTER SET utf8mb4"
		} else {
			room -= 4 * length
		}
	}
}

// isIndexed reports whether the column of a field is part of a primary, unique or foreign key.
func isIndexed(view *pact.Pact, f *pact.Field) bool {
	has := func(fields []crdt.Field) bool { return slices.Contains(fields, f.Name) }
	inConstraint := view.Table != nil && (slices.ContainsFunc(view.Table.Unique, has) ||
		slices.ContainsFunc(view.Table.ForeignKeys, func(key pact.ForeignKey) bool { return has(key.Fields) }))
	return has(view.Key) || f.To != "" || inConstraint
}

func (p *Place) names(fields []crdt.Field) (names []string) {
	for _, f := range fields {
		names = append(names, p.Columns[f])
	}
	return names
}

// addGeneratedKey gives a new table a primary key that the database generates. The column is named id, or row_id if that name is
// taken.
func (p *planner) addGeneratedKey(t *sqlschema.Table) {
	id := &sqlschema.Column{Name: "id", Type: "bigint", NotNull: true, Generate: sqlschema.GenerateSequence}
	for slices.ContainsFunc(t.Columns, func(c *sqlschema.Column) bool { return strings.EqualFold(c.Name, id.Name) }) {
		id.Name = "row_" + id.Name
	}
	if p.Dialect == sqlkit.SQLite {
		id.Type = "INTEGER"
	}
	t.Columns, t.PrimaryKey = slices.Insert(t.Columns, 0, id), []string{id.Name}
}

// limitSequences removes from a new table the sequences that its database cannot have. MySQL allows one sequence per table, on
// an integer column. SQLite has a sequence only for the primary key, and an INTEGER primary key always has that sequence.
func (p *planner) limitSequences(place *Place) {
	t := place.Table
	count := 0
	for _, c := range t.Columns {
		isKey := slices.Equal(t.PrimaryKey, []string{c.Name})
		if p.Dialect == sqlkit.SQLite && isKey && (strings.EqualFold(c.Type, "integer") || c.Generate == sqlschema.GenerateSequence) {
			c.Type, c.Generate = "INTEGER", sqlschema.GenerateSequence
			continue
		}
		if c.Generate != sqlschema.GenerateSequence {
			continue
		}
		if count++; p.Dialect == sqlkit.SQLite || p.Dialect == sqlkit.MySQL && (count > 1 || !strings.Contains(strings.ToLower(c.Type), "int")) {
			c.Generate = ""
			p.notes.Add("this database cannot generate the numbers, so an application must supply them", t.Name+"."+c.Name)
		}
	}
}

// keepIDs keeps an existing SQLite table from giving the id of a deleted row to a new row. The other side would take that for an
// edit, and its rows that refer to the old row would then belong to the new one. The statements of a collision do that too.
func (p *planner) keepIDs(place *Place, collisions []Collision) {
	if place.New || !place.View.PrimaryKey || len(place.View.Key) != 1 {
		return
	}
	c := place.Column(place.View.Key[0])
	if c == nil || c.Sequence == nil || !c.Sequence.Fixed {
		return
	}
	switch name := place.Qualify(c.Name); {
	case slices.ContainsFunc(collisions, func(other Collision) bool { return other.Column == name && len(other.Statements) > 0 }):
	case c.Sequence.KeyClause == "" || place.SendsOnly():
		p.notes.Add("SQLite gives the id of a deleted row to the next one, which the other side then takes for the old row; "+
			"declare the key as INTEGER PRIMARY KEY AUTOINCREMENT", name)
	default:
		p.moves = append(p.moves, p.KeepIDs(place.Table, c)...)
	}
}

// confine gives each sequence of a new table the range of ids that this site may generate.
func (p *planner) confine(place *Place) {
	for _, f := range ordered(place.View) {
		c := place.Column(f.Name)
		if c == nil || c.Generate != sqlschema.GenerateSequence {
			continue
		}
		share, ok := shareOf(p.Schema, place, f, c, p.role)
		r, problem := share.idRange()
		switch {
		case !ok || share.index == 0 && p.Dialect != sqlkit.MySQL:
		case problem != "":
			p.notes.Add("the ids "+problem, place.Qualify(c.Name))
		case p.Interleave(r) != "":
			p.Ranges[c], p.moves = r, append(p.moves, p.Interleave(r))
		default:
			p.Ranges[c] = r
		}
	}
}

// column defines the column of a field.
func (p *planner) column(place *Place, f *pact.Field) *sqlschema.Column {
	view := place.View
	isKey := slices.Contains(view.Key, f.Name)
	indexed := isIndexed(view, f) || f.Name == place.ForeignID
	c := &sqlschema.Column{Name: place.Columns[f.Name], NotNull: isKey}
	source, described := SourceType(view, f)
	if !described {
		c.Type = sqlkit.TypeFor(string(f.Type), p.Dialect, indexed).Name
		return c
	}
	local := source.In(p.Dialect, indexed)
	c.Type, c.NotNull, c.Default, c.Generate = local.Name, isKey || f.Column.NotNull, f.Column.Default, f.Column.Generate
	// A column that the source computes is an ordinary column here, and receives the source's results.
	if c.Generate == sqlschema.GenerateComputed {
		c.Generate, c.NotNull = "", false
	}
	if c.Expression = p.defaults[f.Column]; c.Generate == sqlschema.GenerateOther && c.Expression == "" {
		advice := "add a default if an application inserts rows here"
		if place.New && source.Dialect == sqlkit.Postgres && p.Dialect == sqlkit.Postgres {
			advice = "if an application inserts rows here, create the tables with pg_dump --schema-only first"
		}
		p.notes.Add("the source's default cannot be copied; "+advice, place.Qualify(c.Name))
	}
	if c.IsTouched() && !p.Touches(c) {
		p.notes.Add("this database has no ON UPDATE CURRENT_TIMESTAMP, so an update here needs a trigger or the application to set the time", place.Qualify(c.Name))
	}
	if source.Dialect != p.Dialect && (strings.HasSuffix(f.Column.Type, "[]") || f.Column.Type == "set") {
		c.Default = nil // the default is written in the source's dialect
	}
	if p.Dialect == sqlkit.Postgres && strings.HasPrefix(f.Column.Type, "enum") && len(f.Column.Labels) > 0 {
		p.useEnum(place.Table, c, f.Column)
		return c
	}
	local.NotNull, local.Zone = c.NotNull || source.NotNull, source.Zone
	for _, loss := range Losses(view, f, source, local) {
		p.notes.Add(loss, place.Qualify(c.Name))
	}
	return c
}

// Losses describes the values that cannot pass unchanged between a field's source column and its local column. It extends
// [sqlkit.Losses] to keys and foreign keys.
func Losses(view *pact.Pact, f *pact.Field, source, local sqlkit.ColumnType) []string {
	if f.Type == pact.TypeRef {
		return sqlkit.ReferenceLosses(source, local)
	}
	isKey := slices.Contains(view.Key, f.Name)
	losses := sqlkit.Losses(source, local, isKey)
	if !isKey && view.Table != nil && slices.ContainsFunc(view.Table.ForeignKeys, func(key pact.ForeignKey) bool { return slices.Contains(key.Fields, f.Name) }) {
		losses = append(losses, sqlkit.ReferenceLosses(source, local)...)
	}
	return losses
}

// useEnum gives a column of PostgreSQL an enum type with the described labels. It plans to create the type if that is missing.
// If a label is too long for an enum, the column becomes a text.
func (p *planner) useEnum(t *sqlschema.Table, c *sqlschema.Column, described *pact.Column) {
	const labelBytesMax = 63
	suffix := ""
	if strings.HasSuffix(described.Type, "[]") {
		suffix = "[]"
	}
	if slices.ContainsFunc(described.Labels, func(label string) bool { return len(label) > labelBytesMax }) {
		c.Type = "text" + suffix
		return
	}
	namespace, table := sqlschema.SplitName(t.Name)
	base := cmp.Or(described.TypeName, table+"_"+c.Name)
	name := sqlschema.JoinName(namespace, p.LegalName(base))
	labels, exists := p.types[name]
	if exists && !slices.Equal(labels, described.Labels) || slices.ContainsFunc(p.places, func(place *Place) bool { return place.Table.Name == name }) {
		name = sqlschema.JoinName(namespace, p.LegalName(base+"_"+sqlkit.Digest(described.Labels...)[:4]))
		_, exists = p.types[name]
	}
	if c.Type = p.QuoteTable(name) + suffix; !exists {
		p.types[name] = described.Labels
		p.CreateEnum(name, described.Labels)
	}
}

// foreignKeys returns the constraints that the columns of a place should have. parent is set for a child table.
func (p *planner) foreignKeys(place, parent *Place) (keys []sqlschema.ForeignKey) {
	if parent != nil && place.New && place.View.Table == nil {
		c, target := &sqlschema.Column{Name: place.Parent, NotNull: true}, parent.Table.Column(parent.Table.Key()[0])
		place.Table.Columns, p.follows[c] = slices.Insert(place.Table.Columns, 1, c), target
		keys = append(keys, sqlschema.ForeignKey{Columns: []string{c.Name}, Table: parent.Table.Name, Targets: []string{target.Name}})
	}
	for _, described := range constraintsOf(place.View) {
		target := lists.Find(p.places, func(other *Place) bool { return other.View.Record == described.To })
		if target == nil {
			continue
		}
		key := sqlschema.ForeignKey{
			Columns: place.names(described.Fields), Table: target.Table.Name, Targets: target.names(described.Targets),
			OnDelete: described.OnDelete, OnUpdate: described.OnUpdate, Deferred: described.Deferred,
		}
		if len(key.Targets) == 0 && target.View.PrimaryKey {
			key.Targets = target.names(target.View.Key)
		} else if len(key.Targets) == 0 {
			key.Targets = target.Table.Key()
		}
		if p.follow(place, described.Fields, key, target.Table) {
			keys = append(keys, key)
		}
	}
	return keys
}

// follow records in p.follows which new columns of a foreign key must take the types of their targets. It reports whether the
// constraint can be created. That needs a unique index for the key in the target table, and all columns of the key must be new.
func (p *planner) follow(place *Place, fields []crdt.Field, key sqlschema.ForeignKey, target *sqlschema.Table) bool {
	sorted := func(names []string) []string { return slices.Sorted(slices.Values(names)) }
	if len(key.Targets) != len(key.Columns) || !slices.ContainsFunc(append([][]string{target.PrimaryKey}, target.Unique...), func(columns []string) bool {
		return slices.Equal(sorted(columns), sorted(key.Targets))
	}) {
		return false
	}
	created := &sqlschema.Table{Columns: p.added[place]}
	if place.New {
		created = place.Table
	}
	for i, name := range fields {
		f, _ := place.View.Field(name)
		c := created.Column(key.Columns[i])
		if c == nil {
			return false
		}
		if p.Dialect == sqlkit.MySQL || f.Type == pact.TypeRef || f.Column == nil {
			p.follows[c] = target.Column(key.Targets[i])
		}
	}
	return true
}

// constraintsOf returns the foreign keys that a pact describes. It adds a foreign key for each other reference, because a
// connector recognizes a reference only by its constraint.
func constraintsOf(view *pact.Pact) (keys []pact.ForeignKey) {
	if view.Table != nil {
		keys = slices.Clone(view.Table.ForeignKeys)
	}
	for _, f := range ordered(view) {
		fields := []crdt.Field{f.Name}
		if (f.Type == pact.TypeRef || f.IsForeignKey() && view.Table == nil) &&
			!slices.ContainsFunc(keys, func(key pact.ForeignKey) bool { return slices.Equal(key.Fields, fields) }) {
			keys = append(keys, pact.ForeignKey{Fields: fields, To: view.Target(f)})
		}
	}
	return keys
}
