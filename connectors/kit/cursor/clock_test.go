package cursor

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors/kit/httpx"
)

func TestClock(t *testing.T) {
	system := time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)
	local := system.Add(72 * time.Hour) // the local clock's offset must not matter
	const noDate = -1
	// All times are in seconds.
	type poll struct{ at, newest, date, want int }
	for name, polls := range map[string][]poll{
		"date header":         {{0, 0, 2, -3}, {1, 0, 60, 0}},
		"no date header":      {{0, 0, noDate, -5}, {3, 0, noDate, -2}, {5, 0, noDate, 0}, {9, 0, noDate, 0}},
		"rare polls":          {{0, 0, noDate, -5}, {3600, 0, noDate, 0}},
		"a newer row":         {{0, 0, noDate, -5}, {10, 9, noDate, 5}, {14, 9, noDate, 9}},
		"clock was corrected": {{0, 0, noDate, -5}, {3600, 100, noDate, 95}, {3605, 100, noDate, 100}},
	} {
		c := Clock{Overlap: 5 * time.Second}
		for i, p := range polls {
			now := local.Add(time.Duration(p.at) * time.Second)
			resp, newest := &httpx.Response{Sent: now, Received: now}, system.Add(time.Duration(p.newest)*time.Second)
			if p.date != noDate {
				resp.Date = system.Add(time.Duration(p.date) * time.Second)
			}
			if got := int(c.Final(resp, time.Time{}, newest).Sub(system).Seconds()); got != p.want {
				t.Errorf("%s, poll %d: watermark %d, want %d", name, i, got, p.want)
			}
		}
	}
}
