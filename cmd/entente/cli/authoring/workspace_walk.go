package authoring

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/connectors/profiles"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// ErrPath is wrapped by errors about the given paths.
var ErrPath = errors.New("nothing to read")

// maxMarkdownBytes limits the size of a Markdown file. YAML files have their own limit.
const maxMarkdownBytes = 4 << 20

// source is one Entente document: a file, or a part of one that is padded to keep its line numbers.
type source struct {
	file       string
	kind       string // the value of the kind key
	src        []byte
	inMarkdown bool // a block in a Markdown file
}

// Skipped is a YAML file that was found in a directory, and not checked.
type Skipped struct {
	File   string `json:"file"`
	Reason string `json:"reason"`
}

func writeSkipped(w io.Writer, all []Skipped) {
	for _, s := range all {
		render.Linef(w, "%s: skipped, because %s", s.File, s.Reason)
	}
}

// lintedKinds are the kinds of documents that this package reads.
var lintedKinds = []string{pactfile.Kind, binding.Kind, binding.KindTest, binding.KindPeople, profiles.Kind}

// walk reads the documents in the given files and directories. DIR/... is the same as DIR. In
// directories, it skips files without Entente's apiVersion, and ignores testdata, hidden and
// vendored directories.
func walk(paths []string) (*walker, error) {
	w := &walker{seen: map[string]bool{}}
	for _, p := range paths {
		p = cmp.Or(strings.TrimSuffix(p, "..."), ".")
		info, err := os.Stat(p)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrPath, err)
		}
		if w.root = filepath.Clean(p); !info.IsDir() {
			err = w.addFile(w.root, true)
		} else {
			err = filepath.WalkDir(w.root, w.visit)
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrPath, err)
		}
	}
	return w, nil
}

type walker struct {
	root     string // the current path argument, which is never skipped
	seen     map[string]bool
	sources  []source
	findings []yamlfile.Finding
	skipped  []Skipped
}

func (w *walker) visit(path string, entry fs.DirEntry, err error) error {
	switch name := entry.Name(); {
	case err != nil:
		return err
	case entry.IsDir() && path != w.root && (name == "testdata" || name == "node_modules" || name == "vendor" || strings.HasPrefix(name, ".")):
		return filepath.SkipDir
	}
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() { // an agent follows a link to a file too
		return w.addFile(path, false)
	}
	return nil
}

// addFile reads one file. explicit means that it was given as an argument.
func (w *walker) addFile(path string, explicit bool) error {
	ext := strings.ToLower(filepath.Ext(path))
	isYAML := ext == ".yaml" || ext == ".yml"
	if w.seen[path] || !isYAML && ext != ".md" {
		if explicit && !w.seen[path] {
			return fmt.Errorf("%s is neither YAML nor Markdown", path)
		}
		return nil
	}
	w.seen[path] = true
	src, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	switch src = yamlfile.UTF8(src); {
	case !isYAML && len(src) > maxMarkdownBytes:
		return fmt.Errorf("%s has %d bytes, limit %d", path, len(src), maxMarkdownBytes)
	case !isYAML:
		for _, block := range yamlBlocks(src) {
			w.addDocument(source{file: path, src: block, inMarkdown: true}, false)
		}
	case len(src) > 0 && w.isProfile(path): // the agent reads it as one, whatever its header says
		w.sources = append(w.sources, source{file: path, kind: profiles.Kind, src: src})
	default:
		w.addDocument(source{file: path, src: src}, explicit)
	}
	return nil
}

// isProfile reports whether a file is in a directory of profiles: one that the user has named, or one beside an agent's file.
func (w *walker) isProfile(path string) bool {
	dir := filepath.Dir(path)
	if filepath.Base(dir) != profiles.Dir || !profiles.IsRead(filepath.Base(path)) {
		return false
	}
	_, err := os.Stat(filepath.Join(dir, "..", "agent.yaml"))
	return err == nil || dir == w.root
}

// whyForeign returns why src is none of Entente's files, or "" if it is one. A file that is too broken to show its apiVersion
// counts if it has Entente's anywhere, so that its errors are reported.
func whyForeign(src []byte) (reason string) {
	for _, document := range yamlfile.Split(src) {
		switch h := yamlfile.ReadHeader(document); {
		case strings.HasPrefix(h.APIVersion, "entente/"), h.APIVersion == "" && h.Malformed && bytes.Contains(document, []byte(yamlfile.APIVersion)):
			return ""
		case h.APIVersion != "":
			reason = fmt.Sprintf("its apiVersion is %.40q, and not %s", h.APIVersion, yamlfile.APIVersion)
		case h.Malformed:
			reason = "it is not valid YAML, and has no apiVersion"
		default:
			reason = "it has no apiVersion"
		}
	}
	return reason
}

// skip notes a file that is not checked. Most blocks of a Markdown file are excerpts, so those are not noted.
func (w *walker) skip(s source, reason string) {
	if !s.inMarkdown {
		w.skipped = append(w.skipped, Skipped{s.file, reason})
	}
}

func (w *walker) addDocument(s source, explicit bool) {
	if reason := whyForeign(s.src); !explicit && reason != "" {
		w.skip(s, reason)
		return
	}
	s.kind = yamlfile.ReadHeader(s.src).Kind
	if documents := yamlfile.Split(s.src); s.kind == binding.Kind && len(documents) > 1 {
		for _, s.src = range documents {
			w.addDocument(s, true)
		}
		return
	}
	if slices.Contains(lintedKinds, s.kind) {
		w.sources = append(w.sources, s)
		return
	}
	isServer := s.kind == configfile.KindAgent || s.kind == configfile.KindHub
	switch {
	case !explicit && isServer:
		w.skip(s, "a file of kind "+s.kind+" is checked by entente doctor -f FILE")
		return
	case !explicit && s.kind == cmdutil.KindContexts:
		w.skip(s, "a file of kind "+s.kind+" is not linted")
		return
	}
	doc, findings := yamlfile.Parse(s.file, s.src)
	if doc != nil && s.kind == "" {
		findings = []yamlfile.Finding{doc.Finding("yaml.value", "/kind", "add one of "+strings.Join(lintedKinds, ", "), "kind is missing")}
	} else if doc != nil {
		suggestion := yamlfile.DidYouMean(s.kind, lintedKinds)
		if isServer {
			suggestion = "check it with entente doctor -f FILE"
		}
		findings = []yamlfile.Finding{doc.Finding("yaml.value", "/kind", suggestion, "a file of kind %q is not linted", s.kind)}
	}
	w.findings = append(w.findings, findings...)
}

// yamlBlocks returns the YAML blocks of a Markdown file, each preceded by enough empty lines to
// keep its line numbers.
func yamlBlocks(page []byte) [][]byte {
	var out [][]byte
	var block strings.Builder
	inYAML, inOtherBlock := false, false
	for n, line := range strings.SplitAfter(string(page), "\n") {
		fence := strings.HasPrefix(line, "```")
		info := strings.TrimSpace(strings.TrimLeft(line, "`"))
		switch {
		case inYAML && fence:
			out = append(out, []byte(block.String()))
			inYAML = false
		case inYAML:
			block.WriteString(line)
		case fence && inOtherBlock:
			inOtherBlock = false
		case fence && (info == "yaml" || info == "yml"):
			inYAML = true
			block.Reset()
			block.WriteString(strings.Repeat("\n", n+1))
		case fence:
			inOtherBlock = true
		}
	}
	return out
}
