package crdt

// This file serves the hub's page files, which store each op as a change of its own. Delete it with them.

// Interner decodes single ops.
type Interner struct{}

// DecodeOp sets o to the result of the function DecodeOp.
func (*Interner) DecodeOp(o *Op, b []byte) (err error) {
	*o, err = DecodeOp(b)
	return err
}

// DigestFrom returns the digest of o.
func (o *Op) DigestFrom([]byte) Digest { return o.Digest() }

// PactOf returns the pact of an encoded change.
func PactOf(change []byte) (name []byte, ok bool) {
	d := decoder{b: change}
	d.read(2)
	name = d.name(NameBytesMax + 1)
	return name, len(name) > 0 && !d.failed
}
