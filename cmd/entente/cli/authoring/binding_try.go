package authoring

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/run/check"
	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// tryFlags holds the flags of "binding try".
type tryFlags struct {
	file, agent, record, receive, system string
	pacts                                []string
}

func newBindingTry() *cobra.Command {
	var f tryFlags
	c := cmdutil.NewCommand("try -f FILE [RECORD]", "Show how a binding maps one record, without writing",
		"Map one record to the pact and back, without writing anything. For each field, show the local value, the\n"+
			"shared value, the value that would be written back, and the rule's position. Also show what would be held or\n"+
			"not sent, and why.\n"+
			"RECORD is the key of a record in the system. With --record, the fields come from a YAML file instead, in the\n"+
			"format of the key \"local\" in a binding's test case.\n"+
			"The exit code is 2 if a value is held or rejected, or the binding does not match the system.")
	c.Args = cobra.MaximumNArgs(1)
	c.RunE = f.run
	flags := c.Flags()
	flags.StringVarP(&f.file, "file", "f", "", "the binding file")
	flags.StringVar(&f.system, "system", "", "select this system's binding in a file that has several")
	cmdutil.AddAgentFlag(c, &f.agent)
	flags.StringVar(&f.record, "record", "", "YAML file with the record's local fields")
	flags.StringVar(&f.receive, "receive", "", "simulate these incoming pact values, such as 'status: closed'")
	flags.StringArrayVar(&f.pacts, "pact-file", nil, "pact file, if it is neither in the binding's directory nor in ../pacts")
	render.AddOutputFlag(c)
	cmdutil.RequireFlag(c, "file")
	return c
}

// tryResult is the structured output of "binding try".
type tryResult struct {
	Record  string     `json:"record"`
	Matches bool       `json:"matches"`
	Problem string     `json:"problem,omitempty"` // set if the match expression failed
	Fields  []tryField `json:"fields"`
	Entries []tryEntry `json:"entries"`
	Unbound []string   `json:"unbound"`
	// Restricted means that the record is not shared because its system restricts it.
	Restricted bool `json:"restricted,omitempty"`
	// Findings are mismatches between the binding and the system's current fields.
	Findings []yamlfile.Finding `json:"findings"`

	warnings []string // about the connection; they go to standard error
}

type tryField struct {
	Field     string             `json:"field"`
	Rule      string             `json:"rule"`
	Direction mapping.Direction  `json:"direction"`
	Local     map[string]*string `json:"local"`
	Pact      *string            `json:"pact"`
	Held      *yamlfile.Finding  `json:"held,omitempty"`
	Arriving  *string            `json:"arriving,omitempty"`
	Writes    map[string]*string `json:"writes"`    // null if no value is received
	OnCreate  map[string]*string `json:"on_create"` // the values for a new record
	Refused   *yamlfile.Finding  `json:"refused,omitempty"`
}

type tryEntry struct {
	Field string `json:"field"`
	Entry string `json:"entry"`
	Sent  bool   `json:"sent"`
	Why   string `json:"why,omitempty"`
}

func (f *tryFlags) run(c *cobra.Command, args []string) error {
	if (len(args) == 1) == (f.record != "") {
		return render.Usagef("specify either RECORD or --record FILE")
	}
	w, err := openValid(c, append([]string{f.file}, f.pacts...), false)
	if err != nil {
		return err
	}
	if f.system != "" {
		w.Bindings = slices.DeleteFunc(w.Bindings, func(b *binding.Binding) bool { return b.System() != f.system })
		if len(w.Bindings) == 0 {
			return render.Usagef("%s has no binding for system %s", f.file, f.system)
		}
	}
	if len(w.Bindings) != 1 {
		return render.Usagef("%s contains %s, want one; select it with --system", f.file, display.Count(len(w.Bindings), "binding"))
	}
	b := w.Bindings[0]
	var out tryResult
	var record connectors.Record
	if f.record != "" {
		record.Key = connectors.Key(f.record)
		record.Fields, err = readRecord(f.record)
		record.Fields = b.Checks().CompleteExample(record.Fields)
	} else {
		record, b, err = f.readLive(c.Context(), b, connectors.Key(args[0]), &out)
	}
	if err != nil {
		return err
	}
	for _, warning := range out.warnings {
		c.PrintErrln("warning:", render.Printable(warning))
	}
	if err := f.mapRecord(&out, b, &record); err != nil {
		return err
	}
	result := render.Result{OK: out.ok(), Summary: "nothing was written", Result: out}
	return render.Report(c, result, render.ExitInvalid, func(w *render.Text) { writeTryResult(w, b, &out) })
}

// ok reports whether nothing is held or rejected and the binding matches the system.
func (t *tryResult) ok() bool {
	held := slices.ContainsFunc(t.Fields, func(f tryField) bool { return f.Held != nil || f.Refused != nil })
	return !held && t.Problem == "" && len(yamlfile.Errors(t.Findings)) == 0
}

func readRecord(file string) (map[string]value.Value, error) {
	src, err := os.ReadFile(file)
	if err != nil {
		return nil, render.UsageError(err)
	}
	fields, findings := binding.ParseLocal(file, src)
	if len(findings) > 0 {
		return nil, render.UsageError(yamlfile.Err(findings))
	}
	return fields, nil
}

