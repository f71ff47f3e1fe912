//go:build servers && long

package profiles

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/realtest"
	"github.com/entente-sync/entente/connectors/sim/profilesim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/crdt/value"
)

type (
	object     = map[string]any
	middleware = func(http.Handler) http.Handler
)

// vendorChecks compare the traffic of the fakes with their vendors' files. The flag -descriptions sets them.
var vendorChecks map[string]func(*testing.T) middleware

func TestConformance(t *testing.T) {
	for _, name := range simulators.Names(profilesim.Definitions()) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var check middleware
			if newCheck := vendorChecks[name]; newCheck != nil {
				check = newCheck(t)
			}
			d, _ := fake(t, name, check)
			conn, err := d.Spec.Open(d.Scope.Env)
			must(t, err)
			defer conn.Close()
			_, err = conn.(connectors.ScopeLister).ListScopes(t.Context())
			must(t, err)
			conformance.Run(t, d)
		})
	}
	t.Run("gitea", func(t *testing.T) {
		t.Parallel()
		d, s := gitea(t)
		counter := &realtest.Counter{}
		d.Scope.Env.Transport, d.Scope.Calls, d.Scope.Webhook = counter, counter.Calls, giteaWebhook(t, s)
		d.Scope.Users.Delete = nil // only the owner may
		conformance.Run(t, d)
	})
}

func gitea(t *testing.T) (conformance.Driver, *realtest.GiteaServer) {
	s := realtest.Gitea(t)
	must(t, errors.Join(s.NewRepository(t.Context(), "app"), s.NewRepository(t.Context(), "other")))
	auth := func(a realtest.Account) connectors.Auth {
		return connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret(a.Token)}
	}
	d := simkit.Definition{Connector: "gitea", Scope: map[string]string{"repository": "entente/app"}, SyncAuth: auth(s.Service), UserAuth: auth(s.Human)}
	return driver(t, s.URL, d, "entente/other"), s
}

func TestEditedCommentOfAQuietIssueIsListed(t *testing.T) {
	d, s := gitea(t)
	var comment struct{ ID json.Number }
	must(t, s.Call(t.Context(), s.Human, http.MethodPost, "repos/entente/app/issues", object{"title": "Crash"}, nil))
	must(t, s.Call(t.Context(), s.Human, http.MethodPost, "repos/entente/app/issues/1/comments", object{"body": "first"}, &comment))
	source := open(t, d, d.Scope.Env.Auth).(connectors.Source)
	var cursor connectors.Cursor
	poll := func() (items []connectors.Item) {
		for more := true; more; {
			page, err := source.Changes(t.Context(), connectors.Query{Cursor: cursor})
			must(t, err)
			items, cursor, more = append(items, page.Items...), page.Next, page.More
		}
		return items
	}
	for len(poll()) > 0 { // polls overlap
		time.Sleep(time.Second)
	}
	must(t, s.Call(t.Context(), s.Human, http.MethodPatch, "repos/entente/app/issues/comments/"+comment.ID.String(), object{"body": "second"}, nil))
	if items := poll(); len(items) != 1 || items[0].Key != "1" {
		t.Errorf("the poll lists %+v", items)
	}
}

func TestPublicRepository(t *testing.T) {
	d, s := gitea(t)
	for _, public := range []bool{false, true} {
		must(t, s.Call(t.Context(), s.Service, http.MethodPatch, "repos/entente/app", object{"private": !public}, nil))
		schema, err := open(t, d, d.Scope.Env.Auth).(connectors.Discoverer).Discover(t.Context())
		if err != nil || schema.Public != public {
			t.Errorf("Public is %t, want %t: %v", schema.Public, public, err)
		}
	}
}

