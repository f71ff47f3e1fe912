package conflicts

import (
	"fmt"
	"time"

	"github.com/entente-sync/entente/agent/core/history"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/ops"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// Journal codes for the ops that resolve a conflict.
const (
	reasonPreferred = "conflict.preferred"
	reasonMerged    = "conflict.merged"
	reasonSame      = "conflict.same"
)

// maxMerges limits how often one edit is merged while other sites keep writing. After that the
// field is held.
const maxMerges = 3

// Receive handles a conflict record from the feed. If the losing edit is this agent's, it enqueues
// the affected record. It hides the conflicts of fields that this site may not read.
func Receive(t *txn.Txn, r *crdt.Register) error {
	c, err := crdt.DecodeConflict(&r.Op)
	p := t.Config.View(r.Op.Key.Pact, r.Op.Key.Type)
	if err != nil || p == nil {
		return nil
	}
	if field, ok := p.FieldForKey(c.Loser.Key); ok && !field.MayRead(t.Config.Site) {
		return inbox.HideConflict(t.Tx, r.Op.Key)
	}
	if joined, _ := t.Config.Keyring.Joins(p.Name); t.Config.Keyring.IsWithheld(&c.Loser) || c.Loser.PactVersion < joined {
		return inbox.HideConflict(t.Tx, r.Op.Key) // it concerns the earlier members
	}
	if r.Op.Key.Type != p.Record || !t.IsOwnAuthor(c.Loser.Author) {
		return nil
	}
	if field, ok := p.Field(c.Loser.Key.Field); ok && newestWins(field) && c.State != crdt.ConflictOpen { // ApplyPolicies closes the holds of other policies
		if err := closeConflictHolds(t, &c.Loser); err != nil {
			return err
		}
	}
	return queue.EnqueueInAllSystems(t, r.Op.Key)
}

// EnqueueIfConflicted enqueues a read of a record that has open conflicts. Call it when a version's
// origin becomes known, because applyConflictPolicy waits for that.
func EnqueueIfConflicted(t *txn.Txn, system string, sh *shadow.Record, key crdt.Key) error {
	open, err := inbox.ConflictsOf(t.Tx, key)
	if err != nil || len(open) == 0 {
		return err
	}
	return queue.EnqueueNow(t, system, queue.KeyItem(sh.Key))
}

// newestWins reports whether a field's conflicts are left to the hub, where the newest edit wins.
func newestWins(f *pact.Field) bool {
	return f.Policy() == pact.PolicyNewest && f.Type != pact.TypeConsent
}

// ApplyPolicies applies the pact's policies to the open conflicts that this agent's edits
// lost. The hub does not apply policies; each resolution is an ordinary op.
func ApplyPolicies(t *txn.Txn, rc *record.Context) error {
	open, err := inbox.ConflictsOf(t.Tx, rc.Key(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	waiting := map[crdt.OpID]bool{}
	for i := range open {
		c, ok, err := Decode(t.Tx, &open[i])
		if err != nil {
			return err
		}
		if !ok || !t.IsOwnAuthor(c.Loser.Author) {
			continue
		}
		waiting[c.Loser.ID()] = true
		if err := applyConflictPolicy(t, rc, &c); err != nil {
			return err
		}
	}
	for _, f := range rc.Sys.Binding.Fields() {
		if field, ok := rc.Pact.Field(f); !ok || newestWins(field) {
			continue
		}
		h, ok, err := holds.Load(t, rc.System, rc.Shadow.ID, f)
		if err == nil && ok && holds.IsConflict(&h) && !waiting[h.Version] { // the conflict has been resolved
			err = holds.Close(t, rc.System, rc.Shadow.ID, f)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// applyConflictPolicy applies a field's policy to one conflict that this agent's edit lost.
func applyConflictPolicy(t *txn.Txn, rc *record.Context, c *Conflict) error {
	cur := &c.Current
	if c.Winner.Field != c.Loser.Key.Field || cur.Origin.IsZero() || cur.Op.ID() == c.Loser.ID() || cur.Op.Stamp < c.Winner.Stamp {
		return nil // lost to a delete, or the current version is still in flight
	}
	mine, refusal, err := openLoser(t, rc.Pact, &c.Loser)
	if err != nil || refusal.Code != "" {
		return err
	}
	theirs, ok := txn.ReadableValue(t, rc.Pact, cur)
	if !ok {
		return nil
	}
	defended, err := loadDefendedEdit(t, rc.System, rc.Shadow.ID, c.Loser.Key.Field)
	if err != nil {
		return err
	}
	isDefended, restates := defended.Op == c.Loser.ID(), !defended.Restates.Pred.IsZero()
	if mine.Equal(theirs) || isDefended && restates && defended.seenByWinner(c) {
		return restateWinner(t, rc, c, defended) // equal values are no conflict
	}
	if cur.Op.Base.Pred == c.Loser.ID() {
		return nil // the hub's record is not signed, but the op that contradicts it is
	}
	if t.IsUnsubscribe(cur) {
		return nil // no policy replaces it
	}
	if t.IsConsent(cur.Op.Key) && mine.AsText() == pact.Unsubscribed {
		// It lost to an opt-in that had seen only another, later unsubscribe; see ops.Emit.
		return emitPreferred(t, rc, c, mine, c.Loser.Base.Origin)
	}
	if sh := rc.Shadow.Fields.Get(c.Loser.Key.Field); sh.Person != shadow.PersonShared && sh.Version.ID == cur.Op.ID() {
		return resolveKeptPerson(t, rc, c, defended, mine, theirs)
	}
	h, held, err := holds.Load(t, rc.System, rc.Shadow.ID, c.Loser.Key.Field)
	if err != nil || held && h.Outgoing && !holds.IsConflict(&h) {
		return err
	}
	if rc.Pact.PrimaryKey && c.Loser.Base == (crdt.Base{}) && c.Loser.Stamp.Millis() == 0 { // see DefaultTime
		return restateWinner(t, rc, c, defended)
	}
	concurrent, err := isConcurrentCreate(t, rc, &c.Loser, &cur.Op)
	if err != nil {
		return err
	}
	if concurrent {
		return resolveConcurrentCreate(t, rc, c, mine, theirs)
	}
	if !isDefended || restates {
		return nil
	}
	field, _ := rc.Pact.Field(c.Loser.Key.Field)
	preferred, prefers := field.Conflict.Preferred()
	switch {
	case prefers && preferred == t.Config.Site && cur.Op.Author.Site != preferred:
		return emitPreferred(t, rc, c, mine, c.Loser.Base.Origin)
	case field.Conflict == pact.PolicyAsk:
		return holdConflict(t, rc, c, holds.CodeConflictAsk, "a concurrent edit at another site is newer; restore the local edit or skip the hold")
	case merges(field):
		return mergeEdits(t, rc, c, defended, mine, theirs)
	case field.Conflict == pact.PolicyMerge:
		return holdConflict(t, rc, c, holds.CodeConflictMerge, "both sides changed the field, and only texts, addresses and items can be merged")
	}
	return nil
}

// resolveKeptPerson closes the conflict of a person field that the winner has not overwritten, so that
// nothing was lost. An assignment wins over an unassignment that had not seen it.
func resolveKeptPerson(t *txn.Txn, rc *record.Context, c *Conflict, defended *defendedEdit, mine, theirs value.Value) error {
	f := c.Loser.Key.Field
	local, problem := rc.Sys.Binding.Get(f, rc.Shadow.Fields.Get(f).Observed.Tuple())
	if theirs.IsNull() && problem == nil && local.Equal(mine) {
		return emitPreferred(t, rc, c, mine, c.Current.Origin)
	}
	return restateWinner(t, rc, c, defended)
}

// holdConflict holds a field whose local edit lost, so that it is not overwritten until the
// conflict is resolved.
func holdConflict(t *txn.Txn, rc *record.Context, c *Conflict, code, message string) error {
	return holds.Open(t, conflictHold(rc, c, code, message))
}

func conflictHold(rc *record.Context, c *Conflict, code, message string) holds.Hold {
	return holds.Hold{
		System: rc.System, Record: rc.Shadow.ID, Field: c.Loser.Key.Field, Key: rc.Shadow.Key, Code: code, Message: message,
		Outgoing: true, Version: c.Loser.ID(),
	}
}

// holdUnknownAncestor holds a field that cannot be merged for lack of a common ancestor. While the feed
// has more to deliver, the hold is quiet and the merge is tried again, because the conflict record that
// shows the ancestor of another site's merge follows that merge.
func holdUnknownAncestor(t *txn.Txn, rc *record.Context, c *Conflict, message string) error {
	feed, err := inbox.GetFeed(t.Tx, rc.Pact.Name)
	if err != nil {
		return err
	}
	h := conflictHold(rc, c, holds.CodeConflictMerge, message)
	if h.Quiet = feed.Offset < feed.Head; h.Quiet {
		if err := queue.RetryLater(t, rc.System, queue.KeyItem(rc.Shadow.Key), rc.Attempts, 0); err != nil {
			return err
		}
	}
	return holds.Open(t, h)
}

// emitPreferred emits the preferred site's edit again with a stamp above the winner's. Unless seen
// covers the winner, the hub keeps the winner in a conflict record.
func emitPreferred(t *txn.Txn, rc *record.Context, c *Conflict, mine value.Value, seen crdt.Position) error {
	op, ok, err := ops.Emit(t, ops.Spec{
		Key: c.Loser.Key, Value: mine, System: rc.System, When: history.EditTime{Class: crdt.EvidenceCommit}, Code: reasonPreferred,
		Base: crdt.Base{Pred: c.Loser.ID(), Origin: seen}, Above: max(c.Current.Op.Stamp, c.Loser.Stamp),
	})
	if err != nil || !ok {
		return err
	}
	if sh := rc.Shadow.Fields.Get(c.Loser.Key.Field); sh.Version.ID == c.Loser.ID() {
		record.SetShadowField(t, rc, c.Loser.Key.Field, sh.Observed.Tuple(), op)
	}
	return finishConflict(t, rc, c, &defendedEdit{Op: op.ID})
}

// mergeEdits does a three-way merge of the losing value and the current one. It holds the field if
// their common ancestor is unknown or the changes overlap.
func mergeEdits(t *txn.Txn, rc *record.Context, c *Conflict, defended *defendedEdit, mine, theirs value.Value) error {
	field, _ := rc.Pact.Field(c.Loser.Key.Field)
	noun := "text"
	if field.Type.HasParts() {
		noun = "value"
	}
	if defended.Merges >= maxMerges {
		return holdConflict(t, rc, c, holds.CodeConflictMerge, fmt.Sprintf("the %s was merged %d times, and other sites keep editing it", noun, defended.Merges))
	}
	base, ok, err := findCommonAncestor(t, defended, &c.Loser, &c.Current)
	if err != nil {
		return err
	}
	// Items that one side set without having seen any version were all added by it.
	ok = ok || field.Type == pact.TypeItems && (len(defended.Ancestors) == 0 && c.Loser.Base == crdt.Base{} || c.Current.Op.Base == crdt.Base{})
	if !ok {
		return holdUnknownAncestor(t, rc, c, "both sides changed the "+noun+", and their common base version is unknown")
	}
	val, clash := mergeValues(field, base, mine, theirs)
	if clash != "" {
		return holdConflict(t, rc, c, holds.CodeConflictMerge, clash)
	}
	if val.Equal(theirs) {
		return restateWinner(t, rc, c, defended)
	}
	if err := pact.CheckValue(field, val); err != nil {
		return holdConflict(t, rc, c, holds.CodeConflictMerge, "the pact does not allow the merged "+noun+": "+err.Error())
	}
	op, ok, err := ops.Emit(t, ops.Spec{
		Key: c.Loser.Key, Value: val, System: rc.System, When: history.EditTime{Class: crdt.EvidenceCommit}, Code: reasonMerged,
		Base: crdt.Base{Pred: c.Loser.ID(), Origin: c.Current.Origin}, Above: max(c.Current.Op.Stamp, c.Loser.Stamp),
	})
	if err != nil || !ok {
		return err
	}
	next := &defendedEdit{Op: op.ID, Merges: defended.Merges + 1, Ancestors: defended.Ancestors}
	next.addAncestor(ancestorValue{ID: c.Current.Op.ID(), Origin: c.Current.Origin, Value: theirs})
	return finishConflict(t, rc, c, next)
}

// restateWinner closes a conflict whose loser equals the winner or was given up. It emits the
// current value again, based on both versions. The op has the lowest possible stamp, so that it
// never wins over a real edit.
func restateWinner(t *txn.Txn, rc *record.Context, c *Conflict, defended *defendedEdit) error {
	val, ok := txn.ReadableValue(t, rc.Pact, &c.Current)
	if !ok || c.Current.Origin.IsZero() {
		return nil
	}
	op, ok, err := ops.Emit(t, ops.Spec{
		Key: c.Loser.Key, Value: val, System: rc.System, When: history.EditTime{At: time.UnixMilli(0), Class: crdt.EvidenceCommit}, Code: reasonSame,
		Base: crdt.Base{Pred: c.Loser.ID(), Origin: c.Current.Origin}, Above: c.Current.Op.Stamp,
	})
	if err != nil || !ok {
		return err
	}
	if sh := rc.Shadow.Fields.Get(c.Loser.Key.Field); sh.Version.ID == c.Current.Op.ID() {
		record.SetShadowField(t, rc, c.Loser.Key.Field, sh.Observed.Tuple(), op)
		record.SetPersonState(t, rc, c.Loser.Key.Field, sh.Person, sh.PartnerHasOwn)
	}
	next := &defendedEdit{Op: op.ID, Restates: crdt.Base{Pred: c.Current.Op.ID(), Origin: c.Current.Origin}}
	if defended.Op == c.Current.Op.ID() { // the current version is itself a defended local edit
		next = defended
		next.Op = op.ID
	}
	return finishConflict(t, rc, c, next)
}

// finishConflict stores the field's new defended edit and closes its conflict hold.
func finishConflict(t *txn.Txn, rc *record.Context, c *Conflict, next *defendedEdit) error {
	f := c.Loser.Key.Field
	h, held, err := holds.Load(t, rc.System, rc.Shadow.ID, f)
	if err == nil && held && holds.IsConflict(&h) {
		err = holds.Close(t, rc.System, rc.Shadow.ID, f)
	}
	if err != nil {
		return err
	}
	if err := putDefendedEdit(t, rc.System, rc.Shadow.ID, f, next); err != nil {
		return err
	}
	return queue.EnqueueInOtherSystems(t, rc.System, rc.Pact, rc.Shadow.ID)
}

// Concede gives up the local edit behind a conflict hold. The current version is accepted
// and the conflict closes at every site. If that version is still in flight, it changes nothing and
// reports busy.
func Concede(t *txn.Txn, h *holds.Hold) (busy bool, err error) {
	sh, err := t.LoadShadow(h.System, h.Record)
	p := t.PactOf(h.System)
	if err != nil || sh == nil || p == nil {
		return false, err
	}
	rc := &record.Context{System: h.System, Sys: t.Config.Systems[h.System], Pact: p, Shadow: sh}
	c, found, err := findConflictByLoser(t, rc.Key(h.Field), h.Version)
	switch {
	case err != nil:
		return false, err
	case found && c.State == crdt.ConflictOpen && c.Current.Origin.IsZero():
		return true, nil
	case found && c.State == crdt.ConflictOpen:
		err = restateWinner(t, rc, &c, &defendedEdit{})
	default:
		err = dropDefendedEdit(t, h.System, h.Record, h.Field)
	}
	if err != nil {
		return false, err
	}
	if err := holds.Close(t, h.System, h.Record, h.Field); err != nil {
		return false, err
	}
	return false, queue.EnqueueNow(t, h.System, queue.KeyItem(sh.Key))
}

// CloseIfAgreed closes the conflict of a field in which a user has entered the winning value.
func CloseIfAgreed(t *txn.Txn, rc *record.Context, f crdt.Field) error {
	h, held, err := holds.Load(t, rc.System, rc.Shadow.ID, f)
	if err != nil || !held || !holds.IsConflict(&h) {
		return err
	}
	busy, err := Concede(t, &h)
	if busy {
		err = dropDefendedEdit(t, rc.System, rc.Shadow.ID, f)
	}
	return err
}

// DefaultTime returns the edit time for a row's value that is only the default of a new column. It is before 1970 on
// every clock, so the op has the lowest stamp and loses to any other site's value. That conflict closes by itself.
func DefaultTime() history.EditTime {
	return history.EditTime{At: time.Date(1900, time.January, 1, 0, 0, 0, 0, time.UTC), Class: crdt.EvidencePoll}
}

// When two sites concurrently share records with the same natural key, the hub keeps the newer
// value of each field. The losing site then applies its System.OnInitialSync.

// isConcurrentCreate reports whether System.OnInitialSync, not time, decides between a local op and
// a remote version. That requires that neither has a base and both predate the local link, so that
// neither author can have seen the other.
func isConcurrentCreate(t *txn.Txn, rc *record.Context, mine, theirs *crdt.Op) (bool, error) {
	if len(rc.Pact.Key) == 0 || rc.Sys.OnInitialSync == "" || rc.Sys.OnInitialSync == model.InitialSyncNewest || mine.Key.Field.IsPart() ||
		mine.Base != (crdt.Base{}) || theirs.Base != (crdt.Base{}) || rc.Shadow.Fields.Get(mine.Key.Field).Version.ID != mine.ID() {
		return false, nil
	}
	link, err := t.DesiredRegister(rc.Key(crdt.LinkField(t.Config.Site, rc.System)))
	return max(mine.Stamp, theirs.Stamp).Millis() <= link.Op.Stamp.Millis(), err
}

// resolveConcurrentCreate applies System.OnInitialSync to the conflict of a concurrent create.
func resolveConcurrentCreate(t *txn.Txn, rc *record.Context, c *Conflict, mine, theirs value.Value) error {
	switch rc.Sys.OnInitialSync {
	case model.InitialSyncLocal:
		if err := KeepReplaced(t, rc, c.Loser.Key.Field, theirs); err != nil {
			return err
		}
		return emitPreferred(t, rc, c, mine, c.Current.Origin)
	case model.InitialSyncHold:
		return holdConflict(t, rc, c, holds.CodeConflictAsk, "both sides created the record with different values; restore the local value or skip the hold")
	default:
		if err := KeepReplaced(t, rc, c.Loser.Key.Field, mine); err != nil {
			return err
		}
		return restateWinner(t, rc, c, &defendedEdit{})
	}
}

// closeConflictHolds closes the holds of a losing edit whose conflict has been resolved.
func closeConflictHolds(t *txn.Txn, loser *crdt.Op) error {
	for _, system := range t.SystemsFor(loser.Key.Pact, loser.Key.Type) {
		h, _, err := holds.Load(t, system, loser.Key.Record, loser.Key.Field)
		if err == nil && holds.IsConflict(&h) && h.Version == loser.ID() {
			err = holds.Close(t, system, h.Record, h.Field)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
