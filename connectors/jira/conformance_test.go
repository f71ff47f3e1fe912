package jira

import (
	"testing"

	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/jirasimtest"
)

// TestConformance validates all Cloud traffic against Atlassian's description.
// Our copy lacks the operations on worklogs, on admin webhooks, and the deletion of
// a link; jirasimtest.Contract lists them, and the test logs those it used.
func TestConformance(t *testing.T) {
	t.Run(Cloud, func(t *testing.T) {
		t.Parallel()
		jirasimtest.RunConformance(t, Spec(), jirasim.Cloud(), supportScope)
	})
	t.Run(DataCenter, func(t *testing.T) {
		t.Parallel()
		jirasimtest.RunConformance(t, Spec(), jirasim.DataCenter(), supportScope)
	})
}
