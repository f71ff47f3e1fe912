package azuredevopssim

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func inputs(subscription object, side string) object {
	values, _ := subscription[side+"Inputs"].(object)
	return values
}

func masked(subscription object) object {
	out, consumer := maps.Clone(subscription), maps.Clone(inputs(subscription, "consumer"))
	if consumer["basicAuthPassword"] != nil {
		consumer["basicAuthPassword"] = "********"
	}
	out["consumerInputs"] = consumer
	return out
}

func (c *call) listSubscriptions() (any, error) {
	if !c.isAdmin() { // the list has only the subscriptions that the account may view
		return collection([]object{}), nil
	}
	return collection(simkit.Map(c.subscriptions, masked)), nil
}

func (c *call) saveSubscription() (any, error) {
	if !c.isAdmin() {
		return nil, denied("Edit subscriptions")
	}
	var s object
	if err := c.Decode(&s); err != nil {
		return nil, err
	}
	url, projectID := text(inputs(s, "consumer")["url"]), text(inputs(s, "publisher")["projectId"])
	switch p := findProject(projectID); {
	case s["publisherId"] != "tfs" || s["consumerId"] != "webHooks" || s["consumerActionId"] != "httpRequest" || url == "" || p == nil || p.id != projectID:
		return nil, badRequest("The inputs of the subscription are not valid.")
	case inputs(s, "consumer")["basicAuthPassword"] != nil && !strings.HasPrefix(url, "https://"):
		return nil, badRequest("A subscription with confidential inputs needs an HTTPS URL.")
	}
	if c.Method == http.MethodPost {
		s["id"] = c.nextGUID()
		c.subscriptions = append(c.subscriptions, s)
		return masked(s), nil
	}
	s["id"] = c.PathValue("id")
	i := slices.IndexFunc(c.subscriptions, func(old object) bool { return old["id"] == s["id"] })
	if i < 0 {
		return nil, failure(http.StatusNotFound, "SubscriptionNotFoundException", "The subscription does not exist.")
	}
	c.subscriptions[i] = s
	return masked(s), nil
}

func (c *call) deleteSubscription() (any, error) {
	if !c.isAdmin() {
		return nil, denied("Edit subscriptions")
	}
	c.subscriptions = slices.DeleteFunc(c.subscriptions, func(s object) bool { return s["id"] == c.PathValue("id") })
	return []byte{}, nil
}

// SetUpWebhook implements simkit.WebhookAdmin with the four service hooks of the connector's page.
func (o *Organization) SetUpWebhook(url, secret string) {
	for _, event := range []string{"created", "updated", "deleted", "restored"} {
		o.subscriptions = append(o.subscriptions, object{
			"id": o.nextGUID(), "publisherId": "tfs", "eventType": "workitem." + event, "consumerId": "webHooks", "consumerActionId": "httpRequest",
			"publisherInputs": object{"projectId": o.trackerProject().id}, "consumerInputs": object{"url": url, "httpHeaders": "X-Entente-Secret:" + secret},
		})
	}
}

// publish delivers an event about a revision, or about a change of its links.
func (o *Organization) publish(event string, r *revision, links bool) {
	for _, s := range o.subscriptions {
		filter, consumer := inputs(s, "publisher"), inputs(s, "consumer")
		if itemType := text(filter["workItemType"]); s["eventType"] != event || filter["projectId"] != r.item.project.id ||
			itemType != "" && !strings.EqualFold(itemType, text(r.fields[fieldType])) {
			continue
		}
		request := http.Request{Header: http.Header{}}
		if password := text(consumer["basicAuthPassword"]); password != "" {
			request.SetBasicAuth(text(consumer["basicAuthUsername"]), password)
		}
		for line := range strings.Lines(text(consumer["httpHeaders"])) {
			name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
			request.Header.Set(name, value)
		}
		var resource object
		if consumer["resourceDetailsToSend"] != "none" {
			resource = o.eventResource(event, r, links)
		}
		body, _ := json.Marshal(object{ // these values always encode
			"subscriptionId": s["id"], "eventType": event, "publisherId": "tfs", "resourceVersion": "1.0", "createdDate": formatTime(r.at),
			"resource": resource, "resourceContainers": object{"project": object{"id": r.item.project.id}},
		})
		o.server.Deliver(text(consumer["url"]), request.Header, body)
	}
}

func (o *Organization) eventResource(event string, r *revision, links bool) object {
	after := o.renderFields(r, false)
	snapshot := object{"id": r.item.id, "rev": r.rev, "fields": after}
	if event != "workitem.updated" {
		return snapshot
	}
	update := object{"id": r.rev, "workItemId": r.item.id, "rev": r.rev, "revisedDate": "9999-01-01T00:00:00Z", "revision": snapshot}
	if links {
		last := o.linkLog[len(o.linkLog)-1]
		change := map[bool]string{true: "added", false: "removed"}[last.active]
		update["relations"] = object{change: []object{o.renderRelation(last.link)}}
		return update
	}
	before, changes := o.renderFields(r.item.revisions[r.rev-2], false), object{}
	for _, f := range fields {
		if before[f.ref] != after[f.ref] {
			changes[f.ref] = object{"oldValue": before[f.ref], "newValue": after[f.ref]}
		}
	}
	update["fields"] = changes
	return update
}
