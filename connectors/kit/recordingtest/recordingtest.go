// Package recordingtest replays recordings: it repeats the recorded calls of a connector, and answers its requests
// from the file. The tests of package all do that for every file in connectors/NAME/testdata/recordings.
//
// Within connectors, it may import connectors and recording.
package recordingtest

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.yaml.in/yaml/v3"
	"gopkg.in/dnaeon/go-vcr.v4/pkg/cassette"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/recording"
)

// Result is what a replayed call returned.
type Result struct {
	// Interaction is the id of the interaction that has the call.
	Interaction int
	Call        recording.Call
	// Errs has an element, which may be nil, for each of Call.Outcomes.
	Errs []error
	// Records has the records that a Read returned.
	Records []connectors.Record
}

// Problems returns the errors about unexpected responses, and the outcomes that differ from the recorded ones.
func (r Result) Problems() (problems []string) {
	for i, err := range r.Errs {
		at := fmt.Sprintf("interaction %d, %s", r.Interaction, r.Call.Method)
		switch got := recording.Outcome(err); {
		case i >= len(r.Call.Outcomes):
			problems = append(problems, at+": the call has too few outcomes")
		case got == string(connectors.ClassMalformed):
			problems = append(problems, fmt.Sprintf("%s: %v", at, err))
		case r.Call.Outcomes[i] == string(connectors.ClassMalformed) && err == nil: // the connector was fixed
		case got != r.Call.Outcomes[i]:
			problems = append(problems, fmt.Sprintf("%s: the outcome is %s (%v), want %s", at, got, err, r.Call.Outcomes[i]))
		}
	}
	return problems
}

// Run replays a file, and fails the test for each of the [Result.Problems]. A recording of an unexpected response
// therefore fails until the connector accepts that response.
func Run(t *testing.T, specs map[string]connectors.Spec, path string) []Result {
	t.Helper()
	results := Replay(t, specs, path)
	for _, r := range results {
		for _, problem := range r.Problems() {
			t.Errorf("%s: %s", path, problem)
		}
	}
	return results
}

// Replay repeats the calls in a file, in order and on the recorded clock. It uses no network, and does not wait.
func Replay(t *testing.T, specs map[string]connectors.Spec, path string) (results []Result) {
	t.Helper()
	tape, err := cassette.Load(strings.TrimSuffix(path, ".yaml"))
	must(t, err)
	text, err := os.ReadFile(path)
	must(t, err)
	var file recording.File
	must(t, yaml.Unmarshal(text, &file))
	spec, ok := specs[file.Connector]
	if !ok {
		t.Fatalf("%s: unknown connector %q", path, file.Connector)
	}
	if !slices.ContainsFunc(file.Interactions, func(x recording.Interaction) bool { return x.Call != nil }) {
		t.Fatalf("%s has no calls to replay", path)
	}
	synctest.Test(t, func(t *testing.T) { results = replay(t, spec, file, newPlayer(tape)) })
	return results
}

func replay(t *testing.T, spec connectors.Spec, file recording.File, p *player) (results []Result) {
	conn, err := spec.Open(connectors.Env{
		Name: file.Connector, URL: file.URL, Options: decodeSettings(t, spec.Options, file.Options),
		Auth: fakeAuth(file), Transport: p, RatePerSecond: 1e6,
	})
	must(t, err)
	defer func() { must(t, conn.Close()) }()
	objects := map[[2]string]connectors.Object{}
	for i, x := range file.Interactions {
		if x.Call == nil {
			continue
		}
		id := [2]string{x.Call.Object, x.Call.Scope}
		if objects[id] == nil {
			objects[id], err = conn.Object(connectors.ObjectConfig{Name: "replay", Type: x.Call.Object, Scope: decodeSettings(t, spec.Scope, x.Call.Scope)})
			must(t, err)
		}
		time.Sleep(time.Until(x.Call.At)) // the clock of synctest starts in 2000
		p.seek(i, x.Call.Requests)
		result := Result{Interaction: x.ID, Call: *x.Call}
		must(t, result.run(t.Context(), objects[id]))
		results = append(results, result)
	}
	return results
}

// run makes r.Call, and stores what it returns in r.
func (r *Result) run(ctx context.Context, object connectors.Object) error {
	source, isSource := object.(connectors.Source)
	sink, isSink := object.(connectors.Sink)
	checker, isChecker := object.(connectors.Checker)
	discoverer, isDiscoverer := object.(connectors.Discoverer)
	switch call := r.Call; {
	case call.Method == recording.MethodScan && isSource:
		_, err := source.Scan(ctx, queryOf(call))
		r.Errs = []error{err}
	case call.Method == recording.MethodChanges && isSource:
		_, err := source.Changes(ctx, queryOf(call))
		r.Errs = []error{err}
	case call.Method == recording.MethodRead && isSource:
		for _, result := range source.Read(ctx, call.Keys, selectionOf(call.Select)) {
			if r.Errs = append(r.Errs, result.Err); result.Err == nil {
				r.Records = append(r.Records, result.Record)
			}
		}
	case call.Method == recording.MethodWrite && isSink:
		for _, result := range sink.Write(ctx, writesOf(call)) {
			r.Errs = append(r.Errs, result.Err)
		}
	case call.Method == recording.MethodCheck && isChecker:
		r.Errs = []error{checker.Check(ctx)}
	case call.Method == recording.MethodDiscover && isDiscoverer:
		_, err := discoverer.Discover(ctx)
		r.Errs = []error{err}
	default:
		return fmt.Errorf("interaction %d: the object has no method %q", r.Interaction, call.Method)
	}
	return nil
}

// fakeAuth returns credentials that lead to the recorded requests. The player issues any access tokens.
func fakeAuth(file recording.File) connectors.Auth {
	auth := connectors.Auth{Method: file.Auth, Username: file.Username, Secret: connectors.NewSecret(fakeSecret(file))}
	switch file.Auth {
	case connectors.AuthClientCredentials, connectors.AuthAuthorizationCode, connectors.AuthJWTBearer:
		auth.Method, auth.ClientID, auth.OAuth.TokenURL = connectors.AuthClientCredentials, "replay", tokenURL
	case connectors.AuthApp:
		auth.Method = connectors.AuthToken
	case connectors.AuthNone, connectors.AuthToken, connectors.AuthBasic:
	}
	return auth
}

var accountOfRT = regexp.MustCompile(`/REST/2\.0/user/(\d+)$`)

// fakeSecret returns any text, except for Request Tracker, whose tokens have the id of their account.
func fakeSecret(file recording.File) string {
	for _, x := range file.Interactions {
		if m := accountOfRT.FindStringSubmatch(x.Request.URL); m != nil {
			return "1-" + m[1] + "-0123abcd"
		}
	}
	return "replay-secret"
}

// decodeSettings returns a value of the prototype's type, or nil if that is nil.
func decodeSettings(t *testing.T, prototype any, text string) any {
	t.Helper()
	if prototype == nil {
		return nil
	}
	v := reflect.New(reflect.TypeOf(prototype))
	must(t, json.Unmarshal([]byte(text), v.Interface()))
	return v.Elem().Interface()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
