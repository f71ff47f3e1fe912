//go:build servers

package leak_test

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/entente-sync/entente/bench/perf/report"
)

// TestLeakSearch runs the same workload and the same search with and without encryption. With -v, it
// prints what it found where.
func TestLeakSearch(t *testing.T) {
	size := 10_000
	if testing.Short() {
		size = 1_000
	}
	for name, encrypted := range map[string]bool{"encryption on": true, "encryption off": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all, seen := runWorkload(t, size, encrypted)
			if shared := slices.DeleteFunc(slices.Clone(all), func(t *token) bool { return !t.kind.isShared() }); len(shared) < size {
				t.Fatalf("the workload has %d shared tokens, want %d", len(shared), size)
			}
			checkEvidence(t, seen)
			m := newMatcher()
			for _, tok := range all {
				m.addAllForms(tok)
			}
			found := findings{}
			for _, where := range places {
				found[where] = map[hit]bool{}
				for _, text := range seen[where] {
					m.search(text, found[where])
				}
			}
			t.Logf("tokens found, of %d:\n%s", len(all), found.table(all, seen))
			found.check(t, all, encrypted)
		})
	}
}

// checkEvidence checks that each place was collected, and that the workload used the hub as intended.
func checkEvidence(t *testing.T, seen evidence) {
	require := func(where place, want string) {
		if !slices.ContainsFunc(seen[where], func(text []byte) bool { return bytes.Contains(text, []byte(want)) }) {
			t.Errorf("%s: %q is missing", where, want)
		}
	}
	for _, where := range places {
		if where != placeLog {
			require(where, string(ticketsPact))
		}
	}
	require(placeLog, "level=DEBUG")
	require(placeSent, "/History")
	require(placeSent, "/Reseed")
}

// findings holds the hits in each place.
type findings map[place]map[hit]bool

// expectation is whether a form of a token may be found in a place.
type expectation int

const (
	forbidden expectation = iota
	allowed
	required
)

func expect(t *token, f form, where place, encrypted bool) expectation {
	hasOps := where != placeLog && where != placeMetrics
	inTransit := where == placeSent || where == placeReceived
	switch {
	case f == formKeyed && len(t.ids) > 0 && hasOps:
		return required
	case f == formKeyed:
		return allowed
	case encrypted || !hasOps || !t.kind.isShared():
		return forbidden
	case t.kind == kindFileContent && f == formHash: // in the attachment's entry
		return required
	case t.kind == kindFileContent && !inTransit: // the hub relays files and does not store them
		return forbidden
	case f == formPlain:
		return required
	}
	return forbidden
}

func (fs findings) check(t *testing.T, all []*token, encrypted bool) {
	type group struct {
		where place
		kind  kind
		form  form
		found bool
	}
	wrong := map[group][]string{}
	for _, where := range places {
		for _, tok := range all {
			for _, f := range forms {
				found := fs[where][hit{tok, f}]
				if e := expect(tok, f, where, encrypted); found && e == forbidden || !found && e == required {
					g := group{where, tok.kind, f, found}
					wrong[g] = append(wrong[g], tok.text)
				}
			}
		}
	}
	for g, texts := range wrong {
		problem := "are missing"
		if g.found {
			problem = "have leaked"
		}
		t.Errorf("%s: %d tokens %s (%s; %s), such as %s", g.where, len(texts), problem, g.kind, g.form, texts[0])
	}
}

// table counts the plain tokens of each kind, and the other forms of all tokens, in each place.
func (fs findings) table(all []*token, seen evidence) string {
	header, sizes := []string{"kind or form", "tokens"}, []string{"kB searched", ""}
	for _, where := range places {
		n := 0
		for _, text := range seen[where] {
			n += len(text)
		}
		header, sizes = append(header, string(where)), append(sizes, strconv.Itoa(n/1000))
	}
	rows := [][]string{header}
	addRow := func(name any, f form, include func(*token) bool) {
		selected := slices.DeleteFunc(slices.Clone(all), func(t *token) bool { return !include(t) })
		row := []string{fmt.Sprint(name), strconv.Itoa(len(selected))}
		for _, where := range places {
			n := 0
			for _, t := range selected {
				if fs[where][hit{t, f}] {
					n++
				}
			}
			row = append(row, strconv.Itoa(n))
		}
		rows = append(rows, row)
	}
	for _, k := range kinds {
		addRow(k, formPlain, func(t *token) bool { return t.kind == k })
	}
	for _, f := range forms {
		addRow("all, "+f, f, func(t *token) bool { return len(t.ids) > 0 || f != formKeyed && f != formUnkeyed })
	}
	return report.Table(append(rows, sizes))
}
