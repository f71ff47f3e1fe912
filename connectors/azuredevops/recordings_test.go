//go:build contract

package azuredevops

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/contract"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// recorded returns the responses of Azure DevOps Services to the requests whose URI contains a text.
func recorded(t *testing.T, file, uri string) (responses []*httpx.Response) {
	t.Helper()
	data, err := os.ReadFile(contract.SharedPath(t, "fixtures", "azuredevops-cli-extension", file))
	if err != nil {
		t.Fatal(err)
	}
	var cassette struct {
		Interactions []struct {
			Request  struct{ URI string }
			Response struct {
				Body   struct{ String string }
				Status struct{ Code int }
			}
		}
	}
	if err := yaml.Unmarshal(data, &cassette); err != nil {
		t.Fatal(err)
	}
	for _, i := range cassette.Interactions {
		if strings.Contains(i.Request.URI, uri) {
			responses = append(responses, &httpx.Response{Status: i.Response.Status.Code, Body: []byte(i.Response.Body.String)})
		}
	}
	if responses == nil {
		t.Fatalf("%s has no request for %s", file, uri)
	}
	return responses
}

func TestRecordedWorkItems(t *testing.T) {
	const file = "test_boards_releations_create_remove.yaml"
	f := startFixture(t, simkit.Config{Quota: -1})
	o := openObject(t, f.env, defaultScope) // for the definitions of the fields
	var children, revisions []string
	for _, response := range recorded(t, file, "/_apis/wit/workItems/") {
		var w workItem
		f.must(response.Decode(&w))
		rec, err := o.record(t.Context(), &w, connectors.Selection{})
		f.must(err)
		if rec.Created.Year() != 2026 || rec.CreatedBy.Email != "test@example.com" || rec.Fields[fieldState].AsText() != "To Do" ||
			rec.Fields["Microsoft.VSTS.Common.Priority"].AsText() != "2" || !rec.Fields[fieldTags].IsNull() || w.hasComments() {
			t.Fatalf("record = %+v", rec)
		}
		if parent := rec.Fields["parent"]; parent.IsNull() != (w.Fields["System.Parent"] == nil) {
			t.Errorf("work item %d has the parent %s", w.ID, parent)
		}
		if w.ID == 973 {
			children, revisions = append(children, strings.Join(connectors.Elements(rec.Fields["children"]), " ")), append(revisions, rec.Revision)
		}
	}
	// The real rev stays 1 through all these changes.
	want := []string{"", "974 975 976", "976", "976 977", "977"}
	if got := slices.Compact(children); !slices.Equal(got, want) || len(slices.Compact(revisions)) != len(want) {
		t.Errorf("children = %q with the revisions %q", got, revisions)
	}

	f.env.Transport = handlerTransport{http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(recorded(t, file, "/_apis/wit/wiql")[0].Body)
	})}
	if ids, err := openObject(t, f.env, defaultScope).queryIDs(t.Context(), "", 0, pageSize); err != nil || !slices.Contains(ids, 974) {
		t.Errorf("query result = %v, %v", ids, err)
	}
}

func TestRecordedNodes(t *testing.T) {
	for file, want := range map[string]string{"test_boards_areas.yaml": "Area1000001", "test_boards_iterations.yaml": `IterationProj_000001\Sprint 1`} {
		var root node
		if err := recorded(t, file, "?$depth=1")[0].Decode(&root); err != nil || !slices.Contains(root.paths(""), want) {
			t.Errorf("%s: paths = %q, %v", file, root.paths(""), err)
		}
	}
}

func TestRecordedMissingProject(t *testing.T) {
	e := &connectors.Error{Class: connectors.ClassNotFound}
	classify(recorded(t, "test_workItemCreateShowUpdateDelete.yaml", "workItems/$Task")[0], e)
	if e.Class != connectors.ClassInvalid || e.Field != "scope.project" {
		t.Errorf("error = %+v", e)
	}
}
