package binding

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// ErrFilter is wrapped by the errors for an invalid filter.
var ErrFilter = errors.New("invalid filter")

// Filter is a CEL condition on a local record, like a binding's match. Jobs use it to select
// records. It is safe for concurrent use.
type Filter struct{ program *Program }

// NewFilter compiles a filter.
func NewFilter(source string) (*Filter, error) {
	c, err := NewCompiler()
	if err != nil {
		return nil, err
	}
	env, err := c.envFor(mapType())
	if err != nil {
		return nil, err
	}
	ast, issues := env.Compile(source)
	if issues.Err() != nil {
		first := issues.Errors()[0]
		message, _, _ := strings.Cut(first.Message, "\n")
		return nil, fmt.Errorf("%w: column %d: %s", ErrFilter, first.Location.Column()+1, message)
	}
	if got := ast.OutputType(); !assignable(got, []*cel.Type{cel.BoolType}) {
		return nil, fmt.Errorf("%w: gives %s, want bool", ErrFilter, got)
	}
	p, err := newProgram(env, ast, "filter")
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFilter, err)
	}
	return &Filter{p}, nil
}

// CheckSchema returns an error if the filter names a field that the system lacks, because such a
// filter would exclude every record. b is the system's binding.
func (f *Filter) CheckSchema(b *Binding, schema connectors.Schema) error {
	fields := schema.Fields
	if b.usesNumberOrURL {
		fields = slices.Concat(fields, numberAndURLFields)
	}
	var names []string
	for _, field := range fields {
		names = append(names, field.Name)
	}
	for _, part := range f.program.Members() {
		if slices.Contains(names, part.Name) {
			continue
		}
		err := fmt.Errorf("%w: column %d: the system has no field %q", ErrFilter, part.Column+1, part.Name)
		if hint := yamlfile.DidYouMean(part.Name, names); hint != "" {
			err = fmt.Errorf("%w; %s", err, hint)
		}
		return err
	}
	return nil
}

// Passes reports whether a local record satisfies the filter.
func (f *Filter) Passes(local map[string]value.Value) (bool, *Problem) {
	v, p := f.program.Eval(PlainFields(local))
	switch {
	case p != nil:
		return false, p
	case v.Kind() != value.KindBool:
		return false, &Problem{Code: CodeExpression, Message: fmt.Sprintf("filter: gives %s, want bool", v.Kind())}
	}
	return v.AsBool(), nil
}
