//go:build servers

package startup_test

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/cmd/entente/daemon"
)

// badStart is one mistake, and the command that must refuse it.
type badStart struct {
	name, command string
	// file is edited by replacing the first match of pattern. Without a pattern, text is appended.
	file, pattern, text string
	remove              string // a file or directory
	readOnly            string // a directory
	exit                int
	want                string // a pattern for the code, the setting and the remedy
}

const (
	inUse      = `: .*127.0.0.1:\d+: .*in use \(.+\)`
	unwritable = `: .*(not a directory|permission denied).*` + daemon.AdviceDir
	newer      = `data.newer: /dir: \S*data\S*: .*newer.*format \d\D+\d.*; .+`
	unreadable = `: cannot be read: open \S+: no such file.*create the file`
	addresses  = " --nodes 127.0.0.1:1 --agents 127.0.0.1:2"
)

// In these tables, BUSY is a port in use, SOCKET a socket in use, and TOKEN an unused token.
var badHubStarts = []badStart{
	{name: "agents port", pattern: `agents: "[^"]+"`, text: "agents: BUSY", exit: 3, want: `hub.yaml:4:\d+: start.listen: /listen/agents` + inUse},
	{name: "nodes port", pattern: `nodes: "[^"]+"`, text: "nodes: BUSY", exit: 3, want: "/listen/nodes" + inUse},
	{name: "WebSocket port", pattern: `listen: \{`, text: "listen: {websocket: BUSY, ", exit: 3, want: "/listen/websocket" + inUse},
	{name: "relay port", text: `webhook_relay: {listen: BUSY, public_url: "https://hub.example"}`, exit: 3, want: "/webhook_relay/listen" + inUse},
	{name: "metrics port", pattern: `(?m)^metrics: .*`, text: "metrics: BUSY", exit: 3, want: "/metrics" + inUse},
	{name: "foreign address", pattern: `(?m)^metrics: .*`, text: "metrics: 192.0.2.1:9443", exit: 3, want: `start.listen: /metrics: .*192.0.2.1:9443.* \(.+\)`},
	{name: "socket", text: "admin: SOCKET", exit: 3, want: "hub.yaml.*/admin: another hub node is listening on .*stop it"},
	{name: "socket directory", text: "admin: ca/ca.crt/admin.sock", exit: 3, want: "/admin" + unwritable},
	{name: "below a file", pattern: "dir: data", text: "dir: ca/ca.crt/data", exit: 3, want: `hub.yaml:3:\d+: start.directory: /dir` + unwritable},
	{name: "read-only", readOnly: "data", exit: 3, want: "/dir" + unwritable},
	{name: "read-only state", readOnly: "data/data/state", exit: 3, want: "/dir" + unwritable},
	{name: "backup directory", text: "backup: {plain: true, every: 1h, to: ca/ca.crt/backups}", exit: 3, want: "/backup/to" + unwritable},
	{name: "key", remove: "data/node.key", exit: 2, want: "hub.yaml.*config.invalid: /cluster: .*node.key: no such file.*cluster.ca"},
	{name: "CA", remove: "ca/issuer.pem", exit: 2, want: "hub.yaml.*config.file: /cluster/ca: .*no such file.*create the files"},
	{
		name: "S3 secret", text: `backup: {plain: true, every: 1h, to: "s3://b", s3: {region: r, access_key: {file: a}, secret_key: {file: s}}}`,
		exit: 2, want: "/backup/s3/secret_key/file" + unreadable,
	},
	{name: "newer file", pattern: "entente/v1", text: "entente/v2", exit: 2, want: "hub.yaml:1:.*/apiVersion"},
	{name: "newer store", file: "data/data/state/CURRENT", pattern: `^\d+`, text: "9", exit: 2, want: newer},
	{name: "newer log", file: "data/data/log/FORMAT", pattern: "^1", text: "2", exit: 2, want: newer},
	{name: "recover a newer log", command: "hub recover --dry-run", file: "data/data/log/FORMAT", pattern: "^1", text: "2", exit: 2, want: newer},
	{name: "newer backup", command: "hub backup restore saved", remove: "data/data", file: "saved", pattern: "backup\n.", text: "backup\n\x09", exit: 2, want: "newer"},
	{name: "init", command: "hub init n2 --dir ca/ca.crt/n2" + addresses, exit: 3, want: "start.directory: --dir" + unwritable},
}

