package tables

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/kit/sqlschema"
)

// migrationTables has the default names, as sqlschema.Fold returns them, of the tables in which tools record the
// migrations that a database has had.
var migrationTables = []string{
	"schemamigrations", "arinternalmetadata", "datamigrations", // Rails; the first also golang-migrate, dbmate and Ecto
	"djangomigrations", "southmigrationhistory", "alembicversion", "migrateversion", "aerich", "yoyomigration", "yoyolog", "yoyoversion", "yoyolock",
	"flywayschemahistory", "schemaversion", "databasechangelog", "databasechangeloglock", "playevolutions", "playevolutionslock",
	"prismamigrations", "knexmigrations", "knexmigrationslock", "sequelizemeta", "sequelizedata", "typeormmetadata", "drizzlemigrations",
	"mikroormmigrations", "kyselymigration", "kyselymigrationlock", "pgmigrations", "adonisschema", "adonisschemaversions",
	"goosedbversion", "gorpmigrations", "atlasschemarevisions", "bunmigrations", "bunmigrationlocks",
	"efmigrationshistory", "efmigrationslock", "migrationhistory", "schemaversions", "versioninfo", "schemainfo",
	"doctrinemigrationversions", "migrationversions", "phinxlog", "dieselschemamigrations", "sqlxmigrations", "seaqlmigrations",
	"refineryschemahistory", "fluentmigrations",
}

// migrationColumns lists typical columns of a tool's table that is named just "migrations", as in Laravel, TypeORM and
// db-migrate. They distinguish such a table from an application's own table of that name.
var migrationColumns = []string{"migration", "batch", "timestamp", "runon", "version", "appliedat", "executedat", "hash", "checksum"}

// TracksMigrations reports whether t is the table of a migration tool. Such a table must not be synced. Otherwise, after a
// migration has run in the first database, the tool would skip it in the second database.
func TracksMigrations(t *sqlschema.Table) bool {
	name := sqlschema.Fold(t.Name[strings.LastIndex(t.Name, ".")+1:])
	if name != "migration" && name != "migrations" {
		return slices.Contains(migrationTables, name)
	}
	return len(t.Columns) <= 2 || slices.ContainsFunc(t.Columns, func(c *sqlschema.Column) bool { return slices.Contains(migrationColumns, sqlschema.Fold(c.Name)) })
}
