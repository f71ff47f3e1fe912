package setup

import (
	"testing"

	"github.com/entente-sync/entente/connectors/jira"
	"github.com/entente-sync/entente/connectors/servicedeskplus"
)

func TestJiraCloudIsTheFirstSignInMethod(t *testing.T) {
	spec := jira.Spec()
	first := describeAuth(spec, spec.Auth[0])
	if first.Title != "Cloud: e-mail address and API token" || first.Settings[0].Label != "E-mail address" || first.SecretLabel != "API token" {
		t.Errorf("the first method is %v", first)
	}
	for _, method := range spec.Auth[1:] {
		if other := describeAuth(spec, method); other.Title == "" || other.SecretLabel == "API token" {
			t.Errorf("method %s is described as %v", method, other)
		}
	}
}

func TestServiceDeskPlusAsksForTheTechnician(t *testing.T) {
	spec := servicedeskplus.Spec()
	for _, method := range spec.Auth {
		if settings := describeAuth(spec, method).Settings; len(settings) == 0 || settings[0].Key != "auth.username" || !settings[0].Required {
			t.Errorf("method %s has the settings %v", method, settings)
		}
	}
}
