package jsm

import (
	"testing"

	"github.com/entente-sync/entente/connectors/jira"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/jirasimtest"
)

// TestConformance validates all Cloud traffic against Atlassian's descriptions of the
// platform API and of the service desk API.
func TestConformance(t *testing.T) {
	t.Run(jira.Cloud, func(t *testing.T) {
		t.Parallel()
		jirasimtest.RunConformance(t, Spec(), jirasim.ServiceCloud(), jira.ServiceScope{Project: jirasim.StrictProject})
	})
	t.Run(jira.DataCenter, func(t *testing.T) {
		t.Parallel()
		other := jira.ServiceScope{Project: jirasim.StrictProject, RequestTypeKey: "sup/getithelp"}
		jirasimtest.RunConformance(t, Spec(), jirasim.ServiceDataCenter(), other)
	})
}
