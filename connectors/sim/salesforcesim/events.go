package salesforcesim

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/linkedin/goavro/v2"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/entente-sync/entente/connectors/salesforce/pubsub"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	keepaliveInterval = 270 * time.Second
	maxFetchCount     = 100
)

// changeEvent is one event of Change Data Capture.
type changeEvent struct {
	table              *table
	changeType, origin string
	values             object // of the record after the change
	changed            []*column
}

// EnableChangeEvents selects an object for Change Data Capture.
func (o *Org) EnableChangeEvents(sobject string) { o.table(sobject).captured = true }

// Subscribers returns the number of open subscriptions.
func (o *Org) Subscribers() int { return o.subscribers }

func (tx *transaction) publish(r *row, changeType string, changed []*column) {
	if !r.table.captured {
		return
	}
	e := changeEvent{table: r.table, changeType: changeType, values: maps.Clone(r.values), changed: changed}
	if tx.client != "" {
		e.origin = "com/salesforce/api/rest/62.0;client=" + tx.client
	}
	tx.events = append(tx.events, e)
	close(tx.published)
	tx.published = make(chan struct{})
}

// eventColumns returns the fields of a change event after its header. Unlike
// Salesforce, the simulator does not nest the parts of a compound field.
func (t *table) eventColumns() []*column {
	return lists.Without(t.columns, func(c *column) bool {
		return c.isCompound() || c.name == "Id" || c.name == "IsDeleted" || c.name == "SystemModstamp"
	})
}

func (c *column) avroType() string {
	switch {
	case c.kind == "boolean":
		return "boolean"
	case c.kind == "datetime":
		return "long"
	case c.isNumber():
		return "double"
	}
	return "string"
}

// avroSchema returns the schema of the table's events. Its id is the table's name.
func (t *table) avroSchema() string {
	field := func(name string, kind any) object { return object{"name": name, "type": kind} }
	texts := object{"type": "array", "items": "string"}
	fields := []object{field("ChangeEventHeader", object{"type": "record", "name": "ChangeEventHeader", "fields": []object{
		field("entityName", "string"), field("recordIds", texts),
		field("changeType", object{"type": "enum", "name": "ChangeType", "symbols": []string{
			"CREATE", "UPDATE", "DELETE", "UNDELETE", "GAP_CREATE", "GAP_UPDATE", "GAP_DELETE", "GAP_UNDELETE", "GAP_OVERFLOW",
		}}),
		field("changeOrigin", "string"), field("transactionKey", "string"), field("sequenceNumber", "int"),
		field("commitTimestamp", "long"), field("commitNumber", "long"), field("commitUser", "string"),
		field("nulledFields", texts), field("diffFields", texts), field("changedFields", texts),
	}})}
	for _, c := range t.eventColumns() {
		fields = append(fields, object{"name": c.name, "type": []string{"null", c.avroType()}, "default": nil})
	}
	schema, _ := json.Marshal(object{ // cannot fail
		"type": "record", "name": t.derivedName("ChangeEvent"), "namespace": "com.sforce.eventbus", "fields": fields,
	})
	return string(schema)
}

// encode returns the Avro payload. In the Pub/Sub API, the header's lists of fields
// are bitmaps of positions in the schema.
func (e changeEvent) encode(codec *goavro.Codec, number int) ([]byte, error) {
	record := object{}
	var changed, nulled big.Int
	for i, c := range e.table.eventColumns() {
		v, updated := e.values[c.name], e.changeType == "UPDATE" && (slices.Contains(e.changed, c) || c.name == "LastModifiedDate")
		if at, ok := v.(time.Time); ok {
			v = at.UnixMilli()
		}
		if updated {
			changed.SetBit(&changed, i+1, 1)
		}
		if updated && v == nil {
			nulled.SetBit(&nulled, i+1, 1)
		}
		if v != nil && (updated || e.changeType == "CREATE") {
			record[c.name] = goavro.Union(c.avroType(), v)
		}
	}
	bitmap := func(bits *big.Int) []any {
		if bits.Sign() == 0 {
			return []any{}
		}
		return []any{fmt.Sprintf("0x%X", bits.Bytes())}
	}
	record["ChangeEventHeader"] = object{
		"entityName": e.table.name, "recordIds": []any{e.values["Id"]}, "changeType": e.changeType, "changeOrigin": e.origin,
		"transactionKey": fmt.Sprintf("00000000-0000-0000-0000-%012x", number), "sequenceNumber": 1, "commitNumber": number,
		"commitTimestamp": e.values["LastModifiedDate"].(time.Time).UnixMilli(), "commitUser": e.values["LastModifiedById"],
		"nulledFields": bitmap(&nulled), "diffFields": []any{}, "changedFields": bitmap(&changed),
	}
	return codec.BinaryFromNative(nil, record)
}

