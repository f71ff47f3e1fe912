package plan

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file reads the registers of a record: it finds the current version of each register, and decrypts and validates its value.

// Registers has the registers of one record or entry. A register may have a received version, which the feed has delivered, and
// pending ops of this agent. The newest among them is the desired version, which the systems should have.
type Registers struct {
	// Key is the key of the record, without a field.
	Key crdt.Key
	// Received has the versions in the local feed.
	Received localfeed.Snapshot
	// Pending has this agent's ops in the outbox, oldest first.
	Pending []*outbox.Entry
}

// newest returns the ID of a register's newest op. If that op is in the outbox and not yet in the local feed, newest also returns
// the op.
func (r *Registers) newest(f crdt.Field) (crdt.OpID, *crdt.Op) {
	received := r.Received.Version(f)
	return NewestOf(f, received.ID, received.Stamp, r.Pending)
}

// isNewest reports whether id is the ID of the register's newest op.
func (r *Registers) isNewest(f crdt.Field, id *crdt.OpID) bool {
	if !r.hasPending(f) {
		return r.Received.Has(f, id)
	}
	newest, _ := r.newest(f)
	return newest == *id
}

func (r *Registers) hasPending(f crdt.Field) bool {
	return slices.ContainsFunc(r.Pending, func(e *outbox.Entry) bool { return e.Op.Key.Field == f })
}

// NewestOf returns the ID of the newest op of f. The candidates are the received version, which has the given id and stamp, and
// the outbox entries of the record. pending is the newest op if that op is in the outbox, and otherwise nil.
func NewestOf(f crdt.Field, id crdt.OpID, stamp crdt.Stamp, entries []*outbox.Entry) (_ crdt.OpID, pending *crdt.Op) {
	for _, e := range entries {
		// This is [crdt.Register.Compare] without digests.
		if op := &e.Op; op.Key.Field == f && cmp.Or(cmp.Compare(op.Stamp, stamp), op.Author.Compare(id.Author), cmp.Compare(op.Seq, id.Seq)) > 0 {
			id, stamp, pending = op.ID(), op.Stamp, op
		}
	}
	return id, pending
}

// Desired returns the version of a register that the systems should have: the newest among the received version and the pending
// ops. The result is zero if the register is unwritten. A pending version has no digest.
func (r *Registers) Desired(f crdt.Field) (out crdt.Register) {
	if r.hasPending(f) {
		if _, pending := r.newest(f); pending != nil {
			return crdt.Register{Op: *pending}
		}
	}
	return r.Delivered(f)
}

// Delivered returns the received version of a register.
func (r *Registers) Delivered(f crdt.Field) (out crdt.Register) {
	key := r.Key.Sibling(f)
	r.Received.Register(&key, &out)
	return out
}

// Fields returns the names of the received and pending registers for which match returns true, sorted.
func (r *Registers) Fields(match func(crdt.Field) bool) []crdt.Field {
	names := r.Received.Fields(match)
	for _, e := range r.Pending {
		if f := e.Op.Key.Field; match(f) {
			names = append(names, f)
		}
	}
	return lists.SortedSet(names)
}

// Parts returns the desired registers of the set elements, counter shares and counter baselines, sorted by name.
func (r *Registers) Parts() (parts []crdt.Register) {
	for _, name := range r.Fields(crdt.Field.IsPart) {
		parts = append(parts, r.Desired(name))
	}
	return parts
}

// WithOrigin returns the version v of f with its origin, if the feed has delivered the version since v was stored. This is needed
// for the agent's own op, because a shadow gets the origin of such an op only when the local feed replaces the op.
func (r *Registers) WithOrigin(f crdt.Field, v shadow.Version) shadow.Version {
	if delivered := r.Received.Version(f); !v.ID.IsZero() && delivered.ID == v.ID && !delivered.Origin.IsZero() {
		v.Origin = delivered.Origin
	}
	return v
}

// VersionOf returns the version in the register of, in the form that a shadow stores.
func (r *Registers) VersionOf(of *crdt.Register) shadow.Version {
	v := shadow.Version{ID: of.Op.ID(), Stamp: of.Op.Stamp, Origin: of.Origin}
	if !v.Origin.IsZero() {
		return v
	}
	v.Origin = of.Op.Base.Origin // a pending op inherits the origin of its base
	return r.WithOrigin(of.Op.Key.Field, v)
}

// MergeTarget returns the record that this record is merged into, or zero. everMerged is true if the record is merged, or was
// merged and has been separated again.
func (r *Registers) MergeTarget(keys *keyring.Keyring, p *pact.Pact) (target crdt.RecordID, everMerged bool) {
	merge := r.Desired(crdt.FieldMergedInto)
	if merge.IsZero() || !p.EverAllowedMerges() || p.CheckFeedOp(&merge.Op) != "" {
		return target, false
	}
	v, unreadable := keys.Open(&merge.Op)
	// A record is always merged into a record with a smaller ID, so merges cannot form a cycle.
	if b := v.AsBytes(); len(b) == len(target) && bytes.Compare(b, r.Key.Record[:]) < 0 {
		target = crdt.RecordID(b)
	}
	// A value that cannot be read does not count as a merge that was undone.
	return target, unreadable == nil
}

