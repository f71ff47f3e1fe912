//go:build deploy

package windows_test

import (
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/rig"
)

// wine is a running Wine session with the Windows binary.
type wine struct {
	t *testing.T
	// command runs entente.exe.
	command []string
	// events is the file to which Wine prints the event log, which it does not store.
	events string
}

func startWine(t *testing.T) *wine {
	program, dir := rig.Tool(t, "wine"), rig.Dir(t)
	exe := filepath.Join(dir, "entente.exe")
	rig.Run(t, rig.Root(t), "env", "CGO_ENABLED=0", "GOOS=windows", "GOARCH=amd64", "go", "build", "-trimpath", "-ldflags=-w", "-o", exe, "./cmd/entente")
	prefix := filepath.Join(rig.ToolsDir(), "wine") // kept, because it is large
	t.Setenv("WINEPREFIX", prefix)
	t.Setenv("WINEDEBUG", "-all")
	server := rig.Tool(t, "wineserver")
	stop := func() {
		_ = exec.Command(server, "--kill").Run() // fails if none runs for this prefix
		_ = exec.Command(server, "--wait").Run()
	}
	stop()
	t.Cleanup(stop)

	// Services inherit the output of the session's first program.
	w := &wine{t: t, command: []string{program, exe}, events: filepath.Join(dir, "events.log")}
	events, err := os.Create(w.events)
	must(t, err)
	defer events.Close()
	must(t, os.MkdirAll(prefix, 0o700))
	must(t, exec.Command(server, "--persistent").Run())
	boot := exec.Command(program, "wineboot")
	boot.Env, boot.Stderr = append(os.Environ(), "WINEDEBUG=-all,+eventlog"), events
	must(t, boot.Run())

	// Go needs ProcessPrng, which Wine 8 has only under its older name.
	if dll := filepath.Join(prefix, "drive_c/windows/system32/bcryptprimitives.dll"); !exists(dll) {
		rig.WriteFile(t, filepath.Join(dir, "prng.def"), "LIBRARY bcryptprimitives.dll\nEXPORTS\nProcessPrng = advapi32.SystemFunction036\n")
		rig.Run(t, dir, "ld", "-m", "i386pep", "--shared", "-e", "0", "-o", dll, "prng.def")
	}
	return w
}

// expect runs entente.exe in dir, and checks its exit code and output.
func (w *wine) expect(dir string, exit int, pattern, args string) {
	w.t.Helper()
	out, err := rig.Try(w.t, dir, w.command[0], append([]string{w.command[1]}, strings.Fields(args)...)...)
	code := 0
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		code = failed.ExitCode()
	}
	if code != exit || !regexp.MustCompile(pattern).MatchString(out) {
		w.t.Fatalf("entente %s: %v\n%s\nwant exit code %d and %s", args, err, out, exit, pattern)
	}
}

func (w *wine) awaitEvent(pattern string) {
	w.t.Helper()
	rig.Eventually(w.t, "the event "+pattern, func() error {
		if text, err := os.ReadFile(w.events); err != nil || !regexp.MustCompile(pattern).Match(text) {
			return errors.New("not logged")
		}
		return nil
	})
}

