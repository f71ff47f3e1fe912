// Package data tests copies of whole databases, as "make test-data" runs them. Each test follows the documented
// commands with real agents and servers, edits no file, lets applications write on both sides, and then compares
// every cell with SQL.
package data
