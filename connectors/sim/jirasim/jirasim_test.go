package jirasim_test

import (
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/signature"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

const (
	bobID   = "5b10a2844c20165700ede202"
	carolID = "5b10a2844c20165700ede203"
)

func TestMetadata(t *testing.T) {
	c := cloud(t)
	c.get("myself").want("timeZone=Europe/Berlin", "emailAddress=sync@example.com")
	c.get("mypermissions?projectKey=OPS&permissions=EDIT_ISSUES").want("permissions.EDIT_ISSUES.havePermission=true")
	c.do(400, "GET mypermissions", "")
	c.get("field").want("0.id=summary", "0.schema.type=string")
	c.get("priority").want("*.name=[Highest High Medium Low Lowest]")
	c.get("resolution").want("0.name=Done")
	c.get("issueLinkType").want("issueLinkTypes.0.outward=blocks")
	c.get("project/search").want("values.1.projectTypeKey=service_desk")
	c.get("project/OPS").want("issueTypes.*.name=[Task Bug Epic Subtask Story]")
	c.do(404, "GET project/NOPE", "")
	c.get("project/OPS/components").want("0.name=Backend")
	c.get("project/10000/versions").want("0.name=1.0")
	c.get("project/OPS/statuses").want("0.statuses.*.name=[To Do In Progress In Review On Hold Done]")
	c.get("issue/createmeta/OPS/issuetypes/10001").want("fields.0.fieldId=summary", "fields.0.required=true")

	c.get("user?accountId="+carolID).want("displayName=Carol Chen", "emailAddress=<nil>")
	c.get("user/search?query=carol@example.com").want("*.accountId=["+carolID+"]", "0.emailAddress=<nil>")
	c.get("user/search?query=carol@").want("#=0")

	c.auth.Secret = connectors.NewSecret("wrong")
	c.do(401, "GET myself", "")
}

func TestFields(t *testing.T) {
	c := newClient(t, jirasim.Cloud(), simkit.Config{Quota: -1, Admin: true})
	c.create(" First ", `,"description":`+adf("text")+`,"labels":["b","a"],"components":[{"name":"Backend"}],"duedate":"2026-02-01",
		"customfield_10050":"x-1","customfield_10051":`+adf("cause")+`,"customfield_10052":1.5,"customfield_10053":"2026-01-02",
		"customfield_10054":"2026-01-02T10:00:00.000+0100","customfield_10055":{"value":"Major"},
		"customfield_10056":[{"id":"10031"}],"customfield_10058":{"accountId":"`+bobID+`"}`)
	c.get("issue/ops-1?expand=transitions,editmeta").want(
		"fields.summary=First", "fields.labels=[a b]", "fields.priority.name=Medium", "fields.description.type=doc",
		"fields.customfield_10052=1.5", "fields.customfield_10054=2026-01-02T04:00:00.000-0500", "fields.customfield_10055.value=Major",
		"fields.customfield_10056.*.value=[APAC]", "fields.customfield_10057=<nil>", "fields.fixVersions=[]",
		"transitions.*.id=[11 21 31 41 51]")
	c.get("issue/OPS-1?fields=summary").want("fields=map[summary:First]")
	c.get("issue/OPS-1/editmeta").want("fields.labels.operations=[add set remove]", "fields.resolution=<nil>")

	c.advance(time.Minute)
	c.do(200, "PUT issue/OPS-1?returnIssue=true&notifyUsers=false", `{"fields":{"priority":{"name":"High"},"duedate":null},
		"update":{"labels":[{"add":"c"},{"remove":"a"}],"components":[{"set":[{"name":"Network"}]}]}}`).
		want("fields.labels=[b c]", "fields.updated=2026-01-15T07:01:00.000-0500")
	c.do(204, "PUT issue/OPS-1", `{"fields":{"assignee":{"accountId":"`+carolID+`"}}}`)
	c.get("issue/OPS-1/changelog?maxResults=1").want("total=2", "isLast=false",
		"values.0.items.*.field=[priority duedate labels Component Component]",
		"values.0.items.*.toString=[High <nil> b c Network <nil>]", "values.0.items.0.from=3")
	c.get("issue/OPS-1?expand=changelog").want("changelog.histories.*.items.0.fieldId=[assignee priority]")

	// Neither a rejected edit nor one without effect changes the issue.
	c.advance(time.Minute)
	for _, bad := range []string{
		`"description":"plain"`, `"description":` + adf(""), `"description":` + adf(strings.Repeat("x", 32768)),
		`"description":{"type":"doc","version":1,"content":[{"type":"text","text":"no paragraph"}]}`,
		`"summary":""`, `"summary":"a\nb"`, `"summary":"` + strings.Repeat("x", 256) + `"`, `"labels":["a b"]`, `"labels":"a"`,
		`"status":{"name":"Done"}`, `"resolution":{"name":"Done"}`, `"nope":1`, `"priority":{"name":"Urgent"}`, `"duedate":"soon"`,
		`"assignee":{"name":"bob"}`, `"customfield_10052":"1"`, `"components":[{"name":"Billing"}]`, `"project":{"key":"SUP"}`,
	} {
		if r := c.do(400, "PUT issue/OPS-1", `{"fields":{"customfield_10050":"x-2",`+bad+`}}`); r.at("errors."+strings.Split(bad, `"`)[1]) == "<nil>" {
			t.Errorf("the error does not name the field: %s", r.body)
		}
	}
	c.do(204, "PUT issue/OPS-1", `{"fields":{"summary":"First"}}`)
	c.get("issue/OPS-1").want("fields.customfield_10050=x-1", "fields.updated=2026-01-15T07:01:00.001-0500")

	c.sim.Admin = false
	c.do(403, "PUT issue/OPS-1?notifyUsers=false", `{"fields":{"summary":"Quiet"}}`)
	c.do(403, "GET /rest/webhooks/1.0/webhook", "")
}

func TestProperties(t *testing.T) {
	c := cloud(t)
	c.do(201, "POST issue", `{"fields":{"project":{"id":"10000"},"issuetype":{"id":"10002"},"summary":"s"},"properties":[{"key":"k","value":{"n":1}}]}`)
	c.get("issue/OPS-1?properties=k").want("properties.k.n=1")
}

func TestWorkflows(t *testing.T) {
	c := cloud(t)
	c.create("simple", "")
	c.do(204, "POST issue/OPS-1/transitions", `{"transition":{"id":"31"}}`)
	c.get("issue/OPS-1?expand=changelog").want("fields.resolution.name=Done", "changelog.histories.0.items.*.field=[resolution status]")

	c.do(201, "POST issue", `{"fields":{"project":{"key":"SUP"},"issuetype":{"name":"Bug"},"summary":"strict"}}`)
	c.do(400, "POST issue/SUP-1/transitions", `{"transition":{"id":"5"},"fields":{"resolution":{"name":"Done"}}}`)
	c.do(400, "POST issue/SUP-1/transitions", `{"transition":{"id":"4"},"fields":{"resolution":{"name":"Done"}}}`)
	c.do(204, "POST issue/SUP-1/transitions", `{"transition":{"id":"4"}}`)
	c.get("issue/SUP-1?expand=transitions.fields").want("transitions.*.id=[301 5]", "transitions.1.fields.resolution.required=true")
	c.do(400, "POST issue/SUP-1/transitions", `{"transition":{"id":"5"}}`).want("errors.resolution=Resolution is required.")
	c.do(204, "POST issue/SUP-1/transitions", `{"transition":{"id":"5"},"fields":{"resolution":{"name":"Duplicate"}},"update":{"comment":[{"add":{"body":`+adf("dup")+`}}]}}`)
	c.get("issue/SUP-1").want("fields.status.name=Resolved", "fields.resolution.name=Duplicate", "fields.comment.total=1")
	c.do(204, "POST issue/SUP-1/transitions", `{"transition":{"id":"3"}}`)
	c.get("issue/SUP-1").want("fields.resolution=<nil>", "fields.resolutiondate=<nil>")

	c.do(201, "POST issue/SUP-1/comment", `{"body":`+adf("note")+`,"properties":[{"key":"sd.public.comment","value":{"internal":true}}]}`).want("jsdPublic=false")
}

func TestCommentsAndWorklogs(t *testing.T) {
	c := cloud(t)
	c.create("s", "")
	c.do(400, "POST issue/OPS-1/comment", `{"body":"plain"}`)
	c.do(400, "POST issue/OPS-1/comment", `{"body":`+adf("c")+`,"visibility":{"type":"role","value":"Nobody"}}`)
	id := c.do(201, "POST issue/OPS-1/comment", `{"body":`+adf("c")+`,"visibility":{"type":"role","value":"Developers"},"properties":[{"key":"k","value":1}]}`).
		want("jsdPublic=true", "properties=<nil>").at("id")
	c.asPerson().do(201, "POST issue/OPS-1/comment", `{"body":`+adf("hidden")+`,"visibility":{"type":"group","value":"managers"}}`)
	c.advance(time.Minute)
	c.do(200, "PUT issue/OPS-1/comment/"+id, `{"body":`+adf("edited")+`}`).want("visibility.value=Developers")
	c.get("issue/OPS-1/comment/" + id).want("body.content.0.content.0.text=edited")
	c.get("issue/OPS-1?expand=changelog").want("fields.updated=2026-01-15T07:01:00.000-0500", "changelog.total=0")
	c.get("issue/OPS-1/comment?expand=properties").want("total=1", "comments.0.properties.0.key=k")
	c.do(200, "POST comment/list?expand=properties", `{"ids":[`+id+`,1]}`).want("values.*.properties.0.value=[1]")
	c.do(204, "DELETE issue/OPS-1/comment/"+id, "")
	c.do(404, "DELETE issue/OPS-1/comment/"+id, "").want("errorMessages=[Can not find a comment for the id: " + id + ".]")

	c.do(400, "POST issue/OPS-1/worklog", `{"timeSpentSeconds":60,"started":"2026-01-15T10:00:00Z"}`)
	c.do(400, "POST issue/OPS-1/worklog", `{"timeSpentSeconds":59}`)
	id = c.do(201, "POST issue/OPS-1/worklog", `{"timeSpentSeconds":5400,"started":"2026-01-15T10:00:00.000+0000","comment":`+adf("w")+`}`).want("timeSpent=1h 30m").at("id")
	c.do(200, "PUT issue/OPS-1/worklog/"+id, `{"timeSpentSeconds":28800}`)
	c.get("issue/OPS-1/worklog/"+id).want("timeSpentSeconds=28800", "started=2026-01-15T05:00:00.000-0500")
	c.do(204, "DELETE issue/OPS-1/worklog/"+id, "")

	for range 41 {
		c.do(201, "POST issue/OPS-1/comment", `{"body":`+adf("c")+`}`)
		c.do(201, "POST issue/OPS-1/worklog", `{"timeSpentSeconds":60}`)
	}
	c.get("issue/OPS-1/worklog?startAt=40").want("worklogs.#=1", "total=41")
	c.do(200, "POST search/jql", `{"jql":"project = OPS","fields":["comment","worklog"],"expand":"changelog"}`).want(
		"issues.0.fields.comment.comments.#=20", "issues.0.fields.comment.total=41",
		"issues.0.fields.worklog.worklogs.#=20", "issues.0.changelog.histories.#=40", "issues.0.changelog.total=44")
}

func TestAttachments(t *testing.T) {
	c := cloud(t)
	c.create("s", "")
	c.upload(403, "OPS-1", "")
	id := c.upload(200, "OPS-1", "no-check").want("0.filename=a b.txt", "0.size=5", "0.mimeType=text/plain").at("0.id")
	for _, query := range []string{"", "?redirect=false"} {
		if got := string(c.get("attachment/content/" + id + query).body); got != "hello" {
			t.Errorf("content = %q", got)
		}
	}
	c.do(204, "DELETE attachment/"+id, "")
	c.do(404, "GET attachment/content/"+id, "")
	c.get("issue/OPS-1?expand=changelog").want("fields.attachment=[]", "changelog.histories.*.items.0.to=[<nil> "+id+"]")
}

func TestLinksParentsAndDeletes(t *testing.T) {
	c := cloud(t)
	c.create("one", "")
	c.create("two", "")
	const blocks = `{"type":{"name":"Blocks"},"inwardIssue":{"key":"OPS-1"},"outwardIssue":{"key":"OPS-2"}}`
	c.do(201, "POST issueLink", blocks)
	c.do(201, "POST issueLink", blocks)
	id := c.get("issue/OPS-1").want("fields.issuelinks.*.outwardIssue.key=[OPS-2]", "fields.issuelinks.0.inwardIssue=<nil>").at("fields.issuelinks.0.id")
	c.get("issue/OPS-2/changelog").want("values.0.items.0.toString=This issue is blocked by OPS-1", "values.0.items.0.fieldId=<nil>")
	c.do(204, "DELETE issueLink/"+id, "")
	c.get("issue/OPS-2").want("fields.issuelinks=[]")

	c.do(400, "PUT issue/OPS-2", `{"fields":{"parent":{"key":"OPS-1"}}}`)
	c.do(201, "POST issue", `{"fields":{"project":{"key":"OPS"},"issuetype":{"name":"Subtask"},"summary":"three","parent":{"key":"OPS-1"}}}`)
	c.do(201, "POST issue", `{"fields":{"project":{"key":"OPS"},"issuetype":{"name":"Epic"},"summary":"four"}}`)
	c.do(204, "PUT issue/OPS-2", `{"fields":{"parent":{"key":"OPS-4"}}}`)
	c.get("issue/OPS-2").want("fields.parent.fields.summary=four")
	c.do(200, "PUT issue/OPS-2?returnIssue=true", `{"update":{"parent":[{"set":{"none":true}}]}}`).want("fields.parent=<nil>")
	c.do(204, "PUT issue/OPS-2", `{"fields":{"parent":{"key":"OPS-4"}}}`)
	c.do(201, "POST issueLink", blocks)
	c.do(400, "DELETE issue/OPS-1", "")
	c.do(204, "DELETE issue/OPS-1?deleteSubtasks=true", "")
	c.do(204, "DELETE issue/OPS-4", "")
	c.do(404, "GET issue/OPS-3", "")
	c.get("issue/OPS-2").want("fields.issuelinks=[]", "fields.parent=<nil>")

	c.asPerson().do(204, "PUT issue/OPS-2", `{"fields":{"security":{"name":"Confidential"}}}`)
	c.do(404, "GET issue/OPS-2", "")
	c.get("search/jql?jql=project=OPS&fields=key").want("issues=[]")
}

func TestDataCenter(t *testing.T) {
	c := newClient(t, jirasim.DataCenter(), simkit.Config{})
	c.get("myself").want("name=sync", "accountId=<nil>")
	c.get("user/search?username=carol").want("0.emailAddress=carol@example.com")
	c.get("issue/createmeta/OPS/issuetypes/10001").want("values.0.fieldId=summary", "isLast=true")
	c.create("one", `,"description":"*bold*","assignee":{"name":"bob"}`)
	c.create("two", "")
	c.do(400, "PUT issue/OPS-1", `{"fields":{"description":`+adf("text")+`}}`)
	c.do(204, "PUT issue/OPS-1?returnIssue=true", `{"fields":{"assignee":{"name":"carol"}}}`)
	for range 21 {
		c.do(201, "POST issue/OPS-1/comment", `{"body":"text"}`)
	}
	content := c.upload(200, "OPS-1", "no-check").at("0.content")
	if got := string(c.get(strings.TrimPrefix(content, c.base)).body); got != "hello" {
		t.Errorf("content = %q", got)
	}
	c.do(200, "POST search", `{"jql":"ORDER BY key ASC","maxResults":1,"fields":["*all"],"expand":["changelog"]}`).want(
		"total=2", "issues.*.fields.description=[*bold*]", "issues.0.fields.comment.comments.#=21",
		"issues.0.changelog.histories.*.items.0.field=[assignee Attachment]",
		"issues.0.changelog.histories.0.items.0.to=JIRAUSER10003", "issues.0.changelog.histories.0.items.0.fieldId=<nil>")
	c.do(400, "POST search", `{"jql":"id in (1, OPS-1)","fields":["key"]}`)
	c.do(200, "POST search", `{"jql":"id in (1, OPS-1)","fields":["key"],"validateQuery":false}`).want("total=1")
	for _, request := range []string{"GET search/jql", "GET issue/OPS-1/changelog", "GET /rest/api/3/myself"} {
		c.do(404, request, "")
	}
}

func TestWebhooks(t *testing.T) {
	const events = `"events":["jira:issue_created","jira:issue_deleted","comment_created","worklog_created"]`
	for _, tc := range []struct {
		definition           simkit.Definition
		path, settings, text string
	}{
		{jirasim.Cloud(), "/rest/webhooks/1.0/webhook", `"secret":"s3","filters":{"issue-related-events-section":"labels = x"}`, adf("c")},
		{jirasim.DataCenter(), "/rest/jira-webhook/1.0/webhooks", `"configuration":{"SECRET":"s3","FILTERS":"labels = x"}`, `"c"`},
	} {
		t.Run(tc.definition.Name, func(t *testing.T) {
			deliveries := make(chan response, 100)
			receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				body, _ := io.ReadAll(r.Body)
				deliveries <- response{t, r.Header, body}
			}))
			defer receiver.Close()
			c := newClient(t, tc.definition, simkit.Config{Admin: true})
			hook := `{"name":"n","url":"` + receiver.URL + `",` + events + `,` + tc.settings + `}`
			c.do(201, "POST "+tc.path, hook).want("secret=<nil>", "configuration.SECRET=<nil>")
			c.do(200, "PUT "+tc.path+"/10101", hook)
			c.get(tc.path).want("0.name=n")

			c.create("filtered out", "")
			id := c.create("s", `,"labels":["x"]`)
			c.do(201, "POST issue/OPS-2/comment", `{"body":`+tc.text+`}`)
			c.do(201, "POST issue/OPS-2/worklog", `{"timeSpentSeconds":3600}`)
			c.do(204, "DELETE issue/OPS-2", "")
			for _, want := range [][]string{
				{"webhookEvent=jira:issue_created", "issue.id=" + id},
				{"webhookEvent=comment_created", "comment.author.displayName=Sync Account"},
				{"webhookEvent=worklog_created", "worklog.issueId=" + id},
				{"webhookEvent=jira:issue_deleted", "issue.key=OPS-2"},
			} {
				select {
				case got := <-deliveries:
					got.want(want...).wantHeader("X-Hub-Signature", signature.SHA256("s3", got.body))
				case <-time.After(time.Minute):
					t.Fatalf("no delivery with %v", want)
				}
			}
			c.do(204, "DELETE "+tc.path+"/10101", "")
			c.get(tc.path).want("#=0")
		})
	}
}

