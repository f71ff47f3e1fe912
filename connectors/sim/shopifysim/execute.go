package shopifysim

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/vektah/gqlparser/v2/ast"
	"github.com/vektah/gqlparser/v2/parser"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// object is a GraphQL object. A member is a scalar, an object, a list of objects or a resolver.
type object map[string]any

// resolver computes a field from its arguments. It may return a *graphError.
type resolver func(args) any

// args is an input object.
type args = map[string]any

func str(a args, key string) string { return simkit.Text(a[key]) }

func integer(a args, key string) int64 {
	n, _ := strconv.ParseInt(str(a, key), 10, 64) // an omitted number is zero
	return n
}

func child(a args, key string) args {
	c, _ := a[key].(args)
	return c
}

func children(a args, key string) []args {
	list, _ := a[key].([]any)
	out := make([]args, len(list))
	for i := range list {
		out[i], _ = list[i].(args)
	}
	return out
}

func texts(a args, key string) []string {
	list, _ := a[key].([]any)
	return simkit.Map(list, func(e any) string { return fmt.Sprint(e) })
}

// set copies a text to a field if the input has it.
func set(field *string, a args, key string) {
	if _, ok := a[key]; ok {
		*field = str(a, key)
	}
}

// graphError is an entry of a response's "errors".
type graphError struct {
	Message    string `json:"message"`
	Extensions args   `json:"extensions,omitempty"`
	Path       []any  `json:"path,omitempty"`
}

func failure(code, format string, a ...any) *graphError {
	return &graphError{Message: fmt.Sprintf(format, a...), Extensions: args{"code": code}}
}

// kindOf classifies a request by its text, which the handler has yet to parse.
func kindOf(body []byte) simkit.Kind {
	switch {
	case bytes.Contains(body, []byte(`"mutation`)):
		return simkit.KindWrite
	case bytes.Contains(body, []byte("query: $")):
		return simkit.KindList
	}
	return simkit.KindRead
}

func (s *Shop) serveGraphQL(w http.ResponseWriter, r *http.Request) {
	token := r.Header.Get("X-Shopify-Access-Token")
	if token != Token && !s.now().Before(s.tokens[token]) {
		simkit.WriteJSON(w, http.StatusUnauthorized, args{"errors": "[API] Invalid API key or access token (unrecognized login or wrong password)"})
		return
	}
	var body struct {
		Query     string
		Variables args
	}
	if simkit.DecodeJSON(r.Body, &body) != nil {
		simkit.WriteJSON(w, http.StatusBadRequest, args{"errors": args{"query": "Required parameter missing or invalid"}})
		return
	}
	w.Header().Set("X-Shopify-Api-Version", apiVersion)
	simkit.WriteJSON(w, http.StatusOK, s.execute(token, body.Query, body.Variables))
}

// execution is the state of one request.
type execution struct {
	shop    *Shop
	doc     *ast.QueryDocument
	vars    args
	errors  []*graphError
	objects int   // in the response
	path    []any // of the field that is being completed, without the indexes of lists
}

// https://shopify.dev/docs/api/usage/limits#graphql-admin-api-rate-limits
const (
	bucketSize, restoreRate = 2000, 100
	maxQueryCost            = 1000
	mutationCost            = 10
)

type bucket struct {
	used float64
	at   time.Time
}

func (s *Shop) execute(token, query string, vars args) args {
	const maxTokens = 15000
	doc, err := parser.ParseQueryWithTokenLimit(&ast.Source{Input: query}, maxTokens)
	if err != nil || len(doc.Operations) != 1 {
		return args{"errors": []*graphError{failure("PARSE_ERROR", "syntax error")}}
	}
	e, op := &execution{shop: s, doc: doc, vars: vars}, doc.Operations[0]
	root, base := s.query, 0
	if op.Operation == ast.Mutation {
		root, base = s.mutation, (mutationCost-1)*len(op.SelectionSet)
	}
	requested := base + e.cost(op.SelectionSet, 0)
	if requested > maxQueryCost {
		return args{"errors": []*graphError{failure("MAX_COST_EXCEEDED", "Query cost is %d, which exceeds the single query max cost limit (%d).", requested, maxQueryCost)}}
	}
	b, rate := s.drain(token)
	response, actual := args{}, any(nil)
	if b.used+float64(requested) > bucketSize {
		e.errors = append(e.errors, failure("THROTTLED", "Throttled"))
	} else {
		response["data"] = e.selectFrom(root, op.SelectionSet)
		spent := min(requested, base+e.objects)
		if actual = spent; s.server.Quota >= 0 {
			b.used += float64(spent)
		}
	}
	if e.errors != nil {
		response["errors"] = e.errors
	}
	response["extensions"] = args{"cost": args{"requestedQueryCost": requested, "actualQueryCost": actual, "throttleStatus": args{
		"maximumAvailable": bucketSize, "currentlyAvailable": int(bucketSize - b.used), "restoreRate": rate,
	}}}
	return response
}

