package csv

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv/internal/sheet"
	"github.com/entente-sync/entente/connectors/csv/internal/volume"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value"
)

// maxKeyBytes limits a key, which the agent stores in its indexes.
const maxKeyBytes = 500

// wholeRow is the Error.Field of a row that cannot be read. The agent opens a hold only if there is one.
const wholeRow = "row"

// version is one content of the file, indexed by key.
type version struct {
	*format
	info volume.Info
	// content is nil if the file does not exist yet.
	content []byte
	sum     string
	sheet   *sheet.Sheet
	header  string         // digest of the column names
	columns map[string]int // without names that are empty or repeated
	entries map[connectors.Key]entry
	// keys has the keys of the rows in the order of the file. It has none from lineKey.
	keys []connectors.Key
	// sorted has all keys of entries in ascending order, once a listing has needed them.
	sorted []connectors.Key
}

// entry is a row, or the reason why a key cannot be synced.
type entry struct {
	row     *sheet.Row // nil if the row is missing but may be one of the malformed ones
	problem string
	// changed is the table's serial when the entry last changed.
	changed int
}

func checksum(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:])
}

// parseVersion indexes content. known has the keys of the previous version. An error is a
// *connectors.Error.
func (f *format) parseVersion(info volume.Info, content []byte, known []connectors.Key) (*version, error) {
	v := &version{format: f, info: info, content: content, sum: checksum(content), columns: map[string]int{}}
	var err error
	if content == nil {
		content = f.dialect.Blank()
	}
	if v.sheet, err = sheet.Parse(content, f.dialect); err != nil {
		return nil, waiting(info.Name, "%v", err)
	}
	if line := v.lineWithNUL(); line != 0 {
		return nil, waiting(info.Name, "has NUL characters on line %d, so it is partly written or scope.encoding is wrong", line)
	}
	v.header = sqlkit.Digest(v.sheet.Columns...)
	for i, name := range v.sheet.Columns {
		if name != "" && slices.Index(v.sheet.Columns, name) == i && !slices.Contains(v.sheet.Columns[i+1:], name) {
			v.columns[name] = i
		}
	}
	for _, name := range f.Key {
		if _, ok := v.columns[name]; !ok {
			return nil, v.keyColumnError(name, len(known) == 0)
		}
	}
	v.entries = make(map[connectors.Key]entry, len(v.sheet.Rows))
	var malformed []*sheet.Row
	for i := range v.sheet.Rows {
		row := &v.sheet.Rows[i]
		key, ok := v.keyOf(row)
		switch first, duplicate := v.entries[key]; {
		case v.repeatsHeader(row):
			malformed = append(malformed, withProblem(row, "the row repeats the header"))
		case !ok || row.Problem != "":
			malformed = append(malformed, row)
		case duplicate:
			v.entries[key] = entry{row: first.row, problem: v.at(row, "the row has the same key as line %d; remove or change one of them", first.row.Line)}
		default:
			v.entries[key], v.keys = entry{row: row}, append(v.keys, key)
		}
	}
	if malformed = append(malformed, v.removeSwallowing(known)...); malformed != nil {
		v.addMalformed(malformed, known)
	}
	return v, nil
}

// lineWithNUL returns the line of the first row with U+0000, or 0. A file has such holes where it was
// allocated but not written.
func (v *version) lineWithNUL() int {
	if strings.Contains(strings.Join(v.sheet.Columns, ""), "\x00") {
		return 1
	}
	for _, row := range v.sheet.Rows {
		if strings.Contains(row.Text, "\x00") {
			return row.Line
		}
	}
	return 0
}

// repeatsHeader reports whether a row is the header of an appended file, which may have a byte order mark.
func (v *version) repeatsHeader(row *sheet.Row) bool {
	return !v.NoHeader && strings.Contains(row.Text, v.Key[0]) && slices.EqualFunc(v.sheet.Cells(row), v.sheet.Columns, func(cell, name string) bool {
		if rest, ok := strings.CutPrefix(cell, "\ufeff"); ok {
			cell = strings.Trim(rest, `"`)
		}
		return strings.TrimSpace(cell) == name
	})
}

// removeSwallowing removes and returns the rows that have a line with the key of a missing row. Two
// stray quotes make one well-formed row of all the lines between them.
func (v *version) removeSwallowing(known []connectors.Key) (rows []*sheet.Row) {
	missing := v.missing(known)
	if len(missing) == 0 {
		return nil
	}
	hasMissingKey := func(line string) bool {
		key, _ := v.keyOf(&sheet.Row{Text: line})
		unquoted, _ := v.keyOf(&sheet.Row{Text: strings.ReplaceAll(line, `"`, "")})
		return missing[key] || missing[unquoted]
	}
	v.keys = slices.DeleteFunc(v.keys, func(key connectors.Key) bool {
		row := v.entries[key].row
		lines := strings.FieldsFunc(row.Text, func(r rune) bool { return r == '\r' || r == '\n' })
		if len(lines) < 2 || !slices.ContainsFunc(lines, hasMissingKey) {
			return false
		}
		delete(v.entries, key)
		rows = append(rows, withProblem(row, "a quoted field has a line with the key of a missing row, so its quotes may be stray"))
		return true
	})
	return rows
}

func withProblem(row *sheet.Row, problem string) *sheet.Row {
	malformed := *row
	malformed.Problem = problem
	return &malformed
}

// missing returns the known keys that have no entry.
func (v *version) missing(known []connectors.Key) map[connectors.Key]bool {
	missing := map[connectors.Key]bool{}
	for _, key := range known {
		if _, ok := v.entries[key]; !ok {
			missing[key] = true
		}
	}
	return missing
}

