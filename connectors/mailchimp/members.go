package mailchimp

import (
	"context"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// members is the people of one audience.
// https://mailchimp.com/developer/marketing/api/list-members/
type members struct {
	audience
	fields cache.Value[schema.Table]
}

// Capabilities implements connectors.Object. A deletion archives the member, which can be undone.
func (m *members) Capabilities() connectors.Capabilities {
	return connectors.Capabilities{
		Deletes: true, Archives: true, DeleteEvidence: true,
		Deltas:     []string{fieldTags},
		Normalizes: []string{"FNAME", "LNAME", "ADDRESS", fieldTags},
		QuietAdvice: "Pause the automations that welcome new members during the first load. " +
			"Mailchimp also sends a confirmation request to each member whose status becomes pending.",
		Partition: m.id,
		Audience:  connectors.AudienceCustomer, // members see their own profiles
	}
}

// memberCursor is the state of Scan and Changes. Changes alternates between two passes, because a
// listing has either the archived members or the others.
type memberCursor struct {
	Current    position `json:",omitzero"`
	Archived   position `json:",omitzero"`
	InArchived bool     `json:",omitempty"`
}

// Scan implements connectors.Source.
func (m *members) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return cursor.Advance(m.env.Name, cursorVersion, q, func(c *memberCursor, page *connectors.Page) error {
		return m.listCurrent(ctx, q, &c.Current, page)
	})
}

// Changes implements connectors.Source.
func (m *members) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return cursor.Advance(m.env.Name, cursorVersion, q, func(c *memberCursor, page *connectors.Page) error {
		if !c.InArchived {
			if err := m.listCurrent(ctx, q, &c.Current, page); err != nil {
				return err
			}
			if !page.More {
				c.Current, c.InArchived = c.Current.nextPass(), true
			}
		}
		if c.InArchived { // the last page of the other pass is never full
			archived, more, err := m.listMembers(ctx, &c.Archived, statusArchived, []string{"contact_id", "last_changed"}, q.PageSize(maxCount-1)-len(page.Items))
			if err != nil {
				return err
			}
			for _, doc := range archived {
				page.Items = append(page.Items, connectors.Item{Key: connectors.Key(doc.key()), Deleted: &connectors.Tombstone{At: doc.changed()}})
			}
			if page.More = more; !more {
				c.Archived, c.InArchived = c.Archived.nextPass(), false
			}
		}
		return nil
	})
}

func (m *members) listCurrent(ctx context.Context, q connectors.Query, p *position, page *connectors.Page) error {
	docs, more, err := m.listMembers(ctx, p, "", nil, q.PageSize(maxCount-1))
	if err != nil {
		return err
	}
	table, err := m.fields.Get(ctx, m.loadFields)
	if err != nil {
		return err
	}
	for _, doc := range docs {
		item := connectors.Item{Key: connectors.Key(doc.key())}
		// Without a record the agent reads the member, and an error then concerns only that one.
		if tags, complete := doc.tags(); complete && !q.KeysOnly {
			if rec, err := m.record(table, doc, tags, q.Select); err == nil {
				item.Record = &rec
			}
		}
		page.Items = append(page.Items, item)
	}
	page.More = more
	return nil
}

// Read implements connectors.Source.
func (m *members) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadEach(ctx, keys, sel, func(ctx context.Context, key connectors.Key, sel connectors.Selection) (connectors.Record, error) {
		table, err := m.fields.Get(ctx, m.loadFields)
		if err != nil {
			return connectors.Record{}, err
		}
		doc, err := m.getMember(ctx, string(key))
		if err != nil {
			return connectors.Record{}, err
		}
		tags, err := m.allTags(ctx, doc)
		if err != nil {
			return connectors.Record{}, err
		}
		rec, err := m.record(table, doc, tags, sel)
		if err != nil || !rec.Deleted || !sel.HasField(fieldStatus) {
			return rec, err
		}
		unsubscribed, err := m.hasUnsubscribed(ctx, doc)
		if unsubscribed {
			rec.Fields[fieldStatus] = schema.Text(statusUnsubscribed)
		}
		return rec, err
	})
}

