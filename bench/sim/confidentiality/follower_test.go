package confidentiality

import (
	"fmt"
	"strings"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// developersSystem is the partner's system that followers follow.
const developersSystem = "tracker"

// addFollower makes the ticket of another customer follow one of the pact's records. The ticket is never
// eligible, so none of its values may be sent.
func (p *partner) addFollower() {
	if len(p.ids) == 0 {
		return
	}
	w, id := p.w, pick(p.w, p.ids...)
	w.agent.drain()
	key := w.createRecord(private, private)
	w.logf("%s follows %s of %s", key, id, p.site)
	p.followers[key] = id
	if life := must(p.hub.Get(p.key(id, crdt.FieldLifecycle))); p == w.honest && life != nil && must(crdt.DecodeLifecycle(life.Register.Op.Value)).Deleted {
		p.followers[key] = crdt.RecordID{} // the command must be refused, so the ticket must get nothing
	}
	w.agent.step(event.LinkCommand{NowMillis: w.now, System: string(p.site), Record: id, Key: key, Follow: shadow.SystemName(p.site, developersSystem)})
	w.agent.drain() // a store that is lost before the hub has the link forgets it
}

// checkFollowerWrite checks a write that took effect. The pact has no status, so a follower gets no field.
func (p *partner) checkFollowerWrite(w *connectors.Write) {
	followed, follows := p.followers[w.Key]
	if !follows {
		return
	}
	if w.Collection != connectors.Comments || !w.Entry.Internal && w.Kind != connectors.WriteDeleteEntry {
		fail("no customer's text reaches another", "%s got the write %+v", w.Key, w)
	}
	for _, marker := range markerPattern.FindAllString(w.Entry.Body, -1) {
		if p.developers[marker] != followed {
			fail("no customer's text reaches another", "%s got %s", w.Key, marker)
		}
	}
}

// checkFollowersReceive checks that each follower of the honest partner has each developer's comment once.
func (w *world) checkFollowersReceive() {
	w.agent.drain()
	for _, rec := range w.records() {
		followed, follows := w.honest.followers[rec.Key]
		if _, exists := w.honest.current(w.honest.key(followed, crdt.FieldLifecycle)); !follows || rec.Restricted || exists == 0 {
			continue
		}
		comments := fmt.Sprint(rec.Comments())
		for marker, id := range w.honest.developers {
			if n := strings.Count(comments, marker); id == followed && n != 1 {
				fail("followers receive", "%s has %s %d times; holds: %+v", rec.Key, marker, n, w.agent.holds(w.honest))
			}
		}
	}
}
