package core_test

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
)

// modelHub is a minimal in-memory hub. It applies the conflict rule, serves a feed, and returns the
// same result if an op is published twice.
type modelHub struct {
	epoch         crdt.Epoch
	head          crdt.Offset
	lineage       crdt.Lineage
	registers     map[crdt.Key]*crdt.Register
	offsets       map[crdt.Key]crdt.Offset
	authors       map[crdt.Author]crdt.Seq
	refused       map[crdt.OpID]string
	losers        map[crdt.Key][]crdt.Op // losers of open conflicts
	lostValues    map[string]bool        // every value that ever lost a conflict
	keySince      map[crdt.Site]uint32   // the version that replaced a site's key
	maxClockDrift int64                  // refuse stamps beyond now + drift, if > 0
	refusesStamps bool                   // refuse the stamp of every edit as too far ahead
}

func newHub() *modelHub {
	return &modelHub{
		epoch: 77, registers: map[crdt.Key]*crdt.Register{}, offsets: map[crdt.Key]crdt.Offset{},
		authors: map[crdt.Author]crdt.Seq{}, refused: map[crdt.OpID]string{},
		losers: map[crdt.Key][]crdt.Op{}, lostValues: map[string]bool{},
	}
}

// clone copies the hub, as a backup does.
func (h *modelHub) clone() *modelHub {
	c := newHub()
	c.epoch, c.head, c.lineage, c.maxClockDrift = h.epoch, h.head, slices.Clone(h.lineage), h.maxClockDrift
	for k, v := range h.registers {
		c.registers[k], c.offsets[k] = v, h.offsets[k]
	}
	for k, v := range h.authors {
		c.authors[k] = v
	}
	for k, v := range h.refused {
		c.refused[k] = v
	}
	for k, v := range h.losers {
		c.losers[k] = slices.Clone(v)
	}
	for k, v := range h.lostValues {
		c.lostValues[k] = v
	}
	return c
}

func (h *modelHub) put(r crdt.Register) {
	h.head++
	if r.Origin.IsZero() {
		r.Origin = crdt.Position{Epoch: h.epoch, Offset: h.head}
	}
	h.registers[r.Op.Key], h.offsets[r.Op.Key] = &r, h.head
}

func (h *modelHub) publish(e outbox.Entry, nowMillis int64) event.OpResult {
	op := e.Op
	seen := h.authors[op.Author]
	out := event.OpResult{Op: op.ID(), Outcome: event.OutcomeApplied, Offset: h.head}
	switch {
	case op.Seq <= seen:
		if reason := h.refused[op.ID()]; reason != "" {
			out.Outcome, out.Reason = event.OutcomeRefused, reason
		}
		return out
	case op.Seq != seen+1, !e.After.IsZero() && h.authors[e.After.Author] < e.After.Seq:
		out.Outcome = event.OutcomeGap
		return out
	}
	h.authors[op.Author] = op.Seq
	if op.PactVersion < h.keySince[op.Author.Site] {
		return h.refuse(out, "pact.version")
	}
	cur := h.registers[op.Key]
	if h.refusesStamps && !op.Key.Field.Reserved() || h.maxClockDrift > 0 && op.Stamp.Millis() > nowMillis+h.maxClockDrift && (cur == nil || op.Stamp-1 > cur.Op.Stamp) {
		return h.refuse(out, "stamp.future")
	}
	if !h.merge(op) {
		return h.refuse(out, "stamp.base")
	}
	out.Offset = h.head
	return out
}

func (h *modelHub) refuse(out event.OpResult, reason string) event.OpResult {
	h.refused[out.Op] = reason
	out.Outcome, out.Reason = event.OutcomeRefused, reason
	return out
}

