package waits

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Refused writes of the same kind form a group, because they often have one cause. For example, all comments are denied if the
// agent's account has lost its right to comment. A group retries one hold at a time as a probe, so the cost of a group does
// not depend on its size. Each retry that succeeds releases a few more holds, which means that their writes are retried too.
// If the cause is gone for all holds, that empties the group in a few rounds. If it was gone for only one hold, little is
// wasted.
//
// [AdvanceRefusals] starts the probes that are due.
//
// A write is denied if the system has refused the agent's account. It is blocked if a change of another record may remove the
// cause, as when an order arrives before its customer. Any other refused write is invalid. A hint here is not a webhook, but a
// sign that a group's cause may be gone, such as a similar write that has succeeded. A group's Releases is the number of its
// holds to retry now.

const (
	// The delay between probes grows with the time since the group's newest refusal, within these limits.
	minDeniedDelay, maxDeniedDelay   = 5 * time.Second, 5 * time.Minute
	minInvalidDelay, maxInvalidDelay = 30 * time.Second, 30 * time.Minute

	// releasesPerSuccess is how many holds a successful retry releases.
	releasesPerSuccess = 4
	// restartProbes is how many holds of each group ProbeAll releases.
	restartProbes = 16
	// HintRefusals starts at most hintBurst probes of a group at once, and then one probe per hintIntervalMillis.
	hintBurst, hintIntervalMillis = 3, 5 * 60 * 1000
)

const deniedPrefix, invalidPrefix, blockedPrefix = "denied ", "invalid ", "blocked "

