package csv

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv/reformat"
	"github.com/entente-sync/entente/connectors/csv/sheet"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxPairs limits the comparisons of each row with each candidate. Rows beyond it are held.
const maxPairs = 250_000

// line is a row while its key is determined.
type line struct {
	row   *sheet.Row
	cells []string
	key   connectors.Key
	keyed bool // the key is valid
}

// party is a row of the new or the previous version whose counterpart is sought.
type party struct {
	line   *line          // in the new version
	key    connectors.Key // in the previous one
	known  *knownRow
	group  string   // the fingerprints of the key columns
	prints []string // those of the other columns
	paired bool
}

// rekey gives the rows whose key cells a spreadsheet has changed the keys that they had before. Several keys may
// have become one text, such as 4.00638E+12, so the order and the other cells decide. A row that remains ambiguous
// becomes malformed, which also keeps its candidates from being deleted.
func (v *version) rekey(lines []line, old *baseline) {
	rows, candidates := v.parties(lines, old)
	if len(rows) == 0 {
		return
	}
	byGroup := func(p *party) string { return p.group }
	groups := groupBy(candidates, byGroup)
	for group, rows := range groupBy(rows, byGroup) {
		if candidates := groups[group]; !v.pairInOrder(rows, candidates) {
			v.pairEqual(rows, candidates)
			v.pairSimilar(unpaired(rows), unpaired(candidates))
		}
	}
	irregular := slices.DeleteFunc(unpaired(candidates), func(p *party) bool { return !v.hasIrregularKey(p.known) })
	v.pairSimilar(unpaired(rows), irregular)
	irregular = unpaired(irregular)
	rows = unpaired(rows)
	for group, candidates := range groups {
		groups[group] = unpaired(candidates)
	}
	for _, row := range rows {
		mayBe := func(c *party) bool { return c.key != row.line.key && v.fits(row, c) }
		if slices.ContainsFunc(groups[row.group], mayBe) || slices.ContainsFunc(irregular[:min(len(irregular), maxPairs/len(rows))], mayBe) {
			row.line.row = withProblem(row.line.row, "a spreadsheet has changed the key, which may now be that of several rows")
		}
	}
}

// parties returns the rows whose key is new or may be another row's, and the previous rows that they may be. Both
// are in the order of their files.
func (v *version) parties(lines []line, old *baseline) (rows, candidates []*party) {
	count := make(map[connectors.Key]int, len(lines))
	for _, l := range lines {
		if l.keyed && l.row.Problem == "" {
			count[l.key]++
		}
	}
	missing, disputed := false, map[connectors.Key]bool{}
	for key := range old.Rows {
		if count[key] == 0 {
			missing = true
			if reformat.HasZeroOrPlus(string(key)) { // 7 may be a row of its own, or the former 007
				disputed[connectors.Key(strings.TrimLeft(string(key), "+0"))] = true
			}
		}
	}
	if !missing || slices.ContainsFunc(v.Key, func(name string) bool { return v.column(name).old < 0 }) {
		return nil, nil
	}
	for i := range lines {
		if l := &lines[i]; l.keyed && l.row.Problem == "" && (old.Rows[l.key] == nil || count[l.key] > 1 || disputed[l.key]) {
			rows = append(rows, v.newParty(&party{line: l}, func(i int) string { return l.cells[i] }))
		}
	}
	for _, key := range old.Keys {
		if known := old.Rows[key]; rows != nil && known != nil && (count[key] != 1 || disputed[key]) {
			candidates = append(candidates, v.newParty(&party{key: key, known: known}, func(i int) string { return known.Cells[v.layout[i].old] }))
		}
	}
	return rows, candidates
}

// newParty sets the fingerprints of p, whose cells are returned by position in the new version.
func (v *version) newParty(p *party, cell func(int) string) *party {
	for i := range v.layout {
		switch c := &v.layout[i]; {
		case c.old < 0:
		case slices.Contains(v.Key, c.title):
			p.group += reformat.Fingerprint(v.unescape(c.title, cell(i))) + "\x00"
		default:
			p.prints = append(p.prints, reformat.Fingerprint(v.unescape(c.title, cell(i))))
		}
	}
	return p
}

func (p *party) signature() string { return strings.Join(p.prints, "\x00") }

func (v *version) hasIrregularKey(row *knownRow) bool {
	return slices.ContainsFunc(v.Key, func(name string) bool { return reformat.IsIrregular(row.Cells[v.column(name).old]) })
}

// fits reports whether a spreadsheet may have made the key of a row from that of a candidate.
func (v *version) fits(row, candidate *party) bool {
	return !slices.ContainsFunc(v.Key, func(name string) bool {
		i := v.columns[name]
		return !v.layout[i].keeps(candidate.known, row.line.cells[i])
	})
}

func pair(row, candidate *party) {
	row.line.key, row.paired, candidate.paired = candidate.key, true, true
}

// pairInOrder pairs all rows by position, and reports whether it did. It does not if a row seems to have moved.
func (v *version) pairInOrder(rows, candidates []*party) bool {
	if len(rows) != len(candidates) {
		return false
	}
	changed, left := 0, map[string]bool{}
	for i, row := range rows {
		if !v.fits(row, candidates[i]) {
			return false
		}
		if !slices.Equal(row.prints, candidates[i].prints) {
			changed, left[candidates[i].signature()] = changed+1, true
		}
	}
	for i, row := range rows {
		if !slices.Equal(row.prints, candidates[i].prints) && left[row.signature()] {
			return false
		}
	}
	if len(rows) > 1 && 2*changed > len(rows) {
		return false
	}
	for i, row := range rows {
		pair(row, candidates[i])
	}
	return true
}

// pairEqual pairs the rows whose other cells are unchanged.
func (v *version) pairEqual(rows, candidates []*party) {
	equal := groupBy(candidates, (*party).signature)
	for signature, rows := range groupBy(rows, (*party).signature) {
		v.pairInOrder(rows, equal[signature])
	}
}

// pairSimilar pairs a row and a candidate if each has more cells in common with the other than with any third.
func (v *version) pairSimilar(rows, candidates []*party) {
	if len(rows)*len(candidates) > maxPairs {
		return
	}
	type favorite struct {
		party *party // nil in a tie
		score int
	}
	favorites := map[*party]favorite{}
	offer := func(to, other *party, score int) {
		if best := favorites[to].score; score > best {
			favorites[to] = favorite{other, score}
		} else if score == best {
			favorites[to] = favorite{nil, score}
		}
	}
	for _, row := range rows {
		for _, candidate := range candidates {
			if !v.fits(row, candidate) {
				continue
			}
			score := 1
			if row.line.key == candidate.key {
				score++ // decides a tie
			}
			for i, text := range row.prints {
				if text == candidate.prints[i] {
					score += 2
				}
			}
			offer(row, candidate, score)
			offer(candidate, row, score)
		}
	}
	for _, row := range rows {
		if candidate := favorites[row].party; candidate != nil && favorites[candidate].party == row {
			pair(row, candidate)
		}
	}
}

func groupBy(parties []*party, name func(*party) string) map[string][]*party {
	groups := map[string][]*party{}
	for _, p := range parties {
		groups[name(p)] = append(groups[name(p)], p)
	}
	return groups
}

func unpaired(parties []*party) []*party {
	return lists.Without(parties, func(p *party) bool { return p.paired })
}
