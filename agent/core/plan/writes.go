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

// WaitsBeforeRetry reports whether in is an ambiguous write that makes a duplicate if it
// takes effect twice.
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

// keylessStalenessFactor multiplies Capabilities.MaxStaleness for a create without a correlation
// key. Only a listing can find such a record, and a listing has a record only at the position of
// its newest change, so each edit can hide it for another MaxStaleness.
const keylessStalenessFactor = 3

// minStoredBytesPerSecond is the slowest assumed rate at which a system stores a fully received
// file. It keeps storing the file after the sender has crashed or timed out.
const minStoredBytesPerSecond = 1 << 20

// NextCheckTime returns when to look again for the effect of a write whose deadline is waitMillis
// away. It is after a quarter of that time, so that an early effect is noticed soon with few calls.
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
	case in.Kind == connectors.WriteAddEntry && in.Ambiguous(): // a read finds it, and only listings lag
		stale = model.MinAmbiguousWait
	}
	return in.SinceMillis + stale.Milliseconds() + in.Entry.Bytes*1000/minStoredBytesPerSecond
}

// AmbiguityDeadline returns the time from which a write that is not visible counts as failed.
func AmbiguityDeadline(c *model.Config, system string, in *Intent) int64 {
	sys := c.Systems[system]
	if in.Reply == ReplyBounced { // if it took effect after all, it is recognized as an unconfirmed write
		return in.SinceMillis + model.MinAmbiguousWait.Milliseconds()
	}
	at := VisibleBy(c, system, in)
	// After an internal error the system has finished with the request, so a read that lacks the entry's key proves the failure.
	isDecidable := in.Kind == connectors.WriteAddEntry && in.Reply == ReplyFailed && sys.Capabilities.Collections[in.Collection].Correlation
	if WaitsBeforeRetry(in, &sys.Capabilities) && !isDecidable {
		at = max(at, in.SinceMillis+sys.AmbiguousWait.Milliseconds())
	}
	return at
}

// MayPredateRestore reports whether the version in r may have been written here during the time that a
// restored or rebuilt store has lost.
func MayPredateRestore(feed *localfeed.Feed, r *crdt.Register) bool {
	return feed.RestoreHead != 0 && (r.Origin.Epoch != feed.Epoch || r.Origin.Offset <= feed.RestoreHead) // other epochs are older
}

// repeatWindow is how long after its first attempt an update may be repeated. Systems remember a
// correlation key for a day.
const repeatWindow = 23 * time.Hour

// CanRepeat reports whether in is an ambiguous update from StartDeltas that the system still
// recognizes.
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

// Start plans a write that needs more than [Planner.StartWrite] takes.
func (p *Planner) Start(a StartWrite) {
	a.Intent.State, a.Write.Quiet = IntentInFlight, !p.Sys.Capabilities.Table && isQuietWrite(p, a.Intent) // a table notifies nobody
	p.edit(a.Intent.Record).Write = a.Intent
	p.Do(a)
}

// ConditionalWrite addresses an intent and its write to the record that was read. If the system supports that, the write fails when
// the record has changed since.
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

// Abandon closes a write whose effect is not visible. An ambiguous one becomes an unconfirmed write.
func (p *Planner) Abandon(in *Intent) {
	if in.Ambiguous() {
		p.SaveUnconfirmed(in)
	}
	p.CloseWrite(in)
}

// SaveUnconfirmed stores an ambiguous write that may still take effect, in place of any with its ID.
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

// ExpireUnconfirmed deletes the unconfirmed writes of a record that can no longer take effect. It runs after capture, so that an
// agent that was stopped for long still sees them once.
func ExpireUnconfirmed(p *Planner) {
	for _, late := range p.Unconfirmed() {
		// The system would now reject the update because of its Write.IfRevision. With a history the update is kept, because a
		// system may check the revision long before it commits, and the history distinguishes a late write from an edit.
		rejected := late.Kind == connectors.WriteUpdate && p.Sys.Capabilities.Conditional && !p.Sys.Capabilities.History &&
			late.Revision != "" && p.Rec.Revision != "" && late.Revision != p.Rec.Revision
		if rejected || IsExpired(p, late) {
			p.DropUnconfirmed(late)
		}
	}
}

// backfillBounds returns the times, on the hub's clock, at which a record was created, at which its origin marked it as backfill
// (0 if it did not), and just before the system was first connected.
func backfillBounds(p *Planner, id crdt.RecordID) (created, marked, connected int64) {
	life := p.Life(id)
	mark := p.Desired(p.KeyOf(id, crdt.BackfillField(life.Op.Author.Site, life.Op.Author.Agent)))
	return life.Op.Stamp.Millis(), mark.Op.Stamp.Millis(), p.Times.GetConnectedMillis() - p.Self.AheadMillis - 1
}

// isBackfill reports whether a load of existing records has shared the record, and not an edit.
func isBackfill(p *FieldPlanner) bool {
	_, marked, _ := backfillBounds(p.Planner, p.Shadow.ID)
	return marked > 0
}

// backfilledUntil returns the time, on the hub's clock, up to which the content of the record certainly counts as backfill, or 0
// if none does.
func backfilledUntil(p *FieldPlanner) int64 {
	created, marked, connected := backfillBounds(p.Planner, p.Shadow.ID)
	if p.Times.GetClockSetBack() {
		connected = 0
	}
	// A system that reports whole seconds makes a record look older than it is.
	if millis := max(marked, connected-MinClockCorrection.Milliseconds()); created <= millis {
		return millis
	}
	return 0
}

// isQuietWrite reports whether a write contains only backfilled content.
func isQuietWrite(p *Planner, in *Intent) bool {
	created, marked, connected := backfillBounds(p, in.Record)
	pastMillis := max(marked, connected)
	switch in.Kind {
	case connectors.WriteCreate:
		return created <= pastMillis
	case connectors.WriteAddEntry:
		return created <= pastMillis && !in.Entry.At.IsZero() && model.Millis(in.Entry.At) <= pastMillis
	case connectors.WriteUpdate: // such as the transitions to a status
		for _, f := range in.Fields.All() {
			if f.Version.Stamp == 0 || f.Version.Stamp.Millis() > pastMillis {
				return false
			}
		}
		return true
	}
	return false
}
