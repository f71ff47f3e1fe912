package yamlfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Reference describes every key as a section of Markdown: a table of the outermost
// ones, and one for each that is a mapping itself.
func (s *Schema) Reference() string {
	var b strings.Builder
	fmt.Fprintf(&b, "## %s\n\n%s.\n\n", s.Title, sentence(s.Description))
	table(&b, s, true)
	for _, p := range s.Properties {
		inner := mappings(p.Schema)
		if len(inner) == 0 {
			continue
		}
		fmt.Fprintf(&b, "\n### %s: %s\n\n%s.\n\n", s.Title, p.Name, sentence(p.Schema.Description))
		for _, one := range inner {
			table(&b, one, false)
		}
	}
	return b.String()
}

// table lists the keys of one mapping and, unless it is to be flat, below each those
// of mappings in it.
func table(b *strings.Builder, s *Schema, flat bool) {
	b.WriteString("| key | value | meaning |\n|---|---|---|\n")
	rows(b, "", s, flat)
}

func rows(b *strings.Builder, prefix string, s *Schema, flat bool) {
	for _, p := range s.Properties {
		must := ""
		if slices.Contains(s.Required, p.Name) {
			must = ", required"
		}
		fmt.Fprintf(b, "| `%s%s` | %s%s | %s |\n", prefix, p.Name, cell(p.Schema.says()), must, cell(p.Schema.Description))
		if flat {
			continue
		}
		for _, inner := range mappings(p.Schema) {
			rows(b, prefix+p.Name+".", inner, false)
		}
	}
}

// mappings returns the mappings with known keys that a value may be or hold.
func mappings(s *Schema) []*Schema {
	if s == nil {
		return nil
	}
	if len(s.Properties) > 0 {
		return []*Schema{s}
	}
	out := append(mappings(s.Items), mappings(s.Others)...)
	for _, one := range s.AnyOf {
		out = append(out, mappings(one)...)
	}
	return out
}

// says names the values that s allows.
func (s *Schema) says() string {
	var parts []string
	switch {
	case s.Title != "":
		return s.Title
	case s.Const != nil:
		return fmt.Sprintf("`%v`", s.Const)
	case len(s.Enum) > 0:
		for _, v := range s.Enum {
			parts = append(parts, fmt.Sprintf("`%v`", v))
		}
		return strings.Join(parts, ", ")
	case len(s.AnyOf) > 0:
		for _, one := range s.AnyOf {
			parts = append(parts, one.says())
		}
		return strings.Join(parts, ", ")
	case s.Items != nil:
		return "list of " + s.Items.says()
	}
	if word := map[string]string{"string": "text", "integer": "whole number", "boolean": "`true`, `false`", "object": "mapping"}[s.Type]; word != "" {
		return word
	}
	return cmp.Or(s.Type, "any value")
}

// cell is text that may stand in a table.
func cell(text string) string { return strings.ReplaceAll(text, "|", "\\|") }

// sentence begins with a capital.
func sentence(text string) string { return strings.ToUpper(text[:1]) + text[1:] }
