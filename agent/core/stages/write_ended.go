package stages

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// maxEntryNotFound limits the retries of a change to an entry that reads return but writes do not find.
// Some systems report a missing permission in that way.
const maxEntryNotFound = 3

// maxFailedUpdates is how often an update is repeated after an internal server error before it is held.
const maxFailedUpdates = 3

// maxFailedWithFiles is how often the write of a comment with files is repeated after a temporary failure.
const maxFailedWithFiles = 2

// firewallStatuses are the HTTP statuses of the error pages that connectors report as ClassUnavailable.
var firewallStatuses = []int{400, 403, 404}

// CallInput is what [WriteEnded], [ReadFailed] and [Found] read: the record of a call to a system that has ended.
type CallInput struct {
	*Planners
	Call plan.CallFacts
}

// WriteOutcome is the result of [WriteEnded].
type WriteOutcome struct {
	// ReadBack is true if p.Rec was read after the write, and goes on to [Confirm].
	ReadBack bool
	// NewLink describes the link that a create has made.
	NewLink NewLink
	// Attempts counts the write's attempts so far if its result is ambiguous, and is otherwise 0.
	Attempts uint64
}

// WriteEnded handles the result of a write. A write that has succeeded or may have succeeded stays open until a read shows its effect.
func WriteEnded(p *CallInput, e *event.Written) (out WriteOutcome) {
	in := p.Call.Write
	if c := p.Call.Copy; c != nil && c.ID() == in.Record { // the journal must not keep anything about an erased record
		endCopyDelete(p.Planner, c, in, e.Fault)
		return out
	}
	switch journalResult(p, e, in); {
	case in.DeletesDuplicate():
		endDuplicateDelete(p, in, e.Fault)
	case in.UnsubscribesUnlinked():
		endUnsubscribe(p, in, e.Fault)
	case e.Fault == nil:
		out.NewLink.Due = succeed(p, e, in)
		out.ReadBack = readBack(p, e, in)
	default:
		fault := asDenial(in, e.Fault)
		if fault.Class != connectors.ClassAmbiguous && fault.Class != connectors.ClassMalformed && !in.IsRepetition() {
			fail(p, in, fault)
		} else if due, attempts := doubt(p, in, fault, e.Record != nil); due {
			out.ReadBack, out.Attempts = readBack(p, e, in), attempts
		}
	}
	return out
}

// journalResult adds the API requests of a write to the journal, and its fault.
func journalResult(p *CallInput, e *event.Written, in *plan.Intent) {
	subject := in.Record
	if in.IsEntryWrite() {
		subject = in.Child
	}
	if e.Calls != "" {
		p.Journal(subject, journal.Line{Kind: journal.Called, Intent: uint64(in.ID), Note: e.Calls})
	}
	if e.Fault == nil {
		return
	}
	l := journal.Line{Kind: journal.Failed, Intent: uint64(in.ID), Binding: p.Sys.Binding.Revision(), Code: e.Fault.Code(), Note: e.Fault.Message}
	for f, w := range in.Fields.All() {
		if _, named := w.Writes.Lookup(e.Fault.Field); named && l.Field == "" {
			l.Field = f
		}
	}
	p.Journal(subject, l)
}

// succeed keeps a write open until a read has shown its result, and links the record that a create has made.
func succeed(p *CallInput, e *event.Written, in *plan.Intent) (due LinkDue) {
	p.Do(plan.RetryAlike{Intent: in})
	in.State, in.SinceMillis, in.Receipt = plan.IntentDone, p.Now, e.Receipt
	switch {
	case in.Kind != connectors.WriteCreate:
		p.Do(plan.SaveWrite{Intent: in})
		return LinkNotDue
	case e.Receipt.Key == "":
		in.State = plan.IntentInDoubt
		p.Do(plan.SaveWrite{Intent: in})
		return LinkNotDue
	case e.Record == nil:
	case p.Sys.Capabilities.History || p.Rec.Deleted || in.MayExist || p.Call.Relinks:
		due = PlainLinkDue
	default: // without a history the link needs a shadow digest, and a first link can carry that in the same op
		due = ShadowDigestDue
	}
	in.Key = e.Receipt.Key
	p.Do(plan.LinkCreated{Intent: in, Key: in.Key, PublishLater: due != LinkNotDue})
	return due
}

