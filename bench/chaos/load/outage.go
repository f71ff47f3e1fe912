package load

import "time"

// outage computes a client's reconnect backoff. This process also serves the disks and proxies. On
// a busy machine, handshakes without a pause would starve them and prevent the hub from electing a
// leader.
type outage struct{ since time.Time }

// pause returns the time to wait after an attempt: a quarter of the time since the last successful
// one, within limits.
func (o *outage) pause(served bool) time.Duration {
	if served || o.since.IsZero() {
		o.since = time.Now()
	}
	return min(max(time.Since(o.since)/4, 20*time.Millisecond), 3*time.Second)
}