func (h *modelHub) merge(op crdt.Op) bool {
	r := crdt.NewRegister(op, crdt.Position{})
	if h.joinErased(r) {
		return true
	}
	cur := h.registers[op.Key]
	if cur == nil {
		cur = &crdt.Register{}
	}
	var preds []crdt.OpID
	for _, l := range h.losers[op.Key] {
		preds = append(preds, l.Base.Pred)
	}
	verdict := crdt.Classify(cur, &r, h.lineage, preds)
	if verdict == crdt.VerdictMalformed {
		return false
	}
	// As in the real hub, the resolved conflict precedes the op in the feed.
	h.losers[op.Key] = slices.DeleteFunc(h.losers[op.Key], func(l crdt.Op) bool {
		if l.ID() != op.Base.Pred {
			return false
		}
		h.resolve(&l, &r)
		return true
	})
	switch verdict {
	case crdt.VerdictFirst, crdt.VerdictReplace:
		h.put(r)
	case crdt.VerdictWon:
		h.recordConflict(cur, &r)
		h.put(r)
	case crdt.VerdictLost:
		h.recordConflict(&r, cur)
	}
	return true
}

// joinErased merges r if it is a tombstone or its record has one, and reports whether that is so.
func (h *modelHub) joinErased(r crdt.Register) bool {
	key := r.Op.Key
	has := func(site crdt.Site) bool { return h.registers[key.Sibling(crdt.TombstoneField(site, "main"))] != nil }
	if !key.Field.IsTombstone() && !has("acme") && !has("globex") {
		return false
	}
	for k := range h.registers {
		if k == key.Sibling(k.Field) && !k.Field.SurvivesErasure() {
			delete(h.registers, k)
			delete(h.offsets, k)
		}
	}
	if cur := h.registers[key]; key.Field.SurvivesErasure() && (cur == nil || r.Compare(cur) > 0) {
		h.put(r)
	}
	return true
}

// resolve closes the conflict of loser, because r was based on it.
func (h *modelHub) resolve(loser *crdt.Op, r *crdt.Register) {
	record := h.registers[loser.Key.Sibling(crdt.ConflictField(loser.Key.Field, loser.Digest()))]
	if record == nil {
		return
	}
	if l, err := crdt.DecodeConflict(&record.Op); err == nil {
		l = l.Resolved(r)
		h.put(crdt.NewRegister(l.Op(), crdt.Position{}))
	}
}

func (h *modelHub) recordConflict(loser, winner *crdt.Register) {
	h.losers[loser.Op.Key] = append(h.losers[loser.Op.Key], loser.Op)
	if v, err := openOp(loser.Op); err == nil {
		h.lostValues[v.AsText()] = true
	}
	l := crdt.NewConflict(loser, winner)
	h.put(crdt.NewRegister(l.Op(), crdt.Position{}))
}

// reseed merges the uploaded registers into the hub's, and records the sequence number from which
// the agent's outbox continues.
func (h *modelHub) reseed(part *feed.ReseedPart) {
	for _, r := range part.Registers {
		if cur := h.registers[r.Op.Key]; !h.joinErased(r) && (cur == nil || r.Compare(cur) > 0) {
			h.put(r)
			if c, err := crdt.DecodeConflict(&r.Op); err == nil && c.State == crdt.ConflictOpen {
				h.losers[c.Loser.Key] = append(h.losers[c.Loser.Key], c.Loser)
			}
		}
	}
	if a := part.After.Author; part.End && !part.After.IsZero() {
		h.authors[a] = max(h.authors[a], part.After.Seq)
	}
}

// feed returns up to max registers after cursor.
func (h *modelHub) feed(pact crdt.Pact, cursor crdt.Position, max int, now int64) event.FeedBatch {
	var keys []crdt.Key
	for k, at := range h.offsets {
		if at > cursor.Offset {
			keys = append(keys, k)
		}
	}
	slices.SortFunc(keys, func(a, b crdt.Key) int { return int(h.offsets[a]) - int(h.offsets[b]) })
	f := event.FeedBatch{NowMillis: now, Pact: pact, Head: h.head, Cursor: crdt.Position{Epoch: h.epoch, Offset: h.head}}
	if len(keys) > max {
		keys = keys[:max]
		f.Cursor.Offset = h.offsets[keys[max-1]]
	}
	for _, k := range keys {
		f.Entries = append(f.Entries, *h.registers[k])
	}
	return f
}
