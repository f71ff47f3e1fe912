package hubspotsim

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
)

const (
	subscribed   = "SUBSCRIBED"
	unsubscribed = "UNSUBSCRIBED"
	notSpecified = "NOT_SPECIFIED"
)

// subscriber is the preferences of an e-mail address, which need not belong to a contact.
type subscriber struct {
	statuses  map[int64]string
	optOutAll bool
}

func (a *Account) subscriber(address string) *subscriber {
	address = strings.ToLower(address)
	if a.subscribers[address] == nil {
		a.subscribers[address] = &subscriber{statuses: map[int64]string{}}
	}
	return a.subscribers[address]
}

func (s *subscriber) status(subscription int64) string {
	if s.optOutAll {
		return unsubscribed
	}
	return cmp.Or(s.statuses[subscription], notSpecified)
}

// optOuts returns the contact properties that reflect the preferences. An opt-in has none, so it
// does not modify the contact.
func (s *subscriber) optOuts() map[string]string {
	flag := map[bool]string{true: "true"}
	return map[string]string{"hs_email_optout": flag[s.optOutAll], optOutMarketing: flag[s.status(Marketing) == unsubscribed]}
}

func (a *Account) changePreferences(address string, change func(*subscriber)) {
	s := a.subscriber(address)
	change(s)
	if r := a.types[Contacts].findBy("email", strings.ToLower(address)); r != nil {
		a.update(r, s.optOuts(), calculated)
	}
}

// UnsubscribeFromAll does what the link in a marketing e-mail does.
func (a *Account) UnsubscribeFromAll(address string) {
	a.changePreferences(address, func(s *subscriber) { s.optOutAll = true })
}

func (a *Account) renderStatuses(address string, subscriptions ...int64) (list []object) {
	for _, id := range subscriptions {
		list = append(list, object{
			"subscriberIdString": address, "subscriptionId": id, "channel": "EMAIL", "status": a.subscriber(address).status(id),
			"source": "Public status API", "timestamp": formatTime(a.server.Now()),
		})
	}
	return list
}

// AddNewsletter adds a subscription type for marketing, and returns its id.
func (a *Account) AddNewsletter() int64 {
	a.newsletters = append(a.newsletters, oneToOne+1+int64(len(a.newsletters)))
	return a.newsletters[len(a.newsletters)-1]
}

// IsUnsubscribed reports whether an address gets no e-mail of a subscription type.
func (a *Account) IsUnsubscribed(address string, subscription int64) bool {
	return a.subscriber(address).status(subscription) == unsubscribed
}

func (a *Account) subscriptionTypes() []int64 {
	return append([]int64{Marketing, oneToOne}, a.newsletters...)
}

func (a *Account) listDefinitions(*call) (any, error) {
	all := []object{
		{"id": text(Marketing), "name": "Marketing Information", "purpose": "Marketing", "isActive": true, "isInternal": false},
		{"id": text(oneToOne), "name": "One to One", "purpose": "Sales", "isActive": true, "isInternal": true},
	}
	for _, id := range a.newsletters {
		all = append(all, object{"id": text(id), "name": "Newsletter " + text(id), "purpose": "Marketing", "isActive": true, "isInternal": false})
	}
	return a.batchResult(http.StatusOK, all, nil)
}

func checkSubscriber(address, channel string) error {
	if !emailAddress.MatchString(strings.ToLower(address)) || channel != "EMAIL" {
		return invalid("Invalid channel or subscriber " + address)
	}
	return nil
}

func (a *Account) readStatuses(c *call) (any, error) {
	address := c.PathValue("address")
	if err := checkSubscriber(address, c.Param("channel")); err != nil {
		return nil, err
	}
	return a.batchResult(http.StatusOK, a.renderStatuses(address, a.subscriptionTypes()...), nil)
}

func (a *Account) batchReadStatuses(c *call) (any, error) {
	if !a.Enterprise {
		return nil, failure(http.StatusForbidden, "MISSING_SCOPES", "This app hasn't been granted all required scopes to make this call.")
	}
	var in struct{ Inputs []string }
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	var results []object
	for _, address := range in.Inputs {
		if err := checkSubscriber(address, c.Param("channel")); err != nil {
			return nil, err
		}
		results = append(results, object{"subscriberIdString": address, "statuses": a.renderStatuses(address, a.subscriptionTypes()...)})
	}
	return a.batchResult(http.StatusOK, results, nil)
}

type statusInput struct {
	SubscriptionID       int64
	Channel, StatusState string
}

// writeStatus can undo an unsubscribe from one type, but not one from all e-mail.
func (a *Account) writeStatus(c *call, in statusInput) (any, error) {
	address := c.PathValue("address")
	switch err := checkSubscriber(address, in.Channel); {
	case err != nil:
		return nil, err
	case !slices.Contains(a.subscriptionTypes(), in.SubscriptionID), !slices.Contains([]string{subscribed, unsubscribed, notSpecified}, in.StatusState):
		return nil, invalid("Invalid subscription or status")
	case a.subscriber(address).optOutAll && in.StatusState != unsubscribed:
		return nil, invalid(address + " cannot be updated because they have unsubscribed")
	}
	a.changePreferences(address, func(s *subscriber) { s.statuses[in.SubscriptionID] = in.StatusState })
	return a.batchResult(http.StatusOK, a.renderStatuses(address, in.SubscriptionID), nil)
}
