package health

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

const (
	// maxPollAge is the longest time without a finished poll, unless the system has a long poll interval.
	maxPollAge = time.Minute
	// maxPlannedPause is how long a pause that a partner has announced is only information.
	maxPlannedPause = 4 * time.Hour
	// maxNamed limits the further systems that the message of a shared problem names.
	maxNamed = 5
)

func (l *list) addConnections() {
	for _, c := range l.Status.Connections {
		var pacts []string
		for _, s := range l.Status.Systems {
			if s.Connection == c.Connection {
				pacts = lists.Add(pacts, s.Pact)
			}
		}
		if f := c.AuthFailure; f.GetCode() == admin.CodeOtherTenant {
			l.add(&adminv1.Problem{
				Code: f.Code, Severity: problem.Critical, Since: f.At, Subject: c.Connection, Pacts: pacts, Blocking: true,
				Message: c.Connection + ": " + f.Message,
				Remedy:  "Replace the secret, or sign in again. Nothing was read from the other account or written to it, and nothing is lost.",
			})
		} else if f != nil {
			l.add(&adminv1.Problem{
				Code: admin.CodeAuthFailed, Severity: problem.Critical, Since: f.At, Subject: c.Connection, Pacts: pacts, Blocking: true,
				Message: c.Connection + ": " + f.Message, Command: []string{"doctor"},
				Remedy: "Correct the secret, or sign in again. The system is paused and resumes when the credentials work. Nothing is lost.",
			})
		}
		if q := c.Quota; q.GetRemaining() < q.GetLimit()/10 && (q.ResetAt == nil || q.ResetAt.AsTime().After(l.Now)) {
			l.addAfter(maxWait, &adminv1.Problem{
				Code: admin.CodeQuotaLow, Severity: problem.Warning, Subject: c.Connection, Pacts: pacts,
				Message: fmt.Sprintf("system %s: only %d of %d API calls are left", c.Connection, q.Remaining, q.Limit),
				Remedy:  "An initial sync waits, and edits will when the quota is used up. Poll less often, or raise the quota.",
			})
		}
		if kept := c.KeptLog; kept.GetBytes() > kept.GetLimitBytes()/2 {
			l.add(&adminv1.Problem{
				Code: admin.CodeSystemWarning, Severity: problem.Warning, Subject: c.Connection, Instance: "log", Pacts: pacts,
				Message: fmt.Sprintf("system %s: the server keeps %d MB of WAL for the replication slot; at %d MB the slot is dropped, and all tables are compared again",
					c.Connection, kept.Bytes>>20, kept.LimitBytes>>20),
				Remedy: "Check the server's free disk space. The WAL is released once Entente has read it, and no older transaction is open in the database.",
			})
		}
		for _, r := range c.Webhooks.GetRegistrations() {
			if r.Failure != nil {
				l.addAfter(setupGrace, &adminv1.Problem{
					Code: admin.CodeWebhookUnregistered, Severity: problem.Warning, Subject: c.Connection, Instance: r.System, Pacts: pacts,
					Message: "system " + r.System + ": its webhook cannot be registered: " + r.Failure.Message,
					Remedy:  "This is retried, and polling continues. Check that the account may manage webhooks.",
				})
			}
		}
	}
}

func (l *list) addSystem(s *adminv1.SystemStatus) {
	facts := l.Systems[s.System]
	if facts.AwaitStart { // it is not polled, and has a report
		return
	}
	rejected := slices.ContainsFunc(l.Status.Connections, func(c *adminv1.ConnectionStatus) bool {
		return c.Connection == s.Connection && c.AuthFailure != nil
	})
	full := admin.IsFull(lists.FindBy(l.Status.Pacts, (*adminv1.PactStatus).GetPact, s.Pact), l.Status.Site) // that problem explains the waits
	if !rejected && !l.addFailure(s, &facts) && !l.awaitsRun(s.Pause) && !full {
		l.addSlowPoll(s, &facts)
		if !l.addWait(s, &facts) {
			l.addUnfinished(s, &facts)
		}
	}
	l.addPause(s)
	l.addJob(s)
	l.addMisfits(s, &facts)
	l.addVerified(s, facts.Verified)
	if facts.ClockAhead.Abs() > MaxClockSkew {
		l.addSkew(s.Connection, "system "+s.System, facts.ClockAhead, []string{s.Pact})
	}
}