// SharingEnd returns the op that ended the sharing of a record or entry, or nil if it is still shared.
//
// That op is the record's delete, or the flag that the record's original system has set in a [crdt.UnsharedField]. Among several
// such ops, SharingEnd returns the op with the lowest pact version. except names a system of this site whose flag does not count,
// or is "".
func (e *Env) SharingEnd(keys *keyring.Keyring, r *Registers, except string) (end *crdt.Op) {
	life := r.Desired(crdt.FieldLifecycle)
	if IsValidDelete(&life) {
		end = new(life.Op)
	}
	p := e.Config.Pacts[r.Key.Pact]
	for _, f := range r.Fields(crdt.Field.IsUnshared) {
		mark := r.Desired(f)
		// The flag of a removed member counts only on that member's own records.
		counts := p.IsMember(mark.Op.Author.Site) || mark.Op.Author.Site == life.Op.Author.Site
		if !counts || f == crdt.UnsharedField(e.Config.Site, except) {
			continue
		}
		if v, ok := e.ReadableValue(keys, p, &mark); ok && v.AsBool() && (end == nil || mark.Op.PactVersion < end.PactVersion) {
			end = &mark.Op
		}
	}
	return end
}

// IsDeleted reports whether a lifecycle register marks its record as deleted. An unreadable value counts as deleted.
func IsDeleted(life *crdt.Register) bool { return !bytes.Equal(life.Op.Value, liveEnvelope) }

// IsValidDelete is like [IsDeleted], but an unreadable value does not count.
func IsValidDelete(life *crdt.Register) bool {
	l, invalid := crdt.DecodeLifecycle(life.Op.Value)
	return invalid == nil && l.Deleted
}

// liveEnvelope is the only encoding of a live record's lifecycle.
var liveEnvelope = crdt.Lifecycle{}.Envelope()

// ReadableValue returns the value of a register. It reports false if the register is unwritten, cannot be opened, or violates the pact.
func (e *Env) ReadableValue(keys *keyring.Keyring, p *pact.Pact, r *crdt.Register) (value.Value, bool) {
	if c := &e.readable; r.IsZero() || !c.isOf(p, r) {
		v, code, _ := CheckRegister(keys, p, r)
		if code != "" {
			return v, false
		}
		*c = readableValue{p, r.Op.Key, r.Op.ID(), r.Digest, v}
	}
	return e.readable.value, true
}

// readableValue is the last value that ReadableValue has returned. The rules ask for a record's natural key many times.
type readableValue struct {
	pact   *pact.Pact
	key    crdt.Key
	id     crdt.OpID
	digest crdt.Digest
	value  value.Value
}

// isOf reports whether c is the value of the version in r under the pact p.
func (c *readableValue) isOf(p *pact.Pact, r *crdt.Register) bool {
	return c.pact == p && c.key == r.Op.Key && c.id == r.Op.ID() && c.digest == r.Digest
}

// CheckRegister opens a register's value and validates it against this site's copy of the pact. If the value is valid, code is "".
// Otherwise code and message describe the problem for a hold.
func CheckRegister(keys *keyring.Keyring, p *pact.Pact, r *crdt.Register) (v value.Value, code, message string) {
	if r.IsZero() {
		return v, "register.empty", "the field has no value yet"
	}
	v, err := keys.Open(&r.Op)
	if errors.Is(err, keyring.ErrKeyMissing) {
		// This check comes first, because the key may arrive together with a new version of the pact.
		return v, model.CodeKeyMissing, err.Error()
	}
	if reason := p.CheckFeedOp(&r.Op); reason != "" {
		if f, ok := p.FieldForKey(r.Op.Key); ok && reason == pact.ReasonVersion && f.Since > r.Op.PactVersion {
			return value.Value{}, reason, describeOutdated(&r.Op, fmt.Sprintf("field %s: changed in version %d of the sync", f.Name, f.Since))
		}
		return value.Value{}, reason, fmt.Sprintf("the version of the sync that your side accepted does not allow this change by installation %s of %s",
			r.Op.Author.Agent, r.Op.Author.Site)
	}
	if err != nil {
		code = model.CodeUnreadable
		if errors.Is(err, keyring.ErrForged) {
			code = model.CodeForged
		}
		return v, code, fmt.Sprintf("the change by installation %s of %s is not applied: %v", r.Op.Author.Agent, r.Op.Author.Site, err)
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
	return fmt.Sprintf("%s, but this value was written under version %d; to sync it, edit it again on a side that has it, such as %s",
		problem, op.PactVersion, op.Author.Site)
}

// AffectsSync reports whether the sync of a record at this site may depend on its register f. It
// does not depend on conflict records, or on the links and reports of other sites.
func (e *Env) AffectsSync(f crdt.Field) bool {
	owner, owned := f.Owner()
	return !f.IsConflict() && (!owned || owner == e.Config.Site)
}

// OpenRegister returns r with the result of [CheckRegister]. The result for an unwritten register must not be modified.
func OpenRegister(keys *keyring.Keyring, p *pact.Pact, r crdt.Register) *Register {
	if r.IsZero() {
		return noRegister
	}
	return (&Register{Register: r}).open(keys, p)
}

// open sets the Value and the Problem of r, and returns r.
func (r *Register) open(keys *keyring.Keyring, p *pact.Pact) *Register {
	var code, message string
	if r.Value, code, message = CheckRegister(keys, p, &r.Register); code != "" {
		r.Problem = &model.Problem{Code: code, Message: message}
	}
	return r
}

// Counter returns the baseline and the shares of the counter f.
func (r *Registers) Counter(keys *keyring.Keyring, p *pact.Pact, f crdt.Field) (parts []*Register) {
	for _, name := range r.Fields(func(name crdt.Field) bool { return strings.HasPrefix(string(name), string(f)+"/") }) {
		parts = append(parts, OpenRegister(keys, p, r.Desired(name)))
	}
	return parts
}
