// Package txn holds the state of one step: the store transaction, the configuration, the time, the
// agent's identity, and the output that the step has produced so far. It has no sync rules, and
// owns the tables Identity and ErasedKeys.
//
// Every function of the core that reads or writes state takes a [Txn]. Journal lines are
// buffered, and [Txn.Finish] stores them and returns the effects. A dry run uses a Txn whose
// writes stay in memory.
//
// Within agent, it may import keys/..., store/..., effect, model and plan.
package txn

import (
	"cmp"
	"errors"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// ErrUnopened means that the store has no identity, because it never received an Opened event.
var ErrUnopened = errors.New("agent core: the first event must be Opened")

// Txn holds the state of one call of Step. It is not safe for concurrent use.
type Txn struct {
	Tx       store.Tx
	plan.Env // call SaveIdentity after changing Self

	changedShadows []localfeed.Copy // may have duplicates
	lastCopy       localfeed.Copy   // the shadow that was used last; the rules ask for it many times
	registers      registerCache
	disclosed      disclosedKeys

	effects []effect.Effect
	publish map[crdt.Pact]bool // the pacts to publish, each with its value for Publish.Rewind
	journal journal.Batch
	offers  []Offer

	unscheduled []string // the systems whose due work is yet to be started, sorted; see RequestScheduling

	forked  bool                 // made by ForkDryRun
	preview bool                 // made by NewDryRun
	emitted []crdt.Op            // the step's ops; collected only in a preview
	lines   []journal.RecordLine // the step's journal lines; collected only in a preview

	spentBytes int   // the used part of the write budget; see SpendRow
	err        error // set by Fail
}

// New returns the state for a step at the time now, in Unix milliseconds. A caller that only reads
// registers may pass a nil cfg.
func New(tx store.Tx, cfg *model.Config, now int64) *Txn {
	return &Txn{Tx: tx, Env: plan.Env{Config: cfg, Now: now}}
}

// Finish stores the changed shadows and the journal lines, and returns the step's effects.
func (t *Txn) Finish() ([]effect.Effect, error) {
	if t.err != nil {
		return nil, t.err
	}
	if err := t.saveShadows(); err != nil {
		return nil, err
	}
	if err := t.journal.Store(t.Tx, t.Now); err != nil {
		return nil, err
	}
	for _, name := range lists.SortedKeys(t.publish) {
		t.AddEffect(effect.Publish{Pact: name, Rewind: t.publish[name]})
	}
	return t.effects, nil
}

// Fail makes the step fail with err, unless err is nil. It is for code that cannot return a store
// error, such as the methods of a [model.Binding].
func (t *Txn) Fail(err error) { t.err = cmp.Or(t.err, err) }

// Err returns the first error that was passed to Fail.
func (t *Txn) Err() error { return t.err }

// AddEffect appends an effect to the step's output.
func (t *Txn) AddEffect(e effect.Effect) { t.effects = append(t.effects, e) }

// WakeAt asks the driver for a Woken event at the given time.
func (t *Txn) WakeAt(millis int64) { t.AddEffect(effect.Wake{AtMillis: millis}) }

// Effects returns the effects that were added so far. The slice is not a copy.
func (t *Txn) Effects() []effect.Effect { return t.effects }

// RequestPublish makes Finish add one Publish effect for a pact. The effect has Rewind if any request has set rewind.
func (t *Txn) RequestPublish(name crdt.Pact, rewind bool) {
	if t.publish == nil {
		t.publish = map[crdt.Pact]bool{}
	}
	if _, requested := t.publish[name]; rewind || !requested {
		t.publish[name] = rewind
	}
}

// AddJournalLine buffers a journal line. A failed step or a dry run stores no lines.
func (t *Txn) AddJournalLine(name crdt.Pact, record crdt.RecordID, l journal.Line) {
	if name == "" || record.IsZero() {
		return
	}
	if !t.preview {
		t.journal.Add(name, record, &l)
	} else if !l.Kind.KeepsValue() {
		t.lines = append(t.lines, journal.RecordLine{Record: record, Line: l})
	}
}

// JournalLines returns the journal lines of a preview.
func (t *Txn) JournalLines() []journal.RecordLine { return t.lines }

// SpendRow charges the rows of one op, link or hold to the step's write budget, which keeps a record with thousands of entries
// from exceeding a transaction. Charge only work that the next step need not repeat. Otherwise that step would stop at the same
// place.
func (t *Txn) SpendRow() { t.spentBytes += plan.RowOverheadBytes }

// SpendBytes charges a text of n bytes to the step's write budget.
func (t *Txn) SpendBytes(n int) { t.spentBytes += n }

// Spent returns how much of the write budget is used, in bytes.
func (t *Txn) Spent() int { return t.spentBytes }

// BudgetExhausted reports whether the write budget is used up, so that the remaining work must be left to a later step.
func (t *Txn) BudgetExhausted() bool { return t.spentBytes > plan.MaxStepBytes }
