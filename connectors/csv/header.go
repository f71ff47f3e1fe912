package csv

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv/sheet"
)

var (
	_ connectors.ScopeLister  = (*connection)(nil)
	_ connectors.HeaderReader = (*table)(nil)
)

// ListScopes returns the names of the directory's files that end in .csv, .tsv or .txt. They have no titles.
func (c *connection) ListScopes(ctx context.Context) (map[string]string, error) {
	infos, err := c.volume.List(ctx)
	names := map[string]string{}
	for _, info := range infos {
		if slices.Contains([]string{".csv", ".tsv", ".txt"}, strings.ToLower(path.Ext(info.Name))) && !strings.HasPrefix(info.Name, ".") {
			names[info.Name] = ""
		}
	}
	return names, c.classify("list the directory", err)
}

// ReadHeader returns the columns that can be synced, in the order of the file, and the names of the
// scope's key columns. Unlike Discover, it works if the file lacks those, does not wait until the
// file is complete, and stores nothing. A file that does not fit the scope is a connectors.BadSetting.
func (t *table) ReadHeader(ctx context.Context) (columns []connectors.FieldSchema, key []string, err error) {
	s, err := t.peek(ctx)
	if err != nil {
		return nil, nil, t.classify("read "+t.File, err)
	}
	for _, name := range uniqueNames(s.Columns) {
		columns = append(columns, connectors.FieldSchema{Name: name, Kind: t.codec(name).kind})
	}
	return columns, t.Key, nil
}

// DetectTypes returns the types that ProposeScope finds for the columns that are not text, if no pact needs others.
func (t *table) DetectTypes(ctx context.Context) (map[string]string, error) {
	s, err := t.peek(ctx)
	if err != nil {
		return nil, t.classify("read "+t.File, err)
	}
	p, types := newProposal(s, ""), map[string]string{}
	for _, name := range p.names {
		if spec := p.proposeType(name, ""); spec != "" && !slices.Contains(t.Key, name) {
			types[name] = spec
		}
	}
	return types, nil
}

// uniqueNames returns the names that are neither empty nor repeated.
func uniqueNames(names []string) (unique []string) {
	for i, name := range names {
		if name != "" && slices.Index(names, name) == i && !slices.Contains(names[i+1:], name) {
			unique = append(unique, name)
		}
	}
	return unique
}

// peek parses the file as it is now. Unless the scope names an encoding, it may be in any that can be detected.
func (t *table) peek(ctx context.Context) (*sheet.Sheet, error) {
	if err := t.lock(ctx); err != nil {
		return nil, err
	}
	defer t.unlock()
	if err := t.loadState(); err != nil {
		return nil, err
	}
	info, err := t.locate(ctx)
	if errors.Is(err, fs.ErrNotExist) {
		if t.Access != ReadOnly && len(t.Columns) > 0 { // the agent creates the file
			return sheet.Parse(t.dialect.Blank(), t.dialect)
		}
		return nil, t.env.BadSetting("scope.file", "the connection's directory has no file %s; to have it created, list its columns in scope.columns", t.File)
	}
	if err != nil {
		return nil, err
	}
	content, err := t.volume.Read(ctx, info)
	if err != nil {
		return nil, err
	}
	dialect := t.dialect
	if dialect.Charset = dialect.Charset.Recognize(content); t.Encoding == "" && dialect.Charset.Name() == "utf-8" {
		dialect.Charset = sheet.Detect(content)
	}
	parsed, err := sheet.Parse(content, dialect)
	line := sheet.MisplacedHeader(content, dialect)
	if line == 0 && len(t.given.Key) == 0 && (err != nil || !slices.Contains(parsed.Columns, t.Key[0])) {
		dialect.Key = nil
		line = sheet.MisplacedHeader(content, dialect)
	}
	if line != 0 && err == nil {
		return nil, t.env.BadSetting("scope.file", "%s %s; its first line gives the columns %.60q", info.Name, describeTitle(line), uniqueNames(parsed.Columns))
	}
	if line != 0 {
		return nil, t.env.BadSetting("scope.file", "%s %s", info.Name, describeTitle(line))
	}
	if err != nil {
		return nil, t.env.BadSetting("scope.file", "%s %v", info.Name, err)
	}
	return parsed, nil
}
