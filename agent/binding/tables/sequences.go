package tables

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file keeps two databases from generating the same id. If both sites insert a row with id 501, two different rows have one
// primary key, and neither syncs. So each site gets its own range of ids, and its sequences are moved into that range.
//
// The source, which is the database that the pact was generated from, usually keeps the low ids. The other sites, here called
// partners, start at the column's PartnerIDs, such as 1,000,000,000. share.idRange computes a site's range, and Collisions
// checks a database against it.

// Inseparable begins the description of a collision of ids that no statement can prevent.
const Inseparable = "cannot be kept apart from the other sides'"

// The default of pact.Column.PartnerIDs for types of 32 and 64 bits. Ids up to twice partnerIDs64 are exact in
// JavaScript.
const (
	partnerIDs32 = 1e9
	partnerIDs64 = 1e15
)

// PartnerIDs returns the lowest id that partners should generate for a column with a sequence, for pact.Column.PartnerIDs. It
// tries a fixed series of numbers. It takes the first number that leaves the source room to grow, and that the table's existing
// ids leave free.
//
// The result stays the same after the sequences have been moved and the sites have inserted rows, so a repeated setup moves
// nothing.
func PartnerIDs(ctx context.Context, db sqlschema.Database, s *sqlschema.Schema, t *sqlschema.Table, c *sqlschema.Column) (int64, error) {
	limit := s.IDMax(t, c)
	first := defaultPartnerIDs(s.Dialect, limit)
	if s.Dialect == sqlkit.SQLite {
		return first, nil
	}
	for own := first / 2; first-own > 1; own, first = first, first+min(first, (limit-first)/2) {
		// Only a PostgreSQL sequence shows where the source's ids are. The counter of a MySQL source does not, because the setup
		// moves it.
		if s.Dialect == sqlkit.Postgres && max(c.Sequence.Next, c.Sequence.Min) > own {
			continue
		}
		free, err := isFree(ctx, db, t, c, own, share{first: first, limit: limit})
		if err != nil {
			return 0, err
		}
		if free {
			return first, nil
		}
	}
	return limit, nil // idRange reports that the column is too narrow
}

// isFree reports whether partners can start at s.first. own is the highest id that the source may have used so far. The table
// should have no ids above own, with two exceptions. Ids that begin at about s.first come from an earlier partner, and ids in
// the upper half of the partners' range come from a MySQL site.
func isFree(ctx context.Context, db sqlschema.Database, t *sqlschema.Table, c *sqlschema.Column, own int64, s share) (bool, error) {
	middle, _ := s.upperHalf()
	if _, found, err := db.Highest(ctx, t, c, sqlschema.Range{Min: own + 1, Max: max(middle-1, s.first)}); err != nil || !found {
		return true, err
	}
	if _, found, err := db.Highest(ctx, t, c, sqlschema.Range{Min: own + 1, Max: s.first - 1}); err != nil || found {
		return false, err
	}
	_, found, err := db.Highest(ctx, t, c, sqlschema.Range{Min: s.first, Max: s.first + (middle-s.first)/10})
	return found, err
}

// defaultPartnerIDs returns a round number at about half of limit, the highest id that a column holds.
func defaultPartnerIDs(d sqlkit.Dialect, limit int64) int64 {
	switch {
	case d == sqlkit.SQLite: // the partners take negative ids, which may have to fit 32 bits
	case limit >= 2*partnerIDs64:
		return partnerIDs64
	case limit < 2*partnerIDs32:
		unit := int64(1)
		for unit*10 <= limit/2 {
			unit *= 10
		}
		return max(1, limit/2/unit*unit)
	}
	return partnerIDs32
}

