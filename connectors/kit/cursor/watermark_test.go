package cursor

import (
	"testing"
	"time"
)

func minute(n int) time.Time { return time.Date(2026, 5, 6, 8, n, 0, 0, time.UTC) }

func TestFirstResponseDecidesNextPass(t *testing.T) {
	var none time.Time
	unknown := none.Add(-time.Minute)
	for name, c := range map[string]struct {
		since  time.Time
		finals []time.Time
		want   time.Time
	}{
		"several pages":             {minute(1), []time.Time{minute(5), minute(9)}, minute(5)},
		"no date":                   {minute(1), []time.Time{unknown, minute(9)}, minute(1)},
		"no date in the first pass": {none, []time.Time{unknown, minute(9)}, none},
		"clock set back":            {minute(5), []time.Time{minute(2)}, minute(2)},
		"no response":               {minute(5), nil, minute(5)},
	} {
		w := Watermark{Since: c.since}
		for _, final := range c.finals {
			w.Observe(final)
			var err error
			if w, err = Decode[Watermark]("desk", 1, Encode(1, w)); err != nil || !w.Since.Equal(c.since) {
				t.Errorf("%s: within the pass: %+v, %v", name, w, err)
			}
		}
		if w.EndPass(); !w.Since.Equal(c.want) || w.InPass {
			t.Errorf("%s: %+v, want a new pass from %s", name, w, c.want)
		}
	}
}

func TestSomeSearchPassesReachBack(t *testing.T) {
	var w Watermark
	for _, pass := range []struct{ usual, want int }{{0, 0}, {14, 14}, {15, -60}, {16, 16}, {10, 10}, {30, -45}, {600, -30}, {601, 601}} {
		w.Observe(minute(pass.usual))
		if w.EndSearchPass(); !w.Since.Equal(minute(pass.want)) {
			t.Errorf("the pass from minute %d starts at %s, want %s", pass.usual, w.Since, minute(pass.want))
		}
	}
}

func TestListedRowsAreKeptWithinTheOverlap(t *testing.T) {
	var w Watermark
	w.Observe(minute(5))
	for n, id := range []string{"old", "tie", "new", "over the limit"} {
		w.MarkListed(id, minute(4+n), 2)
	}
	w.EndPass()
	if len(w.Listed) != 2 || !w.WasListed("tie", minute(5)) || w.WasListed("new", minute(7)) {
		t.Errorf("after the first pass: %v", w.Listed)
	}
	w.Observe(minute(6))
	w.MarkListed("new", minute(7), 2)
	w.EndPass()
	if len(w.Listed) != 1 || !w.WasListed("new", minute(7)) {
		t.Errorf("after the second pass: %v", w.Listed)
	}
}
