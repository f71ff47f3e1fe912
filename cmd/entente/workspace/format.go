package workspace

import (
	"bytes"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/pactfile"
	"github.com/entente-sync/entente/agent/yamlfile"
)

// Formatted is the formatted content of one file.
type Formatted struct {
	File    string
	Text    []byte
	Changed bool // Text differs from the file
}

// Format formats the Entente files under paths, without writing them. It skips blocks in Markdown.
// A file that cannot be formatted yields findings instead.
func Format(paths []string) ([]Formatted, []yamlfile.Finding, error) {
	sources, findings, err := walk(paths)
	if err != nil {
		return nil, nil, err
	}
	var out []Formatted
	for _, s := range sources {
		if s.inMarkdown {
			continue
		}
		text, problems := FormatText(s.file, s.src)
		if findings = append(findings, problems...); len(problems) == 0 {
			out = append(out, Formatted{File: s.file, Text: text, Changed: !bytes.Equal(text, s.src)})
		}
	}
	return out, yamlfile.Sort(findings), nil
}

// FormatText formats one document. The name is used in findings.
func FormatText(name string, src []byte) ([]byte, []yamlfile.Finding) {
	kind := ""
	if m := kindLine.FindSubmatch(src); m != nil {
		kind = string(m[1])
	}
	return yamlfile.Format(name, src, schemas(nil)[kind])
}

// schemas returns the JSON Schema of each kind of file that this package reads. If connectors is
// empty, a binding may name any connector.
func schemas(connectors []string) map[string]*yamlfile.Schema {
	bindingSchema, _ := binding.SchemaOptions{Connectors: connectors}.Schema() // can fail only if SchemaOptions.System is set
	return map[string]*yamlfile.Schema{
		pactfile.Kind: pactfile.Schema(), binding.Kind: bindingSchema, binding.KindTest: binding.TestSchema(), binding.KindPeople: binding.PeopleSchema(),
	}
}
