package core

import (
	"errors"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

const tableRepointing = 'R' // pact, record -> repointing

const repointingVersion = 1

// Bounds of one step: the registers that it reads, and the links among them, for each of
// which it writes a whole shadow.
const (
	repointReadsMax = 4096
	repointLinksMax = 8
)

// repointing is the search of all registers of a pact for the links to a record.
type repointing struct {
	Pact   crdt.Pact
	Record crdt.RecordID
	From   string // the key of the next register; "" at first
}

func (at repointing) key() []byte {
	return pack.Key(tableRepointing, string(at.Pact), string(at.Record[:]))
}

func encodeRepointing(at repointing) []byte {
	w := pack.NewWriter(repointingVersion)
	w.String(string(at.Pact))
	w.Record(at.Record)
	w.String(at.From)
	return w.Bytes()
}

func decodeRepointing(b []byte) (repointing, error) {
	r := pack.NewReader(b, repointingVersion)
	at := repointing{Pact: crdt.Pact(r.String()), Record: r.Record(), From: r.String()}
	return at, r.Close("repointing")
}

// repoint has the links to a record written again: its local record may be another
// one now. They may be more than a transaction takes, so that later steps do it.
func (s *step) repoint(p *pact.Pact, id crdt.RecordID) error {
	if !slices.ContainsFunc(p.Fields, func(f pact.Field) bool { return f.Type.IsRef() }) {
		return nil
	}
	s.emit(Wake{AtMillis: s.now})
	at := repointing{Pact: p.Name, Record: id}
	return s.tx.Set(at.key(), encodeRepointing(at))
}

// repointOn takes the first repointing of a pact in force one step further.
func (s *step) repointOn() error {
	var at repointing
	var p *pact.Pact
	err := s.tx.Scan(pack.Key(tableRepointing), nil, func(_, b []byte) (err error) {
		if at, err = decodeRepointing(b); err != nil {
			return err
		}
		if p = s.cfg.Pacts[at.Pact]; p != nil {
			return store.ErrStop
		}
		return nil
	})
	if err != nil || p == nil {
		return err
	}
	s.emit(Wake{AtMillis: s.now})
	links, next, err := s.linksTo(p, at)
	for i := 0; err == nil && i < len(links); i++ { // what is shown becomes an image of nothing
		err = errors.Join(s.rename(links[i].Key, links[i].ID(), shadow.Version{}), s.lookAgain(links[i].Key))
	}
	if at.From = next; next == "" {
		return errors.Join(err, s.tx.Delete(at.key()))
	}
	return errors.Join(err, s.tx.Set(at.key(), encodeRepointing(at)))
}

// linksTo returns the next links of a repointing, and where it goes on; "" at its end.
func (s *step) linksTo(p *pact.Pact, at repointing) (links []crdt.Op, next string, err error) {
	var from []byte
	if at.From != "" {
		from = []byte(at.From)
	}
	reads, single, element := 0, value.Bytes(at.Record[:]), crdt.Present(at.Record.String())
	err = inbox.Scan(s.tx, p.Name, from, func(key []byte, r crdt.Register) error {
		if reads++; reads > repointReadsMax || len(links) == repointLinksMax {
			next = string(key)
			return store.ErrStop
		}
		if f, ok := p.FieldForRegister(r.Op.Key.Field); ok && f.Type.IsRef() {
			if v, ok := readable(p, &r); ok && (v.Equal(single) || v.Equal(element)) {
				links = append(links, r.Op)
			}
		}
		return nil
	})
	return links, next, err
}