// groupOf returns the name of a refusal's group: the kind of refusal and the field or collection, as in "denied comments".
func groupOf(c model.RefusalCause) string {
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

// joinGroup creates the group of h if it is new, and schedules the group's next probe. It also schedules the timer of h, which
// is the hold's own time for a retry or an alert.
func joinGroup(t *txn.Txn, h *model.Hold) error {
	return UpdateSystemState(t, h.System, func(st *SystemState) {
		r := &h.Refusal
		i, known := slices.BinarySearchFunc(st.Groups, r.Group, func(g *agentv1.RefusalGroup, name string) int { return strings.Compare(g.Name, name) })
		if !known {
			st.Groups = slices.Insert(st.Groups, i, &agentv1.RefusalGroup{Name: r.Group})
		}
		g := st.Groups[i]
		// The limit of t.Now corrects the time after the clock was set back.
		g.NewestMillis = min(max(g.NewestMillis, r.FirstMillis), t.Now)
		if next := t.Now + probeDelay(r.Group, t.Now-g.NewestMillis); !known || next < g.ProbeMillis {
			g.ProbeMillis = next
		}
		advanceAt(st, g.ProbeMillis)
		advanceAt(st, timerMillis(r))
	})
}

// advanceAt makes [AdvanceRefusals] do its work no later than atMillis. It does nothing if atMillis is 0.
func advanceAt(st *SystemState, atMillis int64) {
	if atMillis != 0 && (st.RetryMillis == 0 || atMillis < st.RetryMillis) {
		st.RetryMillis = atMillis
	}
}

// HasRefusals reports whether a system may have refused writes.
func HasRefusals(t *txn.Txn, system string) (bool, error) {
	st, err := LoadSystemState(t.Tx, system)
	return err == nil && st.RetryMillis != 0, err
}

// updateGroups calls change for each group of a system. If any call returns true, the work of [AdvanceRefusals] becomes due at
// once.
func updateGroups(t *txn.Txn, system string, change func(g *agentv1.RefusalGroup) bool) error {
	if found, err := HasRefusals(t, system); err != nil || !found {
		return err
	}
	return UpdateSystemState(t, system, func(st *SystemState) {
		for _, g := range st.Groups {
			if change(g) {
				advanceAt(st, t.Now)
			}
		}
	})
}

// noteSuccess releases further holds of the group of h, whose retry has succeeded.
func noteSuccess(t *txn.Txn, h *model.Hold) error {
	return updateGroups(t, h.System, func(g *agentv1.RefusalGroup) bool {
		if g.Name == h.Refusal.Group {
			g.Releases += releasesPerSuccess
		}
		return g.Name == h.Refusal.Group
	})
}

// HintRefusals probes the groups whose cause may be gone, because one of subjects has just changed in some record. A subject is
// a field or a collection, as in model.RefusalCause. wrote is true if the agent itself has made the change. That shows that its
// account may write, so all groups of denied writes are probed too.
func HintRefusals(t *txn.Txn, system string, wrote bool, subjects ...string) error {
	return updateGroups(t, system, func(g *agentv1.RefusalGroup) bool {
		_, subject, _ := strings.Cut(g.Name, " ")
		concerned := slices.Contains(subjects, subject) || wrote && strings.HasPrefix(g.Name, deniedPrefix)
		// Each hint moves HintedMillis one interval further ahead of the present. That limits the rate of hints.
		hinted := t.Now
		if IsNotYetDue(t, g.HintedMillis) {
			hinted = g.HintedMillis
		}
		// Do nothing if the change is unrelated, a probe is due anyway, or the group has used up its burst of hints.
		if !concerned || g.Releases > 0 || hinted-t.Now > (hintBurst-1)*hintIntervalMillis {
			return false
		}
		waiting, err := untilProbed(system, g.Name).IsAwaited(t.Tx)
		if t.Fail(err); waiting {
			g.Releases, g.HintedMillis = 1, hinted+hintIntervalMillis
		}
		return waiting
	})
}

// ProbeAll retries some holds of each group at once. It is called after a start, after a reload, and at the end of an outage.
func ProbeAll(t *txn.Txn, system string) error {
	return updateGroups(t, system, func(g *agentv1.RefusalGroup) bool {
		g.Releases = max(g.Releases, restartProbes)
		return true
	})
}

// ReleaseAll retries every refused write of a system once.
func ReleaseAll(t *txn.Txn, system string) error {
	return updateGroups(t, system, func(g *agentv1.RefusalGroup) bool {
		waiting, err := untilProbed(system, g.Name).First(t.Tx, math.MaxInt)
		t.Fail(err)
		g.Releases = uint64(len(waiting))
		return true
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
	t.WakeAt(st.RetryMillis)
	return nil
}

// advanceNow handles the expired timers of a system's holds, and releases the due holds of each group. It then drops the groups
// that are no longer needed, and stores when there is work again.
func advanceNow(t *txn.Txn, system string) error {
	var groups []*agentv1.RefusalGroup
	if err := UpdateSystemState(t, system, func(st *SystemState) { st.RetryMillis, groups = 0, slices.Clone(st.Groups) }); err != nil {
		return err
	}
	next, err := fireTimers(t, system)
	if err != nil {
		return err
	}
	t.RenewBudget()
	var needed []*agentv1.RefusalGroup
	for _, g := range groups {
		if keep, err := advanceGroup(t, system, g); err != nil {
			return err
		} else if keep {
			needed = append(needed, g)
		}
	}
	return UpdateSystemState(t, system, func(st *SystemState) {
		st.Groups = needed
		advanceAt(st, next)
		for _, g := range needed {
			if advanceAt(st, g.ProbeMillis); g.Releases > 0 {
				advanceAt(st, t.Now)
			}
		}
	})
}

// fireTimers handles up to maxReleases holds whose timers have expired. It returns when the next timer expires, or 0 if there is
// no further timer.
func fireTimers(t *txn.Txn, system string) (nextMillis int64, err error) {
	for range maxReleases {
		first, err := listWaiting(t, wait.Until{Owner: system, Event: wait.Timer}, 1)
		if err != nil || len(first) == 0 {
			return 0, err
		}
		if at := timerMillis(&first[0].Refusal); at > t.Now {
			return at, nil
		}
		if err := fireTimer(t, first[0]); err != nil {
			return 0, err
		}
	}
	return t.Now, nil
}

// fireTimer handles a hold whose timer has expired. If the timer was for a retry, it releases the hold. Otherwise the hold's
// quiet period is over, and the hold begins to alert. A write that another record blocks stays quiet for longer while the agent
// has a backlog of queued work or unread feed, because the change that unblocks the write may be in that backlog.
func fireTimer(t *txn.Txn, h model.Hold) error {
	if r := &h.Refusal; !r.Due && r.RetryMillis == timerMillis(r) {
		r.RetryMillis = 0
		_, err := Release(t, h)
		return err
	}
	if isBlocked(&h.Refusal) && t.Now-h.Refusal.FirstMillis < maxBlockedWaitMillis {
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
	if h.IsRefusedCreate() || h.IsRefusedEntry() {
		// Process the record again. After a refused create, that makes the holds of the records that wait for it alert. After a
		// refused entry, it writes the comments that wait for the entry.
		return enqueueKeyOrRecord(t, h.System, h.Refusal.Parent)
	}
	return nil
}

// advanceGroup releases the holds that are due in a group. needed is false if a probe has found the group empty, and no recent
// hint must be remembered.
func advanceGroup(t *txn.Txn, system string, g *agentv1.RefusalGroup) (needed bool, err error) {
	probing := !IsNotYetDue(t, g.ProbeMillis)
	if probing {
		g.Releases, g.ProbeMillis = max(g.Releases, 1), t.Now+probeDelay(g.Name, t.Now-g.NewestMillis)
	}
	if g.Releases == 0 || t.BudgetExhausted() {
		return true, nil
	}
	n := int(min(g.Releases, maxReleases))
	waiting, err := listWaiting(t, untilProbed(system, g.Name), n)
	if err != nil {
		return false, err
	}
	for _, h := range waiting {
		if released, err := Release(t, h); err != nil {
			return false, err
		} else if released {
			g.Releases--
		}
	}
	if len(waiting) < n {
		g.Releases = 0
	}
	return len(waiting) > 0 || !probing || IsNotYetDue(t, g.HintedMillis), nil
}

// HintAfterWrite probes the groups of refused writes that resemble a write that has succeeded. The intent is that of the
// successful write.
func HintAfterWrite(t *txn.Txn, system string, in *plan.Intent) error {
	if found, err := HasRefusals(t, system); err != nil || !found {
		return err
	}
	var subjects []string
	if in.Kind == connectors.WriteUpdate {
		for f := range in.Fields.All() {
			subjects = append(subjects, string((&model.Hold{Field: f}).PactField()))
		}
	} else if in.Kind != connectors.WriteDelete {
		subjects = append(subjects, string(in.Collection)) // "" for a create
	}
	return HintRefusals(t, system, true, subjects...)
}
