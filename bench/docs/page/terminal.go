//go:build unix

package page

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Terminal is one party of a page, with a directory of its own. The commands that its methods take
// can contain the page's ports and placeholders.
type Terminal struct {
	// Dir is the working directory, which starts empty.
	Dir string
	// Env has further variables for the commands, as NAME=VALUE.
	Env []string
	// Commands has the page's commands so far, as the page spells them.
	Commands []string
	// Processes has the long-running commands so far, including those that have exited.
	Processes []*Process

	page *Page
	name string
	home string // has the logs and the shell's variables
}

// Terminal returns the terminal with a lowercase name, and creates it on first use. The terminal of
// a page that names none is "main".
func (p *Page) Terminal(name string) *Terminal {
	if p.Terminals[name] == nil {
		home := rig.Dir(p.tb)
		t := &Terminal{Dir: filepath.Join(home, name), page: p, name: name, home: home}
		p.must(os.Mkdir(t.Dir, 0o700))
		p.must(os.WriteFile(filepath.Join(home, "variables"), nil, 0o600))
		p.Terminals[name] = t
	}
	return p.Terminals[name]
}

// Read returns the content of a file in Dir.
func (t *Terminal) Read(name string) string {
	t.page.tb.Helper()
	return rig.ReadFile(t.page.tb, t.Dir, name)
}

// Write replaces a file in Dir atomically, because a running agent may be watching it.
func (t *Terminal) Write(name, text string) {
	t.page.tb.Helper()
	path, temporary := filepath.Join(t.Dir, name), filepath.Join(t.home, "file.tmp")
	t.page.must(os.MkdirAll(filepath.Dir(path), 0o700))
	rig.WriteFile(t.page.tb, temporary, text)
	t.page.must(os.Rename(temporary, path))
}

// command returns a command whose cancellation also kills the processes that it started.
func (t *Terminal) command(ctx context.Context, script string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "bash", "-c", "set -a -o pipefail; . ~/variables\n"+t.page.expand(script))
	cmd.Dir = t.Dir
	cmd.Env = slices.Concat(os.Environ(), t.page.Env, t.Env, []string{
		"PATH=" + t.page.bin + ":" + os.Getenv("PATH"), "HOME=" + t.home, "XDG_RUNTIME_DIR=" + t.home, "XDG_CONFIG_HOME=" + t.home,
	})
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

var assignment = regexp.MustCompile(`^(export )?\w+=`)

// Try runs a command once, and returns its standard output and standard error.
func (t *Terminal) Try(command string) (string, error) {
	ctx, cancel := context.WithTimeout(t.page.tb.Context(), rig.Timeout)
	defer cancel()
	script := command
	if assignment.MatchString(command) {
		script += "\nset -- $?; export -p > ~/variables; exit $1"
	}
	output, err := t.command(ctx, script).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %s: %w\n%s", t.name, command, err, output)
	}
	return string(output), err
}

// Run runs a command that must succeed, and returns its output. It repeats a command that exits with 3.
func (t *Terminal) Run(command string) string {
	t.page.tb.Helper()
	output, err := t.run(command)
	t.page.must(err)
	return output
}

func (t *Terminal) run(command string) (output string, err error) {
	const unreachable = 3
	t.speedUpConnections()
	_ = eventually(func() error { // err has the result
		output, err = t.Try(command)
		if exit := new(exec.ExitError); errors.As(err, &exit) && exit.ExitCode() == unreachable {
			return err
		}
		return nil
	})
	return output, err
}

// Await repeats a command until its output matches a regular expression, and returns that output.
// The exit code is ignored.
func (t *Terminal) Await(command, pattern string) (output string) {
	t.page.tb.Helper()
	t.page.Await(func() error {
		if output, _ = t.Try(command); !regexp.MustCompile(pattern).MatchString(output) {
			return fmt.Errorf("%s: the output of %s lacks %s:\n%s", t.name, command, pattern, output)
		}
		return nil
	})
	return output
}

// Start runs a command as a Process until the test ends.
func (t *Terminal) Start(command string) *Process {
	t.page.tb.Helper()
	if strings.HasPrefix(command, "entente up") {
		command += " --log-level info"
	}
	if strings.HasPrefix(command, "entente up") && !strings.Contains(command, "CODE") {
		command += " --hub-port " + rig.FreePort(t.page.tb) // pages that run at the same time would race for the default port
	}
	p := &Process{Command: command, terminal: t, log: filepath.Join(t.home, fmt.Sprint(t.name, len(t.Processes), ".log"))}
	t.Processes = append(t.Processes, p)
	p.Start()
	return p
}

// Process returns the terminal's latest process whose command contains text.
func (t *Terminal) Process(text string) *Process {
	t.page.tb.Helper()
	for _, p := range slices.Backward(t.Processes) {
		if strings.Contains(p.Command, text) {
			return p
		}
	}
	t.page.tb.Fatalf("%s has started no %q", t.name, text)
	return nil
}

