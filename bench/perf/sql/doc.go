// Package sql tests and measures a sync between two real PostgreSQL servers, with
// a hub and two agents in this process. It runs the example tables, pacts and
// bindings of docs/connectors/postgres.md. "make bench-sql" prints the figures.
package sql
