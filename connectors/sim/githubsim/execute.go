package githubsim

import (
	"cmp"
	_ "embed" // for the schema
	"slices"
	"strings"
	"sync"

	"github.com/vektah/gqlparser/v2"
	"github.com/vektah/gqlparser/v2/ast"
	"github.com/vektah/gqlparser/v2/validator"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// Schema is the simulator's GraphQL schema, a subset of GitHub's.
//
//go:embed schema.graphql
var Schema string

var loadSchema = sync.OnceValue(func() *ast.Schema {
	schema := gqlparser.MustLoadSchema(&ast.Source{Input: Schema})
	clear(schema.Directives) // @skip and @include are not simulated
	return schema
})

// A node is a GraphQL object. It maps "__typename" to its type, and each field to
// a scalar, a node, a []node or a resolver of one of those.
type node map[string]any

type resolver func(args object) (any, *graphQLError)

type graphQLError struct {
	Type    string `json:"type,omitempty"`
	Path    []any  `json:"path,omitempty"`
	Message string `json:"message"`
}

func (g *GitHub) graphQL(c *call) any {
	var request struct {
		Query, OperationName string
		Variables            object
	}
	if simkit.DecodeJSON(c.Body, &request) != nil {
		return badJSON()
	}
	rejected := func(message string) any {
		return object{"errors": []graphQLError{{Message: message}}}
	}
	if g.types == nil && strings.Contains(request.Query, "issueType") {
		return rejected("Field 'issueType' doesn't exist on type 'Issue'")
	}
	doc, errs := g.parse(request.Query)
	if errs != nil {
		return rejected(errs.Error())
	}
	operation := doc.Operations.ForName(request.OperationName)
	if operation == nil {
		return rejected("An operation name is required")
	}
	variables, err := validator.VariableValues(loadSchema(), operation, request.Variables)
	if err != nil {
		return rejected(err.Error())
	}
	root := g.queryRoot(c)
	if operation.Operation == ast.Mutation {
		g.server.CountAs(simkit.KindWrite)
		root = g.mutationRoot(c)
	}
	x := &execution{variables: variables}
	response := object{"data": x.object(root, operation.SelectionSet, nil)}
	if x.errors != nil {
		response["errors"] = x.errors
	}
	return response
}

// parse validates a query. Clients repeat a few queries, so the results are kept.
func (g *GitHub) parse(query string) (*ast.QueryDocument, error) {
	if doc := g.queries[query]; doc != nil {
		return doc, nil
	}
	doc, errs := gqlparser.LoadQueryWithRules(loadSchema(), query, nil)
	if errs != nil {
		return nil, errs
	}
	const maxQueries = 200
	if len(g.queries) >= maxQueries {
		clear(g.queries)
	}
	g.queries[query] = doc
	return doc, nil
}

// execution runs one operation (GraphQL specification, section 6).
type execution struct {
	variables object
	errors    []graphQLError
}

// object returns the selected fields of n, or nil if a non-null field is null.
func (x *execution) object(n node, selections ast.SelectionSet, path []any) any {
	out := object{}
	fields := collect(nil, n["__typename"].(string), selections)
	for i, field := range fields {
		name := cmp.Or(field.Alias, field.Name)
		if _, done := out[name]; done {
			continue
		}
		var merged ast.SelectionSet
		for _, other := range fields[i:] {
			if cmp.Or(other.Alias, other.Name) == name {
				merged = append(merged, other.SelectionSet...)
			}
		}
		path := append(slices.Clip(path), name)
		v := n[field.Name]
		if resolve, ok := v.(resolver); ok {
			var err *graphQLError
			if v, err = resolve(field.ArgumentMap(x.variables)); err != nil {
				x.errors = append(x.errors, graphQLError{err.Type, path, err.Message})
			}
		}
		if out[name] = x.complete(v, merged, path); out[name] == nil && field.Definition.Type.NonNull {
			return nil
		}
	}
	return out
}

func (x *execution) complete(v any, selections ast.SelectionSet, path []any) any {
	switch v := v.(type) {
	case node:
		return x.object(v, selections, path)
	case []node:
		list := make([]any, len(v))
		for i, n := range v {
			list[i] = x.object(n, selections, append(slices.Clip(path), i))
		}
		return list
	}
	return v
}

// collect appends the fields that apply to an object of the given type.
func collect(fields []*ast.Field, typeName string, selections ast.SelectionSet) []*ast.Field {
	applies := func(condition string) bool {
		return condition == "" || ast.DefinitionList(loadSchema().PossibleTypes[condition]).ForName(typeName) != nil
	}
	for _, selection := range selections {
		switch s := selection.(type) {
		case *ast.Field:
			fields = append(fields, s)
		case *ast.InlineFragment:
			if applies(s.TypeCondition) {
				fields = collect(fields, typeName, s.SelectionSet)
			}
		case *ast.FragmentSpread:
			if applies(s.Definition.TypeCondition) {
				fields = collect(fields, typeName, s.Definition.SelectionSet)
			}
		}
	}
	return fields
}
