package sim

import (
	"time"

	"github.com/entente-sync/entente/connectors/memory"
)

// drawTriggers gives some systems a rule that sets the status when the agent adds a
// comment. It uses a generator of its own, so that other draws of a seed stay the same.
func (p *plan) drawTriggers(seed uint64) {
	rng := chance(seed, 1<<55)
	for i := range p.desks {
		d := &p.desks[i]
		if rng.IntN(6) > 0 || !d.caps.History {
			continue
		}
		words := vocabularies()[d.vocabulary]
		d.words = append(d.words, "comments set the status")
		d.standing = append(d.standing, memory.Fault{
			Kind: memory.Trigger, Calls: []memory.Call{memory.CallAddEntry}, Target: words.status, Value: words.statuses[1],
			Duration: time.Duration(rng.IntN(2)) * 700 * time.Millisecond,
		})
	}
}
