package state

import (
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state/command"
)

// The history has no rows of its own. A replaced version stays in its change row, and its successor
// links to it. Queries follow these links from the current version. Pruning goes through the change
// rows in feed order, and buries the versions to which expired rows link.

// DayMillis is the length of one day of a pact's history_days.
const DayMillis int64 = 24 * 60 * 60 * 1000

// history is the range in which a pact keeps replaced versions. It affects neither the merge rules nor
// the digests.
type history struct {
	since int64       // earliest time that can be queried; see horizon
	head  crdt.Offset // head when the history started; it contains only later offsets
	days  int64
}

// beginEntry advances the clock to the time of the entry being applied.
func (m *Machine) beginEntry(millis int64) {
	m.now = millis
	day := m.clock / DayMillis
	if m.historyPacts > 0 {
		m.clock = max(m.clock, millis)
	}
	if m.clock/DayMillis != day {
		for _, p := range m.pacts {
			p.expireHistory(m.clock, &m.dirty)
		}
	}
}

// configureHistory starts, stops or resizes a pact's history. Raising the number of days does not
// move the horizon back, since older versions may already be pruned.
func (m *Machine) configureHistory(p *pactState, days int) {
	switch {
	case days <= 0 && p.history != nil:
		p.history = nil
		if m.historyPacts--; m.historyPacts == 0 {
			m.clock = 0
		}
	case days > 0 && p.history == nil:
		m.historyPacts++
		m.clock = max(m.clock, m.now, 1)
		p.history = &history{since: m.clock, head: p.head, days: int64(days)}
	case days > 0:
		p.history.since = p.history.horizon(m.clock)
		p.history.days = int64(days)
	}
}

// hasHistory reports whether a register of the record belongs in a history. Only the newest version is of
// use for an agent's attestation, for its private shadow digests, and for an erasure.
func (r *record) hasHistory(key *crdt.Key) bool {
	return !r.erased && !key.IsAttestation() && !key.Field.IsPrivate() && !key.Field.IsErasure()
}

// keepsHistory reports whether the replaced versions of a register are kept.
func (r *record) keepsHistory(key *crdt.Key) bool { return r.pact.history != nil && r.hasHistory(key) }

// horizon returns the earliest time that can be queried.
func (h *history) horizon(clock int64) int64 { return max(h.since, clock-h.days*DayMillis) }

// pruning is the progress of burying the expired versions of a pact.
type pruning struct {
	done     crdt.Offset // the change rows up to here link to no version any more
	lastLink crdt.Offset // the newest change row with a link
	dueAfter int64       // no row after done has an earlier time
}

func (p *pruning) isPending() bool { return p.done < p.lastLink }

// addLink records that the newest change row links to a replaced version.
func (p *pruning) addLink(row crdt.Offset) {
	if !p.isPending() {
		p.done, p.dueAfter = row-1, 0
	}
	p.lastLink = row
}

// The work of pruning is counted in change rows, where a large row counts once for each pruneRowBytes.
const (
	pruneRowBytes = 4 << 10
	// pruneRowsPerOp makes pruning keep up with a busy pact, and pruneRowsPerAudit covers the idle ones.
	pruneRowsPerOp    = 2
	pruneRowsPerAudit = 2048
)

// pruneHistories does the share of pruning that falls to an entry, before its commands are applied.
func pruneHistories(m *Machine, commands []command.Command) {
	for _, c := range commands {
		switch c := c.(type) {
		case *command.Publish:
			if p := m.pacts[c.Pact]; p != nil {
				m.beginMerge().prune(p, pruneRowsPerOp*len(c.Ops))
			}
		case *command.Audit:
			budget := pruneRowsPerAudit
			for _, name := range m.pactNames() {
				budget = m.beginMerge().prune(m.pacts[name], budget)
			}
		}
	}
}

// isExpired reports whether no query can follow the links of a change row.
func (p *pactState) isExpired(row crdt.Offset, millis, clock int64) bool {
	return p.history == nil || row <= p.history.head || millis < p.history.horizon(clock)
}

// prune buries versions that were replaced before the horizon, and returns the rest of the budget.
// Every register keeps the version that was current at the horizon, and all later ones.
func (mg *merger) prune(p *pactState, budget int) int {
	if budget <= 0 || !p.pruning.isPending() || !p.isExpired(p.pruning.done+1, p.pruning.dueAfter, mg.clock) {
		return budget
	}
	mg.flush()
	name, done := p.pact.Name, p.head
	var expired []storedVersion // those whose links have expired
	mg.ok(scanRows(mg.read(), pactKey(kindChange, name), numberKey(kindChange, name, p.pruning.done+1), func(key, content []byte, _ rowSum) error {
		_, rest := splitKey(key)
		c, err := decodeChange(crdt.Offset(rest.Fixed64()), content)
		if err != nil {
			return err
		}
		if budget <= 0 || !p.isExpired(c.first, c.millis, mg.clock) {
			done, p.pruning.dueAfter = c.first-1, c.millis
			return errStop
		}
		budget -= 1 + len(content)/pruneRowBytes
		for _, v := range c.versions {
			if v.linked {
				expired = append(expired, v)
			}
		}
		return nil
	}))
	p.pruning.done = done
	for _, v := range expired {
		mg.bury(p, v.replaced, v.replacedSize)
	}
	mg.dirty.markPact(name)
	return budget
}
