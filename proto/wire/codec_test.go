package wire

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

// roundTrip marshals m and unmarshals the result into empty.
func roundTrip[M proto.Message](t interface{ Fatal(...any) }, m, empty M) M {
	b, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	if err := proto.Unmarshal(b, empty); err != nil {
		t.Fatal(err)
	}
	return empty
}

func sameOp(a, b crdt.Op) bool {
	return slices.Equal(crdt.EncodeOp(&a), crdt.EncodeOp(&b))
}

func TestBatchRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := batches().Draw(t, "batch")
		m, err := encodeBatch(want)
		if err != nil {
			t.Fatal(err)
		}
		got, err := decodeBatch(m)
		if err != nil {
			t.Fatal(err)
		}
		if got.ID != want.ID || got.Pact != want.Pact || got.Epoch != want.Epoch || got.After != want.After ||
			!slices.EqualFunc(got.Ops, want.Ops, sameOp) {
			t.Fatalf("got %+v, want %+v", got, want)
		}
	})
}

func TestFeedBatchRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := feedBatches().Draw(t, "batch")
		m, err := encodeFeedBatch(want)
		if err != nil {
			t.Fatal(err)
		}
		got, err := decodeFeedBatch(testPact, m, nil)
		if err != nil {
			t.Fatal(err)
		}
		same := func(a, b Entry) bool {
			return a.Offset == b.Offset && a.Register.Origin == b.Register.Origin &&
				a.Register.Digest == b.Register.Digest && sameOp(a.Register.Op, b.Register.Op)
		}
		if got.Cursor != want.Cursor || got.Head != want.Head || got.PactVersion != want.PactVersion || !slices.Equal(got.Lineage, want.Lineage) ||
			!slices.EqualFunc(got.Entries, want.Entries, same) {
			t.Fatalf("got %+v, want %+v", got, want)
		}
	})
}

func TestHandshakeAndResultsRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := handshakeResponses().Draw(t, "response")
		gotResponse, err := decodeHandshakeResponse(roundTrip(t, encodeHandshakeResponse(w), &syncv1.HandshakeResponse{}))
		if err != nil || !reflect.DeepEqual(gotResponse, w) {
			t.Fatalf("got %+v, %v, want %+v", gotResponse, err, w)
		}
		r := results().Draw(t, "result")
		m, err := encodeResult(r)
		if err != nil {
			t.Fatal(err)
		}
		gotResult, err := decodeResult(roundTrip(t, m, &syncv1.PublishResponse{}))
		if err != nil || !reflect.DeepEqual(gotResult, r) {
			t.Fatalf("got %+v, %v, want %+v", gotResult, err, r)
		}
		h := HandshakeRequest{Protocol: Protocol, Software: "x", Incarnation: 7, Pacts: []crdt.Pact{"a", "~b"}}
		gotRequest, err := decodeHandshakeRequest(roundTrip(t, encodeHandshakeRequest(h), &syncv1.HandshakeRequest{}))
		if err != nil || !reflect.DeepEqual(gotRequest, h) {
			t.Fatalf("got %+v, %v, want %+v", gotRequest, err, h)
		}
	})
}

// OpBytes must not be less than the encoded size, or a valid batch could exceed the message limit.
func TestOpBytesIsAnUpperBound(t *testing.T) {
	biggest := crdttest.Op(crdt.StampMax-1, crdt.Site(strings.Repeat("s", crdt.NameBytesMax)), 1<<64-1, "x")
	biggest.Author.Agent = crdt.AgentName(strings.Repeat("a", crdt.NameBytesMax))
	biggest.Author.Incarnation = 1<<64 - 1
	biggest.Base = crdt.Base{Pred: biggest.ID(), Origin: crdt.Position{Epoch: 1<<64 - 1, Offset: 1<<64 - 1}}
	biggest.PactVersion, biggest.Binding, biggest.Evidence.UncertaintyMillis = 1<<32-1, 1<<32-1, 1<<32-1
	biggest.Value = make([]byte, crdt.ValueBytesMax)
	check := func(t interface{ Fatalf(string, ...any) }, op crdt.Op) {
		if size := len(crdt.EncodeOp(&op)); size > OpBytes(&op) {
			t.Fatalf("%d bytes in a message, OpBytes %d", size, OpBytes(&op))
		}
	}
	check(t, biggest)
	rapid.Check(t, func(t *rapid.T) { check(t, ops().Draw(t, "op")) })
}

// validOp returns an op that decodes without error.
func validOp() crdt.Op {
	op := crdttest.Op(1<<20, "acme", 3, "hello")
	op.Key.Pact = testPact
	return op
}

// requestOf returns a request with n copies of op.
func requestOf(op crdt.Op, n int) *syncv1.PublishRequest {
	return &syncv1.PublishRequest{Batch: 1, Pact: string(testPact), Epoch: 9, Changes: slices.Repeat(crdt.EncodeOp(&op), n)}
}

