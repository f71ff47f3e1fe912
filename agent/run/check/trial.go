package check

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/problem"
)

const (
	// arrivalWait is how long a trial waits for the changes that it has made together.
	arrivalWait = time.Minute
	// trialReason explains the requests of a trial in the audit log.
	trialReason = "trial"
)

// TrialRequest selects the sync of a [Trial].
type TrialRequest struct {
	Pact crdt.Pact
	// System selects the record type. If it is empty, the trial takes the first type that allows one.
	System string
	// Outside lets the record reach partners and the public.
	Outside bool
}

// stepIn returns the result of one step of a trial. system is empty for a step that concerns the whole sync.
func stepIn(system string, severity adminv1.Problem_Severity, message *adminv1.Phrase, remedy string) *adminv1.Problem {
	return &adminv1.Problem{Check: "trial", Subject: system, Severity: severity, Message: phrase.Text(message), Phrase: message, Remedy: remedy}
}

func skipped(system, format string, args ...any) *adminv1.Problem {
	return stepIn(system, problem.Skipped, phrase.Format("skipped: "+format, args...), "")
}

// Trial tests a running sync as a user would. In each system that shares records, it creates a marked one, changes it,
// and waits until the agent has brought each change to the other systems. It then deletes the records, or else closes
// them, even if ctx ends. It never writes to a system that only sends.
//
// The trial writes through the connections of c, and api is that of the agent that runs with c. If the record would
// reach partners or the public, and req does not allow that, nothing is written, and outside names them.
func Trial(ctx context.Context, c *spec.Config, api *admin.API, req TrialRequest) (steps []*adminv1.Problem, outside []string) {
	if obstacle := checkRunning(ctx, c, api, req.Pact); obstacle != nil {
		return []*adminv1.Problem{obstacle}, nil
	}
	trials, steps := planTrials(ctx, c, req)
	for _, t := range trials {
		outside = append(outside, t.outside()...)
	}
	if outside = lists.SortedSet(outside); len(outside) > 0 && !req.Outside {
		return append(steps, skipped("", "all steps, because the record would reach %s", strings.Join(outside, " and "))), outside
	}
	for _, t := range trials {
		t.api = api
		t.run(ctx)
		steps = append(steps, t.steps...)
	}
	return steps, nil
}

// checkRunning returns why a sync could not carry a record now, or nil.
func checkRunning(ctx context.Context, c *spec.Config, api *admin.API, name crdt.Pact) *adminv1.Problem {
	skip := func(next, reason string, args ...any) *adminv1.Problem {
		step := skipped("", "all steps, because "+reason, args...)
		step.Remedy = next
		return step
	}
	status, err := api.Status(ctx)
	if err != nil {
		return skip("start Entente", "Entente does not respond")
	}
	for _, s := range c.Systems {
		if s.BindingHeader().Pact() != name {
			continue
		}
		running := lists.FindBy(status.Systems, (*adminv1.SystemStatus).GetSystem, s.Name)
		switch {
		case s.AwaitStart:
			return skip("start it, and try again", "the sync has not been started")
		case s.Binding == nil || running == nil:
			return skip("the sync's status shows the cause", "the sync does not run in %s yet", phrase.System(s.Name))
		case running.Pause != nil:
			return skip("resume it, and repeat the trial", "%s is paused", phrase.System(s.Name))
		}
	}
	return nil
}

// trial takes one record from its origin to the other systems.
type trial struct {
	*trialPlan
	api    *admin.API
	origin *side
	// targets are the agent's other systems that get the record, and partners the other sites of the pact.
	targets  []*side
	partners []string
	// record is the ID in the pact, once the record is shared.
	record string
	steps  []*adminv1.Problem
}

// outside returns the partners and the public places that the record would reach.
func (t *trial) outside() []string {
	all := slices.Clone(t.partners)
	for _, s := range append([]*side{t.origin}, t.targets...) {
		if connectors.AudienceOf(s.Capabilities(), s.schema) == connectors.AudiencePublic {
			all = append(all, "the public in "+s.Name)
		}
	}
	return all
}

