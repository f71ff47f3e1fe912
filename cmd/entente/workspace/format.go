package workspace

import (
	"bytes"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/pactfile"
	"github.com/entente-sync/entente/agent/yamlfile"
)

// Formatted is a file as it should be laid out.
type Formatted struct {
	File    string
	Text    []byte
	Changed bool // the file is laid out otherwise
}

// Format lays out every file of ours under paths; blocks of Markdown pages stay as
// they are. What cannot be laid out is a finding, and no file among the others.
func Format(paths []string) ([]Formatted, []yamlfile.Finding, error) {
	sources, findings, err := walk(paths)
	if err != nil {
		return nil, nil, err
	}
	var out []Formatted
	for _, s := range sources {
		if s.page {
			continue
		}
		text, wrong := FormatText(s.file, s.src)
		if findings = append(findings, wrong...); len(wrong) == 0 {
			out = append(out, Formatted{File: s.file, Text: text, Changed: !bytes.Equal(text, s.src)})
		}
	}
	return out, yamlfile.Sort(findings), nil
}

// FormatText is Format for one text, named for its findings.
func FormatText(name string, src []byte) ([]byte, []yamlfile.Finding) {
	kind := ""
	if m := kindLine.FindSubmatch(src); m != nil {
		kind = string(m[1])
	}
	return yamlfile.Format(name, src, schemas(nil)[kind])
}

// schemas describes the files that this package reads, by kind. Without connectors a
// binding may name any.
func schemas(connectors []string) map[string]*yamlfile.Schema {
	whole, _ := binding.Around{Connectors: connectors}.Schema() // fails on the fields of a system alone
	return map[string]*yamlfile.Schema{
		pactfile.Kind: pactfile.Schema(), binding.Kind: whole, binding.KindTest: binding.TestSchema(), binding.KindPeople: binding.PeopleSchema(),
	}
}
