package authoring

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/config"
	"github.com/entente-sync/entente/cmd/entente/workspace"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// tryFlags are those of binding try.
type tryFlags struct {
	file, agent, record, receive string
	pacts                        []string
}

func newBindingTry() *cobra.Command {
	var f tryFlags
	c := &cobra.Command{
		Use:   "try -f FILE [RECORD]",
		Short: "Take one record through a draft, there and back, and write nothing",
		Long: "Try shows what a draft makes of one record: each field as the system shows it, as the pact would have it, and what\n" +
			"would be written back, with the rule's place; and what would be held or stay at home, and why. RECORD is a key in\n" +
			"the system, which --agent's file names; --record reads the fields from a file instead, as under local in a test.\n" +
			"Exit code 2: something is held or refused, or the draft does not fit the system.",
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error { return f.run(c, args) },
	}
	c.Flags().StringVarP(&f.file, "file", "f", "", "the draft")
	cmdutil.AddAgentFlag(c, &f.agent)
	c.Flags().StringVar(&f.record, "record", "", "a file with the record's fields")
	c.Flags().StringVar(&f.receive, "receive", "", "what arrives from the partner instead: 'status: closed'")
	c.Flags().StringArrayVar(&f.pacts, "pact-file", nil, "the pact's file, if it lies neither beside the draft nor in ../pacts")
	render.AddOutputFlag(c)
	cmdutil.RequireFlag(c, "file")
	return c
}

// tried is the result of binding try in JSON.
type tried struct {
	Record  string       `json:"record"`
	Enters  bool         `json:"enters"`
	Problem string       `json:"problem,omitempty"` // why nobody knows whether it enters
	Fields  []triedField `json:"fields"`
	Entries []triedEntry `json:"entries"`
	Unbound []string     `json:"unbound"`
	// Restricted means that the record stays out because its system restricts it.
	Restricted bool `json:"restricted,omitempty"`
	// Findings compare the draft with the fields that the system has now.
	Findings []yamlfile.Finding `json:"findings"`
}

type triedField struct {
	Field     string             `json:"field"`
	Rule      string             `json:"rule"`
	Direction binding.Direction  `json:"direction"`
	Shown     map[string]*string `json:"shown"`
	Pact      *string            `json:"pact"`
	Held      *yamlfile.Finding  `json:"held,omitempty"`
	Arriving  *string            `json:"arriving,omitempty"`
	Writes    map[string]*string `json:"writes"` // null: nothing arrives
	Fresh     map[string]*string `json:"fresh"`  // what a new record would get
	Refused   *yamlfile.Finding  `json:"refused,omitempty"`
}

type triedEntry struct {
	Field  string `json:"field"`
	Entry  string `json:"entry"`
	Leaves bool   `json:"leaves"`
	Why    string `json:"why,omitempty"`
}

func (f *tryFlags) run(c *cobra.Command, args []string) error {
	if (len(args) == 1) == (f.record != "") {
		return render.Usagef("name a record of the system, or a file with --record")
	}
	w, err := workspace.Open(append([]string{f.file}, f.pacts...), workspace.Options{})
	if err != nil {
		return render.UsageError(err)
	}
	if broken := yamlfile.Errors(w.Findings()); len(broken) > 0 {
		return linted{Documents: w.Documents, Errors: len(broken), Findings: broken}.say(c, false)
	}
	if len(w.Bindings) != 1 {
		return render.Usagef("%s holds %s, want one", f.file, render.Count(len(w.Bindings), "binding"))
	}
	b := w.Bindings[0]
	var out tried
	var record connectors.Record
	if f.record != "" {
		record.Key = connectors.Key(f.record)
		record.Fields, err = readRecord(f.record)
	} else {
		record, b, err = f.readLive(c.Context(), b, connectors.Key(args[0]), &out)
	}
	if err != nil {
		return err
	}
	if err := f.take(&out, b, b.WithNumberAndURL(&record)); err != nil {
		return err
	}
	ok, summary := out.ok(), "nothing was written"
	if render.Structured(c) {
		err = render.Print(c, render.Result{OK: ok, Summary: summary, Result: out})
	} else {
		writeTried(c.OutOrStdout(), b, &out)
		_, err = fmt.Fprintln(c.OutOrStdout(), summary)
	}
	if err == nil && !ok {
		return render.Exit(render.ExitInvalid)
	}
	return err
}

// ok reports whether everything crosses, and the draft fits what the system has.
func (t *tried) ok() bool {
	held := slices.ContainsFunc(t.Fields, func(f triedField) bool { return f.Held != nil || f.Refused != nil })
	return !held && t.Problem == "" && len(yamlfile.Errors(t.Findings)) == 0
}

func readRecord(file string) (map[string]value.Value, error) {
	src, err := os.ReadFile(file)
	if err != nil {
		return nil, render.UsageError(err)
	}
	fields, findings := binding.ReadLocal(file, src)
	if len(findings) > 0 {
		return nil, render.UsageError(yamlfile.Err(findings))
	}
	return fields, nil
}

