package run

import (
	"testing"
	"time"
)

// firstMinutes is a schedule that has the first n minutes of every hour.
type firstMinutes int

func (n firstMinutes) Next(t time.Time) time.Time {
	if next := t.Truncate(time.Minute).Add(time.Minute); next.Minute() < int(n) {
		return next
	}
	return t.Truncate(time.Hour).Add(time.Hour)
}

func TestWhenAScheduledRunEnds(t *testing.T) {
	hour := time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC)
	at := func(seconds int) time.Time { return hour.Add(time.Duration(seconds) * time.Second) }
	for name, c := range map[string]struct {
		minutes firstMinutes
		run     scheduledRun
		now     int
		ends    bool
	}{
		"in its minute":            {1, scheduledRun{began: at(0), listedAt: at(2)}, 59, false},
		"caught up":                {1, scheduledRun{began: at(0), listedAt: at(2)}, 60, true},
		"in a later minute":        {10, scheduledRun{began: at(0), listedAt: at(2)}, 599, false},
		"after the last minute":    {10, scheduledRun{began: at(0), listedAt: at(2)}, 600, true},
		"just resumed":             {1, scheduledRun{began: at(900), listedAt: at(902)}, 930, false},
		"the system is down":       {1, scheduledRun{began: at(0), listedAt: at(-3000)}, 900, false},
		"the hub is down":          {1, scheduledRun{began: at(0), listedAt: at(2), waiting: true}, 900, false},
		"changes are left":         {1, scheduledRun{began: at(0), listedAt: at(2), pending: 3, progressAt: at(800)}, 900, false},
		"the last ones keep still": {1, scheduledRun{began: at(0), listedAt: at(2), pending: 3, progressAt: at(500)}, 900, true},
	} {
		if next, ends := c.run.nextRun(c.minutes, at(c.now)); ends != c.ends || ends && !next.Equal(at(3600)) {
			t.Errorf("%s: ends %v, next at %s", name, ends, next)
		}
	}
}
