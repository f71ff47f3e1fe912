//go:build servers && long

package caldav

import (
	"context"
	"crypto/rand"
	"regexp"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/caldav/caldavtest"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/crdt/value"
)

func TestConformance(t *testing.T) {
	t.Parallel()
	caldavtest.Each(t, func(t *testing.T, s *caldavtest.Server) { runConformance(t, s, caldavtest.Quirks{}) })
}

func runConformance(t *testing.T, s *caldavtest.Server, quirks caldavtest.Quirks) {
	c, other, proxy := s.NewCalendar("work"), s.NewCalendar("other"), s.ProxyWith(quirks)
	d := conformance.Driver{
		Spec: Spec(),
		Scope: conformance.Scope{
			Env:           connectors.Env{URL: proxy.URL, Auth: s.Auth(), RatePerSecond: unlimited},
			Object:        connectors.ObjectConfig{Scope: Scope{Calendar: "My work"}},
			Other:         &connectors.ObjectConfig{Scope: Scope{Calendar: other.Path}},
			Calls:         proxy.Requests,
			Users:         users(c),
			ExpireCursors: func(context.Context) error { c.ForgetTokens(); return nil },
		},
		Fields: conformance.Fields{
			Text: "title", Long: "description", Enum: "status", EnumValues: [2]string{"tentative", "confirmed"},
			OnCreate: fields{"schedule": anySchedule},
		},
	}
	if s.Name == "radicale" { // Xandikos has no authentication
		d.Scope.BadAuth = &connectors.Auth{Method: connectors.AuthBasic, Username: s.Username, Secret: connectors.NewSecret("wrong-password")}
	}
	if quirks.SyncStatus != 0 {
		d.Scope.ExpireCursors = nil
	}
	conformance.Run(t, d)
}

// users edits the text directly, so that a bug in writing cannot hide one in reading.
func users(c *caldavtest.Calendar) conformance.Users {
	return conformance.Users{
		SameAccount: true,
		Create: func(_ context.Context, f map[string]value.Value) (connectors.Key, error) {
			uid := rand.Text()
			c.Put(uid+".ics", caldavtest.Event(uid, "SUMMARY:"+f["title"].AsText(), "DESCRIPTION:none"))
			return connectors.Key(uid + ".ics"), nil
		},
		Edit: func(_ context.Context, key connectors.Key, f map[string]value.Value) error {
			text := c.Get(string(key))
			for field, prop := range map[string]string{"title": "SUMMARY:", "description": "DESCRIPTION:"} {
				if v, ok := f[field]; ok {
					text = regexp.MustCompile("(?m)^"+prop+".*").ReplaceAllLiteralString(text, prop+v.AsText())
				}
			}
			c.Put(string(key), text)
			return nil
		},
		Delete: func(_ context.Context, key connectors.Key) error { c.Delete(string(key)); return nil },
		Restrict: func(_ context.Context, key connectors.Key) error {
			c.Edit(string(key), "END:VEVENT", "CLASS:PRIVATE\nEND:VEVENT")
			return nil
		},
	}
}