// giteaWebhook returns a hook that edits an issue and captures the delivery.
func giteaWebhook(t *testing.T, s *realtest.GiteaServer) func(context.Context, connectors.Key, connectors.Secret) (conformance.Delivery, error) {
	const title = "webhook title"
	received := make(chan conformance.Delivery, 10)
	listener := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); bytes.Contains(body, []byte(title)) {
			received <- conformance.Delivery{Header: r.Header, Body: body}
		}
	}))
	t.Cleanup(listener.Close)
	return func(ctx context.Context, key connectors.Key, secret connectors.Secret) (conformance.Delivery, error) {
		hook := object{"type": "gitea", "active": true, "events": []string{"issues"}, "config": object{"url": listener.URL, "content_type": "json", "secret": secret.Reveal()}}
		err := s.Call(ctx, s.Service, http.MethodPost, "repos/entente/app/hooks", hook, nil)
		if err == nil {
			err = s.Call(ctx, s.Human, http.MethodPatch, "repos/entente/app/issues/"+string(key), object{"title": title}, nil)
		}
		if err != nil {
			return conformance.Delivery{}, err
		}
		select {
		case d := <-received:
			return d, nil
		case <-ctx.Done():
			return conformance.Delivery{}, ctx.Err()
		}
	}
}

func TestLabelOfAnOrganizationAndPastedImage(t *testing.T) {
	d, s := gitea(t)
	post := func(path string, body object) {
		must(t, s.Call(t.Context(), s.Service, http.MethodPost, path, body, nil))
	}
	post("orgs", object{"username": "acme"})
	post("orgs/acme/labels", object{"name": "urgent", "color": "#cccccc"})
	post("orgs/acme/repos", object{"name": "app"})
	post("repos/acme/app/issues", object{"title": "Crash", "labels": []int{1}, "body": `<img width="300" src="attachments/a">`})
	d.Scope.Object.Scope = parse(t, d.Spec.Scope, map[string]string{"repository": "acme/app"})
	o := open(t, d, d.Scope.Env.Auth)
	if got := read(t, o, "1").Fields; got["labels"].IsNull() || !strings.Contains(got["body"].AsText(), s.URL+"/attachments/a") {
		t.Errorf("got %v", got)
	}
	write(t, o, connectors.Write{Kind: connectors.WriteUpdate, Key: "1", Fields: map[string]value.Value{"labels": value.Null()}})
}

func TestReceivedLabelIsTheOrganizations(t *testing.T) {
	d, s := gitea(t)
	call := func(method, path string, body, out any) {
		must(t, s.Call(t.Context(), s.Service, method, path, body, out))
	}
	call(http.MethodPost, "orgs", object{"username": "acme"}, nil)
	call(http.MethodPost, "orgs/acme/labels", object{"name": "urgent", "color": "#cccccc"}, nil)
	call(http.MethodPost, "orgs/acme/labels", object{"name": "later", "color": "#cccccc"}, nil)
	call(http.MethodPost, "orgs/acme/repos", object{"name": "app"}, nil)
	for repository, want := range map[string]string{"acme/app": "[{new}]", "entente/app": "[{later} {new} {urgent}]"} {
		d.Scope.Object.Scope = parse(t, d.Spec.Scope, map[string]string{"repository": repository})
		o := open(t, d, d.Scope.Env.Auth)
		write(t, o, connectors.Write{Kind: connectors.WriteCreate, Fields: map[string]value.Value{"title": value.Text("Crash"), "labels": connectors.SetOf([]string{"urgent"})}})
		write(t, o, connectors.Write{Kind: connectors.WriteUpdate, Key: "1", Deltas: map[string]connectors.Delta{"labels": {Add: []string{"later", "new"}}}})
		var own []struct{ Name string }
		call(http.MethodGet, "repos/"+repository+"/labels", nil, &own)
		if got := connectors.Elements(read(t, o, "1").Fields["labels"]); len(got) != 3 || fmt.Sprint(own) != want || warningsOf(t, o) != "" {
			t.Errorf("%s: the issue has the labels %v, and the repository %v; %s", repository, got, own, warningsOf(t, o))
		}
	}
}

func TestUnknownRepository(t *testing.T) {
	d, _ := gitea(t)
	wantUnknownScope(t, d, "entente/ap", `repository "entente/ap"`, " entente/app, entente/other")
}
