package plan

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file keeps track of the agent's writes to a system.
//
// A record has at most one open write, which is its [Intent]. A write is ambiguous if the agent got no clear answer, as after a
// timeout. If its effect is not visible by the [AmbiguityDeadline], the agent gives it up. It is then kept as an unconfirmed
// write, so that the agent still recognizes the effect if the system performs the write late.
//
// A listing is a system's answer to a poll for changed records, and may lag by Capabilities.MaxStaleness. A write is suspended if
// it is put aside while its record is out of scope. The parameter named in is always the write's intent.
//
// The end of the file decides which writes are quiet: content from a backfill is written without notifying users.

// WaitsBeforeRetry reports whether the intent in is an ambiguous write that would make a duplicate if it took effect twice. Such a
// write adds an entry, or creates a record in a system without idempotent creates.
func WaitsBeforeRetry(in *Intent, c *connectors.Capabilities) bool {
	return in.Ambiguous() && (in.Kind == connectors.WriteAddEntry || in.Kind == connectors.WriteCreate && !c.IdempotentCreate)
}

// WorkItem returns the work item that determines the outcome of a write.
func WorkItem(in *Intent) model.Item {
	if in.Key == "" {
		return model.RecordItem(in.Record)
	}
	return model.KeyItem(in.Key)
}

// UnconfirmedRetention is how long after System.AmbiguousWait an unconfirmed write is kept.
const UnconfirmedRetention = 24 * time.Hour

// keylessStalenessFactor multiplies Capabilities.MaxStaleness for a create without a correlation key. Only a listing can find
// such a record. A listing has a record only at the position of its newest change, so each edit can hide the record for another
// MaxStaleness.
const keylessStalenessFactor = 3

// minStoredBytesPerSecond is the slowest assumed rate at which a system stores a fully received file. The system keeps storing
// the file after the sender has crashed or timed out.
const minStoredBytesPerSecond = 1 << 20

// NextCheckTime returns when to look again for the effect of a write whose deadline is waitMillis away. The next check comes
// after a quarter of the wait, so that the agent notices an early effect soon, and makes few calls.
func (e *Env) NextCheckTime(waitMillis int64) int64 {
	return e.Now + min(waitMillis, max(model.MinRetryDelay.Milliseconds(), waitMillis/4))
}

// VisibleBy returns the time by which a write is visible if it took effect at once.
func VisibleBy(c *model.Config, system string, in *Intent) int64 {
	caps := c.Systems[system].Capabilities
	stale := max(caps.MaxStaleness, model.MinAmbiguousWait)
	switch {
	case in.Kind == connectors.WriteCreate && !caps.Correlation:
		stale *= keylessStalenessFactor
	case in.Kind == connectors.WriteAddEntry && in.Ambiguous():
		// A read finds the entry, and only listings lag by MaxStaleness.
		stale = model.MinAmbiguousWait
	}
	// The last term is the time that the system needs to store a file.
	return in.SinceMillis + stale.Milliseconds() + in.Entry.Bytes*1000/minStoredBytesPerSecond
}

// AmbiguityDeadline returns the time from which a write that is not visible counts as failed.
func AmbiguityDeadline(c *model.Config, system string, in *Intent) int64 {
	sys := c.Systems[system]
	if in.Reply == ReplyBounced {
		// The system was down and turned the write away, so the wait is short. If the write took effect after all, the agent
		// recognizes it as an unconfirmed write.
		return in.SinceMillis + model.MinAmbiguousWait.Milliseconds()
	}
	at := VisibleBy(c, system, in)
	// After an internal error the system has finished with the request, so a read that lacks the entry's key proves the failure.
	isDecidable := in.Kind == connectors.WriteAddEntry && in.Reply == ReplyFailed && sys.Capabilities.Collections[in.Collection].Correlation
	// A write that could make a duplicate waits longer, for as long as the system may still carry it out.
	if WaitsBeforeRetry(in, &sys.Capabilities) && !isDecidable {
		at = max(at, in.SinceMillis+sys.AmbiguousWait.Milliseconds())
	}
	return at
}

// MayPredateRestore reports whether the agent may have written the version in r to its system during the time that a restored or
// rebuilt store has lost.
func MayPredateRestore(feed *localfeed.Feed, r *crdt.Register) bool {
	// A version from another epoch is older than the restore.
	return feed.RestoreHead != 0 && (r.Origin.Epoch != feed.Epoch || r.Origin.Offset <= feed.RestoreHead)
}

// repeatWindow is how long after its first attempt an update may be repeated. Systems remember a
// correlation key for a day.
const repeatWindow = 23 * time.Hour

