package agentcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/run/datadir"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/daemon"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	hubconfig "github.com/entente-sync/entente/hub/config"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// initFlags are the flags of "entente agent init".
type initFlags struct {
	tokenFile, recoveryFile, dir, file, copyFrom string
	rejoin, rekey, replaceKeys                   bool
	save                                         cmdutil.SaveFlag

	// These go into the config file.
	template   config.AgentTemplate
	connection config.ConnectionTemplate
	connector  string
	keySource  string
	options    []string

	isNew       bool // the config file did not exist
	savesInside bool // the file of --save is in the agent's directory
}

// The flags that set a connection besides --connector and --url, and those that apply only to a new file.
var (
	accountFlags = []string{"auth", "username", "client-id", "auth-url", "token-url", "option", "allow-private"}
	newFileFlags = []string{"hub", "proxy", "proxy-user", "proxy-password-file", "websocket-ca", "metrics"}
)

// initResult is the structured output of "entente agent init".
type initResult struct {
	Site        string `json:"site"`
	Agent       string `json:"agent"`
	File        string `json:"file"`
	SecretFile  string `json:"secret_file,omitempty"`
	Fingerprint string `json:"fingerprint"`
	RecoveryKey string `json:"recovery_key,omitempty"` // not with --save, and only if it is new or was given
}

func newAgentInit() *cobra.Command {
	var f initFlags
	c := cmdutil.NewCommand("init [TOKEN]", "Join a hub with a token, and write agent.yaml",
		`Join a hub with a token from its operator ("entente hub token create --site SITE"). This creates the
agent's keys on this machine, gets a certificate that renews itself, writes a commented agent.yaml and
prints the recovery key. With --connector and --url, the file includes a connection to that system.
Without them, connect your system in a browser: run the agent, and then "entente console".

An existing config file keeps its settings; the connection is added if it has none. Existing keys are
replaced only with --rejoin or --rekey. After a disk loss or a theft, pass --recovery-key-file. If the
command fails, run it again with the same token.

Other users of this machine can see arguments. To hide the token from them, use --token-file.`)
	c.RunE = f.run
	flags := c.Flags()
	flags.StringVar(&f.tokenFile, "token-file", "", "file with the token, or - for standard input")
	flags.StringVar(&f.dir, "dir", ".", "directory for "+cmdutil.AgentFile+", the data and the bindings")
	flags.StringVarP(&f.file, "file", "f", "", "the agent's config file (default: "+cmdutil.AgentFile+" in --dir)")
	flags.StringVar(&f.copyFrom, "copy-from", "", "directory with a prepared config file and bindings; it is copied unless the config file exists")
	flags.StringVar(&f.recoveryFile, "recovery-key-file", "", "file with the recovery key of an agent whose disk was lost or stolen, or - for standard input")
	flags.StringVar(&f.keySource, "encryption-key-from", "", keySourceUsage)
	flags.BoolVar(&f.rejoin, "rejoin", false, "replace only the TLS key of an existing agent; partners notice nothing")
	flags.BoolVar(&f.rekey, "rekey", false, "after a theft, also replace the keys that partners know; needs --recovery-key-file")
	flags.BoolVar(&f.replaceKeys, "replace-keys", false, "join with other keys than the last time; existing pacts accept only keys from the recovery key")
	flags.StringVar(&f.connector, "connector", "", "connector of the first system; see entente connector list")
	flags.StringVar(&f.connection.URL, "url", "", "base address of the system")
	flags.StringVar((*string)(&f.connection.Method), "auth", "", "authentication method (default: the connector's first)")
	flags.StringVar(&f.connection.Username, "username", "", "user name of the system's account, for the method basic")
	flags.StringVar(&f.connection.ClientID, "client-id", "", "OAuth client ID, or ID of the app")
	flags.StringVar(&f.connection.AuthURL, "auth-url", "", "OAuth authorization endpoint (default: the vendor's)")
	flags.StringVar(&f.connection.TokenURL, "token-url", "", "OAuth token endpoint (default: the vendor's)")
	flags.StringArrayVar(&f.options, "option", nil, "NAME=VALUE of a connector option (repeatable)")
	flags.BoolVar(&f.connection.AllowPrivate, "allow-private", false, "allow the system's host name to resolve to a private address")
	flags.StringArrayVar(&f.template.Addresses, "hub", nil, "HOST:PORT or wss:// URL of the hub (repeatable; default: the addresses in the token)")
	flags.StringVar(&f.template.ProxyURL, "proxy", "", "URL of an HTTP proxy through which to reach the hub (default: HTTPS_PROXY)")
	flags.StringVar(&f.template.ProxyUsername, "proxy-user", "", "user name for --proxy")
	flags.StringVar(&f.template.ProxyPasswordFile, "proxy-password-file", "", "file with the password for --proxy")
	flags.StringVar(&f.template.WebSocketCA, "websocket-ca", "", "PEM file with the CA of a proxy or load balancer that terminates TLS")
	cmdutil.AddMetricsFlag(c, &f.template.Metrics, "127.0.0.1:9444")
	c.MarkFlagsMutuallyExclusive("dir", "file")
	f.save.Add(c, "recovery key")
	cmdutil.AddIfNeededFlag(c, "the agent has its config file and keys")
	c.MarkFlagsMutuallyExclusive("rejoin", "rekey", "if-needed")
	c.MarkFlagsRequiredTogether("connector", "url")
	c.MarkFlagsRequiredTogether("proxy-user", "proxy-password-file")
	cmdutil.CompleteFlag(c, "connector", func() []string {
		specs, _ := all.Specs() // an error means no completions
		return lists.SortedKeys(specs)
	})
	render.AddOutputFlag(c)
	return c
}

