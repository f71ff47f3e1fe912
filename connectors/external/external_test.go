package external

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/connectors/sim/memorytest"
	"github.com/entente-sync/entente/crdt/value"
	pb "github.com/entente-sync/entente/proto/entente/connector/v1"
)

// TestProtocolCarriesThePort runs the conformance suite on a memory system behind the protocol.
func TestProtocolCarriesThePort(t *testing.T) {
	caps := memory.All()
	caps.IdempotentDeltas = true
	caps.Collections["line_items"] = connectors.CollectionCapabilities{Add: true, Update: true, Delete: true, Complete: true}
	d, system := memorytest.Driver(memory.Config{
		ItemRecords: true, Tombstones: true, WriteRecords: true, ReadBatch: 50, WriteBatch: 10, Select: true, EntryCorrelation: true, Capabilities: &caps,
	})
	d.Spec, d.Scope.Other = Spec(), &connectors.ObjectConfig{Scope: Scope{Name: "other"}}
	d.Scope.Env.URL, d.Scope.Env.Options = "https://erp.example.com", newHost(t, serveMemory(system)).options
	conformance.Run(t, d)
}

const secret = "correct-secret"

type fixture struct {
	*host
	env    connectors.Env
	system *memory.System
	key    connectors.Key
	log    logBuffer
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{system: memory.New(memory.Config{Now: time.Now, ItemRecords: true, ReadBatch: 10})}
	f.host, f.key = newHost(t, serveMemory(f.system)), f.system.Create("jane", title("first"), time.Time{})
	f.env = connectors.Env{
		Name: "erp", URL: "https://erp.example.com", Options: f.options, Log: slog.New(slog.NewTextHandler(&f.log, nil)),
		Auth: connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret(secret)},
	}
	return f
}

func title(text string) map[string]value.Value {
	return map[string]value.Value{"title": value.Text(text)}
}

