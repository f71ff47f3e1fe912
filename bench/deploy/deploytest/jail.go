package deploytest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

// Mount makes a file or directory of this machine visible in a Jail.
type Mount struct {
	Source, Target string
	ReadOnly       bool
}

// Jail stands in for a container where no container engine runs. Its processes have their own user,
// environment and read-only root, which has only the mounts, /proc, /dev and the system's libraries.
// They get no cgroup, seccomp filter or PID namespace. It needs root.
type Jail struct {
	UID, GID int
	Env      []string // NAME=VALUE
	Mounts   []Mount
	// Network is a namespace of "ip netns". If it is "", the processes use this machine's network.
	Network string
}

// Command returns the command line that runs argv in the jail. argv[0] is a path in the jail.
func (j Jail) Command(tb testing.TB, argv ...string) []string {
	tb.Helper()
	if os.Geteuid() != 0 {
		tb.Skip("namespaces need root")
	}
	root := tb.TempDir()
	must(tb, os.Chmod(root, 0o755))
	quote := func(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }
	script := []string{"set -e", fmt.Sprintf("mount --bind %s %[1]s", quote(root))}
	var system []Mount
	for _, path := range []string{"/proc", "/dev", "/lib", "/lib64", "/usr/lib"} {
		if _, err := os.Stat(path); err == nil {
			system = append(system, Mount{Source: path, Target: path})
		}
	}
	for _, m := range append(system, j.Mounts...) {
		info, err := os.Stat(m.Source)
		must(tb, err)
		target := filepath.Join(root, m.Target)
		if info.IsDir() {
			must(tb, os.MkdirAll(target, 0o755))
		} else {
			rig.WriteFile(tb, target, "")
		}
		script = append(script, "mount --rbind "+quote(m.Source)+" "+quote(target))
		if m.ReadOnly {
			script = append(script, "mount -o remount,bind,ro "+quote(target))
		}
	}
	script = append(script, "mount -o remount,bind,ro "+quote(root), `exec env -i "$@"`)
	unshare := rig.Tool(tb, "unshare")
	command := slices.Concat([]string{unshare, "--mount", "sh", "-c", strings.Join(script, "\n"), "jail"}, j.Env,
		[]string{unshare, "--root", root, "--wd", "/", "--setgid", strconv.Itoa(j.GID), "--setuid", strconv.Itoa(j.UID)}, argv)
	if j.Network != "" {
		command = append([]string{rig.Tool(tb, "nsenter"), "--net=/run/netns/" + j.Network}, command...)
	}
	return command
}

// Start runs argv in the jail until the test ends. Its output goes to NAME.log in dir.
func (j Jail) Start(tb testing.TB, dir, name string, argv ...string) *rig.Process {
	tb.Helper()
	return rig.StartProcess(tb, dir, name, j.Command(tb, argv...)...)
}