func TestRateLimits(t *testing.T) {
	c := newClient(t, jirasim.Cloud(), simkit.Config{})
	c.create("s", "")
	for range 20 {
		c.do(204, "PUT issue/OPS-1", `{}`)
	}
	c.do(429, "PUT issue/OPS-1", `{}`).wantHeader("RateLimit-Reason", "jira-per-issue-on-write").wantHeader("Retry-After", "2")
	c.advance(2 * time.Second)
	c.do(204, "PUT issue/OPS-1", `{}`).wantHeader("X-RateLimit-Remaining", "49")

	for _, d := range []simkit.Definition{jirasim.Cloud(), jirasim.DataCenter()} {
		c := newClient(t, d, simkit.Config{Quota: 1})
		c.get("myself").wantHeader("X-RateLimit-Remaining", "0")
		c.do(429, "GET myself", "").wantHeader("Retry-After", "3600")
		c.asPerson().get("myself")
		c.advance(time.Hour)
		c.get("myself")
	}
}

func TestTracker(t *testing.T) {
	for _, d := range []simkit.Definition{jirasim.Cloud(), jirasim.DataCenter()} {
		sim := simkit.New(d, simkit.Config{Company: simkit.Example})
		defer sim.Close()
		sim.Use(func(tracker simkit.Tracker) {
			want := map[string]string{"title": "t", "description": "a *b*\nc\n\nd", "labels": "x,y", "status": "Done", "priority": "High", "assignee": "bob"}
			key, err := tracker.Create(want)
			if err != nil {
				t.Fatal(err)
			}
			edit := map[string]string{"status": "In Progress", "assignee": "", "labels": ""}
			maps.Copy(want, edit)
			if err := tracker.Edit(key, edit); err != nil {
				t.Fatal(err)
			}
			if err := tracker.Edit(key, map[string]string{"title": "lost", "status": "Nope"}); err == nil {
				t.Error("an unknown status was accepted")
			}
			if err := tracker.Comment(key, "hi"); err != nil {
				t.Fatal(err)
			}
			got := tracker.Tickets()[0]
			if got.Number != "OPS-1" || !maps.Equal(got.Fields, want) || got.Comments[0] != (simkit.Comment{Author: "Alice Archer", Text: "hi"}) {
				t.Errorf("%s: got %+v, want the fields %+v", d.Name, got, want)
			}
		})
	}
}
