package spec

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Validate returns all problems of c in one error.
func (c *Config) Validate() error {
	var errs []error
	author := crdt.Author{Site: c.Site, Agent: c.Name, Incarnation: 1}
	errs = append(errs, author.Validate())
	require := func(ok bool, problem string) {
		if !ok {
			errs = append(errs, errors.New(problem))
		}
	}
	require(c.Dir != "", "no directory for the store")
	require(len(c.Hub) > 0 && c.Dial != nil, "no hub to dial")
	pacts := map[crdt.Pact]bool{}
	for i, address := range c.Hub {
		require(address != "", fmt.Sprintf("address %d of the hub is empty", i))
	}
	for i, h := range c.FurtherHubs {
		require(h.Name != "" && len(h.Addresses) > 0 && h.Dial != nil, fmt.Sprintf("further hub %d has no name, or cannot be dialed", i))
	}
	for i, p := range c.Pacts {
		if p == nil {
			require(false, fmt.Sprintf("pact %d is nil", i))
			continue
		}
		require(!pacts[p.Name], fmt.Sprintf("pact %s is given twice", p.Name))
		require(p.IsMember(c.Site), fmt.Sprintf("site %s is not a member of pact %s", c.Site, p.Name))
		pacts[p.Name] = true
	}
	for _, conn := range c.Connections {
		errs = append(errs, c.checkWebhook(conn))
	}
	names := map[string]bool{}
	for _, s := range c.Systems {
		require(s.Name != "" && !names[s.Name], fmt.Sprintf("system name %q is empty or given twice", s.Name))
		require(s.Object != nil && s.BindingHeader() != nil, fmt.Sprintf("system %s has no connector or no binding", s.Name))
		if s.Object != nil && s.Binding != nil {
			require(pacts[s.Binding.Pact()], fmt.Sprintf("system %s is bound to pact %s, which is not given", s.Name, s.Binding.Pact()))
			errs = append(errs, s.CheckObject())
		}
		names[s.Name] = true
	}
	return errors.Join(errs...)
}

// checkWebhook reports webhook settings of a connection that cannot work.
func (c *Config) checkWebhook(conn Connection) error {
	w := conn.Webhook
	if w == nil {
		return nil
	}
	_, parses := conn.Connection.(connectors.WebhookParser)
	switch {
	case !parses:
		return fmt.Errorf("connection %s: the connector does not support webhooks", conn.Name)
	case !w.Relay && !c.Webhooks.Enabled():
		return fmt.Errorf("connection %s: webhooks need a listener or the hub's relay", conn.Name)
	case w.Relay && !w.AllowContent && !connectors.CanOmitWebhookContent(conn.Connection, !w.Register):
		return fmt.Errorf("connection %s: its webhooks would show the content of records to the hub's relay", conn.Name)
	case w.Secret.IsZero() && (w.Register || !w.Relay):
		return fmt.Errorf("connection %s: webhooks need a secret", conn.Name)
	case w.Register && !w.Relay && c.Webhooks.PublicURL == "":
		return fmt.Errorf("connection %s: registering webhooks needs a public URL", conn.Name)
	}
	return nil
}
