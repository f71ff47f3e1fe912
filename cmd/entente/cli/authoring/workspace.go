package authoring

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Workspace holds the documents found under a set of paths.
type Workspace struct {
	// Documents is the number of files and Markdown blocks that were checked.
	Documents  int
	Skipped    []Skipped
	Bindings   []*binding.Binding // the valid bindings, in walk order
	findings   []yamlfile.Finding
	pacts      []pactSource
	agentPacts []pactSource // used only if no pact file has the name
	noSchema   bool
	specs      map[string]connectors.Spec
}

// pactSource is a pact and its file.
type pactSource struct {
	pact *pact.Pact
	file string
}

// OpenWorkspace loads and lints all documents under paths. It returns an error only if a path cannot be
// read; problems in documents are findings. noSchema disables the comparison of bindings with saved schemas of their systems.
func OpenWorkspace(paths []string, noSchema bool) (*Workspace, error) {
	found, err := walk(paths)
	if err != nil {
		return nil, err
	}
	specs, err := all.Specs()
	if err != nil {
		return nil, err
	}
	sources := found.sources
	w := &Workspace{Documents: len(sources), Skipped: found.skipped, findings: found.findings, noSchema: noSchema, specs: specs}
	w.readProfiles(sources)
	w.readPacts(sources)
	var tests []source
	for _, s := range sources {
		switch s.kind {
		case binding.Kind:
			w.readBinding(s)
		case binding.KindPeople:
			_, findings := binding.LoadPeople(s.file, s.src)
			w.findings = append(w.findings, findings...)
		case binding.KindTest:
			tests = append(tests, s)
		}
	}
	w.checkReferences()
	for _, s := range tests {
		w.readTests(s)
	}
	return w, nil
}

// Findings returns all problems, sorted by file and position.
func (w *Workspace) Findings() []yamlfile.Finding { return yamlfile.Sort(slices.Clone(w.findings)) }

// readPacts loads the pacts among sources, and those in each binding's directory and in ../pacts.
// It also loads the active pacts of an agent whose file is in that directory or its parent, and their copies in ../terms.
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
			w.pacts = append(w.pacts, pactSource{p, s.file})
		}
	}
	for _, s := range sources {
		if s.kind != binding.Kind || s.inMarkdown {
			continue
		}
		dir := filepath.Dir(s.file)
		for _, pattern := range []string{"*.yaml", "../pacts/*.yaml", "../agent.yaml", "../" + cmdutil.TermsDir + "/*.yaml"} {
			files, _ := filepath.Glob(filepath.Join(dir, pattern)) // the pattern is well-formed
			for _, file := range files {
				if !seen[file] {
					seen[file] = true
					w.readNearbyPact(file)
				}
			}
		}
	}
}

// readNearbyPact loads a pact, or the pacts of an agent. They were not selected for linting, so
// their findings are dropped.
func (w *Workspace) readNearbyPact(file string) {
	src, err := os.ReadFile(file)
	if err != nil {
		return
	}
	switch yamlfile.ReadHeader(src).Kind {
	case configfile.KindAgent:
		active, _ := config.ActivePacts(file)
		for _, p := range active {
			w.agentPacts = append(w.agentPacts, pactSource{p, file})
		}
	case pactfile.Kind:
		if p, _ := pactfile.Load(file, src); p != nil && filepath.Base(filepath.Dir(file)) == cmdutil.TermsDir {
			w.agentPacts = append(w.agentPacts, pactSource{p, file})
		} else if p != nil {
			w.pacts = append(w.pacts, pactSource{p, file})
		}
	}
}

// nearestPacts returns, for each pact name, the pact whose path is closest to file. A pact file
// comes before an agent's active version, so that a binding can be checked against a proposal.
func (w *Workspace) nearestPacts(file string) (out []*pact.Pact) {
	closer := func(a, b pactSource) int { return commonPrefixLen(b.file, file) - commonPrefixLen(a.file, file) }
	seen := map[string]bool{}
	for _, sources := range [][]pactSource{w.pacts, w.agentPacts} {
		for _, p := range slices.SortedStableFunc(slices.Values(sources), closer) {
			if name := string(p.pact.Name); !seen[name] {
				seen[name], out = true, append(out, p.pact)
			}
		}
	}
	return out
}

// commonPrefixLen returns the number of leading path elements that a and b share.
func commonPrefixLen(a, b string) int {
	x, y := strings.Split(filepath.ToSlash(a), "/"), strings.Split(filepath.ToSlash(b), "/")
	n := 0
	for n < len(x) && n < len(y) && x[n] == y[n] {
		n++
	}
	return n
}

func (w *Workspace) readBinding(s source) {
	b, findings := binding.LoadFrom(s.file, s.src, binding.Sources{
		Pacts: w.nearestPacts(s.file), Connectors: lists.SortedKeys(w.specs),
		Read: func(path string) ([]byte, error) { return os.ReadFile(filepath.Join(filepath.Dir(s.file), path)) },
	})
	w.findings = append(w.findings, findings...)
	if b == nil {
		return
	}
	if spec, named := w.specs[b.Connector()]; named {
		_, invalid := config.ParseScope(spec, b.System(), b.Object(), b.Scope())
		w.findings = slices.Concat(w.findings, config.ScopeFindings(&b.Header, invalid), b.CheckRoutes(spec))
	}
	w.findings = append(w.findings, w.checkSavedSchema(s, b)...)
	w.Bindings = append(w.Bindings, b)
}

// checkReferences checks that each binding has others in its directory that resolve its references.
// The findings are warnings, because the agent may have bindings that are not being linted.
func (w *Workspace) checkReferences() {
	for _, b := range w.Bindings {
		_, findings := b.Targets(lists.Filter(w.Bindings, func(other *binding.Binding) bool {
			return filepath.Dir(other.File()) == filepath.Dir(b.File())
		}))
		for _, f := range findings {
			f.Warning = true
			w.findings = append(w.findings, f)
		}
	}
}

// readTests adds the cases in a test file to the closest binding with the name that it gives.
func (w *Workspace) readTests(s source) {
	subject := binding.TestedBinding(s.file, s.src)
	at, longest := -1, -1
	var known []string
	for i, b := range w.Bindings {
		known = append(known, b.Name())
		if n := commonPrefixLen(b.File(), s.file); b.Name() == subject && n > longest {
			at, longest = i, n
		}
	}
	if at >= 0 {
		b, findings := w.Bindings[at].Checks().WithTests(s.file, s.src)
		w.Bindings[at] = b
		w.findings = append(w.findings, findings...)
		return
	}
	doc, findings := yamlfile.Parse(s.file, s.src)
	if doc != nil {
		findings = []yamlfile.Finding{doc.Finding("binding.test", "/binding", yamlfile.DidYouMean(subject, known),
			"the given files contain no valid binding %q", subject)}
	}
	w.findings = append(w.findings, findings...)
}