// aboutSystem makes a system the subject of p.
func aboutSystem(s *adminv1.SystemStatus, p *adminv1.Problem) *adminv1.Problem {
	p.Subject, p.Pacts, p.Message = s.System, []string{s.Pact}, "system "+s.System+": "+p.Message
	return p
}

// addShared is like addAfter for a problem that the systems of a connection tend to have together. It is
// listed once, so that a database with fifty tables does not send fifty notifications.
func (l *list) addShared(label string, grace time.Duration, p *adminv1.Problem) {
	first := lists.Find(l.all, func(other *adminv1.Problem) bool {
		return other.Code == p.Code && other.Subject == p.Subject && other.Instance == p.Instance
	})
	p.Count = 1
	l.addAfter(grace, p)
	if first == nil {
		return
	}
	l.all = l.all[:len(l.all)-1]
	first.Severity, first.Blocking = max(first.Severity, p.Severity), first.Blocking || p.Blocking
	first.Pacts, first.Systems = lists.SortedSet(append(first.Pacts, p.Pacts...)), append(first.Systems, p.Systems...)
	if first.Cause != p.Cause { // the message has the first
		first.Cause = ""
	}
	if first.Count++; first.Count <= 1+maxNamed {
		first.Message += "; also " + label
	}
}

// remedies has the next step for each class of a connector's error.
var remedies = map[connectors.Class]string{
	connectors.ClassUnavailable: "Check the URL, that the system runs, and that nothing locks it.",
	connectors.ClassAmbiguous:   "Check the URL, that the system runs, and that nothing locks it.",
	connectors.ClassThrottled:   "Entente waits as long as the system asks. If this lasts, poll less often or raise the system's limit.",
	connectors.ClassDenied:      "Grant the account the permission.",
	connectors.ClassMalformed:   "Check the system's URL and proxy.",
}

const keepsTrying = " Entente keeps trying, and nothing is lost."

func remedyFor(class connectors.Class) string {
	return cmp.Or(remedies[class], "Correct the cause in the system or in the rules.") + keepsTrying
}

// isMisconfigured reports whether a system responds, but its connector has found that it cannot sync until somebody
// changes it, such as a table that has left its publication. Connectors call that unavailable so that it opens no holds.
func isMisconfigured(e *connectors.Error) bool {
	return e.Class == connectors.ClassUnavailable && e.Hint != "" && e.Err == nil && e.Status == 0
}

// addFailure lists that a system cannot be read or written, and returns whether it has.
func (l *list) addFailure(s *adminv1.SystemStatus, facts *System) bool {
	p := &adminv1.Problem{
		Severity: problem.Critical, Subject: s.Connection, Instance: "read", Pacts: []string{s.Pact}, Systems: []string{s.System}, Command: []string{"doctor"},
	}
	var err error
	switch {
	case facts.PollFailure != nil:
		err, p.Message, p.Blocking = facts.PollFailure, "polling failed and is retried", true
	case facts.WriteFailure != nil && s.PendingReads+s.PendingWrites+s.Holds > 0:
		err, p.Message, p.Instance = facts.WriteFailure, "all recent writes failed", "write"
	case facts.Outage != nil: // after the writes, because it comes and goes while they fail and polls work
		err, p.Message = facts.Outage, "it does not respond"
	default:
		return false
	}
	class, grace := connectors.ClassOf(err), outageGrace
	p.Code, p.Remedy = "system."+string(class), remedyFor(class)
	if e, ok := errors.AsType[*connectors.Error](err); ok && e.Hint != "" {
		p.Remedy = "Next step: " + strings.TrimSuffix(e.Hint, ".") + "." + keepsTrying
		if isMisconfigured(e) {
			p.Code, p.Message, p.Cause = admin.CodeSystemWarning, "it cannot sync until it is changed", e.Message
		}
		if sqlkit.IsMissingTable(e) && l.hasDrifted(s) {
			adviseFollowing(p)
		}
	}
	p.Message = fmt.Sprintf("system %s: %s: %s", s.System, p.Message, strings.TrimPrefix(err.Error(), ": "))
	l.inheritStart(p)
	switch {
	case s.Pause != nil, facts.PollFailure != nil && facts.PollIsBulk:
		p.Severity = problem.Info
	case class == connectors.ClassThrottled:
		p.Severity, grace = problem.Warning, delayGrace
	case l.age(p) >= grace:
		p.Blocking = true
	}
	l.addShared("system "+s.System, grace, p)
	return true
}