// run checks everything that it can before it uses the token, and writes the config file last.
func (f *initFlags) run(c *cobra.Command, args []string) error {
	o, err := f.joinOptions(c, args)
	if err != nil {
		return err
	}
	if c.Flag("dir").Changed {
		f.file = filepath.Join(f.dir, cmdutil.AgentFile)
	} else if f.file == "" {
		f.file = cmdutil.DefaultFile(cmdutil.AgentFile)
	}
	f.file = cmdutil.AgentFileAt(f.file)
	if _, err := os.Stat(f.file); err != nil {
		if f.copyFrom != "" {
			err = f.copyFiles()
		} else {
			err = cmdutil.CheckDir("--dir", filepath.Dir(f.file))
		}
		if err != nil {
			return err
		}
	}
	text, settings, err := f.prepareFile(c, o.Token)
	if err != nil {
		return err
	}
	if cmdutil.IfNeeded(c) {
		if creds, err := credentials.Load(settings.Dir, settings.Secrets.Key); err == nil && text == nil && creds.Agent == o.Token.Agent {
			return render.Done(c, fmt.Sprintf("agent %s/%s has joined already, so nothing was changed", creds.Agent.Site, creds.Agent.Name), "", nil)
		}
	}
	switch exists, err := f.save.Check(c); {
	case err != nil:
		return err
	case exists:
		return render.Usagef("--save: %s exists and may hold another recovery key; choose another file", f.save.Path)
	}
	if f.savesInside = f.save.Path != "" && settings.Secrets.IsInside(f.save.Path); f.savesInside && settings.Secrets.Key != nil {
		return render.Usagef("--save: %s is inside the agent's directory, so a copy of that would open all that the encryption protects; choose a file elsewhere", f.save.Path)
	}
	if err := checkJoin(c.Context(), f.file, settings, &o); err != nil {
		return err
	}
	if err := f.makeDirs(settings.Dir); err != nil {
		return err
	}
	o.Hub, o.AtRest = settings.Hub, settings.Secrets.Key
	creds, err := credentials.Join(c.Context(), settings.Dir, o)
	if err != nil {
		return err
	}
	fingerprint := creds.Identity().Public().Fingerprint().String()
	action := "join"
	if f.rekey {
		action = "rekey"
	}
	audit.New(settings.Dir, cmdutil.WarningLogger(c), time.Now).Record(daemon.CurrentUser(), action, "", "fingerprint", fingerprint)
	result := initResult{Site: string(creds.Agent.Site), Agent: string(creds.Agent.Name), File: f.file, Fingerprint: fingerprint}
	if creds.Recovery.HasOffline() {
		result.RecoveryKey = creds.Recovery.Encode()
	} else {
		f.save.Path = ""
	}
	if err := f.finish(&result, text); err != nil {
		if result.RecoveryKey != "" { // there is no other copy
			fmt.Fprintln(c.OutOrStdout(), "recovery key: "+result.RecoveryKey+"\n"+recoveryAdvice)
		}
		return fmt.Errorf("the agent has joined, but its files were not written; keep the recovery key, and run this command again without --save: %w", err)
	}
	return f.report(c, result)
}

