package mailchimp

import (
	"context"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file implements Scope.Leads. The pact for contacts of version 0.2 has leads as a record type, and its bindings tell them
// from contacts by the field lead_status.

const (
	// fieldLeadStatus is stored as a tag, because an audience has no merge field for it.
	fieldLeadStatus = "lead_status"
	leadTagPrefix   = "Lead: "
	leadConverted   = "converted"
	// fieldLead takes the place of contact in the activity of a lead.
	fieldLead = "lead"
)

// leadStatuses is in ascending order of precedence, for a member with several lead tags.
var leadStatuses = []string{"new", "working", "disqualified", leadConverted}

// leadStatusOf returns the lead status that tags stand for, or "". It ignores case, as Mailchimp does.
func (a audience) leadStatusOf(tags ...string) string {
	for _, status := range slices.Backward(leadStatuses) {
		if a.leads && slices.ContainsFunc(tags, func(tag string) bool { return strings.EqualFold(tag, leadTagPrefix+status) }) {
			return status
		}
	}
	return ""
}

func (a audience) isLeadTag(tag string) bool { return a.leadStatusOf(tag) != "" }

// leadFields returns the fields that a member has with Scope.Leads.
func (m *members) leadFields() schema.Table {
	if !m.leads {
		return nil
	}
	f := connectors.FieldSchema{Name: fieldLeadStatus, Label: "Lead status", Kind: connectors.FieldEnum, Values: slices.Clone(leadStatuses)}
	return schema.Table{{FieldSchema: f, Codec: textCodec(leadStatuses)}}
}

// moveLeadStatusToTags turns the lead status in the body of c into changes of tags. The field tags cannot change those tags.
func (m *members) moveLeadStatusToTags(kind connectors.WriteKind, c *change) error {
	if slices.ContainsFunc(c.tags.Add, m.isLeadTag) {
		return m.Rejected(kind.String(), fieldTags, "a tag is one of those that store lead_status")
	}
	c.tags.Remove = lists.Without(c.tags.Remove, m.isLeadTag)
	if status, isSet := c.body[fieldLeadStatus]; isSet {
		for _, s := range leadStatuses {
			if s == status {
				c.tags.Add = append(c.tags.Add, leadTagPrefix+s)
			} else {
				c.tags.Remove = append(c.tags.Remove, leadTagPrefix+s)
			}
		}
	}
	delete(c.body, fieldLeadStatus)
	return nil
}

// person is a member as an activity record refers to it.
type person struct {
	key    string
	isLead bool
}

func (o *activity) personOf(ctx context.Context, doc member) (person, error) {
	if !o.leads {
		return person{key: doc.key()}, nil
	}
	tags, err := o.allTags(ctx, doc)
	status := o.leadStatusOf(tags...)
	return person{doc.key(), status != "" && status != leadConverted}, err
}

// withLead returns the activity record of p with the field lead, if the scope has leads.
func (o *activity) withLead(rec connectors.Record, p person) connectors.Record {
	switch {
	case p.isLead:
		rec.Fields["contact"], rec.Fields[fieldLead] = value.Null(), value.Text(p.key)
	case o.leads:
		rec.Fields[fieldLead] = value.Null()
	}
	return rec
}
