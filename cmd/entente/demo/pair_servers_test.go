//go:build servers

package demo

import (
	"testing"
	"time"
)

// Each simulator is in one pair. The tag long checks all pairs.
func TestCommonPairs(t *testing.T) {
	for _, pair := range [][2]string{
		{"zendesk", "azuredevops"},
		{"jsm", "github"},
		{"servicedeskplus", "jira"},
		{"salesforce", "jira"},
		{"servicedeskplus-onprem", "jira-datacenter"},
		{"jsm-datacenter", "servicenow"},
		{"hubspot", "github"},
	} {
		t.Run(pair[0]+","+pair[1], func(t *testing.T) {
			t.Parallel()
			checkPair(t, Config{}, pair[0], pair[1])
		})
	}
}

func TestSalesforceToSlack(t *testing.T) {
	t.Parallel()
	checkOneWay(t, "salesforce")
}

// With no second poll within the check's time limits, only webhooks can carry the edits.
func TestWebhooksWithoutPolling(t *testing.T) {
	for _, first := range []string{"jira", "jira-datacenter"} {
		t.Run(first, func(t *testing.T) {
			t.Parallel()
			checkPair(t, Config{Poll: time.Hour}, first, "github")
		})
	}
}