// drain returns the bucket of a token at the current time, and its rate in points a second.
func (s *Shop) drain(token string) (*bucket, float64) {
	rate := float64(restoreRate)
	if s.server.Quota > 0 {
		rate = float64(s.server.Quota) * mutationCost / time.Hour.Seconds()
	} else if s.server.Quota < 0 {
		rate = math.MaxInt32 // so that a client's estimate of the bucket delays nothing
	}
	b, now := s.buckets[token], s.server.Now()
	if b == nil {
		b = &bucket{}
		s.buckets[token] = b
	}
	b.used, b.at = max(0, b.used-now.Sub(b.at).Seconds()*rate), now
	return b, rate
}

// cost returns the requested cost of a selection. An object costs a point. A connection costs two,
// and its node times a factor that grows with the logarithm of the page size, as in the recordings.
func (e *execution) cost(selections ast.SelectionSet, depth int) (points int) {
	const maxDepth = 20 // ends a cycle of fragments
	if depth > maxDepth {
		return maxQueryCost + 1
	}
	for _, selection := range selections {
		f, ok := selection.(*ast.Field)
		switch {
		case points > maxQueryCost:
		case !ok:
			_, inner := e.fragment(selection)
			points += e.cost(inner, depth+1)
		case len(f.SelectionSet) == 0, f.Name == "pageInfo", f.Name == "userErrors":
		case f.Arguments.ForName("first") != nil:
			size := max(2, float64(integer(e.arguments(f.Arguments), "first")))
			points += 2 + int(2*math.Log(size))*e.cost(f.SelectionSet, depth+1)
		default:
			points += max(1, len(texts(e.arguments(f.Arguments), "ids"))) * (1 + e.cost(f.SelectionSet, depth+1))
		}
	}
	return points
}

// fragment returns the type condition and the content of a fragment.
func (e *execution) fragment(selection ast.Selection) (string, ast.SelectionSet) {
	switch f := selection.(type) {
	case *ast.InlineFragment:
		return f.TypeCondition, f.SelectionSet
	case *ast.FragmentSpread:
		if definition := e.doc.Fragments.ForName(f.Name); definition != nil {
			return definition.TypeCondition, definition.SelectionSet
		}
	}
	return "", nil
}

func (e *execution) arguments(list ast.ArgumentList) args {
	a := args{}
	for _, argument := range list {
		a[argument.Name], _ = argument.Value.Value(e.vars) // only a number that is out of range fails
	}
	return a
}

func (e *execution) selectFrom(o object, selections ast.SelectionSet) args {
	out := args{}
	for _, selection := range selections {
		if f, ok := selection.(*ast.Field); ok {
			e.path = append(e.path, f.Alias)
			out[f.Alias] = e.complete(f, e.resolve(o, f))
			e.path = e.path[:len(e.path)-1]
		} else if on, inner := e.fragment(selection); on == "" || on == o["__typename"] {
			maps.Copy(out, e.selectFrom(o, inner))
		}
	}
	return out
}

func (e *execution) resolve(o object, f *ast.Field) any {
	v, ok := o[f.Name]
	if !ok {
		return failure("undefinedField", "Field '%s' is not simulated", f.Name)
	}
	if slices.Contains(e.shop.Denied, f.Name) {
		return failure("ACCESS_DENIED", "This app is not approved to use the %s field.", f.Name)
	}
	switch v := v.(type) {
	case resolver:
		return v(e.arguments(f.Arguments))
	case idempotent:
		directive := f.Directives.ForName("idempotent")
		if directive == nil {
			return failure("BAD_REQUEST", "The @idempotent directive is required for this mutation but was not provided.")
		}
		return e.shop.once(str(e.arguments(directive.Arguments), "key"), f.Name, e.arguments(f.Arguments), v)
	}
	return v
}

func (e *execution) complete(f *ast.Field, v any) any {
	switch v := v.(type) {
	case *graphError:
		v.Path = slices.Clone(e.path)
		e.errors = append(e.errors, v)
		return nil
	case entity:
		return e.complete(f, v.render(e.shop))
	case object:
		e.objects++
		return e.selectFrom(v, f.SelectionSet)
	case []any:
		return simkit.Map(v, func(element any) any { return e.complete(f, element) })
	}
	return v
}
