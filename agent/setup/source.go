package setup

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/run"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// typesPrefix begins the scope setting that has the type of one column.
const typesPrefix = "types/"

func hasUntypedColumns(spec connectors.Spec) bool {
	return slices.ContainsFunc(options.Describe(spec.Scope), func(o options.Option) bool { return o.Name+"/" == typesPrefix && o.Type == "mapping" })
}

// ListColumns implements SetupService.
func (s *Service) ListColumns(ctx context.Context, req *adminv1.ListColumnsRequest) (*adminv1.ListColumnsResponse, error) {
	if adminrpc.CallerFrom(ctx).ReadOnly { // the first line of a file may be a record
		return nil, adminrpc.ReadOnlyError()
	}
	files, err := s.read()
	if err != nil {
		return nil, err
	}
	connection, err := s.describeConnection(files, req.Connection)
	if err != nil {
		return nil, err
	}
	spec := s.runtime().Specs[connection.Connector]
	opts, rejected := s.draftOptions(spec, &adminv1.SetupSide{Connection: req.Connection, Scope: req.Scope})
	var columns []*adminv1.SourceColumn
	if len(rejected) == 0 {
		columns, rejected = readHeader(ctx, spec, opts, true)
	}
	if len(columns) > 0 {
		s.config.Audit.RecordRead(adminrpc.CallerFrom(ctx).String(), "column preview", req.Connection, "first line")
	}
	return &adminv1.ListColumnsResponse{Problems: rejected, Columns: columns}, nil
}

// readHeader returns the header of a file, or nil for another system. It returns both a header and a
// problem if the file lacks a key column. The columns have their detected types only if withTypes is set.
func readHeader(ctx context.Context, spec connectors.Spec, opts DraftOptions, withTypes bool) (columns []*adminv1.SourceColumn, rejected problems) {
	if !hasUntypedColumns(spec) {
		return nil, nil
	}
	s, err := OpenSystem(ctx, opts.AgentFile, opts.Part, opts.Runtime)
	if err != nil {
		return nil, explainDraft(ctx, spec, opts, err)
	}
	defer s.Close()
	reader, ok := s.Object.(connectors.HeaderReader)
	if !ok {
		return nil, nil
	}
	readCtx, cancel := context.WithTimeout(ctx, systemTimeout)
	defer cancel()
	header, key, err := reader.ReadHeader(readCtx)
	var types map[string]string
	if file, ok := s.Object.(scopeProposer); ok && withTypes && err == nil {
		types, err = file.DetectTypes(readCtx)
	}
	if err != nil {
		return nil, explainDraft(ctx, spec, opts, &SystemError{err})
	}
	var names []string
	for _, c := range header {
		names = append(names, c.Name)
		columns = append(columns, &adminv1.SourceColumn{Name: strings.ToValidUTF8(c.Name, "?"), Field: scaffold.FieldName(c.Name), DetectedType: types[c.Name]})
	}
	const maxListed = 30
	missing, listed := lists.Without(key, func(name string) bool { return slices.Contains(names, name) }), names[:min(len(names), maxListed)]
	switch {
	case len(missing) == 0:
	case opts.Part.Scope["key"] == "" && (opts.InForm || withTypes): // only a form asks for the types
		rejected.add("key", "choose the column of %s that identifies a row, from %.60q", opts.Part.Name, listed)
	case opts.Part.Scope["key"] == "":
		rejected.add("key", "choose the column of %s that identifies a row, from %.60q (on the command line: %skey=COLUMN)", opts.Part.Name, listed, opts.scopeFlag())
	default:
		rejected.add("key", "%s needs exactly one column %q, but has %.60q; choose the column that identifies a row", opts.Part.Name, missing[0], listed)
	}
	return columns, rejected
}

// explainDraft attributes an error of package setup to a field of the request.
func explainDraft(ctx context.Context, spec connectors.Spec, opts DraftOptions, err error) (all problems) {
	first := ""
	if settings := describeOptions("", spec.Scope); len(settings) > 0 {
		first = settings[0].Key
	}
	cause, known := errors.AsType[*connectors.Error](err)
	_, called := errors.AsType[*SystemError](err)
	switch e, isOption := errors.AsType[*OptionError](err); {
	case isOption:
		all.add(map[string]string{"from": first, "record": "record", "template": "template", "label": "label", "children": "children", "public": "public", "match": "match"}[e.Option], "%s", e.withAdvice())
	case known && cause.Message != "" && strings.HasPrefix(cause.Field, "scope."):
		all.add(strings.TrimPrefix(cause.Field, "scope."), "%s", cause.Message)
	case known && cause.Message != "" && cause.Class == connectors.ClassUnavailable && cause.Status == 0 && isReachable(ctx, opts):
		// Connectors also wait for a table or file to be corrected.
		key := first
		if strings.Contains(cause.Message, "the setting Key") { // see sqlkit.Misconfigured, whose errors name no field
			key = "key"
		}
		all.add(key, "%s", cause.Message)
	case called:
		key := ""
		if class := connectors.ClassOf(err); class == connectors.ClassNotFound || class == connectors.ClassInvalid {
			key = first
		}
		all.add(key, "%s (%v)", describeFailure(spec, err), err)
	}
	for _, f := range run.FindingsOf(err) {
		key := ""
		if f.Code == "config.scope" {
			key = invalidScopeKey(opts, first, f.Message)
		}
		all.add(key, "%s", describeFinding(f))
	}
	if len(all) == 0 {
		all.add(first, "%v", err)
	}
	return all
}

// isReachable reports whether the connection passes its test.
func isReachable(ctx context.Context, opts DraftOptions) bool {
	c, err := config.OpenConnection(opts.AgentFile, opts.Part.Connection, opts.Runtime)
	if err != nil {
		return false
	}
	defer c.Close()
	result, _ := test(ctx, c.Spec, c.Env) // the result has the error
	return result.Severity == problem.Passed
}

// invalidScopeKey returns the setting that a finding about the scope means, or "". The finding itself
// points at the connection, because the scope is in no file yet.
func invalidScopeKey(opts DraftOptions, first, message string) string {
	c, err := config.OpenConnection(opts.AgentFile, opts.Part.Connection, opts.Runtime)
	if err != nil {
		return ""
	}
	defer c.Close()
	scope := maps.Clone(opts.Part.Scope)
	if opts.Part.Name != "" {
		scope[first] = opts.Part.Name
	}
	object, errs := config.ParseScope(c.Spec, opts.Part.Connection, opts.Part.Object, scope)
	if invalid := lists.Find(errs, func(e *config.ScopeError) bool { return e.Message == message }); invalid != nil {
		return strings.TrimPrefix(invalid.Path, "/scope/")
	}
	if len(errs) == 0 {
		_, err = c.Object(object)
	}
	e, _ := errors.AsType[*connectors.Error](err)
	return strings.TrimPrefix(cmp.Or(e, &connectors.Error{}).Field, "scope.")
}
