package sqlkit

import (
	"strconv"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// Row holds the texts of a result's columns. A nil element is NULL.
type Row [][]byte

// Text returns a column as a string. NULL is "".
func (r Row) Text(i int) string { return string(r[i]) }

// Bool returns a boolean of PostgreSQL. NULL is false.
func (r Row) Bool(i int) bool { return r.Text(i) == "t" }

// Int returns a column that the database formatted as an integer. NULL is 0.
func (r Row) Int(i int) int {
	n, _ := strconv.Atoi(r.Text(i))
	return n
}

// Int64 is like Int.
func (r Row) Int64(i int) int64 {
	n, _ := strconv.ParseInt(r.Text(i), 10, 64)
	return n
}

// Texts returns one column of all rows, or nil if there are none.
func Texts[S ~string](rows []Row, i int) []S {
	return lists.Map(rows, func(r Row) S { return S(r[i]) })
}

// TextsByName maps the first column of each row to the second.
func TextsByName[S ~string](rows []Row) map[S]string {
	texts := make(map[S]string, len(rows))
	for _, r := range rows {
		texts[S(r[0])] = r.Text(1)
	}
	return texts
}
