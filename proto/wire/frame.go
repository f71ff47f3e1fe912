package wire

import (
	"google.golang.org/grpc/encoding"
	_ "google.golang.org/grpc/encoding/proto" // registers the codec
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"
)

// frame is an encoded message. Publish and feed streams use frames so that this package can parse
// them in place; see scanner.
type frame []byte

// codec extends gRPC's protobuf codec to pass frames through unchanged.
type codec struct{ encoding.CodecV2 }

var frameCodec = codec{encoding.GetCodecV2("proto")}

// largeBytes is the size above which messages use this package's buffer pool. gRPC's next buffer
// size is 1 MiB, and it clears the whole buffer for each message.
const largeBytes = 32 << 10

var buffers = mem.NewTieredBufferPool(64<<10, 128<<10, 256<<10, 512<<10, 1<<20)

// Marshal implements encoding.CodecV2. A frame is not copied and must not be modified afterwards.
func (c codec) Marshal(v any) (mem.BufferSlice, error) {
	if f, ok := v.(frame); ok {
		return mem.BufferSlice{mem.SliceBuffer(f)}, nil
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
	if f, ok := v.(*frame); ok {
		*f = data.Materialize()
		return nil
	}
	return c.CodecV2.Unmarshal(data, v)
}
