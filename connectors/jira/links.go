package jira

import (
	"context"
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// linkPrefix starts the name of a link field: link_blocks, link_is_blocked_by.
const linkPrefix = "link_"

// linkEnd selects the links of one type in one direction, or in both if the type
// is symmetric, as "relates to" is.
type linkEnd struct {
	typeID          string
	inward, outward bool
}

func (c *connection) loadLinkFields(ctx context.Context) (fieldTable, error) {
	var response struct{ IssueLinkTypes []linkType }
	// Jira responds with 404 if linking is turned off.
	if err := c.get(ctx, "list link types", "issueLinkType", nil, &response); ignoreNotFound(err) != nil {
		return nil, err
	}
	table := fieldTable{}
	add := func(phrase string, end linkEnd) {
		name := linkPrefix + slug(phrase)
		if _, taken := table[name]; taken {
			name += "_" + end.typeID
		}
		f := newField(name, phrase, connectors.FieldRefs, schema.Codec{})
		f.link = &end
		table[name] = f
	}
	// The older type keeps the plain name when a new one has the same phrase.
	slices.SortFunc(response.IssueLinkTypes, func(a, b linkType) int { return schema.CompareIDs(a.ID, b.ID) })
	for _, t := range response.IssueLinkTypes {
		symmetric := strings.EqualFold(t.Inward, t.Outward)
		add(t.Outward, linkEnd{typeID: t.ID, outward: true, inward: symmetric})
		if !symmetric {
			add(t.Inward, linkEnd{typeID: t.ID, inward: true})
		}
	}
	return table, nil
}

// slug turns a phrase into part of a field name: "is blocked by" is "is_blocked_by".
func slug(phrase string) string {
	return strings.Join(strings.FieldsFunc(strings.ToLower(phrase), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }), "_")
}

// other returns the id of the linked issue, or "" if e does not select the link.
func (e *linkEnd) other(l issueLink) string {
	switch {
	case l.Type.ID != e.typeID:
	case e.outward && l.OutwardIssue != nil:
		return l.OutwardIssue.ID
	case e.inward && l.InwardIssue != nil:
		return l.InwardIssue.ID
	}
	return ""
}

func (e *linkEnd) value(links []issueLink) value.Value {
	return connectors.SetOf(lists.Map(links, e.other))
}

// linkSteps returns the calls that apply change to a link field of iss.
func (c *connection) linkSteps(iss *issue, f field, change linkChange) (steps []step) {
	before := f.link.value(iss.Fields.IssueLinks)
	current, targets := connectors.Elements(before), connectors.Elements(change(before))
	for _, target := range targets {
		if slices.Contains(current, target) {
			continue
		}
		// In this request, inwardIssue is the issue that shows the outward phrase.
		from, to := iss.ID, target
		if !f.link.outward {
			from, to = to, from
		}
		body := map[string]map[string]string{"type": {"id": f.link.typeID}, "inwardIssue": {"id": from}, "outwardIssue": {"id": to}}
		steps = append(steps, step{f.Name, func(ctx context.Context) error {
			err := c.send(ctx, httpx.Post("link issue "+iss.ID, "issueLink", body), nil)
			if httpx.IsNotFound(err) {
				return c.Invalid(f.Name, "the issue to link to is not visible, or the account lacks the Link issues permission")
			}
			return err
		}})
	}
	for _, l := range iss.Fields.IssueLinks {
		if other := f.link.other(l); other == "" || slices.Contains(targets, other) || !isID(l.ID) {
			continue
		}
		steps = append(steps, step{f.Name, func(ctx context.Context) error {
			return ignoreNotFound(c.send(ctx, httpx.Delete("unlink issue "+iss.ID, "issueLink/"+l.ID), &struct{}{}))
		}})
	}
	return steps
}

func ignoreNotFound(err error) error {
	if httpx.IsNotFound(err) {
		return nil
	}
	return err
}
