// Package upcmd implements "entente up", which runs a hub of one node, an agent and its console from one directory, and
// "entente backup" and "entente restore" for that directory.
//
// The directory is that of an ordinary agent. It also has an ordinary hub in the subdirectory hub, and their backups.
// This package only creates those files and starts both programs, so all other commands work on them. A directory that
// was set up with a partner's code or a hub's token has no hub.
//
// Within cmd/entente, it may import agentcmd, cmdutil, daemon, display, hubcmd and render.
package upcmd

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/agent/run/datadir"
	"github.com/entente-sync/entente/cmd/entente/cli/agentcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/hubcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/daemon"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// Paths below the directory.
const (
	hubDir     = cmdutil.UpHubDir
	hubFile    = hubDir + "/" + cmdutil.HubFile
	dataDir    = "data"
	backupsDir = "backups"
	// recipientFile has the public key for the backup of the settings. It is read only if there is no hub.
	recipientFile = "backups.pub"
	// unfinishedFile exists while the directory is set up or restored. Nothing has synced by then, so the next start
	// begins again.
	unfinishedFile = ".unfinished"
	// restoreFile has the restoreRecord of a directory that "entente restore" has set up.
	restoreFile = ".restore"
)

// The names of a new agent.
const (
	defaultSite = string(model.UnnamedSite)
	agentName   = "main"
)

// up is one run of the command.
type up struct {
	dir, site                 string
	restoreFrom, recoveryFile string
	// hubPort is 0 unless --hub-port is given.
	hubPort   int
	container bool
	paused    bool
	// install is --install-service, and isService is true in the process that the service manager has started.
	install, isService bool
	// isRestored means that some systems had not run since a restore when this process started.
	isRestored bool
	// codeText is a partner's invitation code, or empty.
	codeText string
	code     pacts.Code
	// tokenFile has a token from a hub's operator. It is read only for a new setup.
	tokenFile string

	out    io.Writer
	log    *slog.Logger
	record cmdutil.RecordFlag
	node   *hubcmd.Node // nil if the agent uses another hub
	// metrics is shared by the agent and the hub, so that one port serves both.
	metrics *prometheus.Registry
	// backupFailure holds the error of the last backup, or nil.
	backupFailure atomic.Pointer[error]
}

// New returns "entente up".
func New() *cobra.Command {
	var u up
	c := cmdutil.NewCommand("up [CODE]", "Run Entente on this machine, and print the link to its console",
		`Run Entente, and print the link to its web console. It listens only on this machine. The first run sets up the
directory, and writes a recovery file for you to keep. Later runs continue. The other commands work in the same
directory.

If a partner has invited you, give its CODE, or - to read that from standard input. The link then opens
the invitation. In an empty directory, Entente connects to your partner's, and gets your name from the code.

Every hour, an encrypted backup is written to the subdirectory backups. Copy that to another machine. If
this one is lost, pass the copy and the recovery file to entente restore.`)
	c.Args = cobra.ArbitraryArgs // an e-mail program may have wrapped the code
	c.PreRunE = u.readCode
	u.addCommon(c)
	flags := c.Flags()
	flags.StringVar(&u.site, "site", defaultSite, "at the first run, your company's short name, which partners and the bylines of comments show")
	flags.StringVar(&u.tokenFile, "token-file", "", "at the first run, join an existing hub with the token in this file, instead of running a hub")
	flags.BoolVar(&u.container, "container", false, "at the first run, put the console on port 7490 of all interfaces; publish that only as 127.0.0.1:7490")
	flags.BoolVar(&u.paused, "paused", false, "start with all systems paused, also those that you add, until entente sync resume --all")
	c.MarkFlagsMutuallyExclusive("paused", "install-service")
	return agentcmd.WithServiceFlag(c)
}

// NewRestore returns "entente restore".
func NewRestore() *cobra.Command {
	var u up
	c := cmdutil.NewCommand("restore BACKUPS --recovery-key-file FILE", "Set up Entente from a backup, and run it",
		`Set up a new directory from a backup, and then run Entente as entente up does. BACKUPS is a copy of the subdirectory
backups, or a result of entente backup. Make sure that the old installation is stopped. Each system stays paused until
you resume it. If the restore fails, correct the cause, and run the same command again.

For a separately operated hub, use entente hub backup restore.`)
	c.PreRunE = func(_ *cobra.Command, args []string) error {
		u.restoreFrom = filepath.Clean(args[0])
		return nil
	}
	u.addCommon(c)
	c.Flags().StringVar(&u.recoveryFile, "recovery-key-file", "", "the recovery file that the first run of entente up wrote")
	cmdutil.RequireFlag(c, "recovery-key-file")
	return agentcmd.WithServiceFlag(c)
}

