//go:build servers && long

package up_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// marker is part of the values that must not reach an assistant by default.
const marker = "canary"

// assistant calls "entente mcp" through the official TypeScript SDK.
type assistant struct {
	t          *testing.T
	in         io.Writer
	out        *json.Decoder
	unused     map[string]bool // tools
	transcript bytes.Buffer
}

func startAssistant(t *testing.T, in *instance, flags ...string) *assistant {
	tools := filepath.Join(rig.ToolsDir(), "..", "servers")
	cmd := exec.Command(filepath.Join(tools, "node", "bin", "node"), append([]string{"testdata/mcp_client.cjs", in.binary, "mcp", "--agent", in.Dir}, flags...)...)
	cmd.Env, cmd.Stderr = append(os.Environ(), "NODE_PATH="+filepath.Join(tools, "mcp-client", "node_modules")), os.Stderr
	stdin, err := cmd.StdinPipe()
	must(t, err)
	stdout, err := cmd.StdoutPipe()
	must(t, err)
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v; run .ci/setup-servers mcp-client", err)
	}
	t.Cleanup(func() {
		must(t, stdin.Close())
		must(t, cmd.Wait())
	})
	a := &assistant{t: t, in: stdin, unused: map[string]bool{}}
	a.out = json.NewDecoder(io.TeeReader(stdout, &a.transcript))
	var list struct{ Tools []struct{ Name string } }
	must(t, a.out.Decode(&list))
	for _, tool := range list.Tools {
		a.unused[tool.Name] = true
	}
	return a
}

// call returns the texts of a tool's result, one on each line.
func (a *assistant) call(tool, arguments string) (text string) {
	a.t.Helper()
	_, err := fmt.Fprintf(a.in, `{"name":%q,"arguments":{%s}}`+"\n", tool, arguments)
	must(a.t, err)
	var result struct {
		Content []struct{ Text string }
		IsError bool
	}
	must(a.t, a.out.Decode(&result))
	if !result.IsError {
		delete(a.unused, tool)
	}
	for _, c := range result.Content {
		text += "\n" + c.Text
	}
	return text
}

// find calls a tool until its result matches a pattern, and returns the pattern's last group.
func (a *assistant) find(tool, arguments, pattern string) string {
	a.t.Helper()
	var match []string
	rig.Eventually(a.t, tool, func() error {
		text := a.call(tool, arguments)
		if match = regexp.MustCompile(pattern).FindStringSubmatch(text); match == nil {
			return fmt.Errorf("%s is missing from %s", pattern, text)
		}
		return nil
	})
	return match[len(match)-1]
}

func (a *assistant) wantMeaning(code, meaning string) {
	a.t.Helper()
	wantText(a.t, a.call("explain_code", `"code":"`+code+`"`), meaning)
}

// setupState returns all that a change of the setup would alter.
func (in *instance) setupState() string {
	versions, err := in.API().Bindings(in.t.Context())
	must(in.t, err)
	state := in.Read("agent.yaml") + strings.Repeat("a version of a binding\n", len(versions))
	files, _ := filepath.Glob(filepath.Join(in.Dir, "bindings", "*")) // the pattern is valid
	for _, file := range files {
		state += in.Read(filepath.Join("bindings", filepath.Base(file)))
	}
	for event := range strings.Lines(in.Entente("audit", "-o", "jsonl")) { // every method with side effects adds one
		if !strings.Contains(event, "unshared records read") {
			state += event
		}
	}
	return state
}