// readLive reads a record from its system. It returns b with the system's text formats
// and limits, and adds to out where b does not fit the system.
func (f *tryFlags) readLive(ctx context.Context, b *binding.Binding, key connectors.Key, out *tried) (connectors.Record, *binding.Binding, error) {
	s, err := openSystem(f.agent, config.Part{Connection: b.Connection(), Object: b.Object(), Scope: b.Scope()})
	if err != nil {
		return connectors.Record{}, nil, err
	}
	defer s.Close()
	ctx, cancel := context.WithTimeout(ctx, systemMax)
	defer cancel()
	source, ok := s.Object.(connectors.Source)
	if !ok {
		return connectors.Record{}, nil, fmt.Errorf("connection %s is write-only, so there is no record to read", s.Name)
	}
	record, err := connectors.ReadOne(ctx, source, key, connectors.Selection{})
	if err != nil {
		return record, nil, render.EnvironmentError(err)
	}
	findings := b.CheckWrites(s.Object.Capabilities())
	var schema connectors.Schema
	if d, ok := s.Object.(connectors.Discoverer); ok {
		if schema, err = d.Discover(ctx); err != nil {
			return record, nil, render.EnvironmentError(err)
		}
		findings = append(findings, b.CheckSchema(schema)...)
	}
	out.Findings = yamlfile.Sort(findings)
	return record, b.ForSystem(schema, s.Object.Capabilities()), nil
}

// take fills out with what the binding makes of the record.
func (f *tryFlags) take(out *tried, b *binding.Binding, record *connectors.Record) error {
	arriving, findings := b.ReadArriving("--receive", []byte(f.receive))
	if f.receive != "" && len(findings) > 0 {
		return render.UsageError(yamlfile.Err(findings))
	}
	out.Record, out.Fields, out.Entries, out.Unbound = string(record.Key), []triedField{}, []triedEntry{}, []string{}
	enters, p := b.Enters(record.Fields)
	out.Restricted = b.IsRestricted(record)
	if out.Enters = enters && !out.Restricted; p != nil {
		out.Problem = p.Error()
	}
	for _, t := range b.Try(record.Fields, arriving) {
		one := triedField{
			Field: string(t.Field), Rule: t.Rule, Direction: t.Direction, Shown: textsOf(t.Shown), Held: t.Held,
			Arriving: textOf(t.Arriving), Writes: textsOf(t.Writes), Fresh: textsOf(t.Fresh), Refused: t.Refused,
		}
		if t.Held == nil {
			one.Pact = textOf(t.Pact)
		}
		if t.Writes == nil {
			one.Writes = nil
		}
		out.Fields = append(out.Fields, one)
	}
	for _, rule := range b.Logs() {
		for _, e := range record.Children[rule.Collection()] {
			leaves, why := rule.Try(e)
			out.Entries = append(out.Entries, triedEntry{string(rule.Field()), e.Key, leaves, why})
		}
	}
	for _, name := range b.Unbound() {
		out.Unbound = append(out.Unbound, string(name))
	}
	return nil
}

// textOf is a value for people and scripts; nil is an empty field.
func textOf(v value.Value) *string {
	text := v.String()
	switch v.Kind() {
	case value.KindNull:
		return nil
	case value.KindText:
		text = v.AsText()
	}
	return &text
}

func textsOf(m map[string]value.Value) map[string]*string {
	out := make(map[string]*string, len(m))
	for name, v := range m {
		out[name] = textOf(v)
	}
	return out
}

func writeTried(w io.Writer, b *binding.Binding, out *tried) {
	says := "enters the pact"
	switch {
	case out.Restricted:
		says = "stays out: it is restricted in its system, and the binding does not set share_restricted"
	case out.Problem != "":
		says = "is held whole: " + out.Problem
	case !out.Enters:
		says = "stays out: match keeps it, and nothing below would happen"
	}
	fmt.Fprintf(w, "record %s of %s %s\n", render.Printable(out.Record), b.System(), says)
	t := render.NewTable(w, "FIELD", "SHOWS", "PACT", "WRITTEN BACK", "RULE")
	var faults []yamlfile.Finding
	for i := range out.Fields {
		f := &out.Fields[i]
		t.Row(f.Field, cellsOf(f.Shown), f.there(), f.back(), f.Rule)
		for _, fault := range []*yamlfile.Finding{f.Held, f.Refused} {
			if fault != nil {
				faults = append(faults, *fault)
			}
		}
	}
	_ = t.Flush() // to a terminal
	render.Findings(w, yamlfile.Sort(faults))
	render.Findings(w, out.Findings)
	for _, e := range out.Entries {
		if e.Leaves {
			fmt.Fprintf(w, "%s %s leaves\n", e.Field, render.Printable(e.Entry))
		} else {
			fmt.Fprintf(w, "%s %s stays at home: %s\n", e.Field, render.Printable(e.Entry), e.Why)
		}
	}
	if len(out.Unbound) > 0 {
		fmt.Fprintf(w, "not bound: %s\n", strings.Join(out.Unbound, ", "))
	}
}

// there says what becomes of the field on its way to the pact.
func (f *triedField) there() string {
	switch {
	case f.Direction == binding.Receive:
		return "(not sent)"
	case f.Held != nil:
		return "(held)"
	}
	return render.Clip(f.Pact)
}

// back says what the system gets when the field comes from the pact.
func (f *triedField) back() string {
	switch {
	case f.Direction == binding.Send:
		return "(not received)"
	case f.Refused != nil:
		return "(refused)"
	case f.Writes == nil:
		return "-"
	case len(f.Writes) > 0:
		return cellsOf(f.Writes)
	case len(f.Fresh) > 0 && !maps.EqualFunc(f.Fresh, f.Shown, func(a, b *string) bool { return render.Clip(a) == render.Clip(b) }):
		return "stays (a new record: " + cellsOf(f.Fresh) + ")"
	}
	return "stays"
}

// cellsOf shows one value by itself, several with their names.
func cellsOf(m map[string]*string) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(m)) {
		text := render.Clip(m[name])
		if len(m) > 1 {
			text = name + "=" + text
		}
		parts = append(parts, text)
	}
	return render.OrDash(strings.Join(parts, " "))
}