// addSlowPoll lists a poll that has neither finished nor failed.
func (l *list) addSlowPoll(s *adminv1.SystemStatus, facts *System) {
	p := &adminv1.Problem{
		Code: admin.CodeSystemSlow, Severity: problem.Warning, Instance: "poll", Blocking: true,
		Remedy: "New changes are found when it has finished. If this lasts, check the load of the system.",
	}
	grace := delayGrace
	switch age := l.Now.Sub(s.LastPoll.AsTime()); {
	case s.LastPoll == nil:
		p.Message, grace = "the first poll has not finished", maxWait
	case age > max(maxPollAge, 10*facts.Poll, 3*facts.IdlePoll):
		p.Message = fmt.Sprintf("the last poll finished %s ago", age.Round(time.Second))
	default:
		return
	}
	// A first listing takes as long as it takes, but a later one that never ends is falling behind.
	behind := s.LastPoll != nil && !s.Job.GetRunning() && l.isOverdue(wait{since: s.LastPoll.AsTime(), system: s})
	if s.Pause != nil || !behind && (l.Now.Sub(facts.LastProgress) < delayGrace || l.Now.Sub(facts.Loaded) < delayGrace) {
		p.Severity = problem.Info
	}
	l.addAfter(grace, aboutSystem(s, p))
}

// addWait lists why the changes of a system wait, although it can be polled. It reports whether that is a warning.
func (l *list) addWait(s *adminv1.SystemStatus, facts *System) bool {
	if s.Pause != nil {
		return false
	}
	for _, w := range s.AmbiguousWrites {
		subject := "the create of record " + w.Record
		if w.Key != "" {
			subject = fmt.Sprintf("a new entry in the %s of record %s", w.Collection, w.Key)
		}
		l.add(aboutSystem(s, &adminv1.Problem{
			Code: "system." + string(connectors.ClassAmbiguous), Severity: problem.Info, Instance: w.Record + w.Collection, Message: subject + " has no known result",
			Remedy: "It is retried after " + formatTime(w.RetryAt.AsTime()) + " unless it appears first. Other records keep syncing.",
		}))
	}
	pending, age := s.PendingReads+s.PendingWrites+s.PendingAttachments, s.PendingAge.AsDuration()
	progress := facts.LastProgress
	if age > maxDelay { // outgoing changes must not hide that incoming ones wait
		progress = s.LastWrite.AsTime()
	}
	stuck := l.Now.Sub(progress) > maxDelay
	failure := s.LastFailure
	failing := pending > 0 && failure != nil && l.Now.Sub(failure.At.AsTime()) < maxWait && failure.At.AsTime().After(progress) &&
		failure.Code != "system."+string(connectors.ClassCursorExpired) // the listing begins again at once
	p := &adminv1.Problem{Severity: problem.Info, Instance: "wait", Count: pending}
	switch {
	case failing:
		p.Code, p.Remedy = failure.Code, remedyFor(connectors.Class(strings.TrimPrefix(failure.Code, "system.")))
		p.Message = fmt.Sprintf("%s waiting after a failed call at %s: %s", admin.Count(pending, "change"), formatTime(failure.At.AsTime()), failure.Message)
	case facts.AfterRestore > 0 && max(s.PendingReads, s.PendingWrites)+s.PendingAttachments <= facts.AfterRestore && l.Now.Sub(facts.RestoreUntil) < delayGrace:
		p.Code, p.Count = "system."+string(connectors.ClassAmbiguous), facts.AfterRestore
		p.Message = fmt.Sprintf("%s will be created after %s; until then, Entente looks for copies that it made before it was restored",
			admin.Count(facts.AfterRestore, "record"), formatTime(facts.RestoreUntil))
		p.Remedy = "Nothing needs to be done. The wait prevents duplicates, and other changes keep syncing."
		l.add(aboutSystem(s, p))
		return false
	case age > maxDelay:
		p.Code, p.Remedy = admin.CodeSystemSlow, "If this lasts, check the load of the system, and whether a transaction locks it."
		p.Message = fmt.Sprintf("a change has waited %s; %s and %s are queued or in progress",
			age.Round(time.Second), admin.Count(s.PendingReads, "read"), admin.Count(s.PendingWrites, "write"))
	default:
		return false
	}
	l.inheritStart(aboutSystem(s, p))
	// One failure says little about work that is merely scheduled, and bulk loads are expected to meet a rate limit.
	since := problem.Start(p, l.Previous, l.Now).AsTime()
	failsAgain := failing && failure.At.AsTime().Sub(since) > maxDelay && failure.Code != "system."+string(connectors.ClassThrottled)
	// An ambiguous write also has the read that will decide it.
	late := age > delayGrace && (len(s.AmbiguousWrites) == 0 || int(max(s.PendingReads, s.PendingWrites)+s.PendingAttachments) > len(s.AmbiguousWrites))
	behind := late && facts.LiveAge >= maxLag
	overdue := l.isOverdue(wait{since: l.Now.Add(-age), system: s, behind: l.loadOf(s.Pact)})
	switch {
	case stuck && late && overdue:
		p.Severity = problem.Critical
	case stuck && (late || failsAgain), behind, overdue:
		p.Severity = problem.Warning
	}
	l.addAfter(delayGrace, p)
	return p.Severity >= problem.Warning
}