func (t *trial) report(s *side, outcome adminv1.Problem_Severity, next, format string, args ...any) {
	t.steps = append(t.steps, stepIn(s.Name, outcome, phrase.Format(format, args...), next))
}

// addDetail adds a technical detail to the step that was reported last.
func (t *trial) addDetail(detail string) { t.steps[len(t.steps)-1].Detail = detail }

func (t *trial) skip(s *side, format string, args ...any) {
	t.steps = append(t.steps, skipped(s.Name, format, args...))
}

// reportWrite reports a refused write of the trial itself. It is a failure only if the agent makes such writes too.
func (t *trial) reportWrite(s *side, what string, needed bool, err error) {
	if !needed {
		t.skip(s, "the %s, because the trial could not write it: %s", what, describeError(err))
		return
	}
	next := adviceFor(err)
	if e, ok := errors.AsType[*connectors.Error](err); !ok || e.Class == connectors.ClassInvalid && e.Hint == "" {
		next = "the sync's write would be refused too; change the system's permissions, required fields or workflow, or its rules"
	}
	t.report(s, problem.Critical, next, "the %s was refused: %s", what, describeError(err))
}

func (t *trial) run(ctx context.Context) {
	defer t.cleanUp(ctx)
	if t.origin.isTable() && t.origin.creates() && !await(ctx, func() bool { return t.isCaughtUp(ctx) }) {
		step := skipped(t.origin.Name, "all steps, because rows are still on their way, and a new row could take the key of one")
		step.Remedy, step.Command = "repeat the trial after the first load", []string{"doctor", "--trial", t.origin.Name}
		t.steps = append(t.steps, step)
		return
	}
	if !t.createRecord(ctx) || !t.share(ctx) {
		return
	}
	copies := t.awaitCopies(ctx)
	if len(copies)+len(t.partners) == 0 {
		t.skip(t.origin, "the other steps, because the record has no copy")
		return
	}
	t.try(ctx, t.origin, copies, editChange, commentChange, fileChange)
	for _, s := range copies {
		if !s.isOrigin && s.object != nil { // otherwise its own trial has this direction
			t.try(ctx, s, []*side{t.origin}, editChange, commentChange, fileChange)
		}
	}
	t.try(ctx, t.origin, copies, statusChange) // last, because a closed record may refuse changes
}

// isCaughtUp reports whether the agent has read all systems of the record type, and has nothing left to write to them.
func (t *trial) isCaughtUp(ctx context.Context) bool {
	status, err := t.api.Status(ctx)
	if err != nil {
		return false
	}
	pact, record := string(t.origin.b.Pact()), string(t.origin.b.Record())
	return !slices.ContainsFunc(status.Pacts, func(p *adminv1.PactStatus) bool {
		return p.Pact == pact && (p.Outbox > 0 || p.Cursor < p.Head)
	}) && !slices.ContainsFunc(status.Systems, func(s *adminv1.SystemStatus) bool {
		return s.Pact == pact && s.RecordType == record && (s.LastPoll == nil || s.Job.GetRunning() || s.PendingReads+s.PendingWrites > 0)
	})
}

// createRecord reports whether the origin has the record.
func (t *trial) createRecord(ctx context.Context) bool {
	s := t.origin
	result := connectors.WriteOne(ctx, s.object, connectors.Write{Kind: connectors.WriteCreate, Fields: maps.Clone(t.create), Quiet: true, Trial: true, Select: s.b.Selection()})
	if result.Err != nil {
		e, ok := errors.AsType[*connectors.Error](result.Err)
		madeUp := ok && (e.Taken || e.ForeignKey) // the values do not fit the existing records
		t.reportWrite(s, "new record", s.creates() && !madeUp, result.Err)
		if connectors.ClassOf(result.Err) == connectors.ClassAmbiguous {
			t.report(s, problem.Warning, "search for it, and delete it", "may have left a record with the text %s, which is not shared", t.mark)
		}
		return false
	}
	s.rec.Key = result.Key
	if err := s.read(ctx); err != nil {
		t.report(s, problem.Critical, adviceFor(err), "the new record cannot be read: %s", describeError(err))
		return false
	}
	t.report(s, problem.Passed, "", "created %s", nameOf(&s.rec))
	return true
}