// share has the facts from which idRange computes the ids that one site may generate for one column.
type share struct {
	// offset is the site's auto_increment_offset, in case it must interleave its ids with those of other MySQL sites.
	offset int
	// source is the dialect of the source. It is "" if the source has no sequence for the column, or if that sequence
	// never sees this site's ids. local is the dialect of this site.
	source, local sqlkit.Dialect
	// index is this site's position among the sites, where the source is 0. sites is their number, including former members.
	index, sites int
	// first is the lowest id of the partners. limit is the highest id that the column can hold in every known database.
	first, limit int64
	// onlyMySQL is true if no other site can have MySQL. oneServer is true if the other database is on this site's server.
	onlyMySQL, oneServer bool
}

// upperHalf returns the bounds of the upper half of the partners' ids.
func (s share) upperHalf() (middle, top int64) {
	top = min(s.limit, s.first-1+min(s.first, math.MaxInt64-s.first))
	return s.first + (top-s.first+1)/2, top
}

// idRange returns the site's range of ids. If the site cannot have a range, problem gives the reason.
//
// A PostgreSQL sequence ignores the ids of inserted rows, so any range will do. The counters of MySQL and SQLite jump past the
// highest inserted id, so such a site needs the highest range. Several such sites must interleave their ids, which only MySQL
// can do. The source keeps its numbers, unless it is MySQL.
func (s share) idRange() (r sqlschema.Range, problem string) {
	middle, top := s.upperHalf()
	switch {
	case s.index == 0 && s.local != sqlkit.MySQL:
		return sqlschema.Range{Min: 1, Max: s.first - 1}, ""
	case s.source == sqlkit.SQLite && s.local == sqlkit.Postgres:
		return s.slice(-min(s.first, s.limit), -1), ""
	case s.source == sqlkit.SQLite || s.source == sqlkit.MySQL && s.local == sqlkit.SQLite:
		return r, Inseparable + ", because SQLite always continues after the highest id; " +
			"insert at only one side, or let the applications choose the ids"
	case s.source == sqlkit.MySQL && s.oneServer:
		return r, Inseparable + ", because both databases are on one MySQL server; " +
			"insert in only one of them, let the applications choose the ids, or use two servers"
	case middle > top || middle == s.first:
		return r, Inseparable + ", because the column is too narrow for a range of ids at each side; widen the column and those that refer to it"
	case s.sites <= 2 && s.source != sqlkit.MySQL:
		return sqlschema.Range{Min: s.first, Max: top}, ""
	case s.local == sqlkit.Postgres:
		return s.slice(s.first, middle-1), ""
	case s.onlyMySQL:
		return sqlschema.Range{Min: middle, Max: top}, ""
	}
	return sqlschema.Range{Min: middle, Max: top, Step: s.sites, Offset: s.offset}, ""
}

// slice returns the site's part of the ids from low to high, which all partners divide. Each partner takes half of the ids that
// the partners before it have left, and the last partner takes the rest. Adding a partner at the end therefore moves nobody's
// start.
func (s share) slice(low, high int64) sqlschema.Range {
	const halvingsMax = 6 // further partners get equal parts, which halving would make too small
	for i := 1; i < s.sites-1; i++ {
		size := (high - low + 1) / 2
		if i > halvingsMax {
			size = (high - low + 1) / int64(pact.MembersMax+1-i)
		}
		if i == s.index {
			return sqlschema.Range{Min: low, Max: low + size - 1}
		}
		low += size
	}
	return sqlschema.Range{Min: low, Max: high}
}

