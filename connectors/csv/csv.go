// Package csv syncs the rows of CSV files in a local directory or on an SFTP server.
//
// An object is one file, or the newest file that matches a pattern. A record is a row, its key is the
// text of the key columns, and its revision is a hash of the row. The file is held in memory, and is read
// again when its size or modification time changes.
//
// A file has no transactions, so it may be cut off. A missing row is therefore a doubtful deletion, unless the file is
// marked as complete; see load.go and pending.go. It has no types either, so a spreadsheet reformats what it saves. The
// connector keeps the rows of the last version in Env.State, compares each new version with them, and marks such changes
// as doubtful too; see baseline.go, rekey.go and cells.go. The agent asks about both. Time ends no doubt.
//
// Rare cases and quirks:
//   - An outdated save is recognized only by the agent's writes of the last four days that it undoes. If it undoes another
//     person's save, or changes the only cell that the agent wrote to a third value, that is an edit. Conversely, setting the
//     agent's last write back by hand is a conflict; restore it to send it.
//   - In a column without a type, an edited number or date is sent as the spreadsheet wrote it.
//   - Keys that have become the same text, such as 4.00638E+12, are told apart by their order and their other
//     cells. If such rows have equal other cells, and are edited and sorted in one save, the edit can reach the
//     wrong one of them. A row keeps its key after an operator has approved the new text.
//   - If a marker is made and the file is then replaced by one with an older time, both before the agent looks, the
//     marker confirms the wrong file. An old marker also counts as new after the agent's data directory is lost.
//     A marker does not answer a question about missing rows that is older than the agent's start.
//   - Rows between two stray quotes are noticed only if one of them was synced before. Conversely, removing a row
//     whose key starts a line of another row's cell holds both, until you change that cell.
//   - A text with a NUL character is not written, and holds its field. A row that equals the header cannot be
//     synced.
//   - Spaces around a key count here, but not in a natural key. Changing K2 to K2  therefore holds the record at a
//     partner with a CSV file, instead of replacing it. Remove the space.
//   - A row that is created while the file lacks a mapped column may keep that cell empty and held after the column
//     is back.
//   - If the agent is killed during a write, a temporary file can remain in a local directory too, and a new row
//     can be delayed by two minutes.
//   - The rows of the last complete file are stored in the agent's data directory, and for four days also the
//     values that the agent has replaced. After that is lost, rows that were removed meanwhile are held as
//     record.not_found instead of being deleted, damage that is still in the file counts as an edit, and the
//     replaced files (see replaced.go) are neither merged nor removed.
//   - A symbolic link is not written. ISO-2022 and EBCDIC are not supported.
//   - Certifying needs entente-certify.csv with the line id,title, and the scope settings generate_key=true and
//     complete=atomic.
//
// Within connectors, it may import connectors, kit/..., formula, reformat, sheet and volume.
package csv

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv/sheet"
	"github.com/entente-sync/entente/connectors/csv/volume"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Values of Scope.Access.
const (
	ReadWrite = "read_write"
	ReadOnly  = "read_only"
	WriteOnly = "write_only"
)

// Values of Scope.Complete.
const (
	CompleteAuto   = "auto"
	CompleteMarker = "marker"
	CompleteAtomic = "atomic"
)

const objectType = "row"

// Options are the settings of a connection.
type Options struct {
	HostKeys []string `yaml:"host_keys" doc:"public keys of the SFTP server, as ssh-keyscan prints them; required for SFTP"`
}

