package workspace

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/pactfile"
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/cmd/entente/config"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/proto/pact"
)

// Workspace is what was found under some paths.
type Workspace struct {
	// Documents is how many files and blocks were judged.
	Documents int
	Bindings  []*binding.Binding // those without errors, in the order of the walk
	findings  []yamlfile.Finding
	pacts     []placed
	options   Options
	specs     map[string]connectors.Spec
}

// Options of reading.
type Options struct {
	// NoSchema judges the files alone, without the fields that systems had when a
	// schema was saved which bindings name in their first lines.
	NoSchema bool
}

// placed is a pact and where it stands.
type placed struct {
	pact *pact.Pact
	file string
}

// Open reads everything under paths. An error is about the paths; what is wrong
// in the files is a finding.
func Open(paths []string, opts Options) (*Workspace, error) {
	sources, findings, err := walk(paths)
	if err != nil {
		return nil, err
	}
	specs, err := all.Specs()
	if err != nil {
		return nil, err
	}
	w := &Workspace{Documents: len(sources), findings: findings, options: opts, specs: specs}
	w.readPacts(sources)
	var tests []source
	for _, s := range sources {
		switch s.kind {
		case binding.Kind:
			w.binding(s)
		case binding.KindPeople:
			_, findings := binding.LoadPeople(s.file, s.src)
			w.findings = append(w.findings, findings...)
		case binding.KindTest:
			tests = append(tests, s)
		}
	}
	for _, s := range tests {
		w.tests(s)
	}
	return w, nil
}

// Findings are all faults, by file and place.
func (w *Workspace) Findings() []yamlfile.Finding { return yamlfile.Sort(slices.Clone(w.findings)) }

// readPacts reads the pacts among sources, and those that lie where bindings
// expect them: beside the binding, and in ../pacts.
func (w *Workspace) readPacts(sources []source) {
	seen := map[string]bool{}
	for _, s := range sources {
		if s.kind != pactfile.Kind {
			continue
		}
		seen[s.file] = true
		p, findings := pactfile.Load(s.file, s.src)
		w.findings = append(w.findings, findings...)
		if p != nil {
			w.pacts = append(w.pacts, placed{p, s.file})
		}
	}
	for _, s := range sources {
		if s.kind != binding.Kind || s.page {
			continue
		}
		dir := filepath.Dir(s.file)
		for _, pattern := range []string{filepath.Join(dir, "*.yaml"), filepath.Join(dir, "..", "pacts", "*.yaml")} {
			files, _ := filepath.Glob(pattern) // the pattern is well-formed
			for _, file := range files {
				if !seen[file] {
					seen[file] = true
					w.neighbour(file)
				}
			}
		}
	}
}

// neighbour takes a pact in that nobody asked to lint: its own faults are not
// told here.
func (w *Workspace) neighbour(file string) {
	src, err := os.ReadFile(file)
	if err != nil {
		return
	}
	if m := kindLine.FindSubmatch(src); m == nil || string(m[1]) != pactfile.Kind {
		return
	}
	if p, _ := pactfile.Load(file, src); p != nil {
		w.pacts = append(w.pacts, placed{p, file})
	}
}

// near lists the pacts, of each name the one that lies nearest to file.
func (w *Workspace) near(file string) []*pact.Pact {
	best := map[string]placed{}
	for _, p := range w.pacts {
		name := string(p.pact.Name)
		if other, ok := best[name]; !ok || shared(p.file, file) > shared(other.file, file) {
			best[name] = p
		}
	}
	var out []*pact.Pact
	for _, p := range w.pacts {
		if best[string(p.pact.Name)] == p {
			out = append(out, p.pact)
		}
	}
	return out
}

// shared counts the directories that two paths begin with, one more for the
// same file.
func shared(a, b string) int {
	x, y := strings.Split(filepath.ToSlash(a), "/"), strings.Split(filepath.ToSlash(b), "/")
	n := 0
	for n < len(x) && n < len(y) && x[n] == y[n] {
		n++
	}
	return n
}

func (w *Workspace) binding(s source) {
	b, findings := binding.LoadFrom(s.file, s.src, binding.Sources{
		Pacts: w.near(s.file), Connectors: slices.Sorted(maps.Keys(w.specs)),
		Read: func(path string) ([]byte, error) { return os.ReadFile(filepath.Join(filepath.Dir(s.file), path)) },
	})
	w.findings = append(w.findings, findings...)
	if b == nil {
		return
	}
	if spec, named := w.specs[b.Connector()]; named {
		_, invalid := config.ParseScope(spec, b.System(), b.Object(), b.Scope())
		w.findings = append(w.findings, config.ScopeFindings(b, invalid)...)
	}
	w.findings = append(w.findings, w.local(s, b)...)
	w.Bindings = append(w.Bindings, b)
}

// tests gives the cases of a file to the binding that it names.
func (w *Workspace) tests(s source) {
	subject := binding.TestSubject(s.file, s.src)
	at, nearest := -1, -1
	var known []string
	for i, b := range w.Bindings {
		known = append(known, b.Name())
		if n := shared(b.File(), s.file); b.Name() == subject && n > nearest {
			at, nearest = i, n
		}
	}
	if at >= 0 {
		b, findings := w.Bindings[at].WithTests(s.file, s.src)
		w.Bindings[at] = b
		w.findings = append(w.findings, findings...)
		return
	}
	doc, findings := yamlfile.Parse(s.file, s.src)
	if doc != nil {
		findings = []yamlfile.Finding{doc.Finding("lint.binding", "/binding", yamlfile.DidYouMean(subject, known),
			"no binding %q without faults is among the files", subject)}
	}
	w.findings = append(w.findings, findings...)
}
