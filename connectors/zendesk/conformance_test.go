package zendesk

import (
	"context"
	"net/http"
	"regexp"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/kit/contract"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/zendesksim"
)

func contractOptions() contract.Options {
	const reference = "https://developer.zendesk.com/api-reference/"
	erratum := func(operation, contains, pattern, evidence string) contract.Erratum {
		return contract.Erratum{Operation: operation, Contains: contains, Pattern: regexp.MustCompile(pattern), Evidence: evidence}
	}
	const export = "GET /api/v2/incremental/tickets/cursor"
	return contract.Options{
		Undescribed: []string{
			"GET /api/v2/users/search", "GET /api/v2/users/show_many", "GET /attachments/token/{token}/", "POST /oauth/tokens",
			"PUT /api/v2/comment_redactions/{id}", "PUT /api/v2/tickets/{id}/comments/{comment}/make_private",
			"GET /api/v2/organizations/search", "GET /api/v2/organizations/show_many",
			"GET /api/v2/webhooks", "POST /api/v2/webhooks", "PUT /api/v2/webhooks/{id}", "GET /api/v2/webhooks/{id}/signing_secret",
		},
		Errata: []contract.Erratum{
			erratum("", "unknown query parameter", `"page\[(size|after)\]"`, reference+"introduction/pagination/"),
			erratum("", "unknown query parameter", `(audits|cursor): .*"include"`, "https://developer.zendesk.com/documentation/ticketing/using-the-zendesk-api/side_loading/"),
			erratum(export, "unknown query parameter", `"per_page"`, reference+"ticketing/ticket-management/incremental_exports/#per_page"),
			erratum(export, `"start_time"`, `required`, "after_url in zendesk-ampersand/read-incremental-tickets.json has only the cursor"),
			erratum(export, "/status: value is not one of", "", reference+"ticketing/ticket-management/incremental_exports/#excluding-deleted-tickets"),
			erratum("DELETE /api/v2/tickets/{ticket_id}/tags", "unknown query parameter", `"tags"`, reference+"ticketing/ticket-management/tags/#remove-tags"),
			erratum("POST /api/v2/uploads", "unknown query parameter", `"filename"`, reference+"ticketing/tickets/ticket-attachments/#upload-files"),
			erratum("", "not nullable", `/(subject|priority|type|external_id|assignee_id|group_id|organization_id|problem_id|value):`,
				"empty fields are null in zendesk-ampersand/read-incremental-tickets.json and zendesk-go-zendesk/GET/tickets.json"),
			erratum("", "value is not one of", `response 20\d: .*/(priority|type):`, "the same recordings; null is missing from the enums"),
			erratum("", "value must be a string", `/custom_fields/\d+/value:`, reference+"ticketing/tickets/tickets/#setting-custom-field-values"),
			erratum("", "request", `/ticket/custom_fields/\d+`, "the description has the schema of a field's definition for its value; see "+reference+"ticketing/tickets/tickets/#setting-custom-field-values"),
			erratum("PUT /api/v2/tickets/{ticket_id}", "/audit/events/", `/value:`, "null in zendesk-go-zendesk/POST/ticket.json; an array for tags in Zendesk's reference of audit events"),
		},
	}
}

func TestConformance(t *testing.T) {
	d, sim := conformance.Simulated(t, Spec(), zendesksim.Definition(), simkit.Config{Quota: -1}, func(h http.Handler) http.Handler {
		return contract.Wrap(t, "zendesk-support.json", contractOptions(), h)
	})
	d.Fields = conformance.Fields{
		Text: fieldSubject, Long: fieldDescription, Set: fieldTags, Number: customPrefix + formatID(zendesksim.IntegerField),
		Enum: "priority", EnumValues: [2]string{"low", "high"}, Person: fieldAssignee, PersonRef: "bob@example.com",
	}
	d.ListingDelay = time.Millisecond // MaxStaleness covers the simulator's lag
	d.Except = map[string]string{"entry-change-listed": "a redaction may not update its ticket; see UnlistedEntryChanges"}
	d.Scope.Other = &connectors.ObjectConfig{Name: "other", Scope: Scope{Group: "Billing"}}
	act := func(f func(*zendesksim.Account) error) (err error) {
		sim.Use(func(tracker simkit.Tracker) { err = f(tracker.(*zendesksim.Account)) })
		return err
	}
	move := func(group int64) func(context.Context, connectors.Key) error {
		return func(_ context.Context, key connectors.Key) error {
			return act(func(a *zendesksim.Account) error { return a.Move(key, group) })
		}
	}
	users := &d.Scope.Users
	users.MoveOut, users.MoveBack = move(zendesksim.BillingGroup), move(zendesksim.SupportGroup)
	users.Restrict = func(_ context.Context, key connectors.Key) error {
		return act(func(a *zendesksim.Account) error { return a.MakePrivate(key) })
	}
	users.Merge = func(_ context.Context, key, into connectors.Key) error {
		return act(func(a *zendesksim.Account) error { return a.Merge(key, into) })
	}
	// The suite's edits of the description go through the connector, whose notes count as
	// the description only for the account that wrote them. A person cannot edit it.
	edit := users.Edit
	users.Edit = func(ctx context.Context, key connectors.Key, fields values) error {
		rest := values{}
		for name, v := range fields {
			if name != fieldDescription {
				rest[name] = v
			}
		}
		return edit(ctx, key, rest)
	}
	conformance.Run(t, d)
}
