package pipeline

import (
	"fmt"
	"strings"

	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// maxNamedFields limits the fields that the message of a collision names.
const maxNamedFields = 10

// linkRow links an unlinked row to the record id, which owns its primary key and has no local row. A row that
// differs is held instead, until an operator or the policy for existing rows chooses a side.
func linkRow(t *txn.Txn, rc *record.Context, id crdt.RecordID) error {
	life, err := txn.DesiredID(t, record.Key(rc.Pact, id, crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	differing, err := fields.Differing(t, rc, id, life.Author.Site)
	if err != nil {
		return err
	}
	h := model.Hold{
		System: rc.System, Record: t.RecordID(rc.System, rc.Rec.Key), Key: rc.Rec.Key, Number: rc.Rec.Number,
		Code: model.CodeKeyCollision, Outgoing: true, Version: life,
	}
	var choice model.Choice
	if len(differing) > 0 {
		if choice, err = chooseSide(t, rc, id, &h, differing); err != nil {
			return err
		}
		if choice == "" {
			return holdCollision(t, rc, id, h, differing)
		}
	}
	if waits, err := deferRow(t, rc); err != nil || waits {
		return err
	}
	if waits, err := links.DeferLinkForKeys(t, rc, id); err != nil {
		return err
	} else if waits {
		return links.IndexUnlinked(t, rc, false)
	}
	if err := waits.DropPass(t, rc.System, h.Record, ""); err != nil {
		return err
	}
	if rc.Shadow, err = links.Link(t, rc.System, id, rc.Rec.Key, t.Self.Generation); err != nil {
		return err
	}
	if err := fields.ExpandSets(t, rc, id); err != nil {
		return err
	}
	if err := fields.TakeSide(t, rc, differing, choice == model.ChooseMine); err != nil {
		return err
	}
	return emitLinkAndSync(t, rc)
}

// chooseSide returns whose values a differing row gets, or "" if an operator must decide. h is its hold.
func chooseSide(t *txn.Txn, rc *record.Context, id crdt.RecordID, h *model.Hold, differing []crdt.Field) (model.Choice, error) {
	pass, err := waits.DecisionOn(t.Tx, h)
	if err != nil {
		return "", err
	}
	if chosen := pass.Choice; chosen.IsSide() && pass.Version == h.Version {
		return chosen, nil
	}
	if !rc.Existing { // rows that were inserted at two sites are no copies of each other
		return "", nil
	}
	policy, err := links.InitialSyncPolicy(t, rc.System)
	if err != nil || policy == "" || policy == model.InitialSyncHold {
		return "", err
	}
	mine := policy == model.InitialSyncLocal
	if policy == model.InitialSyncNewest {
		if mine, err = fields.IsLocalNewer(t, rc, id, differing); err != nil {
			return "", err
		}
	}
	if mine {
		return model.ChooseMine, nil
	}
	return model.ChooseTheirs, nil
}

func holdCollision(t *txn.Txn, rc *record.Context, id crdt.RecordID, h model.Hold, differing []crdt.Field) error {
	var names []string
	for _, f := range differing[:min(len(differing), maxNamedFields)] {
		names = append(names, string(f))
	}
	if more := len(differing) - len(names); more > 0 {
		names = append(names, fmt.Sprintf("%d more", more))
	}
	other := "site " + string(h.Version.Author.Site)
	if h.Version.Author.Site == t.Config.Site {
		other = "another of your systems"
	}
	h.Message = fmt.Sprintf("%s has another %s with this primary key, which differs in: %s; nothing was overwritten. If they are the same row, run "+
		"entente holds choose mine (keeps the values of %s) or theirs, with --record KEY or --all; otherwise give one of them another key",
		other, rc.Pact.Record, strings.Join(names, ", "), rc.System)
	if err := links.IndexUnlinked(t, rc, false); err != nil {
		return err
	}
	if refused, held, err := waits.LoadHold(t, rc.System, id, ""); err != nil {
		return err
	} else if held && refused.IsRefusedCreate() { // this row was the reason
		if err := waits.CloseHold(t, rc.System, id, ""); err != nil {
			return err
		}
	}
	if err := waits.ResetBackoff(t, rc.System, model.RecordItem(id)); err != nil {
		return err
	}
	if err := links.AwaitUnlinkedRow(t, rc.System, id); err != nil {
		return err
	}
	return waits.OpenHold(t, h)
}

// deferRow reports whether an unlinked row waits for the target of a foreign key.
func deferRow(t *txn.Txn, rc *record.Context) (bool, error) {
	waits, brief, err := links.DeferSharingForKeys(t, rc)
	if err != nil || !waits {
		return false, err
	}
	if brief && rc.Pact.PrimaryKey {
		if err := links.RememberExisting(t, rc); err != nil {
			return true, err
		}
	}
	return true, links.IndexUnlinked(t, rc, false)
}

// ForgetUnlinked closes the holds and waits of an unlinked record that is deleted, missing or out of scope.
func ForgetUnlinked(t *txn.Txn, system string, key connectors.Key) error {
	if _, err := links.ForgetExisting(t, system, key); err != nil {
		return err
	}
	h, _, err := waits.LoadHold(t, system, t.RecordID(system, key), "")
	if err != nil || h.Code != model.CodeKeyCollision && h.Code != model.CodeRefWaiting {
		return err
	}
	if err := waits.CloseHold(t, system, h.Record, ""); err != nil || !t.PactOf(system).PrimaryKey {
		return err
	}
	natural, indexed, err := shadow.NaturalIDOfUnlinked(t.Tx, system, key)
	if err != nil || !indexed {
		return err
	}
	if _, err := refs.WakeByID(t, system, natural); err != nil { // the record that has waited for this key wakes any others
		return err
	}
	return links.ForgetUnlinked(t, system, key)
}

// syncReinserted handles a linked record that exists again after another site's delete was applied, in a system
// that reuses local keys. It reports whether the record is one. With a primary key it is a new record, and with a
// natural key it revives the deleted one.
func syncReinserted(t *txn.Txn, rc *record.Context) (bool, error) {
	if len(rc.Pact.Key) == 0 || rc.Sys.Capabilities.Archives || !rc.Rec.Created.IsZero() { // such a record was restored
		return false, nil
	}
	in, err := intents.Load(t, rc.System, rc.Shadow.ID)
	if err != nil {
		return false, err
	}
	switch detached := rc.Shadow.State() == shadow.Detached; {
	case in == nil:
	case in.Kind != connectors.WriteDelete || in.AwaitsDriver():
		return false, nil
	case detached: // a tombstone has confirmed it
		err = intents.Delete(t, rc.System, in)
	case in.State == plan.IntentDone && in.Revision != rc.Rec.Revision:
		_, err = lifecycle.ConfirmOwnDelete(t, rc.System, rc.Shadow.ID)
	}
	if err != nil {
		return false, err
	}
	if rc.Shadow, err = t.LoadShadow(rc.System, rc.Shadow.ID); err != nil || rc.Shadow.State() != shadow.Detached {
		return false, err
	}
	life, err := t.DesiredRegister(rc.Key(crdt.FieldLifecycle))
	if err != nil || life.IsZero() || !lifecycle.IsDeleted(&life) || t.IsOwnAuthor(life.Op.Author) {
		return false, err
	}
	if rc.Pact.PrimaryKey {
		return true, links.ReleaseRow(t, rc.System, rc.Shadow, "a new row has its primary key")
	}
	if links.Admit(rc, links.Claim{}).Verdict != links.Admitted {
		return false, nil
	}
	if err := record.Transition(t, rc.System, rc.Shadow, shadow.OnLocalUndelete); err != nil {
		return false, err
	}
	return true, reviveRecord(t, rc, &life)
}
