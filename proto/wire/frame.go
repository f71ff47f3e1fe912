package wire

import (
	"math/bits"
	"sync"

	"google.golang.org/grpc/encoding"
	_ "google.golang.org/grpc/encoding/proto" // registers the codec
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"
)

// frame is an encoded message. Publish and feed streams use frames so that this package can parse
// them in place; see scanner.
type frame []byte

// received is a frame in a pooled buffer.
type received struct{ mem.Buffer }

// receiveFrame receives a message with recv and returns the result of decode, which must not retain
// the frame.
func receiveFrame[T any](recv func(any) error, decode func(frame) (T, error)) (none T, err error) {
	var m received
	if err := recv(&m); err != nil {
		return none, fromStatus(err)
	}
	defer m.Free()
	return decode(m.ReadOnlyData())
}

// codec extends gRPC's protobuf codec to pass frames through unchanged.
type codec struct{ encoding.CodecV2 }

var frameCodec = codec{encoding.GetCodecV2("proto")}

// largeBytes is the size above which messages use this package's buffer pool. gRPC's next buffer
// size is 1 MiB, and it clears the whole buffer for each message.
const largeBytes = 32 << 10

// bufferPool is a mem.BufferPool that does not clear its buffers, so a user must overwrite all of
// their bytes. Element n holds the buffers with a capacity of at least 2^n bytes.
type bufferPool [bits.UintSize]sync.Pool

var buffers = new(bufferPool)

// Get implements mem.BufferPool.
func (p *bufferPool) Get(length int) *[]byte {
	n := bits.Len(uint(max(length, 1) - 1))
	b, ok := p[n].Get().(*[]byte)
	if !ok {
		b = new(make([]byte, 1<<n))
	}
	*b = (*b)[:length]
	return b
}

// Put implements mem.BufferPool.
func (p *bufferPool) Put(b *[]byte) {
	if cap(*b) > 0 {
		p[bits.Len(uint(cap(*b)))-1].Put(b)
	}
}

// Marshal implements encoding.CodecV2. It takes ownership of a frame, whose memory is reused once
// it is sent.
func (c codec) Marshal(v any) (mem.BufferSlice, error) {
	if f, ok := v.(frame); ok {
		return mem.BufferSlice{mem.NewBuffer((*[]byte)(&f), buffers)}, nil
	}
	m, ok := v.(proto.Message)
	if !ok {
		return c.CodecV2.Marshal(v)
	}
	size := proto.Size(m)
	if size <= largeBytes {
		return c.CodecV2.Marshal(v)
	}
	buf := buffers.Get(size)
	if _, err := (proto.MarshalOptions{UseCachedSize: true}).MarshalAppend((*buf)[:0], m); err != nil {
		buffers.Put(buf)
		return nil, err
	}
	return mem.BufferSlice{mem.NewBuffer(buf, buffers)}, nil
}

// Unmarshal implements encoding.CodecV2.
func (c codec) Unmarshal(data mem.BufferSlice, v any) error {
	if r, ok := v.(*received); ok {
		r.Buffer = data.MaterializeToBuffer(buffers)
		return nil
	}
	return c.CodecV2.Unmarshal(data, v)
}
