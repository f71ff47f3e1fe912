package workspace

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/yamlfile"
)

// schemaLine names the schema by which an editor completes a file.
var schemaLine = regexp.MustCompile(`(?m)^#\s*yaml-language-server:\s*\$schema=(\S+)`)

// part names what a binding is for, as commands that ask a system take it.
func part(b *binding.Binding) string {
	if len(b.Scope()) == 1 {
		for _, name := range b.Scope() {
			return b.Connection() + ":" + name
		}
	}
	return b.Connection()
}

// local compares a binding with the system's fields as the schema has them that its
// file names: entente config schema saved them there. A schema behind an URL is not read.
func (w *Workspace) local(s source, b *binding.Binding) []yamlfile.Finding {
	at := schemaLine.FindSubmatchIndex(s.src)
	if w.options.NoSchema || at == nil {
		return nil
	}
	name := string(s.src[at[2]:at[3]])
	if strings.Contains(name, "://") {
		return nil
	}
	path := name
	if !filepath.IsAbs(path) {
		path = filepath.Join(filepath.Dir(s.file), name)
	}
	text, err := os.ReadFile(path)
	if err == nil {
		system, failed := binding.Discovered(text)
		if errors.Is(failed, binding.ErrNoSystem) {
			return nil // it describes any binding
		}
		if failed == nil {
			return b.CheckSchema(system)
		}
		err = failed
	}
	return []yamlfile.Finding{{
		Code: "lint.schema", File: s.file, Line: 1 + bytes.Count(s.src[:at[2]], []byte("\n")), Column: 1 + at[2] - at[0], Warning: true,
		Message:    "the system's fields are not compared: " + err.Error(),
		Suggestion: "save them: entente config schema binding --json --from " + part(b) + " > " + name,
	}}
}