// readLive reads a record from its system. It returns b with the system's text formats
// and limits, and adds mismatches with the system to out.
func (f *tryFlags) readLive(ctx context.Context, b *binding.Binding, key connectors.Key, out *tryResult) (connectors.Record, *binding.Binding, error) {
	s, err := openSystem(f.agent, config.PartOf(b))
	if err != nil {
		return connectors.Record{}, nil, err
	}
	defer s.Close()
	ctx, cancel := context.WithTimeout(ctx, systemTimeout)
	defer cancel()
	source, ok := s.Object.(connectors.Source)
	if !ok {
		return connectors.Record{}, nil, fmt.Errorf("connection %s is write-only, so there is no record to read", s.Name)
	}
	record, err := connectors.ReadOne(ctx, source, key, connectors.Selection{})
	if err != nil {
		return record, nil, render.EnvironmentError(err)
	}
	if err := s.AuditRead("binding try", b.System(), cmp.Or(record.Number, string(key))); err != nil {
		return record, nil, err
	}
	if b, out.Findings, err = setup.Fit(ctx, b, s.Object); err != nil {
		return record, nil, render.EnvironmentError(err)
	}
	if w, ok := s.Object.(check.Warner); ok {
		if out.warnings, err = w.Warnings(ctx); err != nil {
			out.warnings = []string{err.Error()} // the record itself was read
		}
	}
	return record, b, nil
}

// mapRecord maps a record with b and stores the result in out.
func (f *tryFlags) mapRecord(out *tryResult, b *binding.Binding, record *connectors.Record) error {
	arriving, findings := b.Checks().ParseReceived("--receive", []byte(f.receive))
	if f.receive != "" && len(findings) > 0 {
		return render.UsageError(yamlfile.Err(findings))
	}
	out.Record, out.Fields, out.Entries = string(record.Key), []tryField{}, []tryEntry{}
	trial := b.Checks().TryRecord(record, arriving)
	out.Matches, out.Restricted = trial.Matches && !trial.Restricted, trial.Restricted
	if p := trial.MatchProblem; p != nil {
		out.Problem = p.Code + ": " + p.Message
		if p.Suggestion != "" {
			out.Problem += " (" + p.Suggestion + ")"
		}
	}
	for _, t := range trial.Fields {
		one := tryField{
			Field: string(t.Field), Rule: t.Position, Direction: t.Direction, Local: textsOf(t.Local), Held: t.SendHold,
			Arriving: textOf(t.Received), Writes: textsOf(t.Writes.Map()), OnCreate: textsOf(t.CreateWrites.Map()), Refused: t.ReceiveHold,
		}
		if t.SendHold == nil {
			one.Pact = textOf(t.Sent)
		}
		if t.Writes == nil {
			one.Writes = nil
		}
		out.Fields = append(out.Fields, one)
	}
	for _, rule := range b.CollectionRules() {
		for _, e := range record.Children[rule.Collection()] {
			sent, why := rule.Try(e)
			out.Entries = append(out.Entries, tryEntry{string(rule.Field()), e.Key, sent, why})
		}
	}
	out.Unbound = append([]string{}, lists.Strings(b.UnmappedFields())...)
	return nil
}

// textOf returns v as text, or nil for an empty field.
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

func writeTryResult(w *render.Text, b *binding.Binding, out *tryResult) {
	outcome := "would be shared"
	switch {
	case out.Restricted:
		outcome = "is not shared: it is restricted in its system, and the binding does not set share_restricted"
	case out.Problem != "":
		outcome = "is held: " + out.Problem
	case !out.Matches:
		outcome = "is not shared: match excludes it, so the mapping below does not apply"
	}
	fmt.Fprintf(w, "record %s of %s %s\n", render.Printable(out.Record), b.System(), outcome)
	w.Row("FIELD", "LOCAL", "PACT", "WRITTEN BACK", "RULE")
	var problems []yamlfile.Finding
	for i := range out.Fields {
		f := &out.Fields[i]
		w.Row(f.Field, cellsOf(f.Local), f.pactCell(), f.writtenCell(), f.Rule)
		for _, problem := range []*yamlfile.Finding{f.Held, f.Refused} {
			if problem != nil {
				problems = append(problems, *problem)
			}
		}
	}
	render.Findings(w, yamlfile.Sort(problems))
	render.Findings(w, out.Findings)
	for _, e := range out.Entries {
		if e.Sent {
			fmt.Fprintf(w, "%s %s is sent\n", e.Field, render.Printable(e.Entry))
		} else {
			fmt.Fprintf(w, "%s %s is not sent: %s\n", e.Field, render.Printable(e.Entry), e.Why)
		}
	}
	if len(out.Unbound) > 0 {
		fmt.Fprintf(w, "not bound: %s\n", strings.Join(out.Unbound, ", "))
	}
}

// pactCell returns the PACT column: the value that is sent.
func (f *tryField) pactCell() string {
	switch {
	case f.Direction == mapping.Receive:
		return "(not sent)"
	case f.Held != nil:
		return "(held)"
	}
	return render.Clip(f.Pact)
}

// writtenCell returns the WRITTEN BACK column: the effect of receiving the field.
func (f *tryField) writtenCell() string {
	switch {
	case f.Direction == mapping.Send:
		return "(not received)"
	case f.Refused != nil:
		return "(rejected)"
	case f.Writes == nil:
		return "-"
	case len(f.Writes) > 0:
		return cellsOf(f.Writes)
	case len(f.OnCreate) > 0 && !maps.EqualFunc(f.OnCreate, f.Local, func(a, b *string) bool { return render.Clip(a) == render.Clip(b) }):
		return "unchanged (new record: " + cellsOf(f.OnCreate) + ")"
	}
	return "unchanged"
}

// cellsOf formats a single value alone, and several as NAME=VALUE.
func cellsOf(m map[string]*string) string {
	var parts []string
	for _, name := range lists.SortedKeys(m) {
		text := render.Clip(m[name])
		if len(m) > 1 {
			text = name + "=" + text
		}
		parts = append(parts, text)
	}
	return render.OrDash(strings.Join(parts, " "))
}
