package core

import (
	"errors"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// A write with an ambiguous result can take effect at any later time, for example when a gateway
// timed out and the system still has the request in its queue. Two rules cover that:
//
//   - A write that is not idempotent is retried only after System.AmbiguousWait.
//   - An ambiguous write whose effect was not seen is kept as an unconfirmed write, so that the
//     effect is recognized as the agent's own when it appears.

const tableUnconfirmed = '~' // system, record, intent id -> intent

// unconfirmedRetention is how long after System.AmbiguousWait an unconfirmed write is kept.
const unconfirmedRetention = 24 * time.Hour

// Codes of the holds that late writes cause.
const (
	codeDuplicate    = "write.duplicate"    // a duplicate that the agent caused and cannot delete
	codeUnrecognized = "write.unrecognized" // a change that is either a late write or a user's
)

// waitsBeforeRetry reports whether in is an ambiguous write that makes a duplicate if it
// takes effect twice.
func (in *intent) waitsBeforeRetry(c *connectors.Capabilities) bool {
	if !in.ambiguous() {
		return false
	}
	return in.Kind == connectors.WriteAddEntry || in.Kind == connectors.WriteCreate && !c.IdempotentCreate
}

// ambiguous reports whether in was sent and has no known result.
func (in *intent) ambiguous() bool {
	return !in.MayExist && (in.State == stateInDoubt || in.State == stateLookingUp)
}

// retryAt returns the time from which a write that is not visible counts as failed.
func (c *Config) retryAt(system string, in *intent) int64 {
	sys := c.Systems[system]
	at := c.visibleBy(system, in)
	if in.waitsBeforeRetry(&sys.Capabilities) {
		at = max(at, in.SinceMillis+sys.AmbiguousWait.Milliseconds())
	}
	return at
}

// WaitingWrite is an ambiguous write that is retried unless its effect appears first.
type WaitingWrite struct {
	Record     crdt.RecordID
	Key        connectors.Key // "" for a create
	Kind       connectors.WriteKind
	Collection connectors.Collection // "" for a create
	// RetryMillis is the earliest time of the retry, on the agent's clock.
	RetryMillis int64
}

// WaitingWrites returns the ambiguous writes of a system that wait for their retry, in the
// order of their records.
func WaitingWrites(tx store.Tx, cfg *Config, system string) ([]WaitingWrite, error) {
	open, err := scanIntents(tx, pack.Key(tableIntent, system))
	if err != nil {
		return nil, err
	}
	caps := cfg.Systems[system].Capabilities
	var out []WaitingWrite
	for _, in := range open {
		if in.waitsBeforeRetry(&caps) {
			out = append(out, WaitingWrite{Record: in.Record, Key: in.Key, Kind: in.Kind, Collection: in.Collection, RetryMillis: cfg.retryAt(system, in)})
		}
	}
	return out, nil
}

func unconfirmedKey(system string, in *intent) []byte {
	return pack.Key(tableUnconfirmed, system, string(in.Record[:]), pack.Ordered(uint64(in.ID)))
}

// unconfirmedWrites returns the unconfirmed writes of a record, oldest first.
func (t *step) unconfirmedWrites(system string, record crdt.RecordID) ([]*intent, error) {
	return scanIntents(t.tx, pack.Key(tableUnconfirmed, system, string(record[:])))
}

// saveUnconfirmed stores an unconfirmed write.
func (t *step) saveUnconfirmed(system string, in *intent) error {
	return t.tx.Set(unconfirmedKey(system, in), encodeIntent(in))
}

// dropUnconfirmed deletes an unconfirmed write that took effect or no longer can.
func (t *step) dropUnconfirmed(rc *recordCtx, late *intent) error {
	rc.unconfirmed = slices.DeleteFunc(slices.Clone(rc.unconfirmed), func(in *intent) bool { return in == late })
	return t.tx.Delete(unconfirmedKey(rc.system, late))
}

// abandonIntent closes an intent whose effect is not visible. An ambiguous one becomes an
// unconfirmed write.
func (t *step) abandonIntent(system string, in *intent) error {
	if in.ambiguous() {
		if err := t.saveUnconfirmed(system, in); err != nil {
			return err
		}
	}
	return t.deleteIntent(system, in)
}

// unconfirmedExpired reports whether an unconfirmed write is too old to take effect.
func (t *step) unconfirmedExpired(rc *recordCtx, late *intent) bool {
	return t.now > late.SinceMillis+(rc.sys.AmbiguousWait+unconfirmedRetention).Milliseconds()
}

// expireUnconfirmed deletes the unconfirmed writes of a record that can no longer take
// effect. It runs after capture, so that an agent that was stopped for long still sees them once.
func (t *step) expireUnconfirmed(rc *recordCtx) error {
	var errs []error
	for _, late := range rc.unconfirmed {
		if t.unconfirmedExpired(rc, late) || rc.conditionFails(late) {
			errs = append(errs, t.dropUnconfirmed(rc, late))
		}
	}
	return errors.Join(errs...)
}

// holdUnrecognized opens h, a hold on a record or entry that may be a late write, if suspect
// is set or the hold is open already. It reports false once an operator has released the hold.
func (t *step) holdUnrecognized(h Hold, suspect bool) (held bool, err error) {
	h.Code, h.Outgoing = codeUnrecognized, true
	old, _, err := t.loadHold(h.System, h.Record, h.Field)
	if err != nil {
		return false, err
	}
	if !suspect && old.Code != codeUnrecognized {
		return false, nil
	}
	if released, err := t.useBrakePass(passKindLink, &h); err != nil || released {
		return false, err
	}
	return true, t.openHold(h)
}