var badAgentStarts = []badStart{
	{name: "metrics port", pattern: `(?m)^metrics: .*`, text: "metrics: BUSY", exit: 3, want: `agent.yaml:5:\d+: start.listen: /metrics` + inUse},
	{name: "webhook port", text: "webhooks: {listen: BUSY}", exit: 3, want: "/webhooks/listen" + inUse},
	{name: "socket", text: "admin: SOCKET", exit: 3, want: "agent.yaml.*/admin: another agent is listening on .*stop it"},
	{name: "socket is a file", text: "admin: secret", exit: 3, want: "/admin: .*secret .*socket: .+"},
	{name: "read-only", readOnly: "data", exit: 3, want: `agent.yaml:4:\d+: start.directory: /dir` + unwritable},
	{name: "read-only store", readOnly: "data/store", exit: 3, want: "/dir" + unwritable},
	{name: "secret", remove: "secret", exit: 2, want: "agent.yaml.*config.file: /connections/tracker/auth/secret_file" + unreadable},
	{name: "empty secret", file: "secret", pattern: ".+", exit: 2, want: "config.file: /connections/tracker/auth/secret_file: .*credential .*secret"},
	{name: "key", remove: "data/credentials/agent.key", exit: 2, want: "agent.credentials: /dir: .*agent.key.*restore the directory"},
	{name: "newer file", pattern: "entente/v1", text: "entente/v2", exit: 2, want: "agent.yaml:1:.*/apiVersion"},
	{name: "newer store", file: "data/store/FORMAT", pattern: `^\d+`, text: "9", exit: 2, want: newer},
	{name: "newer pact", file: "data/pacts/tickets.json", pattern: `"format":\d+`, text: `"format":9`, exit: 2, want: newer},
	{name: "newer credentials", file: "data/credentials/identity.key", pattern: "identity-1", text: "identity-2", exit: 2, want: newer},
	{name: "rejoin with a newer store", command: "agent init TOKEN --rejoin", file: "data/store/FORMAT", pattern: `^\d+`, text: "9", exit: 2, want: newer},
	{name: "encrypt a newer store", command: "agent encrypt --key-from file:key", file: "data/store/FORMAT", pattern: `^\d+`, text: "9", exit: 2, want: newer},
	{name: "log in with a newer store", command: "agent login tracker", file: "data/store/FORMAT", pattern: `^\d+`, text: "9", exit: 2, want: newer},
	{name: "newer token", command: "agent init entente-agent-2.AAAA --dir new", exit: 2, want: "format 2, but .* supports 1; upgrade"},
	{name: "newer invitation", command: "up entente-invite-2.aaaa --dir new", exit: 2, want: "format 2, but .* supports 1.*upgrade"},
	{name: "init", command: "agent init TOKEN --dir secret/new", exit: 3, want: "start.directory: --dir" + unwritable},
	{name: "rejoin", command: "agent init TOKEN --rejoin", readOnly: "data", exit: 3, want: "agent.yaml: /dir" + unwritable},
	{name: "init token", command: "agent init --token-file t", exit: 2, want: "--token-file: .*no such file.*give the name"},
}

func TestStartAndStop(t *testing.T) {
	binary := rig.Binary(t)
	hub := rig.StartHub(t, binary, "storage: {ballast_bytes: 0, segment_bytes: 1048576}", "timing: {heartbeat_timeout: 1s}") // small enough to copy
	pair := rig.NewPair(t, binary, hub.Token)
	pair.Start()
	hub.Entente("hub", "backup", "save", "saved", "--plain")
	token := hub.Token("acme")
	for _, s := range []*rig.Server{pair.Acme.Agent, pair.Globex.Agent, hub} {
		must(t, s.Stop(rig.Timeout))
		logs, _ := filepath.Glob(filepath.Join(s.Dir, "*.log"))
		log, err := os.ReadFile(logs[0])
		must(t, err)
		if lines := regexp.MustCompile(`.*level=(WARN|ERROR).*`).FindAll(log, -1); s.ExitCode() != 0 || len(lines) > 0 {
			t.Errorf("a first start and SIGTERM gave exit code %d and logged %q", s.ExitCode(), lines)
		}
	}

	port, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { must(t, port.Close()) })
	socket, err := net.Listen("unix", filepath.Join(rig.Dir(t), "busy.sock"))
	must(t, err)
	t.Cleanup(func() { must(t, socket.Close()) })
	values := strings.NewReplacer("BUSY", `"`+port.Addr().String()+`"`, "SOCKET", socket.Addr().String(), "TOKEN", token)
	for _, dir := range []string{filepath.Dir(binary), filepath.Dir(filepath.Dir(binary))} {
		must(t, os.Chmod(dir, 0o755)) // for another user
	}
	for _, c := range badHubStarts {
		t.Run("hub/"+c.name, func(t *testing.T) { c.run(t, binary, hub.Dir, "hub", values) })
	}
	for _, c := range badAgentStarts {
		t.Run("agent/"+c.name, func(t *testing.T) { c.run(t, binary, pair.Acme.Agent.Dir, "agent", values) })
	}
}

