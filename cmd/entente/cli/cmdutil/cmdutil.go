package cmdutil

import (
	"cmp"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/daemon"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/build"
)

// Default names of the configuration files.
const (
	AgentFile = "agent.yaml"
	HubFile   = "hub.yaml"
)

// DefaultFile returns the configuration file to use without a flag: the one in ENTENTE_CONFIG, or
// else name. If the variable is a directory, the file is name in it. For a hub node, see [DefaultHubFile].
func DefaultFile(name string) string {
	path := os.Getenv(FileEnv)
	if path == "" || isDir(path) {
		return filepath.Join(path, name)
	}
	return path
}

// HasDefaultFile reports whether ENTENTE_CONFIG is set, or else whether the default file exists.
func HasDefaultFile(file string) bool {
	_, err := os.Stat(file)
	return os.Getenv(FileEnv) != "" || !errors.Is(err, os.ErrNotExist)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// fileValue is the value of -f. resolve turns the argument, which may be a directory, into a file.
type fileValue struct {
	file    *string
	resolve func(path string) string
}

func (v fileValue) String() string { return *v.file }
func (v fileValue) Type() string   { return "string" }

func (v fileValue) Set(path string) error {
	*v.file = v.resolve(path)
	return nil
}

// NewCommand returns a command that accepts the arguments that use names before its first flag. One in brackets is
// optional. For alternatives or a list, the caller must replace Args.
func NewCommand(use, short, long string) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, Long: long, Args: cobra.NoArgs}
	positional, _, _ := strings.Cut(use, " -")
	if n := strings.Count(positional, " "); n > 0 {
		c.Args = cobra.RangeArgs(n-strings.Count(positional, " ["), n)
	}
	return c
}

// NewGroup returns a command that only groups subcommands.
func NewGroup(use, short, long string, subcommands ...*cobra.Command) *cobra.Command {
	c := NewCommand(use, short, long)
	c.RunE = func(c *cobra.Command, _ []string) error { return c.Help() }
	c.AddCommand(subcommands...)
	return c
}

// AddGroup adds commands to parent, whose help lists them under a title.
func AddGroup(parent *cobra.Command, title string, commands ...*cobra.Command) {
	parent.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, c := range commands {
		c.GroupID = title
		parent.AddCommand(c)
	}
}

// RequireFlag marks an existing flag as required.
func RequireFlag(c *cobra.Command, flag string) { cobra.CheckErr(c.MarkFlagRequired(flag)) }

// CompleteFlag registers the shell completions of an existing flag.
func CompleteFlag(c *cobra.Command, flag string, values func() []string) {
	cobra.CheckErr(c.RegisterFlagCompletionFunc(flag, func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		return values(), cobra.ShellCompDirectiveNoFileComp
	}))
}

// ReadSecret reads a file, or standard input if file is "-". Secrets are never
// passed as arguments, which other users can see.
func ReadSecret(c *cobra.Command, file string) (string, error) {
	const maxBytes = 64 << 10
	in := c.InOrStdin()
	if file != "-" {
		f, err := os.Open(file)
		if err != nil { // not quoted, because the name may be the secret itself
			return "", render.Usagef("cannot open the file: %v; give the name of a file that contains the secret, or - for standard input", errors.Unwrap(err))
		}
		defer f.Close()
		in = f
	}
	b, err := io.ReadAll(io.LimitReader(in, maxBytes))
	return string(b), err
}

// DevSocketDir returns the directory of the admin sockets of "entente dev".
func DevSocketDir() string {
	base := cmp.Or(os.Getenv("XDG_RUNTIME_DIR"), os.TempDir())
	return filepath.Join(base, "entente-dev-"+strconv.Itoa(os.Getuid()))
}

// Software returns the name and version that this binary reports to a hub.
func Software() string { return build.Read().Software() }

// CheckDir returns an error that names setting, a flag or a key, if dir cannot be written or created.
func CheckDir(setting, dir string) error {
	if err := bindingfile.CheckWritableDir(dir); err != nil {
		return adminrpc.Errorf(adminrpc.Denied, "start.directory", "%s: %v", setting, err).WithHint(daemon.AdviceDir)
	}
	return nil
}

// AddYesFlag adds --yes.
func AddYesFlag(c *cobra.Command) { c.Flags().BoolP("yes", "y", false, "do not ask for confirmation") }

// AddDryRunFlag adds --dry-run and its shorthand -n.
func AddDryRunFlag(c *cobra.Command, dryRun *bool, usage string) {
	c.Flags().BoolVarP(dryRun, "dry-run", "n", false, usage)
}

// AddReasonFlag adds --reason, for the site's own audit log.
func AddReasonFlag(c *cobra.Command, reason *string) {
	c.Flags().StringVar(reason, "reason", "", "reason to record in the audit log")
}

// OptionalArg returns args[i], or "" if there are fewer.
func OptionalArg(args []string, i int) string {
	if i < len(args) {
		return args[i]
	}
	return ""
}
