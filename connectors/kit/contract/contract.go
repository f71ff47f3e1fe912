// Package contract validates HTTP traffic against a vendor's official OpenAPI
// description. Tests put it between a connector and a simulator, so that neither
// can drift from what the vendor documents. It is for tests only.
//
// The descriptions are not in the repository, so validation needs the build tag contract.
//
// Within connectors, it may import sim/simkit.
package contract

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// SharedPath returns the path of a file in the directory "shared" beside the
// repository, which holds the API descriptions ("specs") and recorded traffic
// ("fixtures") that we may not redistribute. It fails the test if the file is
// missing, or if the test was built without the tag contract.
func SharedPath(t testing.TB, elem ...string) string {
	t.Helper()
	if !Enabled {
		t.Fatal("this test reads a vendor's file, so it needs the line //go:build contract")
	}
	root, err := repositoryRoot()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(filepath.Dir(root), "shared", filepath.Join(elem...))
	if _, err := os.Stat(path); err != nil {
		t.Fatalf("%v\nThe tag contract needs the vendors' API descriptions and recordings in the directory \"shared\" beside the repository. "+
			"Ask a maintainer for a copy, or test without the tag.", err)
	}
	return path
}

func repositoryRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
	}
	return "", errors.New("the working directory is not in a Go module")
}

// Options lists the accepted differences between the traffic and the description.
type Options struct {
	// Prefix is removed from request paths before they are looked up.
	Prefix string
	// Undescribed lists the operations that the description lacks, as
	// "METHOD /path/{param}". Any other unknown operation is a violation.
	Undescribed []string
	// Errata lists the places where the description contradicts the real system.
	Errata []Erratum
	// ResponsesOnly leaves the parameters and bodies of requests to another validator. The library
	// cannot decode arrays and nested objects in forms, as Stripe uses them.
	ResponsesOnly bool
}

// Erratum excuses the violations of one operation that contain a text.
type Erratum struct {
	// Operation is "METHOD /path" as in the description. Empty matches all.
	Operation string
	// Contains is a part of the violation's message.
	Contains string
	// Pattern, if set, must also match the message.
	Pattern *regexp.Regexp
	// Evidence names the recording or documentation that proves the real behavior.
	Evidence string
}

// Wrap returns a handler that validates every exchange with next against the
// description specs/spec, or that at an absolute path. Violations fail the test when it ends, and a summary is
// logged. A request that the simulator rejects may be invalid, since tests send
// bad requests on purpose.
//
// Without the build tag contract, Wrap returns next.
func Wrap(t *testing.T, spec string, opts Options, next http.Handler) http.Handler {
	t.Helper()
	if !Enabled {
		return next
	}
	path := spec
	if !filepath.IsAbs(path) {
		path = SharedPath(t, "specs", spec)
	}
	doc, err := load(path)
	if err != nil {
		t.Fatalf("load %s: %v", spec, err)
	}
	v := &validator{doc: doc, opts: opts, next: next, violations: map[string]int{}, undescribed: map[string]int{}}
	t.Cleanup(func() { v.report(t, spec) })
	return v
}

// docs caches parsed descriptions by path, as a func() (*openapi3.T, error).
var docs sync.Map

func load(path string) (*openapi3.T, error) {
	once, _ := docs.LoadOrStore(path, sync.OnceValues(func() (*openapi3.T, error) {
		return loadFile(path)
	}))
	return once.(func() (*openapi3.T, error))()
}

type validator struct {
	doc  *openapi3.T
	opts Options
	next http.Handler

	mu                      sync.Mutex
	validated, excused      int
	violations, undescribed map[string]int
}

func (v *validator) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, "the request body is incomplete", http.StatusBadRequest)
		return
	}
	check := r.Clone(context.Background())
	r.Body, check.Body = io.NopCloser(bytes.NewReader(body)), io.NopCloser(bytes.NewReader(body))
	response := httptest.NewRecorder()
	v.next.ServeHTTP(response, r)
	if response.Header().Get(simkit.FaultHeader) == "" {
		v.validate(check, response)
	}
	maps.Copy(w.Header(), response.Header())
	w.WriteHeader(response.Code)
	_, _ = response.Body.WriteTo(w) // the client may be gone
}

