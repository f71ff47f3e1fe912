package waits

import (
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/table"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// The refusals of one kind of write form a group, because they often have one cause. A group retries
// one hold at a time as a probe, so its cost does not depend on its size. Each retry that succeeds
// releases a few more. If the cause is gone for all, that empties the group in a few rounds. If it was
// gone for one, little is wasted.

const (
	// The delay between probes grows with the time since the group's newest refusal, within these limits.
	minDeniedDelay, maxDeniedDelay   = 5 * time.Second, 5 * time.Minute
	minInvalidDelay, maxInvalidDelay = 30 * time.Second, 30 * time.Minute

	// releasesPerSuccess is how many holds a successful retry releases.
	releasesPerSuccess = 4
	// restartProbes is how many holds of each group ProbeAll releases.
	restartProbes = 16
	// Hint starts at most hintBurst probes of a group at once, and then one per hintIntervalMillis.
	hintBurst, hintIntervalMillis = 3, 5 * 60 * 1000
)

const deniedPrefix, invalidPrefix, blockedPrefix = "denied ", "invalid ", "blocked "

func groupOf(c RefusalCause) string {
	if c.Denied {
		return deniedPrefix + c.Subject
	}
	if c.Blocked {
		return blockedPrefix + c.Subject
	}
	return invalidPrefix + c.Subject
}

// probeDelay returns the milliseconds until the next probe of a group whose newest refusal has the given age.
func probeDelay(group string, ageMillis int64) int64 {
	if strings.HasPrefix(group, deniedPrefix) {
		return min(max(ageMillis/2, minDeniedDelay.Milliseconds()), maxDeniedDelay.Milliseconds())
	}
	return min(max(ageMillis, minInvalidDelay.Milliseconds()), maxInvalidDelay.Milliseconds())
}

// joinGroup schedules the next probe of the group of h, and the timer of h.
func joinGroup(t *txn.Txn, h *Hold) error {
	r := &h.Refusal
	row := table.RefusalGroups.At(h.System, r.Group)
	g, known, err := row.Get(t.Tx)
	if err != nil {
		return err
	}
	g.NewestMillis = min(max(g.NewestMillis, r.FirstMillis), t.Now)
	if next := t.Now + probeDelay(r.Group, t.Now-g.NewestMillis); !known || next < g.ProbeMillis {
		g.ProbeMillis = next
	}
	if err := row.Put(t.Tx, g); err != nil {
		return err
	}
	if at := r.timerMillis(); at != 0 {
		if err := advanceAt(t, h.System, at); err != nil {
			return err
		}
	}
	return advanceAt(t, h.System, g.ProbeMillis)
}

// advanceAt makes [AdvanceRefusals] do its work at atMillis, or earlier.
func advanceAt(t *txn.Txn, system string, atMillis int64) error {
	return UpdateSystemState(t, system, func(st *SystemState) {
		if st.RetryMillis == 0 || atMillis < st.RetryMillis {
			st.RetryMillis = atMillis
		}
	})
}

// HasRefusals reports whether a system may have refused writes.
func HasRefusals(t *txn.Txn, system string) (bool, error) {
	st, err := LoadSystemState(t.Tx, system)
	return err == nil && st.RetryMillis != 0, err
}

// updateGroups calls change for each group of a system. It stores the group if change returns true.
func updateGroups(t *txn.Txn, system string, change func(name string, g *agentv1.RefusalGroup) (bool, error)) error {
	if found, err := HasRefusals(t, system); err != nil || !found {
		return err
	}
	return table.RefusalGroups.Range(system).Scan(t.Tx, func(key table.Key, g *agentv1.RefusalGroup) error {
		if changed, err := change(key.Text(1), g); err != nil || !changed {
			return err
		}
		if err := table.RefusalGroups.At(system, key.Text(1)).Put(t.Tx, g); err != nil {
			return err
		}
		return advanceAt(t, system, t.Now)
	})
}

// noteSuccess releases further holds of the group of h, whose retry has succeeded.
func noteSuccess(t *txn.Txn, h *Hold) error {
	return updateGroups(t, h.System, func(name string, g *agentv1.RefusalGroup) (bool, error) {
		g.Releases += releasesPerSuccess
		return name == h.Refusal.Group, nil
	})
}

// HintRefusals probes the groups whose cause may be gone because one of subjects has changed in some record; see
// Cause.Subject. wrote means that the agent made that change, which also tests the account's rights.
func HintRefusals(t *txn.Txn, system string, wrote bool, subjects ...string) error {
	return updateGroups(t, system, func(name string, g *agentv1.RefusalGroup) (bool, error) {
		_, subject, _ := strings.Cut(name, " ")
		concerned := slices.Contains(subjects, subject) || wrote && strings.HasPrefix(name, deniedPrefix)
		if !IsNotYetDue(t, g.HintedMillis) {
			g.HintedMillis = t.Now
		}
		if !concerned || g.Releases > 0 || g.HintedMillis-t.Now > (hintBurst-1)*hintIntervalMillis {
			return false, nil
		}
		waiting, err := listIndex(t, system, groupIndex(name), 1)
		g.Releases, g.HintedMillis = 1, g.HintedMillis+hintIntervalMillis
		return len(waiting) > 0, err
	})
}

// ProbeAll retries some holds of each group at once. It is for a start, a reload and the end of an outage.
func ProbeAll(t *txn.Txn, system string) error {
	return updateGroups(t, system, func(_ string, g *agentv1.RefusalGroup) (bool, error) {
		g.Releases = max(g.Releases, restartProbes)
		return true, nil
	})
}

// ReleaseAll retries every refused write of a system once.
func ReleaseAll(t *txn.Txn, system string) error {
	return updateGroups(t, system, func(name string, g *agentv1.RefusalGroup) (bool, error) {
		n, err := table.RefusalIndex.Range(system, groupIndex(name)).Count(t.Tx)
		g.Releases = uint64(n)
		return true, err
	})
}

// AdvanceRefusals starts the due retries of a system, and makes holds alert whose quiet period has ended.
func AdvanceRefusals(t *txn.Txn, system string) error {
	st, err := LoadSystemState(t.Tx, system)
	if err != nil || st.RetryMillis == 0 {
		return err
	}
	if !IsNotYetDue(t, st.RetryMillis) {
		if err := advanceNow(t, system); err != nil {
			return err
		}
		if st, err = LoadSystemState(t.Tx, system); err != nil || st.RetryMillis == 0 {
			return err
		}
	}
	t.AddEffect(effect.Wake{AtMillis: st.RetryMillis})
	return nil
}

func advanceNow(t *txn.Txn, system string) error {
	if err := UpdateSystemState(t, system, func(st *SystemState) { st.RetryMillis = 0 }); err != nil {
		return err
	}
	if err := fireTimers(t, system); err != nil {
		return err
	}
	t.RenewBudget()
	return table.RefusalGroups.Range(system).Scan(t.Tx, func(key table.Key, g *agentv1.RefusalGroup) error {
		return advanceGroup(t, system, key.Text(1), g)
	})
}

// fireTimers handles the first holds whose timer has expired.
func fireTimers(t *txn.Txn, system string) error {
	for range maxReleases {
		first, err := listIndex(t, system, timerIndex, 1)
		if err != nil || len(first) == 0 {
			return err
		}
		if at := first[0].Refusal.timerMillis(); at > t.Now {
			return advanceAt(t, system, at)
		}
		if err := fireTimer(t, first[0]); err != nil {
			return err
		}
	}
	return advanceAt(t, system, t.Now)
}

func fireTimer(t *txn.Txn, h Hold) error {
	if r := &h.Refusal; !r.Due && r.RetryMillis == r.timerMillis() {
		r.RetryMillis = 0
		_, err := Release(t, h)
		return err
	}
	if h.Refusal.isBlocked() && t.Now-h.Refusal.FirstMillis < maxBlockedWaitMillis {
		switch busy, err := HasBacklog(t); {
		case err != nil:
			return err
		case busy: // wait for the retry that follows the backlog
			h.Refusal.AlertMillis = max(t.Now+blockedWaitMillis, blockedRetryTime(t.Now-h.Refusal.FirstMillis, t.Now)+retryDurationMillis)
			return OpenHold(t, h)
		}
	}
	h.Quiet, h.Refusal.AlertMillis = false, 0
	if err := OpenHold(t, h); err != nil {
		return err
	}
	if h.IsRefusedCreate() || h.isRefusedEntry() {
		return enqueueParent(t, &h) // to alert the records that wait for this one, or to write the comments that do
	}
	return nil
}

// advanceGroup releases the holds that are due in a group, and deletes a group that is no longer needed.
func advanceGroup(t *txn.Txn, system, name string, g *agentv1.RefusalGroup) error {
	row, probing := table.RefusalGroups.At(system, name), !IsNotYetDue(t, g.ProbeMillis)
	if probing {
		g.Releases, g.ProbeMillis = max(g.Releases, 1), t.Now+probeDelay(name, t.Now-g.NewestMillis)
	}
	if g.Releases == 0 {
		return advanceAt(t, system, g.ProbeMillis)
	}
	if !t.BudgetExhausted() {
		n := int(min(g.Releases, maxReleases))
		waiting, err := listIndex(t, system, groupIndex(name), n)
		if err != nil {
			return err
		}
		if len(waiting) == 0 && probing && !IsNotYetDue(t, g.HintedMillis) {
			return row.Delete(t.Tx)
		}
		for _, h := range waiting {
			if released, err := Release(t, h); err != nil {
				return err
			} else if released {
				g.Releases--
			}
		}
		if len(waiting) < n {
			g.Releases = 0
		}
	}
	if err := row.Put(t.Tx, g); err != nil {
		return err
	}
	if g.Releases > 0 {
		return advanceAt(t, system, t.Now)
	}
	return advanceAt(t, system, g.ProbeMillis)
}