// consentActivities are the types of activity that change a member's consent.
const consentActivities = "unsub,signup,generic_signup,website_signup,landing_page_signup,ecommerce_signup,squatter_signup"

// hasUnsubscribed reports whether an archived member's last change of consent was an unsubscribe. Archiving hides the status.
// https://mailchimp.com/developer/marketing/api/list-member-activity-feed/
func (a audience) hasUnsubscribed(ctx context.Context, doc member) (bool, error) {
	type activity struct {
		Type string    `json:"activity_type"`
		At   time.Time `json:"created_at_timestamp"`
	}
	var feed struct{ Activity []activity }
	path := apiPath("lists", a.id, "members", doc.text("id"), "activity-feed")
	err := a.Get(ctx, "list activity of member "+doc.key(), path, url.Values{"activity_filters": {consentActivities}, "count": {strconv.Itoa(maxCount)}}, &feed)
	if httpx.IsNotFound(err) {
		return false, nil
	}
	if err != nil || len(feed.Activity) == 0 {
		return false, err
	}
	return slices.MaxFunc(feed.Activity, func(a, b activity) int { return a.At.Compare(b.At) }).Type == "unsub", nil
}

// getMember reads a member by its contact_id, which the path accepts in place of the hash.
// https://mailchimp.com/developer/marketing/api/list-members/get-member-info/
func (a audience) getMember(ctx context.Context, key string) (member, error) {
	op := "read member " + key
	if !idSyntax.MatchString(key) { // the path would also accept an address
		return nil, a.notFound("read member")
	}
	var doc member
	err := a.Get(ctx, op, apiPath("lists", a.id, "members", key), url.Values{"exclude_fields": {"_links"}}, &doc)
	switch {
	case httpx.IsNotFound(err):
		return nil, a.NotFound(op, "the audience has no such member; it may have been permanently deleted")
	case err != nil:
		return nil, err
	case doc.key() == "":
		return nil, a.Lacks(op, "the contact_id")
	case doc.key() != key:
		return nil, a.notFound(op)
	}
	return doc, nil
}

// tags returns the tags that are embedded in a member. Those are at most 50.
func (m member) tags() (names []string, complete bool) {
	list, _ := m["tags"].([]any)
	for _, element := range list {
		tag, _ := element.(map[string]any)
		names = append(names, member(tag).text("name"))
	}
	count, _ := m["tags_count"].(json.Number)
	n, _ := count.Int64() // zero if it is missing
	return names, int64(len(names)) >= n
}

func (a audience) allTags(ctx context.Context, doc member) ([]string, error) {
	names, complete := doc.tags()
	if complete {
		return names, nil
	}
	col := collection{op: "list tags of member " + doc.key(), array: "tags", path: apiPath("lists", a.id, "members", doc.key(), "tags")}
	tags, _, err := getAll[struct{ Name string }](ctx, a.connection, col, nil)
	names = nil
	for _, tag := range tags {
		names = append(names, tag.Name)
	}
	return names, err
}

func (m *members) record(table schema.Table, doc member, tags []string, sel connectors.Selection) (connectors.Record, error) {
	doc = maps.Clone(doc)
	doc[fieldTags] = lists.Map(lists.Without(tags, m.isLeadTag), func(tag string) any { return tag })
	doc[fieldLeadStatus] = m.leadStatusOf(tags...)
	fields, err := table.Read(m.env.Name, doc, sel)
	webID, _ := doc["web_id"].(json.Number)
	return connectors.Record{
		Key: connectors.Key(doc.key()), Number: webID.String(), URL: m.webURL("lists/members/view", webID),
		Fields: fields, Updated: doc.changed(), Deleted: doc.text(fieldStatus) == statusArchived,
	}, err
}

// webURL returns the address of a page in Mailchimp's web application, or "".
func (c *connection) webURL(page string, webID json.Number) string {
	dataCenter, official := strings.CutSuffix(c.env.URL, apiDomain)
	if !official || webID == "" {
		return ""
	}
	return dataCenter + ".admin.mailchimp.com/" + page + "?id=" + webID.String()
}