func TestAssistantFindsFiveFaults(t *testing.T) {
	t.Parallel()
	var isRevoked atomic.Bool
	desk := day.Simulate(t, "zendesk", false)
	// This Jira quotes the credentials in its errors, and a value that the request does not have.
	team := day.SimulateWith(t, "jira", false, simkit.Config{Quota: -1}, func(sim http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body) // the simulator rejects an incomplete body
			r.Body = io.NopCloser(bytes.NewReader(body))
			switch {
			case isRevoked.Load():
				w.WriteHeader(http.StatusUnauthorized)
			case strings.HasSuffix(r.URL.Path, "/issue") && bytes.Contains(body, []byte("duplicate")):
				w.WriteHeader(http.StatusBadRequest)
			default:
				sim.ServeHTTP(w, r)
				return
			}
			_, secret, _ := r.BasicAuth()
			fmt.Fprintf(w, `{"errorMessages":["Ask %s-owner about %s"]}`, marker, secret)
		})
	})
	in := start(t, rig.Binary(t), rig.Dir(t))
	in.Entente("sync", "create", in.addSystem("desk", desk), in.addSystem("team", team))
	a, trusted := startAssistant(t, in), startAssistant(t, in, "--values")
	deskSystem, teamSystem := a.find("get_status", "", `"system":"(desk[^"]*)"`), a.find("get_status", "", `"system":"(team[^"]*)"`)
	sync := a.find("get_status", "", `"pact":"([^"]*)"`)
	create := func(title, label string) (arguments string) {
		key, err := desk.System.Create(t.Context(), map[string]string{"title": marker + " " + title, "description": marker + " text", "labels": label})
		must(t, err)
		must(t, desk.System.Comment(t.Context(), key, marker+" comment", false))
		return fmt.Sprintf(`"record":"%s:%s"`, deskSystem, key)
	}
	inDesk := fmt.Sprintf(`"system":%q`, deskSystem)
	healthy := create("crash", "escalate")
	awaitTitles(t, team, "canary crash")

	// 1. A ticket lacks the tag.
	untagged := create("slow", "vip")
	condition := a.find("check_record", inDesk+","+untagged, `CAUSE_NO_MATCH.*"match":("(?:\\.|[^"])*escalate(?:\\.|[^"])*")`)

	// The assistant drafts the remedy, which takes effect only when a person confirms it.
	before := in.setupState()
	change := fmt.Sprintf(`"change":{"pact":%q,"bindings":[{%s,"edits":[{"kind":"KIND_MATCH","value":%s}]}]}`, sync, inDesk,
		strings.TrimSuffix(condition, `"`)+" || "+strings.ReplaceAll(condition[1:], "escalate", "vip"))
	command := in.binary + a.find("propose", change, `Nothing was changed.*\nentente(.*)`)
	for _, client := range []*assistant{a, trusted} {
		client.call("propose", change)
		client.readAll(deskSystem, healthy)
	}
	if after := in.setupState(); after != before {
		t.Errorf("the tools have changed\n%s\nto\n%s", before, after)
	}
	if out, err := rig.Try(t, t.TempDir(), "sh", "-c", command); err == nil || !strings.Contains(out, "confirmation") || !strings.Contains(out, "vip") {
		t.Errorf("the command did not show the change and ask: %v\n%s", err, out)
	}
	rig.Run(t, t.TempDir(), "sh", "-c", command+" --yes")
	a.find("get_rules", inDesk, `"expression":"[^}]*vip`)
	if out, err := rig.Try(t, t.TempDir(), "sh", "-c", command+" --yes"); err == nil || !strings.Contains(out, "admin.stale") {
		t.Errorf("an outdated draft: %v\n%s", err, out)
	}
	awaitTitles(t, team, "canary crash, canary slow")

	// 2. Jira rejects an issue.
	refused := create("duplicate", "escalate")
	a.wantMeaning(a.find("explain_record", refused, `"holds":\[\{[^}]*"system":"`+teamSystem+`"[^}]*"code":"([^"]*)"`), "rejected the new record")
	trusted.find("explain_record", refused, "Ask canary-owner about")

	// 3. A rule that was written by hand lacks one of Jira's priorities.
	file := only(t, in.Dir, "bindings", "*team.yaml")
	text, err := os.ReadFile(file)
	must(t, err)
	rules := regexp.MustCompile(`(?m)^  priority:.*\n(    .*\n)*`).ReplaceAllString(string(text),
		"  priority: {field: priority, map: {low: Low, normal: Medium, high: High, urgent: Highest}}\n")
	rig.WriteFile(t, file, rules)
	in.Entente("agent", "reload")
	issues, err := team.System.Tickets(t.Context())
	must(t, err)
	must(t, team.System.Edit(t.Context(), issues[0].Key, map[string]string{"priority": "Lowest"}))
	a.wantMeaning(a.find("list_inbox", "", `"code":"(value\.[^"]*)"`), "no counterpart")
	a.find("get_rules", fmt.Sprintf(`"system":%q`, teamSystem), `\{"from":\{"value":"Lowest"[^}]*\}\}`)

	// 4. Somebody has paused Jira.
	in.Entente("sync", "pause", teamSystem, "--reason", marker)
	a.find("explain_record", healthy, `"system":"`+teamSystem+`", ?"state":"STATE_PAUSED"`)
	a.readAll(deskSystem, refused)
	in.Entente("sync", "resume", teamSystem)

	// 5. Jira's token was revoked.
	isRevoked.Store(true)
	a.wantMeaning(a.find("get_status", "", `"code":"([^"]*)", ?"severity":"SEVERITY_CRITICAL"[^}]*"subject":"team"`), "credentials")

	for _, client := range []*assistant{a, trusted} {
		client.readAll(deskSystem, refused)
		client.readAll(teamSystem, `"record":"OPS-1"`)
		if len(client.unused) > 0 {
			t.Errorf("these tools have not succeeded: %v", client.unused)
		}
		client.wantMarker(client == trusted)
		if text := client.transcript.String(); strings.Contains(text, team.Secret) || strings.Contains(text, desk.Secret) {
			t.Error("the assistant got a secret")
		}
	}
}