func (f *fixture) open(t *testing.T) connectors.Object {
	t.Helper()
	conn, err := Spec().Open(f.env)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	o, err := conn.Object(connectors.ObjectConfig{})
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func (f *fixture) load(t *testing.T) connectors.Object {
	t.Helper()
	o, err := connectors.Load(t.Context(), f.open(t))
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func (f *fixture) read(t *testing.T, o connectors.Object) error {
	_, err := connectors.ReadOne(t.Context(), o.(connectors.Source), f.key, connectors.Selection{})
	return err
}

const correlation = "0123456789abcdef0123456789abcdef"

func create(t *testing.T, o connectors.Object) error {
	return connectors.WriteOne(t.Context(), o.(connectors.Sink), connectors.Write{Kind: connectors.WriteCreate, Correlation: correlation, Fields: title("new")}).Err
}

func TestSecretsReachOnlyStandardInput(t *testing.T) {
	t.Setenv("OTHER_SECRET", "hunter2")
	f := newFixture(t)
	f.options.Env["REGION"], f.options.Settings = "eu", map[string]string{"company": "acme"}
	f.env.Options = f.options
	f.load(t)
	got := f.last.Load()
	if got.Secret != secret || got.URL != f.env.URL || got.Settings["company"] != "acme" || !slices.Contains(got.Environ, "REGION=eu") {
		t.Errorf("the program got %+v", got)
	}
	eventually(t, func() error {
		if log := f.log.String(); !strings.Contains(log, "logging in with *** and ***") {
			return errors.New("the log lacks the program's masked output: " + log)
		}
		return nil
	})
	for _, private := range []string{secret, got.Token, "hunter2"} {
		if visible := fmt.Sprint(got.Args, got.Environ, f.log.String()); strings.Contains(visible, private) {
			t.Errorf("%q is in %s", private, visible)
		}
	}
}

func TestNewSecretRestartsTheProgram(t *testing.T) {
	f := newFixture(t)
	var rotations atomic.Int32
	f.env.Auth.Secret = connectors.SecretFunc(func() string { return fmt.Sprint("secret-", rotations.Load()) })
	o := f.load(t)
	rotations.Add(1)
	if err := f.read(t, o); err != nil || f.last.Load().Secret != "secret-1" {
		t.Errorf("error %v, secret %q", err, f.last.Load().Secret)
	}
}

func TestBrokenProgramIsUnavailable(t *testing.T) {
	for want, o := range map[string]Options{
		"cannot be started": {Command: "./no-such-program"},
		"ended at its start (exit status 3): cannot log in with ***": programOptions(t, "crash", ""),
		`want "entente-connector 1 PORT"`:                            programOptions(t, "print", "entente-connector 2 80"),
		`printed "entente-connector 1 example.com:80"`:               programOptions(t, "print", "entente-connector 1 example.com:80"),
		"did not print": programOptions(t, "print", "hello"),
	} {
		f := newFixture(t)
		if f.env.Options = o; want == "did not print" {
			f.env.Timeout = 100 * time.Millisecond
		}
		_, err := connectors.Load(t.Context(), f.open(t))
		wantError(t, err, connectors.ClassUnavailable, want)
	}
}

func TestProgramMustCheckTheToken(t *testing.T) {
	f := newFixture(t)
	f.anyToken.Store(true)
	o := f.open(t)
	_, err := connectors.Load(t.Context(), o)
	wantError(t, err, connectors.ClassUnavailable, "answered a wrong entente-token with the status OK")
	f.anyToken.Store(false)
	eventually(t, func() error { _, err := connectors.Load(t.Context(), o); return err })
}

func TestRestartsBackOff(t *testing.T) {
	conn, err := open(connectors.Env{URL: "file:x", Options: Options{Command: "./no-such-program"}})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	c := conn.(*connection)
	p := c.current()
	for _, step := range []struct{ served, want time.Duration }{{0, minBackoff}, {0, 2 * minBackoff}, {0, 4 * minBackoff}, {time.Hour, minBackoff}} {
		<-p.exited
		p.served, p.exitedAt = step.served, time.Now().Add(time.Hour)
		if c.current() != p || c.notBefore.Sub(p.exitedAt) != step.want {
			t.Fatalf("the restart waits %s, want %s", c.notBefore.Sub(p.exitedAt), step.want)
		}
		c.notBefore = time.Now().Add(-time.Second)
		p = c.current()
	}
}

func TestCrashDuringWriteIsAmbiguous(t *testing.T) {
	f := newFixture(t)
	o := f.load(t)
	tamperWith(t, f.host, func(ctx context.Context, _ *pb.WriteResponse) error {
		err := f.kill()
		<-ctx.Done()
		return err
	})
	wantError(t, create(t, o), connectors.ClassAmbiguous, "the connector's program")
	eventually(t, func() error { return f.read(t, o) })
	if keys, err := o.(connectors.Finder).Find(t.Context(), correlation); len(keys) != 1 {
		t.Errorf("found %v, %v; want the one record, and no retry", keys, err)
	}
}

func TestHungProgramIsKilled(t *testing.T) {
	f := newFixture(t)
	o := f.open(t)
	loaded, err := connectors.Load(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	tamperWith(t, f.host, func(ctx context.Context, _ *pb.WriteResponse) error { <-ctx.Done(); return nil })
	env := &o.(*deferred).conn.env
	env.Timeout = 100 * time.Millisecond
	wantError(t, create(t, loaded), connectors.ClassAmbiguous, "did not answer a call (write) within 100ms")
	env.Timeout = time.Minute
	eventually(t, func() error { return f.read(t, loaded) })
	if n := f.starts.Load(); n != 2 {
		t.Errorf("%d starts, want 2", n)
	}
}

func TestChangedCapabilitiesStopAllCalls(t *testing.T) {
	f := newFixture(t)
	o := f.load(t)
	tamperWith(t, f.host, func(_ context.Context, r *pb.DescribeResponse) error { r.Capabilities.Conditional = false; return nil })
	if err := f.kill(); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		if err := f.read(t, o); !strings.Contains(fmt.Sprint(err), "has changed its capabilities") {
			return fmt.Errorf("got %w", err)
		}
		return nil
	})
	wantError(t, create(t, o), connectors.ClassUnavailable, "entente agent reload")
}

func TestInterfacesFollowTheDeclaration(t *testing.T) {
	for _, want := range [][2]bool{{false, false}, {false, true}, {true, false}, {true, true}} {
		f := newFixture(t)
		tamperWith(t, f.host, func(_ context.Context, r *pb.DescribeResponse) error {
			r.Capabilities.ReadOnly, r.Capabilities.Watch = !want[0], want[1]
			return nil
		})
		o := f.load(t)
		_, writes := o.(connectors.Sink)
		w, watches := o.(connectors.Watcher)
		if got := [2]bool{writes, watches}; got != want {
			t.Errorf("Sink and Watcher are %v, want %v", got, want)
		}
		if watches {
			ctx, cancel := context.WithCancel(t.Context())
			if err := w.Watch(ctx, cancel); !errors.Is(err, context.Canceled) {
				t.Errorf("Watch: %v", err)
			}
		}
	}
}

func TestMalformedResponses(t *testing.T) {
	f := newFixture(t)
	o := f.load(t)
	deep := value.Null()
	for range value.DepthMax + 1 {
		deep = value.List(deep)
	}
	future := &pb.Value{}
	future.ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, 99, protowire.VarintType), 1))
	for name, v := range map[string]*pb.Value{
		"decimal": {Kind: &pb.Value_Decimal{Decimal: "1e5"}}, "date": {Kind: &pb.Value_Date{Date: "tomorrow"}},
		"money": {Kind: &pb.Value_Money{Money: &pb.Money{Amount: "5"}}}, "depth": encodeValue(deep), "unknown kind": future,
	} {
		t.Run(name, func(t *testing.T) {
			tamperWith(t, f.host, func(_ context.Context, r *pb.ReadResponse) error { r.Results[0].Record.Fields["title"] = v; return nil })
			other := f.system.Create("jane", title("second"), time.Time{})
			results := o.(connectors.Source).Read(t.Context(), []connectors.Key{f.key, other}, connectors.Selection{})
			wantError(t, results[0].Err, connectors.ClassInvalid, "field title")
			wantError(t, results[1].Err, "", "")
			tamperWith(t, f.host, func(_ context.Context, r *pb.ListResponse) error { r.Items[0].Record.Fields["title"] = v; return nil })
			if page, err := o.(connectors.Source).Changes(t.Context(), connectors.Query{}); err != nil || page.Items[0].Record != nil || page.Items[1].Record == nil {
				t.Errorf("Changes returned %+v, %v", page, err)
			}
		})
	}
	rejects(t, f, func() error { return f.read(t, o) }, connectors.ClassMalformed, map[string]func(*pb.ReadResponse){
		"no results":    func(r *pb.ReadResponse) { r.Results = nil },
		"no record":     func(r *pb.ReadResponse) { r.Results[0].Record = nil },
		"other record":  func(r *pb.ReadResponse) { r.Results[0].Record.Key = "x" },
		"unknown class": func(r *pb.ReadResponse) { r.Results[0].Error = &pb.Error{ErrorClass: 99} },
		"oversized":     func(r *pb.ReadResponse) { r.Results[0].Record.Url = strings.Repeat("x", maxMessageBytes) },
	})
	rejects(t, f, func() error { return create(t, o) }, connectors.ClassAmbiguous, map[string]func(*pb.WriteResponse){
		"two results":   func(r *pb.WriteResponse) { r.Results = append(r.Results, r.Results...) },
		"empty result":  func(r *pb.WriteResponse) { r.Results[0] = &pb.WriteResult{} },
		"without class": func(r *pb.WriteResponse) { r.Results[0].Error = &pb.Error{} },
	})
	list := func() error { _, err := o.(connectors.Source).Changes(t.Context(), connectors.Query{}); return err }
	rejects(t, f, list, connectors.ClassMalformed, map[string]func(*pb.ListResponse){
		"no cursor": func(r *pb.ListResponse) { r.Next = "" },
		"long key":  func(r *pb.ListResponse) { r.Items[0].Key = strings.Repeat("k", maxKeyBytes+1) },
	})
	discover := func() error { _, err := o.(connectors.Discoverer).Discover(t.Context()); return err }
	rejects(t, f, discover, connectors.ClassMalformed, map[string]func(*pb.DescribeResponse){
		"duplicate field":    func(r *pb.DescribeResponse) { r.Fields = append(r.Fields, r.Fields[0]) },
		"unknown field kind": func(r *pb.DescribeResponse) { r.Fields[0].Kind = 99 },
	})
	wantError(t, f.read(t, o), "", "")
}

