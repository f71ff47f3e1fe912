package setup

import (
	"context"
	"maps"
	"net/url"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/kit/tenant"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// keySameSystem is the key of the problem that asks for SaveConnectionRequest.same_system.
const keySameSystem = "same_system"

// target has the settings that select the server and the account of a connection, by key.
type target map[string]string

// targetOf returns the part of a connection's settings that is its target.
func targetOf(spec connectors.Spec, settings map[string]string) target {
	keys := []string{"url", keyMethod, "auth.username", "auth.client_id", "auth.auth_url", "auth.token_url", "auth.audience"}
	for _, o := range options.Describe(spec.Options) {
		if o.Target {
			keys = append(keys, optionPrefix+o.Name)
		}
	}
	t := target{}
	for _, key := range keys {
		if settings[key] != "" {
			t[key] = settings[key]
		}
	}
	return t
}

// details returns keys and values for the audit log. It omits the user names, and the parts of an
// address that may be credentials.
func (t target) details(prefix string) (all []any) {
	for _, key := range lists.SortedKeys(t) {
		text := t[key]
		if key == "auth.username" {
			continue
		}
		if strings.HasSuffix(key, "url") {
			if u, err := url.Parse(text); err == nil && u.Opaque == "" {
				text = (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}).String()
			} else {
				text = "(not a valid address)"
			}
		}
		all = append(all, prefix+key, text)
	}
	return all
}

// requireSameSystem adds a problem if a change gives started systems another target. Their links would
// pair the partner's records with whichever records have the same keys there.
func (c *connectionChange) requireSameSystem(started []string) {
	if len(started) == 0 || maps.Equal(c.from, c.to) {
		return
	}
	c.problems.add(keySameSystem, "the records of %s are already synced with these settings. If the new address or account leads to "+
		"other records, such as those of a test copy, they overwrite the records on the other side at once. Confirm that it is the same "+
		"system, or else connect it as a new one", strings.Join(started, ", "))
}

// trialState is the state with which a change is tested. It keeps the tenant in memory, because the change may not be saved.
type trialState struct {
	connectors.State
	tenant *[]byte
}

// Get implements connectors.State.
func (s trialState) Get(key string) ([]byte, error) {
	if key == tenant.StateKey {
		return *s.tenant, nil
	}
	return s.State.Get(key)
}

// Set implements connectors.State.
func (s trialState) Set(key string, value []byte) error {
	if key == tenant.StateKey {
		*s.tenant = value
		return nil
	}
	return s.State.Set(key, value)
}

// recordTest writes the audit log, because a test calls an address that the caller has chosen.
func (s *Service) recordTest(ctx context.Context, name string, to target, test *adminv1.Problem) {
	result := strings.Replace(problem.SeverityName(test.Severity), "critical", "failed", 1)
	s.config.Audit.RecordCaller(ctx, "system tested", "", append([]any{"connection", name, "result", result}, to.details("")...)...)
}