// shareOf returns a site's share in the ids of the field f, whose column is c. It returns false if the site needs no range for
// f, as when the pact has only one site or the table only sends.
func shareOf(s *sqlschema.Schema, place *Place, f *pact.Field, c *sqlschema.Column, role Role) (share, bool) {
	view := place.View
	sites := slices.Sorted(slices.Values(slices.Concat(view.Members, view.Former)))
	out := share{local: s.Dialect, sites: len(sites), limit: s.IDMax(place.Table, c)}
	switch {
	case len(sites) < 2 || place.SendsOnly() || place.Before != nil:
		return out, false
	case view.Table != nil && f.Column != nil:
		source := sqlkit.Dialect(view.Table.Dialect)
		sites = withFirst(sites, view.Table.Site)
		out.first, out.limit = f.Column.PartnerIDs, min(out.limit, sqlschema.IntMax(source, f.Column.Type))
		if f.Column.Generate == sqlschema.GenerateSequence {
			out.source = source
		}
	// The pact was written by hand and does not describe the source. Assume the worst case, which is MySQL with ids of 32 bits.
	case view.PrimaryKey && slices.Contains(view.Key, f.Name):
		out.source, out.limit = sqlkit.MySQL, min(out.limit, math.MaxInt32)
	default:
		return out, false
	}
	if out.first == 0 {
		out.first = defaultPartnerIDs(out.source, out.limit)
	}
	if other := role.Other; other != nil {
		out.onlyMySQL, out.oneServer = other.Dialect != sqlkit.MySQL, s.Server != "" && other.Server == s.Server
	}
	out.index = slices.Index(sites, cmp.Or(place.Site, role.Site))
	out.offset = offsetOf(s, place, role)
	if place.Direction == mapping.Receive && out.index == 1 && out.sites == 2 && s.Dialect != sqlkit.Postgres {
		// This table only receives, so the source never sees its ids. PostgreSQL needs no exception, as its range is safe either
		// way.
		out.source = ""
	}
	return out, out.index >= 0
}

// Collision is a column whose sequence can generate an id that another site generates too.
type Collision struct {
	Record crdt.Type
	// Column is TABLE.COLUMN.
	Column string
	// Problem is the end of a sentence that begins with "the ids of COLUMN".
	Problem string
	// Statements solve the problem. The list is empty if only a person can solve it.
	Statements []string
}

const (
	problemRange      = "can collide with those of another side"
	problemInterleave = "can collide with those of another side that has MySQL"
)

// Collisions checks the sequences of the existing columns that are shared. It only reads.
func Collisions(ctx context.Context, db sqlschema.Database, s *sqlschema.Schema, places []*Place, role Role) ([]Collision, error) {
	var all []Collision
	moved := map[string]sqlschema.Range{} // by the name of a PostgreSQL sequence, which columns may share
	for _, place := range families(places) {
		for _, f := range ordered(place.View) {
			c := place.Column(f.Name)
			if c == nil || c.Sequence == nil {
				continue
			}
			share, ok := shareOf(s, place, f, c, role)
			if !ok {
				stray, err := findStray(ctx, db, s, place, f)
				if err != nil {
					return nil, err
				}
				all = append(all, stray...)
				continue
			}
			r, problem := share.idRange()
			var statements []string
			if problem == "" {
				problem, statements = checkRange(s, place.Table, c, r, share.index == 0, moved)
			}
			if prober, ok := db.(sqlschema.Prober); ok && problem == "" && c.Generate == sqlschema.GenerateSequence {
				at, err := readPosition(ctx, prober, place.Table, c, r)
				if err != nil {
					return nil, err
				}
				problem, statements = checkPosition(s, place.Table, c, r, at)
			}
			if problem != "" {
				all = append(all, Collision{place.View.Record, place.Qualify(c.Name), problem, statements})
			}
		}
	}
	return all, nil
}

// advanceOwnSequences returns the statements that advance a table's PostgreSQL sequences which are behind its rows, as after a
// restore. It applies only to a pact without a partner.
//
// Such a pact does not say which database has which range, so the range is taken from the sequence's own bounds. Only the
// source's sequence has no bounds. Its range ends below the partners' ids.
func advanceOwnSequences(ctx context.Context, db sqlschema.Database, s *sqlschema.Schema, place *Place) (statements []string, err error) {
	prober, ok := db.(sqlschema.Prober)
	if !ok || len(place.View.Members)+len(place.View.Former) > 1 || place.New || place.SendsOnly() {
		return nil, nil
	}
	for _, f := range ordered(place.View) {
		c := place.Column(f.Name)
		if c == nil || c.Sequence == nil || c.Generate != sqlschema.GenerateSequence || f.Column == nil {
			continue
		}
		r := ownRange(s, place.Table, f, c)
		at, err := readPosition(ctx, prober, place.Table, c, r)
		if err != nil {
			return nil, err
		}
		if at.isBehind() {
			statements = append(statements, s.Advance(place.Table, c, r))
		}
	}
	return statements, nil
}

