package loops

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"time"

	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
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

// Detect counts an edit that reacts to the agent's write, holds it if it is part of a loop,
// and reports whether it is held. The hold lasts until the field changes again or an operator
// resolves it.
func Detect(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, val value.Value, when model.EditTime) (held bool, err error) {
	sh, at := rc.Shadow.Fields[f], syncLoopKey(rc.System, rc.Shadow.ID, f)
	if sh.WroteMillis == 0 || sh.EchoObserved == model.Digest(observed) { // CountReadBackMismatch handles read-backs
		return false, nil
	}
	var r syncLoopState
	b, known, err := t.Tx.Get(at)
	if known {
		r, err = decodeSyncLoop(b)
	}
	hasHold := false
	if known && err == nil {
		_, hasHold, err = holds.Load(t, rc.System, rc.Shadow.ID, f)
	}
	switch {
	case err != nil:
		return false, err
	case known && r.Written == sh.Version.Stamp && (hasHold || isQuickReaction(t, rc, &sh, when)): // already counted
	case isQuickReaction(t, rc, &sh, when):
		field, ok := rc.Pact.Field(f)
		text := ok && (field.Type == pact.TypeText || field.Type == pact.TypeRichText)
		text = text && when.Class != crdt.EvidenceHistory // a named user may well tick one checkbox after another
		var endless bool
		if r, endless = r.advance(sh.Version.Stamp, val, text); endless {
			r.HeldDigest = model.Digest(observed)
		}
		err = t.Tx.Set(at, encodeSyncLoop(r))
	case known:
		return false, t.Tx.Delete(at)
	}
	if r.HeldDigest != model.Digest(observed) {
		return false, err
	}
	return true, errors.Join(err, record.HoldLocalEdit(t, rc, f, model.BrakeSyncLoop.Code(),
		"each write of this field is answered at once by an edit, round after round; this one waits until a person edits or releases it", false))
}

// isQuickReaction reports whether an edit came soon after the agent wrote the field.
func isQuickReaction(t *txn.Txn, rc *record.Context, sh *shadow.Field, when model.EditTime) bool {
	at := model.Millis(when.At)
	if at == 0 {
		at = t.SystemNow(rc.ClockAhead)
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
	for _, b := range []byte(model.NormalizeText(text).AsText()) {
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

const tableMismatches = 'b' // system, record, field -> mismatchCount

const mismatchVersion = 1

// maxMismatches is how many unexplained read-backs of a field are sent as edits within loopWindow.
// The next one is held.
const maxMismatches = 2

const loopWindow = 10 * time.Minute

// mismatchCount counts the read-backs of a field that differ from the written value without
// evidence of a user's edit.
type mismatchCount struct {
	SinceMillis int64 // time of the first
	Count       uint64
}

func mismatchKey(system string, record crdt.RecordID, f crdt.Field) []byte {
	return pack.Key(tableMismatches, system, string(record[:]), string(f))
}

func encodeMismatchCount(n mismatchCount) []byte {
	w := pack.NewWriter(mismatchVersion)
	w.Int(n.SinceMillis)
	w.Uint(n.Count)
	return w.Bytes()
}

func decodeMismatchCount(b []byte) (mismatchCount, error) {
	r := pack.NewReader(b, mismatchVersion)
	n := mismatchCount{SinceMillis: r.Int(), Count: r.Uint()}
	return n, r.Close("flips")
}

// CountReadBackMismatch counts an unexplained read-back. Above the limit it holds the field and
// reports true, because two systems that normalize a value differently would update each other
// forever.
func CountReadBackMismatch(t *txn.Txn, rc *record.Context, f crdt.Field, w intents.Field) (bool, error) {
	at := mismatchKey(rc.System, rc.Shadow.ID, f)
	n := mismatchCount{SinceMillis: t.Now}
	b, ok, err := t.Tx.Get(at)
	if err != nil {
		return false, err
	}
	if ok {
		was, err := decodeMismatchCount(b)
		if err != nil {
			return false, err
		}
		if age := t.Now - was.SinceMillis; age >= 0 && age < loopWindow.Milliseconds() {
			n = was
		}
	}
	n.Count++
	if err := t.Tx.Set(at, encodeMismatchCount(n)); err != nil || n.Count <= maxMismatches {
		return false, err
	}
	return true, holds.Open(t, holds.Hold{
		System: rc.System, Record: rc.Shadow.ID, Field: f, Key: rc.Shadow.Key, Code: model.BrakeSyncLoop.Code(), Outgoing: true, Version: w.Version.ID,
		Message: "the system answers each write of this field with another value; it is left as it is until a person edits or releases it",
	})
}

// Reset clears a field's loop counters and enqueues its record, so that it syncs
// again.
func Reset(t *txn.Txn, system string, record crdt.RecordID, f crdt.Field, key connectors.Key) error {
	return errors.Join(t.Tx.Delete(mismatchKey(system, record, f)), t.Tx.Delete(syncLoopKey(system, record, f)), queue.EnqueueAt(t, system, queue.KeyItem(key), t.Now))
}
