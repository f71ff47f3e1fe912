//go:build servers

package hub_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/wire"
)

// frame is an encoded message. Tests use it for requests that wire.Client refuses to send.
type frame []byte

// rawCodec is a gRPC codec that passes frames through unchanged.
type rawCodec struct{}

func (rawCodec) Name() string                  { return "proto" }
func (rawCodec) Marshal(v any) ([]byte, error) { return *v.(*frame), nil }
func (rawCodec) Unmarshal(b []byte, v any) error {
	*v.(*frame) = bytes.Clone(b)
	return nil
}

// sendFrame sends one frame to Publish and returns the error that ends the stream.
func sendFrame(t *testing.T, conn *grpc.ClientConn, f frame) error {
	t.Helper()
	desc := &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}
	stream, err := conn.NewStream(t.Context(), desc, "/entente.sync.v1.SyncService/Publish", grpc.ForceCodec(rawCodec{}))
	if err != nil {
		t.Fatal(err)
	}
	err = stream.SendMsg(&f)
	var answer frame
	if ended := stream.RecvMsg(&answer); ended != nil {
		return ended
	}
	return errors.Join(err, errors.New("the frame was accepted"))
}

// publishFrame encodes a batch for the pact "tickets" from encoded ops.
func publishFrame(epoch crdt.Epoch, ops ...[]byte) frame {
	b := protowire.AppendTag(nil, 2, protowire.BytesType)
	b = protowire.AppendString(b, "tickets")
	b = protowire.AppendTag(b, 3, protowire.Fixed64Type)
	b = protowire.AppendFixed64(b, uint64(epoch))
	b = protowire.AppendTag(b, 5, protowire.BytesType)
	return protowire.AppendBytes(b, bytes.Join(ops, nil))
}

// opFrame encodes an op with a value of the given size.
func opFrame(valueBytes int) []byte {
	return crdt.EncodeOp(&crdt.Op{Key: crdt.Key{Pact: "tickets", Type: "ticket", Field: "title"}, Value: make([]byte, valueBytes)})
}

// An invalid frame ends its stream with an error that names the limit. Nothing reaches the log, and
// the hub keeps serving.
func TestBadFrames(t *testing.T) {
	c := hubtest.Start(t, 1, tickets(), nil)
	leader, epoch := c.Leader(), epochOf(c)
	hubtest.Eventually(t, "readiness", func() bool { return leader.Hub().Readyz() == nil })
	conn := c.Dial(leader, acme)
	for _, tc := range []struct {
		name  string
		frame frame
		want  string
	}{
		{"oversize op", publishFrame(epoch, opFrame(crdt.ValueBytesMax+1)), "value of 65537 bytes, limit 65536"},
		{"oversize batch", publishFrame(epoch, repeatOp(17, opFrame(crdt.ValueBytesMax))...), "bytes, limit 1048576"},
		{"too many ops", publishFrame(epoch, repeatOp(1025, opFrame(1))...), "too many ops, limit 1024"},
		{"oversize frame", make(frame, wire.MaxMessageBytes+1), "(4194305 vs. 4194304)"},
		{"short record id", publishFrame(epoch, opFrame(1)[:30]), "batch at byte 0: malformed bytes"},
		{"no ops", publishFrame(epoch), "no ops"},
		{"garbage", frame("\xff\xff\xff\xff"), "unmarshal"},
	} {
		if err := sendFrame(t, conn, tc.frame); !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %v, want %q", tc.name, err, tc.want)
		}
	}
	if head := headOf(t, c); head != 0 {
		t.Errorf("the feed's head is %d", head)
	}
	p := newPublisher(c, acme)
	if err := p.publish(t.Context(), 1, 1); err != nil {
		t.Error(err)
	}
}

func repeatOp(n int, b []byte) [][]byte {
	out := make([][]byte, n)
	for i := range out {
		out[i] = b
	}
	return out
}

// A malformed op in a valid frame is refused permanently and consumes its sequence number. The
// other ops of the batch are applied.
func TestMalformedOps(t *testing.T) {
	c := startWithAgents(t)
	leader, epoch := c.Leader(), epochOf(c)
	hubtest.Eventually(t, "readiness", func() bool { return leader.Hub().Readyz() == nil })
	corruptions := map[string]func(*crdt.Op){
		"no stamp":               func(o *crdt.Op) { o.Stamp = 0 },
		"last stamp":             func(o *crdt.Op) { o.Stamp = crdt.StampMax },
		"no value":               func(o *crdt.Op) { o.Value = nil },
		"no record":              func(o *crdt.Op) { o.Key.Record = crdt.RecordID{} },
		"no evidence":            func(o *crdt.Op) { o.Evidence.Class = 0 },
		"control bytes":          func(o *crdt.Op) { o.Key.Field = "a\x00b" },
		"conflict record":        func(o *crdt.Op) { o.Key.Field = crdt.ConflictField("title", crdt.Digest{1}) },
		"garbage lifecycle":      func(o *crdt.Op) { o.Key.Field, o.Value = crdt.FieldLifecycle, []byte{1, 2, 3} },
		"own predecessor":        func(o *crdt.Op) { o.Base.Pred = o.ID() },
		"origin beyond the head": func(o *crdt.Op) { o.Base.Origin = crdt.Position{Epoch: epoch, Offset: 1 << 60} },
	}
	agent := 0
	for name, corruptOp := range corruptions {
		agent++
		caller := numberedAgent(agent)
		b := batch(caller, epoch, 1, 3)
		for i := range b.Ops {
			b.Ops[i].Key.Record[1] = byte(agent)
		}
		corruptOp(&b.Ops[1])
		result, err := publishOnce(t.Context(), c.Client(leader, caller), b)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		for i, want := range []wire.Outcome{wire.OutcomeApplied, wire.OutcomeRefused, wire.OutcomeApplied} {
			if r := result.Results[i]; r.Outcome != want {
				t.Errorf("%s: op %d got %s %q", name, i+1, r.Outcome, r.Reason)
			}
		}
		again, err := publishOnce(t.Context(), c.Client(leader, caller), b)
		if err != nil || again.Results[1] != result.Results[1] {
			t.Errorf("%s: sent again: %+v, %v; first result %+v", name, again.Results, err, result.Results[1])
		}
	}
	if err := leader.FatalError(); err != nil {
		t.Error(err)
	}
}
