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
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/daemon"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	defaultServiceName  = "entente-agent"
	serviceStartTimeout = 2 * time.Minute
)

var serviceName = regexp.MustCompile(`^[A-Za-z0-9][\w.-]{0,79}$`)

// serviceFlags select a service and its agent.
type serviceFlags struct{ name, file string }

func newService() *cobra.Command {
	return cmdutil.NewGroup("service", "Run an agent as a service of Windows or systemd",
		`Run an agent as a service. On Windows, these commands need a terminal that runs as administrator. On Linux, root
gets a system service, and every other user a service of their own. The deb and rpm packages have the unit
entente-agent already. For a directory of entente up, use entente up --install-service, and here --name `+daemon.UpServiceName+".",
		newServiceCommand("install", "Register the agent as a service",
			`Register the agent as a service that starts with the machine and restarts after a failure. On Windows, it runs
under its own account, which may change the data directory and the whole directory of the agent's file, and logs
to the Application event log. On Linux, it runs as the owner of the data directory, and logs to the journal.`, (*serviceFlags).install),
		newServiceCommand("uninstall", "Stop and remove the service", "Stop and remove the service. The agent's files and data stay.", (*serviceFlags).uninstall),
		newServiceCommand("start", "Start the service", "Start the service, and wait until the agent responds or has failed.", (*serviceFlags).start),
		newServiceCommand("stop", "Stop the service", "Stop the service, and wait until the agent has finished its writes.", (*serviceFlags).stop),
		newServiceCommand("status", "Show whether the service is running",
			"Show whether the service is running. The exit code is 3 if it is not. To see whether it syncs, run entente status.", (*serviceFlags).status))
}

func newServiceCommand(use, short, long string, run func(*serviceFlags, *cobra.Command) error) *cobra.Command {
	var f serviceFlags
	c := cmdutil.NewCommand(use, short, long)
	c.RunE = func(c *cobra.Command, _ []string) error {
		if !serviceName.MatchString(f.name) {
			return render.Usagef("--name: use letters, digits, '.', '_' and '-'")
		}
		return run(&f, c)
	}
	cmdutil.AddAgentFileFlag(c, &f.file)
	c.Flags().StringVar(&f.name, "name", defaultServiceName, "name of the service; each agent on a machine needs its own")
	render.AddOutputFlag(c)
	return c
}

// explain adds a code and the next step to an error of package daemon, which may be nil.
func (f *serviceFlags) explain(err error) error {
	if err == nil {
		return nil
	}
	e := adminrpc.Unavailablef("agent.service", "service %s: %v", f.name, err)
	switch {
	case errors.Is(err, daemon.ErrNoServiceManager):
		return render.Usagef("%w; elsewhere, let a process manager run entente agent run or entente up", err)
	case errors.Is(err, daemon.ErrNotInstalled):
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

// load validates the agent's files, whose errors the service could report only in the event log.
func (f *serviceFlags) load() (*config.Agent, error) {
	specs, err := all.SpecsFor(f.file)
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
	err = f.register(daemon.Installation{
		Args:      []string{"agent", "run", "-f", loaded.Config.File, "--service", f.name},
		ConfigDir: dir, PrivateDirs: []string{loaded.Config.Dir, filepath.Join(dir, config.SecretsDir)},
	})
	if err != nil {
		return err
	}
	return render.Done(c, "installed service "+f.name, f.command("start"), nil)
}

func (f *serviceFlags) register(in daemon.Installation) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	// An administrator would later run what the service has put there. A user's own service has that user's rights anyway.
	if inside, err := filepath.Rel(in.ConfigDir, program); err == nil && filepath.IsLocal(inside) && os.Geteuid() <= 0 {
		return render.Usagef("the service could replace %s, because it may change all files in %s; move the program or the agent's files", program, in.ConfigDir)
	}
	return f.explain(daemon.InstallService(f.name, in))
}

// InstallUpService installs and starts the service of "entente up", and waits until the agent of file responds.
func InstallUpService(ctx context.Context, file string, in daemon.Installation) error {
	f := serviceFlags{name: daemon.UpServiceName, file: file}
	loaded, err := f.load()
	if err != nil {
		return err
	}
	if err := f.register(in); err != nil {
		return err
	}
	return f.startAgent(ctx, loaded.Config.AdminSocket)
}

func (f *serviceFlags) uninstall(c *cobra.Command) error {
	if err := daemon.UninstallService(f.name); err != nil {
		return f.explain(err)
	}
	return render.Done(c, "removed service "+f.name+"; the agent's files and data are unchanged", "", nil)
}

func (f *serviceFlags) start(c *cobra.Command) error {
	loaded, err := f.load()
	if err != nil {
		return err
	}
	if err := f.startAgent(c.Context(), loaded.Config.AdminSocket); err != nil {
		return err
	}
	return render.Done(c, "service "+f.name+" is running", "entente status -f "+render.Quote(f.file), nil)
}

func (f *serviceFlags) startAgent(ctx context.Context, socket string) error {
	running, err := daemon.IsServiceRunning(f.name)
	if err == nil && !running {
		// An agent in a terminal would answer in the service's place.
		err = adminrpc.CheckFree(socket, "agent")
	}
	if err != nil {
		return f.explain(err)
	}
	if err = daemon.StartService(f.name); err == nil {
		err = f.awaitAgent(ctx, socket)
	}
	if err != nil {
		return f.explain(fmt.Errorf("did not start: %w; for the cause, run: %s", err, daemon.ServiceLogCommand(f.name)))
	}
	return nil
}

// awaitAgent waits until the agent responds, and fails if the service ends first.
func (f *serviceFlags) awaitAgent(ctx context.Context, socket string) error {
	ctx, cancel := context.WithTimeout(ctx, serviceStartTimeout)
	defer cancel()
	for retry.Sleep(ctx, 200*time.Millisecond) {
		if _, err := admin.NewClient(socket).Status(ctx); err == nil {
			return nil
		}
		running, err := daemon.IsServiceRunning(f.name)
		if err != nil {
			return err
		}
		if !running {
			return errors.New("the agent exited, and the service manager retries every few seconds")
		}
	}
	return fmt.Errorf("no agent responds on %s yet; check that -f names the service's file", socket)
}

func (f *serviceFlags) stop(c *cobra.Command) error {
	if err := daemon.StopService(f.name); err != nil {
		return f.explain(err)
	}
	return render.Done(c, "service "+f.name+" is stopped", "", nil)
}

func (f *serviceFlags) status(c *cobra.Command) error {
	running, err := daemon.IsServiceRunning(f.name)
	if err == nil && !running {
		err = fmt.Errorf("it is stopped; start it with %s, or see why with: %s", f.command("start"), daemon.ServiceLogCommand(f.name))
	}
	if err != nil {
		return f.explain(err)
	}
	return render.Done(c, "service "+f.name+" is running", "", nil)
}

// WithServiceFlag lets the service manager start a command.
func WithServiceFlag(c *cobra.Command) *cobra.Command {
	var name string
	c.Flags().StringVar(&name, "service", "", "name of the service that this process is; set when the service is installed")
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if name == "" || runtime.GOOS != "windows" {
			return run(c, args)
		}
		err := daemon.RunService(c.Context(), name, func(ctx context.Context, log io.Writer) {
			c.SetContext(ctx)
			c.SetErr(log)
			render.Error(c, run(c, args))
		})
		return (&serviceFlags{name: name}).explain(err)
	}
	return c
}
