package main

import (
	"fmt"
	"go/scanner"
	"go/token"
	"io/fs"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/bench/repo/tidy"
)

const (
	programDir    = "cmd/entente"
	coreDir       = "agent/core"
	simulatorsDir = "connectors/sim" // the program contains them only for the demo
)

// declarations are counted as the lines of a file that match a pattern. A test keeps the page of commands up to date.
var declarations = []struct{ name, file, line string }{
	{"commands", "docs/reference/cli.md", `^#+ entente `},
	{"tables of the agent", "agent/store/table/registry.go", `^\t[A-Z]\w* += define`},
}

// measure returns the present figures of a repository.
func measure(fsys fs.FS) ([]figure, error) {
	tree, err := tidy.Load(fsys)
	if err != nil {
		return nil, err
	}
	core, rest := figure{name: "tokens in the core"}, figure{name: "tokens in the rest of the product"}
	for _, f := range productFiles(tree) {
		if f.Generated {
			continue
		}
		src, err := fs.ReadFile(fsys, f.Path)
		if err != nil {
			return nil, err
		}
		if isWithin(f.Dir, coreDir) {
			core.value += countTokens(src)
		} else {
			rest.value += countTokens(src)
		}
	}
	figures := []figure{core, rest}
	for _, d := range declarations {
		text, err := fs.ReadFile(fsys, d.file)
		if err != nil {
			return nil, fmt.Errorf("count the %s: %w", d.name, err)
		}
		figures = append(figures, figure{d.name, len(regexp.MustCompile("(?m)"+d.line).FindAllIndex(text, -1))})
	}
	for _, f := range figures {
		if f.value == 0 { // a ceiling that counts nothing could not be exceeded
			return nil, fmt.Errorf("found no %s; tell bench/repo/budget where they are now", f.name)
		}
	}
	return figures, nil
}

// productFiles returns the files of the packages that the program imports on any platform, directly or not, without
// the simulators. Benchmarks, build tools and helpers of tests are thus left out wherever they are.
func productFiles(tree *tidy.Tree) []*tidy.File {
	unvisited := map[string][]*tidy.File{}
	for _, f := range tree.Files {
		if !f.Test && !isWithin(f.Dir, simulatorsDir) {
			unvisited[f.Dir] = append(unvisited[f.Dir], f)
		}
	}
	var product []*tidy.File
	var visit func(dir string)
	visit = func(dir string) {
		files := unvisited[dir]
		delete(unvisited, dir)
		product = append(product, files...)
		for _, f := range files {
			for _, spec := range f.AST.Imports {
				if imported, ok := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), tidy.Module+"/"); ok {
					visit(imported)
				}
			}
		}
	}
	visit(programDir)
	return product
}

// isWithin reports whether dir is root or below it.
func isWithin(dir, root string) bool { return strings.HasPrefix(dir+"/", root+"/") }

// countTokens leaves out comments and semicolons, so that neither explanations nor line breaks cost anything.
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