func (v *validator) validate(r *http.Request, response *httptest.ResponseRecorder) {
	v.mu.Lock()
	defer v.mu.Unlock()
	path := strings.TrimPrefix(r.URL.EscapedPath(), v.opts.Prefix)
	for _, operation := range v.opts.Undescribed {
		method, template, _ := strings.Cut(operation, " ")
		if _, ok := match(template, path); ok && method == r.Method {
			v.undescribed[operation]++
			return
		}
	}
	route, params := v.route(r.Method, path)
	if route == nil {
		v.violations[r.Method+" "+path+": the operation is not in the description"]++
		return
	}
	v.validated++
	operation := r.Method + " " + route.Path
	options := &openapi3filter.Options{
		AuthenticationFunc: openapi3filter.NoopAuthenticationFunc, MultiError: true, SkipSettingDefaults: true,
	}
	options.WithCustomSchemaErrorFunc(func(e *openapi3.SchemaError) string {
		return "/" + strings.Join(e.JSONPointer(), "/") + ": " + e.Reason
	})
	request := &openapi3filter.RequestValidationInput{Request: r, PathParams: params, Route: route, Options: options}
	if response.Code < http.StatusBadRequest && !v.opts.ResponsesOnly {
		v.record(operation, "request", openapi3filter.ValidateRequest(r.Context(), request))
		v.record(operation, "request", unknownParameters(r, route))
	}
	v.record(operation, fmt.Sprint("response ", response.Code), openapi3filter.ValidateResponse(r.Context(), &openapi3filter.ResponseValidationInput{
		RequestValidationInput: request, Status: response.Code, Header: response.Header(),
		Body: io.NopCloser(bytes.NewReader(response.Body.Bytes())), Options: options,
	}))
}

// unknownParameters reports query parameters that the operation does not declare,
// which the library's validation ignores.
func unknownParameters(r *http.Request, route *routers.Route) error {
	var errs openapi3.MultiError
	for name := range r.URL.Query() {
		if route.Operation.Parameters.GetByInAndName("query", name) == nil && route.PathItem.Parameters.GetByInAndName("query", name) == nil {
			errs = append(errs, fmt.Errorf("unknown query parameter %q", name))
		}
	}
	if errs == nil {
		return nil
	}
	return errs
}

// record counts each cause of err by itself, so that an erratum excuses only its own.
func (v *validator) record(operation, part string, err error) {
	for _, cause := range causes(err) {
		message := fmt.Sprintf("%s: %s: %v", operation, part, cause)
		excused := slices.ContainsFunc(v.opts.Errata, func(e Erratum) bool {
			return (e.Operation == "" || e.Operation == operation) && e.Contains != "" && e.Evidence != "" && strings.Contains(message, e.Contains) &&
				(e.Pattern == nil || e.Pattern.MatchString(message))
		})
		if excused {
			v.excused++
		} else {
			v.violations[message]++
		}
	}
}

func causes(err error) []error {
	var inner error
	switch e := err.(type) { //nolint:errorlint // each level is unwrapped by hand
	case nil:
		return nil
	case openapi3.MultiError:
		var all []error
		for _, one := range e {
			all = append(all, causes(one)...)
		}
		return all
	case *openapi3.SchemaError:
		// A failed allOf would otherwise hide the violations inside it.
		if all, ok := errors.AsType[openapi3.MultiError](e.Origin); ok && e.SchemaField == "allOf" {
			return causes(all)
		}
	case *openapi3filter.RequestError:
		inner = e.Err
	case *openapi3filter.ResponseError:
		inner = e.Err
	}
	if _, ok := inner.(openapi3.MultiError); ok { //nolint:errorlint // as above
		return causes(inner)
	}
	return []error{err}
}

// route returns the matching operation with the fewest path parameters.
func (v *validator) route(method, path string) (best *routers.Route, params map[string]string) {
	for template, item := range v.doc.Paths.Map() {
		found, ok := match(template, path)
		operation := item.GetOperation(method)
		if !ok || operation == nil {
			continue
		}
		if best == nil || len(found) < len(params) || len(found) == len(params) && template < best.Path {
			best, params = &routers.Route{Spec: v.doc, Path: template, PathItem: item, Method: method, Operation: operation}, found
		}
	}
	return best, params
}

func match(template, path string) (map[string]string, bool) {
	want, got := strings.Split(template, "/"), strings.Split(path, "/")
	if len(want) != len(got) {
		return nil, false
	}
	params := map[string]string{}
	for i, segment := range want {
		if prefix, name, ok := strings.Cut(segment, "{"); ok && strings.HasPrefix(got[i], prefix) {
			params[strings.TrimSuffix(name, "}")] = got[i][len(prefix):]
		} else if segment != got[i] {
			return nil, false
		}
	}
	return params, true
}

func (v *validator) report(t testing.TB, spec string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, message := range lists.SortedKeys(v.violations) {
		t.Errorf("contract violation (%d times): %s", v.violations[message], message)
	}
	t.Logf("contract %s: %d exchanges validated, %d violations, %d excused by errata; not in the description: %v",
		spec, v.validated, len(v.violations), v.excused, lists.SortedKeys(v.undescribed))
}
