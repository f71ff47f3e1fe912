package waits

import (
	"crypto/sha256"
	"encoding/hex"
	"strconv"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
)

// IsBraking reports whether a brake is engaged or has alerting holds, which are neither quiet nor answered by an operator. It
// does not read the holds.
func IsBraking(tx store.Tx, system string, kind model.BrakeKind) (bool, error) {
	st, err := brakeRow(system, kind).Load(tx)
	if err != nil || st.Engaged {
		return st.Engaged, err
	}
	n, err := CountAlerting(tx, system, kind.Code())
	return n > 0, err
}

// Contents summarizes the holds of one brake, except for the holds whose changes an operator has discarded.
type Contents struct {
	// Digest identifies this exact set of holds and versions. If the brake guards a table against one SQL statement, Digest
	// identifies that statement instead.
	Digest string
	Count  int
	// NewestMillis is when the newest hold was opened.
	NewestMillis int64
}

// ContentsOf returns the contents of a brake.
func ContentsOf(tx store.Tx, system string, kind model.BrakeKind) (out Contents, err error) {
	st, err := brakeRow(system, kind).Load(tx)
	if err != nil {
		return out, err
	}
	sum := sha256.New()
	code := kind.Code()
	err = EachDecided(tx, system, nil, func(h model.Hold, d model.Decision) error {
		if h.Code != code || d.Skips(&h) {
			return nil
		}
		out.Count++
		out.NewestMillis = max(out.NewestMillis, h.SinceMillis)
		sum.Write(table.Join(0, string(Cursor(&h)), h.Version.String()))
		return nil
	})
	if st.Guard != nil { // a guard gains holds while the statement's rows are read, and the digest must stay the same
		sum.Reset()
		sum.Write(table.Join(0, system, code, strconv.FormatInt(st.SinceMillis, 10)))
	}
	out.Digest = hex.EncodeToString(sum.Sum(nil)[:6])
	return out, err
}