// addUnfinished lists the work that does not end although other changes get through.
func (l *list) addUnfinished(s *adminv1.SystemStatus, facts *System) {
	add := func(instance, subject string, since time.Time, code, cause string) {
		w := wait{since: since, system: s}
		if code == admin.CodeSystemSlow || code == "system."+string(connectors.ClassThrottled) { // no fault of its own
			w.behind = l.loadOf(s.Pact)
		}
		if l.isOverdue(w) {
			l.add(aboutSystem(s, &adminv1.Problem{
				Code: code, Severity: problem.Warning, Instance: instance, Since: timestamppb.New(since), Command: []string{"doctor"},
				Message: fmt.Sprintf("%s has waited for %s: %s", subject, l.Now.Sub(since).Round(time.Minute), cause),
				Remedy:  remedyFor(connectors.Class(strings.TrimPrefix(code, "system."))),
			}))
		}
	}
	switch f := s.LastFailure; {
	case facts.Unfinished == "":
	case f != nil && l.Now.Sub(f.At.AsTime()) < maxWait:
		add("work", facts.Unfinished, facts.UnfinishedSince, f.Code, cmp.Or(facts.UnfinishedReason, "the last call that failed got: "+f.Message))
	default:
		add("work", facts.Unfinished, facts.UnfinishedSince, admin.CodeSystemSlow, cmp.Or(facts.UnfinishedReason, "a call does not return, or the record waits for another one"))
	}
	if err := facts.FailingNote; err != nil {
		add("note", "a link or note", facts.FailingNoteSince, "system."+string(connectors.ClassOf(err)), err.Error())
	}
}

func (l *list) addPause(s *adminv1.SystemStatus) {
	if s.Pause == nil {
		return
	}
	p := &adminv1.Problem{
		Code: admin.CodeSystemPaused, Severity: problem.Warning, Since: s.Pause.Since, Subject: s.System, Pacts: []string{s.Pact},
		Message: "system " + s.System + " is paused" + describePause(s.Pause),
		Remedy:  "Changes wait on both sides until it is resumed.", Command: []string{"sync", "resume", s.System},
	}
	if s.Pause.Until != nil { // it cannot be forgotten
		p.Severity = problem.Info
	}
	if l.awaitsRun(s.Pause) {
		p.Message = "system " + s.System + " syncs on a schedule; the next run is at " + formatTime(s.Pause.Until.AsTime())
		p.Remedy = "Changes wait on both sides until then. Resume the system to start a run now."
	}
	l.add(p)
}

// awaitsRun reports whether a pause is the time between two runs of a schedule, and the next is not overdue.
func (l *list) awaitsRun(p *adminv1.Pause) bool {
	return p.GetNotice() == admin.NoticeScheduled && p.Until != nil && l.Now.Sub(p.Until.AsTime()) < delayGrace
}

func describePause(p *adminv1.Pause) (text string) {
	if p.By != "" {
		text = " by " + p.By
	}
	if p.Until != nil {
		text += " until " + formatTime(p.Until.AsTime())
	}
	if why := cmp.Or(p.Reason, p.Notice); why != "" {
		text += ": " + why
	}
	return text
}

