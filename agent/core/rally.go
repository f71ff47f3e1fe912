package core

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"time"

	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// In a sync loop, each write of a field is followed by a local edit, whose write at another site is
// followed by an edit there. Automation rules and delayed normalization can loop forever without
// identifying themselves. So loops are detected by timing, and by each round making the same change
// to a text.

const tableSyncLoop = 'E' // system, record, field -> syncLoopState

const syncLoopVersion = 1

const (
	// maxReactionDelay is how soon after the agent's write an edit counts as a reaction to it.
	maxReactionDelay = time.Minute
	// maxLoopRounds is the round in which a reaction is held regardless of its content.
	maxLoopRounds = 10
)

// syncLoopState describes the latest of a series of reactions, each within loopWindow of the previous
// one.
type syncLoopState struct {
	Count   uint64
	Written crdt.Stamp // stamp of the version that was written
	// Checksum is the letterChecksum of the reaction, and ChecksumDelta its change since the
	// previous one.
	Checksum, ChecksumDelta uint64
	HeldDigest              string // digest of the reaction if it is held
}

func syncLoopKey(system string, record crdt.RecordID, f crdt.Field) []byte {
	return pack.Key(tableSyncLoop, system, string(record[:]), string(f))
}

func encodeSyncLoop(r syncLoopState) []byte {
	w := pack.NewWriter(syncLoopVersion)
	for _, n := range []uint64{r.Count, uint64(r.Written), r.Checksum, r.ChecksumDelta} {
		w.Uint(n)
	}
	w.String(r.HeldDigest)
	return w.Bytes()
}

func decodeSyncLoop(b []byte) (syncLoopState, error) {
	in := pack.NewReader(b, syncLoopVersion)
	r := syncLoopState{Count: in.Uint(), Written: crdt.Stamp(in.Uint()), Checksum: in.Uint(), ChecksumDelta: in.Uint(), HeldDigest: in.String()}
	return r, in.Close("rally")
}

// detectSyncLoop counts an edit that reacts to the agent's write, holds it if it is part of a loop,
// and reports whether it is held. The hold lasts until the field changes again or an operator
// resolves it.
func (t *step) detectSyncLoop(rc *recordCtx, f crdt.Field, observed tuple, val value.Value, when editTime) (held bool, err error) {
	sh, at := rc.shadow.Fields[f], syncLoopKey(rc.system, rc.shadow.ID, f)
	if sh.WroteMillis == 0 || sh.EchoObserved == digest(observed) { // countReadBackMismatch handles read-backs
		return false, nil
	}
	var r syncLoopState
	b, known, err := t.tx.Get(at)
	if known {
		r, err = decodeSyncLoop(b)
	}
	hasHold := false
	if known && err == nil {
		_, hasHold, err = t.loadHold(rc.system, rc.shadow.ID, f)
	}
	switch {
	case err != nil:
		return false, err
	case known && r.Written == sh.Version.Stamp && (hasHold || t.isQuickReaction(rc, &sh, when)): // already counted
	case t.isQuickReaction(rc, &sh, when):
		field, ok := rc.pact.Field(f)
		text := ok && (field.Type == pact.TypeText || field.Type == pact.TypeRichText)
		text = text && when.class != crdt.EvidenceHistory // a named user may well tick one checkbox after another
		var endless bool
		if r, endless = r.advance(sh.Version.Stamp, val, text); endless {
			r.HeldDigest = digest(observed)
		}
		err = t.tx.Set(at, encodeSyncLoop(r))
	case known:
		return false, t.tx.Delete(at)
	}
	if r.HeldDigest != digest(observed) {
		return false, err
	}
	return true, errors.Join(err, t.holdLocalEdit(rc, f, BrakeSyncLoop.Code(),
		"each write of this field is answered at once by an edit, round after round; this one waits until a person edits or releases it", false))
}

// isQuickReaction reports whether an edit came soon after the agent wrote the field.
func (t *step) isQuickReaction(rc *recordCtx, sh *shadow.Field, when editTime) bool {
	at := millis(when.at)
	if at == 0 {
		at = t.systemNow(rc.clockAhead)
	}
	return at-sh.WroteMillis <= maxReactionDelay.Milliseconds()
}

// advance returns the state after one more reaction, and whether the loop looks endless. Two quick
// rounds with the same change to a text are enough, so the third reaction can be held.
func (r syncLoopState) advance(written crdt.Stamp, val value.Value, text bool) (next syncLoopState, endless bool) {
	age := written.Millis() - r.Written.Millis()
	if age < 0 || age >= loopWindow.Milliseconds() {
		r = syncLoopState{}
	}
	next = syncLoopState{Count: r.Count + 1, Written: written}
	if text {
		next.Checksum = letterChecksum(val)
		next.ChecksumDelta = next.Checksum - r.Checksum
	}
	sameChange := text && next.ChecksumDelta == r.ChecksumDelta && age <= 2*maxReactionDelay.Milliseconds()
	return next, next.Count >= maxLoopRounds || sameChange && next.Count > maxMismatches
}

// letterChecksum sums a hash of each letter and digit of a text. Case and markup do not affect the
// sum, and an insertion changes it by the same amount at any position.
func letterChecksum(text value.Value) (sum uint64) {
	var count [256]uint64
	for _, b := range []byte(normalizeText(text).AsText()) {
		count[b]++
	}
	for b, n := range count {
		if n > 0 {
			number := sha256.Sum256([]byte{byte(b)})
			sum += n * binary.BigEndian.Uint64(number[:])
		}
	}
	return sum
}
