// Package pubsub has the part of Salesforce's Pub/Sub API that a subscriber needs: the
// gRPC methods Subscribe and GetSchema of the service eventbus.v1.PubSub.
//
// The messages follow pubsub_api.proto in https://github.com/forcedotcom/pub-sub-api.
// They are encoded by hand because only ten fields are used.
//
// Within connectors, it may import connectors and kit/...
package pubsub

import (
	"context"
	"fmt"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"
)

const service = "eventbus.v1.PubSub"

// Names of the metadata that authenticates a call.
const (
	HeaderToken    = "accesstoken"
	HeaderInstance = "instanceurl"
	HeaderTenant   = "tenantid"
)

// FetchRequest asks for Count more events, at most 100. The first request of a stream
// subscribes to the events that are published from then on.
type FetchRequest struct {
	Topic string
	Count int
}

// FetchResponse delivers events. One without events is a keepalive, which Salesforce
// sends within 270 seconds.
type FetchResponse struct {
	Events []Event
	// Pending is the number of requested events that are yet to be delivered.
	Pending int
}

// Event is a ConsumerEvent together with its ProducerEvent.
type Event struct {
	SchemaID string
	// Payload is in Avro's binary encoding.
	Payload  []byte
	ReplayID []byte
}

// SchemaRequest asks for the schema of an event.
type SchemaRequest struct{ ID string }

// SchemaInfo holds an Avro schema.
type SchemaInfo struct{ JSON string }

func appendBytes(b []byte, n protowire.Number, v []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(b, n, protowire.BytesType), v)
}

func appendInt(b []byte, n protowire.Number, v int) []byte {
	return protowire.AppendVarint(protowire.AppendTag(b, n, protowire.VarintType), uint64(v))
}

// decode stores the fields of a message in targets, and skips other fields. A target is
// a *string, *[]byte or *int, or a function for a nested message.
func decode(b []byte, targets map[protowire.Number]any) error {
	for len(b) > 0 {
		number, kind, size := protowire.ConsumeField(b)
		if size < 0 {
			return protowire.ParseError(size)
		}
		_, _, tagSize := protowire.ConsumeTag(b)
		field, target := b[tagSize:size], targets[number]
		b = b[size:]
		if n, ok := target.(*int); ok && kind == protowire.VarintType {
			v, _ := protowire.ConsumeVarint(field)
			*n = int(int32(v))
		}
		if kind != protowire.BytesType {
			continue
		}
		switch content, _ := protowire.ConsumeBytes(field); target := target.(type) {
		case *string:
			*target = string(content)
		case *[]byte:
			*target = append([]byte(nil), content...)
		case func([]byte) error:
			if err := target(content); err != nil {
				return err
			}
		}
	}
	return nil
}

// codec is a gRPC codec for pointers to the messages of this package.
type codec struct{}

func (codec) Name() string { return "proto" }

func (codec) Marshal(message any) ([]byte, error) {
	switch m := message.(type) {
	case *FetchRequest:
		return appendInt(appendBytes(nil, 1, []byte(m.Topic)), 4, m.Count), nil
	case *FetchResponse:
		var b []byte
		for _, e := range m.Events {
			produced := appendBytes(appendBytes(nil, 2, []byte(e.SchemaID)), 3, e.Payload)
			b = appendBytes(b, 1, appendBytes(appendBytes(nil, 1, produced), 2, e.ReplayID))
		}
		return appendInt(b, 4, m.Pending), nil
	case *SchemaRequest:
		return appendBytes(nil, 1, []byte(m.ID)), nil
	case *SchemaInfo:
		return appendBytes(nil, 1, []byte(m.JSON)), nil
	}
	return nil, fmt.Errorf("pubsub: cannot encode %T", message)
}

func (codec) Unmarshal(b []byte, message any) error {
	type targets = map[protowire.Number]any
	switch m := message.(type) {
	case *FetchRequest:
		return decode(b, targets{1: &m.Topic, 4: &m.Count})
	case *FetchResponse:
		return decode(b, targets{4: &m.Pending, 1: func(b []byte) error {
			m.Events = append(m.Events, Event{})
			e := &m.Events[len(m.Events)-1]
			return decode(b, targets{2: &e.ReplayID, 1: func(b []byte) error { return decode(b, targets{2: &e.SchemaID, 3: &e.Payload}) }})
		}})
	case *SchemaRequest:
		return decode(b, targets{1: &m.ID})
	case *SchemaInfo:
		return decode(b, targets{1: &m.JSON})
	}
	return fmt.Errorf("pubsub: cannot decode %T", message)
}

var subscribeStream = grpc.StreamDesc{StreamName: "Subscribe", ServerStreams: true, ClientStreams: true}

// Subscribe opens a stream, which lasts until ctx ends.
func Subscribe(ctx context.Context, conn *grpc.ClientConn) (grpc.BidiStreamingClient[FetchRequest, FetchResponse], error) {
	stream, err := conn.NewStream(ctx, &subscribeStream, "/"+service+"/Subscribe", grpc.ForceCodec(codec{}))
	if err != nil {
		return nil, err
	}
	return &grpc.GenericClientStream[FetchRequest, FetchResponse]{ClientStream: stream}, nil
}

// GetSchema returns the Avro schema with the given id, as JSON.
func GetSchema(ctx context.Context, conn *grpc.ClientConn, id string) (string, error) {
	var info SchemaInfo
	err := conn.Invoke(ctx, "/"+service+"/GetSchema", &SchemaRequest{id}, &info, grpc.ForceCodec(codec{}))
	return info.JSON, err
}

// Service is the server's side of Subscribe and GetSchema.
type Service interface {
	Subscribe(grpc.BidiStreamingServer[FetchRequest, FetchResponse]) error
	GetSchema(ctx context.Context, id string) (string, error)
}

// NewServer returns a gRPC server for s.
func NewServer(s Service) *grpc.Server {
	subscribe := subscribeStream
	subscribe.Handler = func(_ any, stream grpc.ServerStream) error {
		return s.Subscribe(&grpc.GenericServerStream[FetchRequest, FetchResponse]{ServerStream: stream})
	}
	getSchema := func(_ any, ctx context.Context, read func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
		var request SchemaRequest
		if err := read(&request); err != nil {
			return nil, err
		}
		schema, err := s.GetSchema(ctx, request.ID)
		return &SchemaInfo{schema}, err
	}
	server := grpc.NewServer(grpc.ForceServerCodec(codec{}))
	server.RegisterService(&grpc.ServiceDesc{
		ServiceName: service, Streams: []grpc.StreamDesc{subscribe}, Methods: []grpc.MethodDesc{{MethodName: "GetSchema", Handler: getSchema}},
	}, nil)
	return server
}

// Topic returns the channel with the change events of an object.
func Topic(sobject string) string {
	if stem, custom := strings.CutSuffix(sobject, "__c"); custom {
		sobject = stem + "__"
	}
	return "/data/" + sobject + "ChangeEvent"
}
