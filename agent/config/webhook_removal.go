package config

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"reflect"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// webhookOwner has the settings that open the object of a webhook after its binding or connection was
// removed from the files. It names the files of secrets, and does not contain any.
type webhookOwner struct {
	Connection, System, Object string
	Scope                      map[string]string
	File                       connectionFile
	Options                    any // the connector's type
}

// encodeWebhookOwner returns agent.System.WebhookSettings.
func (r *reader) encodeWebhookOwner(c *Connection, b bindingRef) string {
	if c.file.Webhook == nil || !c.file.Webhook.Register {
		return ""
	}
	owner := webhookOwner{c.Env.Name, b.System(), b.Object(), b.Scope(), c.file, c.Env.Options}
	if proxy := c.Env.Network.Proxy; proxy != nil {
		owner.File.Proxy = (&url.URL{Scheme: proxy.Scheme, Host: proxy.Host}).String() // without its password
	}
	text, err := json.Marshal(owner)
	if err != nil {
		r.Fail(yamlfile.Join("/connections", c.Env.Name), "", "the settings cannot be stored: %v", err)
	}
	return string(text)
}

// address returns the system's URL in the form in which it is compared.
func (in *connectionFile) address() string { return strings.TrimRight(in.URL, "/") }

// webhookRemover deletes the webhooks of earlier configurations.
type webhookRemover struct {
	reader  reader
	dataDir string
	runtime Runtime
	current map[string]*Connection
}

// unregister implements agent.Config.UnregisterWebhook.
func (w *webhookRemover) unregister(ctx context.Context, settings, address string) error {
	var options json.RawMessage
	owner := webhookOwner{Options: &options}
	if err := json.Unmarshal([]byte(settings), &owner); err != nil {
		return fmt.Errorf("its stored settings are damaged: %w", err)
	}
	c := w.current[owner.Connection]
	if c == nil || c.file.Connector != owner.File.Connector || c.file.address() != owner.File.address() {
		var err error
		if c, err = w.reopen(&owner, options); err != nil {
			return fmt.Errorf("its former connection cannot be opened: %w", err)
		}
		defer c.Close()
	}
	object, errs := c.openObject(owner.System, owner.Object, owner.Scope)
	if len(errs) > 0 {
		return errs[0]
	}
	registrar, ok := object.(connectors.WebhookRegistrar)
	if !ok {
		return fmt.Errorf("connector %s cannot delete webhooks", c.Spec.Name)
	}
	return registrar.UnregisterWebhook(ctx, address)
}

// reopen opens a connection that the agent's file no longer has.
func (w *webhookRemover) reopen(owner *webhookOwner, options json.RawMessage) (*Connection, error) {
	for name, c := range w.current {
		old, now := owner.File.Auth, c.file.Auth
		if old == nil || now == nil || c.file.address() == owner.File.address() {
			continue
		}
		sameLogin := name == owner.Connection && c.Env.Auth.Method == connectors.AuthAuthorizationCode
		if sameLogin || old.SecretFile != "" && old.SecretFile == now.SecretFile {
			return nil, errors.New("its credentials are now those of another address")
		}
	}
	spec, ok := w.runtime.Specs[owner.File.Connector]
	if !ok {
		return nil, fmt.Errorf("unknown connector %q", owner.File.Connector)
	}
	if spec.Options != nil { // the document below has no options, so the stored ones become the defaults
		typed := reflect.New(reflect.TypeOf(spec.Options))
		if err := json.Unmarshal(options, typed.Interface()); err != nil {
			return nil, err
		}
		spec.Options = typed.Elem().Interface()
	}
	r, rt := w.reader, w.runtime
	doc, _ := yamlfile.Parse("stored settings", []byte("connections: {}")) // a valid document
	r.File, r.stamps = &configfile.File{Doc: doc, Dir: r.Dir}, nil
	rt.Specs, rt.Metrics = map[string]connectors.Spec{spec.Name: spec}, nil
	c := r.openConnection(owner.Connection, owner.File, w.dataDir, rt)
	return c, r.Err()
}
