package mailchimp

import (
	"context"
	"net/url"
	"time"

	"github.com/entente-sync/entente/connectors/kit/cursor"
)

// commitLag covers the resolution of last_changed and the time until a change is listed.
const commitLag = 10 * time.Second

// member is the JSON of a member.
type member map[string]any

func (m member) text(name string) string {
	s, _ := m[name].(string)
	return s
}

// key survives a change of the address, and the archiving and adding again of the member. The API
// reference does not say so, but these recordings show it, and that tags and archiving set last_changed:
// https://github.com/grouparoo/grouparoo/tree/main/plugins/@grouparoo/mailchimp/__tests__/fixtures
func (m member) key() string { return m.text("contact_id") }

func (m member) changed() time.Time {
	at, _ := time.Parse(time.RFC3339, m.text("last_changed")) // zero if it is unset
	return at
}

// position is a place in one pass over the members in the order of last_changed.
//
// The API pages only by offset, and an edit moves a member to the end, which shifts the others.
// A pass therefore narrows its window to the last timestamp where it can. Among members with the
// same timestamp it uses an offset, and checks that the member before that offset is unchanged.
type position struct {
	cursor.Watermark
	Offset int `json:",omitempty"`
	// Anchor identifies the member before Offset.
	Anchor string `json:",omitempty"`
}

func anchorOf(m member) string { return m.key() + " " + m.text("last_changed") }

// nextPass returns the start of a pass that lists the changes which the pass at p may have missed.
func (p position) nextPass() position {
	p.EndPass()
	return position{Watermark: p.Watermark}
}

// listMembers returns up to size members and advances p. An empty status selects all that are not
// archived. fields is as in collection.
func (a audience) listMembers(ctx context.Context, p *position, status string, fields []string, size int) (page []member, more bool, err error) {
	col := collection{op: "list members", array: "members", path: apiPath("lists", a.id, "members"), fields: fields}
	filter := url.Values{"sort_field": {"last_changed"}, "sort_dir": {"ASC"}}
	if !p.Since.IsZero() {
		filter.Set("since_last_changed", p.Since.UTC().Format("2006-01-02T15:04:05-07:00"))
	}
	if status != "" {
		filter.Set("status", status)
	}
	anchors := min(p.Offset, 1)
	page, clock, err := getPage[member](ctx, a.connection, col, filter, p.Offset-anchors, size+anchors)
	switch {
	case err != nil:
		return nil, false, a.explainMissing(col.op, err)
	case clock.IsZero():
		return nil, false, a.Lacks(col.op, "a Date header; check whether a proxy removes it")
	}
	p.Observe(clock.Add(-commitLag))
	for _, m := range page {
		if !idSyntax.MatchString(m.key()) {
			return nil, false, a.Lacks(col.op, "the contact_id of a member")
		}
	}
	if anchors > 0 && (len(page) == 0 || anchorOf(page[0]) != p.Anchor) {
		p.Offset, p.Anchor = 0, ""
		return nil, true, nil
	}
	if page = page[anchors:]; len(page) < size {
		return page, false, nil
	}
	last := page[len(page)-1]
	// The documentation does not say whether since_last_changed includes its own second.
	if since := last.changed().Add(-time.Second); since.After(p.Since) {
		p.Since, p.Offset, p.Anchor = since, 0, ""
	} else {
		p.Offset, p.Anchor = p.Offset+len(page), anchorOf(last)
	}
	return page, true, nil
}