func rejects[R any](t *testing.T, f *fixture, call func() error, class connectors.Class, changes map[string]func(R)) {
	for name, change := range changes {
		t.Run(name, func(t *testing.T) {
			tamperWith(t, f.host, func(_ context.Context, r R) error { change(r); return nil })
			wantError(t, call(), class, "the connector's program")
		})
	}
}

func TestValuesSurviveTheWire(t *testing.T) {
	price, _ := connectors.Money("12345678901234567890.01", "USD")
	decimal, _ := value.ParseDecimal("-0.10000000000000000001")
	day := time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC)
	for _, want := range []value.Value{
		value.Null(), value.Text(""), value.Int(0), value.Bool(false), value.Bytes([]byte{0xff}), value.Time(day), value.Date(day), decimal, price,
		connectors.Address{City: "Oslo"}.Value(), connectors.Items([]map[string]value.Value{{"product": value.Text("7"), "price": price}}),
	} {
		wire, err := proto.Marshal(encodeValue(want))
		var in pb.Value
		if err := errors.Join(err, proto.Unmarshal(wire, &in)); err != nil {
			t.Fatal(err)
		}
		if got, err := decodeValue(&in, 0); err != nil || !got.Equal(want) {
			t.Errorf("got %v, %v; want %v", got, err, want)
		}
	}
	if got := encodeValue(price).GetMoney().GetAmount(); got != "12345678901234567890.01" {
		t.Errorf("the amount is sent as %q", got)
	}
}

