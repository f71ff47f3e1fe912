// Package data tests copies of whole databases, as "make e2e SUITE=data" runs them. Each test follows the documented
// commands with "entente up" and real servers, in one company or in two, edits no file, lets applications write on both
// sides, and then compares every cell with SQL.
package data
