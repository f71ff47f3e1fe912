package external

import (
	"context"
	"encoding/hex"
	"errors"
	"io"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	pb "github.com/entente-sync/entente/proto/entente/connector/v1"
)

// service serves a memory system with every optional method.
type service struct {
	pb.UnimplementedConnectorServiceServer
	conn connectors.Connection
}

func serveMemory(s *memory.System) func(startup) pb.ConnectorServiceServer {
	return func(in startup) pb.ConnectorServiceServer {
		conn, _ := s.Spec().Open(connectors.Env{Auth: connectors.Auth{Username: in.Username, Secret: connectors.NewSecret(in.Secret)}})
		return service{conn: conn}
	}
}

func (s service) in(scope map[string]string) *memory.Connector {
	o, _ := s.conn.Object(connectors.ObjectConfig{Scope: memory.Scope{Project: scope["name"]}})
	return o.(*memory.Connector)
}

func toError(err error) *pb.Error {
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok {
		return nil
	}
	return &pb.Error{
		ErrorClass: pb.ErrorClass(pb.ErrorClass_value["ERROR_CLASS_"+strings.ToUpper(string(e.Class))]),
		Message:    e.Message, Field: e.Field, RetryAfterMillis: uint32(e.RetryAfter.Milliseconds()), MergedInto: string(e.MergedInto), Taken: e.Taken,
	}
}

func toMillis(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}

func toPerson(a connectors.Actor) *pb.Person {
	return &pb.Person{Id: a.ID, Email: a.Email, Name: a.Name, OwnAccount: a.Self, Automation: a.Automation}
}

func toRecord(r *connectors.Record) *pb.Record {
	if r == nil {
		return nil
	}
	out := &pb.Record{
		Key: string(r.Key), Fields: encodeValues(r.Fields), Revision: r.Revision, Correlation: r.Correlation, Number: r.Number, Url: r.URL,
		Deleted: r.Deleted, Restricted: r.Restricted, CreatedMillis: toMillis(r.Created), UpdatedMillis: toMillis(r.Updated),
		CreatedBy: toPerson(r.CreatedBy), Collections: map[string]*pb.Entries{},
	}
	for _, p := range r.People {
		out.People = append(out.People, toPerson(connectors.Actor{Person: p}))
	}
	for _, name := range r.Partial {
		out.Partial = append(out.Partial, string(name))
	}
	for _, c := range r.History {
		out.History = append(out.History, &pb.Change{
			Id: c.ID, AtMillis: toMillis(c.At), Author: toPerson(c.Actor), Field: c.Field, OldValue: encodeValue(c.Old), NewValue: encodeValue(c.New),
		})
	}
	for name, entries := range r.Children {
		list := &pb.Entries{}
		for _, e := range entries {
			list.Entries = append(list.Entries, &pb.Entry{
				Key: e.Key, AtMillis: toMillis(e.At), EditedMillis: toMillis(e.Edited), Author: toPerson(e.Author), Correlation: e.Correlation,
				Internal: e.Internal, Body: e.Body, Format: string(e.Format), Seconds: e.Seconds, Name: e.Name, Media: e.Media, Size: e.Bytes,
				Url: e.URL, Fields: encodeValues(e.Fields), MergedFrom: string(e.MergedFrom),
			})
		}
		out.Collections[string(name)] = list
	}
	return out
}

func fromSelection(in *pb.Selection) (sel connectors.Selection) {
	if !in.GetAllFields() {
		sel.Fields = append([]string{}, in.GetFields()...)
	}
	if !in.GetAllCollections() {
		sel.Collections = []connectors.Collection{}
	}
	for _, name := range in.GetCollections() {
		sel.Collections = append(sel.Collections, connectors.Collection(name))
	}
	return sel
}

func (s service) Describe(ctx context.Context, r *pb.DescribeRequest) (*pb.DescribeResponse, error) {
	o := s.in(r.GetScope())
	schema, err := o.Discover(ctx)
	c := o.Capabilities()
	out := &pb.DescribeResponse{Error: toError(err), Capabilities: &pb.Capabilities{
		Revisions: c.Revisions, ExactRevisions: c.ExactRevisions, Conditional: c.Conditional, WriteRevision: c.WriteRevision, Correlation: c.Correlation,
		IdempotentCreate: c.IdempotentCreate, Deletes: c.Deletes, DeleteEvidence: c.DeleteEvidence, Deltas: c.Deltas, IdempotentDeltas: c.IdempotentDeltas,
		History: c.History, HistoryFields: c.HistoryFields, Normalizes: c.Normalizes, Quiet: c.Quiet, ReadBatch: uint32(c.ReadBatch),
		WriteBatch: uint32(c.WriteBatch), Check: true, Collections: map[string]*pb.CollectionCapabilities{},
	}}
	for name, c := range c.Collections {
		out.Capabilities.Collections[string(name)] = &pb.CollectionCapabilities{
			Add: c.Add, Update: c.Update, Delete: c.Delete, Internal: c.Internal, Complete: c.Complete, Quiet: c.Quiet, Format: string(c.Format),
		}
	}
	for _, f := range schema.Fields {
		out.Fields = append(out.Fields, &pb.Field{
			Name: f.Name, Kind: pb.FieldKind(pb.FieldKind_value["FIELD_KIND_"+strings.ToUpper(string(f.Kind))]),
			Required: f.Required, ReadOnly: f.ReadOnly, Values: f.Values, Format: string(f.Format),
		})
	}
	return out, nil
}