// keyColumnError returns the error for a key column that is missing or repeated. It lists the columns
// only if the file is new, because a file that has lost its header starts with field values.
func (v *version) keyColumnError(name string, isNew bool) error {
	const maxListed = 30
	columns := v.sheet.Columns
	message := fmt.Sprintf("%s needs exactly one column %q", v.info.Name, name)
	if isNew && len(columns) > 0 {
		message += fmt.Sprintf(", but has the columns %.60q", columns[:min(len(columns), maxListed)])
		if len(columns) > maxListed {
			message += " and more"
		}
	}
	if delimiter := otherDelimiter(columns); delimiter != "" {
		message += fmt.Sprintf("; its delimiter seems to be %q", delimiter)
	}
	return &connectors.Error{
		Class: connectors.ClassUnavailable, Message: message,
		Hint: "correct the file's header, or set key, delimiter and encoding in the binding's scope (with --from: --scope KEY=VALUE)",
	}
}

// otherDelimiter returns the likely delimiter of a header that was read as one column, or "".
func otherDelimiter(columns []string) string {
	if len(columns) == 1 {
		if i := strings.IndexAny(columns[0], ",;|\t"); i >= 0 {
			return strings.Replace(columns[0][i:i+1], "\t", "tab", 1)
		}
	}
	return ""
}

// addMalformed adds the entries for malformed rows. The key of such a row is only a guess, and a line
// may hide several rows. So no missing key counts as deleted until all of them are corrected.
func (v *version) addMalformed(rows []*sheet.Row, known []connectors.Key) {
	missing := v.missing(known)
	for _, row := range rows {
		key, _ := v.keyOf(row)
		if _, taken := v.entries[key]; taken || !missing[key] {
			key = lineKey(row.Line)
		}
		problem := cmp.Or(row.Problem, "a key column is empty, too long or wrongly encoded")
		v.entries[key] = entry{row: row, problem: v.at(row, "%s; correct the row", problem)}
	}
	// Such keys go first, except that the last key stays last for the check in isCutOff.
	var held []connectors.Key
	for i, key := range known {
		if !missing[key] {
			continue
		}
		if _, ok := v.entries[key]; !ok {
			v.entries[key] = entry{problem: v.at(rows[0], "the row is malformed and may be this record's, which is otherwise missing; correct the row")}
		}
		if i == len(known)-1 {
			v.keys = append(v.keys, key)
		} else {
			held = append(held, key)
		}
	}
	v.keys = append(held, v.keys...)
}

// lineKey stands for a malformed row without a known key. JoinKey never returns it, because it would
// not quote this text.
func lineKey(line int) connectors.Key { return connectors.Key(fmt.Sprintf(`"line %d"`, line)) }

// at returns a message about a row.
func (v *version) at(row *sheet.Row, format string, args ...any) string {
	return fmt.Sprintf("%s, line %d: ", v.info.Name, row.Line) + fmt.Sprintf(format, args...)
}

func (v *version) keyOf(row *sheet.Row) (connectors.Key, bool) {
	cells := v.sheet.Cells(row)
	parts := make([]string, len(v.Key))
	for i, name := range v.Key {
		column := v.columns[name]
		if column >= len(cells) || !v.sheet.IsDecoded(row, cells[column]) {
			return "", false
		}
		parts[i] = v.unescape(cells[column])
	}
	return joinKey(parts)
}

func joinKey(parts []string) (connectors.Key, bool) {
	key := sqlkit.JoinKey(parts)
	return key, len(key) <= maxKeyBytes && !slices.ContainsFunc(parts, func(p string) bool { return strings.TrimSpace(p) == "" })
}

// isCutOff reports whether the previous last row is missing, as it is in a file that was cut off
// between two rows. A malformed last row may be that row.
func (v *version) isCutOff(known []connectors.Key) bool {
	if len(known) == 0 || v.entries[known[len(known)-1]].row != nil {
		return false
	}
	if len(v.sheet.Rows) == 0 {
		return true
	}
	_, malformed := v.entries[lineKey(v.sheet.Rows[len(v.sheet.Rows)-1].Line)]
	return !malformed
}

// revision is empty for an entry with a problem.
func (v *version) revision(e entry) string {
	if e.problem != "" {
		return ""
	}
	return checksum([]byte(v.header + e.row.Text))[:24]
}

// find returns the entry of a row that can be synced.
func (v *version) find(key connectors.Key) (entry, error) {
	e, ok := v.entries[key]
	if !ok {
		return e, &connectors.Error{Class: connectors.ClassNotFound, Message: v.info.Name + " has no row with this key"}
	}
	if e.problem != "" {
		return e, invalid(wholeRow, e.problem)
	}
	return e, nil
}

func invalid(field, message string) error {
	return &connectors.Error{Class: connectors.ClassInvalid, Field: field, Message: message}
}

// record returns the selected columns of a row. Columns that the file lacks are left out.
func (v *version) record(key connectors.Key, sel connectors.Selection) (*connectors.Record, error) {
	e, err := v.find(key)
	if err != nil {
		return nil, err
	}
	rec := &connectors.Record{Key: key, Revision: v.revision(e), Fields: map[string]value.Value{}}
	for i, cell := range v.sheet.Cells(e.row) {
		name := v.sheet.Columns[i]
		if _, ok := v.columns[name]; !ok || !sel.HasField(name) {
			continue
		}
		if !v.sheet.IsDecoded(e.row, cell) {
			return nil, invalid(name, v.at(e.row, "column %q is not valid in the file's encoding; correct it or scope.encoding", name))
		}
		val, ok := v.decode(name, cell)
		if !ok {
			return nil, invalid(name, v.at(e.row, "column %q does not have the type %q; correct it or scope.types", name, v.codec(name).name))
		}
		rec.Fields[name] = val
	}
	return rec, nil
}
