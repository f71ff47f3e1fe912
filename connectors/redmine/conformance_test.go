//go:build servers

package redmine

import (
	"context"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/realtest"
)

func TestConformance(t *testing.T) {
	t.Parallel()
	s := realtest.Redmine(t)
	if err := s.NewProject(t.Context(), "other"); err != nil {
		t.Fatal(err)
	}
	// A field that is enabled for all projects can be discovered only through an issue.
	userCreates(t, s, map[string]any{"subject": "first"})
	env, counter := serverEnv(s), &realtest.Counter{}
	env.Transport = counter
	conformance.Run(t, conformance.Driver{
		Spec: Spec(),
		Scope: conformance.Scope{
			Env:     env,
			Calls:   counter.Calls,
			Object:  connectors.ObjectConfig{Scope: Scope{Project: s.Project}},
			Other:   &connectors.ObjectConfig{Scope: Scope{Project: "other"}},
			BadAuth: &connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret("0123456789abcdef0123456789abcdef01234567")},
			Users:   users(s),
		},
		Fields: conformance.Fields{
			Text: "subject", Long: "description", Enum: "status", EnumValues: [2]string{"New", "In Progress"}, Set: "Labels", Person: "assigned_to",
		},
		Except: map[string]string{
			"budget-edit":         "an edit takes 4 calls: Redmine cannot restrict an update to a project, so the issue is checked first",
			"entry-change-listed": "Redmine does not update an issue when one of its entries is edited or deleted",
		},
	})
}

// users calls the API directly, so that a bug in writing cannot hide one in reading.
func users(s *realtest.RedmineServer) conformance.Users {
	texts := func(f fields) map[string]any {
		out := map[string]any{}
		for name, v := range f {
			out[name] = v.AsText()
		}
		return out
	}
	return conformance.Users{
		Create: func(ctx context.Context, f fields) (connectors.Key, error) {
			id, err := s.Create(ctx, s.Human, texts(f))
			return connectors.Key(id), err
		},
		Edit: func(ctx context.Context, key connectors.Key, f fields) error {
			return s.Edit(ctx, s.Human, string(key), texts(f))
		},
		Delete: func(ctx context.Context, key connectors.Key) error {
			// SQLite reuses the highest id if that issue is deleted.
			if _, err := s.Create(ctx, s.Human, map[string]any{"subject": "newer"}); err != nil {
				return err
			}
			return s.Delete(ctx, string(key))
		},
		Comment: func(ctx context.Context, key connectors.Key, body string, internal bool) error {
			return s.Comment(ctx, s.Human, string(key), body, internal)
		},
		Attach: func(ctx context.Context, key connectors.Key, name string, content []byte, _ bool) error {
			return s.Attach(ctx, s.Human, string(key), name, content)
		},
		AddWorklog: func(ctx context.Context, key connectors.Key, seconds int64, body string) error {
			return s.AddWorklog(ctx, s.Human, string(key), seconds, body)
		},
		DeleteEntry: func(ctx context.Context, _ connectors.Key, c connectors.Collection, entry string) error {
			resources := map[connectors.Collection]string{connectors.Comments: "journals", connectors.Worklogs: "time_entries", connectors.Attachments: "attachments"}
			return s.DeleteEntry(ctx, resources[c], entry)
		},
		MoveOut: func(ctx context.Context, key connectors.Key) error {
			return s.Edit(ctx, s.Human, string(key), map[string]any{"project_id": "other"})
		},
		MoveBack: func(ctx context.Context, key connectors.Key) error {
			return s.Edit(ctx, s.Human, string(key), map[string]any{"project_id": s.Project})
		},
		Restrict: func(ctx context.Context, key connectors.Key) error {
			return s.Edit(ctx, s.Admin, string(key), map[string]any{"is_private": true})
		},
	}
}