// addCommon makes c run Entente, and adds the flags for that.
func (u *up) addCommon(c *cobra.Command) {
	var logs cmdutil.LogFlags
	c.RunE = func(c *cobra.Command, _ []string) (err error) {
		if u.log, err = logs.Logger(c.ErrOrStderr()); err != nil {
			return err
		}
		u.out, u.isService = c.OutOrStdout(), c.Flag("service").Changed
		u.metrics = cmdutil.NewRegistry()
		if u.install {
			return u.explainRestore(u.installService(c))
		}
		return u.explainRestore(u.run(c, u.runAgent))
	}
	flags := c.Flags()
	flags.StringVar(&u.dir, "dir", ".", "directory for the configuration, the data and the backups")
	flags.IntVar(&u.hubPort, "hub-port", 0, "the port for partners, which is remembered (default: 7443, or another that is free at the first run)")
	flags.BoolVar(&u.install, "install-service", false, "run as a service of systemd or Windows, now and after each restart of the machine")
	logs.Add(c, "warn")
	u.record.Add(c)
	c.MarkFlagsMutuallyExclusive("record-http", "install-service")
}

func (u *up) readCode(c *cobra.Command, args []string) (err error) {
	if len(args) == 0 {
		return nil
	}
	if u.tokenFile != "" {
		return render.Usagef("--token-file takes no invitation code; start with the token, and then paste the code into the console")
	}
	if u.codeText = strings.Join(args, ""); u.codeText == "-" {
		if u.codeText, err = cmdutil.ReadSecret(c, "-"); err != nil {
			return err
		}
	}
	u.code, err = pacts.ParseCode(u.codeText)
	return err
}

func (u *up) path(name string) string { return filepath.Join(u.dir, filepath.FromSlash(name)) }

func (u *up) has(name string) bool {
	_, err := os.Lstat(u.path(name))
	return err == nil
}

// run sets up the directory if necessary, and calls agent while the hub runs. Its argument is nil if there is no hub.
func (u *up) run(c *cobra.Command, agent func(context.Context, daemon.OwnHub) error) error {
	if u.hubPort < 0 || u.hubPort > math.MaxUint16 {
		return render.Usagef("--hub-port: a port is a number from 1 to 65535")
	}
	if err := cmdutil.CheckDir("--dir", u.dir); err != nil {
		return err
	}
	if err := atomicfile.MakeDirs(u.dir); err != nil {
		return err
	}
	release, err := badgerdir.Lock(u.dir)
	if errors.Is(err, badgerdir.ErrLocked) {
		return render.Usagef("entente up is already running in this directory; for a new link to its console, run entente console there")
	} else if err != nil {
		return err
	}
	defer func() { _ = release() }() // the end of the process releases it too
	if err := u.upgrade(c.Context()); err != nil {
		return err
	}
	enroll, err := u.prepare(c)
	if err != nil {
		return err
	}
	u.isRestored = datadir.IsRestored(u.path(dataDir))
	if !u.has(hubFile) { // the agent uses another hub
		return agent(c.Context(), nil)
	}
	if err := u.preparePort(); err != nil {
		return err
	}
	if u.install && enroll == nil { // under sudo, the hub would leave files that its owner cannot change
		return nil
	}
	settings, err := u.joinSettings()
	if err != nil {
		return err
	}
	u.node, err = hubcmd.OpenNode(c.Context(), u.path(hubFile), &hubcmd.OwnAgent{Site: settings.Agent.Site, Metrics: u.metrics}, u.log.With("role", "hub"))
	if err != nil {
		return err
	}

	// The hub stops last, so that the agent can finish its writes.
	group, ctx := errgroup.WithContext(c.Context())
	hubCtx, stopHub := context.WithCancel(context.WithoutCancel(ctx))
	group.Go(func() error { return u.node.Run(hubCtx) })
	group.Go(func() error {
		defer stopHub()
		if enroll != nil {
			if err := u.joinOwnHub(ctx, enroll); err != nil {
				return err
			}
		}
		return agent(ctx, &ownHub{u})
	})
	return group.Wait()
}

// runAgent runs the agent and its console until ctx ends. hub may be nil.
func (u *up) runAgent(ctx context.Context, hub daemon.OwnHub) error {
	recorder, err := u.record.Start(u.log)
	if err != nil {
		return render.EnvironmentError(err)
	}
	defer u.record.Report(u.out)
	tasks := []func(context.Context) error{u.backUpSettings}
	if !u.isService { // its output is a log, where a login link does not belong
		tasks = append(tasks, u.announce)
	}
	return agentcmd.RunAgent(ctx, daemon.Options{
		File: u.path(cmdutil.AgentFile), Paused: u.paused, OwnHub: hub, Tasks: tasks, Problems: u.backupProblems, Started: u.prepareForGit,
		Runtime: config.Runtime{Log: u.log, Metrics: u.metrics, Recorder: recorder},
	})
}
