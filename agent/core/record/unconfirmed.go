package record

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// ReportLateWrite logs that an unconfirmed write took effect.
func ReportLateWrite(t *txn.Txn, rc *Context, record crdt.RecordID, f crdt.Field, note string) {
	t.AddEffect(effect.Notice{Kind: effect.NoticeLateWrite, System: rc.System, Pact: rc.Pact.Name, Record: record, Field: f})
	t.AddJournalLine(rc.Pact.Name, record, journal.Line{Kind: journal.Late, System: rc.System, Field: f, Note: note})
}

// conditionFails reports whether the system would now reject an unconfirmed update because of its
// Write.IfRevision. With a history the update is kept, because a system may check the revision long
// before it commits, and the history distinguishes a late write from an edit.
func (rc *Context) conditionFails(late *plan.Intent) bool {
	c := &rc.Sys.Capabilities
	return late.Kind == connectors.WriteUpdate && c.Conditional && !c.History &&
		late.Revision != "" && rc.Rec.Revision != "" && late.Revision != rc.Rec.Revision
}

// DropUnconfirmed deletes an unconfirmed write that took effect or no longer can.
func DropUnconfirmed(t *txn.Txn, rc *Context, late *plan.Intent) error {
	rc.Unconfirmed = slices.DeleteFunc(slices.Clone(rc.Unconfirmed), func(in *plan.Intent) bool { return in == late })
	return intents.DeleteUnconfirmed(t, rc.System, late)
}

// UnconfirmedExpired reports whether an unconfirmed write is too old to take effect.
func UnconfirmedExpired(t *txn.Txn, rc *Context, late *plan.Intent) bool {
	return t.Now > late.SinceMillis+(rc.Sys.AmbiguousWait+intents.UnconfirmedRetention).Milliseconds()
}

// ExpireUnconfirmed deletes the unconfirmed writes of a record that can no longer take
// effect. It runs after capture, so that an agent that was stopped for long still sees them once.
func ExpireUnconfirmed(t *txn.Txn, rc *Context) error {
	for _, late := range rc.Unconfirmed {
		if UnconfirmedExpired(t, rc, late) || rc.conditionFails(late) {
			if err := DropUnconfirmed(t, rc, late); err != nil {
				return err
			}
		}
	}
	return nil
}
