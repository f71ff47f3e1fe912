package wire

import (
	"cmp"
	"context"
	"errors"
	"io"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

// MaxChunkBytes limits the size of one chunk of a blob.
const MaxChunkBytes = 64 << 10

// BlobRef identifies a blob: the content of an attachment by its entry, or a large value by its register.
type BlobRef struct {
	Pact   crdt.Pact
	Type   crdt.Type
	Record crdt.RecordID
	// Field and Source, the site to ask, are set only for a large value.
	Field  crdt.Field
	Source crdt.Site
}

// BlobRequest asks an agent for a blob on behalf of Site. The zero value is a heartbeat.
type BlobRequest struct {
	ID   uint64
	Blob BlobRef
	From int64 // number of bytes that the receiver already has
	Site crdt.Site
}

// BlobServer is the hub's side of the attachment relay: it passes a blob from the agent that has it
// (WatchRequests, Put) to the one that wants it (Get). Concurrency and errors are as for Server.
type BlobServer interface {
	// WatchRequests sends the requests for the caller's blobs until ctx ends.
	WatchRequests(ctx context.Context, send func(BlobRequest) error) error
	// Put receives the response to a request. recv returns chunks followed by io.EOF, or an *Error
	// with an arbitrary reason if the caller refuses. recv may still be blocked when Put returns;
	// it returns soon afterwards.
	Put(ctx context.Context, request uint64, recv func() ([]byte, error)) error
	// Get sends a blob, starting at byte offset from.
	Get(ctx context.Context, c BlobRef, from int64, send func([]byte) error) error
}

// RegisterBlobServer serves s on r.
func RegisterBlobServer(r grpc.ServiceRegistrar, s BlobServer) {
	syncv1.RegisterBlobServiceServer(r, &blobAdapter{server: s})
}

type blobAdapter struct {
	syncv1.UnimplementedBlobServiceServer
	server BlobServer
}

func (a *blobAdapter) WatchRequests(_ *syncv1.WatchRequestsRequest, stream syncv1.BlobService_WatchRequestsServer) error {
	return toStreamStatus(a.server.WatchRequests(stream.Context(), func(req BlobRequest) error {
		m := &syncv1.WatchRequestsResponse{Id: req.ID}
		if req.ID != 0 {
			m.Blob, m.Site = encodeBlobRef(req.Blob, req.From), string(req.Site)
		}
		return fromStatus(stream.Send(m))
	}))
}

func (a *blobAdapter) Put(stream syncv1.BlobService_PutServer) error {
	first, err := stream.Recv()
	if err != nil {
		return toStreamStatus(fromStatus(err))
	}
	pending := first // also contains the first chunk
	err = a.server.Put(stream.Context(), first.GetRequestId(), func() ([]byte, error) {
		m := pending
		if pending = nil; m == nil {
			var err error // do not share the outer err: Put may have returned
			if m, err = stream.Recv(); err != nil {
				return nil, fromStatus(err)
			}
		}
		if reason := Reason(m.GetRefused()); reason != "" {
			return nil, Errorf(reason, "the source agent refused the request")
		}
		return m.GetChunk(), checkChunk(m.GetChunk())
	})
	if err != nil {
		return toStatus(err)
	}
	return stream.SendAndClose(&syncv1.PutResponse{})
}

func (a *blobAdapter) Get(m *syncv1.GetRequest, stream syncv1.BlobService_GetServer) error {
	c, from, err := decodeBlobRef(m)
	if err != nil {
		return toStatus(err)
	}
	return toStreamStatus(a.server.Get(stream.Context(), c, from, func(chunk []byte) error {
		return fromStatus(stream.Send(&syncv1.GetResponse{Chunk: chunk}))
	}))
}

func checkChunk(chunk []byte) error {
	if len(chunk) > MaxChunkBytes {
		return Errorf(ReasonMalformed, "chunk has %d bytes, limit %d", len(chunk), MaxChunkBytes)
	}
	return nil
}

func encodeBlobRef(c BlobRef, from int64) *syncv1.GetRequest {
	return &syncv1.GetRequest{
		Pact: string(c.Pact), Type: string(c.Type), Record: c.Record[:], Field: string(c.Field), Source: string(c.Source), From: uint64(from),
	}
}

func decodeBlobRef(m *syncv1.GetRequest) (c BlobRef, from int64, err error) {
	key, err := decodeKey(m.GetPact(), m.GetType(), m.GetRecord(), cmp.Or(m.GetField(), string(crdt.FieldLifecycle)))
	if err != nil {
		return c, 0, err
	}
	if from = int64(m.GetFrom()); from < 0 {
		return c, 0, Errorf(ReasonMalformed, "invalid blob request: offset is %d", from)
	}
	c = BlobRef{Pact: key.Pact, Type: key.Type, Record: key.Record}
	if m.GetField() == "" {
		return c, from, nil
	}
	c.Field = key.Field
	if c.Source, err = crdt.ParseSite(m.GetSource()); err != nil {
		return BlobRef{}, 0, Errorf(ReasonMalformed, "invalid blob request: %w", err)
	}
	return c, from, nil
}

// BlobClient is the agent's side of the attachment relay. It is safe for concurrent use.
type BlobClient struct {
	rpc syncv1.BlobServiceClient
}

// NewBlobClient returns a client that uses c. The connection should not be shared with a Client,
// and the caller must close it.
func NewBlobClient(c grpc.ClientConnInterface) *BlobClient {
	return &BlobClient{rpc: syncv1.NewBlobServiceClient(c)}
}

// WatchRequests calls serve with each request and heartbeat until ctx ends or the call fails. It
// always returns an error.
func (c *BlobClient) WatchRequests(ctx context.Context, serve func(BlobRequest)) error {
	stream, err := c.rpc.WatchRequests(ctx, &syncv1.WatchRequestsRequest{})
	if err != nil {
		return fromStatus(err)
	}
	for {
		m, err := stream.Recv()
		if err != nil {
			return fromStatus(err)
		}
		req := BlobRequest{ID: m.GetId(), Site: crdt.Site(m.GetSite())}
		if req.ID != 0 {
			if req.Blob, req.From, err = decodeBlobRef(m.GetBlob()); err != nil {
				return err
			}
		}
		serve(req)
	}
}

// Put responds to a request with the contents of from.
func (c *BlobClient) Put(ctx context.Context, request uint64, from io.Reader) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // after a read error, the hub must not see a clean end of the stream
	stream, err := c.rpc.Put(ctx)
	if err != nil {
		return fromStatus(err)
	}
	m := &syncv1.PutRequest{RequestId: request}
	for {
		chunk := make([]byte, MaxChunkBytes) // gRPC may retain it
		n, ended, err := readChunk(from, chunk)
		if err != nil {
			return err
		}
		m.Chunk = chunk[:n]
		if err := stream.Send(m); errors.Is(err, io.EOF) {
			ended = true // CloseAndRecv returns the cause
		} else if err != nil {
			return fromStatus(err)
		}
		if ended {
			_, err := stream.CloseAndRecv()
			return fromStatus(err)
		}
		m = &syncv1.PutRequest{}
	}
}