const recoveryAdvice = "Store the recovery key away from this machine, such as in a password manager. The agent keeps no copy, and you need it if this disk is lost or stolen."

// finish moves the recovery key from r to the file of --save, and writes the config file unless text is nil.
func (f *initFlags) finish(r *initResult, text []byte) error {
	if f.save.Path != "" {
		if err := f.save.Write(r.RecoveryKey); err != nil {
			return err
		}
		r.RecoveryKey = ""
	}
	if text == nil {
		return nil
	}
	return f.writeFiles(text)
}

// copyFiles creates the config file's directory as a private copy of f.copyFrom. The directory appears
// only when it is complete.
func (f *initFlags) copyFiles() error {
	dir := filepath.Dir(f.file)
	if _, err := os.Stat(filepath.Join(f.copyFrom, filepath.Base(f.file))); err != nil {
		return render.Usagef("--copy-from: %w", err)
	}
	if _, err := os.Lstat(dir); err == nil {
		return render.Usagef("--copy-from: %s exists; choose a new directory with --dir", dir)
	}
	temp := dir + ".partial"
	if err := os.RemoveAll(temp); err != nil {
		return err
	}
	if err := atomicfile.MakePrivateDir(temp); err != nil {
		return err
	}
	if err := os.CopyFS(temp, os.DirFS(f.copyFrom)); err != nil {
		return fmt.Errorf("--copy-from: %w", err)
	}
	return atomicfile.Replace(temp, dir)
}

// joinOptions reads the token and the recovery key.
func (f *initFlags) joinOptions(c *cobra.Command, args []string) (o credentials.JoinOptions, err error) {
	text := cmdutil.OptionalArg(args, 0)
	switch {
	case (len(args) == 1) == (f.tokenFile != ""):
		return o, render.Usagef("give the token either as an argument or with --token-file")
	case f.tokenFile == "-" && f.recoveryFile == "-":
		return o, render.Usagef("only one of --token-file and --recovery-key-file can be standard input")
	case f.tokenFile != "":
		if text, err = cmdutil.ReadSecret(c, f.tokenFile); err != nil {
			return o, render.Usagef("--token-file: %w", err)
		}
	}
	if o.Token, err = agenttoken.Parse(text); err != nil {
		return o, render.UsageError(err)
	}
	o.ReplaceKeys = f.replaceKeys
	if f.rejoin {
		o.Mode = credentials.JoinAgain
	} else if f.rekey {
		o.Mode = credentials.JoinRekey
	}
	if f.recoveryFile == "" {
		return o, nil
	}
	if text, err = cmdutil.ReadSecret(c, f.recoveryFile); err != nil {
		return o, render.Usagef("--recovery-key-file: %w", err)
	}
	recovery, err := credentials.ParseRecovery(cmdutil.PickKey(text, cmdutil.AgentKeyPrefix))
	if err != nil {
		return o, render.Usagef("--recovery-key-file: %w", err)
	}
	o.Recovery = &recovery
	return o, nil
}

// prepareFile returns the settings of the config file, and its new text, or nil if it stays as it is.
func (f *initFlags) prepareFile(c *cobra.Command, token agenttoken.Token) (text []byte, settings *config.JoinSettings, err error) {
	text, err = os.ReadFile(f.file)
	if f.isNew = errors.Is(err, fs.ErrNotExist); !f.isNew {
		if err != nil {
			return nil, nil, err
		}
		before := string(text)
		if text, err = f.withKeySource(text); err != nil {
			return nil, nil, err
		}
		if settings, err = config.ParseJoinSettings(f.file, text, nil); err != nil {
			return nil, nil, err
		}
		if f.connector == "" || settings.HasConnections {
			if string(text) == before {
				text = nil
			}
			return text, settings, nil
		}
	}
	specs, err := all.SpecsFor(f.file)
	if err != nil {
		return nil, nil, err
	}
	if err := f.setConnection(c, specs); err != nil {
		return nil, nil, err
	}
	if f.isNew {
		text, err = f.newFile(token)
	} else if text, err = f.connection.AddTo(text); err != nil {
		err = render.Usagef("%s: %w", f.file, err)
	}
	if err != nil {
		return nil, nil, err
	}
	if settings, err = config.ParseJoinSettings(f.file, text, specs); err != nil {
		return nil, nil, fmt.Errorf("%w\nThe flags make an invalid file, so it was not written and the token was not used", err)
	}
	return text, settings, nil
}

