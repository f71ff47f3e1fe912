package command

import (
	"encoding/binary"
	"fmt"
	"iter"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/codec"
)

const maxUint64 = 1<<64 - 1

// appendCommand appends the kind, the body length (4 bytes, big-endian) and the body.
func appendCommand(b []byte, c Command) []byte {
	b = append(b, byte(c.Kind()), 0, 0, 0, 0)
	at := len(b)
	b = c.appendBody(b)
	binary.BigEndian.PutUint32(b[at-4:], uint32(len(b)-at))
	return b
}

func (d *Decoder) readCommand(r *codec.Reader) (Command, error) {
	kind := Kind(r.Byte())
	var size int
	if b := r.Take(4); b != nil {
		size = int(binary.BigEndian.Uint32(b))
	}
	body := codec.NewReader(r.Take(size))
	if !r.Ok() {
		return nil, fmt.Errorf("%w: %s command is truncated", ErrMalformed, kind)
	}
	var c Command
	var err error
	switch kind {
	case KindBootstrap:
		c = readBootstrap(body)
	case KindFork:
		c = &Fork{Parent: crdt.Epoch(body.Fixed64()), Child: crdt.Epoch(body.Fixed64())}
	case KindPublish:
		c, err = d.readPublish(body)
	case KindAudit:
		c = &Audit{}
	case KindNode:
		c, err = readNode(body)
	case KindAgent:
		c, err = readAgent(body)
	case KindTally:
		c, err = readTally(body)
	case KindReseed:
		c, err = readReseed(body)
	case KindAppendLedger:
		c = readAppendLedger(body)
	case KindErasePact:
		c = &ErasePact{Pact: crdt.Pact(body.String(crdt.NameBytesMax + 1))}
	default:
		return nil, fmt.Errorf("%w: %s", ErrKind, kind)
	}
	if err != nil {
		return nil, err
	}
	if !body.Done() {
		return nil, fmt.Errorf("%w: %s command", ErrMalformed, kind)
	}
	return c, nil
}

// readBodyFormat reads and checks the version byte that starts some bodies.
func readBodyFormat(r *codec.Reader, kind Kind, known byte) error {
	switch format := r.Byte(); {
	case format > known:
		return fmt.Errorf("%w: %s command has format %d, newest supported is %d", ErrNewer, kind, format, known)
	case format == 0:
		return fmt.Errorf("%w: %s command has format 0", ErrMalformed, kind)
	}
	return nil
}

func (c *Bootstrap) appendBody(b []byte) []byte {
	return codec.AppendFixed64(append(b, c.Hub[:]...), uint64(c.Epoch))
}

func readBootstrap(r *codec.Reader) *Bootstrap {
	c := new(Bootstrap)
	copy(c.Hub[:], r.Take(len(c.Hub)))
	c.Epoch = crdt.Epoch(r.Fixed64())
	return c
}

func (c *Fork) appendBody(b []byte) []byte {
	return codec.AppendFixed64(codec.AppendFixed64(b, uint64(c.Parent)), uint64(c.Child))
}

func (c *Publish) appendBody(b []byte) []byte {
	b = c.appendHead(b)
	return crdt.AppendChanges(b, c.Ops)
}

// appendHead appends the fields that precede the ops.
func (c *Publish) appendHead(b []byte) []byte {
	b = codec.AppendBytes(b, c.Site)
	b = codec.AppendBytes(b, c.Agent)
	b = codec.AppendBytes(b, c.Pact)
	b = codec.AppendFixed64(b, uint64(c.Epoch))
	return appendOpID(b, c.After)
}

// appendOp appends an op and its length.
func appendOp(b []byte, o *crdt.Op) []byte {
	change := crdt.EncodeOp(o)
	return append(binary.BigEndian.AppendUint32(b, uint32(len(change))), change...)
}

// All yields each op with its encoding, in order.
func (c *Publish) All() iter.Seq2[*crdt.Op, []byte] {
	return func(yield func(*crdt.Op, []byte) bool) {
		for i := range c.Ops {
			if !yield(&c.Ops[i], crdt.EncodeOp(&c.Ops[i])) {
				return
			}
		}
	}
}

func (d *Decoder) readPublish(r *codec.Reader) (*Publish, error) {
	c := d.nextPublish()
	*c = Publish{
		Site:  crdt.Site(r.String(crdt.NameBytesMax)),
		Agent: crdt.AgentName(r.String(crdt.NameBytesMax)),
		Pact:  crdt.Pact(r.String(crdt.NameBytesMax + 1)),
		Epoch: crdt.Epoch(r.Fixed64()),
		After: readOpID(r),
	}
	var err error
	if c.Ops, err = crdt.DecodeChanges(nil, r.Take(r.Len())); err != nil {
		return nil, fmt.Errorf("%w: publish command: %w", ErrMalformed, err)
	}
	return c, nil
}

// readOp reads an op written by appendOp. If r fails, it returns a zero op and no error, so the
// caller must check r.
func readOp(r *codec.Reader) (crdt.Op, error) {
	var size int
	if b := r.Take(4); b != nil {
		size = int(binary.BigEndian.Uint32(b))
	}
	b := r.Take(size)
	if !r.Ok() {
		return crdt.Op{}, nil
	}
	return crdt.DecodeOp(b)
}

// Split divides c into consecutive commands of at most maxBytes, each with at least one op.
func (c *Publish) Split(maxBytes int) []*Publish {
	overhead := len(c.appendHead(nil)) + 256 // allows for a longer After
	var out []*Publish
	part, first, size := *c, 0, overhead
	for i := range c.Ops {
		n := len(crdt.EncodeOp(&c.Ops[i]))
		if i > first && size+n > maxBytes {
			done := part
			done.Ops = c.Ops[first:i]
			out = append(out, &done)
			part.After, first, size = c.Ops[i-1].ID(), i, overhead
		}
		size += n
	}
	part.Ops = c.Ops[first:]
	return append(out, &part)
}

func (*Audit) appendBody(b []byte) []byte { return b }

// append appends the bytes of d that DigestOf hashes.
func (d *PactDigest) append(b []byte) []byte {
	b = codec.AppendBytes(b, d.Pact)
	b = codec.AppendUvarint(b, uint64(d.Version))
	b = codec.AppendUvarint(b, uint64(d.Head))
	sum := d.Registers.Bytes()
	b = append(b, sum[:]...)
	b = append(b, d.Ledger[:]...)
	b = codec.AppendUvarint(b, d.Authors.Count)
	b = codec.AppendFixed64(b, d.Authors.Seen)
	return codec.AppendFixed64(b, d.Authors.Refused)
}

func appendOpID(b []byte, id crdt.OpID) []byte {
	b = appendAuthor(b, id.Author)
	return codec.AppendUvarint(b, uint64(id.Seq))
}

func readOpID(r *codec.Reader) crdt.OpID {
	return crdt.OpID{Author: readAuthor(r), Seq: crdt.Seq(r.Uvarint(maxUint64))}
}

func appendAuthor(b []byte, a crdt.Author) []byte {
	b = codec.AppendBytes(b, a.Site)
	b = codec.AppendBytes(b, a.Agent)
	return codec.AppendUvarint(b, a.Incarnation)
}

func readAuthor(r *codec.Reader) crdt.Author {
	return crdt.Author{
		Site:        crdt.Site(r.String(crdt.NameBytesMax)),
		Agent:       crdt.AgentName(r.String(crdt.NameBytesMax)),
		Incarnation: r.Uvarint(maxUint64),
	}
}
