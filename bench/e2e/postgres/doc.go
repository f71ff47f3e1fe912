// Package postgres tests a sync between two real PostgreSQL servers, with a hub and two agents in this
// process. It runs the example tables, pacts and bindings of docs/connectors/postgres.md.
package postgres