// Scope selects a file and describes its format.
type Scope struct {
	File         string            `yaml:"file,required" doc:"name of the file in the directory, or a pattern such as export-*.csv, whose newest match is read"`
	Key          []string          `yaml:"key" doc:"columns that identify a row; default id"`
	GenerateKey  bool              `yaml:"generate_key" doc:"a new row whose rules do not set the key column gets 32 hex digits as its key"`
	Access       string            `yaml:"access" enum:"read_write,read_only,write_only" doc:"whether Entente reads or writes the file; default read_write, or read_only for a pattern"`
	Columns      []string          `yaml:"columns" doc:"columns of a new file, or of one without a header; with this key, Entente creates a file that it has never seen"`
	NoHeader     bool              `yaml:"no_header" doc:"the first line is a row; needs columns"`
	Types        map[string]string `yaml:"types" doc:"types of the columns that are not text, with an optional format: {price: 'decimal 0,00', born: date DD.MM.YYYY}"`
	TimeZone     string            `yaml:"time_zone" doc:"zone of times without an offset, such as Europe/Berlin; default UTC"`
	Encoding     string            `yaml:"encoding" doc:"character encoding of a file without a byte order mark, and of a new file, such as utf-8-bom, utf-16, windows-1252 or shift_jis; default utf-8"`
	Delimiter    string            `yaml:"delimiter" doc:"one character, or tab; default a comma. A file that is saved with another one is still read"`
	LineEnding   string            `yaml:"line_ending" enum:"crlf,lf,cr" doc:"line ending of new rows; default that of the first line, or crlf"`
	OpenEnded    bool              `yaml:"open_ended" doc:"never wait with a last line that lacks a line ending, even if it looks cut off"`
	KeepFormulas bool              `yaml:"keep_formulas" doc:"do not put an apostrophe before text that a spreadsheet would run as a formula"`
	Complete     string            `yaml:"complete" enum:"auto,marker,atomic" doc:"how a complete file is recognized: by inspecting it and asking about missing rows, by a file NAME.done that is written after it, or because it is always renamed into place; default auto"`
	Settle       time.Duration     `yaml:"settle" doc:"with complete: auto, how long a file must stay unchanged before it is read; at most 1m; default 5s"`
}

// Spec returns the description of the connector.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:    "csv",
		Title:   "CSV files",
		Summary: "Rows of CSV files in a directory or on an SFTP server.",
		Group:   connectors.GroupDatabases,
		Setup: connectors.Setup{
			Logo: connectors.Logo{Color: "#1f7a54", Letters: "Cs"}, Address: connectors.AddressDirectory,
			AddressHelp: "such as {url} for the files that you put into {dir} on Entente's machine, or sftp://HOST/DIRECTORY",
		},
		Tier:          connectors.TierReal,
		TestedAgainst: "a local directory and a real OpenSSH 9.2 server",
		Preparation: []string{
			"Give the file a header, and a column that identifies each row.",
			"If the file is to be written, let the account create files in its directory.",
		},
		Options: Options{},
		Scope:   Scope{},
		Objects: []string{objectType},
		Auth:    []connectors.AuthMethod{connectors.AuthNone, connectors.AuthBasic},
		Open:    open,
	}
}

// directory is what a connection shares with its tables.
type directory struct {
	env    connectors.Env
	volume *volume.Volume
}

// connection is one directory.
type connection struct{ *directory }

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	v, err := volume.Open(env, connectors.Settings[Options](env.Options).HostKeys)
	if err != nil {
		return nil, err
	}
	return &connection{&directory{env, v}}, nil
}

// Close implements connectors.Connection.
func (c *connection) Close() error {
	c.volume.Close()
	return nil
}

// Check implements connectors.Checker.
func (c *connection) Check(ctx context.Context) error {
	_, err := c.volume.List(ctx)
	return c.classify("list the directory", err)
}

// Object implements connectors.Connection.
func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	if cfg.Type != "" && cfg.Type != objectType {
		return nil, c.env.BadSetting("object", "unknown object %q; use row", cfg.Type)
	}
	f, err := parseScope(c.env.Name, connectors.Settings[Scope](cfg.Scope))
	if err != nil {
		return nil, err
	}
	t := newTable(c, f, cfg.Name)
	switch f.Access {
	case ReadOnly:
		return source{t}, nil
	case WriteOnly:
		return sink{t}, nil
	}
	return struct {
		*table
		source
		sink
	}{t, source{t}, sink{t}}, nil
}

// classify returns err as a *connectors.Error, or nil. A missing file or permission is
// ClassUnavailable, because no row is at fault.
func (d *directory) classify(op string, err error) error {
	if err == nil {
		return nil
	}
	e := connectors.Error{Class: connectors.ClassUnavailable, Err: err}
	switch known, ok := errors.AsType[*connectors.Error](err); {
	case ok:
		e = *known
	case errors.Is(err, volume.ErrAmbiguous):
		e.Class = connectors.ClassAmbiguous
	case errors.Is(err, volume.ErrCredentials):
		e.Class = connectors.ClassUnauthenticated
	case errors.Is(err, volume.ErrHostKey):
		e.Hint = "ask the server's administrator whether its key has changed, and only then update options.host_keys"
	case errors.Is(err, fs.ErrPermission):
		e.Hint = "let the account read the file and, if the agent writes it, create files in its directory"
	case errors.Is(err, fs.ErrNotExist):
		e.Hint = "check the directory in the connection's url"
	}
	e.System, e.Op = d.env.Name, op
	return &e
}