func (s service) List(ctx context.Context, r *pb.ListRequest) (*pb.ListResponse, error) {
	list := s.in(r.GetScope()).Changes
	if r.GetScan() {
		list = s.in(r.GetScope()).Scan
	}
	cursor, err := hex.DecodeString(r.GetCursor())
	if err != nil {
		return &pb.ListResponse{Error: &pb.Error{ErrorClass: pb.ErrorClass_ERROR_CLASS_CURSOR_EXPIRED}}, nil
	}
	page, err := list(ctx, connectors.Query{
		Cursor: cursor, Limit: int(r.GetLimit()), Select: fromSelection(r.GetSelection()), KeysOnly: r.GetSelection() == nil,
	})
	out := &pb.ListResponse{Error: toError(err), Next: hex.EncodeToString(page.Next), More: page.More}
	for _, item := range page.Items {
		out.Items = append(out.Items, &pb.Item{
			Key: string(item.Key), Revision: item.Revision, Provisional: item.Provisional, Record: toRecord(item.Record), Deleted: item.Deleted != nil,
		})
	}
	return out, nil
}

func (s service) Read(ctx context.Context, r *pb.ReadRequest) (*pb.ReadResponse, error) {
	var keys []connectors.Key
	for _, key := range r.GetKeys() {
		keys = append(keys, connectors.Key(key))
	}
	out := &pb.ReadResponse{}
	for _, result := range s.in(r.GetScope()).Read(ctx, keys, fromSelection(r.GetSelection())) {
		out.Results = append(out.Results, &pb.ReadResult{Error: toError(result.Err), Record: toRecord(&result.Record)})
	}
	return out, nil
}

func fromWrite(in *pb.Write) connectors.Write {
	e := in.GetEntry()
	w := connectors.Write{
		Key: connectors.Key(in.GetKey()), Correlation: in.GetCorrelation(), IfRevision: in.GetIfRevision(), Deltas: map[string]connectors.Delta{},
		Collection: connectors.Collection(in.GetCollection()), Quiet: in.GetQuiet(), Select: fromSelection(in.GetSelection()),
		Entry: connectors.EntryInput{
			Key: e.GetKey(), At: decodeTime(e.GetAtMillis()), Body: e.GetBody(), Internal: e.GetInternal(), Seconds: e.GetSeconds(),
			Name: e.GetName(), Media: e.GetMedia(), Bytes: e.GetSize(),
		},
	}
	for kind, encoded := range writeKinds {
		if encoded == in.GetKind() {
			w.Kind = kind
		}
	}
	w.Fields, _ = decodeValues(in.GetFields())
	w.Entry.Fields, _ = decodeValues(e.GetFields())
	for name, d := range in.GetDeltas() {
		w.Deltas[name] = connectors.Delta{Add: d.GetAdd(), Remove: d.GetRemove(), By: d.GetBy()}
	}
	return w
}

func toResult(r connectors.WriteResult) *pb.WriteResult {
	return &pb.WriteResult{Error: toError(r.Err), Key: string(r.Key), Revision: r.Revision, Entry: r.Entry, Record: toRecord(r.Record)}
}

func (s service) Write(ctx context.Context, r *pb.WriteRequest) (*pb.WriteResponse, error) {
	var writes []connectors.Write
	for _, w := range r.GetWrites() {
		writes = append(writes, fromWrite(w))
	}
	out := &pb.WriteResponse{}
	for _, result := range s.in(r.GetScope()).Write(ctx, writes) {
		out.Results = append(out.Results, toResult(result))
	}
	return out, nil
}

func (s service) Find(ctx context.Context, r *pb.FindRequest) (*pb.FindResponse, error) {
	keys, err := s.in(r.GetScope()).Find(ctx, r.GetCorrelation())
	out := &pb.FindResponse{Error: toError(err)}
	for _, key := range keys {
		out.Keys = append(out.Keys, string(key))
	}
	return out, nil
}

func (s service) Check(ctx context.Context, r *pb.CheckRequest) (*pb.CheckResponse, error) {
	return &pb.CheckResponse{Error: toError(s.in(r.GetScope()).Check(ctx))}, nil
}

// Watch signals once.
func (service) Watch(_ *pb.WatchRequest, stream grpc.ServerStreamingServer[pb.WatchResponse]) error {
	if err := stream.Send(&pb.WatchResponse{}); err != nil {
		return err
	}
	<-stream.Context().Done()
	return nil
}

func (s service) Download(r *pb.DownloadRequest, stream grpc.ServerStreamingServer[pb.DownloadResponse]) error {
	content, err := s.in(r.GetScope()).Download(stream.Context(), connectors.Key(r.GetKey()), r.GetEntry())
	if err != nil {
		return stream.Send(&pb.DownloadResponse{Error: toError(err)})
	}
	defer content.Close()
	for {
		data, err := io.ReadAll(io.LimitReader(content, 100_000))
		if err != nil || len(data) == 0 {
			return err
		}
		if err := stream.Send(&pb.DownloadResponse{Data: data}); err != nil {
			return err
		}
	}
}

func (s service) Upload(stream grpc.ClientStreamingServer[pb.UploadRequest, pb.UploadResponse]) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	var content strings.Builder
	for {
		r, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		content.Write(r.GetData())
	}
	w := fromWrite(first.GetWrite())
	w.Entry.Content = strings.NewReader(content.String())
	return stream.SendAndClose(&pb.UploadResponse{Result: toResult(connectors.WriteOne(stream.Context(), s.in(first.GetScope()), w))})
}
