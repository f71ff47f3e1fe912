package core

import (
	"time"

	"github.com/entente-sync/entente/connectors"
)

// minClockCorrection is the smallest clock offset that changes the time of an entry.
// Offsets are estimated from Date headers, so a smaller one is noise.
const minClockCorrection = 2 * time.Second

// entryTime returns the time that the pact stores for the new local entry c. Other sites
// sort by it, so it is at least a millisecond after that of the preceding entry of this
// site. That keeps the source order when a system reports only whole seconds, and when
// the estimate of its clock changes between two reads.
func (t *step) entryTime(rc *recordCtx, l *collectionCtx, c *connectors.Entry) (time.Time, error) {
	at := c.At
	if rc.clockAhead.Abs() >= minClockCorrection {
		at = at.Add(-rc.clockAhead)
	}
	for i := l.position - 1; i >= l.searched && !at.IsZero(); i-- {
		before := &l.observed[i]
		if diff := c.At.Sub(before.At); diff < 0 || diff > maxOrphanTimeDiff {
			break
		}
		child := t.childIDOf(rc, l, before)
		if link, linked := l.entryLinks[before.Key]; linked && !entryKeyReused(&link, before) {
			child = link.Child
		}
		e, sent, err := t.loadEntry(rc, l.rule, child)
		if err != nil {
			return at, err
		}
		if sent && e.site == t.cfg.Site {
			return time.UnixMilli(max(at.UnixMilli(), e.atMillis+1)), nil
		}
	}
	if !at.IsZero() {
		l.searched = l.position
	}
	return at, nil
}
