package jirasim_test

import (
	"fmt"
	"net/url"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func TestJQL(t *testing.T) {
	c := cloud(t)
	first := c.create("Disk is full", `,"labels":["a"],"priority":{"name":"High"},"customfield_10050":"sync-12"`)
	c.advance(10 * time.Minute)
	c.create("Full moon", `,"labels":["b"],"components":[{"name":"Network"}],"customfield_10055":{"value":"Major"}`)
	c.advance(10 * time.Minute)
	c.create("Other", `,"customfield_10052":3,"priority":{"name":"Low"}`)

	for jql, want := range map[string]string{
		`project = OPS`:                       "OPS-3 OPS-2 OPS-1",
		`project = SUP`:                       "",
		`project in (10000) ORDER BY key ASC`: "OPS-1 OPS-2 OPS-3",

		`type = Task AND status = "To Do" order by key asc`: "OPS-1 OPS-2 OPS-3",

		`id > ` + first: "OPS-3 OPS-2",

		`key >= OPS-3 OR issue in (OPS-1, OPS-99)`:            "OPS-3 OPS-1",
		`updated >= "2026-01-15 13:10"`:                       "OPS-3 OPS-2",
		`created < '2026/01/15 13:10'`:                        "OPS-1",
		fmt.Sprint("updated > ", start.UnixMilli()):           "OPS-3 OPS-2",
		`updated >= -5m`:                                      "OPS-3",
		`labels != a`:                                         "OPS-2",
		`labels is EMPTY OR labels = a AND priority = Low`:    "OPS-3",
		`NOT (component = Network OR priority not in (High))`: "OPS-1",
		`cf[10050] ~ "\"sync-12\""`:                           "OPS-1",
		`"External ID" ~ "sync-1"`:                            "",
		`Severity = Major`:                                    "OPS-2",
		`Cost >= 3 AND reporter = currentUser()`:              "OPS-3",
		`summary ~ "ful*"`:                                    "OPS-2 OPS-1",
	} {
		if got := c.get("search/jql?fields=key&jql=" + url.QueryEscape(jql)).at("issues.*.key"); got != "["+want+"]" {
			t.Errorf("%s: got %s, want [%s]", jql, got, want)
		}
	}
	for _, jql := range []string{
		``, `ORDER BY key ASC`, `project = OPS ORDER BY key DESC`, `project = NOPE`, `nope = 1`, `project =`, `(project = OPS`, `project = OPS)`, `project = "OPS`,
		`project = OPS AND`, `project = OPS ORDER BY nope`, `project in ()`, `cf[10050] = x`, `labels ~ a`, `status WAS Done`,
		`updated >= "2026-01-15 13:10:00"`, `updated >= 2026-01-15 13:10`, `updated >= "1768478400000"`, `updated > startOfDay()`,
		`issue.property[k].n = 1`, `summary ~ "a\-b"`,
	} {
		c.do(400, "GET search/jql?fields=key&jql="+url.QueryEscape(jql), "")
	}
	c.do(400, "POST search/jql", `{"jql":"project = OPS","fields":["key"],"startAt":1}`)
}

func TestSearchLag(t *testing.T) {
	c := newClient(t, jirasim.Cloud(), simkit.Config{SearchLag: time.Minute})
	id := c.create("old", "")
	const search = "search/jql?jql=project=OPS&fields=summary"
	c.get(search).want("issues=[]", "isLast=true")
	c.advance(time.Minute)
	c.do(204, "PUT issue/OPS-1", `{"fields":{"summary":"new"}}`)
	c.get(search).want("issues.*.fields.summary=[old]")
	c.do(200, "POST search/jql", `{"jql":"project = OPS","fields":["summary"],"reconcileIssues":[`+id+`]}`).want("issues.*.fields.summary=[new]")
	c.do(200, "POST issue/bulkfetch", `{"issueIdsOrKeys":["OPS-1","OPS-9"],"fields":["summary"]}`).want("issues.*.fields.summary=[new]", "issueErrors=[]")
	c.advance(time.Minute)
	c.get(search).want("issues.*.fields.summary=[new]")
}

func TestPaging(t *testing.T) {
	c := cloud(t)
	const total = 150
	c.sim.Use(func(tracker simkit.Tracker) {
		for range total {
			key, err := tracker.Create(map[string]string{"title": "t", "status": "Done"})
			if err == nil {
				err = tracker.Edit(key, map[string]string{"title": "u"})
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	})
	const search = `{"fields":["summary"],"maxResults":1000,"jql":"project = OPS `
	c.do(200, "POST search/jql", search+`ORDER BY key ASC"}`).want("isLast=false", "issues.#=100", "issues.0.key=OPS-1")
	c.do(200, "POST search/jql", search+`AND key > OPS-100 ORDER BY key ASC"}`).want("isLast=true", "nextPageToken=<nil>", "issues.#=50")
	c.do(400, "POST search/jql", search+`","nextPageToken":"x"}`)
	c.do(400, "GET search/jql?jql=project=OPS&fields=key&nextPageToken=x", "")
	c.do(400, "GET search/jql?jql=project=OPS&nextPageToken=x", "")
}
