package localfeed

import (
	"slices"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// Snapshot has the received registers of one record, and needs no store. It is valid until the record changes.
type Snapshot struct {
	Erased   bool
	versions []version       // ordered by compareFields
	whole    []crdt.Register // those of versions whose values are in the log
}

// Snapshot returns the registers of r, which is key's record.
func (r Record) Snapshot(key *crdt.Key) (s Snapshot, err error) {
	if s.Erased, s.versions = r.erased, r.registers; r.spilled {
		var all []version
		err = r.walk(key.Sibling(""), func(v *version) error {
			all = append(all, *v)
			return nil
		})
		s.versions = all
	}
	for i := 0; err == nil && i < len(s.versions); i++ {
		if v := &s.versions[i]; v.value == nil {
			s.whole = append(s.whole, crdt.Register{})
			err = v.load(r.tx, key, &s.whole[len(s.whole)-1])
		}
	}
	return s, err
}

func (s *Snapshot) find(f crdt.Field) *version {
	row := recordRow{registers: s.versions}
	if i, found := row.index(f); found {
		return &s.versions[i]
	}
	return nil
}

// Version returns the version of a register, or zero if it is unwritten.
func (s *Snapshot) Version(f crdt.Field) (out shadow.Version) {
	if v := s.find(f); v != nil {
		out = shadow.Version{ID: v.id(), Stamp: v.stamp, Origin: v.origin}
	}
	return out
}

// Has reports whether id is that of Version.
func (s *Snapshot) Has(f crdt.Field, id *crdt.OpID) bool {
	if v := s.find(f); v != nil {
		return v.seq == id.Seq && v.author == id.Author
	}
	return *id == crdt.OpID{}
}

// Register sets out to the register key, unless that is unwritten.
func (s *Snapshot) Register(key *crdt.Key, out *crdt.Register) {
	if v := s.find(key.Field); v != nil && v.value != nil {
		v.loadInline(key, out)
	} else if v != nil {
		i, _ := slices.BinarySearchFunc(s.whole, key.Field, func(r crdt.Register, f crdt.Field) int { return compareFields(r.Op.Key.Field, f) })
		*out = s.whole[i]
	}
}

// Fields returns the names of the registers for which match returns true.
func (s *Snapshot) Fields(match func(crdt.Field) bool) (names []crdt.Field) {
	for i := range s.versions {
		if f := s.versions[i].field; match(f) {
			names = append(names, f)
		}
	}
	return names
}
