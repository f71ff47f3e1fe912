//go:build deploy

package release

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
)

// machine is a mount namespace in which changes to /etc, /usr, /var and /run are temporary. Its
// systemctl only appends its arguments to /run/systemctl.log.
type machine struct {
	t        *testing.T
	dir, pid string
}

func newMachine(t *testing.T) *machine {
	t.Helper()
	dir := rig.Dir(t)
	holder := exec.Command("unshare", "--mount", "sh", "-ec", `mkdir layers; mount -t tmpfs tmpfs layers
		for d in etc usr var; do
			mkdir layers/$d layers/$d.work
			mount -t overlay overlay -o lowerdir=/$d,upperdir=$PWD/layers/$d,workdir=$PWD/layers/$d.work /$d
		done
		mount -t tmpfs tmpfs /run
		mkdir -p /run/systemd/system
		printf '#!/bin/sh\necho "$*" >>/run/systemctl.log\n' >/usr/bin/systemctl
		echo ready; exec cat`)
	holder.Dir, holder.Stderr = dir, os.Stderr
	stdin, err := holder.StdinPipe()
	must(t, err)
	stdout, err := holder.StdoutPipe()
	must(t, err)
	must(t, holder.Start())
	t.Cleanup(func() {
		stdin.Close()
		_ = holder.Wait()
	})
	if _, err := bufio.NewReader(stdout).ReadString('\n'); err != nil {
		t.Fatalf("cannot create a mount namespace with overlays, which needs root: %v", err)
	}
	return &machine{t, dir, strconv.Itoa(holder.Process.Pid)}
}

// sh runs a script as root, and returns its standard output.
func (m *machine) sh(script string) string {
	m.t.Helper()
	const sudo = `sudo() { if [ "$1" = -u ]; then user=$2; shift 2; runuser -u "$user" -- "$@"; else "$@"; fi; }; PATH=/usr/sbin:/usr/bin:/sbin:/bin; `
	return rig.Run(m.t, "/", "nsenter", "--mount", "--target", m.pid, "bash", "-ec", sudo+script)
}

// systemctlCalls runs a script, and returns its calls of systemctl.
func (m *machine) systemctlCalls(script string) string {
	m.t.Helper()
	return m.sh(": >/run/systemctl.log; " + script + " >&2; cat /run/systemctl.log")
}

// setting returns a value from an installed unit, or "".
func (m *machine) setting(unit, key string) string {
	m.t.Helper()
	return strings.TrimSpace(m.sh("sed -n 's/^" + key + "=//p' /usr/lib/systemd/system/" + unit + ".service"))
}

// start runs a unit's ExecStart as its user, and waits for READY=1. /etc is read-only except for
// the unit's ReadWritePaths. The rest of systemd's sandbox is not applied.
func (m *machine) start(unit string) (stop func()) {
	t := m.t
	t.Helper()
	socket := "@" + filepath.Join(m.dir, unit)
	notify, err := net.ListenPacket("unixgram", socket)
	must(t, err)
	defer notify.Close()
	log, err := os.Create(filepath.Join(m.dir, unit+".log"))
	must(t, err)
	defer log.Close()
	script := fmt.Sprintf(`for p in %s; do mount --bind $p $p; done; mount -o remount,bind,ro /etc; cd %s; umask %s
		exec setpriv --reuid %s --regid %s --clear-groups --no-new-privs env -i NOTIFY_SOCKET=%s %s %s`,
		m.setting(unit, "ReadWritePaths"), m.setting(unit, "WorkingDirectory"), m.setting(unit, "UMask"),
		m.setting(unit, "User"), m.setting(unit, "Group"), socket, m.setting(unit, "Environment"), m.setting(unit, "ExecStart"))
	cmd := exec.CommandContext(t.Context(), "nsenter", "--mount", "--target", m.pid, "unshare", "--mount", "sh", "-ec", script)
	cmd.Stdout, cmd.Stderr = log, log
	must(t, cmd.Start())
	exited, exit := context.WithCancel(context.Background())
	var result error
	go func() {
		result = cmd.Wait()
		notify.Close()
		exit()
	}()
	must(t, notify.SetReadDeadline(time.Now().Add(2*time.Minute)))
	message := make([]byte, 100)
	if n, _, err := notify.ReadFrom(message); err != nil || string(message[:n]) != "READY=1" {
		t.Fatalf("%s sent %q: %v", unit, message[:n], err)
	}
	return func() {
		must(t, cmd.Process.Signal(syscall.SIGTERM))
		<-exited.Done()
		must(t, result)
	}
}

