//go:build long && linux

package replication

import (
	"fmt"
	"strconv"
	"strings"
)

const (
	narrowColumns = 5   // the columns a to e, which the workload edits
	minRows       = 100 // the rows that get concurrent edits
)

// table is the size of the table items, which has the key id and text columns.
type table struct{ columns, rows int }

// parseTables returns a table for each number of columns in list. All have about as many values as
// narrowRows rows of narrowColumns.
func parseTables(list string, narrowRows int) ([]table, error) {
	var tables []table
	for text := range strings.SplitSeq(list, ",") {
		n, err := strconv.Atoi(text)
		if err != nil || n < narrowColumns {
			return nil, fmt.Errorf("-columns: %q is not a number of at least %d", text, narrowColumns)
		}
		tables = append(tables, table{columns: n, rows: max(minRows, narrowRows*narrowColumns/n)})
	}
	return tables, nil
}

// prefix starts the names of the table's figures.
func (t table) prefix() string {
	if t.columns == narrowColumns {
		return ""
	}
	return fmt.Sprintf("%d columns, ", t.columns)
}

// eachColumn formats the name of each text column, and concatenates the results. The names are a to e,
// then a1 to e1, and so on.
func (t table) eachColumn(format string) string {
	var b strings.Builder
	for i := range t.columns {
		name := string(rune('a' + i%narrowColumns))
		if i >= narrowColumns {
			name += strconv.Itoa(i / narrowColumns)
		}
		fmt.Fprintf(&b, format, name)
	}
	return b.String()
}

func (t table) schema() string {
	return "CREATE TABLE items (id bigint PRIMARY KEY" + t.eachColumn(", %s text") + ")"
}

// insert returns a statement that inserts $1 rows, with about 88 bytes in every five columns.
func (t table) insert() string {
	values := [narrowColumns]string{"'name ' || n", "'user' || n || '@example.com'", "'open'", "md5(n::text)", "'a note of some length'"}
	list := []string{"n"}
	for i := range t.columns {
		list = append(list, values[i%narrowColumns])
	}
	return "INSERT INTO items SELECT " + strings.Join(list, ", ") + " FROM generate_series(1, $1::int) n"
}
