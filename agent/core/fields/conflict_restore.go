package fields

import (
	"errors"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file checks whether an earlier value, such as the loser of a conflict, may be put back into its field. A Refusal without
// a code means that the value may be put back.

// DecidingSite returns the site whose operator must decide a conflict in the field f of p. For the policies "ask" and "merge",
// that is losingSite, the site whose edit has lost. The result is "" for the other policies, which need no decision.
func DecidingSite(p *pact.Pact, f crdt.Field, losingSite crdt.Site) crdt.Site {
	if field, ok := p.Field(f); ok && (field.Conflict == pact.PolicyAsk || field.Conflict == pact.PolicyMerge) {
		return losingSite
	}
	return ""
}

// OpenLoser returns the value of an op that lost a conflict. If the value cannot be read or may not be put back, the Refusal
// says why.
func OpenLoser(t *txn.Txn, p *pact.Pact, loser *crdt.Op) (value.Value, effect.Refusal, error) {
	v, unreadable := t.Open(loser)
	if unreadable != nil {
		return v, effect.Refusal{
			Code: effect.RefusedUnreadable, Message: "Entente cannot read the value: " + unreadable.Error(),
			Temporary: errors.Is(unreadable, keyring.ErrKeyMissing),
		}, nil
	}
	refusal, err := CheckRestoredValue(t, p, loser.Key, v)
	return v, refusal, err
}

// CheckWritable returns a Refusal unless key is a field of a live record that this site may write.
func CheckWritable(t *txn.Txn, p *pact.Pact, key crdt.Key) (effect.Refusal, error) {
	field, ok := p.FieldForRegister(key.Field)
	if !ok || key.Type != p.Record {
		return refuse(effect.RefusedNotRestorable, "this is not the value of a field; compare the record on both sides")
	}
	if !field.MayWrite(t.Config.Site) {
		return refuse(pact.ReasonWriter, "the sync does not let your side write the field")
	}
	lifecycle, err := t.DesiredRegister(key.Sibling(crdt.FieldLifecycle))
	if err != nil {
		return effect.Refusal{}, err
	}
	if plan.IsDeleted(&lifecycle) {
		return refuse(effect.RefusedDeleted, "the record is deleted in the sync")
	}
	return effect.Refusal{}, nil
}

// CheckRestoredValue returns a Refusal unless this site may write the earlier value v to the field
// now.
func CheckRestoredValue(t *txn.Txn, p *pact.Pact, key crdt.Key, v value.Value) (effect.Refusal, error) {
	if refusal, err := CheckWritable(t, p, key); err != nil || refusal.Code != "" {
		return refusal, err
	}
	field, _ := p.FieldForRegister(key.Field)
	current, err := t.DesiredRegister(key)
	if err != nil {
		return effect.Refusal{}, err
	}
	// The field has an unsubscribe, such as an opt-out from e-mail, and v is an opt-in. Only a user may choose that value.
	if txn.Prevails(t, &current) && plan.RankOf(p, key, v) == plan.RankYields {
		return refuse(effect.RefusedUnsubscribed, "the person has unsubscribed; only a new opt-in in one of the systems subscribes again")
	}
	if err := pact.CheckRegister(field, key, v); err != nil {
		return refuse(pact.ReasonValue, "the sync no longer allows the value")
	}
	// The value must also be fit to be encrypted and sent.
	if problem := t.CheckSeal(key, v, false); problem != nil {
		return refuse(problem.Code, problem.Message)
	}
	return effect.Refusal{}, nil
}

func refuse(code, message string) (effect.Refusal, error) {
	return effect.Refusal{Code: code, Message: message}, nil
}