// NewPubSub returns a gRPC server, without TLS, for the Pub/Sub API of a Salesforce
// simulator. The caller starts and stops it. It does not replay past events.
func NewPubSub(server *simkit.Server) *grpc.Server {
	s := grpc.NewServer()
	pubsub.RegisterPubSubServer(s, eventBus{server: server})
	return s
}

type eventBus struct {
	pubsub.UnimplementedPubSubServer
	server *simkit.Server
}

// use calls f under the simulator's lock if the call is authenticated.
func (b eventBus) use(ctx context.Context, f func(*Org) error) (err error) {
	header := func(name string) string { return strings.Join(metadata.ValueFromIncomingContext(ctx, name), ",") }
	b.server.Use(func(t simkit.Tracker) {
		o := t.(*Org)
		if o.sessions[header(pubsub.HeaderToken)] == nil || header(pubsub.HeaderTenant) != o.id() || header(pubsub.HeaderInstance) == "" {
			err = status.Error(codes.Unauthenticated, "the authentication credentials are not valid")
			return
		}
		err = f(o)
	})
	return err
}

func (b eventBus) GetSchema(ctx context.Context, request *pubsub.SchemaRequest) (schema *pubsub.SchemaInfo, err error) {
	err = b.use(ctx, func(o *Org) error {
		t := o.table(request.GetId())
		if t == nil {
			return status.Error(codes.NotFound, "the schema does not exist")
		}
		schema = &pubsub.SchemaInfo{Json: t.avroSchema()}
		return nil
	})
	return schema, err
}

// subscriber is the state of one stream.
type subscriber struct {
	table   *table
	codec   *goavro.Codec
	next    int // index in Org.events
	pending atomic.Int64
}

func (s *subscriber) start(o *Org, topic string) (err error) {
	for _, t := range o.tables {
		if t.captured && topic == "/data/"+t.derivedName("ChangeEvent") {
			s.table, s.next = t, len(o.events)
			if s.codec, err = goavro.NewCodec(t.avroSchema()); err == nil {
				o.subscribers++
			}
			return err
		}
	}
	return status.Error(codes.PermissionDenied, "the topic does not exist, or the user may not subscribe to it")
}

// take returns as many new events as the client has asked for.
func (s *subscriber) take(o *Org) (events []*pubsub.Delivery, err error) {
	for ; s.next < len(o.events) && s.pending.Load() > 0; s.next++ {
		if e := o.events[s.next]; e.table == s.table {
			payload, err := e.encode(s.codec, s.next+1)
			if err != nil {
				return nil, err
			}
			s.pending.Add(-1)
			events = append(events, &pubsub.Delivery{
				Event: &pubsub.Event{SchemaId: s.table.name, Payload: payload}, ReplayId: binary.BigEndian.AppendUint64(nil, uint64(s.next+1)),
			})
		}
	}
	return events, nil
}

func (b eventBus) Subscribe(stream pubsub.PubSub_SubscribeServer) error {
	ctx, s := stream.Context(), &subscriber{}
	request, err := stream.Recv()
	if err != nil {
		return err
	}
	if err := b.use(ctx, func(o *Org) error { return s.start(o, request.Topic) }); err != nil {
		return err
	}
	defer b.server.Use(func(t simkit.Tracker) { t.(*Org).subscribers-- })
	requested := make(chan struct{}, 1)
	go func(request *pubsub.FetchRequest, err error) {
		for ; err == nil; request, err = stream.Recv() {
			s.pending.Add(int64(min(max(request.Count, 0), maxFetchCount)))
			select {
			case requested <- struct{}{}:
			default:
			}
		}
	}(request, nil)
	for keepalive := false; ; {
		var response pubsub.FetchResponse
		var published chan struct{}
		if err := b.use(ctx, func(o *Org) (err error) {
			published = o.published
			response.Events, err = s.take(o)
			return err
		}); err != nil {
			return err
		}
		if response.Pending = int32(s.pending.Load()); keepalive || len(response.Events) > 0 {
			if err := stream.Send(&response); err != nil {
				return err
			}
		}
		keepalive = false
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(keepaliveInterval):
			keepalive = true
		case <-published:
		case <-requested:
		}
	}
}
