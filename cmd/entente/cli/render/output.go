// Package render prints the results and errors of all commands.
//
// A command calls AddOutputFlag once. It then prints with Show (data), Done (a
// successful action) or Report (an action or check that may have failed), which
// write text, JSON or YAML as the user asked. Values may be plain structs,
// protobuf messages, or slices of either.
//
// It imports nothing else of cmd/entente.
package render

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// formats are the values of --output that every command accepts.
var formats = []string{"table", "wide", "json", "jsonl", "yaml"}

// nameKeysAnnotation is the flag annotation that holds AddOutputFlag's nameKeys.
const nameKeysAnnotation = "entente_name_keys"

// AddOutputFlag adds --output and its shorthand --json to c. If c prints a list,
// nameKeys may give the JSON keys that identify an item, which enables "-o name".
func AddOutputFlag(c *cobra.Command, nameKeys ...string) {
	values, usage := formats, "output format: table, wide, json, jsonl or yaml"
	if len(nameKeys) > 0 {
		values = append(slices.Clone(formats), "name")
		usage += fmt.Sprintf(`; or name, which prints only the "%s" of each item, one per line`, strings.Join(nameKeys, `" and "`))
	}
	c.Flags().StringP("output", "o", formats[0], usage)
	c.Flags().Bool("json", false, "same as --output json")
	cobra.CheckErr(c.Flags().SetAnnotation("output", nameKeysAnnotation, nameKeys))
	cobra.CheckErr(c.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp)))
}

// extraFormatAnnotation names a format that the command prints by itself.
const extraFormatAnnotation = "entente_extra_format"

// AllowNagios makes the --output flag of c accept "nagios".
func AllowNagios(c *cobra.Command) {
	c.Flag("output").Usage += "; or nagios, which prints a check and exits with 0 (OK), 1 (WARNING), 2 (CRITICAL) or 3 (UNKNOWN)"
	cobra.CheckErr(c.Flags().SetAnnotation("output", extraFormatAnnotation, []string{"nagios"}))
}

// Nagios reports whether the user asked for a Nagios check, and c can print one.
func Nagios(c *cobra.Command) bool { return format(c) == "nagios" }

// AddCSVFormat lets the --output flag of c accept "csv". The command prints that format itself; see CSV.
func AddCSVFormat(c *cobra.Command) {
	c.Flag("output").Usage = "output format: table, wide, json, jsonl, yaml or csv"
	cobra.CheckErr(c.Flags().SetAnnotation("output", extraFormatAnnotation, []string{"csv"}))
}

// CSV reports whether the user asked for CSV.
func CSV(c *cobra.Command) bool { return format(c) == "csv" }

// CheckOutputFlag reports an error if c does not support the requested format.
func CheckOutputFlag(c *cobra.Command) error {
	switch f := format(c); {
	case slices.Contains(formats, f), f == "name" && len(nameKeys(c)) > 0, slices.Contains(c.Flag("output").Annotations[extraFormatAnnotation], f):
		return nil
	case f == "name":
		return errors.New("--output: this command does not list names")
	default:
		return fmt.Errorf("--output: unknown format %q; %s", f, yamlfile.DidYouMean(f, formats))
	}
}

func format(c *cobra.Command) string {
	flag := c.Flag("output")
	if flag == nil {
		return formats[0]
	}
	if asJSON, _ := c.Flags().GetBool("json"); asJSON && !flag.Changed {
		return "json"
	}
	return flag.Value.String()
}

func nameKeys(c *cobra.Command) []string {
	return c.Flag("output").Annotations[nameKeysAnnotation]
}

// Structured reports whether the user asked for machine-readable output.
func Structured(c *cobra.Command) bool {
	return slices.Contains([]string{"json", "jsonl", "yaml", "name"}, format(c))
}

// Wide reports whether tables should include their optional columns.
func Wide(c *cobra.Command) bool { return format(c) == "wide" }

// seeResult is the next step of a failed Result that names no other.
const seeResult = "see the result for details"

// Result is the structured output of an action or check, and of any failed command.
type Result struct {
	Command string `json:"command"` // set by Print
	OK      bool   `json:"ok"`
	Summary string `json:"summary"`
	Result  any    `json:"result,omitempty"`
	Error   any    `json:"error"` // Print sets a default unless OK
}

type observerKey struct{}

// WithObserver returns a context in which commands pass their results to f, also if they print them as text. Tests
// use it to learn the shape of each command's JSON.
func WithObserver(ctx context.Context, f func(c *cobra.Command, result any)) context.Context {
	return context.WithValue(ctx, observerKey{}, f)
}

func observe(c *cobra.Command, result any) {
	if ctx := c.Context(); ctx != nil {
		if f, ok := ctx.Value(observerKey{}).(func(*cobra.Command, any)); ok {
			f(c, result)
		}
	}
}

