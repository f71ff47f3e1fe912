package agentcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/internal/cli/render"
	"github.com/entente-sync/entente/cmd/entente/internal/winservice"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	defaultServiceName  = "entente-agent"
	serviceStartTimeout = 2 * time.Minute
)

var serviceName = regexp.MustCompile(`^[A-Za-z0-9][\w.-]{0,79}$`)

// serviceFlags select a Windows service and its agent.
type serviceFlags struct{ name, file string }

func newService() *cobra.Command {
	return cmdutil.NewGroup("service", "Run an agent as a Windows service",
		"Run an agent as a Windows service. These commands need a terminal that runs as administrator. On Linux, use the\n"+
			"systemd unit entente-agent instead.",
		newServiceCommand("install", "Register the agent as a service",
			"Register the agent as a service that starts with Windows and restarts after a failure. It runs under its own\n"+
				"account, which may change the data directory and the whole directory of the agent's file. It logs to the\n"+
				"Application event log.", (*serviceFlags).install),
		newServiceCommand("uninstall", "Stop and remove the service", "Stop and remove the service. The agent's files and data stay.", (*serviceFlags).uninstall),
		newServiceCommand("start", "Start the service", "Start the service, and wait until the agent responds or has failed.", (*serviceFlags).start),
		newServiceCommand("stop", "Stop the service", "Stop the service, and wait until the agent has finished its writes.", (*serviceFlags).stop),
		newServiceCommand("status", "Show whether the service is running",
			"Show whether the service is running. The exit code is 3 if it is not. To see whether it syncs, run entente status.", (*serviceFlags).status))
}

func newServiceCommand(use, short, long string, run func(*serviceFlags, *cobra.Command) error) *cobra.Command {
	var f serviceFlags
	c := &cobra.Command{Use: use, Short: short, Long: long, Args: cobra.NoArgs, RunE: func(c *cobra.Command, _ []string) error {
		if !serviceName.MatchString(f.name) {
			return render.Usagef("--name: use letters, digits, '.', '_' and '-'")
		}
		if runtime.GOOS != "windows" {
			return f.explain(winservice.ErrUnsupported)
		}
		return run(&f, c)
	}}
	cmdutil.AddAgentFileFlag(c, &f.file)
	c.Flags().StringVar(&f.name, "name", defaultServiceName, "name of the service; each agent on a machine needs its own")
	render.AddOutputFlag(c)
	return c
}

// explain adds a code and the next step to an error of package winservice.
func (f *serviceFlags) explain(err error) error {
	e := adminrpc.Errorf(adminrpc.Unavailable, "agent.service", "service %s: %v", f.name, err)
	switch {
	case errors.Is(err, winservice.ErrUnsupported):
		return render.Usagef("%w; on Linux, run systemctl enable --now entente-agent, and elsewhere let a process manager run entente agent run", err)
	case errors.Is(err, winservice.ErrNotInstalled):
		return e.WithHint("run %s", f.command("install"))
	case errors.Is(err, fs.ErrPermission):
		return e.WithHint("use a terminal that runs as administrator")
	}
	return e
}

// command returns a service command with the same flags.
func (f *serviceFlags) command(verb string) string {
	line := "entente agent service " + verb + " -f " + render.Quote(f.file)
	if f.name != defaultServiceName {
		line += " --name " + f.name
	}
	return line
}

// showLog returns the PowerShell command that prints the service's last events.
func (f *serviceFlags) showLog() string {
	return "Get-WinEvent -ProviderName " + f.name + " -MaxEvents 20 | Format-List TimeCreated, Message"
}

// load validates the agent's files, whose errors the service could report only in the event log.
func (f *serviceFlags) load() (*config.Agent, error) {
	specs, err := all.Specs()
	if err != nil {
		return nil, err
	}
	file, err := filepath.Abs(f.file)
	if err != nil {
		return nil, err
	}
	return config.LoadAgent(file, config.Runtime{Specs: specs, Log: slog.New(slog.DiscardHandler), Metrics: cmdutil.NewRegistry()})
}

