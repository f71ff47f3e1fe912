package upgrade

import (
	"encoding/binary"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
)

// packedV02 copies a packed row of format 2, and inserts the parts that format 5 has added. All of those are empty, which a
// single zero byte encodes. Each method copies one part; see table.Writer for the parts.
type packedV02 struct {
	in, out []byte
	failed  bool
}

// repack returns a function that replaces a row by its copy.
func repack(copyRow func(*packedV02)) func(tx store.Tx, key, value []byte) error {
	return func(tx store.Tx, key, value []byte) error {
		p := &packedV02{in: value, out: make([]byte, 0, len(value)+8)}
		if copyRow(p); p.failed || len(p.in) > 0 {
			return table.ErrCorrupt
		}
		return tx.Set(key, p.out)
	}
}

func (p *packedV02) take(n uint64) {
	if p.failed = p.failed || n > uint64(len(p.in)); !p.failed {
		p.in, p.out = p.in[n:], append(p.out, p.in[:n]...)
	}
}

// number also copies a signed number or flags. It returns 0 after a failure.
func (p *packedV02) number() uint64 {
	n, size := binary.Uvarint(p.in)
	if p.failed = p.failed || size <= 0; p.failed {
		return 0
	}
	p.take(uint64(size))
	return n
}

func (p *packedV02) numbers(count int) {
	for range count {
		p.number()
	}
}

// texts also copies byte strings.
func (p *packedV02) texts(count int) {
	for range count {
		p.take(p.number())
	}
}

func (p *packedV02) list(element func()) {
	for n := p.number(); n > 0 && !p.failed; n-- {
		element()
	}
}

func (p *packedV02) insertEmpty(count int) { p.out = append(p.out, make([]byte, count)...) }

func (p *packedV02) opID() {
	p.texts(2)
	p.numbers(2)
}

func (p *packedV02) position() { p.numbers(2) }

func (p *packedV02) record() {
	const hasBase, isSpilled = 1, 1
	p.number()                      // flags
	p.list(func() { p.numbers(1) }) // positions in the outbox
	p.list(func() {                 // sources
		p.opID()
		p.numbers(6)
		p.texts(1)
	})
	p.list(func() { // versions
		p.number()
		p.texts(1)
		p.numbers(4)
		p.texts(2)
		p.number()
		if p.number()&hasBase != 0 {
			p.opID()
			p.position()
		}
	})
	p.list(func() { // a system and its shadow
		p.texts(1)
		if p.number()&isSpilled == 0 {
			p.shadow()
		}
	})
}

func (p *packedV02) shadow() {
	const isFollower = 8
	flags := p.number()
	p.texts(7)
	p.insertEmpty(1) // Existence
	p.numbers(6)
	if flags&isFollower != 0 {
		p.texts(2)
	}
	p.insertEmpty(1) // Accounts
	p.list(p.shadowField)
}

func (p *packedV02) shadowField() {
	const sameOrigin, hasDetails = 1, 4
	if known := p.number(); known == 0 {
		p.texts(1)
		p.opID()
		p.number()
	}
	flags := p.number()
	p.texts(1)
	if flags&sameOrigin == 0 {
		p.position()
	}
	if flags&hasDetails != 0 {
		p.texts(1)
	}
	p.number()
}

func (p *packedV02) intent() {
	const addEntry, updateEntry, deleteEntry = 3, 6, 7
	p.numbers(2)
	kind := p.number()
	p.numbers(5)
	p.texts(8)
	p.opID()
	p.list(func() { // fields
		p.texts(3)
		if sameAuthor := p.number(); sameAuthor != 0 {
			p.number()
		} else {
			p.opID()
		}
		p.numbers(3)
	})
	if kind == addEntry || kind == updateEntry || kind == deleteEntry {
		p.number()
		p.texts(6)
		p.numbers(3)
		p.insertEmpty(3) // FilesMark, Files and Receipt.Files
	}
}

func (p *packedV02) duplicate() {
	p.intent()
	p.numbers(2)
}

func (p *packedV02) earlyWrites() {
	p.list(func() {
		p.texts(1)
		p.intent()
	})
}