// CanRepeat reports whether the intent in is an ambiguous update that only adds to counters (see intents.StartDeltas), and whose
// correlation key the system still remembers. Such an update can be sent again without adding its deltas twice.
func (e *Env) CanRepeat(system string, in *Intent) bool {
	return in.Correlation != "" && in.Ambiguous() && in.Fields.Len() > 0 &&
		e.Config.Systems[system].Capabilities.IdempotentDeltas && e.Now-in.CalledMillis < repeatWindow.Milliseconds()
}

// Deadline returns the [AmbiguityDeadline] of a write to the system.
func (p *Planner) Deadline(in *Intent) int64 { return AmbiguityDeadline(p.Config, p.System, in) }

// OpenWrite returns the open write of the linked record, or nil.
func (p *Planner) OpenWrite() *Intent { return p.Record(p.Shadow.ID).Write }

// Unconfirmed returns the ambiguous writes of the linked record that may still take effect, oldest first.
func (p *Planner) Unconfirmed() []*Intent { return p.Record(p.Shadow.ID).Unconfirmed }

// StartWrite plans the write w, and its intent.
func (p *Planner) StartWrite(in *Intent, w connectors.Write) {
	p.Start(StartWrite{Intent: in, Write: w})
}

// Start is like [Planner.StartWrite], for a write that needs further fields of the action, such as Unguarded.
func (p *Planner) Start(a StartWrite) {
	// A write to a table is never marked as quiet, because a table notifies nobody.
	a.Intent.State, a.Write.Quiet = IntentInFlight, !p.Sys.Capabilities.Table && isQuietWrite(p, a.Intent)
	// The write takes over the failures of the work item, so that the backoff keeps growing if this write fails too.
	a.Intent.Attempts = p.Attempts
	p.edit(a.Intent.Record).Write = a.Intent
	p.Do(a)
}

// ConditionalWrite addresses an intent and its write to the record that was read. If the system supports conditional writes, the
// write fails when the record has changed since the read.
func (rc *Context) ConditionalWrite(in *Intent, w connectors.Write) StartWrite {
	in.Key, in.Revision = rc.Rec.Key, rc.Rec.Revision
	w.Kind, w.Key = in.Kind, in.Key
	if rc.Sys.Capabilities.Conditional {
		w.IfRevision = in.Revision
	}
	return StartWrite{Intent: in, Write: w}
}

// SaveWrite stores the changes of an open write.
func (p *Planner) SaveWrite(in *Intent) {
	p.edit(in.Record).Write = in
	p.Do(SaveWrite{in})
}

// CloseWrite deletes an open write.
func (p *Planner) CloseWrite(in *Intent) {
	p.edit(in.Record).Write = nil
	p.Do(CloseWrite{in})
}

// SuspendWrite closes the open write, and keeps it for ResumeWrite.
func (p *Planner) SuspendWrite(in *Intent) {
	p.edit(in.Record).Write, p.Suspended = nil, in
	p.Do(SuspendWrite{in})
}

// ResumeWrite reopens the suspended write of the linked record, if any.
func (p *Planner) ResumeWrite() {
	if in := p.Suspended; in != nil {
		p.DropSuspended()
		p.SaveWrite(in.For(p.Shadow.Key))
	}
}

// DropSuspended deletes the suspended write of the linked record, if any.
func (p *Planner) DropSuspended() {
	p.Suspended = nil
	p.Do(DropSuspended)
}

// For returns a copy of a suspended write for the record's present key.
func (in Intent) For(key connectors.Key) *Intent {
	if in.Key != key { // revisions of different records are not comparable
		in.Key, in.Revision, in.Receipt, in.Correlation = key, "", connectors.Receipt{}, ""
	}
	return &in
}

// ClampTime restarts the wait of a write that began in the future. The clock went back, so the elapsed time is unknown.
func ClampTime(p *Planner, in *Intent) {
	if in.SinceMillis > p.Now {
		in.SinceMillis = p.Now
		p.SaveWrite(in)
	}
}

// Abandon closes a write whose effect is not visible. An ambiguous write is kept as an unconfirmed write.
func (p *Planner) Abandon(in *Intent) {
	if in.Ambiguous() {
		p.SaveUnconfirmed(in)
	}
	p.CloseWrite(in)
}

// SaveUnconfirmed stores an ambiguous write that may still take effect. It replaces any unconfirmed write with the same ID.
func (p *Planner) SaveUnconfirmed(late *Intent) {
	r := p.edit(late.Record)
	r.Unconfirmed = slices.Clone(r.Unconfirmed)
	if i := slices.IndexFunc(r.Unconfirmed, func(in *Intent) bool { return in.ID == late.ID }); i >= 0 {
		r.Unconfirmed[i] = late
	} else {
		r.Unconfirmed = append(r.Unconfirmed, late)
	}
	p.Do(SaveUnconfirmed{late})
}