// NeedsRangeCheck reports whether a TRUNCATE may have restarted a sequence of the places in a way that the connector cannot repair: a
// PostgreSQL sequence that the user may not advance, or a MySQL counter that is below the partners' ids. It makes no query.
func NeedsRangeCheck(s *sqlschema.Schema, places []*Place) bool {
	for _, place := range families(places) {
		for _, f := range ordered(place.View) {
			c := place.Column(f.Name)
			if c == nil || c.Sequence == nil || f.Column == nil || place.SendsOnly() {
				continue
			}
			first := cmp.Or(f.Column.PartnerIDs, defaultPartnerIDs(s.Dialect, s.IDMax(place.Table, c)))
			if c.Sequence.ReadOnly || s.Dialect == sqlkit.MySQL && c.Sequence.Next < first {
				return true
			}
		}
	}
	return false
}

// ownRange returns the range of a PostgreSQL sequence in a pact without a partner; see advanceOwnSequences.
func ownRange(s *sqlschema.Schema, t *sqlschema.Table, f *pact.Field, c *sqlschema.Column) sqlschema.Range {
	r := sqlschema.Range{Min: c.Sequence.Min, Max: c.Sequence.Max}
	if first := cmp.Or(f.Column.PartnerIDs, defaultPartnerIDs(s.Dialect, s.IDMax(t, c))); r.Min < first {
		r.Max = min(r.Max, first-1)
	}
	return r
}

// findStray returns the collision of a PostgreSQL sequence that has left its range in a pact without a partner, if any. It makes no
// query for a sequence that is in its range.
func findStray(ctx context.Context, db sqlschema.Database, s *sqlschema.Schema, place *Place, f *pact.Field) ([]Collision, error) {
	c := place.Column(f.Name)
	prober, ok := db.(sqlschema.Prober)
	if !ok || len(place.View.Members)+len(place.View.Former) > 1 || place.SendsOnly() || c.Generate != sqlschema.GenerateSequence || f.Column == nil {
		return nil, nil
	}
	r := ownRange(s, place.Table, f, c)
	if c.Sequence.Next <= r.Max || r.Max == c.Sequence.Max {
		return nil, nil
	}
	at, err := readPosition(ctx, prober, place.Table, c, r)
	if problem, statements := checkPosition(s, place.Table, c, r, at); err == nil && problem != "" {
		return []Collision{{place.View.Record, place.Qualify(c.Name), problem, statements}}, nil
	}
	return nil, err
}

// offsetOf returns a site's auto_increment_offset, by which MySQL sites interleave their ids. If both servers already
// interleave, the current offset stays.
//
// The setting applies to a whole server, so it follows from the pact's first table, and a table that another site adds later
// does not change it. During such a change, the two servers would generate the same ids until both had the new setting and all
// applications had reconnected.
func offsetOf(s *sqlschema.Schema, place *Place, role Role) int {
	sites := slices.Sorted(slices.Values(slices.Concat(place.View.Members, place.View.Former)))
	interleavesWith := func(other *sqlschema.Schema) bool {
		return s.Step == len(sites) && other.Step == s.Step && other.Offset != s.Offset && max(s.Offset, other.Offset) <= s.Step
	}
	if role.Other != nil && interleavesWith(role.Other) {
		return s.Offset
	}
	if first := place.View.Whole().Table; first != nil {
		sites = withFirst(sites, first.Site)
	}
	return 1 + slices.Index(sites, cmp.Or(place.Site, role.Site))
}

