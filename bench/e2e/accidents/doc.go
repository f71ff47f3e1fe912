// Package accidents tests that an accident in a synced database can be taken back. Two databases sync through "entente up" with
// the defaults. In each round, applications do random work in both, and then one database has a random accident, such as a wrong
// WHERE clause or an old dump. The administrator rejects each question, and undoes whatever has synced without one.
//
// The oracle is a third database, which gets the work and the migrations that both sides run, but no accident. After each round,
// both databases must equal it, nothing may wait in the inbox, and the tables that do not sync must be as the applications left
// them. The seed determines every statement.
//
// Package stories has a short run on SQLite, for "make test". Package data has the full run on real servers.
package accidents
