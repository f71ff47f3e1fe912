// Package align finds the longest common subsequence of two tokenized texts, with bounded time and
// memory.
//
// It imports nothing else of crdt.
package align

// changesMax limits the edit distance of one search, and so its memory to 2 MiB. For texts that
// differ more, only the common prefix and suffix are matched.
const changesMax = 1000

// stepsMax limits the comparisons of all searches of one Matcher.
const stepsMax = 4 << 20

// Match calls Matcher.Match with a fresh budget.
func Match(a, b []string) []int { return new(Matcher).Match(a, b) }

// A Matcher aligns texts within one work budget that all its calls share. When the budget is used
// up, it matches only common prefixes and suffixes. The zero value is ready to use.
type Matcher struct{ steps int }

// Match finds a longest common subsequence of a and b. For each token of a, it returns the index of
// the matching token of b, or -1. The indexes increase. It uses the greedy algorithm of Myers, "An
// O(ND) Difference Algorithm" (1986), whose cost grows with the number of differences.
func (m *Matcher) Match(a, b []string) []int {
	indexes := make([]int, len(a))
	for i := range indexes {
		indexes[i] = -1
	}
	begin, endA, endB := 0, len(a), len(b)
	for ; begin < min(endA, endB) && a[begin] == b[begin]; begin++ {
		indexes[begin] = begin
	}
	for ; begin < min(endA, endB) && a[endA-1] == b[endB-1]; endA, endB = endA-1, endB-1 {
		indexes[endA-1] = endB - 1
	}
	x, y := a[begin:endA], b[begin:endB]
	if len(x) > 0 && len(y) > 0 {
		backtrack(m.search(x, y), len(x), len(y), func(i, j int) { indexes[begin+i] = begin + j })
	}
	return indexes
}

// search extends the furthest-reaching paths through x and y with 0, 1, 2, ... edits until one
// reaches the end. Row d holds the index in x that the diagonals -d-1, -d+1, ..., d+1 had reached
// before edit d. It returns nil if changesMax or the budget is exceeded.
func (m *Matcher) search(x, y []string) (rows [][]int32) {
	row := make([]int32, 2)
	for d := 0; d <= changesMax; d++ {
		rows = append(rows, row)
		next := make([]int32, d+3)
		for n := 0; n <= d; n++ {
			k := 2*n - d
			i, _ := edit(int(row[n]), int(row[n+1]), k, d)
			for ; i < len(x) && i-k < len(y) && x[i] == y[i-k]; i++ {
				m.steps += 1 + len(x[i])/64
			}
			next[n+1] = int32(i)
			if i >= len(x) && i-k >= len(y) {
				return rows
			}
			if m.steps++; m.steps > stepsMax {
				return nil
			}
		}
		row = next
	}
	return nil
}

// edit returns the index in x after edit d on diagonal k, given the reach of the neighboring
// diagonals, and whether the edit inserts a token of y rather than deleting one of x.
func edit(below, above, k, d int) (i int, isInsert bool) {
	if k == -d || k != d && below < above {
		return above, true
	}
	return below + 1, false
}

// backtrack follows the path from its end and calls matched for each pair of matching tokens.
func backtrack(rows [][]int32, i, j int, matched func(i, j int)) {
	for d := len(rows) - 1; d >= 0; d-- {
		k := i - j
		from, isInsert := edit(int(rows[d][(k+d)/2]), int(rows[d][(k+d)/2+1]), k, d)
		for i > from {
			i, j = i-1, j-1
			matched(i, j)
		}
		if isInsert {
			j--
		} else {
			i--
		}
	}
}
