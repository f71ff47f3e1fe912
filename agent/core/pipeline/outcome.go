package pipeline

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/connectors"
)

// Counts counts the records that a job, such as a backfill, has read. Each record is in exactly one category.
type Counts struct {
	Shared    uint64 // newly shared
	Linked    uint64 // linked to a record that the pact had
	Changed   uint64 // an edit was emitted, or the record was written
	Held      uint64 // has a hold
	Unchanged uint64
	Skipped   uint64 // out of scope, or excluded by SinceMillis or Filter
	Failed    uint64 // not found, or failed permanently
}

// Done returns the total of all categories.
func (c Counts) Done() uint64 {
	return c.Shared + c.Linked + c.Changed + c.Held + c.Unchanged + c.Skipped + c.Failed
}

// Add adds the counts in o.
func (c *Counts) Add(o Counts) {
	c.Shared += o.Shared
	c.Linked += o.Linked
	c.Changed += o.Changed
	c.Held += o.Held
	c.Unchanged += o.Unchanged
	c.Skipped += o.Skipped
	c.Failed += o.Failed
}

// AddOutcome counts one record.
func (c *Counts) AddOutcome(outcome IngestOutcome) {
	switch {
	case outcome.shared:
		c.Shared++
	case outcome.linked && !outcome.linkedBefore:
		c.Linked++
	case outcome.changed:
		c.Changed++
	case outcome.held:
		c.Held++
	case outcome.linked:
		c.Unchanged++
	default:
		c.Skipped++
	}
}

// IngestOutcome summarizes what IngestRecord did with one record.
type IngestOutcome struct {
	// linkedBefore and linked say whether the record had a link before and after the read. shared is true if the read has added
	// the record to the pact, changed if it has emitted an edit or started a write, and held if it has opened a hold.
	linkedBefore, linked, shared, changed, held bool
	// Writes counts the writes that the record causes in another system. It is set only for a newly shared record.
	Writes intents.WriteCount
}

// IngestAndReport calls IngestRecord and returns its outcome.
func IngestAndReport(t *txn.Txn, system string, rec *connectors.Record, read plan.ReadInfo) (out IngestOutcome, err error) {
	if _, out.linkedBefore, err = t.RecordByKey(system, rec.Key); err != nil {
		return out, err
	}
	before := len(t.Effects())
	if err := IngestRecord(t, system, rec, read); err != nil {
		return out, err
	}
	if t.Err() != nil {
		return out, t.Err()
	}
	for _, e := range t.Effects()[before:] {
		switch e := e.(type) {
		case effect.Write:
			out.changed = true
		case effect.Notice:
			out.shared = out.shared || e.Kind == effect.NoticeShared
			out.changed = out.changed || e.Kind == effect.NoticeEdit
			out.held = out.held || e.Kind == effect.NoticeHoldOpened
		}
	}
	if out.shared {
		out.Writes = intents.OutgoingWrites(t.BindingOf(system), rec)
	}
	_, out.linked, err = t.RecordByKey(system, rec.Key)
	return out, err
}
