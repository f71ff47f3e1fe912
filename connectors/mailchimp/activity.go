package mailchimp

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// activity has one read-only record for each recipient of each campaign. Its key is
// "CAMPAIGN/CONTACT_ID".
// https://mailchimp.com/developer/marketing/api/email-activity-reports/
type activity struct {
	audience

	// Reports name a recipient only by the hash of the address. people translates that to the key without a
	// call for each one, and is brought up to date from the position next.
	mu     sync.Mutex
	people map[string]person
	next   position
}

// pausePerPage spaces out the listings of a large campaign, whose counts may change with every poll.
const pausePerPage = time.Minute

// Capabilities implements connectors.Object.
func (o *activity) Capabilities() connectors.Capabilities {
	return connectors.Capabilities{Partition: o.id}
}

// Discover implements connectors.Discoverer.
func (o *activity) Discover(context.Context) (connectors.Schema, error) {
	ref := func(name, target string) schema.Field {
		f := readOnly(name, "", connectors.FieldRef)
		f.Target = target
		return f
	}
	fields := schema.Table{
		ref("campaign", objectCampaign), ref("contact", objectMember),
		readOnly("status", "", connectors.FieldEnum, "sent", "opened", "clicked", "bounced"),
	}
	if o.leads {
		fields = append(fields, ref(fieldLead, objectMember))
	}
	return fields.Schema(), nil
}

// report has the counts of a campaign that change when the status of a recipient does.
type report struct {
	ID     string
	ListID string `json:"list_id"`
	Sent   int64  `json:"emails_sent"`
	Opens  struct {
		Unique int64 `json:"unique_opens"`
	}
	Clicks struct {
		Unique int64 `json:"unique_subscriber_clicks"`
	}
	Bounces struct {
		Hard int64 `json:"hard_bounces"`
		Soft int64 `json:"soft_bounces"`
	}
}

// recipient is what one person did with one campaign.
type recipient struct {
	EmailID  string `json:"email_id"`
	ListID   string `json:"list_id"`
	Activity []struct{ Action string }
}

// activityCursor lists all recipients of a campaign whenever the counts of its report change.
type activityCursor struct {
	Listed map[string]listedReport `json:",omitempty"`
	// Campaign is being listed from Offset on. Its report had the hash Hash before the first page.
	Campaign string `json:",omitempty"`
	Offset   int    `json:",omitempty"`
	Hash     uint32 `json:",omitempty"`
}

type listedReport struct {
	Hash uint32
	// NotBefore is on Mailchimp's clock.
	NotBefore time.Time `json:",omitzero"`
}

// Scan implements connectors.Source.
func (o *activity) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return o.Changes(ctx, q)
}

// Changes implements connectors.Source. Each pass visits the campaigns in the order of their ids.
func (o *activity) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return cursor.Advance(o.env.Name, cursorVersion, q, func(c *activityCursor, page *connectors.Page) error {
		if c.Offset == 0 {
			if err := o.nextCampaign(ctx, c); err != nil {
				return err
			}
			if c.Campaign == "" {
				return nil
			}
		}
		col := collection{
			op: "list activity of campaign " + c.Campaign, array: "emails", path: apiPath("reports", c.Campaign, "email-activity"),
			fields: []string{"email_id", "activity.action"},
		}
		recipients, clock, err := getPage[recipient](ctx, o.connection, col, nil, c.Offset, q.PageSize(maxCount-1))
		if err != nil && !httpx.IsNotFound(err) { // the campaign may just have been deleted
			return err
		}
		if page.Items, err = o.items(ctx, c.Campaign, recipients); err != nil {
			return err
		}
		if c.Offset += len(recipients); len(recipients) < q.PageSize(maxCount-1) {
			listed := listedReport{Hash: c.Hash}
			if pages := c.Offset / maxCount; pages > 0 {
				listed.NotBefore = clock.Add(time.Duration(pages) * pausePerPage)
			}
			if c.Listed == nil {
				c.Listed = map[string]listedReport{}
			}
			c.Listed[c.Campaign], c.Offset = listed, 0
		}
		page.More = true
		return nil
	})
}

