// Package sqlkit holds the parts that all SQL connectors share, whatever their driver: row keys, the
// conversion of column values, table definitions, child tables, and polling by revision. [Table] has the
// control flow of reads and writes. It leaves the SQL to an [Executor].
//
// Package postgres has an Executor for pgx, and package sqltable one for database/sql drivers.
//
// Within connectors, it may import connectors, batch, cache, cursor, netguard and markup/scan.
package sqlkit
