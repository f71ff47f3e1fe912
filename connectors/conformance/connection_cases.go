package conformance

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"regexp"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
)

var specName = regexp.MustCompile(`^[a-z][a-z0-9]{1,30}$`)

func testSpec(c *check) {
	spec, caps := c.Spec, c.caps
	for _, rule := range []struct {
		broken  bool
		message string
	}{
		{!specName.MatchString(spec.Name), "Spec.Name must consist of lowercase letters and digits"},
		{spec.Title == "", "Spec.Title is empty"},
		{len(spec.Objects) == 0, "Spec.Objects is empty"},
		{caps.Conditional && !caps.Revisions, "Conditional requires Revisions"},
		{caps.SelectionRevisions && (!caps.Revisions || caps.Conditional), "SelectionRevisions requires Revisions and excludes Conditional"},
		{caps.UniqueRevisions && !caps.Revisions, "UniqueRevisions requires Revisions"},
		{caps.WriteRevision && !caps.Revisions, "WriteRevision requires Revisions"},
		{caps.HistoryFields != nil && !caps.History, "HistoryFields requires History"},
		{caps.MaxStaleness < 0 || caps.ReadBatch < 0 || caps.WriteBatch < 0, "MaxStaleness, ReadBatch and WriteBatch must not be negative"},
		{caps.Correlation && !implements[connectors.Finder](c.object), "Correlation requires a Finder"},
		{caps.Has(connectors.Attachments) && c.source != nil && !implements[connectors.Downloader](c.object), "attachments require a Downloader"},
		{c.sink == nil && (caps.Conditional || caps.WriteRevision || caps.Deletes || len(caps.Deltas) > 0), "write capabilities require a Sink"},
		{c.source == nil && (caps.History || caps.DeleteEvidence), "History and DeleteEvidence require a Source"},
		{!reflect.DeepEqual(caps, c.object.Capabilities()), "Capabilities changed after the object was opened"},
	} {
		if rule.broken {
			c.errorf("%s", rule.message)
		}
	}
	for name, collection := range caps.Collections {
		if (collection.Update || collection.Delete) && !collection.Add || collection.Add && c.sink == nil {
			c.errorf("collection %s: Update and Delete require Add, and Add requires a Sink", name)
		}
	}
}

type roundTripperFunc func(*http.Request) (*http.Response, error)

