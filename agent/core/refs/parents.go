package refs

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles a ticket's parent, such as the epic of a story. A child waits for a parent that is about to be shared or
// created. A binding may also share all children of a shared parent; see [Following].

// isParentUnderway reports whether an unlinked child has to wait for its unshared parent, because the parent is about to be
// read or shared. Some systems allow a cycle of parents. So the child does not wait if the parent already waits for the child,
// directly or through other records.
func isParentUnderway(t *txn.Txn, parent, child plan.Place) (bool, error) {
	// Collect the child and all records that wait for it. A record that waits for a target which is on its way has a wait for
	// that target's event wait.Stalled.
	waiting := []plan.Place{child}
	for i := 0; i < len(waiting) && i < maxRefWakeups; i++ {
		rows, err := waiting[i].Until(wait.Stalled).First(t.Tx, maxRefWakeups)
		if err != nil {
			return false, err
		}
		for _, row := range rows {
			descendant, err := placeOf(row)
			if err != nil {
				return false, err
			}
			waiting = append(waiting, descendant)
		}
	}
	if slices.Contains(waiting, parent) {
		return false, nil
	}
	unread, err := needsRead(t, plan.RequestTarget{Target: parent, Referrer: child, IsParent: true})
	if err != nil {
		return false, err
	}
	underway, err := isUnderway(t, parent)
	return unread || underway, err
}

// uncreatedParent returns the parent of a shared record if the parent does not exist in the record's system, and otherwise nil.
func uncreatedParent(t *txn.Txn, child plan.Place) (*dependency, error) {
	p := t.PactOf(child.System)
	for _, r := range plan.MappedRefs(&t.Env, p, child.System) {
		if !plan.IsParent(p, r.Ref) || !t.BindingOf(child.System).Receives(r.Field.Name) {
			continue
		}
		ids, err := sharedTargets(t, p, child.ID(), r)
		if err != nil || len(ids) == 0 {
			return nil, err
		}
		id, key, err := localKeyOf(t, child.System, ids[0])
		if err != nil || key != "" {
			return nil, err
		}
		return &dependency{r, plan.SharedPlace(child.System, id)}, nil
	}
	return nil, nil
}

// With model.System.ChildrenFollow, a local record is in scope while its parent is shared. Few systems list a child as changed
// when its parent changes. So each child that has been read waits for the event that would change its scope. That event is
// wait.Shared if the parent is not shared, and wait.Unshared if the parent is shared.

// A Following describes the parent of a local record in a system whose children follow their parents. It is zero for a record
// without a parent, and in any other system.
type Following struct {
	// Parent is the local key of the parent.
	Parent connectors.Key
	// IsShared is true if the parent is linked and not deleted, and no system has restricted it or taken it out of scope.
	IsShared bool
}

// FollowingOf returns the Following of a record with the given local fields. known is false if the fields do not show the
// parent, so that only a read can tell.
func FollowingOf(t *txn.Txn, system string, fields map[string]value.Value) (f Following, known bool, err error) {
	sys := t.Config.Systems[system]
	if !sys.ChildrenFollow {
		return f, true, nil
	}
	parent, known := model.PactValue(sys.Binding, model.Parent, fields)
	if f.Parent = connectors.Key(parent.AsText()); f.Parent != "" {
		f.IsShared, err = isSharedParent(t, system, f.Parent)
	}
	return f, known, err
}

// isSharedParent returns Following.IsShared for the local record key.
func isSharedParent(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	sh, err := t.ShadowByKey(system, key)
	if err != nil {
		return false, err
	}
	if sh == nil || sh.State() != shadow.Synced || sh.IsFollower() {
		return false, nil
	}
	// The link is not enough, because the copy of an epic stays linked when its original leaves the scope, as by losing a
	// label.
	end, err := txn.SharingEnd(t, plan.RegisterKey(t.PactOf(system), sh.ID, ""), system)
	return end == nil, err
}

// until returns the event that changes the scope of the children.
func (f Following) until(system string) wait.Until {
	if f.IsShared {
		return plan.LocalPlace(system, f.Parent).Until(wait.Unshared)
	}
	return plan.LocalPlace(system, f.Parent).Until(wait.Shared)
}

// MayFollow reports whether a listed record must be read, because its parent may bring it into scope. No read is needed if the
// record has no parent, or if it already waits for its unshared parent to be shared.
func MayFollow(t *txn.Txn, system string, key connectors.Key, fields map[string]value.Value) (bool, error) {
	f, known, err := FollowingOf(t, system, fields)
	if err != nil {
		return false, err
	}
	if !known || f.IsShared || f.Parent == "" {
		return !known || f.IsShared, nil
	}
	waiting, err := f.until(system).At(0, subjectOf(plan.LocalPlace(system, key))).Exists(t.Tx)
	return !waiting, err
}

// FollowParents must be called after a read of the local record rec was synced. As a child, rec then waits for a change of its
// parent's scope. As a parent, rec wakes its children: if rec is shared, the children that wait for wait.Shared are queued, and
// otherwise the children that wait for wait.Unshared.
func FollowParents(t *txn.Txn, system string, rec *connectors.Record) error {
	if !t.Config.Systems[system].ChildrenFollow {
		return nil
	}
	self := plan.LocalPlace(system, rec.Key)
	f, _, err := FollowingOf(t, system, rec.Fields)
	if err == nil && f.Parent != "" && !rec.Deleted {
		err = Await(t, f.until(system), self)
	}
	if err != nil {
		return err
	}
	isShared, err := isSharedParent(t, system, rec.Key)
	if err != nil {
		return err
	}
	// The children to wake are those that last saw the parent in the opposite state.
	children, more, err := Following{Parent: rec.Key, IsShared: !isShared}.until(system).End(t.Tx, maxRefWakeups)
	for i := 0; err == nil && i < len(children); i++ {
		var child plan.Place
		if child, err = placeOf(children[i]); err == nil {
			err = waits.EnqueueKey(t, system, child.Item.Key())
		}
	}
	if err != nil || !more {
		return err
	}
	// The next read of the parent queues the remaining children.
	return waits.EnqueueKey(t, system, rec.Key)
}
