//go:build servers

package hub_test

import (
	"context"
	"errors"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
	"github.com/entente-sync/entente/proto/wire"
)

// methods are the gRPC methods of the agent port. Those that can change the state come first.
var methods = []string{
	"SyncService/Publish", "SyncService/Reseed", "PactService/Append", "SyncService/Handshake",
	"SyncService/Subscribe", "SyncService/History", "SyncService/AsOf", "BlobService/Put", "BlobService/Get",
}

const (
	mutatingMethods = 3 // number of methods that can change the state
	maxResponses    = 4 // responses read per call; a feed never ends on its own
)

// errRecorded ends every call on a recorder.
var errRecorded = errors.New("recorded")

// recorder is a gRPC connection that records the client's request instead of sending it.
type recorder struct {
	grpc.ClientStream
	request *[]byte
}

func (k recorder) record(m any) error {
	if v := reflect.ValueOf(m); v.Kind() == reflect.Slice { // already encoded
		*k.request = v.Bytes()
		return errRecorded
	}
	raw, err := proto.Marshal(m.(proto.Message))
	*k.request = raw
	return errors.Join(err, errRecorded)
}

func (k recorder) Invoke(_ context.Context, _ string, m, _ any, _ ...grpc.CallOption) error {
	return k.record(m)
}

func (k recorder) NewStream(context.Context, *grpc.StreamDesc, string, ...grpc.CallOption) (grpc.ClientStream, error) {
	return k, nil
}
func (k recorder) SendMsg(m any) error { return k.record(m) }
func (k recorder) CloseSend() error    { return nil }

// validRequests returns one well-formed request for each of methods, as an agent of acme sends it.
func validRequests(f *testing.F, epoch crdt.Epoch) (out [][]byte) {
	record := func(send func(*wire.Client) error) {
		var raw []byte
		if err := send(wire.NewClient(recorder{request: &raw})); err == nil || raw == nil {
			f.Fatalf("no request was recorded: %v", err)
		}
		out = append(out, raw)
	}
	ctx, known := f.Context(), op(globex, 1, "title").Key
	record(func(c *wire.Client) error {
		s, err := c.Publish(ctx)
		return errors.Join(err, s.Send(batch(acme, epoch, 1, 2)))
	})
	record(func(c *wire.Client) error {
		s, err := c.Reseed(ctx)
		o := op(acme, 9, "title")
		at := crdt.Position{Epoch: epoch, Offset: 1}
		return errors.Join(err, s.Send(wire.ReseedBatch{ID: 1, Pact: "tickets", Epoch: epoch, Registers: []wire.ReseedRegister{{Op: o, Origin: at, ReadAt: at}}}))
	})
	var entries []byte
	other := tickets()[0]
	other.Name = "fuzzed"
	_ = wire.NewPactClient(recorder{request: &entries}).Append(ctx, other.Name, ledgertest.FoundWithoutKeys(other).Entries()...)
	out = append(out, entries)
	record(func(c *wire.Client) error {
		_, err := c.Handshake(ctx, wire.HandshakeRequest{Pacts: []crdt.Pact{"tickets", "others"}})
		return err
	})
	record(func(c *wire.Client) error {
		_, err := c.Subscribe(ctx, "tickets", crdt.Position{Epoch: epoch})
		return err
	})
	record(func(c *wire.Client) error { _, err := c.History(ctx, wire.HistoryQuery{Key: known}); return err })
	record(func(c *wire.Client) error {
		_, err := c.AsOf(ctx, wire.AsOfQuery{Key: known, Millis: time.Now().UnixMilli()})
		return err
	})
	var put, get []byte
	blobs := func(request *[]byte) *wire.BlobClient { return wire.NewBlobClient(recorder{request: request}) }
	_ = blobs(&put).Refuse(ctx, 1, wire.ReasonBlobGone) // fails after recording the request
	_ = blobs(&get).Get(ctx, wire.BlobRef{Pact: "tickets", Type: "ticket.files"}, 1, io.Discard)
	return append(out, put, get)
}