func (f roundTripperFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// openOffline opens and closes an object, and fails the case if that causes I/O.
func (c *check) openOffline(env connectors.Env, cfg connectors.ObjectConfig) error {
	var requests atomic.Int32
	env.Transport = roundTripperFunc(func(*http.Request) (*http.Response, error) {
		requests.Add(1)
		return nil, errRefused
	})
	calls := c.countCalls()
	conn, err := c.Spec.Open(env)
	if err == nil {
		defer conn.Close()
		var object connectors.Object
		if object, err = conn.Object(cfg); err == nil {
			object.Capabilities()
		}
	}
	if requests.Load() > 0 || calls() > 0 {
		c.errorf("Open, Object or Capabilities called the system; they must do no network I/O")
	}
	return err
}

// countCalls returns a function that reports the API calls made since. It
// reports zero if the driver cannot count.
func (c *check) countCalls() func() int {
	if c.Scope.Calls == nil {
		return func() int { return 0 }
	}
	start := c.Scope.Calls()
	return func() int { return c.Scope.Calls() - start }
}

func testOpenOffline(c *check) {
	c.must("opening while the system is down", c.openOffline(c.Env, c.Scope.Object))
}

func testOpenMisconfigured(c *check) {
	wantInvalid := func(what string, env connectors.Env, cfg connectors.ObjectConfig) {
		if c.wantError("opening with "+what, c.openOffline(env, cfg), connectors.ClassInvalid).Field == "" {
			c.errorf("opening with %s: Error.Field does not name the setting", what)
		}
	}
	if env := c.Env; env.URL != "" {
		env.URL = "not a URL"
		wantInvalid("a malformed URL", env, c.Scope.Object)
	}
	cfg := c.Scope.Object
	cfg.Type = "no_such_type"
	wantInvalid("an unknown object type", c.Env, cfg)
	if hasRequiredSetting(c.Spec.Scope) {
		cfg = c.Scope.Object
		cfg.Scope = c.Spec.Scope
		wantInvalid("an empty scope", c.Env, cfg)
	}
}

func hasRequiredSetting(settings any) bool {
	return settings != nil && slices.ContainsFunc(reflect.VisibleFields(reflect.TypeOf(settings)), func(f reflect.StructField) bool {
		return strings.Contains(f.Tag.Get("yaml"), ",required")
	})
}

func testCheck(c *check) {
	c.must("Check", c.object.(connectors.Checker).Check(c.ctx))
	if checker, ok := c.conn.(connectors.Checker); ok {
		c.must("Check of the connection", checker.Check(c.ctx))
	}
}

// call is the outcome of one method call.
type call struct {
	method string
	err    error
}

// callAll calls each method of the Source and the Sink once. It is for
// situations in which all of them must fail.
func (c *check) callAll(ctx context.Context, in instance) []call {
	var calls []call
	if in.source != nil {
		_, scanErr := in.source.Scan(ctx, connectors.Query{Limit: 1})
		_, changesErr := in.source.Changes(ctx, connectors.Query{Cursor: c.cursor, Limit: 1})
		_, readErr := in.readWhole(ctx, c.UnknownKey)
		calls = []call{{"Scan", scanErr}, {"Changes", changesErr}, {"Read", readErr}}
	}
	if in.sink != nil {
		calls = append(calls, call{"Write", connectors.WriteOne(ctx, in.sink, createWrite(c.newRecord(nil))).Err})
	}
	return calls
}

func testBadCredentials(c *check) {
	env := c.Env
	env.Auth, env.State = *c.BadAuth, &connectors.MemoryState{} // without stored tokens
	in, err := open(c.ctx, c.Spec, env, c.Scope.Object)
	if c.Spec.OutOfProcess && connectors.ClassOf(err) == connectors.ClassUnauthenticated {
		return // the program needs the credentials to describe the object
	}
	c.must("opening with bad credentials", err)
	defer in.close()
	calls := c.callAll(c.ctx, in)
	if checker, ok := in.object.(connectors.Checker); ok {
		calls = append(calls, call{"Check", checker.Check(c.ctx)})
	}
	if checker, ok := in.conn.(connectors.Checker); ok {
		calls = append(calls, call{"Check of the connection", checker.Check(c.ctx)})
	}
	for _, call := range calls {
		c.wantClass(call.method+" with bad credentials", call.err, connectors.ClassUnauthenticated)
	}
}

func testDiscover(c *check) {
	first, err := c.object.(connectors.Discoverer).Discover(c.ctx)
	c.must("Discover", err)
	c.restart(nil)
	second, err := c.object.(connectors.Discoverer).Discover(c.ctx)
	c.must("Discover after a restart", err)
	if !reflect.DeepEqual(first, second) {
		c.errorf("the schema differs after a restart; names and order must be stable")
	}
	for i := 1; i < len(first.Fields); i++ {
		if a, b := first.Fields[i-1].Name, first.Fields[i].Name; a >= b {
			c.errorf("Schema.Fields must be sorted by name without duplicates, but %q precedes %q", a, b)
		}
	}
	for _, name := range c.Fields.Names() {
		if _, ok := c.schema[name]; !ok {
			c.errorf("the schema lacks the field %q", name)
		}
	}
	for _, v := range c.Fields.EnumValues {
		if c.Fields.Enum != "" && !slices.Contains(c.schema[c.Fields.Enum].Values, v) {
			c.errorf("the schema of %q lacks the value %q", c.Fields.Enum, v)
		}
	}
}

func testFormatsDeclared(c *check) {
	for name, f := range c.schema {
		if f.Kind == connectors.FieldRichText && !markup.Supports(markup.Format(f.Format)) {
			c.errorf("the rich text field %q has the format %q, want one of %v", name, f.Format, markup.Formats())
		}
	}
	if comments := c.commentCaps; comments.Add && !markup.Supports(markup.Format(comments.Format)) {
		c.errorf("comments have the format %q, want one of %v", comments.Format, markup.Formats())
	}
}

func testCancellation(c *check) {
	const attempts = 3 // a slow connector is slow every time, a busy machine is not
	ctx, cancel := context.WithCancel(c.ctx)
	cancel()
	for range attempts {
		start := time.Now()
		for _, call := range c.callAll(ctx, c.instance) {
			c.wantClass(call.method+" with a canceled context", call.err, connectors.ClassUnavailable)
			if !errors.Is(call.err, context.Canceled) {
				c.fatalf("%s: the error must wrap context.Canceled, so that a shutdown is not reported as an outage: %v", call.method, call.err)
			}
		}
		if time.Since(start) <= time.Second {
			return
		}
	}
	c.errorf("calls with a canceled context took more than a second")
}

func testGoroutineLeak(c *check) {
	const restarts, tolerated = 6, 3 // a library may start a few workers once
	// Goroutines inherit the label, which distinguishes them from those of parallel tests.
	id := fmt.Sprintf("%p", c)
	cycle := func() {
		pprof.Do(c.ctx, pprof.Labels(leakLabel, id), func(context.Context) {
			c.restart(nil)
			if c.source != nil {
				c.catchUp()
			} else {
				c.create(nil)
			}
		})
	}
	cycle()
	before := countGoroutines(id)
	for range restarts {
		cycle()
	}
	if !c.eventually(20*time.Second, func() bool { return countGoroutines(id) <= before+tolerated }) {
		c.errorf("%d connections left %d goroutines behind; Close must stop background work and close idle connections",
			restarts, countGoroutines(id)-before)
	}
}

const leakLabel = "conformance"

// countGoroutines returns the number of goroutines whose leakLabel is id.
func countGoroutines(id string) (n int) {
	var profile strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&profile, 1) // a Builder does not fail
	// Each group of equal goroutines has the lines "COUNT @ STACK" and "# labels: {...}".
	group := regexp.MustCompile(`(?m)^(\d+) @.*\n# labels: .*` + regexp.QuoteMeta(fmt.Sprintf("%q:%q", leakLabel, id)))
	for _, match := range group.FindAllStringSubmatch(profile.String(), -1) {
		count, _ := strconv.Atoi(match[1]) // the pattern allows only digits
		n += count
	}
	return n
}