// firstRun runs the commands that docs/operate/install.md gives for setting up the services.
func (m *machine) firstRun() {
	t := m.t
	t.Helper()
	_, page, _ := strings.Cut(read(t, rig.Root(t, "docs/operate/install.md")), "\n### Start a hub\n")
	page, _, _ = strings.Cut(page, "\n### Change")
	page = strings.NewReplacer("\\\n", "", "hub.example:7443", rig.FreeAddress(t), "hub.example:7444", rig.FreeAddress(t),
		"https://redmine.example", "http://"+rig.FreeAddress(t)).Replace(page)
	var token string
	var stops []func()
	for _, match := range regexp.MustCompile(`(?m)^ *(sudo.*)$`).FindAllStringSubmatch(page, -1) {
		command := strings.ReplaceAll(match[1], "TOKEN", token)
		if unit, ok := strings.CutPrefix(command, "sudo systemctl enable --now "); ok {
			stops = append(stops, m.start(unit))
		} else if file, ok := strings.CutPrefix(command, "sudoedit "); ok {
			m.sh("test -f " + file + "; echo secret >" + file)
		} else if strings.Contains(command, "token create") {
			rig.Eventually(t, "a token", func() error { // the node must elect itself first
				if token = strings.TrimSpace(m.sh(command + " || true")); token == "" {
					return fmt.Errorf("%s failed", command)
				}
				return nil
			})
		} else {
			m.sh(command)
		}
	}
	if len(stops) != 2 {
		t.Fatalf("the page starts %d services, want 2", len(stops))
	}
	m.sh("sudo -u entente-agent " + m.setting("entente-agent", "ExecReload"))
	rig.CheckConsoleCanEdit(t, &http.Client{}, m.sh("sudo -u entente-agent entente console -f /etc/entente/agent/agent.yaml"))
	m.sh("if sudo -u entente-hub ls /var/lib/entente/agent; then exit 1; fi")
	stops[1]()
	stops[0]()
}

func TestPackages(t *testing.T) {
	const dpkg = "dpkg --no-triggers --path-include='/usr/share/*' "
	for _, p := range []struct{ format, tool, install, upgrade, remove, query, want string }{
		{"deb", "dpkg", dpkg + "--install", dpkg + "--install", dpkg + "--purge", "dpkg-deb --field", "Version: 1.2.3~rc.1"},
		{"rpm", "rpm", "rpm --nodeps --install", "rpm --nodeps --reinstall", "rpm --erase", "rpm --query --package", "entente-1.2.3~rc.1-1.x86_64"},
	} {
		t.Run(p.format, func(t *testing.T) {
			rig.Tool(t, p.tool)
			file := artifact(t, "linux_amd64."+p.format)
			m := newMachine(t)
			m.sh("mkdir -p /etc/rpm; echo '%_dbpath /var/lib/rpm' >/etc/rpm/macros.test") // Debian's default is in $HOME
			wantText(t, m.sh(p.query+" "+file), p.want)

			const restart = "daemon-reload\ntry-restart entente-hub.service entente-agent.service\n"
			if calls := m.systemctlCalls(p.install + " " + file); calls != restart {
				t.Errorf("the installation called systemctl with:\n%s", calls)
			}
			m.sh(p.remove + " entente; test ! -e /usr/bin/entente; test ! -e /etc/entente; test ! -e /var/lib/entente; test ! -e /usr/share/doc/entente; test ! -e /usr/share/entente")

			m.sh(p.install + " " + file)
			wantText(t, m.sh("entente --version"), versionLine(t))
			m.sh("test -s /usr/share/entente/prometheus/entente-agent.rules.yaml; test -s /usr/share/entente/grafana/agent.json")
			wantText(t, m.sh("MANWIDTH=200 man entente-agent-run"), "Run an agent", "--take-over")
			wantText(t, m.sh(". /usr/share/bash-completion/completions/entente; complete -p entente; entente __complete hub tok"), "__start_entente", "token")
			for _, unit := range []string{"entente-agent.service", "entente-hub.service"} {
				m.sh("systemd-analyze verify --recursive-errors=no /usr/lib/systemd/system/" + unit)
				t.Log(m.sh("set -o pipefail; systemd-analyze security --offline=true --threshold=16 /usr/lib/systemd/system/" + unit + " | tail -1"))
			}
			m.firstRun()

			calls := m.systemctlCalls(p.upgrade + " " + file)
			if !strings.Contains(calls, restart) || strings.Contains(calls, "disable") {
				t.Errorf("the upgrade called systemctl with:\n%s", calls)
			}
			wantText(t, m.systemctlCalls(p.remove+" entente"), "disable --now entente-agent.service entente-hub.service")
			m.sh("test ! -e /usr/bin/entente; test -s /var/lib/entente/agent/credentials/agent.key; test -d /var/lib/entente/hub/data/log")

			// A new installation finds the configuration and the data. Without systemd-sysusers, it
			// creates the users with useradd.
			m.sh("rm -f /usr/bin/systemd-sysusers /bin/systemd-sysusers; " + p.install + " " + file)
			m.start("entente-hub")()
			m.sh("userdel entente-agent; " + p.upgrade + " " + file + "; id entente-agent")
		})
	}
}
