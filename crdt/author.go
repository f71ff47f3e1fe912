package crdt

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// Author identifies the emitter of an op: one incarnation of one agent of one site. An agent starts
// a new incarnation whenever it may have lost state, so that (pact, author, seq) is never reused.
type Author struct {
	Site        Site
	Agent       AgentName
	Incarnation uint64
}

// Compare orders authors by site, agent and incarnation. It breaks ties between equal stamps.
func (a Author) Compare(b Author) int {
	if c := cmp.Compare(a.Site, b.Site); c != 0 {
		return c
	}
	if c := cmp.Compare(a.Agent, b.Agent); c != 0 {
		return c
	}
	return cmp.Compare(a.Incarnation, b.Incarnation)
}

// IsZero reports whether a is unset.
func (a Author) IsZero() bool { return a == Author{} }

// String returns "site/agent/incarnation", the form that ParseAuthor accepts.
func (a Author) String() string {
	return string(a.Site) + "/" + string(a.Agent) + "/" + strconv.FormatUint(a.Incarnation, 10)
}

// Validate returns an error for the first malformed part. Incarnations start at 1.
func (a Author) Validate() error {
	if _, err := ParseSite(string(a.Site)); err != nil {
		return err
	}
	if _, err := ParseAgentName(string(a.Agent)); err != nil {
		return err
	}
	if a.Incarnation == 0 {
		return fmt.Errorf("%w: author %s: incarnations begin at 1", ErrName, a)
	}
	return nil
}

// ParseAuthor parses the result of Author.String.
func ParseAuthor(s string) (Author, error) {
	parts := strings.Split(s, "/")
	if len(parts) != 3 {
		return Author{}, fmt.Errorf("%w: author %q (want site/agent/incarnation)", ErrName, clip(s))
	}
	n, err := strconv.ParseUint(parts[2], 10, 64)
	if err != nil {
		return Author{}, fmt.Errorf("%w: author %q: incarnation is not a number", ErrName, clip(s))
	}
	a := Author{Site: Site(parts[0]), Agent: AgentName(parts[1]), Incarnation: n}
	return a, a.Validate()
}

// Seq is the sequence number of an op among its author's ops in one pact, contiguous from 1. It is
// zero in versions that the hub derives, such as conflict records.
type Seq uint64

// OpID uniquely identifies an op within a pact. The zero OpID means no op.
type OpID struct {
	Author Author
	Seq    Seq
}

// IsZero reports whether id is unset.
func (id OpID) IsZero() bool { return id.Seq == 0 && id.Author.IsZero() }

// ParseOpID parses the result of OpID.String.
func ParseOpID(s string) (OpID, error) {
	name, number, ok := strings.Cut(s, "#")
	if !ok {
		return OpID{}, fmt.Errorf("%w: op %q (want site/agent/incarnation#seq)", ErrName, clip(s))
	}
	author, err := ParseAuthor(name)
	if err != nil {
		return OpID{}, err
	}
	n, err := strconv.ParseUint(number, 10, 64)
	if err != nil || n == 0 {
		return OpID{}, fmt.Errorf("%w: op %q: seq is not a positive number", ErrName, clip(s))
	}
	return OpID{Author: author, Seq: Seq(n)}, nil
}

// String returns "author#seq".
func (id OpID) String() string {
	return id.Author.String() + "#" + strconv.FormatUint(uint64(id.Seq), 10)
}
