package plan

import (
	"crypto/sha256"
	"slices"

	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// recentMax bounds the verdicts that a Recent remembers; then it begins anew.
const recentMax = 200_000

// Recent remembers what was found at the last read of each record. What a draft would do
// is never done, and so is found again with every read. The zero Recent is ready for use,
// by one goroutine at a time.
type Recent struct {
	last map[connectors.Key][][sha256.Size]byte
	size int
}

// News returns those of the edits of one read that the read before did not have.
func (r *Recent) News(key connectors.Key, edits []Edit) (news []Edit) {
	before := r.last[key]
	delete(r.last, key)
	if r.size += len(edits) - len(before); r.last == nil || r.size > recentMax {
		r.last, r.size = map[connectors.Key][][sha256.Size]byte{}, len(edits)
	}
	for _, e := range edits {
		sum := e.sum()
		if !slices.Contains(before, sum) {
			news = append(news, e)
		}
		r.last[key] = append(r.last[key], sum)
	}
	return news
}

// sum tells edits of one record apart, whenever they were found.
func (e *Edit) sum() [sha256.Size]byte {
	w := pack.NewWriter(besideVersion)
	w.String(string(e.Field))
	for _, v := range []Verdict{e.Now, e.Draft} {
		w.String(string(v.What))
		w.String(v.Code)
		w.Values(map[string]value.Value{"value": v.Value})
	}
	return sha256.Sum256(w.Bytes())
}
