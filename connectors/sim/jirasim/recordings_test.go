//go:build contract

package jirasim_test

import (
	"os"
	"testing"

	"github.com/entente-sync/entente/connectors/kit/contract"
)

func TestErrorsMatchRecordings(t *testing.T) {
	c := cloud(t)
	for file, got := range map[string]response{
		"create-issue-invalid-project.json": c.do(400, "POST issue", `{"fields":{}}`),
		"create-issue-invalid-type.json":    c.do(400, "POST issue", `{"fields":{"project":{"key":"OPS"}}}`),
		"delete-issue-not-found.json":       c.do(404, "DELETE issue/OPS-1", ""),
		"jql-error.json":                    c.do(400, "POST search/jql", `{"jql":"updated > -53s"}`),
	} {
		data, err := os.ReadFile(contract.SharedPath(t, "fixtures", "jira-cloud-ampersand", file))
		if err != nil {
			t.Fatal(err)
		}
		recorded := response{t: t, body: data}
		got.want("errorMessages="+recorded.at("errorMessages"), "errors.project="+recorded.at("errors.project"), "errors.issuetype="+recorded.at("errors.issuetype"))
	}
}
