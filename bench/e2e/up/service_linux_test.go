//go:build servers

package up_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

// standIn takes the place of systemctl and loginctl. It runs the command of the unit file.
const standIn = `#!/bin/sh
unit=$HOME/.config/systemd/user/entente.service
echo "${0##*/} $*" >>"$HOME/calls"
case "$*" in
"--user show"*) if [ ! -f "$unit" ]; then echo LoadState=not-found; elif [ -f "$HOME/pid" ]; then echo SubState=running; fi ;;
"--user start"*) cd /; eval "exec $(sed -n 's/^ExecStart=//p' "$unit")" >"$HOME/service.log" 2>&1 & echo $! >"$HOME/pid" ;;
"--user disable --now"*) kill -9 "$(cat "$HOME/pid")" && rm "$HOME/pid" ;;
esac
`

func TestUpInstallsItselfAsAService(t *testing.T) {
	t.Parallel()
	home := rig.Dir(t)
	binary := filepath.Join(home, "entente")
	rig.Run(t, home, "cp", rig.Binary(t), binary)
	for _, name := range []string{"systemctl", "loginctl"} {
		must(t, os.WriteFile(filepath.Join(home, name), []byte(standIn), 0o755))
	}
	attributes := &syscall.SysProcAttr{}
	if os.Geteuid() == 0 { // root would get a service of the system
		const nobody = 65534
		attributes.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
		must(t, os.Chown(home, nobody, nobody))
	}
	entente := func(args ...string) string {
		cmd := exec.CommandContext(t.Context(), binary, args...)
		cmd.Dir, cmd.SysProcAttr, cmd.Env = home, attributes, []string{"HOME=" + home, "PATH=" + home + ":/usr/bin:/bin"}
		out, err := cmd.CombinedOutput()
		return fmt.Sprintf("%s(%v)", out, err)
	}
	files := rig.NewServer(t, binary, "agent")
	files.Dir = home
	defer entente("agent", "service", "uninstall", "--name", "entente") // after a failure

	wantText(t, entente("up", "--dir", "my sync", "--hub-port", rig.FreePort(t), "--install-service"), "entente-recovery-", "/login?now#", "entente agent service stop", "(<nil>)")
	wantText(t, files.Read("calls"), "loginctl enable-linger", "systemctl --user enable entente.service")
	wantText(t, entente("agent", "service", "status", "--name", "entente"), "is running")
	wantText(t, entente("up", "--dir", "my sync"), "already running")
	if log := files.Read("service.log"); strings.Contains(log, "/login?now#") {
		t.Errorf("the service's log has a login link:\n%s", log)
	}
	wantText(t, entente("agent", "service", "uninstall", "--name", "entente"), "removed service")
	wantText(t, entente("agent", "service", "status", "--name", "entente"), "not installed")
}
