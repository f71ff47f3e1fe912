package load

import (
	"fmt"
	"math/rand/v2"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Workload describes the records and fields that a pact's publishers write.
type Workload struct {
	Type    crdt.Type
	Fields  []crdt.Field
	Sites   []crdt.Site
	Records int // per site
	// Guarded is a field that only Owner may write.
	Guarded crdt.Field
	Owner   crdt.Site
}

// update is one generated write.
type update struct {
	record    crdt.RecordID
	field     crdt.Field
	value     []byte
	forbidden bool
}

// next generates a write, usually to one of the site's own records so that most writes do not
// conflict.
func (w *Workload) next(rng *rand.Rand, site crdt.Site) update {
	of := site
	if rng.IntN(5) == 0 {
		of = w.Sites[rng.IntN(len(w.Sites))]
	}
	n := rng.IntN(w.Records)
	out := update{record: crdt.RecordID{0: byte(n), 1: byte(n >> 8)}, field: w.Fields[rng.IntN(len(w.Fields))]}
	copy(out.record[2:], of)
	if rng.IntN(40) == 0 {
		out.field = w.Guarded
		out.forbidden = site != w.Owner
	}
	text := fmt.Sprintf("%s %d ", out.field, rng.Uint64())
	for range rng.IntN(6) {
		text += "and something more to carry "
	}
	out.value = crdt.Plain(value.Text(text))
	return out
}
