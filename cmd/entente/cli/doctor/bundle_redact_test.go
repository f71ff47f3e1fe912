package doctor

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/entente-sync/entente/proto/platform/configfile"
)

func TestRedactLog(t *testing.T) {
	for line, want := range map[string]string{
		`time=T level=WARN msg="a b" pact=p error="x\" msg=CANARY agent.disk_full" by=CANARY`: `{"level":"WARN","mentions":["agent.disk_full"],"msg":"a b","pact":"p","time":"T"}`,
		`May 1 CANARY entente[7]: time=T level=INFO msg=a`:                                    `{"level":"INFO","msg":"a","time":"T"}`,
		`time=T level=INFO error="cut off msg=CANARY`:                                         `{"level":"INFO","time":"T"}`,
		`{"time":"T","msg":"a","index":12345678,"error":"CANARY: no such host"}`:              `{"index":"12345678","mentions":["no such host"],"msg":"a","time":"T"}`,
		`{"time":"T","msg":"CANARY`:                                                           `{"omitted":"not a log record"}`,
		`panic: CANARY canary.example`:                                                        `{"mentions":["panic:"]}`,
		"\t/home/CANARY/src/agent/gate.go:12 +0x1f":                                           `{"frame":"agent/gate.go:12"}`,
	} {
		if got, err := redactLog(strings.NewReader(line)); err != nil || string(got) != want+"\n" {
			t.Errorf("%s:\n got %s (%v)\nwant %s", line, got, err, want)
		}
	}
	got, err := redactLog(strings.NewReader("panic:\n" + strings.Repeat("x\n", maxLogLines)))
	if n := strings.Count(string(got), "\n"); err != nil || n != maxLogLines || strings.Contains(string(got), "panic") {
		t.Errorf("kept %d lines (%v), want the last %d", n, err, maxLogLines)
	}
}

func TestRedactSettings(t *testing.T) {
	for _, c := range []struct {
		key   string
		value any
		want  string
	}{
		{"connections.a.url", "https://u:CANARY@host:8/CANARY?key=CANARY", `connections.a.url "https://host:8"`},
		{"connections.a.url", "host=db password=a:CANARY", `connections.a.url "***"`},
		{"connections.a.proxy", "u:CANARY@host", `connections.a.proxy "***"`},
		{"connections.a.poll", "5s", `connections.a.poll "5s"`},
		{"connections.a.auth.username", "CANARY", `connections.a.auth.username "***"`},
		{"connections.a.options.users.CANARY", true, `connections.a.options.users "***"`},
		{"hub.addresses", []string{"[::1]:7443", "wss://hub/CANARY"}, `hub.addresses ["[::1]:7443","wss://hub"]`},
		{"notifications.email", []struct{ To string }{{"CANARY"}}, `notifications.email "***"`},
		{"cluster.name", "hub-0", `cluster.name "hub-0"`},
		{"cluster.nodes.hub-0.nodes", "hub-0.hub:7444", `cluster.nodes.hub-0.nodes "hub-0.hub:7444"`},
		{"cluster.public_addresses", []string{"wss://hub/CANARY"}, `cluster.public_addresses ["wss://hub"]`},
		{"cluster.ca", "/home/CANARY/ca", `cluster.ca "***"`},
		{"journal_days", 30, `journal_days 30`},
	} {
		s := redactSettings([]configfile.Setting{{Key: c.key, Value: c.value, Origin: "/home/CANARY/agent.yaml:3"}})[0]
		value, err := json.Marshal(s.Value)
		if got := s.Key + " " + string(value); err != nil || got != c.want || s.Origin != "file" {
			t.Errorf("got %s from %s (%v), want %s", got, s.Origin, err, c.want)
		}
	}
}

func TestAllowedFieldsExist(t *testing.T) {
	for name, fields := range allowedText {
		m, err := protoregistry.GlobalTypes.FindMessageByName(protoreflect.FullName("entente.admin.v1").Append(name))
		if err != nil {
			t.Fatal(name, err)
		}
		for _, field := range fields {
			if m.Descriptor().Fields().ByName(field) == nil {
				t.Errorf("%s has no field %s", name, field)
			}
		}
	}
}

// A bundle keeps the messages of log records, so the code that sees field values must not compute them.
func TestLogMessagesAreConstant(t *testing.T) {
	computed := regexp.MustCompile(`[lL]og(ger)?(\(\))?\.(Debug|Info|Warn|Error)\((fmt\.|[a-zA-Z][\w.]*(\(\))?[,)]).*`)
	for _, dir := range []string{"agent", "connectors", "cmd"} {
		err := filepath.WalkDir(filepath.Join("..", "..", "..", "..", dir), func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			source, err := os.ReadFile(path)
			for _, call := range computed.FindAll(source, -1) {
				t.Errorf("%s: %s: move the text into an attribute", path, call)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