// format is a validated Scope with its defaults.
type format struct {
	Scope
	given   Scope // without the defaults
	dialect sheet.Dialect
	codecs  map[string]codec
}

func (f *format) isPattern() bool { return strings.ContainsAny(f.File, "*?[") }

func parseScope(system string, s Scope) (*format, error) {
	f := &format{Scope: s, given: s, codecs: map[string]codec{}}
	if len(f.Key) == 0 {
		f.Key = []string{"id"}
	}
	if f.isPattern() {
		f.Access = cmp.Or(f.Access, ReadOnly)
	}
	f.Access, f.Complete, f.Settle = cmp.Or(f.Access, ReadWrite), cmp.Or(f.Complete, CompleteAuto), cmp.Or(f.Settle, 5*time.Second)
	if f.Delimiter = cmp.Or(f.Delimiter, ","); f.Delimiter == "tab" {
		f.Delimiter = "\t"
	}
	charset, knownCharset := sheet.LookupCharset(f.Encoding)
	f.dialect = sheet.Dialect{
		Charset: charset, Delimiter: f.Delimiter, Key: f.Key, Columns: f.Columns, NoHeader: f.NoHeader,
		LineEnding: map[string]string{"crlf": "\r\n", "lf": "\n", "cr": "\r"}[f.LineEnding],
	}
	zone, zoneErr := time.LoadLocation(f.TimeZone)
	_, patternErr := path.Match(f.File, "")
	for _, rule := range []struct {
		broken       bool
		key, message string
	}{
		{strings.Trim(f.File, ".") == "" || strings.ContainsAny(f.File, "/\\\x00") || patternErr != nil, "file", "name a file or a pattern, without a directory"},
		{f.isPattern() && f.Access != ReadOnly, "access", "a pattern can only be read, because the next file would undo every write"},
		{slices.Contains(f.Key, "") || hasDuplicates(f.Key), "key", "name each key column once"},
		{f.GenerateKey && (len(f.Key) > 1 || cmp.Or(f.Types[f.Key[0]], "text") != "text"), "generate_key", "needs a single key column without a type"},
		{len(f.Columns) == 0 && (f.NoHeader || f.Access == WriteOnly), "columns", "is required with no_header and with access: write_only"},
		{len(f.Columns) > 0 && slices.ContainsFunc(f.Key, func(k string) bool { return !slices.Contains(f.Columns, k) }), "columns", "must include the key columns"},
		{hasDuplicates(f.Columns), "columns", "name each column once"},
		{!knownCharset, "encoding", "unknown or unsupported encoding; use a name such as utf-8, utf-16, windows-1252 or shift_jis"},
		{utf8.RuneCountInString(f.Delimiter) != 1 || strings.ContainsAny(f.Delimiter, "\"\r\n"), "delimiter", "use one character other than a quote, or tab"},
		{!charset.CanEncode(f.Delimiter + strings.Join(f.Columns, "")), "encoding", "cannot represent the delimiter or the name of a column"},
		{zoneErr != nil, "time_zone", "unknown zone; use a name such as Europe/Berlin"},
		{f.Settle < 0 || f.Settle > time.Minute, "settle", "must be between 0 and 1m; for slower uploads, use complete: marker"},
	} {
		if rule.broken {
			return nil, connectors.BadSetting(system, "scope."+rule.key, "%s", rule.message)
		}
	}
	for _, name := range lists.SortedKeys(f.Types) {
		c, err := parseType(f.Types[name], zone)
		if err != nil {
			return nil, connectors.BadSetting(system, "scope.types", "column %q: %v", name, err)
		}
		f.codecs[name] = c
	}
	return f, nil
}

func hasDuplicates(names []string) bool {
	return len(lists.SortedSet(names)) != len(names)
}