// nextCampaign moves c to the next campaign to list, or to none at the end of the pass.
func (o *activity) nextCampaign(ctx context.Context, c *activityCursor) error {
	col := collection{op: "list reports", array: "reports", path: apiPath("reports"), fields: []string{
		"id", "list_id", "emails_sent", "opens.unique_opens", "clicks.unique_subscriber_clicks", "bounces.hard_bounces", "bounces.soft_bounces",
	}}
	reports, clock, err := getAll[report](ctx, o.connection, col, nil)
	if err != nil {
		return err
	}
	slices.SortFunc(reports, func(a, b report) int { return strings.Compare(a.ID, b.ID) })
	for _, r := range reports {
		listed, known := c.Listed[r.ID]
		due := !known || listed.Hash != hashOf(r) && !clock.Before(listed.NotBefore)
		if r.ListID == o.id && r.ID > c.Campaign && due {
			c.Campaign, c.Hash = r.ID, hashOf(r)
			return nil
		}
	}
	c.Campaign, c.Hash = "", 0
	return nil
}

// items leaves out the recipients who are no longer members.
func (o *activity) items(ctx context.Context, campaign string, recipients []recipient) ([]connectors.Item, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if err := o.updatePeople(ctx); err != nil {
		return nil, err
	}
	var items []connectors.Item
	for _, r := range recipients {
		if p, ok := o.people[r.EmailID]; ok {
			rec := o.withLead(activityRecord(campaign, p.key, r), p)
			items = append(items, connectors.Item{Key: rec.Key, Record: &rec})
		}
	}
	return items, nil
}

// updatePeople reads the members that changed since its last call. The caller holds o.mu.
func (o *activity) updatePeople(ctx context.Context) error {
	fields := []string{"id", "contact_id", "last_changed"}
	if o.leads {
		fields = append(fields, "tags", "tags_count")
	}
	for at, more := o.next, true; more; {
		var page []member
		var err error
		page, more, err = o.listMembers(ctx, &at, "", fields, maxCount-1)
		if err != nil {
			return err
		}
		for _, doc := range page {
			p, err := o.personOf(ctx, doc)
			if err != nil {
				return err
			}
			o.people[doc.text("id")] = p
		}
		if o.next = at; !more {
			o.next = at.nextPass()
		}
	}
	return nil
}

// Read implements connectors.Source.
func (o *activity) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadEach(ctx, keys, sel, func(ctx context.Context, key connectors.Key, _ connectors.Selection) (connectors.Record, error) {
		campaign, contact, _ := strings.Cut(string(key), "/")
		if !idSyntax.MatchString(campaign) {
			return connectors.Record{}, o.notFound("read activity")
		}
		doc, err := o.getMember(ctx, contact)
		if err != nil {
			return connectors.Record{}, err
		}
		op := "read activity " + string(key)
		var r recipient
		err = o.Get(ctx, op, apiPath("reports", campaign, "email-activity", doc.text("id")), nil, &r)
		switch {
		case err != nil:
			return connectors.Record{}, err
		case r.ListID == "":
			return connectors.Record{}, o.Lacks(op, "the audience")
		case r.ListID != o.id:
			return connectors.Record{}, o.notFound(op)
		}
		p, err := o.personOf(ctx, doc)
		return o.withLead(activityRecord(campaign, p.key, r), p), err
	})
}

// activityRecord ranks a click above an open, and both above a bounce, which may have been temporary.
func activityRecord(campaign, contact string, r recipient) connectors.Record {
	status := "sent"
	for _, rank := range [][2]string{{"bounce", "bounced"}, {"open", "opened"}, {"click", "clicked"}} {
		if slices.Contains(r.Activity, struct{ Action string }{rank[0]}) {
			status = rank[1]
		}
	}
	return connectors.Record{Key: connectors.Key(campaign + "/" + contact), Fields: map[string]value.Value{
		"campaign": value.Text(campaign), "contact": value.Text(contact), "status": value.Text(status),
	}}
}
