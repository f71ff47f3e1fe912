package main

import (
	"fmt"
	"io/fs"
	"regexp"
)

// declarations are counted as the lines of a file that match a pattern. A test keeps the page of commands up to date.
var declarations = []struct{ name, file, line string }{
	{"commands", "docs/reference/cli.md", `^#+ entente `},
	{"tables of the agent", "agent/store/table/registry.go", `^\t[A-Z]\w* += define`},
}

// measure returns the present figures of a repository.
func measure(fsys fs.FS) (figures []figure, err error) {
	for _, d := range declarations {
		text, err := fs.ReadFile(fsys, d.file)
		if err != nil {
			return nil, fmt.Errorf("count the %s: %w", d.name, err)
		}
		n := len(regexp.MustCompile("(?m)"+d.line).FindAllIndex(text, -1))
		if n == 0 { // a ceiling that counts nothing could not be exceeded
			return nil, fmt.Errorf("found no %s; tell bench/repo/budget where they are now", d.name)
		}
		figures = append(figures, figure{d.name, n})
	}
	return figures, nil
}
