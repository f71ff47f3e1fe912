package feed

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Encryption keys reach an agent separately from the feed, so an op may arrive before its key. Such a register is stored like any
// other, and the feed continues. awaitKey indexes the register by its key ID (localfeed.KeyWait), and ProcessArrivedKeys
// processes the register when the keyring has that key. Until then, only the work that needs the register's value waits.
//
// A key is withheld if this site will never get it, because the site joined the pact after the key was replaced.
//
// A value key opens one single value, and is how a site gets the values whose ordinary key is withheld.

// KeyGrace is how long a key may normally take to arrive. A longer wait is reported.
const KeyGrace = 30 * time.Second

// maxKeyWaitsPerStep limits the registers that one step processes after a key has arrived.
const maxKeyWaitsPerStep = 128

// awaitKey adds a wait for a stored register whose key is missing. caughtUp is true if the feed had been read to its head before
// the register arrived.
func awaitKey(t *txn.Txn, p *pact.Pact, r *crdt.Register, caughtUp bool) error {
	if t.Config.Keyring.IsWithheld(&r.Op) {
		return nil // the key will never come; updateDisclosureWait waits for the keys of the record's single values instead
	}
	key := r.Op.Key
	stored, err := localfeed.Register(t.Tx, key)
	if err != nil {
		return err
	}
	if stored.Compare(r) != 0 {
		return nil // the local feed has a newer version
	}
	// The kind says which work depends on the register. All kinds but WaitLive began before the feed had caught up, and make
	// AwaitsKeys delay the sync.
	w := localfeed.KeyWait{Register: key, KeyID: keyring.KeyID(&r.Op), Kind: localfeed.WaitOther, SinceMillis: t.Now}
	switch {
	case caughtUp:
		w.Kind = localfeed.WaitLive
	case key.Type == p.Record && slices.Contains(p.Key, key.Field):
		w.Kind = localfeed.WaitNaturalKey
	case key.Type != p.Record && (key.Field == pact.FieldEntry || key.Field.IsValueKeys()):
		w.Kind = localfeed.WaitEntry
	}
	return localfeed.AddKeyWait(t.Tx, w)
}

// endReplacedKeyWait deletes the wait of the stored version that r is about to replace. Work that
// waited for that version may proceed, so the record is enqueued.
func endReplacedKeyWait(t *txn.Txn, r *crdt.Register) error {
	key := r.Op.Key
	waits, err := localfeed.CountKeyWaits(t.Tx, key.Pact)
	if err != nil {
		return err
	}
	if waits.All == 0 {
		return nil
	}
	old, err := localfeed.Register(t.Tx, key)
	if err != nil {
		return err
	}
	if old.IsZero() || r.Compare(&old) <= 0 {
		return nil
	}
	if err := localfeed.DeleteKeyWait(t.Tx, key, keyring.KeyID(&old.Op)); err != nil {
		return err
	}
	if !t.LacksKey(&old) {
		return nil
	}
	return enqueueAfterKeyWait(t, key)
}

// enqueueAfterKeyWait enqueues the record of a register in every system.
func enqueueAfterKeyWait(t *txn.Txn, key crdt.Key) error {
	p := t.Config.View(key.Pact, key.Type)
	if p == nil || key.Type != p.Record {
		return nil
	}
	return waits.EnqueueInOtherSystems(t, "", p, key.Record)
}

// wakeIfKeysAwaited requests a call of ProcessArrivedKeys, if any register waits for its key. The keys may have arrived while the
// agent was stopped or disconnected.
func wakeIfKeysAwaited(t *txn.Txn, name crdt.Pact) error {
	waits, err := localfeed.CountKeyWaits(t.Tx, name)
	if waits.All > 0 {
		t.WakeAt(t.Now)
	}
	return err
}