// readBack reports whether the record was read after a write. Otherwise it queues that read.
func readBack(p *CallInput, e *event.Written, in *plan.Intent) (wasRead bool) {
	if p.Do(plan.InvalidateRead); e.Record == nil {
		p.Enqueue(plan.WorkItem(in))
	}
	return e.Record != nil
}

// asDenial returns the fault of a write as a denial if it is one in effect, and else unchanged. A firewall
// may block one text forever, and a create has no record that could be missing.
func asDenial(in *plan.Intent, fault *model.Fault) *model.Fault {
	addsContent := in.Kind == connectors.WriteCreate || in.Kind == connectors.WriteAddEntry || in.Kind == connectors.WriteUpdate && !in.AppliesDelete()
	blocked := fault.Class == connectors.ClassUnavailable && slices.Contains(firewallStatuses, fault.Status)
	if !addsContent || !blocked && (in.Kind != connectors.WriteCreate || fault.Class != connectors.ClassNotFound) {
		return fault
	}
	denial := *fault
	denial.Class = connectors.ClassDenied
	return &denial
}

func isRefusal(fault *model.Fault) bool {
	return fault.Class == connectors.ClassInvalid || fault.Class == connectors.ClassDenied
}

// retry queues the record of a failed call with backoff.
func retry(p *plan.Planner, it model.Item, attempts uint64, fault *model.Fault) {
	p.Do(plan.Wait{
		Place: plan.Place{System: p.System, Item: it}, AtMillis: p.Now + fault.RetryAfter.Milliseconds(), Backoff: true, Attempts: attempts, Reason: fault.Message,
	})
}

// doubt keeps a write open whose result is ambiguous. The next read repeats an update that has not taken effect, so every read but the first
// is delayed. wasRead means that the record was read after the write. doubt reports whether a read is due now, and
// how many attempts precede that read.
func doubt(p *CallInput, in *plan.Intent, fault *model.Fault, wasRead bool) (due bool, attempts uint64) {
	if isRefusal(fault) {
		in.Correlation = "" // another repetition would be rejected too
	}
	in.Reply = plan.ReplyOf(fault)
	p.Do(plan.DoubtWrite{Intent: in})
	// An update that keeps causing an internal server error must not block the record's other changes. The hold closes if a read shows its effect.
	if in.Reply == plan.ReplyFailed && in.Kind == connectors.WriteUpdate && !in.AppliesDelete() && in.Correlation == "" && (isRetry(p, in) || in.Attempts >= maxFailedUpdates) {
		holdRefusedField(p, in, fault, model.CodeFailed)
	}
	switch {
	case in.Key == "" || in.Kind == connectors.WriteAddEntry: // these wait before their retry
		return true, 0
	case p.Call.Reading: // the read-back replaces that read
	case in.Attempts > 0:
		retry(p.Planner, plan.WorkItem(in), in.Attempts, fault)
		return false, 0
	case !wasRead:
		p.Do(plan.Wait{Place: plan.LocalPlace(p.System, in.Key), AtMillis: p.Now, Attempts: 1, Reason: "a write is in doubt"})
		return false, 0
	}
	return true, in.Attempts + 1
}