// share has the agent share the record, which it does only on request. It reports whether the hub has the record.
func (t *trial) share(ctx context.Context) bool {
	s := t.origin
	synced := t.sync(ctx, s)
	if resp, err := t.api.CheckRecord(ctx, &adminv1.CheckRecordRequest{System: s.Name, Record: string(s.rec.Key)}); err == nil {
		t.record = resp.LinkedTo
	}
	return synced && t.record != ""
}

// sync has the agent read a record now, as a webhook would. It reports whether the hub has the changes.
func (t *trial) sync(ctx context.Context, s *side) bool {
	resp, err := t.api.SyncRecord(ctx, &adminv1.SyncRecordRequest{System: s.Name, Record: string(s.rec.Key), Wait: durationpb.New(arrivalWait), Reason: trialReason})
	if err != nil {
		t.report(s, problem.Critical, "", "Entente did not read %s", nameOf(&s.rec))
		t.addDetail(err.Error())
		return false
	}
	if resp.State != adminv1.SyncRecordResponse_STATE_SHARED && resp.State != adminv1.SyncRecordResponse_STATE_REFRESHED {
		cause := strings.ReplaceAll(strings.ToLower(strings.TrimPrefix(resp.Cause.String(), "CAUSE_")), "_", " ")
		t.report(s, problem.Critical, "the sync's status shows the cause", "Entente did not send %s", nameOf(&s.rec))
		t.addDetail(strings.Join(append([]string{cause}, lists.Map(resp.Holds, describeHold)...), "; "))
		return false
	}
	return true
}

// await calls done until it returns true, and reports whether it did so within arrivalWait.
func await(ctx context.Context, done func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, arrivalWait)
	defer cancel()
	for pause := 100 * time.Millisecond; !done(); pause = min(2*pause, 3*time.Second) {
		if !retry.Sleep(ctx, pause) {
			return false
		}
	}
	return true
}

// explain returns the state of the shared record, or nil if the agent does not answer.
func (t *trial) explain(ctx context.Context) *adminv1.SharedRecord {
	resp, _ := t.api.ExplainRecord(ctx, &adminv1.ExplainRecordRequest{Pact: string(t.origin.b.Pact()), Record: t.record})
	return resp.GetRecord()
}

// findCopies sets the keys of the targets that have a copy. It returns those that should have one but do not, and the
// numbers of the partners' copies by site.
func (t *trial) findCopies(ctx context.Context) (missing []*side, numbers map[string]string) {
	record, numbers := t.explain(ctx), map[string]string{}
	if record == nil {
		return t.targets, numbers
	}
	for _, c := range record.Copies { // they lack the systems that the agent has not chosen for the record
		switch s := lists.Find(t.targets, func(s *side) bool { return s.Name == c.System }); {
		case slices.Contains(t.partners, c.Site):
			numbers[c.Site] = c.Number
		case s != nil && c.Key == "":
			missing = append(missing, s)
		case s != nil:
			s.rec.Key, s.rec.Number = connectors.Key(c.Key), c.Number
		}
	}
	return missing, numbers
}

// awaitCopies returns the targets that have got a copy.
func (t *trial) awaitCopies(ctx context.Context) (copies []*side) {
	var missing []*side
	var numbers map[string]string
	await(ctx, func() bool {
		missing, numbers = t.findCopies(ctx)
		return len(missing) == 0 && len(numbers) == len(t.partners)
	})
	for _, s := range t.targets {
		if slices.Contains(missing, s) {
			t.reportMissing(ctx, t.origin, s, "copy")
		} else if s.rec.Key == "" {
			t.skip(s, "all steps, because the records of %s are not copied here", phrase.System(t.origin.Name))
		} else if err := s.read(ctx); err != nil {
			t.report(s, problem.Critical, adviceFor(err), "the copy cannot be read: %s", describeError(err))
		} else {
			t.report(s, problem.Passed, "", "the copy of %s arrived from %s as %s", nameOf(&t.origin.rec), phrase.System(t.origin.Name), nameOf(&s.rec))
			copies = append(copies, s)
		}
	}
	for _, site := range t.partners {
		if number, ok := numbers[site]; ok {
			t.report(t.origin, problem.Passed, "", "the copy of %s arrived at %s as %s", nameOf(&t.origin.rec), site, number)
		} else {
			t.report(t.origin, problem.Warning, "ask "+site+" to look for "+t.mark,
				"%s reported no copy within a minute; its installation may be offline, decline the record, or keep its numbers private", site)
		}
	}
	return copies
}

