package localfeed

import (
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// KeyWait marks a register whose encryption key has not arrived.
type KeyWait struct {
	Register    crdt.Key
	KeyID       string
	Kind        WaitKind
	SinceMillis int64
}

// DisclosureKeyID is the KeyID with which a lifecycle register waits for the value keys of its whole
// record. It is longer than crdt.KeyIDBytesMax, so no envelope names it.
const DisclosureKeyID = "value keys from an earlier member"

// AwaitsDisclosure reports whether key's record has a wait with DisclosureKeyID.
func AwaitsDisclosure(tx store.Tx, key crdt.Key) (bool, error) {
	return keyWaitRow(key.Sibling(crdt.FieldLifecycle), DisclosureKeyID).Exists(tx)
}

// WaitKind classifies a KeyWait by the work that depends on the register.
type WaitKind uint8

// Kinds of waits. All but WaitLive began before the feed had caught up.
const (
	WaitLive       WaitKind = iota
	WaitNaturalKey          // a field of the natural key
	WaitEntry               // the content of a child record
	WaitOther
)

var keyWaitCounts = table.KeyWaitCounts.Buffered()

// noKeyWaits is never modified.
var noKeyWaits = new(agentv1.KeyWaitCounts)

// CountKeyWaits returns the counts of a pact's waits. It reads one row. The result must not be modified.
func CountKeyWaits(tx store.Tx, pact crdt.Pact) (*agentv1.KeyWaitCounts, error) {
	if keyWaitCounts.IsKnownEmpty(tx) {
		return noKeyWaits, nil
	}
	return keyWaitCounts.At(string(pact)).Load(tx)
}

func untilKey(pact crdt.Pact, keyID string) wait.Until {
	return wait.Until{Owner: table.PactOwner(string(pact)), Event: wait.KeyArrived, Target: keyID}
}

func keyWaitRow(register crdt.Key, keyID string) table.Row[*agentv1.Wait] {
	return untilKey(register.Pact, keyID).At(0, wait.Register(register))
}

// AddKeyWait stores w, unless its register waits for that key already.
func AddKeyWait(tx store.Tx, w KeyWait) error {
	row := keyWaitRow(w.Register, w.KeyID)
	if added, err := row.Add(tx, &agentv1.Wait{SinceMillis: w.SinceMillis, Kind: uint32(w.Kind)}); err != nil || !added {
		return err
	}
	return countKeyWait(tx, w, 1)
}

// DeleteKeyWait deletes the wait of a register for a key, if there is one.
func DeleteKeyWait(tx store.Tx, register crdt.Key, keyID string) error {
	m, ok, err := keyWaitRow(register, keyID).Take(tx)
	if !ok {
		return err
	}
	return countKeyWait(tx, KeyWait{Register: register, Kind: WaitKind(m.Kind)}, -1)
}

func countKeyWait(tx store.Tx, w KeyWait, n int64) error {
	row := keyWaitCounts.At(string(w.Register.Pact))
	c, err := row.Load(tx)
	if err != nil {
		return err
	}
	c = proto.CloneOf(c)
	c.All += n
	if w.Kind != WaitLive {
		c.CatchUp += n
		if n > 0 {
			c.CatchUpMillis = w.SinceMillis
		}
	}
	switch w.Kind {
	case WaitNaturalKey:
		c.NaturalKeys += n
	case WaitEntry:
		c.Entries += n
	}
	return row.Put(tx, c)
}

// ListKeyWaits returns at most limit waits of a pact for the given key, or for any key if keyID is
// "". The waits of one record for one key are adjacent.
func ListKeyWaits(tx store.Tx, pact crdt.Pact, keyID string, limit int) ([]KeyWait, error) {
	list := untilKey(pact, keyID).First
	if keyID == "" {
		list = untilKey(pact, "").FirstOfAnyTarget
	}
	found, err := list(tx, limit)
	return lists.Map(found, func(w wait.Wait) KeyWait {
		return KeyWait{Register: w.Register(pact), KeyID: w.Target, Kind: WaitKind(w.Kind), SinceMillis: w.SinceMillis}
	}), err
}