func TestMalformedBatches(t *testing.T) {
	long := strings.Repeat("a", 300)
	request := func(modify func(*syncv1.PublishRequest)) *syncv1.PublishRequest {
		m := requestOf(validOp(), 1)
		modify(m)
		return m
	}
	op := func(n int, modify func(*crdt.Op)) *syncv1.PublishRequest {
		o := validOp()
		modify(&o)
		return requestOf(o, n)
	}
	largest := func(o *crdt.Op) { o.Value = make([]byte, crdt.ValueBytesMax) }
	for name, c := range map[string]struct {
		m      *syncv1.PublishRequest
		reason Reason
	}{
		"valid":           {requestOf(validOp(), 1), ""},
		"no ops":          {requestOf(validOp(), 0), ReasonMalformed},
		"pact":            {request(func(m *syncv1.PublishRequest) { m.Pact = "Not A Name" }), ReasonMalformed},
		"after":           {request(func(m *syncv1.PublishRequest) { m.After = &syncv1.OpID{Author: &syncv1.Author{Site: long}} }), ReasonOpMalformed},
		"truncated":       {request(func(m *syncv1.PublishRequest) { m.Changes = m.Changes[:len(m.Changes)-1] }), ReasonOpMalformed},
		"newer":           {request(func(m *syncv1.PublishRequest) { m.Changes[0] += 1 << 3 }), ReasonVersionNewer},
		"other pact":      {op(1, func(o *crdt.Op) { o.Key.Pact = "other" }), ReasonOpMalformed},
		"no type":         {op(1, func(o *crdt.Op) { o.Key.Type = "" }), ReasonOpMalformed},
		"long type":       {op(1, func(o *crdt.Op) { o.Key.Type = crdt.Type(long[:64]) }), ReasonOpMalformed},
		"no field":        {op(1, func(o *crdt.Op) { o.Key.Field = "" }), ReasonOpMalformed},
		"long field":      {op(1, func(o *crdt.Op) { o.Key.Field = crdt.Field(long[:256]) }), ReasonOpMalformed},
		"long agent":      {op(1, func(o *crdt.Op) { o.Author.Agent = crdt.AgentName(long[:64]) }), ReasonOpMalformed},
		"evidence":        {op(1, func(o *crdt.Op) { o.Evidence.Class = 99 }), ReasonOpMalformed},
		"value limit":     {op(1, largest), ""},
		"value limit + 1": {op(1, func(o *crdt.Op) { o.Value = make([]byte, crdt.ValueBytesMax+1) }), ReasonOpOversize},
		"ops limit":       {requestOf(validOp(), MaxBatchOps), ""},
		"ops limit + 1":   {requestOf(validOp(), MaxBatchOps+1), ReasonBatchOversize},
		"bytes":           {op(MaxBatchBytes/crdt.ValueBytesMax, largest), ReasonBatchOversize},
	} {
		if _, err := decodeBatch(c.m); ReasonOf(err) != c.reason || (err == nil) != (c.reason == "") {
			t.Errorf("%s: got %v, want reason %q", name, err, c.reason)
		}
	}
}

// The sender rejects an invalid batch with the same reason as the hub.
func TestSenderEnforcesLimits(t *testing.T) {
	op := crdttest.Op(1<<20, "acme", 3, "hello")
	op.Key.Pact = testPact
	big := op
	big.Value = make([]byte, crdt.ValueBytesMax+1)
	foreign := op
	foreign.Key.Pact = "other"
	for name, c := range map[string]struct {
		ops    []crdt.Op
		reason Reason
	}{
		"none":    {nil, ReasonMalformed},
		"many":    {slices.Repeat([]crdt.Op{op}, MaxBatchOps+1), ReasonBatchOversize},
		"big":     {[]crdt.Op{big}, ReasonOpOversize},
		"foreign": {[]crdt.Op{foreign}, ReasonOpMalformed},
	} {
		if _, err := encodeBatch(Batch{Pact: testPact, Ops: c.ops}); ReasonOf(err) != c.reason {
			t.Errorf("%s: %v, want %s", name, err, c.reason)
		}
	}
	if _, err := encodeResult(BatchResult{Results: []OpResult{{}}}); ReasonOf(err) != ReasonMalformed {
		t.Errorf("a result without outcome: %v", err)
	}
	entry := Entry{Offset: 1, Register: crdt.NewRegister(op, crdt.Position{})}
	if _, err := encodeFeedBatch(FeedBatch{Entries: slices.Repeat([]Entry{entry}, MaxFeedEntries+1)}); ReasonOf(err) != ReasonOversize {
		t.Errorf("oversized feed batch: %v", err)
	}
}