// reportMissing reports a change that has not arrived, with the holds that may explain that.
func (t *trial) reportMissing(ctx context.Context, from, to *side, what string) {
	holds := t.explain(ctx).GetHolds()
	t.report(to, problem.Critical, "the record's history shows the cause", "the %s did not arrive from %s within a minute", what, phrase.System(from.Name))
	t.addDetail(strings.Join(lists.Map(holds, describeHold), "; "))
	t.steps[len(t.steps)-1].Command = []string{"record", "trace", t.record}
}

func describeHold(h *adminv1.Hold) string {
	return fmt.Sprintf("system %s has stopped %s: %s: %s", h.System, cmp.Or(h.Field, "a change"), h.Code, strings.TrimSuffix(h.Message, "."))
}

// try makes those changes in from that the bindings promise to others, and waits for all of them together.
func (t *trial) try(ctx context.Context, from *side, others []*side, kinds ...changeKind) {
	type arrival struct {
		*change
		to *side
	}
	var pending []arrival
	var sent []string
	for _, kind := range kinds {
		c := kind(t.trialPlan, from)
		if c == nil {
			continue
		}
		receivers, unseen := t.receiversOf(c, from, others)
		if len(receivers) == 0 && !unseen {
			continue
		}
		if err := c.write(ctx); err != nil {
			t.reportWrite(from, c.name, c.isReceivedBy(from), err)
			continue
		}
		for _, to := range receivers {
			pending = append(pending, arrival{c, to})
		}
		if unseen {
			sent = append(sent, c.name)
		}
	}
	if len(pending)+len(sent) == 0 || !t.sync(ctx, from) {
		return
	}
	if len(sent) > 0 {
		t.skip(from, "the arrival of the %s at %s, because the trial cannot read that system; Entente has sent it",
			strings.Join(sent, " and the "), t.unreadable())
	}
	await(ctx, func() bool {
		for _, s := range others {
			_ = s.read(ctx) // the next round reads it again
		}
		pending = slices.DeleteFunc(pending, func(a arrival) bool {
			arrived := a.hasArrived(ctx, a.to)
			if arrived {
				t.report(a.to, problem.Passed, "", "the %s arrived from %s", a.name, phrase.System(from.Name))
			}
			return arrived
		})
		return len(pending) == 0
	})
	for _, a := range pending {
		t.reportMissing(ctx, from, a.to, a.name)
	}
}

// unreadable names the partners and the targets whose copies the trial cannot read. It has no parts if there are none.
func (t *trial) unreadable() *adminv1.Phrase {
	names := phrase.Format("%s", strings.Join(t.partners, " and "))
	for _, s := range t.targets {
		switch {
		case s.object != nil || s.rec.Key == "":
		case len(names.Parts) == 0:
			names = phrase.Format("%s", phrase.System(s.Name))
		default:
			names = phrase.Format("%s and %s", names, phrase.System(s.Name))
		}
	}
	return names
}

// receiversOf returns those of others in which a change must arrive, and reports why it skips the rest. unseen means that
// the change should also be made for the receivers that the trial cannot read.
func (t *trial) receiversOf(c *change, from *side, others []*side) (receivers []*side, unseen bool) {
	if c.obstacle != "" {
		t.skip(from, "the %s, because %s", c.name, c.obstacle)
		return nil, false
	}
	for _, to := range others {
		switch {
		case to.object == nil:
		case c.isReceivedBy(to):
			receivers = append(receivers, to)
		default:
			t.skip(to, "the %s from %s, because this system does not receive it", c.name, phrase.System(from.Name))
		}
	}
	unseen = from == t.origin && len(t.unreadable().GetParts()) > 0
	if unseen && c.isFetched {
		t.skip(from, "the %s for %s, because the trial cannot tell when it may delete it", c.name, t.unreadable())
		return receivers, false
	}
	return receivers, unseen
}

