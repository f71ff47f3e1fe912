// Package workspace reads the pacts, bindings and people tables under some paths,
// also those in Markdown, and lints, tests and formats them. It reads the files
// it finds and nothing else: no network, no credential, no clock.
package workspace

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/pactfile"
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/cmd/entente/config"
)

// ErrPath is wrapped by errors of the paths that were named.
var ErrPath = errors.New("nothing to read")

// fileBytesMax bounds a Markdown page; YAML files have yamlfile.BytesMax.
const fileBytesMax = 4 << 20

// source is one document of ours: a file, or a block of a Markdown page that
// keeps its lines.
type source struct {
	file string
	kind string // "" where it states none that we know
	src  []byte
	page bool // a block of a Markdown page
}

// kinds are the kinds that this package reads.
func kinds() []string {
	return []string{pactfile.Kind, binding.Kind, binding.KindTest, binding.KindPeople}
}

// others are kinds that other commands read.
func others() []string { return []string{config.KindAgent, config.KindHub} }

// walk reads what the paths name: files, directories with all below them, and
// DIR/... for the same. Below a directory only files that state our apiVersion
// count, and testdata, hidden and vendored directories are left out.
func walk(paths []string) ([]source, []yamlfile.Finding, error) {
	w := walker{seen: map[string]bool{}}
	for _, p := range paths {
		if p = strings.TrimSuffix(p, "..."); p == "" {
			p = "."
		}
		info, err := os.Stat(p)
		if err != nil {
			return nil, nil, fmt.Errorf("%w: %w", ErrPath, err)
		}
		if !info.IsDir() {
			err = w.file(filepath.Clean(p), true)
		} else {
			w.root = filepath.Clean(p)
			err = filepath.WalkDir(w.root, w.visit)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("%w: %w", ErrPath, err)
		}
	}
	return w.sources, w.findings, nil
}

type walker struct {
	root     string // was named: whatever it is called, it is read
	seen     map[string]bool
	sources  []source
	findings []yamlfile.Finding
}

func (w *walker) visit(path string, entry fs.DirEntry, err error) error {
	switch name := entry.Name(); {
	case err != nil:
		return err
	case entry.IsDir() && path != w.root && (name == "testdata" || name == "node_modules" || name == "vendor" || strings.HasPrefix(name, ".")):
		return filepath.SkipDir
	case entry.Type().IsRegular():
		return w.file(path, false)
	}
	return nil
}

// file reads one file; named says that the user wrote its name.
func (w *walker) file(path string, named bool) error {
	ext := filepath.Ext(path)
	isYAML := ext == ".yaml" || ext == ".yml"
	if w.seen[path] || !isYAML && ext != ".md" {
		if named && !w.seen[path] {
			return fmt.Errorf("%s is neither YAML nor Markdown", path)
		}
		return nil
	}
	w.seen[path] = true
	src, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	switch {
	case !isYAML && len(src) > fileBytesMax:
		return fmt.Errorf("%s has %d bytes, limit %d", path, len(src), fileBytesMax)
	case !isYAML:
		for _, block := range blocks(src) {
			w.document(source{file: path, src: block, page: true}, false)
		}
	default:
		w.document(source{file: path, src: src}, named)
	}
	return nil
}

var (
	versionLine = regexp.MustCompile(`(?m)^apiVersion:\s*["']?entente/`)
	kindLine    = regexp.MustCompile(`(?m)^kind:\s*["']?([A-Za-z]+)`)
)

func (w *walker) document(s source, named bool) {
	if !named && !versionLine.Match(s.src) {
		return // not ours
	}
	if m := kindLine.FindSubmatch(s.src); m != nil {
		s.kind = string(m[1])
	}
	for _, k := range kinds() {
		if s.kind == k {
			w.sources = append(w.sources, s)
			return
		}
	}
	for _, k := range others() {
		if s.kind == k && !named {
			return
		}
	}
	doc, findings := yamlfile.Parse(s.file, s.src)
	if doc != nil {
		suggestion := yamlfile.DidYouMean(s.kind, kinds())
		for _, k := range others() {
			if s.kind == k {
				suggestion = "the program that runs with this file reads it"
			}
		}
		findings = []yamlfile.Finding{doc.Finding("lint.kind", "/kind", suggestion, "a file of kind %q is not linted", s.kind)}
	}
	w.findings = append(w.findings, findings...)
}

// blocks returns the YAML blocks of a Markdown page, each with as many empty
// lines before it as stand before it in the page.
func blocks(page []byte) [][]byte {
	var out [][]byte
	var block strings.Builder
	inside, other := false, false
	for n, line := range strings.SplitAfter(string(page), "\n") {
		fence := strings.HasPrefix(line, "```")
		info := strings.TrimSpace(strings.TrimLeft(line, "`"))
		switch {
		case inside && fence:
			out = append(out, []byte(block.String()))
			inside = false
		case inside:
			block.WriteString(line)
		case fence && other:
			other = false
		case fence && (info == "yaml" || info == "yml"):
			inside = true
			block.Reset()
			block.WriteString(strings.Repeat("\n", n+1))
		case fence:
			other = true
		}
	}
	return out
}