// TestWindowsService follows docs/operate/install.md: a Windows agent joins a Linux hub, and syncs
// with a Linux agent.
func TestWindowsService(t *testing.T) {
	w := startWine(t)
	w.expect(".", 0, "windows/amd64", "--version")
	pacts := rig.Dir(t)
	for _, name := range []string{"catalog", "order"} {
		w.expect(pacts, 0, "wrote pact", "pact init "+name+" --members shop,warehouse")
	}
	w.expect(rig.Root(t), 0, `\d\d documents: 0 errors`, `config lint deploy\examples\... `+pacts)

	// Without --dir, it could not remove its files: Wine 8 lacks FileDispositionInformationEx, which os.RemoveAll uses.
	deploytest.CheckDemo(t, w.command, "--dir", "demo")
	rig.Run(t, rig.Root(t), "env", "CGO_ENABLED=0", "GOOS=windows", "GOARCH=amd64",
		"go", "test", "-trimpath", "-count=1", "-exec", w.command[0], "./cmd/entente/daemon")

	binary := rig.Binary(t)
	hub := rig.StartHub(t, binary)
	pair := rig.NewPair(t, binary, hub.Token)
	acme, globex := pair.Acme.Agent, pair.Globex.Agent
	dir := acme.Dir
	config, err := os.ReadFile(filepath.Join(dir, "agent.yaml"))
	must(t, err)
	// Windows line endings, and a short wait for the writes that the crash interrupts.
	rig.WriteFile(t, filepath.Join(dir, "agent.yaml"), strings.NewReplacer("\n", "\r\n", " poll:", " ambiguous_wait: 5s, poll:").Replace(string(config)))

	fresh := rig.Dir(t)
	w.expect(fresh, 0, `next: entente agent run -f new\\agent.yaml`, "agent init "+hub.Token("initech")+" --dir new --connector redmine --url https://redmine.example")
	w.expect(fresh, 2, `config.file: .*new\\secrets\\redmine`, "agent service install -f new")
	must(t, os.RemoveAll(filepath.Join(dir, "data")))
	w.expect(dir, 0, "joined the hub as acme/main", "agent init --replace-keys "+hub.Token("acme"))

	_, _ = rig.Try(t, dir, w.command[0], w.command[1], "agent", "service", "uninstall") // of an interrupted run
	w.expect(dir, 3, "not installed", "agent service status")
	w.expect(dir, 0, "installed service entente-agent", "agent service install -f agent.yaml")
	w.expect(dir, 3, "installed already", "agent service install")
	w.expect(dir, 3, "it is stopped", "agent service status")

	port, err := net.Listen("tcp", acme.Metrics)
	must(t, err)
	w.expect(dir, 3, "did not start.*Get-WinEvent", "agent service start")
	w.awaitEvent(`err:eventlog.*start.listen: /metrics.*stop the process`)
	must(t, port.Close())

	w.expect(dir, 0, "is running", "agent service start -f agent.yaml")
	w.expect(dir, 0, "is running", "agent service status")
	w.expect(dir, 3, "another agent is listening", "agent run")
	w.awaitEvent(`trace:eventlog.*agent started`)

	globex.Start()
	acme.Command = w.command
	rig.WriteFile(t, filepath.Join(dir, "pact.yaml"), rig.PairPact)
	invitation := rig.InvitationCode(acme.Entente("sync", "invite", "globex", "--pact", "pact.yaml"))
	globex.Entente("sync", "accept", invitation, "--yes")
	globex.Await("/readyz")
	load := rig.StartLoad(t, pair.Acme.System, pair.Globex.System, 200*time.Millisecond)
	load.AwaitProgress(10)

	w.expect(dir, 0, "is stopped", "agent service stop")
	w.awaitEvent(`agent stopped`)
	w.expect(dir, 3, "admin.not_running", "inbox")

	// Wine does not notice when a service is killed, so the crash happens in a terminal.
	acme.Start()
	load.AwaitProgress(10)
	must(t, acme.Kill())
	w.expect(dir, 0, "is running", "agent service start")
	load.AwaitProgress(10)
	load.Verify()

	w.expect(dir, 0, "acme", "status --details")
	w.expect(dir, 0, `http://127.0.0.1:\d+/login#`, "console")
	w.expect(dir, 0, `\w\\\w+ \(socket\)`, "audit")
	w.expect(dir, 0, "MiB free", "doctor --check store")
	w.expect(dir, 0, `^wrote bundle.zip\s*$`, "debug bundle bundle.zip")
	w.expect(dir, 0, "removed service", "agent service uninstall")
	w.expect(dir, 3, "admin.not_running", "inbox")
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
