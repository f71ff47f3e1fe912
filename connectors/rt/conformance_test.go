//go:build servers

package rt

import (
	"context"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/realtest"
)

func TestConformance(t *testing.T) {
	t.Parallel()
	s := realtest.RT(t)
	if err := s.NewQueue(t.Context(), "other"); err != nil {
		t.Fatal(err)
	}
	env, counter := serverEnv(s), &realtest.Counter{}
	env.Transport = counter
	conformance.Run(t, conformance.Driver{
		Spec: Spec(),
		Scope: conformance.Scope{
			Env:     env,
			Calls:   counter.Calls,
			Object:  connectors.ObjectConfig{Scope: Scope{Queue: s.Queue}},
			Other:   &connectors.ObjectConfig{Scope: Scope{Queue: "other"}},
			BadAuth: &connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret("1-27-0123456789abcdef0123456789abcdef")},
			Users:   users(s),
		},
		Fields: conformance.Fields{
			Text: "Subject", Long: "Description", Enum: "Status", EnumValues: [2]string{"new", "open"}, Set: "Labels", Person: "Owner",
		},
		Except: map[string]string{
			"budget-edit":      "an edit takes 4 calls: reading a changed ticket takes one for its fields and one for its history",
			"worklog-day":      "RT books time worked on the day of its entry",
			"attachment-empty": "RT refuses a file without content",
		},
	})
}

// users calls the API directly, so that a bug in writing cannot hide one in reading.
func users(s *realtest.RTServer) conformance.Users {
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
			return s.Edit(ctx, s.Admin, string(key), map[string]any{"Status": "deleted"})
		},
		Comment: func(ctx context.Context, key connectors.Key, body string, internal bool) error {
			return s.Comment(ctx, s.Human, string(key), body, internal)
		},
		Attach: func(ctx context.Context, key connectors.Key, name string, content []byte, internal bool) error {
			return s.Attach(ctx, s.Human, string(key), name, content, internal)
		},
		MoveOut: func(ctx context.Context, key connectors.Key) error {
			return s.Edit(ctx, s.Human, string(key), map[string]any{"Queue": "other"})
		},
		MoveBack: func(ctx context.Context, key connectors.Key) error {
			return s.Edit(ctx, s.Human, string(key), map[string]any{"Queue": s.Queue})
		},
		Merge: func(ctx context.Context, key, into connectors.Key) error {
			return s.Edit(ctx, s.Human, string(key), map[string]any{"MergeInto": string(into)})
		},
		AddWorklog: func(ctx context.Context, key connectors.Key, seconds int64, body string) error {
			return s.AddWorklog(ctx, s.Human, string(key), seconds, body)
		},
	}
}
