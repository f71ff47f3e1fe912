// Package columns tests that the values of every column type survive the way through two agents and a hub,
// on real PostgreSQL, MySQL, MariaDB and SQLite. The tests need the tag servers. The flag -rapid.checks sets the
// number of cases, each of which has several rows with all types.
package columns