func TestScopeCannotChooseTheProgram(t *testing.T) {
	f := newFixture(t)
	scope, problems := options.Parse(Spec().Scope, map[string]string{"name": "orders", "command": "/bin/false", "filter/year": "2026"})
	conn, err := Spec().Open(f.env)
	if err != nil || len(problems) > 0 {
		t.Fatal(err, problems)
	}
	defer conn.Close()
	o, err := conn.Object(connectors.ObjectConfig{Scope: scope})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := connectors.Load(t.Context(), o); err != nil || f.last.Load().Args[0] != f.options.Command {
		t.Fatal(err, f.last.Load())
	}
	if got := fmt.Sprint(o.(*deferred).scope); got != "map[command:/bin/false filter/year:2026 name:orders]" {
		t.Errorf("the scope is %s", got)
	}
}

func TestAudienceComesFromTheOptions(t *testing.T) {
	f := newFixture(t)
	for setting, want := range map[string]connectors.Audience{
		"": connectors.AudienceStaff, "customer": connectors.AudienceCustomer, "public": connectors.AudiencePublic,
	} {
		settings := f.options
		settings.Audience = setting
		f.env.Options = settings
		o := f.load(t)
		s, err := o.(connectors.Discoverer).Discover(t.Context())
		if got := connectors.AudienceOf(o.Capabilities(), s); err != nil || got != want {
			t.Errorf("audience %q: got %d (%v), want %d", setting, got, err, want)
		}
	}
}
