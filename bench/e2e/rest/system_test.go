//go:build servers && long

package rest_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/realtest"
)

func TestConformance(t *testing.T) {
	t.Run("gitea", func(t *testing.T) {
		t.Parallel()
		s := realtest.Gitea(t)
		must(t, errors.Join(s.NewRepository(t.Context(), "app"), s.NewRepository(t.Context(), "other")))
		d := driver(t, "gitea", s.URL, "issues/entente/app", s.Service.Token, s.Human.Token)
		counter := &realtest.Counter{}
		d.Scope.Env.Transport, d.Scope.Calls, d.Scope.Other = counter, counter.Calls, new(scope("issues/entente/other"))
		d.Scope.Users.Delete = nil // only the owner may
		d.Scope.Users.DeleteEntry = func(ctx context.Context, _ connectors.Key, _ connectors.Collection, id string) error {
			return s.Call(ctx, s.Human, http.MethodDelete, "repos/entente/app/issues/comments/"+id, nil, nil)
		}
		d.Scope.Webhook = giteaWebhook(t, s)
		conformance.Run(t, d)
	})
	t.Run("redmine", func(t *testing.T) {
		t.Parallel()
		s := realtest.Redmine(t)
		d := driver(t, "redmine", s.URL, "issues/1", s.Service.Token, s.Human.Token)
		must(t, s.NewProject(t.Context(), "other"))
		d.Scope.Other = new(scope("issues/2"))
		d.Scope.Users.Restrict = func(ctx context.Context, key connectors.Key) error {
			return s.Edit(ctx, s.Admin, string(key), object{"is_private": true})
		}
		conformance.Run(t, d)
	})
	t.Run("rt", func(t *testing.T) {
		t.Parallel()
		s := realtest.RT(t)
		d := driver(t, "rt", s.URL, "tickets/"+s.Queue, s.Service.Token, s.Human.Token)
		must(t, s.NewQueue(t.Context(), "other"))
		d.Scope.Other = new(scope("tickets/other"))
		conformance.Run(t, d)
	})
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

// TestGiteaWithRedmine syncs Gitea, through the rest connector, with Redmine through its own.
func TestGiteaWithRedmine(t *testing.T) {
	gitea, redmine := realtest.Gitea(t), realtest.Redmine(t)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	must(t, gitea.NewRepository(ctx, "app"))
	env := open(t, "gitea", gitea.URL, gitea.Service.Token).Env
	const poll = 500 * time.Millisecond
	r, err := rig.Start(ctx, t.TempDir(), slog.New(slog.DiscardHandler), [2]rig.System{{
		Connector: "redmine", URL: redmine.URL, Scope: map[string]string{"project": redmine.Project}, Poll: poll,
		Auth: connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret(redmine.Service.Token)},
	}, {
		Connector: "rest", URL: env.URL, Auth: env.Auth, Settings: env.Options, Binding: block(t, "fields:\n"),
		Scope: map[string]string{"resource": "issues/entente/app"}, Poll: poll,
	}})
	must(t, err)
	defer func() { must(t, r.Close()) }()

	const issues = "repos/entente/app/issues"
	// shows waits until a response contains each text exactly once.
	shows := func(get func() (any, error), texts ...string) {
		t.Helper()
		must(t, rig.Await(ctx, func() error {
			v, err := get()
			got, _ := json.Marshal(v)
			for _, text := range texts {
				if n := strings.Count(string(got), text); err == nil && n != 1 {
					err = fmt.Errorf("%q occurs %d times in %s; agents: %w", text, n, got, r.CheckIdle())
				}
			}
			return err
		}))
	}
	inGitea := func(path string) func() (any, error) {
		return func() (v any, err error) {
			err = gitea.Call(ctx, gitea.Human, http.MethodGet, issues+path, nil, &v)
			return v, err
		}
	}
	allInRedmine := func() (any, error) { return redmine.Issues(ctx, redmine.Human) }

	id, err := redmine.Create(ctx, redmine.Human, object{"subject": `Printer "B" ${secret}`, "description": "It is on fire"})
	must(t, err)
	inRedmine := func() (any, error) { return redmine.Issue(ctx, redmine.Human, id) }
	must(t, redmine.Comment(ctx, redmine.Human, id, "Please hurry", false))
	must(t, redmine.Comment(ctx, redmine.Human, id, "A private remark", true))
	shows(inGitea("/1"), `"title":"Printer \"B\" ${secret}"`, "It is on fire")
	shows(inGitea("/1/comments"), "Please hurry")

	must(t, gitea.Call(ctx, gitea.Human, http.MethodPost, issues+"/1/comments", object{"body": "On my way"}, nil))
	must(t, gitea.Call(ctx, gitea.Human, http.MethodPatch, issues+"/1", object{"title": "Printer B", "state": "closed"}, nil))
	must(t, gitea.Call(ctx, gitea.Human, http.MethodPost, issues, object{"title": "Order toner", "body": "Black only"}, nil))
	shows(inRedmine, "On my way")
	shows(allInRedmine, `"subject":"Printer B"`, `"name":"Resolved"`, "Order toner", "Black only")

	must(t, redmine.Edit(ctx, redmine.Human, id, object{"description": "It was only smoke"}))
	shows(inGitea("/1"), "It was only smoke", "entente:")
	must(t, rig.Await(ctx, r.CheckIdle))
	shows(inGitea("?state=all"), `"title":"Printer B"`, "Order toner")
	shows(inGitea("/1/comments"), "Please hurry", "On my way")
	shows(inRedmine, "Please hurry", "On my way")
	comments, err := inGitea("/1/comments")()
	must(t, err)
	redmineIssues, err := allInRedmine()
	must(t, err)
	if strings.Contains(fmt.Sprint(comments), "private remark") || strings.Contains(fmt.Sprint(redmineIssues), "<!-- entente") {
		t.Error("a private note or a marker reached the partner")
	}
}
