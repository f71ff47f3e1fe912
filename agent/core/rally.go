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

// A rally is a field that goes back and forth: here each of our writes is answered by an
// edit soon after its read-back, and elsewhere that edit is. Rules and late normalisers do
// so for ever, and need not tell that they are no people. What gives them away is that they
// are always quick, and that each round does the same to a text.

const tableSyncLoop = 'E' // system, record, field -> rally

const syncLoopVersion = 1

const (
	// maxReactionDelay is how soon after our write an edit counts as its answer.
	maxReactionDelay = time.Minute
	// maxLoopRounds is the answer that is held whatever it says.
	maxLoopRounds = 10
)

// runSyncLoop is the newest of a run of answers, each within loopWindow of the one before.
type runSyncLoop struct {
	Count   uint64
	Written crdt.Stamp // of the version that was written
	// Checksum is letterChecksum the answer; Round is how that differs from the answer before.
	Checksum, ChecksumDelta uint64
	HeldDigest              string // digest of the answer if it is held
}

func syncLoopKey(system string, record crdt.RecordID, f crdt.Field) []byte {
	return pack.Key(tableSyncLoop, system, string(record[:]), string(f))
}

func encodeSyncLoop(r runSyncLoop) []byte {
	w := pack.NewWriter(syncLoopVersion)
	for _, n := range []uint64{r.Count, uint64(r.Written), r.Checksum, r.ChecksumDelta} {
		w.Uint(n)
	}
	w.String(r.HeldDigest)
	return w.Bytes()
}

func decodeSyncLoop(b []byte) (runSyncLoop, error) {
	in := pack.NewReader(b, syncLoopVersion)
	r := runSyncLoop{Count: in.Uint(), Written: crdt.Stamp(in.Uint()), Checksum: in.Uint(), ChecksumDelta: in.Uint(), HeldDigest: in.String()}
	return r, in.Close("rally")
}

// detectSyncLoop counts an edit if it answers a write of ours, and holds it if that has gone on for
// too long. It stays held until the field shows something else, or a person says a word.
func (s *step) detectSyncLoop(v *recordCtx, f crdt.Field, observed tuple, val value.Value, when editTime) (held bool, err error) {
	sh, at := v.shadow.Fields[f], syncLoopKey(v.system, v.shadow.ID, f)
	if sh.WroteMillis == 0 || sh.EchoObserved == digest(observed) { // a read-back: see oscillates
		return false, nil
	}
	var r runSyncLoop
	b, known, err := s.tx.Get(at)
	if known {
		r, err = decodeSyncLoop(b)
	}
	hasHold := false
	if known && err == nil {
		_, hasHold, err = s.loadHold(v.system, v.shadow.ID, f)
	}
	switch {
	case err != nil:
		return false, err
	case known && r.Written == sh.Version.Stamp && (hasHold || s.isQuickReaction(v, &sh, when)): // it was counted
	case s.isQuickReaction(v, &sh, when):
		field, ok := v.pact.Field(f)
		text := ok && (field.Type == pact.TypeText || field.Type == pact.TypeRichText)
		text = text && when.class != crdt.EvidenceHistory // somebody who has a name may well tick box after box
		var endless bool
		if r, endless = r.advance(sh.Version.Stamp, val, text); endless {
			r.HeldDigest = digest(observed)
		}
		err = s.tx.Set(at, encodeSyncLoop(r))
	case known:
		return false, s.tx.Delete(at)
	}
	if r.HeldDigest != digest(observed) {
		return false, err
	}
	return true, errors.Join(err, s.holdLocalEdit(v, f, BrakeSyncLoop.Code(),
		"each write of this field is answered at once by an edit, round after round; this one waits until a person edits or releases it", false))
}

// isQuickReaction reports whether an edit came soon after our write of its field.
func (s *step) isQuickReaction(v *recordCtx, sh *shadow.Field, when editTime) bool {
	at := millis(when.at)
	if at == 0 {
		at = s.systemNow(v.clockAhead)
	}
	return at-sh.WroteMillis <= maxReactionDelay.Milliseconds()
}

// advance returns the rally with one more answer, and whether it will not end by itself. Two
// quick rounds that did the same to a text show that, and so the third answer can.
func (r runSyncLoop) advance(written crdt.Stamp, val value.Value, text bool) (next runSyncLoop, endless bool) {
	age := written.Millis() - r.Written.Millis()
	if age < 0 || age >= loopWindow.Milliseconds() {
		r = runSyncLoop{}
	}
	next = runSyncLoop{Count: r.Count + 1, Written: written}
	if text {
		next.Checksum = letterChecksum(val)
		next.ChecksumDelta = next.Checksum - r.Checksum
	}
	sameChange := text && next.ChecksumDelta == r.ChecksumDelta && age <= 2*maxReactionDelay.Milliseconds()
	return next, next.Count >= maxLoopRounds || sameChange && next.Count > maxMismatches
}

// letterChecksum sums a text's letters and digits, each as a number of its own. Case and markup
// do not move the sum, and an addition moves it alike wherever it is put.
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
