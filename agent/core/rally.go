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

const tableRally = 'E' // system, record, field -> rally

const rallyVersion = 1

const (
	// answerMax is how soon after our write an edit counts as its answer.
	answerMax = time.Minute
	// rallyMax is the answer that is held whatever it says.
	rallyMax = 10
)

// rally is the newest of a run of answers, each within flipWindow of the one before.
type rally struct {
	Count    uint64
	Answered crdt.Stamp // of the version that was written
	// Letters is lettersOf the answer; Round is how that differs from the answer before.
	Letters, Round uint64
	Frozen         string // digest of the answer if it is held
}

func rallyKey(system string, record crdt.RecordID, f crdt.Field) []byte {
	return pack.Key(tableRally, system, string(record[:]), string(f))
}

func encodeRally(r rally) []byte {
	w := pack.NewWriter(rallyVersion)
	for _, n := range []uint64{r.Count, uint64(r.Answered), r.Letters, r.Round} {
		w.Uint(n)
	}
	w.String(r.Frozen)
	return w.Bytes()
}

func decodeRally(b []byte) (rally, error) {
	in := pack.NewReader(b, rallyVersion)
	r := rally{Count: in.Uint(), Answered: crdt.Stamp(in.Uint()), Letters: in.Uint(), Round: in.Uint(), Frozen: in.String()}
	return r, in.Close("rally")
}

// rallies counts an edit if it answers a write of ours, and holds it if that has gone on for
// too long. It stays held until the field shows something else, or a person says a word.
func (s *step) rallies(v *view, f crdt.Field, shown tuple, val value.Value, when moment) (held bool, err error) {
	sh, at := v.sh.Fields[f], rallyKey(v.system, v.sh.ID, f)
	if sh.WroteMillis == 0 || sh.EchoObserved == digest(shown) { // a read-back: see oscillates
		return false, nil
	}
	var r rally
	b, known, err := s.tx.Get(at)
	if known {
		r, err = decodeRally(b)
	}
	waits := false
	if known && err == nil {
		_, waits, err = s.holdOf(v.system, v.sh.ID, f)
	}
	switch {
	case err != nil:
		return false, err
	case known && r.Answered == sh.Version.Stamp && (waits || s.answers(v, &sh, when)): // it was counted
	case s.answers(v, &sh, when):
		field, ok := v.pact.Field(f)
		text := ok && (field.Type == pact.TypeText || field.Type == pact.TypeRichText)
		text = text && when.class != crdt.EvidenceHistory // somebody who has a name may well tick box after box
		var endless bool
		if r, endless = r.after(sh.Version.Stamp, val, text); endless {
			r.Frozen = digest(shown)
		}
		err = s.tx.Set(at, encodeRally(r))
	case known:
		return false, s.tx.Delete(at)
	}
	if r.Frozen != digest(shown) {
		return false, err
	}
	return true, errors.Join(err, s.holdOut(v, f, BrakeSyncLoop.Code(),
		"each write of this field is answered at once by an edit, round after round; this one waits until a person edits or releases it", false))
}

// answers reports whether an edit came soon after our write of its field.
func (s *step) answers(v *view, sh *shadow.Field, when moment) bool {
	at := millis(when.at)
	if at == 0 {
		at = s.systemNow(v.ahead)
	}
	return at-sh.WroteMillis <= answerMax.Milliseconds()
}

// after returns the rally with one more answer, and whether it will not end by itself. Two
// quick rounds that did the same to a text show that, and so the third answer can.
func (r rally) after(answered crdt.Stamp, val value.Value, text bool) (next rally, endless bool) {
	age := answered.Millis() - r.Answered.Millis()
	if age < 0 || age >= flipWindow.Milliseconds() {
		r = rally{}
	}
	next = rally{Count: r.Count + 1, Answered: answered}
	if text {
		next.Letters = lettersOf(val)
		next.Round = next.Letters - r.Letters
	}
	alike := text && next.Round == r.Round && age <= 2*answerMax.Milliseconds()
	return next, next.Count >= rallyMax || alike && next.Count > flipsMax
}

// lettersOf sums a text's letters and digits, each as a number of its own. Case and markup
// do not move the sum, and an addition moves it alike wherever it is put.
func lettersOf(text value.Value) (sum uint64) {
	var count [256]uint64
	for _, b := range []byte(spelling(text).AsText()) {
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
