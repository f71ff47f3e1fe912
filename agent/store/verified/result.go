// Package verified stores the results of comparing each system with its pact, which "entente verify" and the
// periodic sweep do. Its functions operate on a [store.Tx].
//
// Within agent, it may import store and table.
package verified

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Result is the result of a completed check of one system. It has no values and names no record.
type Result struct {
	StartedMillis, FinishedMillis int64 // on the agent's clock
	// Full means that the check covered all records, and not a sample or the recently changed ones.
	Full bool
	Counts
}

// Counts counts records by the outcome of their comparison. Each record is counted once, in the last field that
// applies to it.
type Counts struct {
	Equal      uint64 // matches, at least after the conversion of formats and text lengths
	Intended   uint64 // differs only as the binding or an operator has decided
	UnderWay   uint64 // a change is on its way, and needs no action
	Unreadable uint64 // could not be compared, or only in part
	Differing  uint64 // differs, is missing or is extra
	// InInbox is the part of Differing for which [IsInInbox] is true.
	InInbox uint64
}

// Of returns the count for an outcome other than Unsettled.
func (c *Counts) Of(o Outcome) *uint64 {
	return [...]*uint64{Equal: &c.Equal, Intended: &c.Intended, UnderWay: &c.UnderWay, Unreadable: &c.Unreadable, Differing: &c.Differing}[o]
}

// Checked returns the number of all records.
func (c Counts) Checked() uint64 {
	return c.Equal + c.Intended + c.UnderWay + c.Unreadable + c.Differing
}

// Unexplained returns the number of records that differ for another reason than an item of the inbox.
func (c Counts) Unexplained() uint64 { return c.Differing - min(c.InInbox, c.Differing) }

// InSync reports whether all records were compared and none needs an action.
func (c Counts) InSync() bool { return c.Differing == 0 && c.Unreadable == 0 }

var results = table.Convert(table.VerifyResults, encodeResult, decodeResult)

// Latest returns the result of a system's latest completed check. ok is false if there has been none.
func Latest(tx store.Tx, system string) (r Result, ok bool, err error) {
	return results.At(system).Get(tx)
}

// PutLatest stores r as the result of a system's latest completed check.
func PutLatest(tx store.Tx, system string, r Result) error { return results.At(system).Put(tx, r) }

func encodeResult(r Result) *agentv1.VerifyResult {
	return &agentv1.VerifyResult{StartedMillis: r.StartedMillis, FinishedMillis: r.FinishedMillis, Full: r.Full, Counts: EncodeCounts(r.Counts)}
}

func decodeResult(_ *table.Decoder, m *agentv1.VerifyResult) Result {
	return Result{StartedMillis: m.StartedMillis, FinishedMillis: m.FinishedMillis, Full: m.Full, Counts: DecodeCounts(m.Counts)}
}

// EncodeCounts returns the stored form of c.
func EncodeCounts(c Counts) *agentv1.VerifyCounts {
	return &agentv1.VerifyCounts{Equal: c.Equal, Intended: c.Intended, UnderWay: c.UnderWay, Unreadable: c.Unreadable, Differing: c.Differing, InInbox: c.InInbox}
}

// DecodeCounts is the inverse of EncodeCounts. m may be nil.
func DecodeCounts(m *agentv1.VerifyCounts) Counts {
	return Counts{
		Equal: m.GetEqual(), Intended: m.GetIntended(), UnderWay: m.GetUnderWay(), Unreadable: m.GetUnreadable(), Differing: m.GetDiffering(), InInbox: m.GetInInbox(),
	}
}
