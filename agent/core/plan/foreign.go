package plan

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file keeps the values of one sync out of another sync that has the same local record. For example, a customer's sync has
// written a ticket's description, and the ticket is also shared with a supplier. Unless the user lets the first sync pass its
// changes on, the description is "foreign" in the second sync, and is not sent. [Origin] has the values that other syncs have
// written. For a link that has ended, it has only their fingerprints.

// foreignFields returns the fields and set elements that have a foreign local value. The inputs of an expression count as local
// values too. A consent is never foreign, because an unsubscribe must reach every system.
func foreignFields(rc *Context) (foreign []crdt.Field) {
	o := &rc.Origin
	if len(o.Values)+len(o.TracedValues)+len(o.Entries) == 0 || rc.Rec == nil {
		return nil
	}
	for _, f := range rc.Sys.Binding.Fields() {
		if rc.PactField(f).Type != pact.TypeConsent && slices.ContainsFunc(rc.Locals(f), func(name string) bool { return isForeignInput(rc, f, name) }) {
			foreign = append(foreign, f)
		}
	}
	return foreign
}

// isForeignInput reports whether the local field name, which the rule for f reads, has a foreign value or is a list with a
// foreign item.
func isForeignInput(rc *Context, f crdt.Field, name string) bool {
	o, v := &rc.Origin, rc.Rec.Fields[name]
	if _, isElement := f.ElementOf(); isElement {
		_, items := DecodeElementValue(v)
		return slices.ContainsFunc(items, o.hasItem)
	}
	if v.IsNull() && len(rc.Locals(f)) > 1 && (rc.Shadow == nil || rc.Shadow.Field(f).Observed.Get(name).IsNull()) {
		// The field was empty before too, like the empty resolution that is written along with an open status.
		return false
	}
	// The input is foreign if it is a collection, such as the comments, to which another sync may have added, if it has another
	// sync's value, or if it is a list with another sync's item.
	return slices.Contains(o.Entries, name) || o.HasValue(name, v) || slices.ContainsFunc(model.TextsOf(v), o.hasItem)
}

// stopsOwnEdit reports whether a foreign value keeps a user's edit of f from being sent. Either the rule for f reads several
// local fields, of which one is foreign and the user has edited another, or the user has added an item to a list with a foreign
// item.
func stopsOwnEdit(p *FieldPlanner, f crdt.Field) bool {
	sh := p.Shadow.Field(f)
	if !slices.Contains(p.pass.foreign, f) || !p.Sys.Binding.Sends(f) || f.IsPart() {
		return false
	}
	if sh.Observed == "" && sh.Version.ID.IsZero() && p.Sys.Binding.Receives(f) {
		return false // the field was never synced, and gets the pact's value
	}
	return slices.ContainsFunc(p.Locals(f), func(name string) bool {
		now, before := p.Rec.Fields[name], sh.Observed.Get(name)
		if !isForeignInput(p.Context, f, name) {
			return !now.Equal(before)
		}
		isOwn := func(item string) bool {
			return !p.Origin.hasItem(item) && !slices.Contains(model.TextsOf(before), item)
		}
		return !p.Origin.HasValue(name, now) && slices.ContainsFunc(model.TextsOf(now), isOwn)
	})
}

// holdStoppedEdit opens the hold of a field for which stopsOwnEdit is true.
func holdStoppedEdit(p *FieldPlanner, f crdt.Field) {
	foreign := lists.Without(p.Locals(f), func(name string) bool { return !isForeignInput(p.Context, f, name) })
	holdLocalEdit(p, f, model.CodeValueOtherPact, "the edit is not sent, because the rule also reads "+foreign[0]+", which has content from another sync", false)
}

// HasValue reports whether v is a foreign value of the local field name: another sync has written v there, and does not pass it
// on.
func (o *Origin) HasValue(name string, v value.Value) bool {
	return len(o.TracedValues) > 0 && slices.Contains(o.TracedValues, fingerprint(name, v)) || slices.ContainsFunc(o.Values, func(written model.Tuple) bool {
		theirs, ok := written.Lookup(name)
		return ok && model.NormalizeText(theirs).Equal(model.NormalizeText(v))
	})
}

// hasItem is like HasValue for an item of any set. Each pact has its own names for the elements of a set, so only the item counts.
func (o *Origin) hasItem(item string) bool {
	for _, written := range o.Values {
		for name, v := range written.All() {
			if _, isElement := crdt.Field(name).ElementOf(); isElement {
				if _, theirs := DecodeElementValue(v); slices.Contains(theirs, item) {
					return true
				}
			}
		}
	}
	return len(o.TracedValues) > 0 && slices.Contains(o.TracedValues, fingerprint("", value.Text(item)))
}

// valueBits is the part of a fingerprint that depends on the value. It is too small to confirm a guess at the text of an erased pact.
const valueBits = 16

// fingerprint returns a hash of a local field's name, followed by valueBits of a hash of its value. An item of a set has the name "".
func fingerprint(name string, v value.Value) uint64 {
	field := sha256.Sum256([]byte(name))
	content := sha256.Sum256([]byte(shadow.ValuesOf(model.Tuple{{Name: name, Value: model.NormalizeText(v)}})))
	return binary.BigEndian.Uint64(field[:])<<valueBits | uint64(binary.BigEndian.Uint16(content[:]))
}

// Fingerprints returns the fingerprints of the local values that a sync has written, for shadow.Trace.Values.
func Fingerprints(written []model.Tuple) (all []uint64) {
	for _, values := range written {
		for name, v := range values.All() {
			if _, isElement := crdt.Field(name).ElementOf(); !isElement {
				all = append(all, fingerprint(name, v))
				continue
			}
			_, items := DecodeElementValue(v)
			if len(items) == 0 { // the removal of an item may be the reason why the record matches elsewhere
				items = []string{""}
			}
			for _, item := range items {
				all = append(all, fingerprint("", value.Text(item)))
			}
		}
	}
	return all
}

// WithoutReplaced returns the fingerprints that may still apply to a record with the given local fields. It drops each
// fingerprint whose field has another value now.
func WithoutReplaced(fingerprints []uint64, fields map[string]value.Value) []uint64 {
	if len(fingerprints) == 0 {
		return nil
	}
	present := map[uint64]uint64{} // the fingerprints of the present values, by the hash of the field's name
	for name, v := range fields {
		f := fingerprint(name, v)
		present[f>>valueBits] = f
	}
	return lists.Without(fingerprints, func(f uint64) bool {
		now, isRead := present[f>>valueBits]
		return isRead && now != f
	})
}

// EntryFingerprint returns the element of shadow.Trace.Entries for the local key of an entry.
func EntryFingerprint(collection connectors.Collection, key string) uint64 {
	hash := sha256.Sum256([]byte(string(collection) + "/" + key))
	return binary.BigEndian.Uint64(hash[:])
}
