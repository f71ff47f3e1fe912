// Package csvfile tests the sync of a CSV file with a table: through "entente up" with a local file and SQLite, and with
// complete agents, a real OpenSSH server and a real PostgreSQL. It has only tests.
package csvfile
