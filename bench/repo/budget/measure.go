package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/scanner"
	"go/token"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/bench/repo/tidy"
)

// areas have a budget of tokens each. A file belongs to the first that contains it.
var areas = []string{
	"agent/core", "agent", "hub", "crdt", "proto", "connectors/kit", "connectors/sim", "connectors",
	"cmd/entente/cli", "cmd/entente/console", "cmd", "bench", "deploy",
}

// declarations are counted as the lines of files that match a pattern. Tests keep the generated pages up to date.
var declarations = []struct{ name, files, line string }{
	{"tables of the agent", "agent/store/table/registry.go", `^\t[A-Z]\w* += define`},
	{"error codes", "docs/reference/errors.md", "^#### `"},
	{"commands", "docs/reference/cli.md", `^#+ entente `},
	{"connector interfaces", "connectors/*.go", `^type [A-Z]\w* interface\b`},
	{"modules", "go.mod", `^(\t|require )\S+ v\d`},
}

// measure returns the present figures of a repository.
func measure(fsys fs.FS) ([]figure, error) {
	tree, err := tidy.Load(fsys)
	if err != nil {
		return nil, err
	}
	r := &reader{fsys: fsys}
	figures := make([]figure, len(areas))
	for i, area := range areas {
		figures[i].name = "tokens in " + area
	}
	packages := map[string]bool{}
	for _, f := range tree.Files {
		packages[f.Dir] = true
		if f.Test || f.Generated {
			continue
		}
		i := slices.IndexFunc(areas, func(area string) bool { return strings.HasPrefix(f.Path, area+"/") })
		if i < 0 {
			return nil, fmt.Errorf("%s is in no area", f.Path)
		}
		figures[i].value += countTokens(r.read(f.Path))
	}
	figures = append(figures, figure{"packages", len(packages)})
	for _, d := range declarations {
		figures = append(figures, figure{d.name, r.countLines(d.files, regexp.MustCompile("(?m)"+d.line))})
	}
	figures = append(figures, figure{"settings", r.countSettings()}, figure{"words of hand-written docs", r.countWords(tree.Paths)})
	for _, f := range figures {
		if f.value == 0 { // a budget that counts nothing could not be exceeded
			r.err = errors.Join(r.err, fmt.Errorf("found no %s; tell bench/repo/budget where they are now", f.name))
		}
	}
	return figures, r.err
}

// countTokens leaves out semicolons, so that line breaks change nothing.
func countTokens(src []byte) (n int) {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(src)), src, nil, 0)
	for {
		switch _, kind, _ := s.Scan(); kind {
		case token.EOF:
			return n
		case token.SEMICOLON:
		default:
			n++
		}
	}
}

// reader reads files, and collects the errors.
type reader struct {
	fsys fs.FS
	err  error
}

func (r *reader) read(name string) []byte {
	text, err := fs.ReadFile(r.fsys, name)
	r.err = errors.Join(r.err, err)
	return text
}

func (r *reader) glob(pattern string) []string {
	names, _ := fs.Glob(r.fsys, pattern) // the patterns are valid
	return slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
}

func (r *reader) countLines(files string, line *regexp.Regexp) (n int) {
	for _, name := range r.glob(files) {
		n += len(line.FindAllIndex(r.read(name), -1))
	}
	return n
}

// countSettings counts the keys in the JSON Schemas of all kinds of files, which include the connectors' options.
func (r *reader) countSettings() (n int) {
	for _, name := range r.glob("cmd/entente/cli/testdata/schema/*.json") {
		var schema any
		r.err = errors.Join(r.err, json.Unmarshal(r.read(name), &schema))
		n += countProperties(schema)
	}
	return n
}

func countProperties(schema any) (n int) {
	switch schema := schema.(type) {
	case []any:
		for _, item := range schema {
			n += countProperties(item)
		}
	case map[string]any:
		for keyword, value := range schema {
			if keyword == "if" { // it repeats a key to select a variant
				continue
			}
			if properties, ok := value.(map[string]any); ok && keyword == "properties" {
				n += len(properties)
			}
			n += countProperties(value)
		}
	}
	return n
}

// countWords leaves out generated pages, test data, and the change log, which must grow.
func (r *reader) countWords(paths []string) (n int) {
	for _, name := range paths {
		if path.Ext(name) != ".md" || name == "CHANGELOG.md" || strings.Contains(name, "testdata/") {
			continue
		}
		if text := string(r.read(name)); !strings.Contains(text, "\n<!-- Generated ") {
			n += len(strings.Fields(text))
		}
	}
	return n
}