// newFile returns the text of a new config file.
func (f *initFlags) newFile(token agenttoken.Token) (text []byte, err error) {
	t := &f.template
	t.Agent, t.Dir = token.Agent, "data"
	if name := filepath.Base(f.file); name != cmdutil.AgentFile { // several agents may share a directory
		t.Dir = strings.TrimSuffix(name, filepath.Ext(name)) + "-data"
	}
	if len(t.Addresses) == 0 {
		t.Addresses = token.Addresses
	}
	for _, path := range []*string{&t.ProxyPasswordFile, &t.WebSocketCA} {
		if *path == "" {
			continue
		}
		if *path, err = filepath.Abs(*path); err != nil {
			return nil, err
		}
	}
	return f.withKeySource(t.Text())
}

// withKeySource applies --encryption-key-from to the text of the config file.
func (f *initFlags) withKeySource(text []byte) ([]byte, error) {
	if f.keySource == "" {
		return text, nil
	}
	return config.SetKeySource(f.file, text, f.keySource)
}

// setConnection sets the template's connection, if the flags describe one.
func (f *initFlags) setConnection(c *cobra.Command, specs map[string]connectors.Spec) error {
	t := &f.template
	if f.connector == "" {
		for _, name := range accountFlags {
			if c.Flag(name).Changed {
				return render.Usagef("--%s needs --connector and --url", name)
			}
		}
		return nil
	}
	spec, ok := specs[f.connector]
	if !ok {
		return render.Usagef("--connector: unknown connector %q; %s", f.connector, yamlfile.DidYouMean(f.connector, lists.SortedKeys(specs)))
	}
	t.Connection = &f.connection
	t.Connection.Spec, t.Connection.Options = spec, map[string]string{}
	for _, option := range f.options {
		name, value, ok := strings.Cut(option, "=")
		if !ok || strings.ContainsAny(value, "\r\n") {
			return render.Usagef("--option: want NAME=VALUE on one line")
		}
		t.Connection.Options[name] = value
	}
	if err := t.Connection.Check(); err != nil {
		return render.UsageError(err)
	}
	return nil
}

// checkJoin returns an error if new credentials would not fit the agent's file, process or store.
func checkJoin(ctx context.Context, file string, settings *config.JoinSettings, o *credentials.JoinOptions) error {
	if have, want := settings.Agent, o.Token.Agent; have != want {
		return render.Usagef("%s is the file of agent %s/%s, but the token is for %s/%s; choose another directory with --dir", file, have.Site, have.Name, want.Site, want.Name)
	}
	hubFile := filepath.Join(filepath.Dir(file), cmdutil.HubFile)
	if socket, err := hubconfig.HubSocket(hubFile); err == nil && filepath.Clean(socket) == filepath.Clean(settings.AdminSocket) {
		return render.Usagef("this is the directory of a hub (%s), and an agent needs its own; choose one with --dir", hubFile)
	}
	if conn, err := adminrpc.Dial(ctx, settings.AdminSocket); err == nil {
		_ = conn.Close()
		return render.Usagef("the agent is running on %s; stop it first", settings.AdminSocket)
	}
	if o.Recovery == nil && datadir.HasStore(settings.Dir) && !credentials.Exist(settings.Dir) {
		return render.Usagef("%s has a store, but no keys; pass its recovery key with --recovery-key-file, or choose another directory with --dir", settings.Dir)
	}
	return nil
}