// A hub that gets SIGTERM while it starts shuts down as usual. Its config file is a pipe, which holds
// the process at the beginning of its start.
func TestSignalDuringStart(t *testing.T) {
	hub := rig.NewServer(t, rig.Binary(t), "hub")
	hub.Entente("hub", "init", "n1", "--agents", rig.FreeAddress(t), "--nodes", rig.FreeAddress(t))
	hub.AppendConfig("storage: {ballast_bytes: 0, segment_bytes: 1048576}")
	path := filepath.Join(hub.Dir, "hub.yaml")
	text, err := os.ReadFile(path)
	must(t, err)
	must(t, os.Rename(path, path+".saved"))
	must(t, syscall.Mkfifo(path, 0o600))

	var output strings.Builder
	cmd := exec.CommandContext(t.Context(), hub.Command[0], "hub", "run")
	cmd.Dir, cmd.Stderr = hub.Dir, &output
	must(t, cmd.Start())
	pipe, err := os.OpenFile(path, os.O_WRONLY, 0) // returns once the process reads
	must(t, err)
	must(t, cmd.Process.Signal(syscall.SIGTERM))
	must(t, os.Rename(path+".saved", path)) // for further reads
	_, err = pipe.Write(text)
	must(t, err)
	must(t, pipe.Close())
	if err := cmd.Wait(); err != nil || strings.Contains(output.String(), "level=ERROR") {
		t.Errorf("got %v, want a clean exit:\n%s", err, &output)
	}
}

// run makes the mistake in a copy of a stopped server's directory, and checks that no file changes.
func (c badStart) run(t *testing.T, binary, original, role string, values *strings.Replacer) {
	t.Parallel()
	dir := rig.Dir(t)
	must(t, os.CopyFS(dir, os.DirFS(original)))
	edit(t, filepath.Join(dir, role+".yaml"), `(?m)^metrics: .*`, "metrics: 127.0.0.1:0") // the cases run in parallel
	if role == "hub" {
		edit(t, filepath.Join(dir, "hub.yaml"), `(?m)^listen: .*`, `listen: {agents: "127.0.0.1:0", nodes: "127.0.0.1:0"}`)
	}
	if c.pattern+c.text != "" {
		edit(t, filepath.Join(dir, cmp.Or(c.file, role+".yaml")), cmp.Or(c.pattern, `\z`), values.Replace(c.text))
	}
	if c.remove != "" {
		must(t, os.RemoveAll(filepath.Join(dir, c.remove)))
	}
	ctx, cancel := context.WithTimeout(t.Context(), rig.Timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, binary, strings.Fields(values.Replace(cmp.Or(c.command, role+" run")))...)
	if cmd.Dir = dir; c.readOnly != "" {
		makeReadOnly(t, cmd, filepath.Join(dir, c.readOnly))
	}
	checkUnchanged := rig.WatchFiles(t, dir)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != c.exit || !regexp.MustCompile(c.want).Match(out) || strings.Contains(string(out), "level=") {
		t.Errorf("got %v: %s\nwant exit code %d, no log line, and %s", err, out, c.exit, c.want)
	}
	checkUnchanged()
}

func edit(t *testing.T, path, pattern, text string) {
	t.Helper()
	content, err := os.ReadFile(path)
	must(t, err)
	at := regexp.MustCompile(pattern).FindIndex(content)
	if at == nil {
		t.Fatalf("%s does not match %q", path, pattern)
	}
	rig.WriteFile(t, path, string(content[:at[0]])+text+string(content[at[1]:]))
}

// makeReadOnly keeps cmd from writing to dir. Root ignores modes, so cmd then runs as another user.
func makeReadOnly(t *testing.T, cmd *exec.Cmd, dir string) {
	t.Helper()
	must(t, os.Chmod(dir, 0o500))
	t.Cleanup(func() { must(t, os.Chmod(dir, 0o700)) })
	if os.Getuid() != 0 {
		return
	}
	const nobody = 65534
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	must(t, filepath.WalkDir(cmd.Dir, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Chown(path, nobody, nobody))
	}))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