// fail closes a write that has had no effect.
func fail(p *CallInput, in *plan.Intent, fault *model.Fault) {
	if p.CloseWrite(in); in.Collection == connectors.Attachments {
		p.Do(plan.ForgetFetched{Child: in.Child})
	}
	if len(in.Files) > 0 && (isRefusal(fault) || in.Attempts >= maxFailedWithFiles) { // the next writes show which part is at fault
		entries.SeparateFiles(p.Entries, in)
		p.Enqueue(plan.WorkItem(in))
		return
	}
	switch it, notFound := plan.WorkItem(in), fault.Class == connectors.ClassNotFound; {
	case fault.Class == connectors.ClassConflict, notFound && in.Kind == connectors.WriteDelete: // the latter is deleted already, or hidden
		p.Enqueue(it)
	case isRefusal(fault):
		holdRefused(p, in, fault)
	case notFound && in.IsEntryWrite() && in.Kind != connectors.WriteAddEntry && in.Attempts >= maxEntryNotFound:
		entries.HoldRejectedEntry(p.Entries, in, fault)
	case notFound && in.IsEntryWrite(): // the next read shows whether the record or the entry is missing
		retry(p.Planner, it, in.Attempts, fault)
	case notFound && p.Call.Tombstone: // it was listed during the write, and no later listing would end the backoff
		p.Enqueue(it)
	case notFound:
		if p.Shadow == nil {
			p.OpenHold(absenceHold(p, fault))
		} else {
			holdAbsent(p, fault)
		}
		p.Do(missing(p, it, in.Attempts, 0))
	case !p.Call.Reading: // a read in flight leads to a retry
		retry(p.Planner, it, max(p.Call.Attempts, in.Attempts), fault)
	}
}

// holdRefused holds the part of a write that the system has refused, and retries the rest.
func holdRefused(p *CallInput, in *plan.Intent, fault *model.Fault) {
	switch {
	case in.Kind == connectors.WriteDelete && fault.Class == connectors.ClassInvalid && (fault.ForeignKey || p.Call.IsTarget),
		in.Kind == connectors.WriteUpdate && in.AppliesDelete() && p.Sys.OnDelete.Delete: // it was to unblock the delete
		lifecycle.RetryDelete(p.Planner, in, fault.Message)
	case in.AppliesDelete():
		p.OpenHold(model.Hold{
			Record: in.Record, Key: in.Key, Code: model.CodeDeletedElsewhere, Version: in.Fields.Get(crdt.FieldLifecycle).Version.ID,
			Message: "the record was deleted on another side, and this system rejected the action for deleted records: " + fault.Message,
		})
	case in.IsEntryWrite():
		entries.HoldRejectedEntry(p.Entries, in, fault)
	case rejectPerson(p, in, fault):
		p.Enqueue(plan.WorkItem(in))
	case in.Kind == connectors.WriteCreate:
		lifecycle.HandleRefusedCreate(p.Planner, in, *fault, p.Call.Refusal)
	default:
		holdRefusedField(p, in, fault, fault.Code())
		p.Enqueue(plan.WorkItem(in))
	}
}

// rejectPerson is [plan.RejectPerson] for a record that may have no link.
func rejectPerson(p *CallInput, in *plan.Intent, fault *model.Fault) (handled bool) {
	p.Unlinked(func() { handled = plan.RejectPerson(p.Fields, in, fault) })
	return handled
}

// holdRefusedField holds the field of an update that is at fault. If that is unknown, the fields are written
// one by one. So are those of a retry, because the system may have named the wrong one.
func holdRefusedField(p *CallInput, in *plan.Intent, fault *model.Fault, code string) {
	retried, alone := isRetry(p, in), in.Fields.Len() == 1
	for f, w := range in.Fields.All() {
		if _, named := w.Writes.Lookup(fault.Field); !alone && (!named || retried && !fault.IsBlocked()) {
			continue
		}
		h := model.Hold{Record: in.Record, Field: f, Key: in.Key, Code: code, Message: fault.Message, Version: w.Version.ID}
		if _, named := w.Writes.Lookup(fault.Field); named && fault.Unsupported { // its author is told, and nobody else can help
			h.Code, h.Quiet = model.CodeUnsupported, true
		}
		blocked := fault.IsBlocked() && plan.KindOf(p.Pact, f).Versioned()
		p.Refuse(h, model.RefusalCause{
			Parent: in.Record, Subject: string(h.PactField()), Denied: fault.Class == connectors.ClassDenied, Blocked: blocked, Unverified: !alone && !blocked,
		})
		return
	}
	if p.Shadow != nil {
		p.EditShadow().SplitWrites = true
	}
}

// isRetry reports whether an update has a field that was refused before.
func isRetry(p *CallInput, in *plan.Intent) bool {
	for f := range in.Fields.All() {
		if h, _ := p.Hold(in.Record, f); h.Refusal.Due {
			return true
		}
	}
	return false
}

