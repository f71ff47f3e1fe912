package txn

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// Codes of received values that cannot be opened.
const (
	CodeKeyMissing = model.CodeKeyMissing
	CodeForged     = "value.forged"
	CodeUnreadable = "value.unreadable"
)

// Open returns the value of op; see [keyring.Keyring.Open].
func (t *Txn) Open(op *crdt.Op) (value.Value, error) { return Keys(t).Open(op) }

// LacksKey reports whether the encryption key of r has not arrived yet.
func (t *Txn) LacksKey(r *crdt.Register) bool { return Keys(t).LacksKey(&r.Op) }

// ReadableValue returns the value of a register. It reports false if the register is unwritten,
// cannot be opened, or violates the pact.
func ReadableValue(t *Txn, p *pact.Pact, r *crdt.Register) (value.Value, bool) {
	if c := &t.readable; r.IsZero() || c.pact != p || c.key != r.Op.Key || c.id != r.Op.ID() || c.digest != r.Digest {
		v, code, _ := CheckRegister(t, p, r)
		if code != "" {
			return v, false
		}
		*c = readableValue{p, r.Op.Key, r.Op.ID(), r.Digest, v}
	}
	return t.readable.value, true
}

// readableValue is the last value that ReadableValue has returned. The rules ask for a record's natural key many times.
type readableValue struct {
	pact   *pact.Pact
	key    crdt.Key
	id     crdt.OpID
	digest crdt.Digest
	value  value.Value
}

// OpenRegister returns r with the result of CheckRegister, or nil if r is unwritten.
func OpenRegister(t *Txn, p *pact.Pact, r *crdt.Register) *plan.Register {
	if r.IsZero() {
		return nil
	}
	opened := &plan.Register{Register: *r}
	var code, message string
	if opened.Value, code, message = CheckRegister(t, p, &opened.Register); code != "" {
		opened.Problem = &model.Problem{Code: code, Message: message}
	}
	return opened
}

// RankOf returns [plan.RankOf] for the value of r. A value that cannot be read never prevails.
func RankOf(t *Txn, r *crdt.Register) plan.Rank {
	p := t.Config.Pacts[r.Op.Key.Pact]
	if p == nil {
		return plan.RankByTime
	}
	rank := plan.RankOf(p, r.Op.Key, value.Null())
	if rank == plan.RankByTime { // so do all values of the field, and r need not be opened
		return rank
	}
	if v, ok := ReadableValue(t, p.ViewFor(r.Op.Key.Type), r); ok {
		return plan.RankOf(p, r.Op.Key, v)
	}
	return rank
}

// Prevails reports whether r has a value that wins over every edit that has not seen it: an unsubscribe.
func Prevails(t *Txn, r *crdt.Register) bool { return RankOf(t, r) == plan.RankPrevails }

// CheckRegister opens a register's value and validates it against this site's copy of the pact.
// code is empty if the value is valid.
func CheckRegister(t *Txn, p *pact.Pact, r *crdt.Register) (v value.Value, code, message string) {
	if r.IsZero() {
		return v, "register.empty", "the field has no value yet"
	}
	v, err := t.Open(&r.Op)
	if errors.Is(err, keyring.ErrKeyMissing) { // first, because the key may come with a new pact version
		return v, CodeKeyMissing, err.Error()
	}
	if reason := p.CheckFeedOp(&r.Op); reason != "" {
		if f, ok := p.FieldForKey(r.Op.Key); ok && reason == pact.ReasonVersion && f.Since > r.Op.PactVersion {
			return value.Value{}, reason, describeOutdated(&r.Op, fmt.Sprintf("field %s: changed in version %d of the pact", f.Name, f.Since))
		}
		return value.Value{}, reason, fmt.Sprintf("the pact version that this site accepted does not allow this change by agent %s of site %s",
			r.Op.Author.Agent, r.Op.Author.Site)
	}
	if err != nil {
		code = CodeUnreadable
		if errors.Is(err, keyring.ErrForged) {
			code = CodeForged
		}
		return v, code, fmt.Sprintf("the change by agent %s of site %s is not applied: %v", r.Op.Author.Agent, r.Op.Author.Site, err)
	}
	field, ok := p.ViewFor(r.Op.Key.Type).FieldForRegister(r.Op.Key.Field)
	if !ok {
		return v, "", ""
	}
	if err := pact.CheckRegister(field, r.Op.Key, v); err != nil {
		return v, pact.ReasonValue, cmp.Or(OutdatedValue(p, &r.Op, v), err.Error())
	}
	return v, "", ""
}

