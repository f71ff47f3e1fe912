package table

// slab is a growable array of pointer-free values. It grows by chunks, so only the first chunk,
// which starts small, is ever copied. Ids start at 1; 0 means none.
type slab[ID ~uint32, T any] struct {
	chunks [][]T
	used   uint32 // number of ids allocated, including 0
}

const (
	slabBits  = 12
	slabChunk = 1 << slabBits
)

// at returns the element with the given id. The pointer is valid until the next add.
func (s *slab[ID, T]) at(i ID) *T { return &s.chunks[i>>slabBits][i&(slabChunk-1)] }

// add allocates a zero element.
func (s *slab[ID, T]) add() (ID, *T) {
	if s.used == 0 {
		s.chunks = append(s.chunks, make([]T, 1, 4))
		s.used = 1
	}
	i := ID(s.used)
	s.used++
	c := int(i >> slabBits)
	if c == len(s.chunks) {
		s.chunks = append(s.chunks, make([]T, 0, slabChunk))
	}
	var zero T
	s.chunks[c] = append(s.chunks[c], zero)
	return i, s.at(i)
}

// len returns the number of elements.
func (s *slab[ID, T]) len() int { return max(int(s.used), 1) - 1 }
