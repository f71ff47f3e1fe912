package table

import "hash/maphash"

// seed is random so that agents cannot choose names whose hashes collide. It affects no result, so
// replicas stay identical.
var seed = maphash.MakeSeed()

// names interns field names or record type names. Ids are never reused. A name costs its length
// plus about 20 bytes.
type names[ID ~uint32] struct {
	refs  slab[ID, nameRef]
	bytes [][]byte // the names, concatenated in chunks of up to nameChunk bytes
	index index
}

type nameRef struct {
	chunk uint32
	at    uint16
	size  uint16
}

const nameChunk = 16 << 10

// id returns the id of name, or 0 if it has none.
func (n *names[ID]) id(name string) ID { return n.lookup(maphash.String(seed, name), name) }

func (n *names[ID]) lookup(h uint64, name string) ID {
	p := n.index.find(h)
	for id := ID(p.next()); id != 0; id = ID(p.next()) {
		if string(n.text(id)) == name {
			return id
		}
	}
	return 0
}

// intern returns the id of name, assigning one if necessary.
func (n *names[ID]) intern(name string) ID {
	h := maphash.String(seed, name)
	if id := n.lookup(h, name); id != 0 {
		return id
	}
	last := len(n.bytes) - 1
	if last < 0 || len(n.bytes[last])+len(name) > nameChunk {
		n.bytes = append(n.bytes, nil)
		last++
	}
	id, ref := n.refs.add()
	*ref = nameRef{chunk: uint32(last), at: uint16(len(n.bytes[last])), size: uint16(len(name))}
	n.bytes[last] = append(n.bytes[last], name...)
	n.index.add(h, uint32(id), func(id uint32) uint64 { return maphash.Bytes(seed, n.text(ID(id))) })
	return id
}

// text returns the name with the given id. The caller must not modify it.
func (n *names[ID]) text(id ID) []byte {
	r := n.refs.at(id)
	return n.bytes[r.chunk][r.at : int(r.at)+int(r.size)]
}
