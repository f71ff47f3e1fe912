package zendesksim

import (
	"net/http"
	"slices"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// trigger supports only the condition update_type under "any", and the action notification_webhook
// without placeholders.
type trigger struct {
	ID         int64  `json:"id"`
	Title      string `json:"title"`
	Active     bool   `json:"active"`
	Conditions struct {
		Any []condition `json:"any"`
	} `json:"conditions"`
	Actions []struct {
		Field string    `json:"field"`
		Value [2]string `json:"value"` // the webhook's ID and the body
	} `json:"actions"`
}

type condition struct {
	Field    string `json:"field"`
	Operator string `json:"operator"`
	Value    string `json:"value"`
}

// TriggerCount returns the number of the account's triggers.
func (a *Account) TriggerCount() int { return len(a.triggers) }

func (a *Account) listTriggers(c *call) (any, error) {
	return paginate(c, "triggers", a.triggers)
}

// changeTrigger creates, updates or deletes a trigger.
func (a *Account) changeTrigger(c *call) (any, error) {
	i := slices.IndexFunc(a.triggers, func(t trigger) bool { return t.ID == number(c.PathValue("id")) })
	if i < 0 && c.Method != http.MethodPost {
		return nil, errNotFound
	}
	if c.Method == http.MethodDelete {
		a.triggers = slices.Delete(a.triggers, i, i+1)
		return nil, nil
	}
	var request struct{ Trigger trigger }
	if err := decode(c.Content(), &request); err != nil {
		return nil, err
	}
	next := request.Trigger
	if i >= 0 {
		next.ID = a.triggers[i].ID
		a.triggers[i] = next
		return object{"trigger": next}, nil
	}
	next.ID = a.newID()
	a.triggers = append(a.triggers, next)
	return simkit.Created(object{"trigger": next}), nil
}

// runTriggers runs the triggers for the newest audit of a ticket.
func (a *Account) runTriggers(t *ticket) {
	met := condition{"update_type", "is", "Change"}
	if len(t.audits) == 1 {
		met.Value = "Create"
	}
	for _, rule := range a.triggers {
		if !rule.Active || !slices.Contains(rule.Conditions.Any, met) {
			continue
		}
		for _, action := range rule.Actions {
			hook := lists.Find(a.webhooks, func(h *webhook) bool {
				return h.ID == action.Value[0] && h.Status == "active" && slices.Contains(h.Subscriptions, "conditional_ticket_events")
			})
			if hook != nil && action.Field == "notification_webhook" {
				a.deliver(hook, []byte(action.Value[1]))
			}
		}
	}
}