// Show prints v in a structured format, or calls text if the user asked for none.
func Show(c *cobra.Command, v any, text func(*Text)) error {
	if Structured(c) {
		return Print(c, v)
	}
	observe(c, v)
	w := NewText(c.OutOrStdout())
	text(w)
	return w.Flush()
}

// Report prints the outcome of an action or check. The text form is the output of details followed
// by the summary. If r is not OK, Report returns an error that sets the exit code to failure and
// prints nothing more.
func Report(c *cobra.Command, r Result, failure int, details func(*Text)) error {
	if !r.OK && r.Error == nil && failure != ExitFailed {
		r.Error = CheckError(failure, r.Summary, seeResult)
	}
	err := Show(c, r, func(w *Text) {
		details(w)
		fmt.Fprintln(w, r.Summary)
	})
	if err == nil && !r.OK {
		return Exit(failure)
	}
	return err
}

// Done prints the summary of a successful action and, unless it is empty, the next step.
func Done(c *cobra.Command, summary, next string, result any) error {
	return Show(c, Result{OK: true, Summary: summary, Result: result}, func(w *Text) {
		fmt.Fprintln(w, summary)
		Next(w, next)
	})
}

// Print prints v in the requested structured format. The default is JSON.
func Print(c *cobra.Command, v any) error {
	observe(c, v)
	if r, ok := v.(Result); ok {
		r.Command = c.CommandPath()
		if !r.OK && r.Error == nil {
			r.Error = errorInfo{codeFailed, r.Summary, seeResult}
		}
		v = r
	}
	text, err := marshal(v)
	if err != nil {
		return err
	}
	switch format(c) {
	case "yaml":
		text, err = yamlfile.FromJSON(text)
	case "jsonl":
		text, err = jsonLines(text)
	case "name":
		text, err = nameLines(text, nameKeys(c))
	}
	if err != nil {
		return err
	}
	_, err = c.OutOrStdout().Write(text)
	return err
}

func marshal(v any) ([]byte, error) {
	text, err := json.MarshalIndent(wrapMessages(v), "", "  ")
	return append(text, '\n'), err
}

// message encodes a protobuf message with its proto field names.
type message struct{ proto.Message }

func (m message) MarshalJSON() ([]byte, error) {
	return protojson.MarshalOptions{UseProtoNames: true, EmitDefaultValues: true}.Marshal(m.Message)
}

// Object is a result whose members may be protobuf messages, or slices of them.
type Object map[string]any

// wrapMessages prepares protobuf messages for encoding/json: v itself, the elements
// of a slice or Object, or the payload of a Result. A nil slice of messages becomes [].
func wrapMessages(v any) any {
	switch v := v.(type) {
	case proto.Message:
		return message{v}
	case Object:
		wrapped := Object{}
		for key, member := range v {
			wrapped[key] = wrapMessages(member)
		}
		return wrapped
	case Result:
		v.Result, v.Error = wrapMessages(v.Result), wrapMessages(v.Error)
		return v
	}
	list := reflect.ValueOf(v)
	if list.Kind() != reflect.Slice || !list.Type().Elem().Implements(reflect.TypeFor[proto.Message]()) {
		return v
	}
	items := make([]any, list.Len())
	for i := range items {
		items[i] = wrapMessages(list.Index(i).Interface())
	}
	return items
}

// splitItems returns the elements of a JSON array, or any other value as one item.
func splitItems(text []byte) (items []json.RawMessage) {
	if json.Unmarshal(text, &items) != nil {
		return []json.RawMessage{text}
	}
	return items
}

func jsonLines(text []byte) ([]byte, error) {
	var out bytes.Buffer
	for _, item := range splitItems(text) {
		if err := json.Compact(&out, item); err != nil {
			return nil, err
		}
		out.WriteByte('\n')
	}
	return out.Bytes(), nil
}

// nameLines returns one line per item with the values of keys, without duplicates.
func nameLines(text []byte, keys []string) (out []byte, err error) {
	seen := map[string]bool{}
	for _, item := range splitItems(text) {
		var object map[string]any
		d := json.NewDecoder(bytes.NewReader(item))
		d.UseNumber()
		if err := d.Decode(&object); err != nil {
			return nil, err
		}
		var values []any
		for _, key := range keys {
			values = append(values, object[key])
		}
		if line := fmt.Sprintln(values...); !seen[line] {
			seen[line], out = true, append(out, line...)
		}
	}
	return out, nil
}

// PrintNotes writes each note as a warning to standard error.
func PrintNotes(c *cobra.Command, notes []string) {
	for _, note := range notes {
		c.PrintErrf("! %s\n", Printable(note))
	}
}
