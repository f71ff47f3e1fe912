package binding

import (
	"slices"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file decides whether a binding as a whole sends, receives or does both. That follows from the directions of its rules.
// The result also governs the changes that have no rule: deletes, notes, links and commands. For example, if no rule receives,
// the agent does not delete a ticket in the system either. The agent gets the settings for these changes only through the
// methods in this file.

// CodePublic is the code of the finding for a binding that would write to a public place without the key public.
const CodePublic = "binding.public"

// SendsOnly reports whether the agent must not change anything in the system. The only exception is the key notes.link_back,
// which still shows the links to the partners' copies.
func (b *Binding) SendsOnly() bool {
	return b.muted || len(b.onChange) == 0 && !slices.ContainsFunc(b.names, b.Receives) && !slices.ContainsFunc(b.collections, mapping.CollectionRule.Receives)
}

// IsOnlyRead reports whether the agent has promised not to change a system's records, or must expect to lack the permission. That
// includes the source of a one-way copy of tables or files, and the issues of an upstream project.
func IsOnlyRead(b *Binding, c *connectors.Capabilities) bool {
	return b.readOnly || b.muted || b.Role() == model.RoleUpstream || b.SendsOnly() && (c.Table || c.File)
}

// Directions returns the pact's fields that are sent and received, including comments and other collections.
func Directions(b *Binding) (sent, received []string) {
	add := func(name crdt.Field, sends, receives bool) {
		if sends {
			sent = append(sent, string(name))
		}
		if receives {
			received = append(received, string(name))
		}
	}
	for _, f := range b.names {
		add(f, b.Sends(f), b.Receives(f))
	}
	for _, r := range b.collections {
		add(r.Name, r.Direction != mapping.Receive, r.Receives())
	}
	return sent, received
}

// SendsDeletes reports whether the deletion of a local record may reach the other systems, if the pact allows that.
func (b *Binding) SendsDeletes() bool {
	sends := func(r mapping.CollectionRule) bool { return r.Direction != mapping.Receive }
	return b.direction != mapping.Receive && !b.keys.RestoreDeletes && (slices.ContainsFunc(b.names, b.Sends) || slices.ContainsFunc(b.collections, sends))
}

// RestoresEdits returns the key restore_edits of h.
func RestoresEdits(h *Header) bool { return h.keys.RestoreEdits }

// RestoresDeletes returns the key restore_deletes of h.
func RestoresDeletes(h *Header) bool { return h.keys.RestoreDeletes }

// OnDelete returns the policy for records that were deleted elsewhere. The caller must not modify it.
func (b *Binding) OnDelete() model.DeletePolicy {
	if b.SendsOnly() {
		return model.DeletePolicy{Ignore: b.onDelete.Ignore}
	}
	return b.onDelete
}

// Notes returns the settings under the key notes, as far as the direction allows them.
func (b *Binding) Notes() Notes {
	switch {
	case !b.SendsOnly():
		return b.notes
	case linksBack(b):
		return Notes{Links: true, LinkField: b.notes.LinkField, Public: true}
	}
	return Notes{}
}

// linksBack reports whether b may show the links to the partners' copies even if it only sends.
func linksBack(b *Binding) bool {
	return b.notes.LinkBack && !b.muted && !b.readOnly
}

// OnChange returns the key on_change of b. The caller must not modify it.
func OnChange(b *Binding) []ChangeNote { return b.onChange }

// CheckAudience returns a finding if b would write to a system that everybody can read, and lacks the key `public`.
// [Binding.ForSystem] makes such a binding send only. The finding alone would not be enough, because a project can become public
// at any time.
func (b Checks) CheckAudience(schema connectors.Schema) []Finding {
	if !schema.Public || b.keys.Public || b.SendsOnly() && !linksBack(b.Binding) {
		return nil
	}
	return []Finding{b.doc.Finding(CodePublic, "/system", "allow writing to a public project, or only send",
		"everybody can read these records without signing in, so nothing is written to them")}
}

// mute returns a copy of b that only sends.
func mute(b *Binding) *Binding {
	out := *b
	out.muted, out.onChange, out.collections, out.modelCollections = true, nil, nil, nil
	for _, r := range b.collections {
		if r.Direction != mapping.Receive {
			r.Direction = mapping.Send
			addCollection(&out, r)
		}
	}
	return &out
}

// description is the field of a ticket that may begin with an intro: a line that names the requester and the original of a copy.
const description crdt.Field = "description"

// IntroField returns the field in which a new copy gets an intro, or "" for no intro. A copy in a public system gets no intro,
// because that would publish the requester's name and the address of the original.
func IntroField(b *Binding, audience connectors.Audience) crdt.Field {
	if r := b.fields[description]; !b.keys.Intro || audience == connectors.AudiencePublic || r == nil || !mapping.TakesIntro(r) {
		return ""
	}
	return description
}

// Intro returns the intro in a record's description, or "". It implements model.IntroBinding.
func (b *Binding) Intro(local map[string]value.Value) string {
	r := b.fields[description]
	if r == nil {
		return ""
	}
	return mapping.IntroOf(r, local[r.Locals[0]])
}

// TakesNotes reports whether the agent may write notes in a system. The system must be able to add comments. In addition, either
// only staff can read the notes, or the binding allows public notes.
func TakesNotes(caps connectors.Capabilities, settings Notes) bool {
	c := caps.Collections[connectors.Comments]
	onlyStaffReads := c.Internal || c.StaffOnly || caps.Audience == connectors.AudienceStaff
	return c.Add && (onlyStaffReads || settings.Public)
}
