package txn

import (
	"errors"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

func (t *Txn) AddEffect(e effect.Effect) { t.Effects = append(t.Effects, e) }

// RequestPublish adds a Publish effect for a pact at the end of the step.
func (t *Txn) RequestPublish(name crdt.Pact, rewind bool) {
	if t.Publish == nil {
		t.Publish = map[crdt.Pact]bool{}
	}
	t.Publish[name] = t.Publish[name] || rewind
}

// SystemsOf returns the names of the systems bound to a pact, sorted.
func (t *Txn) SystemsOf(name crdt.Pact) []string {
	var out []string
	for system, sys := range t.Config.Systems {
		if sys.Binding.Pact() == name {
			out = append(out, system)
		}
	}
	slices.Sort(out)
	return out
}

// PactOf returns the pact of a system, nil if this site has not accepted it.
func (t *Txn) PactOf(system string) *pact.Pact {
	sys, ok := t.Config.Systems[system]
	if !ok {
		return nil
	}
	return t.Config.Pacts[sys.Binding.Pact()]
}

// SystemNow returns the current time on the system's clock, in Unix milliseconds.
func (t *Txn) SystemNow(ahead time.Duration) int64 { return t.Now + ahead.Milliseconds() }

// maxStepBytes limits how much one step writes for child entries, because a record may have
// thousands and a transaction is small. Only work that the next step need not repeat is counted;
// otherwise that step would stop at the same entry.
const maxStepBytes = 256 << 10

// OpOverheadBytes estimates the size of the rows of one emitted entry, without its text.
const OpOverheadBytes = 1 << 10

// BudgetExhausted reports whether the remaining entries must be left to a later step.
func (t *Txn) BudgetExhausted() bool { return t.UsedBytes > maxStepBytes }

// Errors of Step. They report misuse or a takeover, never bad data from a system or a hub.
var (
	ErrUnopened     = errors.New("agent core: the first event must be Opened")
	ErrUnknownEvent = errors.New("agent core: unknown event")
	// ErrSuperseded is returned for every event after another copy of this agent has taken over,
	// until an Opened event sets TakeOver.
	ErrSuperseded = errors.New("another copy of this agent has taken over")
)

// Txn holds the state of one call of Step.
type Txn struct {
	Tx      store.Tx
	Config  *model.Config
	Now     int64
	Self    identity
	Effects []effect.Effect

	shadows     map[shadowKey]*cachedShadow
	shadowOrder []shadowKey            // keys of shadows in order of first use
	PendingOps  map[crdt.Key][]crdt.Op // cache of PendingOpsOf
	Publish     map[crdt.Pact]bool
	Lines       []recordLines // stored by FlushJournal
	CollectOps  bool          // append emitted ops to emitted
	Emitted     []crdt.Op

	// RefErr collects the store errors of refs.refBinding, whose methods cannot return them.
	RefErr error

	// ReadStart is when the read of the current record started; 0 means now.
	ReadStart int64
	// Attempts is how often the current work item has failed before.
	Attempts uint64
	// UsedBytes estimates this step's writes of entries, links and holds; see maxStepBytes.
	UsedBytes int
}

// New returns the state for a step at the time now, in Unix milliseconds.
func New(tx store.Tx, cfg *model.Config, now int64) *Txn {
	return &Txn{Tx: tx, Config: cfg, Now: now, shadows: map[shadowKey]*cachedShadow{}}
}