// cleanUp ends the sync of the record, and removes it and its copies.
func (t *trial) cleanUp(ctx context.Context) {
	if t.origin.rec.Key == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*arrivalWait)
	defer cancel()
	t.unlink(ctx, t.origin) // from now on, no further copy is created
	if t.record != "" {
		t.findCopies(ctx)
	}
	copies := lists.Without(t.targets, func(s *side) bool { return s.rec.Key == "" })
	for _, s := range copies {
		t.unlink(ctx, s)
	}
	syncsDelete := t.remove(ctx, t.origin) && t.record != "" && t.origin.isTable() && t.origin.b.SendsDeletes() && t.origin.pact.MayDelete(t.site)
	for _, s := range copies {
		switch {
		case !syncsDelete || !s.isTable() || !s.b.OnDelete().Delete:
			t.remove(ctx, s)
		case await(ctx, func() bool { return connectors.ClassOf(s.read(ctx)) == connectors.ClassNotFound || s.rec.Deleted }):
			t.report(s, problem.Passed, "", "the deletion arrived from %s", phrase.System(t.origin.Name))
		default:
			t.reportMissing(ctx, t.origin, s, "deletion")
			t.remove(ctx, s)
		}
	}
	if len(t.partners) > 0 && t.record != "" && !syncsDelete {
		t.report(t.origin, problem.Warning, "ask them to delete it", "left the copy at %s, which has the text %s", strings.Join(t.partners, " and "), t.mark)
	}
}

// unlink keeps the removal of a record from opening a hold. A row stays linked: its table reports the deletion, and may
// give its key to a real row, which an unlink would exclude too.
func (t *trial) unlink(ctx context.Context, s *side) {
	if t.record == "" || s.isTable() {
		return
	}
	var resp *adminv1.ChangeLinkResponse
	var err error
	req := &adminv1.ChangeLinkRequest{Action: adminv1.LinkAction_LINK_ACTION_UNLINK, Pact: string(s.b.Pact()), System: s.Name, Record: t.record, Reason: trialReason}
	if !await(ctx, func() bool { // the first call is the preview, and a write in progress delays the second
		resp, err = t.api.ChangeLink(ctx, req)
		req.Hash = resp.GetHash()
		return resp.GetAlreadyDone() || resp.GetState() == adminv1.ChangeState_CHANGE_STATE_DONE
	}) {
		t.report(s, problem.Warning, "unlink it yourself", "could not unlink %s", nameOf(&s.rec))
		t.addDetail(fmt.Sprintf("record %s: %v", t.record, err))
	}
}

// remove deletes a record, or else closes it. It reports whether the record is gone.
func (t *trial) remove(ctx context.Context, s *side) bool {
	err := errors.New("records cannot be deleted in this system")
	if caps := s.Capabilities(); caps.Deletes && s.object != nil {
		err = connectors.WriteOne(ctx, s.object, connectors.Write{Kind: connectors.WriteDelete, Key: s.rec.Key, Permanent: caps.Archives, Quiet: true, Trial: true}).Err
	}
	if err == nil {
		t.report(s, problem.Passed, "", "deleted %s", nameOf(&s.rec))
		return true
	}
	if s.object != nil && s.close(ctx) == nil {
		t.report(s, problem.Passed, "", "closed the test record %s, because it could not be deleted", nameOf(&s.rec))
		return false
	}
	t.report(s, problem.Warning, "delete it if you like: "+cmp.Or(s.rec.URL, nameOf(&s.rec)), "could neither delete nor close the test record %s", nameOf(&s.rec))
	t.addDetail(err.Error())
	return false
}

func randomHex(bytes int) string {
	b := make([]byte, bytes)
	_, _ = rand.Read(b) // never fails
	return hex.EncodeToString(b)
}
