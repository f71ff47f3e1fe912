// Package memorytest connects a memory system to the conformance suite. The tests
// of both packages use it.
//
// Within connectors, it may import connectors, conformance and memory.
package memorytest

import (
	"cmp"
	"context"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

const user = "jane@example.com"

// Driver creates a system and returns a driver with every hook that it supports.
// It sets cfg.Now and cfg.Secret, and defaults cfg.Format to Markdown.
func Driver(cfg memory.Config) (conformance.Driver, *memory.System) {
	cfg.Now, cfg.Secret, cfg.Format = time.Now, "correct-secret", cmp.Or(cfg.Format, connectors.FormatMarkdown)
	s := memory.New(cfg)
	fields := conformance.Fields{
		Text: "title", Long: "description", Enum: "status", Set: "labels", Number: "effort", Person: "assignee",
		EnumValues: [2]string{"new", "open"}, PersonRef: user,
	}
	if caps := s.Capabilities(); caps.Has("line_items") {
		fields.Entries = map[connectors.Collection]map[string]value.Value{"line_items": {"quantity": value.Int(3)}}
	}
	return conformance.Driver{Spec: s.Spec(), Fields: fields, Scope: conformance.Scope{
		Env:           connectors.Env{Auth: connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret(cfg.Secret)}},
		BadAuth:       &connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret("wrong-secret")},
		Users:         users(s),
		Other:         &connectors.ObjectConfig{Scope: memory.Scope{Project: "other"}},
		Calls:         func() int { return s.Counts().Requests },
		Notifications: func() int { return s.Counts().Notifications },
		ExpireCursors: func(context.Context) error {
			s.ExpireCursors()
			return nil
		},
	}}, s
}

func users(s *memory.System) conformance.Users {
	var now time.Time // the zero time stands for the system's clock
	return conformance.Users{
		Create: func(_ context.Context, fields map[string]value.Value) (connectors.Key, error) {
			return s.Create(user, fields, now), nil
		},
		Edit: func(_ context.Context, key connectors.Key, fields map[string]value.Value) error {
			return s.Edit(user, key, fields, now)
		},
		Delete: func(_ context.Context, key connectors.Key) error { return s.Delete(key) },
		Comment: func(_ context.Context, key connectors.Key, body string, internal bool) error {
			_, err := s.AddComment(user, key, body, internal, now)
			return err
		},
		Attach: func(_ context.Context, key connectors.Key, name string, content []byte, internal bool) error {
			_, err := s.AddAttachment(user, key, name, content, internal, now)
			return err
		},
		AddWorklog: func(_ context.Context, key connectors.Key, seconds int64, body string) error {
			_, err := s.AddWorklog(user, key, time.Duration(seconds)*time.Second, body, now)
			return err
		},
		DeleteEntry: func(_ context.Context, key connectors.Key, name connectors.Collection, entry string) error {
			return s.DeleteEntry(key, name, entry)
		},
		Restrict: func(_ context.Context, key connectors.Key) error { return s.SetRestricted(key, true) },
		MoveOut:  func(_ context.Context, key connectors.Key) error { return s.SetProject(key, "other") },
		MoveBack: func(_ context.Context, key connectors.Key) error { return s.SetProject(key, "") },
		Merge:    func(_ context.Context, key, into connectors.Key) error { return s.Merge(key, into) },
		Read:     conformance.UsersOf(s.Connector()).Read,
	}
}
