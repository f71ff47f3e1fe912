package daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// Root gets a system service. Every other user gets a service of their own systemd instance, which needs no privileges.

// unitFormat is a unit file. Its arguments are the command, further settings, and the target that starts it.
const unitFormat = `# Written by entente. To change a setting, use systemctl edit.
[Unit]
Description=Entente
Wants=network-online.target
After=network-online.target time-sync.target
StartLimitIntervalSec=0

[Service]
Type=notify
ExecStart=%s
%s# Opening a large store after a crash can take minutes.
TimeoutStartSec=15min
Restart=on-failure
RestartSec=5s
# Status 2 is an invalid configuration, which a restart does not repair. A Go panic would also exit
# with 2, so GOTRACEBACK turns it into SIGABRT. A core dump would contain keys.
RestartPreventExitStatus=2
Environment=GOTRACEBACK=crash
LimitCORE=0
UMask=0077
NoNewPrivileges=yes

[Install]
WantedBy=%s
`

func isRoot() bool { return os.Geteuid() == 0 }

func run(program string, args ...string) (string, error) {
	out, err := exec.CommandContext(context.Background(), program, args...).CombinedOutput()
	if errors.Is(err, exec.ErrNotFound) {
		return "", ErrNoServiceManager
	} else if err != nil {
		return "", fmt.Errorf("%s %s: %s (%w)", program, strings.Join(args, " "), strings.Join(strings.Fields(string(out)), " "), err)
	}
	return string(out), nil
}

func systemctl(args ...string) (string, error) {
	if !isRoot() {
		args = append([]string{"--user"}, args...)
	}
	return run("systemctl", args...)
}

func unitPath(name string) (string, error) {
	if isRoot() {
		return systemUnitPath(name), nil
	}
	return userUnitPath(name)
}

func systemUnitPath(name string) string { return "/etc/systemd/system/" + name + ".service" }

func userUnitPath(name string) (string, error) {
	dir, err := os.UserConfigDir()
	return filepath.Join(dir, "systemd", "user", name+".service"), err
}

// unitText returns the unit of a system service that runs as the given user and group, or of a user's service if owner is nil.
func unitText(command []string, owner *syscall.Stat_t) string {
	var words []string
	for _, word := range command { // see "Command lines" in systemd.service(5)
		words = append(words, strings.NewReplacer("%", "%%", "$", "$$").Replace(strconv.Quote(word)))
	}
	if owner == nil {
		return fmt.Sprintf(unitFormat, strings.Join(words, " "), "", "default.target")
	}
	return fmt.Sprintf(unitFormat, strings.Join(words, " "), fmt.Sprintf("User=%d\nGroup=%d\n", owner.Uid, owner.Gid), "multi-user.target")
}

// unitCommand returns the command in a result of unitText.
func unitCommand(text string) (command []string) {
	_, rest, _ := strings.Cut(text, "\nExecStart=")
	for {
		quoted, err := strconv.QuotedPrefix(rest)
		if err != nil { // the line has ended
			return command
		}
		word, _ := strconv.Unquote(quoted) // QuotedPrefix has validated it
		command = append(command, strings.NewReplacer("%%", "%", "$$", "$").Replace(word))
		rest = strings.TrimPrefix(rest[len(quoted):], " ")
	}
}

// ServiceCommand returns the program and the arguments of an installed service, or nil if they cannot be read.
// A user's own service takes precedence over the system's, which may run as that user too.
func ServiceCommand(name string) []string {
	paths := []string{systemUnitPath(name)}
	if own, err := userUnitPath(name); err == nil {
		paths = slices.Insert(paths, 0, own)
	}
	for _, path := range paths {
		if text, err := os.ReadFile(path); err == nil {
			return unitCommand(string(text))
		}
	}
	return nil
}

// InstallService registers a service that starts with the machine, and 5 seconds after a failure. It runs as the owner of the
// first of in.PrivateDirs.
func InstallService(name string, in Installation) error {
	if _, err := IsServiceRunning(name); err == nil {
		return errInstalled
	} else if !errors.Is(err, ErrNotInstalled) {
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	path, err := unitPath(name)
	if err != nil {
		return err
	}
	var owner *syscall.Stat_t
	if isRoot() {
		owner = new(syscall.Stat_t)
		if err := syscall.Stat(in.PrivateDirs[0], owner); err != nil {
			return fmt.Errorf("%s: %w", in.PrivateDirs[0], err)
		}
	} else if err := enableLinger(); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(path, []byte(unitText(append([]string{program}, in.Args...), owner)), 0o644); err != nil {
		return err
	}
	if _, err := systemctl("enable", name+".service"); err != nil { // it also loads the new file
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// enableLinger makes the user's services run while the user is not logged in.
func enableLinger() error {
	uid := strconv.Itoa(os.Geteuid())
	if out, err := run("loginctl", "show-user", "--property=Linger", uid); err == nil && strings.Contains(out, "Linger=yes") {
		return nil
	}
	if _, err := run("loginctl", "enable-linger", uid); err != nil {
		return fmt.Errorf("it would stop when you log out: %w; run that command with sudo, and try again", err)
	}
	return nil
}

// IsServiceRunning reports whether a service is running or starting.
func IsServiceRunning(name string) (bool, error) {
	out, err := systemctl("show", "--property=LoadState,SubState", name+".service")
	if err != nil {
		return false, err
	}
	if strings.Contains(out, "LoadState=not-found") {
		return false, ErrNotInstalled
	}
	return strings.Contains(out, "SubState=running") || strings.Contains(out, "SubState=start"), nil
}

// control runs a command of systemctl for an installed service.
func control(name string, args ...string) error {
	if _, err := IsServiceRunning(name); err != nil {
		return err
	}
	_, err := systemctl(append(args, name+".service")...)
	return err
}

// StartService starts a service, unless it is running.
func StartService(name string) error { return control(name, "start") }

// StopService stops a service if it is running, and waits for that.
func StopService(name string) error { return control(name, "stop") }

// UninstallService stops and removes a service. It keeps all files, and only disables the unit of a package.
func UninstallService(name string) error {
	if err := control(name, "disable", "--now"); err != nil {
		return err
	}
	path, err := unitPath(name)
	if err != nil {
		return err
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	_, err = systemctl("daemon-reload")
	return err
}

// ServiceLogCommand returns the command that prints the end of a service's log.
func ServiceLogCommand(name string) string {
	if isRoot() {
		return "journalctl -n 20 -u " + name
	}
	return "journalctl --user -n 20 -u " + name
}
