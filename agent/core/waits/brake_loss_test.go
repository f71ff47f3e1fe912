package waits

import (
	"slices"
	"testing"
	"time"

	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

func TestCountOfLostRows(t *testing.T) {
	// A step waits, inserts rows, and then deletes some of the oldest and some of the newest rows.
	type step struct {
		wait                time.Duration
		add, oldest, newest int
	}
	churn := slices.Repeat([]step{{wait: time.Second, add: 2, newest: 2}}, 2000)
	for name, c := range map[string]struct {
		rows  int
		steps []step
		want  bool
	}{
		"half":                     {100, []step{{oldest: 50}}, false},
		"over half":                {100, []step{{oldest: 51}}, true},
		"19 rows":                  {19, []step{{oldest: 19}}, false},
		"20 rows":                  {20, []step{{oldest: 20}}, true},
		"rows of this minute":      {2, []step{{oldest: 1}, {add: 500, newest: 251}}, true},
		"old and new rows":         {100, []step{{oldest: 1}, {add: 100, oldest: 40, newest: 70}}, true},
		"small statements":         {60, []step{{oldest: 15}, {wait: 25 * time.Minute, oldest: 15}, {wait: 25 * time.Minute, oldest: 1}}, true},
		"new rows hide nothing":    {40, []step{{oldest: 15}, {add: 1000, oldest: 6}}, true},
		"across two full hours":    {61, []step{{oldest: 1}, {wait: 58 * time.Minute, oldest: 20}, {wait: 4 * time.Minute, oldest: 15}}, true},
		"over more than an hour":   {100, []step{{oldest: 40}, {wait: 61 * time.Minute, oldest: 29}}, false},
		"rows that come and go":    {40, churn, false},
		"a load among those rows":  {10, slices.Concat(churn, []step{{add: 40, newest: 1}}, churn, []step{{newest: 30}}), true},
		"a loss before those rows": {40, slices.Concat([]step{{oldest: 15}}, churn, []step{{oldest: 6}}), true},
	} {
		l, arrived, got := losses{Brake: &agentv1.Brake{}}, make([]int64, c.rows), false
		for _, s := range c.steps {
			l.now += s.wait.Milliseconds() + 1
			l.Spans = recentSpans(l.Spans, l.now)
			arrived = append(arrived, slices.Repeat([]int64{l.now}, s.add)...)
			for n := range s.oldest + s.newest {
				i := len(arrived) - 1
				if n < s.oldest {
					i = 0
				}
				l.rows = int64(len(arrived))
				got = l.count(arrived[i]) != nil || got
				arrived = slices.Delete(arrived, i, i+1)
			}
		}
		if got != c.want || len(l.Spans) > maxSpans {
			t.Errorf("%s: got %t with %d spans", name, got, len(l.Spans))
		}
	}
}
