package load

import "time"

// outage paces the dials of one client. Disks and links are served by this very
// process: on a busy machine, handshakes without a pause would starve them, and so keep
// the hub from ever electing the leader that ends the handshakes.
type outage struct{ since time.Time }

// pause returns how long to wait after a call that was served, or not: a quarter of
// the time for which none was, within bounds.
func (o *outage) pause(served bool) time.Duration {
	if served || o.since.IsZero() {
		o.since = time.Now()
	}
	return min(max(time.Since(o.since)/4, 20*time.Millisecond), 3*time.Second)
}
