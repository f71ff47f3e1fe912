package plan

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file reads what survives the loss of an agent's store: the link registers with their shadow digests, and the position that
// a table keeps in place of shadow digests. [Planner.ShadowDigest] gives the rules one form for both.
//
// A position says that the table had got all versions up to an offset of the feed, and that all its changes up to a point in its
// log were captured. It lists the records of which neither is known: as unsettled if they have a row, and as unlinked if not.

// IsListed reports whether id is in list, which is one of the sorted lists of record IDs in a table's position.
func IsListed(list [][]byte, id crdt.RecordID) bool {
	_, found := slices.BinarySearchFunc(list, id[:], bytes.Compare)
	return found
}

// CameFrom reports whether the agent has captured op in the given system, under that system's present binding.
func CameFrom(e *Env, system string, op *crdt.Op) bool {
	return e.IsOwnAuthor(op.Author) && op.Binding == e.BindingOf(system).Revision()
}

// WasApplied reports whether a table has had the version r. That is so if the version came from the table, or if the table's
// position (the parameter at, which may be nil) covers the version. The position does not apply to the records that it lists as
// unsettled or unlinked, and the caller must check these lists.
func WasApplied(e *Env, feed *localfeed.Feed, system string, r *crdt.Register, at *agentv1.TablePosition) bool {
	applied := crdt.Position{Epoch: crdt.Epoch(at.GetFeed().GetEpoch()), Offset: crdt.Offset(at.GetFeed().GetOffset())}
	return CameFrom(e, system, &r.Op) || feed.Lineage.Covers(applied, r.Origin)
}

// shadowDigestAtPosition returns what the position of a table shows about the shadow of p.Rec. The result lacks a field if the
// position cannot tell whether the row has an older version of the field, or a user's edit of that version.
func shadowDigestAtPosition(p *Planner) *model.ShadowDigest {
	at, b := p.Recovery.GetPosition(), p.Sys.Binding
	// The position says nothing if it was stored under another binding, or lists this record as an exception.
	if at.GetBinding() != b.Revision() || IsListed(at.Unsettled, p.Shadow.ID) || IsListed(at.Unlinked, p.Shadow.ID) {
		at = nil
	}
	c := model.NewShadowDigest("", len(b.Fields()))
	c.Positional = true
	for _, f := range b.Fields() {
		r := p.Desired(p.Key(f))
		var was shadow.Field
		if WasApplied(p.Env, &p.Feed, p.System, &r, at) || !b.Receives(f) {
			// The row has had the version. If the binding does not receive the field, only users set the column.
			was.Version = shadow.Version{ID: r.Op.ID(), Stamp: r.Op.Stamp}
		}
		// Unchanged means that the row is as it was at the position, so the lost shadow had its present values.
		if observed, ok := p.Observed(f); ok && at != nil && p.Rec.Unchanged {
			was.Observed = shadow.ValuesOf(observed)
		}
		if was != (shadow.Field{}) {
			c.Add(f, &was)
		}
	}
	return c
}

// Published returns the record's link register and the shadow digest in it. The digest is nil unless the register is readable and
// names this local record.
func (p *Planner) Published() (out Published) {
	out.Link = p.LinkRegister(p.Shadow.ID)
	link, unreadable := p.LinkKey().Open(&out.Link.Op)
	if l := model.ParseLink(link); unreadable == nil && !l.Unlinked && l.Key == p.Shadow.Key {
		out.ShadowDigest = model.DecodeShadowDigest(link)
	}
	return out
}

// ShadowDigest returns the record's shadow digest from its link register. For a table that keeps a position, or a row without a
// link register, it derives the digest from the position. The result may be empty. It is cached, so later ops do not change it.
func (p *Planner) ShadowDigest() *model.ShadowDigest {
	if p.shadowDigest != nil {
		return p.shadowDigest
	}
	published := p.Published()
	if p.shadowDigest = cmp.Or(published.ShadowDigest, &model.ShadowDigest{}); p.KeepsPosition(p.System) || published.Link.IsZero() && p.Sys.Capabilities.Table {
		p.shadowDigest = shadowDigestAtPosition(p)
	}
	return p.shadowDigest
}

// LinkRegister returns a record's link register for the system.
func (p *Planner) LinkRegister(id crdt.RecordID) crdt.Register {
	return p.Desired(p.KeyOf(id, crdt.LinkField(p.Config.Site, p.System)))
}

// OpenLink returns the content of a link register. readable is false if the register is unwritten or null, or
// was sealed with a key that this store lacks.
func (e *Env) OpenLink(r *crdt.Register) (l model.Link, readable bool) {
	v, err := e.LinkKey().Open(&r.Op)
	return model.ParseLink(v), err == nil
}

// IsOfOtherAgent reports whether the link register r was written by another agent of this site that is still in the pact. The
// links of a former agent count as the links of a lost store.
func (e *Env) IsOfOtherAgent(r *crdt.Register) bool {
	by := r.Op.Author
	if r.IsZero() || e.IsOwnAuthor(by) || e.Config.Keyring.IsFormerAgent(r.Op.Key.Pact, by.Site, by.Agent) {
		return false
	}
	// A readable link is this agent's own, because an agent may move to another name with its recovery key.
	_, readable := e.OpenLink(r)
	return !readable
}

// HasUnreadableLinks reports whether a system, whose state is st, has links that were sealed by a lost
// store or by a former agent.
func (e *Env) HasUnreadableLinks(system string, st *agentv1.SystemState) bool {
	return st.LinksUnreadable ||
		st.OtherAgent != "" && e.Config.Keyring.IsFormerAgent(e.PactOf(system).Name, e.Config.Site, crdt.AgentName(st.OtherAgent))
}
