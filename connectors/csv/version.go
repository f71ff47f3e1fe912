package csv

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv/reformat"
	"github.com/entente-sync/entente/connectors/csv/sheet"
	"github.com/entente-sync/entente/connectors/csv/volume"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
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
	// names has the columns of the sheet, without a spreadsheet's damage.
	names   []string
	header  string         // digest of names
	columns map[string]int // without names that are empty or repeated
	layout  []column       // by position
	entries map[connectors.Key]entry
	// keys has the keys of the rows in the order of the file. It has none from lineKey.
	keys []connectors.Key
	// sorted has all keys of entries in ascending order, once a listing has needed them.
	sorted []connectors.Key
	// next is the baseline for the following version.
	next *baseline
	// doubted has the keys of the previous version that are missing, and may not have been deleted.
	doubted map[connectors.Key]bool
}

// entry is a row, or the reason why a key cannot be synced.
type entry struct {
	row     *sheet.Row // nil if the row is missing but does not count as deleted
	cells   []string   // as the row shows them
	known   *knownRow  // nil if there is a problem
	problem string
	// misfits has a problem for each cell that does not fit its column. It holds the row only if that column is synced.
	misfits map[string]string
	// changed is the table's serial when the entry last changed.
	changed int
}

// comparison is the context in which a content is read.
type comparison struct {
	old *baseline
	now time.Time
	// confirmed means that a marker declares the content complete and its deletions intended.
	confirmed bool
	// outdated means that the content was saved to a file that the agent had replaced.
	outdated bool
}

func checksum(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:])
}

// parseVersion indexes content and compares it with the previous version. An error is a *connectors.Error.
func (f *format) parseVersion(info volume.Info, content []byte, c comparison) (*version, error) {
	v := &version{format: f, info: info, content: content, sum: checksum(content), columns: map[string]int{}}
	if content == nil {
		content = f.dialect.Blank()
	}
	dialect := f.dialect
	dialect.Charset = c.old.charsetOf(content, v.sum, dialect.Charset)
	var err error
	if v.sheet, err = sheet.Parse(content, dialect); err != nil {
		if line := sheet.MisplacedHeader(content, dialect); line != 0 {
			return nil, waiting(info.Name, "%s", describeTitle(line))
		}
		return nil, waiting(info.Name, "%v", err)
	}
	if line := v.lineWithNUL(); line != 0 {
		return nil, waiting(info.Name, "has NUL characters on line %d, so it is partly written or scope.encoding is wrong", line)
	}
	v.nameColumns(c.old)
	for _, name := range f.Key {
		if _, ok := v.columns[name]; !ok {
			return nil, v.keyColumnError(name, len(c.old.Keys) == 0)
		}
	}
	v.next = &baseline{
		File: info, Sum: v.sum, Charset: v.sheet.Charset.Name(), Columns: v.names,
		Rows: make(map[connectors.Key]*knownRow, len(v.sheet.Rows)), Pending: map[connectors.Key]pending{},
	}
	v.indexRows(c)
	v.readCells(c.old)
	v.decidePending(c, v.findStale(c))
	v.finishBaseline(c.old)
	return v, nil
}

// nameColumns sets names, header, columns and layout.
func (v *version) nameColumns(old *baseline) {
	lacks := v.lackedCharacters()
	v.names = slices.Clone(v.sheet.Columns)
	for i, name := range v.names {
		if i < len(old.Columns) && !slices.Contains(v.sheet.Columns, old.Columns[i]) && !slices.Contains(old.Columns, name) &&
			reformat.Explains(old.Columns[i], name, lacks) {
			v.names[i] = old.Columns[i]
		}
	}
	named, oldNamed := uniqueNames(v.names), uniqueNames(old.Columns)
	for i, name := range v.names {
		c := column{codec: v.codec(name), format: v.format, title: name, old: -1, lacks: lacks}
		if slices.Contains(named, name) {
			v.columns[name], c.synced = i, true
			if slices.Contains(oldNamed, name) {
				c.old = slices.Index(old.Columns, name)
			}
		}
		v.layout = append(v.layout, c)
	}
	v.header = sqlkit.Digest(named...)
}

// column returns the column with a name that is in v.columns.
func (v *version) column(name string) *column { return &v.layout[v.columns[name]] }

