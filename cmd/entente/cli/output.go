package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/yamlfile"
)

// forms are how commands print, by the word of --output. Those for programs print the
// same in JSON and YAML.
var forms = []string{"table", "wide", "json", "jsonl", "yaml"}

// nameKeys are the commands that have the form "name", and the keys of their JSON by
// which other commands know each thing that they list.
var nameKeys = map[string][]string{
	"status": {"site", "agent"}, "holds": {"code"}, "holds ls": {"code"}, "holds show": {"record"}, "conflicts": {"record"}, "conflicts ls": {"record"},
	"brakes": {"system", "kind"}, "brakes ls": {"system", "kind"}, "binding ls": {"system", "number"}, "plan ls": {"id"}, "undo ls": {"number"},
	"backfill status": {"system"}, "shadow status": {"system"}, "context ls": {"name"}, "explain": {"code"},
}

func nameKeysOf(c *cobra.Command) []string {
	return nameKeys[strings.TrimPrefix(c.CommandPath(), "entente ")]
}

// addOutput gives every command that prints JSON the same flag for how it prints:
// --json is one of its words.
func addOutput(c *cobra.Command) {
	for _, sub := range c.Commands() {
		addOutput(sub)
	}
	if c.Flags().Lookup("json") == nil {
		return
	}
	words, help := forms, "table, wide (more columns, where there are any), json, jsonl (a line for each thing) or yaml"
	if keys := nameKeysOf(c); keys != nil {
		words, help = append(slices.Clone(forms), "name"), help+"; name: only "+strings.Join(keys, " and ")
	}
	c.Flags().StringP("output", "o", forms[0], help)
	mustComplete(c, "output", func() []string { return words })
}

// chooseOutput makes a command print as --output says, whatever it prints then.
func chooseOutput(c *cobra.Command) error {
	f := c.Flags().Lookup("output")
	if f == nil {
		return nil
	}
	switch word := f.Value.String(); word {
	case "table", "wide":
		return nil
	case "yaml":
		c.SetOut(recast{c.OutOrStdout(), yamlfile.FromJSON})
	case "jsonl":
		c.SetOut(recast{c.OutOrStdout(), jsonLines})
	case "name":
		if nameKeysOf(c) == nil {
			return errors.New("--output: this command lists no names")
		}
		c.SetOut(recast{c.OutOrStdout(), func(text []byte) ([]byte, error) { return nameLines(text, nameKeysOf(c)) }})
	case "json":
	default:
		return fmt.Errorf("--output: there is no form %q; %s", word, yamlfile.DidYouMean(word, forms))
	}
	return c.Flags().Set("json", "true")
}

// formOf returns the word of --output, "" for a command without it.
func formOf(c *cobra.Command) string {
	if f := c.Flags().Lookup("output"); f != nil {
		return f.Value.String()
	}
	return ""
}

// wide reports whether a table shall have all its columns.
func wide(c *cobra.Command) bool { return formOf(c) == "wide" }

// recast makes writeJSON write another form.
type recast struct {
	io.Writer
	from func(json []byte) ([]byte, error)
}

// itemsOf returns the things of a list in JSON; anything else is one thing.
func itemsOf(text []byte) (items []json.RawMessage) {
	if json.Unmarshal(text, &items) != nil {
		return []json.RawMessage{text}
	}
	return items
}

func jsonLines(text []byte) ([]byte, error) {
	var out bytes.Buffer
	for _, item := range itemsOf(text) {
		if err := json.Compact(&out, item); err != nil {
			return nil, err
		}
		out.WriteByte('\n')
	}
	return out.Bytes(), nil
}

// nameLines has the values of keys of each thing in a line, and no line twice.
func nameLines(text []byte, keys []string) (out []byte, err error) {
	seen := map[string]bool{}
	for _, item := range itemsOf(text) {
		var thing map[string]any
		d := json.NewDecoder(bytes.NewReader(item))
		d.UseNumber()
		if err := d.Decode(&thing); err != nil {
			return nil, err
		}
		var values []any
		for _, key := range keys {
			values = append(values, thing[key])
		}
		if line := fmt.Sprintln(values...); !seen[line] {
			seen[line], out = true, append(out, line...)
		}
	}
	return out, nil
}

// writeJSON writes v for programs.
func writeJSON(w io.Writer, v any) error {
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	text = append(text, '\n')
	if out, ok := w.(recast); ok {
		w = out.Writer
		if text, err = out.from(text); err != nil {
			return err
		}
	}
	_, err = w.Write(text)
	return err
}

func isTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}