// OutdatedValue returns the message of a hold if v, the value of op, was valid under the version of
// the pact that op names, but is not under p. Otherwise it returns "".
func OutdatedValue(p *pact.Pact, op *crdt.Op, v value.Value) string {
	then := p.Earlier(op.PactVersion)
	if then == nil {
		return ""
	}
	old, existed := then.FieldForKey(op.Key)
	field, exists := p.FieldForKey(op.Key)
	if !existed || !exists {
		return ""
	}
	if err := pact.CheckRegister(field, op.Key, v); err != nil && pact.CheckRegister(old, op.Key, v) == nil {
		return describeOutdated(op, err.Error())
	}
	return ""
}

func describeOutdated(op *crdt.Op, problem string) string {
	return fmt.Sprintf("%s, but this value was written under version %d; to sync it, edit it again at a site that has it, such as %s",
		problem, op.PactVersion, op.Author.Site)
}

// PartRegisters returns the registers of a record's set elements, counter shares and counter
// baselines, including pending ops, sorted by name.
func (t *Txn) PartRegisters(key crdt.Key) ([]crdt.Register, error) {
	names, err := inbox.PartsOf(t.Tx, key)
	if err != nil {
		return nil, err
	}
	pending, err := t.PendingEntriesOf(key.Sibling(""))
	if err != nil {
		return nil, err
	}
	for i := range pending {
		if name := pending[i].Op.Key.Field; name.IsPart() {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	out := make([]crdt.Register, len(names))
	for i, name := range names {
		if out[i], err = t.DesiredRegister(key.Sibling(name)); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// FillVersionOrigin returns v with its origin, if the feed has delivered that version since v was
// stored. A shadow gets the origin of this agent's own op only when the inbox replaces that op.
func (t *Txn) FillVersionOrigin(key crdt.Key, v shadow.Version) (shadow.Version, error) {
	if v.ID.IsZero() {
		return v, nil
	}
	r, err := ReceivedRegister(t, key)
	if err == nil && r.Op.ID() == v.ID && !r.Origin.IsZero() {
		v.Origin = r.Origin
	}
	return v, err
}

// ShadowVersionOf returns the version in r in the form that a shadow stores.
func (t *Txn) ShadowVersionOf(r *crdt.Register) (shadow.Version, error) {
	v := shadow.Version{ID: r.Op.ID(), Stamp: r.Op.Stamp, Origin: r.Origin}
	if !v.Origin.IsZero() {
		return v, nil
	}
	v.Origin = r.Op.Base.Origin // a pending op inherits the origin of its base
	return t.FillVersionOrigin(r.Op.Key, v)
}

// BaseCovers reports whether the author of an edit on base had seen the version in r.
func (t *Txn) BaseCovers(base crdt.Base, r *crdt.Register) (bool, error) {
	if r.IsZero() {
		return false, nil
	}
	if base.HasSeen(r, nil) { // the lineage only adds to that
		return true, nil
	}
	f, err := inbox.GetFeed(t.Tx, r.Op.Key.Pact)
	return base.HasSeen(r, f.Lineage), err
}

// Cursor returns the position from which to subscribe to a pact's feed.
func Cursor(tx store.Tx, name crdt.Pact) (crdt.Position, error) {
	f, err := inbox.GetFeed(tx, name)
	return f.Cursor(), err
}

// FeedCaughtUp reports whether the feed was read up to the last known head. Only then can an
// unknown record that the agent's account created be treated as new: the store may be an old
// backup, and the feed may still deliver the record's link.
func (t *Txn) FeedCaughtUp(name crdt.Pact) (bool, error) {
	f, err := inbox.GetFeed(t.Tx, name)
	return f.Offset >= f.Head, err
}

// Desired returns the version of a register that the systems should have: the newest of its version
// in the feed and this agent's pending ops. own reports whether there are pending ops. r is zero if
// the register is unwritten.
func Desired(tx store.Tx, key crdt.Key) (r crdt.Register, own bool, err error) {
	if r, err = inbox.Register(tx, key); err != nil {
		return r, false, err
	}
	pending, err := outbox.Pending(tx, key)
	for i := range pending {
		local := crdt.NewRegister(pending[i].Op, crdt.Position{})
		r = *crdt.Join(&r, &local)
	}
	return r, len(pending) > 0, err
}

// MergeTargetOf returns the record that id is merged into, or zero, and whether id was ever merged.
func (t *Txn) MergeTargetOf(p *pact.Pact, id crdt.RecordID) (target crdt.RecordID, everMerged bool, err error) {
	if !p.EverAllowedMerges() {
		return target, false, nil
	}
	r, err := t.DesiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: crdt.FieldMergedInto})
	if err != nil || r.IsZero() || p.CheckFeedOp(&r.Op) != "" {
		return target, false, err
	}
	v, unreadable := t.Open(&r.Op)
	if unreadable != nil {
		return target, false, nil // not an unmerge
	}
	if b := v.AsBytes(); len(b) == len(target) && bytes.Compare(b, id[:]) < 0 {
		target = crdt.RecordID(b)
	}
	return target, true, nil
}

// IsOlderThan reports whether r precedes the version with the given stamp and author. That happens
// when a restored hub has not yet received that version again.
func IsOlderThan(r *crdt.Register, stamp crdt.Stamp, author crdt.Author) bool {
	return r.Op.Stamp < stamp || r.Op.Stamp == stamp && r.Op.Author.Compare(author) < 0
}

// RegistersOf returns the registers of a record's fields, including unacknowledged local ops:
// scalars, the parts of sets and counters, and the content and lifecycle of each child entry.
func RegistersOf(tx store.Tx, p *pact.Pact, id crdt.RecordID) ([]crdt.Register, error) {
	t, record := New(tx, nil, 0), crdt.Key{Pact: p.Name, Type: p.Record, Record: id}
	out, err := t.PartRegisters(record)
	if err != nil {
		return nil, err
	}
	children, err := inbox.Children(tx, p.Name, id)
	if err != nil {
		return nil, err
	}
	var keys []crdt.Key
	for i := range p.Fields {
		f := &p.Fields[i]
		if !f.Type.IsCollection() {
			keys = append(keys, record.Sibling(f.Name))
			continue
		}
		for _, child := range children {
			at := crdt.Key{Pact: p.Name, Type: p.EntriesType(f.Name), Record: child, Field: pact.FieldEntry}
			keys = append(keys, at, at.Sibling(crdt.FieldLifecycle))
		}
	}
	for _, key := range keys {
		r, err := t.DesiredRegister(key)
		if err != nil {
			return nil, err
		}
		out = append(out, r)
	}
	return slices.DeleteFunc(out, func(r crdt.Register) bool { return r.IsZero() }), nil
}

// AffectsSync reports whether the sync of a record at this site may depend on its register f. It
// does not depend on conflict records, or on the links and reports of other sites.
func AffectsSync(t *Txn, f crdt.Field) bool {
	owner, owned := f.Owner()
	return !f.IsConflict() && (!owned || owner == t.Config.Site)
}

// RecordLacksKey reports whether the encryption key is missing for a register of a record that
// AffectsSync.
func RecordLacksKey(t *Txn, p *pact.Pact, id crdt.RecordID) (bool, error) {
	waits, err := inbox.CountKeyWaits(t.Tx, p.Name)
	if err != nil {
		return false, err
	}
	if waits.All == 0 {
		return false, nil
	}
	registers, err := inbox.OfRecord(t.Tx, crdt.Key{Pact: p.Name, Type: p.Record, Record: id})
	return slices.ContainsFunc(registers, func(r crdt.Register) bool {
		return AffectsSync(t, r.Op.Key.Field) && t.LacksKey(&r)
	}), err
}