// lackedCharacters returns a predicate for the characters that the program which saved the file may have been
// unable to encode. A file in ASCII does not show its encoding.
func (v *version) lackedCharacters() func(rune) bool {
	charset := v.sheet.Charset
	if charset.IsUnicode() && sheet.IsASCII(v.content) {
		charset, _ = sheet.LookupCharset("windows-1252")
	}
	return func(r rune) bool { return !charset.CanEncode(string(r)) }
}

// indexRows sets entries and keys.
func (v *version) indexRows(c comparison) {
	old := c.old
	lines := make([]line, len(v.sheet.Rows))
	for i := range lines {
		row := &v.sheet.Rows[i]
		l := line{row: row, cells: v.sheet.Cells(row)}
		if old.Sum != "" && v.sheet.Charset.Name() == "utf-8" { // Excel keeps the bytes that it has misread, and adds its own
			for i, cell := range l.cells {
				l.cells[i] = sheet.FromWindows1252(cell)
			}
		}
		if l.key, l.keyed = v.keyOf(row, l.cells); v.repeatsHeader(row) {
			l.row = withProblem(row, "the row repeats the header")
		}
		lines[i] = l
	}
	v.evenOut(lines, old)
	v.entries = make(map[connectors.Key]entry, len(lines))
	lines = v.holdTotals(lines, c)
	v.rekey(lines, old)
	var malformed []*sheet.Row
	for _, l := range lines {
		switch first, duplicate := v.entries[l.key]; {
		case !l.keyed || l.row.Problem != "":
			malformed = append(malformed, l.row)
		case duplicate && v.next.Pending[l.key].Kind == pendingTotal:
			malformed = append(malformed, withProblem(l.row, "the row has the same key as a line of totals"))
		case duplicate:
			v.entries[l.key] = entry{row: first.row, problem: v.at(l.row, "the row has the same key as line %d; remove or change one of them", first.row.Line)}
		default:
			v.entries[l.key], v.keys = entry{row: l.row, cells: l.cells}, append(v.keys, l.key)
		}
	}
	if malformed = append(malformed, v.removeSwallowing(old.Keys)...); malformed != nil {
		v.addMalformed(malformed, old.Keys)
	}
}

// evenOut gives well-formed rows one cell for each column. Excel adds or omits empty cells at the end of whole
// blocks of rows. An uneven row counts as well-formed if one of its length has kept its last cell in place, or
// if all rows have the same further cells.
func (v *version) evenOut(lines []line, old *baseline) {
	last := len(v.names) - 1
	for last > 0 && v.names[last] == "" {
		last--
	}
	resize := func(cells []string) []string {
		return append(cells, make([]string, max(0, len(v.names)-len(cells)))...)[:len(v.names)]
	}
	lengths, vouched := map[int]int{}, map[int]bool{}
	for _, l := range lines {
		lengths[len(l.cells)]++
		if known, c := old.Rows[l.key], &v.layout[last]; l.row.Uneven && known != nil && c.old >= 0 && c.keeps(known, resize(l.cells)[last]) {
			vouched[len(l.cells)] = true
		}
	}
	for i := range lines {
		l := &lines[i]
		if n := len(l.cells); l.row.Uneven && (vouched[n] || n > len(v.names) && lengths[n] == len(lines) && len(lines) > 1) {
			l.row = withProblem(l.row, "")
		}
		if l.row.Problem == "" {
			l.cells = resize(l.cells)
		}
	}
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
		return missing[v.guessKey(&sheet.Row{Text: line})] || missing[v.guessKey(&sheet.Row{Text: strings.ReplaceAll(line, `"`, "")})]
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
	malformed.Problem, malformed.Uneven = problem, false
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
	if line := sheet.MisplacedHeader(v.content, v.sheet.Dialect); line != 0 {
		return waiting(v.info.Name, "%s", describeTitle(line))
	}
	message := fmt.Sprintf("%s needs exactly one column %q", v.info.Name, name)
	if i := slices.IndexFunc(columns, func(c string) bool { return c != name && strings.EqualFold(c, name) }); i >= 0 {
		message += fmt.Sprintf(", but spells it %q", columns[i])
	} else if isNew && len(columns) > 0 {
		message += fmt.Sprintf(", but has the columns %.60q", columns[:min(len(columns), maxListed)])
		if len(columns) > maxListed {
			message += " and more"
		}
	}
	return &connectors.Error{
		Class: connectors.ClassUnavailable, Message: message,
		Hint: "correct the file's header, or set key and encoding in the binding's scope",
	}
}