// DropUnconfirmed deletes an unconfirmed write that took effect or no longer can.
func (p *Planner) DropUnconfirmed(late *Intent) {
	r := p.edit(late.Record)
	r.Unconfirmed = lists.Without(r.Unconfirmed, func(in *Intent) bool { return in.ID == late.ID })
	p.Do(DropUnconfirmed{late})
}

// ReportLateWrite logs that an unconfirmed write took effect.
func ReportLateWrite(p *Planner, record crdt.RecordID, f crdt.Field, note string) {
	p.Notify(effect.Notice{Kind: effect.NoticeLateWrite, Record: record, Field: f})
	p.Journal(record, journal.Line{Kind: journal.Late, Field: f, Note: note})
}

// IsExpired reports whether an unconfirmed write is too old to take effect.
func IsExpired(p *Planner, late *Intent) bool {
	return p.Now > late.SinceMillis+(p.Sys.AmbiguousWait+UnconfirmedRetention).Milliseconds()
}

// ExpireUnconfirmed deletes the unconfirmed writes of a record that can no longer take effect. It runs after Capture, so that an
// agent that was stopped for a long time still checks for these writes once.
func ExpireUnconfirmed(p *Planner) {
	for _, late := range p.Unconfirmed() {
		// If the record's revision has changed, the system would now reject the update because of its Write.IfRevision. In a system
		// with a history the update is kept all the same. A system may check the revision long before it commits, and the history
		// distinguishes a late write from an edit.
		revisionDecides := late.Kind == connectors.WriteUpdate && p.Sys.Capabilities.Conditional && !p.Sys.Capabilities.History
		rejected := revisionDecides && late.Revision != "" && p.Rec.Revision != "" && late.Revision != p.Rec.Revision
		if rejected || IsExpired(p, late) {
			p.DropUnconfirmed(late)
		}
	}
}

// backfillBounds returns three times on the hub's clock, which decide whether the content of a shared record counts as backfill:
//
//   - created is when the record was created.
//   - marked is when the agent that shared the record marked it as backfill, or 0 if it did not.
//   - connected is just before this system was first connected.
func backfillBounds(p *Planner, id crdt.RecordID) (created, marked, connected int64) {
	life := p.Life(id)
	mark := p.Desired(p.KeyOf(id, crdt.BackfillField(life.Op.Author.Site, life.Op.Author.Agent)))
	// AheadMillis converts the agent's clock to the hub's. The -1 keeps the moment of connection itself out of the backfill.
	return life.Op.Stamp.Millis(), mark.Op.Stamp.Millis(), p.Times.GetConnectedMillis() - p.Self.AheadMillis - 1
}

// isBackfill reports whether the record was shared by a backfill, and not because of an edit.
func isBackfill(p *FieldPlanner) bool {
	_, marked, _ := backfillBounds(p.Planner, p.Shadow.ID)
	return marked > 0
}

// backfilledUntil returns the time, on the hub's clock, up to which the content of the record certainly counts as backfill. It
// returns 0 if no content does.
func backfilledUntil(p *FieldPlanner) int64 {
	created, marked, connected := backfillBounds(p.Planner, p.Shadow.ID)
	// After the agent's clock was set back, the time of connection is only an upper bound, and proves nothing.
	if p.Times.GetClockSetBack() {
		connected = 0
	}
	// A system that reports whole seconds makes a record look older than it is.
	if millis := max(marked, connected-MinClockCorrection.Milliseconds()); created <= millis {
		return millis
	}
	return 0
}

// isQuietWrite reports whether a write contains only backfilled content, so that the system should not notify its users.
func isQuietWrite(p *Planner, in *Intent) bool {
	if in.UnsubscribesUnlinked() {
		return true
	}
	created, marked, connected := backfillBounds(p, in.Record)
	pastMillis := max(marked, connected)
	switch in.Kind {
	case connectors.WriteCreate:
		return created <= pastMillis
	case connectors.WriteAddEntry:
		return created <= pastMillis && !in.Entry.At.IsZero() && model.Millis(in.Entry.At) <= pastMillis
	case connectors.WriteUpdate:
		// An example is a transition that brings a backfilled ticket to its status.
		for _, f := range in.Fields.All() {
			if f.Version.Stamp == 0 || f.Version.Stamp.Millis() > pastMillis {
				return false
			}
		}
		return true
	}
	return false
}
