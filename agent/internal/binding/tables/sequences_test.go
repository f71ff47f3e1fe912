package tables

import (
	"math"
	"testing"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
)

func TestPartnerIDs(t *testing.T) {
	for _, c := range []struct{ next, limit, want int64 }{
		{400, math.MaxInt32, 1e9},
		{400, math.MaxUint32, 1e9},
		{400, math.MaxInt64, 1e15},
		{400, math.MaxInt16, 10_000},
		{7, 255, 100},
		{9e8, math.MaxInt32, 1_523_741_823},
		{5e18, math.MaxInt64, 5e18 + 1e15},
	} {
		if got := PartnerIDs(sqlkit.Postgres, c.next, c.limit); got != c.want {
			t.Errorf("PartnerIDs(%d, %d) = %d, want %d", c.next, c.limit, got, c.want)
		}
	}
}

// counter generates ids as a database with a range does.
type counter struct {
	dialect sqlkit.Dialect
	sqlschema.Range
	next int64
}

func (c *counter) generate() int64 {
	for c.dialect == sqlkit.MySQL && c.Step > 1 && c.next%int64(c.Step) != int64(c.Offset%c.Step) {
		c.next++
	}
	c.next++
	return c.next - 1
}

func (c *counter) insert(id int64) {
	if c.dialect != sqlkit.Postgres {
		c.next = max(c.next, id+1)
	}
}

// In each round, all sites generate an id before they receive the others'.
func TestRangesNeverCollide(t *testing.T) {
	const pg, my, lite = sqlkit.Postgres, sqlkit.MySQL, sqlkit.SQLite
	for _, dialects := range [][]sqlkit.Dialect{
		{pg, pg},
		{pg, my},
		{pg, lite},
		{my, pg},
		{my, my},
		{lite, pg},
		{pg, my, pg},
		{pg, pg, lite},
		{pg, my, my},
		{my, pg, my, pg},
		{lite, pg, pg},
		{pg, pg, pg, pg, pg, pg, pg, pg, pg, pg, pg},
	} {
		for _, limit := range []int64{math.MaxUint16, math.MaxInt32, math.MaxInt64} {
			if limit == math.MaxUint16 && len(dialects) > 4 {
				continue // so many sites would use up their ranges
			}
			var sites []*counter
			for i, d := range dialects {
				r, problem := share{source: dialects[0], local: d, index: i, sites: len(dialects), first: PartnerIDs(dialects[0], 1, limit), limit: limit}.idRange()
				if problem != "" {
					t.Fatalf("%v: site %d: %s", dialects, i, problem)
				}
				sites = append(sites, &counter{d, r, r.Min})
			}
			used := map[int64]bool{}
			for round := range 4 {
				var ids []int64
				for i, c := range sites {
					for range 1 + (round+i)%2 {
						id := c.generate()
						if used[id] || id > limit || id < -limit || c.dialect == pg && id > c.Max {
							t.Fatalf("%v: site %d generated %d, which is taken or out of range", dialects, i, id)
						}
						used[id], ids = true, append(ids, id)
					}
				}
				for _, c := range sites {
					for _, id := range ids {
						c.insert(id)
					}
				}
			}
		}
	}
}

func TestUnsafeArrangementsAreNamed(t *testing.T) {
	for _, s := range []share{
		{source: sqlkit.SQLite, local: sqlkit.SQLite, first: 1e9, limit: math.MaxInt64},
		{source: sqlkit.SQLite, local: sqlkit.MySQL, first: 1e9, limit: math.MaxInt64},
		{source: sqlkit.MySQL, local: sqlkit.SQLite, first: 1e9, limit: math.MaxInt64},
		{source: sqlkit.Postgres, local: sqlkit.Postgres, first: 1e15, limit: math.MaxInt32},
	} {
		s.index, s.sites = 1, 2
		if r, problem := s.idRange(); problem == "" {
			t.Errorf("%+v has the range %v", s, r)
		}
	}
}
