package command

import (
	"encoding/binary"
	"fmt"
	"iter"
	"slices"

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
	case KindToken:
		c, err = readToken(body)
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
	if c.encoded != nil {
		return append(b, c.encoded...)
	}
	var sharing crdt.ProofSharing
	for i := range c.Ops {
		b, _ = appendShortOp(b, &c.Ops[i], &sharing)
	}
	return b
}

// appendHead appends the fields that precede the ops.
func (c *Publish) appendHead(b []byte) []byte {
	b = codec.AppendBytes(b, c.Site)
	b = codec.AppendBytes(b, c.Agent)
	b = codec.AppendBytes(b, c.Pact)
	b = codec.AppendFixed64(b, uint64(c.Epoch))
	return appendOpID(b, c.After)
}

// opHeader is the size of the prefix of each op: the number of blocks that its proof omits (see
// crdt.ProofSharing), and its length in three bytes.
const opHeader = 4

// appendOp appends an op with its complete proof.
func appendOp(b []byte, o *crdt.Op) []byte {
	b, _ = appendShortOp(b, o, new(crdt.ProofSharing))
	return b
}

// appendShortOp appends the next op of a sequence, and returns the number of bytes omitted.
func appendShortOp(b []byte, o *crdt.Op, sharing *crdt.ProofSharing) (_ []byte, omitted int) {
	at := len(b)
	before, after, blocks := sharing.Shorten(o.Value)
	b = o.AppendHeader(append(b, make([]byte, opHeader)...))
	b = append(append(codec.AppendUvarint(b, uint64(len(before)+len(after))), before...), after...)
	binary.BigEndian.PutUint32(b[at:], uint32(blocks)<<24|uint32(len(b)-at-opHeader))
	return b, int(blocks) * crdt.ProofBlockBytes
}

// cutOp splits the first op that appendShortOp wrote from the front of b.
func cutOp(b []byte) (op []byte, blocks byte, rest []byte, ok bool) {
	if len(b) < opHeader {
		return nil, 0, nil, false
	}
	end := opHeader + int(binary.BigEndian.Uint32(b)&(1<<24-1))
	if end > len(b) {
		return nil, 0, nil, false
	}
	return b[opHeader:end:end], b[0], b[end:], true
}

// All yields each op with its canonical encoding, in order. Unless c was decoded, the bytes are
// valid only until the next iteration.
func (c *Publish) All() iter.Seq2[*crdt.Op, []byte] {
	return func(yield func(*crdt.Op, []byte) bool) {
		var scratch []byte
		for i := range c.Ops {
			op := &c.Ops[i]
			if c.canonical != nil {
				scratch = c.canonical[i]
			} else {
				scratch = op.AppendCanonical(scratch[:0])
			}
			if !yield(op, scratch) {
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
	c.encoded = r.Take(r.Len())
	first := len(d.ops)
	var sharing crdt.ProofSharing
	for rest := c.encoded; len(rest) > 0; {
		b, blocks, after, ok := cutOp(rest)
		if !ok {
			return nil, fmt.Errorf("%w: publish command: an op is truncated", ErrMalformed)
		}
		if err := d.addOp(b, blocks, &sharing); err != nil {
			return nil, fmt.Errorf("%w: publish command: %w", ErrMalformed, err)
		}
		rest = after
	}
	c.Ops, c.canonical = slices.Clip(d.ops[first:]), slices.Clip(d.canonical[first:])
	return c, nil
}

// addOp decodes an op whose proof omits the given number of blocks, and appends it to d.ops and
// d.canonical.
func (d *Decoder) addOp(short []byte, blocks byte, sharing *crdt.ProofSharing) error {
	d.ops = append(d.ops, crdt.Op{})
	op := &d.ops[len(d.ops)-1]
	if err := d.names.DecodeOp(op, short); err != nil {
		return err
	}
	omitted := int(blocks) * crdt.ProofBlockBytes
	start, size := len(d.restored), len(op.Value)+omitted
	b := codec.AppendUvarint(append(d.restored, crdt.HeaderOf(short, op.Value)...), uint64(size))
	b, ok := sharing.AppendRestored(b, op.Value, blocks)
	if !ok || size > op.Key.Field.ValueBytesMax() {
		return fmt.Errorf("an op cannot share %d blocks with the previous proof", blocks)
	}
	canonical := slices.Clip(b[start:])
	op.Value = canonical[len(canonical)-size:]
	d.restored, d.canonical, d.omitted = b, append(d.canonical, canonical), d.omitted+omitted
	return nil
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

// Split divides c into consecutive commands of at most maxBytes, each with at least one op. It
// encodes the ops once, and the commands reuse that encoding. Proofs count with their complete size,
// so that maxBytes also limits the work of applying a command.
func (c *Publish) Split(maxBytes int) []*Publish {
	overhead := len(c.appendHead(nil)) + 256 // allows for a longer After
	var out []*Publish
	part := *c
	size := 0
	for i := range c.Ops {
		op := &c.Ops[i]
		size += len(op.Value) - len(crdt.ProofOf(op.Value)) + len(op.Key.Field) + typicalOpOverhead
	}
	part.encoded, part.canonical = make([]byte, 0, size), nil // the buffer is shared by all parts
	var sharing crdt.ProofSharing
	first, omitted := 0, 0
	for i := range c.Ops {
		b, n := appendShortOp(part.encoded, &c.Ops[i], &sharing)
		if at := len(part.encoded); i > first && overhead+len(b)+omitted+n > maxBytes {
			done := part
			done.Ops, done.encoded = c.Ops[first:i], b[:at:at]
			out = append(out, &done)
			part.After = c.Ops[i-1].ID()
			first, omitted, sharing = i, 0, crdt.ProofSharing{}
			b, n = appendShortOp(b[at:at], &c.Ops[i], &sharing)
		}
		part.encoded, omitted = b, omitted+n
	}
	part.Ops = c.Ops[first:]
	return append(out, &part)
}

// typicalOpOverhead estimates the size of an encoded op with a shortened proof, without its field
// name and the rest of its value.
const typicalOpOverhead = 200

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