// ProcessArrivedKeys processes the waiting registers whose keys the keyring now has. If those registers do not fit in one step,
// it requests another step.
func ProcessArrivedKeys(t *txn.Txn) error {
	for _, name := range lists.SortedKeys(t.Config.Pacts) {
		f, err := localfeed.GetFeed(t.Tx, name)
		if err != nil {
			return err
		}
		if !f.HeadKnown() || f.Reseed.Active {
			continue // processing may emit ops, which must wait for the handshake and the reseed
		}
		arrived, err := listArrived(t, name)
		if err != nil {
			return err
		}
		for _, w := range arrived {
			if err := processKeyWait(t, t.Config.View(name, w.Register.Type), w); err != nil {
				return err
			}
		}
		if len(arrived) == maxKeyWaitsPerStep {
			t.WakeAt(t.Now)
		}
		if err := acquireLease(t, name, &f); err != nil {
			return err
		}
	}
	return nil
}

// listArrived returns at most maxKeyWaitsPerStep waits for keys that the keyring has or will never get. It starts from the key
// IDs that the keyring knows, so waits for key IDs that a member has made up cost nothing.
func listArrived(t *txn.Txn, name crdt.Pact) (arrived []localfeed.KeyWait, err error) {
	waits, err := localfeed.CountKeyWaits(t.Tx, name)
	if err != nil {
		return nil, err
	}
	if waits.All == 0 {
		return nil, nil
	}
	for _, id := range append(t.Config.Keyring.KeyIDs(name), t.Config.Keyring.WithheldKeyIDs(name)...) {
		more, err := localfeed.ListKeyWaits(t.Tx, name, id, maxKeyWaitsPerStep-len(arrived))
		if err != nil {
			return nil, err
		}
		arrived = append(arrived, more...)
	}
	return arrived, nil
}

// processKeyWait ends the wait w, whose key has arrived or is withheld, and processes the register if it can be opened now.
func processKeyWait(t *txn.Txn, p *pact.Pact, w localfeed.KeyWait) error {
	key := w.Register
	if err := localfeed.DeleteKeyWait(t.Tx, key, w.KeyID); err != nil {
		return err
	}
	r, err := localfeed.Register(t.Tx, key)
	if err != nil {
		return err
	}
	if err := processForLaterMembers(t, p, &r, w.Kind == localfeed.WaitLive); err != nil {
		return err
	}
	if t.LacksKey(&r) {
		return nil // the key is withheld
	}
	if err := processOpened(t, p, &r, arrival{changed: true, unseen: true}); err != nil {
		return err
	}
	if !t.AffectsSync(key.Field) {
		return nil
	}
	return enqueueAfterKeyWait(t, key)
}

// processOpened processes a stored register whose key has arrived.
func processOpened(t *txn.Txn, p *pact.Pact, r *crdt.Register, a arrival) error {
	if err := processRegister(t, p, r, a); err != nil {
		return err
	}
	for _, system := range t.SystemsFor(p.Name, p.Record) {
		t.AddEffect(effect.Notice{Kind: effect.NoticeKeyArrived, System: system, Pact: p.Name, Record: r.Op.Key.Record, Field: r.Op.Key.Field})
	}
	return nil
}

// AwaitsKeys reports whether the records of a pact must not be synced yet. There are two reasons. The agent may lack the current
// key, so that it cannot seal its edits. Or the agent has just caught up with the feed, and cannot read all the registers that it
// received meanwhile.
//
// The second wait ends after KeyGrace. Registers that arrive after the agent has caught up do not cause that wait, so a member
// cannot use it to stall a running agent.
func AwaitsKeys(t *txn.Txn, name crdt.Pact) (bool, error) {
	if !t.Config.Keyring.HasCurrentKeys(name) {
		return true, nil
	}
	waits, err := localfeed.CountKeyWaits(t.Tx, name)
	if err != nil {
		return false, err
	}
	deadline := waits.CatchUpMillis + KeyGrace.Milliseconds()
	// CatchUp counts the waits that began before the feed had caught up. If CatchUpMillis is in the future, the clock went back.
	if waits.CatchUp == 0 || t.Now >= deadline || t.Now < waits.CatchUpMillis {
		return false, nil
	}
	t.WakeAt(deadline)
	return true, nil
}
