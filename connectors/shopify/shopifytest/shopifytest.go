// Package shopifytest validates the traffic of a test against Shopify's official GraphQL schema,
// which ".ci/setup-servers shopify-schema" installs.
//
// Within connectors, it may import kit/..., shopify and sim/simkit.
package shopifytest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/vektah/gqlparser/v2"
	"github.com/vektah/gqlparser/v2/ast"

	"github.com/entente-sync/entente/connectors/kit/contract"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/sqltest"
	"github.com/entente-sync/entente/connectors/shopify"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// Schema is the schema of the API version that the connector uses. It is safe for concurrent use.
type Schema struct {
	schema *ast.Schema
	// idempotent holds the mutations that fail without the directive @idempotent.
	idempotent map[string]bool
	queries    sync.Map // validated *ast.QueryDocument by text
}

var installed = sync.OnceValues(func() (*Schema, error) {
	return loadSchema(filepath.Join(sqltest.ToolsDir(), "servers", "shopify", "admin_"+shopify.APIVersion+".json.gz"))
})

// Load returns the installed schema. If there is none, it fails the test.
func Load(t testing.TB) *Schema {
	t.Helper()
	s, err := installed()
	if err != nil {
		t.Fatalf("load Shopify's schema, which .ci/setup-servers shopify-schema installs: %v", err)
	}
	return s
}

// Wrap returns a handler that fails the test for each GraphQL request to h, and each response of h,
// that violates the schema. It calls [Load]. Without the build tag contract, it returns h.
func Wrap(t testing.TB, h http.Handler) http.Handler {
	t.Helper()
	if !contract.Enabled {
		return h
	}
	s := Load(t)
	var exchanges, violations atomic.Int64
	t.Cleanup(func() {
		t.Logf("contract admin_%s: %d exchanges validated, %d violations, 0 excused by errata", shopify.APIVersion, exchanges.Load(), violations.Load())
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "/graphql.json") {
			h.ServeHTTP(w, r)
			return
		}
		request, err := io.ReadAll(r.Body)
		if err != nil {
			panic(http.ErrAbortHandler) // the client is gone
		}
		exchanges.Add(1)
		if err := s.Check(request, nil); err != nil {
			violations.Add(1)
			t.Errorf("request to Shopify: %v", err)
		}
		r.Body = io.NopCloser(bytes.NewReader(request))
		response := httptest.NewRecorder()
		h.ServeHTTP(response, r)
		if response.Code == http.StatusOK && response.Header().Get(simkit.FaultHeader) == "" {
			if err := s.Check(request, response.Body.Bytes()); err != nil {
				violations.Add(1)
				t.Errorf("response of Shopify: %v", err)
			}
		}
		simkit.Forward(w, response)
	})
}

// Check validates the body of a request: its query, its variables, and the presence of @idempotent.
// If response is not nil, its data must have exactly the selected fields, with values of their types.
func (s *Schema) Check(request, response []byte) error {
	var in struct {
		Query     string
		Variables map[string]any
	}
	if err := httpx.DecodeJSON(request, &in); err != nil {
		return err
	}
	doc, err := s.parse(in.Query)
	if err != nil {
		return fmt.Errorf("%w in %s", err, in.Query)
	}
	op := doc.Operations[0]
	var variables ast.FieldList
	for _, v := range op.VariableDefinitions {
		variables = append(variables, &ast.FieldDefinition{Name: v.Variable, Type: v.Type, DefaultValue: v.DefaultValue})
	}
	if err := s.checkMembers(op.Name+" variables", variables, in.Variables); err != nil || response == nil {
		return err
	}
	var out struct {
		Data   map[string]any
		Errors []struct{ Extensions struct{ Code string } }
	}
	if err := httpx.DecodeJSON(response, &out); err != nil {
		return err
	}
	for _, e := range out.Errors {
		if e.Extensions.Code == "undefinedField" || e.Extensions.Code == "MAX_COST_EXCEEDED" {
			return fmt.Errorf("%s: the valid query failed with %s", op.Name, e.Extensions.Code)
		}
	}
	if len(out.Errors) > 0 {
		return nil // an error may set any field to null
	}
	return s.checkObject(op.Name, op.SelectionSet, out.Data)
}

func (s *Schema) parse(query string) (*ast.QueryDocument, error) {
	if doc, ok := s.queries.Load(query); ok {
		return doc.(*ast.QueryDocument), nil
	}
	doc, problems := gqlparser.LoadQueryWithRules(s.schema, query, nil)
	if len(problems) > 0 {
		return nil, problems
	}
	if len(doc.Operations) != 1 {
		return nil, errors.New("want one operation")
	}
	if op := doc.Operations[0]; op.Operation == ast.Mutation {
		for _, f := range fieldsOf(op.SelectionSet) {
			if s.idempotent[f.Name] != (f.Directives.ForName("idempotent") != nil) {
				return nil, fmt.Errorf("%s must have @idempotent exactly if its description asks for it", f.Name)
			}
		}
	}
	s.queries.Store(query, doc)
	return doc, nil
}