// Process is a long-running command.
type Process struct {
	Command string

	terminal *Terminal
	log      string
	cmd      *exec.Cmd
	exited   chan struct{}
}

var fileFlag = regexp.MustCompile(` (?:-f|--file) (\S+)`)

// Start runs the command again after it has exited, and waits until it is ready, as a person would.
func (p *Process) Start() {
	t, page := p.terminal, p.terminal.page
	page.tb.Helper()
	log, err := os.OpenFile(p.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	page.must(err)
	defer log.Close()
	cmd, exited, earlier := t.command(page.tb.Context(), "exec "+p.Command), make(chan struct{}), len(p.Output())
	cmd.Stdout, cmd.Stderr = log, log
	ready := func() bool { return true }
	switch {
	case strings.HasPrefix(p.Command, "entente agent run"):
		file := "agent.yaml"
		if m := fileFlag.FindStringSubmatch(p.Command); m != nil {
			file = m[1]
		}
		cmd.Env = append(cmd.Env, t.pollSettings(file)...)
		ready = func() bool {
			status, _ := t.Try("entente status --details -f " + file) // it fails while the agent is not ready
			return strings.Contains(status, " connected ")
		}
	case strings.HasPrefix(p.Command, "entente dev"), strings.HasPrefix(p.Command, "entente up"):
		ready = func() bool { return strings.Contains(p.Output()[earlier:], "Ctrl-C") } // the end of the banner
	}
	page.must(cmd.Start())
	p.cmd, p.exited = cmd, exited
	go func() {
		_ = cmd.Wait() // Stop reports the exit code
		close(exited)
	}()
	page.tb.Cleanup(func() { <-exited })
	rig.Until(page.tb, t.name+": "+p.Command+" is ready", func() bool { return !p.Running() || ready() })
	if !p.Running() {
		page.tb.Fatalf("%s: %s: %v", t.name, p.Command, cmd.ProcessState)
	}
}

var (
	connectionsKey = regexp.MustCompile(`(?m)^connections:.*\n(?:(?:[ #].*)?\n)*`)
	connectionName = regexp.MustCompile(`(?m)^  ([\w-]+):`)
)

// pollSettings returns the variables that make the connections in an agent's file poll every Poll.
// They raise the rate limit too, which several bindings would otherwise use up with polls.
func (t *Terminal) pollSettings(file string) (env []string) {
	for _, m := range connectionName.FindAllStringSubmatch(connectionsKey.FindString(t.Read(file)), -1) {
		prefix := "ENTENTE_CONNECTIONS_" + strings.ToUpper(strings.ReplaceAll(m[1], "-", "_"))
		env = append(env, prefix+"_POLL="+Poll.String(), prefix+"_IDLE_POLL="+Poll.String(), prefix+"_RATE=100")
	}
	return env
}

// speedUpConnections is pollSettings for "entente up", whose connections are added while it runs.
func (t *Terminal) speedUpConnections() {
	if !slices.ContainsFunc(t.Processes, func(p *Process) bool { return strings.HasPrefix(p.Command, "entente up") && p.Running() }) {
		return
	}
	old := t.Read("agent.yaml")
	text := old
	for _, m := range connectionName.FindAllStringSubmatch(connectionsKey.FindString(old), -1) {
		for _, setting := range [][2]string{{"poll", Poll.String()}, {"idle_poll", Poll.String()}, {"rate", "100"}} {
			var err error
			text, err = yamlfile.Set(text, setting[1], "connections", m[1], setting[0])
			t.page.must(err)
		}
	}
	if text != old {
		t.Write("agent.yaml", text)
		t.Run("entente agent reload")
	}
}

// Output returns what the process has printed in all its runs.
func (p *Process) Output() string { return rig.ReadFile(p.terminal.page.tb, p.log) }

// Running reports whether the process has not exited.
func (p *Process) Running() bool {
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

// Stop presses Ctrl-C, and waits until the process has exited with 0.
func (p *Process) Stop() {
	p.terminal.page.tb.Helper()
	if p.signal(syscall.SIGINT); !p.cmd.ProcessState.Success() {
		p.terminal.page.tb.Fatalf("%s after Ctrl-C: %v", p.Command, p.cmd.ProcessState)
	}
}

// Kill ends the process with SIGKILL, and waits until it has exited.
func (p *Process) Kill() { p.signal(syscall.SIGKILL) }

func (p *Process) signal(signal syscall.Signal) {
	p.terminal.page.must(syscall.Kill(-p.cmd.Process.Pid, signal))
	rig.Until(p.terminal.page.tb, p.Command+" has exited", func() bool { return !p.Running() })
}
