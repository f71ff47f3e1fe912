package mysql

import (
	"testing"
	"time"

	"github.com/go-mysql-org/go-mysql/replication"
)

func TestTimeOfAnEvent(t *testing.T) {
	second := time.Unix(1_800_000_000, 0) // on the agent's clock, which is an hour behind
	after := func(millis int) time.Time { return second.Add(time.Duration(millis) * time.Millisecond) }
	rows := &replication.BinlogEvent{Header: &replication.EventHeader{Timestamp: 1_800_003_600}}
	for name, tc := range map[string]struct {
		committedMicros uint64
		opened, arrived time.Time
		want            eventTime
	}{
		"MySQL":                      {1_800_003_600_250_000, after(5000), after(5000), eventTime{at: after(250)}},
		"MariaDB":                    {0, after(-5000), after(300), eventTime{at: after(300)}},
		"a stream that is behind":    {0, after(-5000), after(3000), eventTime{after(999), 999 * time.Millisecond}},
		"a stream that began lately": {0, after(200), after(300), eventTime{after(999), 999 * time.Millisecond}},
	} {
		clock := transactionClock{ahead: time.Hour, opened: tc.opened, committed: after(-9000)}
		clock.observe(&replication.BinlogEvent{Event: &replication.GTIDEvent{OriginalCommitTimestamp: tc.committedMicros}}, tc.arrived)
		if got := clock.timeOf(rows); !got.at.Equal(tc.want.at) || got.uncertainty != tc.want.uncertainty {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
}