func (l *list) addJob(s *adminv1.SystemStatus) {
	if !s.Job.GetRunning() {
		return
	}
	progress := fmt.Sprintf("%d of %d", s.Job.Done, s.Job.Listed)
	p := aboutSystem(s, &adminv1.Problem{
		Code: admin.CodeJobRunning, Severity: problem.Info, Instance: progress, // so that the wait starts anew with each step
		Message: "the sync of existing records has done " + progress + " records",
		Remedy:  "Live edits go first. It uses only a part of the API quota, and may wait for that.", Command: []string{"sync", "show", s.System},
	})
	if l.isOverdue(wait{since: l.Now.Add(-l.age(p)), system: s}) {
		p.Severity = problem.Warning
	}
	l.add(p)
}

// hasDrifted reports whether the database of a system has other tables or columns than its pact.
func (l *list) hasDrifted(s *adminv1.SystemStatus) bool {
	return slices.ContainsFunc(l.Status.Systems, func(other *adminv1.SystemStatus) bool {
		return other.Pact == s.Pact && other.Connection == s.Connection && strings.Contains(strings.Join(other.Warnings, ""), tables.FollowAdvice)
	})
}

// adviseFollowing gives a problem of one pact the remedy for a migration.
func adviseFollowing(p *adminv1.Problem) *adminv1.Problem {
	p.Remedy, p.Command = "Let the sync follow its databases, and choose what to share.", []string{"sync", "edit", p.Pacts[0], "--follow"}
	return p
}

// addMisfits lists the parts of a system that do not sync although its calls succeed.
func (l *list) addMisfits(s *adminv1.SystemStatus, facts *System) {
	for _, field := range s.MissingFields {
		if l.hasDrifted(s) { // that warning names the column
			break
		}
		l.add(aboutSystem(s, &adminv1.Problem{
			Code: admin.CodeFieldMissing, Severity: problem.Warning, Instance: field, Message: fmt.Sprintf("field %q is missing or hidden and is not synced", field),
			Remedy: "Restore the field or the account's right to read it, or change the rules.", Command: []string{"doctor"},
		}))
	}
	if facts.Hidden != nil {
		l.add(aboutSystem(s, &adminv1.Problem{
			Code: admin.CodeEntriesHidden, Severity: problem.Warning, Message: fmt.Sprintf("comments or files are hidden from the account and are not synced: %v", facts.Hidden),
			Remedy: "Grant the account the permission. Then verify the system, to find the entries that were missed.", Command: []string{"doctor"},
		}))
	}
	if len(facts.HiddenRows) > 0 {
		l.add(aboutSystem(s, &adminv1.Problem{
			Code: admin.CodeRowsHidden, Severity: problem.Warning, Dismissible: true, Message: strings.Join(facts.HiddenRows, "; "),
			Remedy: "If the policies are meant to limit what is shared, dismiss this in the inbox.",
		}))
	}
	for i, warning := range s.Warnings {
		p := &adminv1.Problem{
			Code: admin.CodeSystemWarning, Severity: problem.Warning, Instance: strconv.Itoa(i), Message: warning,
			Remedy: "Follow the message. Everything else keeps syncing.",
		}
		if text, _, ok := strings.Cut(warning, tables.FollowAdvice); ok {
			p.Subject, p.Pacts, p.Instance, p.Message = s.Connection, []string{s.Pact}, "tables of "+s.Pact, text
			l.add(adviseFollowing(p))
			continue
		}
		// Nobody could ever clear the first, and a collision opens a hold. A project may lack a field on purpose.
		if strings.Contains(warning, tables.Inseparable) || strings.HasPrefix(warning, binding.CodeNotOnScreen) {
			p.Severity = problem.Info
		}
		l.add(aboutSystem(s, p))
	}
}

// addVerified lists what the last comparison of a system with its pact has found, and is still true.
func (l *list) addVerified(s *adminv1.SystemStatus, v Verified) {
	add := func(code string, n uint64, finding, remedy string) {
		if n > 0 {
			l.add(aboutSystem(s, &adminv1.Problem{
				Code: code, Severity: problem.Warning, Since: timestamppb.New(v.At), Remedy: remedy, Command: []string{"verify", s.System},
				Message: fmt.Sprintf("%d of %d records %s at the check of %s", n, v.Checked, finding, formatTime(v.At)),
			}))
		}
	}
	add(admin.CodeVerifyDifferent, v.Differing, "differed from the shared state",
		"Verify the system again to list the differences, and repair them. This warning ends when the records agree.")
	if v.Unreadable > 0 && !l.hasDrifted(s) { // that warning has the remedy for a missing column
		add(admin.CodeVerifyUnreadable, v.Unreadable, "could not be read", "Verify the system again to see why, and check the account's permissions.")
	}
}