// makeDirs checks the data directory. On Windows, it also makes it and a new directory for the config
// file private, which elsewhere happens as the files are written.
func (f *initFlags) makeDirs(dataDir string) error {
	if err := cmdutil.CheckDir(f.file+": /dir", dataDir); err != nil {
		return err
	}
	if runtime.GOOS != "windows" {
		return nil
	}
	if _, err := os.Stat(filepath.Dir(f.file)); err != nil {
		if err := atomicfile.MakePrivateDir(filepath.Dir(f.file)); err != nil {
			return err
		}
	}
	return atomicfile.MakePrivateDir(dataDir)
}

// writeFiles creates the config file, the directory for bindings and an empty, private file for the
// credential.
func (f *initFlags) writeFiles(text []byte) error {
	dir := filepath.Dir(f.file)
	if err := atomicfile.MakeDirs(dir, config.BindingsDir); err != nil {
		return err
	}
	if path, _ := f.secretFile(); path != "" {
		if err := atomicfile.MakePrivateDir(filepath.Dir(path)); err != nil {
			return err
		}
		secret, err := os.OpenFile(path, os.O_CREATE|os.O_RDONLY, 0o600)
		if err != nil {
			return err
		}
		if err := secret.Close(); err != nil {
			return err
		}
	}
	if !f.isNew {
		return atomicfile.Rewrite(f.file, text)
	}
	return atomicfile.WriteFile(f.file, text)
}

// secretFile returns the path of the file for the credential, or "", and what belongs into it.
func (f *initFlags) secretFile() (path, content string) {
	if f.template.Connection != nil {
		path, content = f.template.Connection.SecretFile()
	}
	if path == "" {
		return "", ""
	}
	return filepath.Join(filepath.Dir(f.file), path), content
}

// report prints the recovery key and the next steps.
func (f *initFlags) report(c *cobra.Command, r initResult) error {
	var selector, content string
	if f.file != cmdutil.DefaultFile(cmdutil.AgentFile) {
		selector = " -f " + render.Quote(f.file)
	}
	summary, next := fmt.Sprintf("joined the hub as %s/%s", r.Site, r.Agent), "entente agent run"+selector
	r.SecretFile, content = f.secretFile()
	if render.Structured(c) {
		return render.Done(c, summary, next, r)
	}
	lines := []string{summary, f.describeFile(c), "fingerprint: " + r.Fingerprint}
	if r.RecoveryKey == "" && f.save.Path == "" {
		lines = append(lines, "The recovery key is unchanged. It cannot be shown again, because the agent keeps no copy.")
	} else {
		lines = append(lines, "recovery key: "+cmp.Or(r.RecoveryKey, "in "+f.save.Path), recoveryAdvice)
	}
	if f.savesInside && f.save.Path != "" {
		lines = append(lines, exposedRecoveryKey(f.save.Path))
	}
	if f.rekey {
		lines = append(lines, "It replaces the old recovery key. Your partners must accept the new fingerprint before their pacts sync again.")
	}
	switch {
	case r.SecretFile != "":
		lines = append(lines, fmt.Sprintf("Before the next step, put the %s of your %s account into %s.", content, f.connection.Spec.Title, r.SecretFile))
	case f.isNew && f.connector == "":
		lines = append(lines, "Once the agent runs, connect your system in a browser with: entente console"+selector)
	}
	if f.template.Connection != nil && f.connection.NeedsLogin() {
		next = "entente agent login " + f.connector + selector
	}
	return render.Done(c, strings.Join(lines, "\n"), next, r)
}

// describeFile returns a line about the config file, which names the flags that had no effect.
func (f *initFlags) describeFile(c *cobra.Command) string {
	if f.isNew {
		return "wrote " + f.file
	}
	line, unused := "added connection "+f.connector+" to "+f.file, newFileFlags
	if f.template.Connection == nil {
		line, unused = "kept "+f.file+" as it is", slices.Concat([]string{"connector", "url"}, accountFlags, newFileFlags)
	}
	if f.keySource != "" {
		line += ", except for encryption_key_from"
	}
	var ignored []string
	for _, name := range unused {
		if c.Flag(name).Changed {
			ignored = append(ignored, "--"+name)
		}
	}
	if len(ignored) > 0 {
		line += "; ignored " + strings.Join(ignored, ", ") + ", so edit the file to change those settings"
	}
	return line
}