func (f *serviceFlags) install(c *cobra.Command) error {
	loaded, err := f.load()
	if err != nil {
		return err
	}
	dir := filepath.Dir(loaded.Config.File)
	program, err := os.Executable()
	if err != nil {
		return err
	}
	if inside, err := filepath.Rel(dir, program); err == nil && filepath.IsLocal(inside) {
		return render.Usagef("the service could replace %s, because it may change all files in %s; move the program or the agent's files", program, dir)
	}
	in := winservice.Installation{
		Args:      []string{"agent", "run", "-f", loaded.Config.File, "--service", f.name},
		ConfigDir: dir, PrivateDirs: []string{loaded.Config.Dir, filepath.Join(dir, config.SecretsDir)},
	}
	if err := winservice.Install(f.name, in); err != nil {
		return f.explain(err)
	}
	return render.Done(c, "installed service "+f.name, f.command("start"), nil)
}

func (f *serviceFlags) uninstall(c *cobra.Command) error {
	if err := winservice.Uninstall(f.name); err != nil {
		return f.explain(err)
	}
	return render.Done(c, "removed service "+f.name+"; the agent's files and data are unchanged", "", nil)
}

func (f *serviceFlags) start(c *cobra.Command) error {
	loaded, err := f.load()
	if err != nil {
		return err
	}
	socket := loaded.Config.AdminSocket
	running, err := winservice.IsRunning(f.name)
	if err == nil && !running {
		// An agent in a terminal would answer in the service's place.
		err = adminrpc.CheckFree(socket, "agent")
	}
	if err != nil {
		return f.explain(err)
	}
	if err = winservice.Start(f.name); err == nil {
		err = f.awaitAgent(c.Context(), socket)
	}
	if err != nil {
		return f.explain(fmt.Errorf("did not start: %w; for the cause, run: %s", err, f.showLog()))
	}
	return render.Done(c, "service "+f.name+" is running", "entente status -f "+render.Quote(f.file), nil)
}

// awaitAgent waits until the agent responds, and fails if the service ends first.
func (f *serviceFlags) awaitAgent(ctx context.Context, socket string) error {
	ctx, cancel := context.WithTimeout(ctx, serviceStartTimeout)
	defer cancel()
	for retry.Sleep(ctx, 200*time.Millisecond) {
		if _, err := admin.NewClient(socket).Status(ctx); err == nil {
			return nil
		}
		running, err := winservice.IsRunning(f.name)
		if err != nil {
			return err
		}
		if !running {
			return errors.New("the agent exited, and Windows retries every 10 seconds")
		}
	}
	return fmt.Errorf("no agent responds on %s yet; check that -f names the service's file", socket)
}

func (f *serviceFlags) stop(c *cobra.Command) error {
	if err := winservice.Stop(f.name); err != nil {
		return f.explain(err)
	}
	return render.Done(c, "service "+f.name+" is stopped", "", nil)
}

func (f *serviceFlags) status(c *cobra.Command) error {
	running, err := winservice.IsRunning(f.name)
	if err == nil && !running {
		err = fmt.Errorf("it is stopped; start it with %s, or see why with: %s", f.command("start"), f.showLog())
	}
	if err != nil {
		return f.explain(err)
	}
	return render.Done(c, "service "+f.name+" is running", "", nil)
}

// withServiceFlag lets the service manager start the command "agent run".
func withServiceFlag(c *cobra.Command) *cobra.Command {
	var name string
	c.Flags().StringVar(&name, "service", "", "name of the Windows service that this process is; set by entente agent service install")
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if name == "" {
			return run(c, args)
		}
		err := winservice.Run(c.Context(), name, func(ctx context.Context, log io.Writer) {
			c.SetContext(ctx)
			c.SetErr(log)
			render.Error(c, run(c, args))
		})
		if err != nil {
			return (&serviceFlags{name: name}).explain(err)
		}
		return nil
	}
	return c
}