func TestOldRecordIsExplained(t *testing.T) {
	t.Parallel()
	var isOver atomic.Bool
	now := func() time.Time {
		if isOver.Load() {
			return time.Now()
		}
		return time.Now().Add(-time.Hour)
	}
	upstream := day.SimulateWith(t, "gitlab", false, simkit.Config{Now: now}, func(sim http.Handler) http.Handler { return sim })
	key, err := upstream.System.Create(t.Context(), map[string]string{"title": "Old", "labels": "track"})
	must(t, err)
	isOver.Store(true)
	in, team := start(t, rig.Binary(t), rig.Dir(t)), day.Simulate(t, "jira", false)
	in.Entente("sync", "create", in.addSystem("up", upstream), in.addSystem("team", team), "--template", "track", "--yes")
	a := startAssistant(t, in)
	system, sync := a.find("get_status", "", `"system":"up[^"]*"`), a.find("get_status", "", `"pact":"[^"]*"`)
	widen := a.find("propose", `"change":{`+sync+`,"bindings":[{`+system+`,"edits":[{"kind":"KIND_MATCH","value":"true"}]}]}`, `\nentente(.*)`)
	wantText(t, rig.Run(t, t.TempDir(), "sh", "-c", in.binary+widen+" --yes 2>&1"), "entente record sync")
	share := a.find("check_record", fmt.Sprintf(`%s,"record":%q`, system, key), `older than\n.*\nentente(.*)`)
	rig.Run(t, t.TempDir(), "sh", "-c", in.binary+strings.Replace(share, "RECORD", string(key), 1))
	awaitTitles(t, team, "Old")
}

// In a database, keys and the answers of constraints are values too, and a proposal has SQL statements.
func TestAssistantLeavesDatabasesAlone(t *testing.T) {
	t.Parallel()
	dir := rig.Dir(t)
	shop := openSQLite(t, filepath.Join(dir, "shop.db"))
	shop.run(shopSchema + "; CREATE TABLE users (email TEXT NOT NULL PRIMARY KEY, name TEXT)")
	in := start(t, rig.Binary(t), dir)
	in.Entente("sync", "create", "shop.db", "copy.db", "--yes")
	copied := openSQLite(t, filepath.Join(dir, "copy.db"))
	copied.await("1:Zoë:- 2:Ana:gift 3:Ana:late")
	copied.run("ALTER TABLE users ADD note TEXT CHECK (name <> 'canary')")
	shop.run("INSERT INTO users VALUES ('canary@example.com', 'canary'); ALTER TABLE customers ADD city TEXT")
	a, trusted := startAssistant(t, in), startAssistant(t, in, "--values")
	record := a.find("list_inbox", `"all":true`, `"record":"\w+"`)

	state := func() (schema string) {
		for _, db := range []database{shop, copied} {
			var statements string
			must(t, db.QueryRowContext(t.Context(), "SELECT group_concat(sql) FROM sqlite_schema").Scan(&statements))
			schema += statements
		}
		return schema + in.setupState()
	}
	before, command := state(), ""
	for _, client := range []*assistant{trusted, a} {
		client.readAll("shop-shop-copy-user", record)
		command = client.find("propose", `"change":{"pact":"shop-copy","follow":{"share":["customers.city"]}}`, `"preparations".*\n.*\nentente(.*)`)
		client.wantMarker(client == trusted)
	}
	if after := state(); after != before {
		t.Errorf("the tools have changed\n%s\nto\n%s", before, after)
	}
	rig.Run(t, dir, "sh", "-c", in.binary+command+" --yes")
	copied.run("SELECT city FROM customers")
}

// readAll calls all tools but propose.
func (a *assistant) readAll(system, record string) {
	a.call("get_status", "")
	for _, id := range regexp.MustCompile(`"id":"\w{8}"`).FindAllString(a.call("list_inbox", `"all":true`), -1) {
		a.call("get_inbox_item", `"all":true,`+id)
	}
	system = fmt.Sprintf(`"system":%q`, system)
	a.call("check_record", system+","+record)
	a.call("explain_record", record)
	a.call("trace_record", record)
	a.call("trace_record", record+`,"field":"title"`)
	a.call("get_rules", system)
	a.call("explain_code", `"code":"value.unmapped"`)
}

func (a *assistant) wantMarker(want bool) {
	a.t.Helper()
	if found := regexp.MustCompile(`(?i).{0,80}` + marker).Find(a.transcript.Bytes()); (found != nil) != want {
		a.t.Errorf("found the marked value %q, want one: %t", found, want)
	}
}