// describeTitle completes a sentence about a file whose header is on a later line.
func describeTitle(header int) string {
	return fmt.Sprintf("seems to have a title, and its header on line %d (remove the lines above the header)", header)
}

// addMalformed adds the entries for malformed rows. The key of such a row is only a guess, and a line
// may hide several rows. So no missing key counts as deleted until all of them are corrected.
func (v *version) addMalformed(rows []*sheet.Row, known []connectors.Key) {
	missing := v.missing(known)
	for _, row := range rows {
		key := v.guessKey(row)
		if _, taken := v.entries[key]; taken || !missing[key] {
			key = lineKey(row.Line)
		}
		problem := cmp.Or(row.Problem, "a key column is empty, too long or wrongly encoded")
		v.entries[key] = entry{row: row, problem: v.at(row, "%s; correct the row", problem)}
	}
	for _, key := range known {
		if !missing[key] {
			continue
		}
		if _, ok := v.entries[key]; !ok {
			v.entries[key] = entry{problem: v.at(rows[0], "the row is malformed and may be this record's, which is otherwise missing; correct the row")}
		}
		v.keys = append(v.keys, key)
	}
}

// lineKey stands for a malformed row without a known key. JoinKey never returns it, because it would
// not quote this text.
func lineKey(line int) connectors.Key { return connectors.Key(fmt.Sprintf(`"line %d"`, line)) }

// at returns a message about a row.
func (v *version) at(row *sheet.Row, format string, args ...any) string {
	return fmt.Sprintf("%s, line %d: ", v.info.Name, row.Line) + fmt.Sprintf(format, args...)
}

// guessKey returns the key that a row shows, which may be malformed.
func (v *version) guessKey(row *sheet.Row) connectors.Key {
	key, _ := v.keyOf(row, v.sheet.Cells(row))
	return key
}

func (v *version) keyOf(row *sheet.Row, cells []string) (connectors.Key, bool) {
	parts := make([]string, len(v.Key))
	for i, name := range v.Key {
		column := v.columns[name]
		if column >= len(cells) || !v.sheet.IsDecoded(row, cells[column]) {
			return "", false
		}
		parts[i] = v.unescape(name, cells[column])
	}
	return joinKey(parts)
}

func joinKey(parts []string) (connectors.Key, bool) {
	key := connectors.JoinKey(parts)
	return key, len(key) <= maxKeyBytes && !slices.ContainsFunc(parts, func(p string) bool { return strings.TrimSpace(p) == "" })
}

// revision is empty for an entry with a problem. Another spelling of a number or date does not change it.
func (v *version) revision(e entry) string {
	if e.problem != "" {
		return ""
	}
	parts := []string{v.header}
	for i, cell := range e.known.Cells {
		if v.layout[i].synced {
			parts = append(parts, cell)
		}
	}
	for _, name := range lists.SortedKeys(e.misfits) {
		parts = append(parts, name, e.cells[v.columns[name]])
	}
	return checksum([]byte(strings.Join(append(parts, e.known.Stale...), "\x00")))[:24]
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
	rec := &connectors.Record{Key: key, Revision: v.revision(e), Fields: map[string]value.Value{}, Stale: slices.Clone(e.known.Stale), Doubtful: slices.Clone(e.known.Doubtful)}
	for i, cell := range e.known.Cells {
		name := v.names[i]
		if !v.layout[i].synced || !sel.HasField(name) {
			continue
		}
		if problem := e.misfits[name]; problem != "" {
			return nil, invalid(name, problem)
		}
		if !v.sheet.IsDecoded(e.row, cell) {
			return nil, invalid(name, v.at(e.row, "column %q is not valid in the file's encoding; correct it or scope.encoding", name))
		}
		val, ok := v.decode(name, cell)
		if !ok {
			return nil, invalid(name, v.at(e.row, "column %q %s", name, v.layout[i].explain(cell, errMisfit)))
		}
		rec.Fields[name] = val
	}
	return rec, nil
}
