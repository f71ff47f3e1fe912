package wire

import (
	"context"
	"errors"
	"io"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

// MaxChunkBytes bounds one part of a content.
const MaxChunkBytes = 64 << 10

// BlobRef is what an attachment holds: the entry that names it, and its SHA-256.
type BlobRef struct {
	Pact   crdt.Pact
	Type   crdt.Type
	Record crdt.RecordID
	Sum    [32]byte
}

// BlobRequest says that somebody asks for a content. The zero Want is a sign of life.
type BlobRequest struct {
	ID   uint64
	Blob BlobRef
	From int64 // bytes that the asker has already
	Site crdt.Site
}

// BlobServer is what a hub implements to pass contents on; as Server.
type BlobServer interface {
	// WatchRequests sends what is asked of the caller, until ctx ends.
	WatchRequests(ctx context.Context, send func(BlobRequest) error) error
	// Put takes the answer to a want: recv gives chunks, then io.EOF, or an *Error if
	// the caller cannot serve it, whose reason is any that the caller chose. recv may
	// still be waiting when Put returns; it ends soon after.
	Put(ctx context.Context, want uint64, recv func() ([]byte, error)) error
	// Get sends a content from a place on.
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

func (a *blobAdapter) Wants(_ *syncv1.WantsRequest, stream syncv1.BlobService_WantsServer) error {
	return toStreamStatus(a.server.WatchRequests(stream.Context(), func(w BlobRequest) error {
		m := &syncv1.WantsResponse{Id: w.ID}
		if w.ID != 0 {
			m.Content, m.Site = encodeContent(w.Blob, w.From), string(w.Site)
		}
		return fromStatus(stream.Send(m))
	}))
}

func (a *blobAdapter) Put(stream syncv1.BlobService_PutServer) error {
	first, err := stream.Recv()
	if err != nil {
		return toStreamStatus(fromStatus(err))
	}
	waiting := first // its chunk is the first one
	err = a.server.Put(stream.Context(), first.GetWant(), func() ([]byte, error) {
		m := waiting
		if waiting = nil; m == nil {
			var err error // Put may have returned
			if m, err = stream.Recv(); err != nil {
				return nil, fromStatus(err)
			}
		}
		if reason := Reason(m.GetRefused()); reason != "" {
			return nil, Errorf(reason, "the agent that was asked does not serve it")
		}
		return m.GetChunk(), checkChunk(m.GetChunk())
	})
	if err != nil {
		return toStatus(err)
	}
	return stream.SendAndClose(&syncv1.PutResponse{})
}

func (a *blobAdapter) Get(m *syncv1.GetRequest, stream syncv1.BlobService_GetServer) error {
	c, from, err := decodeContent(m)
	if err != nil {
		return toStatus(err)
	}
	return toStreamStatus(a.server.Get(stream.Context(), c, from, func(chunk []byte) error {
		return fromStatus(stream.Send(&syncv1.GetResponse{Chunk: chunk}))
	}))
}

func checkChunk(chunk []byte) error {
	if len(chunk) > MaxChunkBytes {
		return Errorf(ReasonMalformed, "a chunk of %d bytes, limit %d", len(chunk), MaxChunkBytes)
	}
	return nil
}

func encodeContent(c BlobRef, from int64) *syncv1.GetRequest {
	return &syncv1.GetRequest{Pact: string(c.Pact), Type: string(c.Type), Record: c.Record[:], Sha256: c.Sum[:], From: uint64(from)}
}

func decodeContent(m *syncv1.GetRequest) (c BlobRef, from int64, err error) {
	key, err := decodeKey(m.GetPact(), m.GetType(), m.GetRecord(), string(crdt.FieldLifecycle))
	if err != nil {
		return c, 0, err
	}
	if from = int64(m.GetFrom()); len(m.GetSha256()) != len(c.Sum) || from < 0 {
		return c, 0, Errorf(ReasonMalformed, "a content with a SHA-256 of %d bytes, from byte %d", len(m.GetSha256()), from)
	}
	return BlobRef{Pact: key.Pact, Type: key.Type, Record: key.Record, Sum: [32]byte(m.GetSha256())}, from, nil
}

// BlobClient is an agent's end of a connection for contents. Safe for concurrent
// use; it owns nothing.
type BlobClient struct {
	rpc syncv1.BlobServiceClient
}

// NewBlobClient speaks over c, which should be no connection of a Client.
func NewBlobClient(c grpc.ClientConnInterface) *BlobClient {
	return &BlobClient{rpc: syncv1.NewBlobServiceClient(c)}
}

// WatchRequests calls serve with what is asked of this agent, and with signs of life,
// until ctx ends or something breaks; it never returns nil.
func (c *BlobClient) WatchRequests(ctx context.Context, serve func(BlobRequest)) error {
	stream, err := c.rpc.Wants(ctx, &syncv1.WantsRequest{})
	if err != nil {
		return fromStatus(err)
	}
	for {
		m, err := stream.Recv()
		if err != nil {
			return fromStatus(err)
		}
		w := BlobRequest{ID: m.GetId(), Site: crdt.Site(m.GetSite())}
		if w.ID != 0 {
			if w.Blob, w.From, err = decodeContent(m.GetContent()); err != nil {
				return err
			}
		}
		serve(w)
	}
}

// Put answers a want with what from gives, to its end.
func (c *BlobClient) Put(ctx context.Context, want uint64, from io.Reader) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // a content that breaks off must not look like one that ended
	stream, err := c.rpc.Put(ctx)
	if err != nil {
		return fromStatus(err)
	}
	m := &syncv1.PutRequest{Want: want}
	for {
		chunk := make([]byte, MaxChunkBytes) // grpc may keep it
		n, ended, err := fill(from, chunk)
		if err != nil {
			return err
		}
		m.Chunk = chunk[:n]
		if err := stream.Send(m); errors.Is(err, io.EOF) {
			ended = true // the answer says why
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

// fill reads until chunk is full or from ends. Unlike with io.ReadFull, what broke
// off is never taken for what ended.
func fill(from io.Reader, chunk []byte) (n int, ended bool, err error) {
	for n < len(chunk) && !ended && err == nil {
		var more int
		more, err = from.Read(chunk[n:])
		if n += more; err == io.EOF {
			ended, err = true, nil
		}
	}
	return n, ended, err
}

// Refuse answers a want with why nothing comes.
func (c *BlobClient) Refuse(ctx context.Context, want uint64, reason Reason) error {
	stream, err := c.rpc.Put(ctx)
	if err != nil {
		return fromStatus(err)
	}
	if err := stream.Send(&syncv1.PutRequest{Want: want, Refused: string(reason)}); err != nil && !errors.Is(err, io.EOF) {
		return fromStatus(err)
	}
	_, err = stream.CloseAndRecv()
	return fromStatus(err)
}

// Get writes a content to to, from a place on. nil says that the hub sent all that
// it got; whether that is the content only its SHA-256 tells.
func (c *BlobClient) Get(ctx context.Context, content BlobRef, from int64, to io.Writer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := c.rpc.Get(ctx, encodeContent(content, from))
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
