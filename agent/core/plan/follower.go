package plan

import (
	"crypto/subtle"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// A follower is a local ticket that follows another shared record, as when several customers' tickets wait for one bug. It gets
// that record's status and comments, and sends nothing. This file reduces a follower's binding accordingly.

// IsFollowed reports whether followers receive the field f of p. Only the status and the resolution qualify, if they are enums,
// and the name of the status. These fields do not contain a customer's text.
func IsFollowed(p *pact.Pact, f crdt.Field) bool {
	if f != "status" && f != "resolution" && f != model.StatusName {
		return false
	}
	field, ok := p.Field(f)
	return ok && (field.Type == pact.TypeEnum || f == model.StatusName)
}

// FollowsSystem reports whether the follower sh follows a system of a site. The systems of one binding count as one, because
// developers move a bug between their projects.
func FollowsSystem(sh *shadow.Record, site crdt.Site, system string) bool {
	followed, atSite := strings.CutPrefix(sh.Follows.System, shadow.SystemName(site, ""))
	return atSite && model.SameBinding(followed, system)
}

// SetShadow sets rc.Shadow. For a follower, it also reduces the binding: the follower sends nothing, and receives only comments
// and the fields for which [IsFollowed] is true.
func (rc *Context) SetShadow(sh *shadow.Record) {
	if rc.Shadow = sh; !sh.IsFollower() {
		return
	}
	b := &followerBinding{Binding: rc.Sys.Binding}
	for _, f := range rc.Sys.Binding.Fields() {
		if IsFollowed(rc.Pact, f) && b.Receives(f) {
			b.fields = append(b.fields, f)
		}
	}
	for _, rule := range rc.Sys.Binding.Collections() {
		if rule.Collection() == connectors.Comments {
			b.rules = append(b.rules, followerRule{rule})
		}
	}
	rc.Sys.Binding, rc.Sys.ShareNumber = b, false
}

// followerBinding is the reduced binding of a follower.
type followerBinding struct {
	model.Binding
	fields []crdt.Field
	rules  []model.CollectionRule
}

func (b *followerBinding) Fields() []crdt.Field                { return b.fields }
func (b *followerBinding) Collections() []model.CollectionRule { return b.rules }
func (b *followerBinding) Sends(crdt.Field) bool               { return false }

// followerRule is a follower's rule for comments. It receives them, and sends no comment.
type followerRule struct{ model.CollectionRule }

func (followerRule) SendsAny() bool { return false }

func (followerRule) Sends(connectors.Entry) (bool, *model.Problem) { return false, nil }

// AliasOf converts between the ID of a shared entry and the ID under which the linked record knows that entry, in either
// direction. The two IDs differ only for a follower, because each copy of an entry needs a link, holds and a correlation key of
// its own.
func (rc *Context) AliasOf(child crdt.RecordID) crdt.RecordID {
	if rc.Shadow.IsFollower() {
		// XOR with the follower's own ID gives each follower another alias, and undoes itself.
		subtle.XORBytes(child[:], child[:], rc.Shadow.ID[:])
	}
	return child
}
