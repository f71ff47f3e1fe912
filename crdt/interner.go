package crdt

// Interner is a small cache of recently decoded names. It reduces allocations, because consecutive
// ops tend to have the same authors and fields, and never changes the result of decoding. The zero
// Interner is ready to use, and a nil pointer caches nothing. It is not safe for concurrent use.
type Interner struct {
	types   [4]Type
	fields  [64]Field
	authors [8]Author // without incarnations

	// Parts of the op that was decoded last.
	lastPact    Pact
	lastType    Type
	pactAndType []byte           // the encoding of both
	lastAuthors [2]encodedAuthor // of the op and of its predecessor
}

// encodedAuthor is an author with its canonical encoding.
type encodedAuthor struct {
	Author
	encoded []byte
}

// Type returns b as a Type.
func (n *Interner) Type(b []byte) Type {
	if n == nil {
		return Type(b)
	}
	at := &n.types[slot(b)%uint(len(n.types))]
	if string(*at) != string(b) {
		*at = Type(b)
	}
	return *at
}

// Field returns b as a Field.
func (n *Interner) Field(b []byte) Field {
	if n == nil {
		return Field(b)
	}
	at := &n.fields[slot(b)%uint(len(n.fields))]
	if string(*at) != string(b) {
		*at = Field(b)
	}
	return *at
}

// Author returns the Author with the given parts.
func (n *Interner) Author(site, agent []byte, incarnation uint64) Author {
	if n == nil || len(site)+len(agent) == 0 {
		return Author{Site: Site(site), Agent: AgentName(agent), Incarnation: incarnation}
	}
	at := &n.authors[(slot(site)+slot(agent))%uint(len(n.authors))]
	if string(at.Site) != string(site) || string(at.Agent) != string(agent) {
		at.Site, at.Agent = Site(site), AgentName(agent)
	}
	return Author{Site: at.Site, Agent: at.Agent, Incarnation: incarnation}
}

// slot is a cheap hash of a name. Colliding names only evict each other.
func slot(b []byte) uint {
	if len(b) == 0 {
		return 0
	}
	return uint(len(b)) + 7*uint(b[0]) + 31*uint(b[len(b)-1])
}