func TestMalformedFeedBatches(t *testing.T) {
	op := crdttest.Op(1<<20, "acme", 3, "hello")
	op.Key.Pact = testPact
	entry := func(offset crdt.Offset) Entry {
		return Entry{Offset: offset, Register: crdt.NewRegister(op, crdt.Position{})}
	}
	for name, s := range map[string]FeedBatch{
		"offset zero":   {Entries: []Entry{entry(0)}, Cursor: crdt.Position{Epoch: 1, Offset: 5}},
		"descending":    {Entries: []Entry{entry(3), entry(2)}, Cursor: crdt.Position{Epoch: 1, Offset: 5}},
		"twice":         {Entries: []Entry{entry(3), entry(3)}, Cursor: crdt.Position{Epoch: 1, Offset: 5}},
		"beyond cursor": {Entries: []Entry{entry(6)}, Cursor: crdt.Position{Epoch: 1, Offset: 5}},
	} {
		m, err := encodeFeedBatch(s)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := decodeFeedBatch(testPact, m, nil); ReasonOf(err) != ReasonMalformed {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, runs := range [][]*syncv1.EntryRun{nil, {{Offset: 1, Following: 1}}, {{Offset: 1, Following: 1<<32 - 1}}, {{Offset: 1}, {Offset: 2}}} {
		m := &syncv1.SubscribeResponse{Changes: crdt.EncodeOp(&op), Runs: runs, Cursor: &syncv1.Position{Epoch: 1, Offset: 5}}
		if _, err := decodeFeedBatch(testPact, m, nil); ReasonOf(err) != ReasonMalformed {
			t.Errorf("one op with the runs %v: %v", runs, err)
		}
	}
}

func TestPactStateIsBounded(t *testing.T) {
	for _, c := range []struct {
		forks, authors int
		ok             bool
	}{{MaxLineage, MaxReportedAuthors, true}, {MaxLineage + 1, 0, false}, {0, MaxReportedAuthors + 1, false}} {
		p := &PactState{Pact: testPact, Lineage: make(crdt.Lineage, c.forks)}
		for i := range c.authors {
			p.Authors = append(p.Authors, AuthorState{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: uint64(i + 1)}})
		}
		if _, err := decodePactState(encodePactState(p)); (err == nil) != c.ok {
			t.Errorf("%d forks, %d authors: %v", c.forks, c.authors, err)
		}
	}
}

// welcomingServer answers every handshake.
type welcomingServer struct{ Server }

func (welcomingServer) Handshake(context.Context, HandshakeRequest) (HandshakeResponse, error) {
	return HandshakeResponse{}, nil
}

func TestProtocolVersions(t *testing.T) {
	hub := &adapter{server: welcomingServer{}}
	for version, reason := range map[uint32]Reason{0: ReasonVersionOlder, Protocol: "", Protocol + 1: ReasonVersionNewer} {
		if _, err := hub.Handshake(t.Context(), &syncv1.HandshakeRequest{Protocol: version}); ReasonOf(fromStatus(err)) != reason {
			t.Errorf("handshake with protocol %d: %v, want %q", version, err, reason)
		}
	}
}

func TestRetryAfterIsRoundedUp(t *testing.T) {
	for d, want := range map[time.Duration]uint32{
		-time.Second: 0, 0: 0, 1: 1, time.Millisecond: 1, time.Millisecond + 1: 2, 1 << 62: 1<<32 - 1,
	} {
		if got := ceilMillis(d); got != want {
			t.Errorf("ceilMillis(%v) = %d, want %d", d, got, want)
		}
	}
}

func FuzzDecodeBatch(f *testing.F) {
	f.Add(requestOf(validOp(), 2).GetChanges())
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, b []byte) {
		batch, err := decodeBatch(&syncv1.PublishRequest{Pact: string(testPact), Changes: b})
		if err != nil {
			if e := new(Error); !errors.As(err, &e) || !e.Reason.Known() {
				t.Fatalf("an error without a known reason: %v", err)
			}
			return
		}
		again, err := encodeBatch(batch)
		if err != nil {
			t.Fatalf("decoded, but not encoded again: %v", err)
		}
		twice, err := decodeBatch(again)
		if err != nil || !slices.EqualFunc(twice.Ops, batch.Ops, sameOp) || twice.After != batch.After {
			t.Fatalf("round trip: %v", err)
		}
	})
}

func FuzzDecodeFeedBatch(f *testing.F) {
	op := crdttest.Op(1<<20, "acme", 3, "hello")
	op.Key.Pact = testPact
	m, err := encodeFeedBatch(FeedBatch{
		Entries: []Entry{{Offset: 4, Register: crdt.NewRegister(op, crdt.Position{})}},
		Cursor:  crdt.Position{Epoch: 1, Offset: 5}, Head: 9, PactVersion: 1,
	})
	if err != nil {
		f.Fatal(err)
	}
	b, err := proto.Marshal(m)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(b)
	f.Fuzz(func(t *testing.T, b []byte) {
		var m syncv1.SubscribeResponse
		if proto.Unmarshal(b, &m) != nil {
			return
		}
		s, err := decodeFeedBatch(testPact, &m, nil)
		if err != nil {
			if !ReasonOf(err).Known() {
				t.Fatalf("an error without a known reason: %v", err)
			}
			return
		}
		for i := range s.Entries {
			r := &s.Entries[i].Register
			if r.Digest != r.Op.Digest() {
				t.Fatal("digest does not belong to the op")
			}
		}
	})
}