// readChunk reads until chunk is full or from ends. Unlike io.ReadFull, it distinguishes a short
// final chunk from an io.ErrUnexpectedEOF returned by from.
func readChunk(from io.Reader, chunk []byte) (n int, ended bool, err error) {
	for n < len(chunk) && !ended && err == nil {
		var more int
		more, err = from.Read(chunk[n:])
		if n += more; err == io.EOF {
			ended, err = true, nil
		}
	}
	return n, ended, err
}

// Refuse responds to a request with the reason why the blob cannot be sent.
func (c *BlobClient) Refuse(ctx context.Context, request uint64, reason Reason) error {
	stream, err := c.rpc.Put(ctx)
	if err != nil {
		return fromStatus(err)
	}
	if err := stream.Send(&syncv1.PutRequest{RequestId: request, Refused: string(reason)}); err != nil && !errors.Is(err, io.EOF) {
		return fromStatus(err)
	}
	_, err = stream.CloseAndRecv()
	return fromStatus(err)
}

// Get writes a blob to to, starting at byte offset from. A nil error means only that the stream
// ended normally; the caller must verify the SHA-256.
func (c *BlobClient) Get(ctx context.Context, ref BlobRef, from int64, to io.Writer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := c.rpc.Get(ctx, encodeBlobRef(ref, from))
	if err != nil {
		return fromStatus(err)
	}
	for {
		m, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fromStatus(err)
		}
		if err := checkChunk(m.GetChunk()); err != nil {
			return err
		}
		if _, err := to.Write(m.GetChunk()); err != nil {
			return err
		}
	}
}
