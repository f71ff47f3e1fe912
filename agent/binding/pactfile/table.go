package pactfile

import (
	"cmp"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file reads and writes the keys `table` and `column`. A pact that was generated from an SQL database uses them to describe
// its tables, so that the other sites can create or find matching tables.

type table struct {
	Name        string         `yaml:"name,required" doc:"name of the table, without quotes; in PostgreSQL as schema.name unless the schema is public"`
	Dialect     string         `yaml:"dialect,required" as:"dialect" doc:"kind of database, in whose terms the columns' types are given"`
	Site        crdt.Site      `yaml:"site,required" doc:"site that has the table; its sequences keep their numbers"`
	Unique      [][]crdt.Field `yaml:"unique" doc:"fields of each unique constraint besides the key"`
	ForeignKeys []foreignKey   `yaml:"foreign_keys" doc:"foreign key constraints"`

	Parent       crdt.Field   `yaml:"parent" doc:"for the table of items: name by which its constraints refer to parent_column"`
	ParentColumn *column      `yaml:"parent_column" doc:"for the table of items: column that holds the key of the record; its default name is parent"`
	PrimaryKey   []crdt.Field `yaml:"primary_key" doc:"for the table of items: fields of its primary key; default: an id that each database generates"`
}

type foreignKey struct {
	Fields   []crdt.Field `yaml:"fields,required" doc:"fields that refer to another record"`
	To       crdt.Type    `yaml:"to,required" doc:"record type that they refer to"`
	Targets  []crdt.Field `yaml:"targets" doc:"its fields; default: its primary key"`
	OnDelete string       `yaml:"on_delete" as:"action" doc:"what the database does when the target is deleted; default: refuse"`
	OnUpdate string       `yaml:"on_update" as:"action" doc:"what the database does when the target's key changes; default: refuse"`
	Deferred bool         `yaml:"deferred" doc:"whether the constraint is checked at the end of a transaction"`
}

type column struct {
	Name       string   `yaml:"name" doc:"name of the column, without quotes; default: the field's name"`
	Type       string   `yaml:"type" doc:"type in the table's dialect, such as numeric(5,2), optionally followed by collate NAME; enum, enum[] or set for a type with labels"`
	TypeName   string   `yaml:"type_name" doc:"name of an enum type in PostgreSQL"`
	Labels     []string `yaml:"labels" doc:"values of an enum or set type"`
	Position   int      `yaml:"position" as:"limit" doc:"place among the table's columns"`
	NotNull    bool     `yaml:"not_null" doc:"whether the column is NOT NULL"`
	Default    *string  `yaml:"default" doc:"constant default, as a value and not as SQL"`
	Generate   string   `yaml:"generate" as:"generator" doc:"value that the database fills in"`
	PartnerIDs int64    `yaml:"partner_ids" as:"limit" doc:"lowest number that the sequences of the other sites generate; default: about half of the type's range"`
}

// table converts t, which is nil if the file has none.
func (t *table) table() *pact.Table {
	if t == nil {
		return nil
	}
	out := &pact.Table{Name: t.Name, Dialect: t.Dialect, Site: t.Site, Unique: t.Unique, Parent: t.Parent, PrimaryKey: t.PrimaryKey}
	out.ParentColumn = t.ParentColumn.column(string(t.Parent))
	for _, key := range t.ForeignKeys {
		out.ForeignKeys = append(out.ForeignKeys, pact.ForeignKey(key))
	}
	return out
}

// column converts c, which is nil if the file has none. field is its default name.
func (c *column) column(field string) *pact.Column {
	if c != nil {
		c.Name = cmp.Or(c.Name, field)
	}
	return (*pact.Column)(c)
}

// FormatTable returns the value of the key table, or "" for nil.
func FormatTable(t *pact.Table) string {
	if t == nil {
		return ""
	}
	var keys []string
	for _, key := range t.ForeignKeys {
		keys = append(keys, mapping("fields", list(key.Fields), "to", text(key.To), "targets", list(key.Targets),
			"on_delete", text(key.OnDelete), "on_update", text(key.OnUpdate), "deferred", flag(key.Deferred)))
	}
	return mapping("name", text(t.Name), "dialect", text(t.Dialect), "site", text(t.Site),
		"parent", text(t.Parent), "parent_column", FormatColumn(&pact.Field{Name: t.Parent, Column: t.ParentColumn}), "primary_key", list(t.PrimaryKey),
		"unique", enclose("[", lists.Map(t.Unique, list), "]"), "foreign_keys", enclose("[", keys, "]"))
}

// FormatColumn returns the value of the key `column` for f, or "" if the pact describes no column for f.
func FormatColumn(f *pact.Field) string {
	c := f.Column
	if c == nil {
		return ""
	}
	var name, constant string
	if c.Name != string(f.Name) {
		name = text(c.Name)
	}
	if c.Default != nil {
		constant = yamlfile.FormatText(*c.Default)
	}
	labels := lists.Map(c.Labels, yamlfile.FormatText)
	return cmp.Or(mapping("name", name, "type", text(c.Type), "type_name", text(c.TypeName), "labels", enclose("[", labels, "]"), "position", number(c.Position),
		"not_null", flag(c.NotNull), "default", constant, "generate", text(c.Generate), "partner_ids", number(c.PartnerIDs)), "{}")
}
