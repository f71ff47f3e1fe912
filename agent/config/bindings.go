package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// bindingRef is a binding that the agent's file lists.
type bindingRef struct {
	*binding.Header
	binding *binding.Binding // nil if its pact is not known
}

// IsBindingDir reports whether an entry of an agent's bindings names a directory. A path that does
// not exist does, unless it ends like a YAML file.
func IsBindingDir(path string) bool {
	if info, err := os.Stat(path); err == nil {
		return info.IsDir()
	}
	return filepath.Ext(path) != ".yaml" && filepath.Ext(path) != ".yml"
}

// bindings reads the binding files and returns them by system name. It compiles those whose pact is
// among pacts.
func (r *reader) bindings(in *agentFile, pacts []*pact.Pact) map[string]bindingRef {
	out := map[string]bindingRef{}
	for i, entry := range in.Bindings {
		at, path := fmt.Sprintf("/bindings/%d", i), r.Path(entry)
		r.stamps.add(path)
		files, isDir := []string{path}, IsBindingDir(path)
		if isDir {
			var err error
			if files, err = yamlFiles(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
				r.Doc.Fail("config.file", at, "", "cannot be read: %v", err)
			}
		}
		for _, file := range files {
			src, err := r.readWatched(file)
			if err != nil {
				r.Doc.Fail("config.file", at, "", "cannot be read: %v", err)
				continue
			}
			if isDir && belongsNextToBindings(file, src) {
				continue
			}
			for _, document := range binding.Split(src) {
				b := r.binding(file, document, pacts)
				if b.Header == nil {
					continue
				}
				if other, duplicate := out[b.System()]; duplicate {
					r.Doc.Fail("config.duplicate", at, "give each binding its own system.name, and share a connection with system.connection",
						"system %s has two bindings: %s and %s", b.System(), other.File(), b.File())
				}
				out[b.System()] = b
			}
		}
	}
	return out
}

// Misfit is a system whose binding does not fit a version of its pact.
type Misfit struct {
	System   string
	Findings []yamlfile.Finding
}

// FindMisfits returns the systems in the agent's file at path whose binding files do not fit p, sorted
// by name. It ignores the bindings of other pacts and of later versions. The agent need not be running.
func FindMisfits(path string, p *pact.Pact) (misfits []Misfit, err error) {
	r, err := parseAgent(path)
	if err != nil {
		return nil, err
	}
	var in agentFile
	r.decodeAt(map[string]any{"/bindings": &in.Bindings})
	headers := r.bindings(&in, nil)
	for _, system := range lists.SortedKeys(headers) {
		if !headers[system].HasPact([]*pact.Pact{p}) {
			continue
		}
		_, findings := headers[system].Compile(p)
		if findings = yamlfile.Errors(findings); len(findings) > 0 {
			misfits = append(misfits, Misfit{system, findings})
		}
	}
	return misfits, r.Err()
}

// readWatched reads a file whose change causes a reload.
func (r *reader) readWatched(path string) ([]byte, error) {
	r.stamps.add(path)
	return os.ReadFile(path)
}

// belongsNextToBindings reports whether a file is a people table, a test or a pact.
func belongsNextToBindings(file string, src []byte) bool {
	doc, _ := yamlfile.Parse(file, src) // loading it as a binding reports the findings
	return doc != nil && (doc.Kind() == binding.KindPeople || doc.Kind() == binding.KindTest || doc.Kind() == pactfile.Kind)
}

// binding loads one document of a file. Its header is nil after findings.
func (r *reader) binding(file string, src []byte, pacts []*pact.Pact) bindingRef {
	from := binding.Sources{Pacts: pacts, Read: func(path string) ([]byte, error) {
		return r.readWatched(filepath.Join(filepath.Dir(file), path))
	}}
	if h, findings := binding.LoadHeader(file, src, from); h == nil || !h.HasPact(pacts) {
		r.Findings = append(r.Findings, findings...)
		return bindingRef{Header: h}
	}
	b, findings := binding.LoadFrom(file, src, from)
	r.Findings = append(r.Findings, yamlfile.Errors(findings)...)
	if b == nil {
		return bindingRef{}
	}
	return bindingRef{Header: &b.Header, binding: b}
}
