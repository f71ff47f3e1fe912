package scenario

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// System describes the capabilities and faults of one business system.
type System struct {
	Profile          int
	Caps             connectors.Capabilities
	EntryCorrelation bool
	Quirks           []memory.Fault // permanent behavior, such as normalization
	Faults           []memory.Fault // temporary faults
	Skew             time.Duration  // of the system's clock
	AgentSkew        time.Duration
	Normalizer       normalizer // of descriptions; not declared to the agent
	traits           []string   // for Plan.String
	RevertsRules     bool       // the binding has on_automation: revert
	RenamedField     string     // local field that is temporarily missing from the schema
	RejectsField     bool       // a field is temporarily rejected; rejected values stay held until a newer one arrives
}

// maxStaleness is the staleness bound that every system declares. Simulated lags stay below it.
const maxStaleness = 4 * time.Second

func drawSystem(rng *rand.Rand, profile *Profile, index int) System {
	oneIn := func(n int) bool { return rng.IntN(n) == 0 }
	s := System{Profile: index, Caps: memory.All(), EntryCorrelation: oneIn(3)}
	s.Caps.MaxStaleness, s.Caps.Deltas = maxStaleness, nil
	s.Skew = time.Duration(rng.IntN(120_000)-60_000) * time.Millisecond
	s.AgentSkew = time.Duration(rng.IntN(3000)-1500) * time.Millisecond
	without := func(n int, label string, change func()) {
		if oneIn(n) {
			change()
			s.traits = append(s.traits, label)
		}
	}
	without(4, "no history", func() { s.Caps.History = false })
	without(4, "no compare-and-set", func() { s.Caps.Conditional = false })
	without(4, "no write revision", func() { s.Caps.WriteRevision = false })
	without(8, "no revisions", func() { s.Caps.Revisions, s.Caps.Conditional, s.Caps.WriteRevision = false, false, false })
	without(4, "no correlation", func() { s.Caps.Correlation = false })
	without(4, "no delete evidence", func() { s.Caps.DeleteEvidence = false })
	without(8, "history of few fields", func() { s.Caps.HistoryFields = []string{profile.Description, profile.Status} })
	if !s.Caps.Conditional && oneIn(2) || oneIn(4) {
		s.Caps.Deltas = []string{profile.Labels, profile.Stock}
		s.Caps.IdempotentDeltas = s.Caps.Correlation
		s.traits = append(s.traits, "deltas")
	}
	s.drawQuirks(rng, profile)
	s.drawFaults(rng)
	if oneIn(6) {
		s.drawUndeclaredNormalizer(rng)
	}
	return s
}

// drawQuirks draws the permanent behavior of the system.
func (s *System) drawQuirks(rng *rand.Rand, profile *Profile) {
	add := func(oneIn int, f memory.Fault) {
		if rng.IntN(oneIn) == 0 {
			s.Quirks = append(s.Quirks, f)
			s.traits = append(s.traits, strings.TrimSpace(fmt.Sprint(f.Kind, " ", f.Form)))
		}
	}
	forms := []memory.Form{memory.FormTrim, memory.FormCRLF, memory.FormLower, memory.FormMarkup}
	add(2, memory.Fault{Kind: memory.Normalize, Field: profile.Description, Form: forms[rng.IntN(len(forms))]})
	add(4, memory.Fault{Kind: memory.Normalize, Field: profile.Title, Form: forms[rng.IntN(len(forms))]})
	add(4, memory.Fault{Kind: memory.Normalize, Field: "comments", Form: []memory.Form{memory.FormTrim, memory.FormCRLF}[rng.IntN(2)]})
	add(3, memory.Fault{Kind: memory.Normalize, Field: profile.Labels, Form: []memory.Form{memory.FormTrim, memory.FormLower}[rng.IntN(2)]})
	add(8, memory.Fault{Kind: memory.ClockCoarse, Duration: time.Second})
	if s.Caps.History && s.Caps.HistoryFields == nil {
		add(6, memory.Fault{Kind: memory.Automation, Field: profile.Description, Form: memory.FormMarkup, Duration: 700 * time.Millisecond})
	}
}

// drawFaults draws the temporary faults of the system.
func (s *System) drawFaults(rng *rand.Rand) {
	writes := []memory.Call{memory.CallCreate, memory.CallUpdate, memory.CallAddEntry}
	add := func(oneIn int, f memory.Fault) {
		if rng.IntN(oneIn) == 0 {
			s.Faults = append(s.Faults, f)
			s.traits = append(s.traits, string(f.Kind))
		}
	}
	add(2, memory.Fault{Kind: memory.FailAfter, Share: 0.2, Calls: writes})
	add(3, memory.Fault{Kind: memory.FailBefore, Share: 0.1, Class: connectors.ClassAmbiguous, Calls: writes})
	add(3, memory.Fault{Kind: memory.FailBefore, Share: 0.1, Class: connectors.ClassUnavailable})
	add(4, memory.Fault{Kind: memory.FailBefore, Share: 0.2, Class: connectors.ClassThrottled, Duration: 2 * time.Second})
	add(4, memory.Fault{Kind: memory.HalfWrite, Share: 0.2, Calls: []memory.Call{memory.CallUpdate}})
	add(4, memory.Fault{Kind: memory.Touch, Share: 0.05})
	add(3, memory.Fault{Kind: memory.Lag, Duration: 3 * time.Second})
	add(4, memory.Fault{Kind: memory.ListRepeat, Share: 0.2})
	add(6, memory.Fault{Kind: memory.Denied, Share: 0.05, Calls: []memory.Call{memory.CallRead}})
	add(6, memory.Fault{Kind: memory.Hidden, Share: 0.05, Calls: []memory.Call{memory.CallRead}})
	add(8, memory.Fault{Kind: memory.RevisionFlaky, Share: 0.1})
	add(8, memory.Fault{Kind: memory.RevisionNull, Share: 0.1})
}
