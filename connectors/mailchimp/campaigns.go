package mailchimp

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"net/url"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// campaigns is the campaigns that go to one audience. It is read-only.
// https://mailchimp.com/developer/marketing/api/campaigns/
type campaigns struct{ audience }

func readOnly(name, path string, kind connectors.FieldKind, values ...string) schema.Field {
	return schema.Field{Path: path, FieldSchema: connectors.FieldSchema{Name: name, Kind: kind, Values: values, ReadOnly: true}}
}

func campaignFields() schema.Table {
	return schema.Table{
		readOnly("title", "settings.title", connectors.FieldText),
		readOnly("subject_line", "settings.subject_line", connectors.FieldText),
		readOnly("status", "", connectors.FieldEnum, "save", "paused", "schedule", "sending", "sent", "canceled", "canceling", "archived"),
		readOnly("type", "", connectors.FieldText),
		readOnly("send_time", "", connectors.FieldTime),
		readOnly("emails_sent", "", connectors.FieldNumber),
	}
}

// campaignPaths lists the parts of a campaign that are requested.
var campaignPaths = []string{"id", "web_id", "recipients.list_id", "settings.title", "settings.subject_line", "status", "type", "send_time", "emails_sent"}

// Capabilities implements connectors.Object.
func (o *campaigns) Capabilities() connectors.Capabilities {
	return connectors.Capabilities{Audience: connectors.AudienceCustomer, Partition: o.id}
}

// Discover implements connectors.Discoverer.
func (o *campaigns) Discover(context.Context) (connectors.Schema, error) {
	return campaignFields().Schema(), nil
}

// campaignCursor has a hash of each listed campaign by id. The API cannot list changed campaigns,
// but an audience has few enough to compare them all.
type campaignCursor struct {
	Listed map[string]uint32 `json:",omitempty"`
}

func hashOf(v any) uint32 {
	h := fnv.New32a()
	_, _ = fmt.Fprint(h, v) // a hash does not fail
	return h.Sum32()
}

// Scan implements connectors.Source.
func (o *campaigns) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return o.Changes(ctx, q)
}

// Changes implements connectors.Source.
func (o *campaigns) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return cursor.Advance(o.env.Name, cursorVersion, q, func(c *campaignCursor, page *connectors.Page) error {
		col := collection{op: "list campaigns", array: "campaigns", path: apiPath("campaigns"), fields: campaignPaths}
		all, _, err := getAll[map[string]any](ctx, o.connection, col, url.Values{"list_id": {o.id}, "sort_field": {"create_time"}, "sort_dir": {"ASC"}})
		if err != nil {
			return err
		}
		listed := map[string]uint32{}
		for _, doc := range all {
			id, hash := member(doc).text("id"), hashOf(doc)
			if !idSyntax.MatchString(id) {
				return o.Lacks(col.op, "the id of a campaign")
			}
			if old, known := c.Listed[id]; !known || old != hash {
				if len(page.Items) == q.PageSize(maxCount-1) {
					page.More = true
					continue
				}
				item := connectors.Item{Key: connectors.Key(id)}
				if rec, err := o.record(doc, q.Select); err == nil {
					item.Record = &rec
				}
				page.Items = append(page.Items, item)
			}
			listed[id] = hash
		}
		c.Listed = listed
		return nil
	})
}

// Read implements connectors.Source.
func (o *campaigns) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadEach(ctx, keys, sel, func(ctx context.Context, key connectors.Key, sel connectors.Selection) (connectors.Record, error) {
		if !idSyntax.MatchString(string(key)) {
			return connectors.Record{}, o.notFound("read campaign")
		}
		op := "read campaign " + string(key)
		var doc map[string]any
		if err := o.Get(ctx, op, apiPath("campaigns", string(key)), url.Values{"fields": {strings.Join(campaignPaths, ",")}}, &doc); err != nil {
			return connectors.Record{}, err
		}
		if doc["id"] != string(key) {
			return connectors.Record{}, o.Lacks(op, "the campaign")
		}
		if recipients, _ := doc["recipients"].(map[string]any); recipients["list_id"] != o.id {
			return connectors.Record{}, o.notFound(op)
		}
		return o.record(doc, sel)
	})
}

func (o *campaigns) record(doc map[string]any, sel connectors.Selection) (connectors.Record, error) {
	table := campaignFields()
	fields, err := table.Read(o.env.Name, doc, sel)
	if err != nil {
		return connectors.Record{}, err
	}
	for _, f := range table { // Mailchimp leaves out the settings that a draft lacks
		if _, ok := fields[f.Name]; !ok && sel.HasField(f.Name) {
			fields[f.Name] = value.Null()
		}
	}
	webID, _ := doc["web_id"].(json.Number)
	return connectors.Record{
		Key: connectors.Key(member(doc).text("id")), Number: webID.String(), URL: o.webURL("campaigns/show/", webID), Fields: fields,
	}, nil
}