// endDuplicateDelete handles the result of deleting the duplicate that a late create has made.
func endDuplicateDelete(p *CallInput, in *plan.Intent, fault *model.Fault) {
	p.CloseWrite(in)
	switch p.Do(plan.InvalidateRead); {
	case fault == nil && p.Call.Duplicate != nil:
		deleted := *p.Call.Duplicate
		deleted.Deleted = true
		p.Do(plan.SetDuplicate{Duplicate: &deleted})
	case fault == nil:
	case isRefusal(fault):
		p.OpenHold(entries.DuplicateHold(in.Record, in.Key, "record", "the system refused the delete: "+fault.Message))
	default:
		retry(p.Planner, plan.WorkItem(in), in.Attempts, fault)
	}
}

// endUnsubscribe handles the result of writing an unsubscribe to a record that is out of scope. Repeating that write is harmless, so an
// ambiguous result is retried like a failure.
func endUnsubscribe(p *CallInput, in *plan.Intent, fault *model.Fault) {
	p.CloseWrite(in)
	p.Enqueue(model.RecordItem(in.Record)) // it was not synced meanwhile
	p.Do(plan.InvalidateRead)
	ending := lifecycle.UnsubscribeApplied
	switch {
	case fault == nil:
	case isRefusal(fault):
		ending = lifecycle.UnsubscribeRejected + fault.Message
	case p.Call.Reading: // that leads to a retry
		return
	default:
		retry(p.Planner, plan.WorkItem(in), in.Attempts, fault)
		return
	}
	if h, _ := p.Hold(in.Record, ""); h.Code == model.CodeKeyOutOfScope {
		h.Version, h.Message = in.EntryVersion, strings.TrimSuffix(h.Message, lifecycle.UnsubscribeWaits)+ending
		p.OpenHold(h)
	}
}

// Found handles the result of looking up a create that is in doubt. It links the record that was found, repeats the lookup, or retries the create.
// shared is for that retry.
func Found(p *CallInput, shared *plan.SharedFacts, fault *model.Fault) {
	in := p.Record(p.ID).Write
	if fault != nil {
		// A lookup that only checks for the create of a lost store counts as that create, so that intents do not pile up while a system is down.
		if in.IsLookupBeforeCreate() {
			p.CloseWrite(in)
		}
		if in.IsLookupBeforeCreate() && isRefusal(fault) {
			holdRefused(p, in, fault)
		} else {
			retry(p.Planner, model.RecordItem(p.ID), in.Attempts, fault)
		}
		return
	}
	if i := slices.IndexFunc(p.Call.Found, func(r plan.FoundRecord) bool { return isCreated(p, r) }); i >= 0 {
		in.SinceMillis = p.Now
		p.Do(plan.LinkCreated{Intent: in, Key: p.Call.Found[i].Key})
		p.Enqueue(model.KeyItem(p.Call.Found[i].Key))
		return
	}
	// The result may be as old as the start of the lookup, so it proves that the create failed only if that started after the deadline.
	switch wait := p.Deadline(in) - in.CalledMillis; {
	case in.CalledMillis > p.Now:
		p.WaitBriefly("the clock has stepped back during a lookup")
	case wait > 0:
		lifecycle.RevisitCreate(p.Planner, p.NextCheckTime(wait), "a create may still take effect")
	default:
		lifecycle.RetryCreate(&lifecycle.CreateInput{Planner: p.Planner, Fields: p.Fields, Shared: shared}, in)
	}
}

// isCreated reports whether a record that has the correlation key of the open create is its result.
func isCreated(p *CallInput, r plan.FoundRecord) bool {
	if !r.Linked.IsZero() && p.HoldCode(r.Linked) != model.CodeReplaced { // a user's copy of a record has the same correlation key
		p.Enqueue(model.KeyItem(r.Key)) // the next lookup then knows whether the system has reused the key
		return false
	}
	link := p.LinkRegister(p.ID) // a deleted record may be the copy from before the shared one was restored
	return !r.Excluded && (link.IsZero() || !r.Tombstone)
}