// call sends raw messages to a method and counts the responses.
func call(ctx context.Context, conn *grpc.ClientConn, method string, messages ...[]byte) (responses int, err error) {
	ctx, cancel := context.WithTimeout(ctx, hubtest.Timeout)
	defer cancel()
	desc := &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}
	stream, err := conn.NewStream(ctx, desc, "/entente.sync.v1."+method, grpc.ForceCodec(rawCodec{}))
	if err != nil {
		return 0, err
	}
	for _, m := range messages {
		f := frame(m)
		if err := stream.SendMsg(&f); err != nil {
			break // RecvMsg returns the cause
		}
	}
	for feed := strings.HasSuffix(method, "Subscribe"); responses < maxResponses; responses++ {
		if !feed || responses > 0 { // closing ends a feed, so wait for its first response
			if err := stream.CloseSend(); err != nil {
				return responses, err
			}
		}
		var response frame
		if err := stream.RecvMsg(&response); err != nil {
			return responses, err
		}
	}
	return responses, nil
}

// FuzzAgentPort sends arbitrary bytes to every method. The node must keep running and serving
// another agent, every call must end, and rejected requests must not change the state.
func FuzzAgentPort(f *testing.F) {
	c := hubtest.Start(f, 1, tickets(), func(cfg *hub.Config) { cfg.Timing.FeedHeartbeat = 10 * time.Millisecond })
	leader, epoch := c.Leader(), epochOf(c)
	hubtest.Eventually(f, "readiness", func() bool { return leader.Hub().Readyz() == nil })
	conn := c.Dial(leader, acme)
	bystander, err := c.Client(leader, globex).Publish(f.Context())
	if err != nil {
		f.Fatal(err)
	}
	checkServing := func(t testing.TB) {
		if err := bystander.Send(batch(globex, epoch, 1, 1)); err != nil {
			t.Fatal(err)
		}
		if r, err := bystander.Recv(); err != nil || r.Results[0].Outcome != wire.OutcomeApplied {
			t.Fatalf("the well-behaved agent got %+v, %v", r.Results, err)
		}
	}
	checkServing(f)
	for i, m := range validRequests(f, epoch) {
		responses, err := call(f.Context(), conn, methods[i], m)
		mustRespond := []string{"SyncService/Publish", "SyncService/Reseed", "SyncService/Handshake", "SyncService/Subscribe"}
		if slices.Contains(mustRespond, methods[i]) && responses == 0 {
			f.Fatalf("%s did not respond to a valid request: %v", methods[i], err)
		}
		f.Add(byte(i), m, []byte{})
		f.Add(byte(i), m, m)
		f.Add(byte(i), []byte("\xff\xff\xff\xff"), m)
		f.Add(byte(i), m[:len(m)/2], m)
	}
	f.Fuzz(func(t *testing.T, which byte, first, second []byte) {
		i := int(which) % len(methods)
		_, before := leader.Hub().State().Digests()
		responses, err := call(t.Context(), conn, methods[i], first, second)
		if errors.Is(err, context.DeadlineExceeded) || err != nil && strings.Contains(err.Error(), "DeadlineExceeded") {
			t.Fatalf("%s did not end: %v", methods[i], err)
		}
		if err != nil && !errors.Is(err, io.EOF) && strings.Contains(err.Error(), "Unavailable") {
			t.Fatalf("%s broke the connection: %v", methods[i], err)
		}
		_, after := leader.Hub().State().Digests()
		if (i >= mutatingMethods || responses == 0) && !reflect.DeepEqual(before, after) {
			t.Errorf("%s, %d responses, %v: state changed from %+v to %+v", methods[i], responses, err, before, after)
		}
		checkServing(t)
		if err := leader.FatalError(); err != nil {
			t.Fatal(err)
		}
	})
}