// withFirst returns first, followed by the other items of list. It modifies list.
func withFirst[T comparable](list []T, first T) []T {
	return append([]T{first}, slices.DeleteFunc(list, func(item T) bool { return item == first })...)
}

// checkRange checks that the sequence of c is confined to r. If it is not, checkRange returns the problem, and the statements
// that solve it, if any. isSource is true at the source, which needs no bounds if it keeps its numbers. moved has the ranges of
// the sequences that are already planned to move, by name, and checkRange adds to it.
func checkRange(s *sqlschema.Schema, t *sqlschema.Table, c *sqlschema.Column, r sqlschema.Range, isSource bool, moved map[string]sqlschema.Range) (problem string, statements []string) {
	q := c.Sequence
	earlier, isMoved := moved[q.Name]
	switch {
	case isSource && s.Dialect != sqlkit.MySQL:
		return "", nil
	case c.Generate != sqlschema.GenerateSequence && q.Min > 1:
		return "", nil
	case c.Generate != sqlschema.GenerateSequence:
		return "come from a sequence in an expression; give the sequence a MINVALUE that no other side reaches", nil
	case isMoved && earlier.Min >= r.Min && earlier.Max <= r.Max:
		return problemRange, []string{s.Advance(t, c, earlier)}
	case isMoved:
		return "come from a sequence that other columns need in another range; give the column its own sequence", nil
	case s.Keeps(q, r):
		if s.Dialect == sqlkit.Postgres {
			return "", nil
		}
	case q.Fixed && q.KeyClause == "":
		return problemRange + ", because a table without AUTOINCREMENT cannot be given a range; " +
			"create the table again with INTEGER PRIMARY KEY AUTOINCREMENT", nil
	default:
		if problem, statements = problemRange, s.Move(t, c, r); q.Name != "" {
			moved[q.Name] = r
		}
	}
	if interleave := s.Interleave(r); interleave != "" {
		return cmp.Or(problem, problemInterleave), append(statements, interleave)
	}
	return problem, statements
}

// position compares a sequence with the rows of its table. highest is the column's highest id within the site's range, and is
// valid only if hasRows is true. next is the next number of the sequence.
type position struct {
	highest, next int64
	hasRows       bool
}

// isBehind reports whether the sequence will generate an id that is not above all existing ids.
func (at position) isBehind() bool { return at.next != 0 && at.hasRows && at.highest >= at.next }

// readPosition reads the highest id first, and the sequence afterward. In the opposite order, a sequence that is in use could
// seem to be behind.
func readPosition(ctx context.Context, db sqlschema.Prober, t *sqlschema.Table, c *sqlschema.Column, r sqlschema.Range) (at position, err error) {
	if at.highest, at.hasRows, err = db.Highest(ctx, t, c, r); err != nil {
		return at, err
	}
	at.next, err = db.Next(ctx, c.Sequence)
	return at, err
}

// checkPosition checks the next number of a PostgreSQL sequence. It must be above the highest id in the range r, and must not be
// in the last 5% of r or beyond it.
func checkPosition(s *sqlschema.Schema, t *sqlschema.Table, c *sqlschema.Column, r sqlschema.Range, at position) (problem string, statements []string) {
	low := r.Max - (r.Max-r.Min)/20
	switch {
	case at.next == 0:
	case at.isBehind():
		return "will collide with rows that the table has, because the sequence is behind", []string{s.Advance(t, c, r)}
	// The sequence has been set beyond its range, as setval(max(id)) does if the table has a partner's rows.
	case at.next > r.Max && at.highest < low:
		return problemRange, []string{s.Rewind(t, c, r)}
	case at.next > low:
		return fmt.Sprintf("are about to leave this side's range, which ends at %d; widen the column at all sides, and create the sync again, which chooses new ranges", r.Max), nil
	}
	return "", nil
}
