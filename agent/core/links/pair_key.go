package links

import (
	"crypto/hmac"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file encodes and stores pair keys. A restore finds a copy by its correlation key, but nothing in two tickets that a person
// has linked shows that they belong together. So the agent writes a pair key into both tickets, which names the other ticket.
// Either key suffices to find the link again, which helps if one system has no room for a key. An unlink replaces the key with a
// key that records the unlink. pair_note.go decides when a key is written, and pair_restore.go applies the keys after a restore.
//
// Only a sync of tickets within one company has pair keys. A partner reseeds a restored hub, so no link is lost.
//
// A pair key stays in the systems for good, so its format must remain readable. After connectors.PairKeyPrefix, it has 37 bytes in
// base64, and then the other record's local key. The bytes are the flags (1), the record ID (16), the time (6), the cutoff (6)
// and an authentication tag (8). The tag covers both systems and both local keys, so a clone of a ticket has no valid key.

// pairEnd is one of the two local records of a pair.
type pairEnd struct {
	system string
	key    connectors.Key
}

// The indexes of the two ends of a pair.
const (
	originalEnd = 0 // the record that is shared, or that a follower follows
	linkedEnd   = 1 // the record that takes the place of a copy, or the follower
)

// pair is the content of a pair key.
type pair struct {
	record crdt.RecordID // the shared record
	ends   [2]pairEnd
	// unlinked is true for the end that was unlinked, if any.
	unlinked [2]bool
	// follows is true if the linked end is a follower. The followed record gets no key, because it may have many followers.
	follows bool
	// keepsTexts is true if each end has kept its own texts, as after a /link.
	keepsTexts bool
	// millis is the time of the link or the unlink, on the agent's clock. It is 0 in the zero pair.
	millis int64
	// cutoffMillis is as in shadow.Former.
	cutoffMillis int64
}

// flags returns the flags in the order of their bits, the lowest first. isLinkedEnd says which end has the key.
func (p *pair) flags(isLinkedEnd *bool) []*bool {
	return []*bool{isLinkedEnd, &p.unlinked[originalEnd], &p.unlinked[linkedEnd], &p.follows, &p.keepsTexts}
}

// isEnded reports whether the pair records an unlink.
func (p *pair) isEnded() bool { return p.unlinked != [2]bool{} }

// isUnlinked reports whether the pair records the unlink of end.
func (p *pair) isUnlinked(end pairEnd) bool {
	i := slices.Index(p.ends[:], end)
	return i >= 0 && p.unlinked[i]
}

const (
	pairTimeBytes    = 6
	pairContentBytes = 1 + len(crdt.RecordID{}) + 2*pairTimeBytes
	pairTagBytes     = 8
)

// encodePair returns the pair key for p.ends[end].
func encodePair(t *txn.Txn, p *pair, end int) string {
	content := append([]byte{0}, p.record[:]...)
	for bit, flag := range p.flags(new(end == linkedEnd)) {
		if *flag {
			content[0] |= 1 << bit
		}
	}
	for _, millis := range []int64{p.millis, p.cutoffMillis} {
		content = append(content, binary.BigEndian.AppendUint64(nil, uint64(millis))[8-pairTimeBytes:]...)
	}
	own, other := p.ends[end], p.ends[1-end]
	return connectors.PairKeyPrefix + base64.RawURLEncoding.EncodeToString(append(content, pairTag(t, own, other, content)...)) + string(other.key)
}

func pairTag(t *txn.Txn, own, other pairEnd, content []byte) []byte {
	tag := t.DeriveID("pair key", own.system, own.key, fmt.Sprintf("%q %q %x", other.system, other.key, content), crdt.RecordID{})
	return tag[:pairTagBytes]
}

// decodePair returns the zero pair unless text is a pair key that this sync has made for own.
func decodePair(t *txn.Txn, own pairEnd, text string) (p pair) {
	text, found := strings.CutPrefix(text, connectors.PairKeyPrefix)
	n := base64.RawURLEncoding.EncodedLen(pairContentBytes + pairTagBytes)
	if !found || len(text) <= n {
		return p
	}
	raw, err := base64.RawURLEncoding.DecodeString(text[:n])
	if err != nil || len(raw) != pairContentBytes+pairTagBytes {
		return p
	}
	content, tag := raw[:pairContentBytes], raw[pairContentBytes:]
	for _, system := range sameType(t, own.system) {
		other := pairEnd{system, connectors.Key(text[n:])}
		if !hmac.Equal(tag, pairTag(t, own, other, content)) {
			continue
		}
		var isLinkedEnd bool
		for bit, flag := range p.flags(&isLinkedEnd) {
			*flag = content[0]&(1<<bit) != 0
		}
		if p.ends = [2]pairEnd{own, other}; isLinkedEnd {
			slices.Reverse(p.ends[:])
		}
		times := content[1+copy(p.record[:], content[1:]):]
		for i, b := range times[:pairTimeBytes] {
			p.millis, p.cutoffMillis = p.millis<<8|int64(b), p.cutoffMillis<<8|int64(times[pairTimeBytes+i])
		}
	}
	return p
}

// hasPairKeys reports whether the records of a system get pair keys.
func hasPairKeys(t *txn.Txn, system string) bool {
	sys, p := t.Config.Systems[system], t.PactOf(system)
	return p != nil && sys.Lineage != "" && sys.HasTickets() && isKeylessWithinSite(p, sys.Lineage)
}

// pairKeyTask begins the names of a record's rows in the table Commands that concern its pair key. The row with just this name has
// the record's latest key as its Digest. Each further row is a task to write one key.
const pairKeyTask = "pair key"

// PairKeyOf returns the pair key that a pending task in the table Commands is to write. ok is false for the task of a command.
// Package agent/driver/notes performs the task.
func PairKeyOf(task *agentv1.NoteTask) (pairKey string, ok bool) {
	_, pairKey, ok = strings.Cut(task.Digest, " ")
	return pairKey, ok
}

func pairRow(end pairEnd, suffix string) table.Row[*agentv1.NoteTask] {
	return TaskRow(end.system, end.key, pairKeyTask+suffix)
}

// loadPair returns the latest pair that the store has for a record, or the zero pair.
func loadPair(t *txn.Txn, end pairEnd) (pair, error) {
	row, err := pairRow(end, "").Load(t.Tx)
	return decodePair(t, end, row.GetDigest()), err
}

// savePair stores p as the latest pair of p.ends[end].
func savePair(t *txn.Txn, p *pair, end int) error {
	return pairRow(p.ends[end], "").Put(t.Tx, &agentv1.NoteTask{Digest: encodePair(t, p, end), Outcome: agentv1.NoteOutcome_NOTE_OUTCOME_SKIPPED})
}

// writePairKey is savePair, and also has the key written into the record.
func writePairKey(t *txn.Txn, p *pair, end int) error {
	if err := savePair(t, p, end); err != nil {
		return err
	}
	t.AddEffect(effect.Notice{Kind: effect.NoticeCommand, System: p.ends[end].system})
	// A ticket's tasks run in the order of their Digest.
	order := fmt.Sprintf("%016x", p.millis)
	return pairRow(p.ends[end], " "+order).Put(t.Tx, &agentv1.NoteTask{Digest: order + " " + encodePair(t, p, end)})
}
