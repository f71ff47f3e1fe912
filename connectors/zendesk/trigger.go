package zendesk

import (
	"context"
	"net/http"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

func (c *connection) triggerTitle(webhookID string) string { return c.webhookName() + " " + webhookID }

// findTrigger returns the path of the trigger that saveTrigger has created for a webhook, or "".
func (c *connection) findTrigger(ctx context.Context, op, webhookID string) (path string, err error) {
	err = c.eachPage(ctx, op, "triggers", nil, func(p listPage) error {
		for _, t := range p.Triggers {
			if t.Title == c.triggerTitle(webhookID) {
				path = apiPath + "triggers/" + formatID(t.ID)
			}
		}
		return nil
	})
	return path, err
}

// saveTrigger creates or updates the trigger that sends an empty object to a webhook whenever a
// ticket is created or updated.
// https://developer.zendesk.com/api-reference/ticketing/business-rules/triggers/
func (c *connection) saveTrigger(ctx context.Context, op, webhookID string) error {
	path, err := c.findTrigger(ctx, op, webhookID)
	if err != nil {
		return connectors.NotWritten(err)
	}
	r := httpx.Post(op, apiPath+"triggers", map[string]any{"trigger": map[string]any{
		"title": c.triggerTitle(webhookID), "active": true,
		"conditions": map[string]any{"any": []map[string]string{
			{"field": "update_type", "operator": "is", "value": "Create"},
			{"field": "update_type", "operator": "is", "value": "Change"},
		}},
		"actions": []map[string]any{{"field": "notification_webhook", "value": []string{webhookID, "{}"}}},
	}})
	if path != "" {
		r.Method, r.Path = http.MethodPut, path
	}
	return c.Send(ctx, r)
}

func (c *connection) deleteTrigger(ctx context.Context, op, webhookID string) error {
	path, err := c.findTrigger(ctx, op, webhookID)
	if err != nil {
		return err
	}
	if path != "" {
		err = c.Send(ctx, httpx.Delete(op, path))
	}
	return err
}
