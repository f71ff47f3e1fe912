// Package replication compares Entente with Bucardo and pglogical, which all sync a table in both
// directions between two PostgreSQL servers. It can also compare two builds of Entente. Run it with
// "make bench NAME=sql".
package replication
