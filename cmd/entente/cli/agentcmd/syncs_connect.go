package agentcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
	"github.com/entente-sync/entente/proto/problem"
)

// sqlitePath matches the argument for an SQLite file, and optionally its tables.
var sqlitePath = regexp.MustCompile(`(?i)^(?:sqlite:)?(.+\.(?:db3?|sqlite3?)|[./].+?)(?::([^/\\]+))?$`)

func newSyncConnect() *cobra.Command {
	var agents selector
	var others, options []string
	var allowPrivate bool
	c := cmdutil.NewCommand("connect NAME", "Connect one of your systems",
		`Test the account of a system, and save it as a connection of the running agent. Nothing is shared yet: give NAME to
entente sync create, or to --from of entente sync invite or entente sync accept.

NAME is a connector, such as jira, or the path of an SQLite file. For a second system of one product, choose any name,
and add --connector. To change a connection, use the console or edit the agent's file. Only that file can set a proxy,
a certificate, a webhook, or an option that runs a program or names a path.`)
	flags := c.Flags()
	given := map[string]*string{ // by setting
		"connector":      flags.String("connector", "", "the product, if NAME is not one; see entente connector list"),
		"url":            flags.String("url", "", "address of the system, or of any of its pages"),
		"auth.username":  flags.String("username", "", "user name of its account"),
		"auth.client_id": flags.String("client-id", "", "OAuth client ID of its account"),
		"auth.method":    flags.String("auth", "", "way to sign in (default: the first that fits the user name and client ID)"),
		"auth.auth_url":  flags.String("auth-url", "", "OAuth authorization endpoint (default: the vendor's)"),
		"auth.token_url": flags.String("token-url", "", "OAuth token endpoint (default: the vendor's)"),
		setup.KeyOwner:   flags.String("owner", "", "`COMPANY` that owns the system, or own; it also changes a system that is connected"),
		"secret_file":    flags.String("secret-file", "", "file with its token or password; - is standard input"),
	}
	flags.StringArrayVar(&others, "set", nil, "any other setting as `KEY=VALUE`, such as poll=30s or options.deployment=datacenter; may be repeated")
	flags.StringArrayVar(&options, "option", nil, "an option of the connector as `NAME=VALUE`; may be repeated")
	flags.BoolVar(&allowPrivate, "allow-private", false, "allow the system's host name to resolve to a private address")
	agents.addFlags(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		settings := map[string]string{}
		if allowPrivate {
			settings["allow_private"] = "true"
		}
		for _, text := range options {
			others = append(others, "options."+text)
		}
		for _, text := range others {
			key, value, ok := strings.Cut(text, "=")
			if !ok {
				return render.Usagef("--set and --option: write KEY=VALUE")
			}
			settings[key] = value
		}
		for key, value := range given {
			if *value != "" {
				settings[key] = *value
			}
		}
		agent, err := agents.session()
		if err != nil {
			return err
		}
		s, err := connect(agent, args[0], settings, false)
		if err == nil && s.side.Owner != "" {
			err = saveOwner(agent, s.side)
		}
		if err != nil {
			return err
		}
		summary := "connected " + s.side.Connection
		if s.wasConnected && s.side.Owner != "" {
			summary = "the owner of " + s.side.Connection + " is now " + setup.CompanyName(s.side.Owner)
		} else if s.wasConnected {
			summary = s.side.Connection + " is connected already, so nothing was changed; to change its account, use the console or edit the agent's file"
		}
		return render.Done(c, summary, "", map[string]string{"name": s.side.Connection})
	}
	return c
}

// saveOwner stores the owner of a side with its connection.
func saveOwner(c *Session, side *adminv1.SetupSide) error {
	list, err := c.ListConnections(c.Ctx, &adminv1.ListConnectionsRequest{})
	if err != nil {
		return err
	}
	resp, err := c.SaveConnection(c.Ctx, &adminv1.SaveConnectionRequest{
		Name: side.Connection, Revision: list.Revision, Settings: map[string]string{setup.KeyOwner: setup.CompanyName(side.Owner)}, SkipTest: true,
	})
	if len(resp.GetProblems()) > 0 {
		return settingError(c.Command, side.Connection, resp.Problems[0])
	}
	return err
}

// accounts has the flags that connect the systems of "sync create". Each value begins with a system's name.
type accounts struct{ urls, usernames, clientIDs, secretFiles, owners, settings []string }

func (a *accounts) addFlags(c *cobra.Command) {
	flags := c.Flags()
	flags.StringArrayVar(&a.urls, "url", nil, "address of a new system, as `NAME=URL`")
	flags.StringArrayVar(&a.usernames, "username", nil, "user name of its account, as `NAME=USER`")
	flags.StringArrayVar(&a.clientIDs, "client-id", nil, "OAuth client ID of its account, as `NAME=ID`")
	flags.StringArrayVar(&a.secretFiles, "secret-file", nil, "file with its token or password, as `NAME=FILE`; - is standard input")
	flags.StringArrayVar(&a.owners, "owner", nil, "the company that owns a system, as `NAME=COMPANY`; for your own, write NAME=own")
	flags.StringArrayVar(&a.settings, "set", nil,
		"any other setting as `NAME.KEY=VALUE`, such as jira.options.deployment=datacenter, eu.connector=jira or csv.scope.key=sku; may be repeated")
}

// settingsOf returns the settings that the flags give to the system of an argument.
func (a *accounts) settingsOf(arg string) map[string]string {
	name, _, _ := strings.Cut(arg, ":")
	settings := map[string]string{}
	for key, values := range map[string][]string{
		"url": a.urls, "auth.username": a.usernames, "auth.client_id": a.clientIDs, "secret_file": a.secretFiles, setup.KeyOwner: a.owners,
	} {
		for _, text := range values {
			if value, ok := strings.CutPrefix(text, name+"="); ok {
				settings[key] = value
			}
		}
	}
	for _, text := range a.settings {
		if setting, ok := strings.CutPrefix(text, name+"."); ok {
			key, value, _ := strings.Cut(setting, "=")
			settings[key] = value
		}
	}
	return settings
}

// system is a connected argument of "sync create".
type system struct {
	connector    *adminv1.ConnectorInfo
	side         *adminv1.SetupSide
	scope        string // as given after the colon
	isEmptyFile  bool
	wasConnected bool
	otherOwner   string // see display.OtherOwner
}

// setOwner takes the user's answer, which may be empty. known is the system's connection, or nil.
func (s *system) setOwner(known *adminv1.ConnectionInfo, answer string) {
	s.side.Owner, s.otherOwner = answer, display.OtherOwner(known, answer)
}

func (s *system) is(side display.Side) bool { return side.Is(s.connector, s.side) }

// connect returns the system that an argument names, and adds its connection to the agent if that is new. mayCreate
// allows an SQLite file that does not exist.
func connect(c *Session, arg string, settings map[string]string, mayCreate bool) (*system, error) {
	list, err := display.LoadCatalog(c.Ctx, c.API)
	if err != nil {
		return nil, err
	}
	name, scope, _ := strings.Cut(arg, ":")
	known := list.Connection(name)
	s := &system{side: &adminv1.SetupSide{Scope: map[string]string{}}, wasConnected: known != nil}
	connector, file := cmp.Or(settings["connector"], name), sqlitePath.FindStringSubmatch(arg)
	if known != nil {
		connector = known.Connector
	} else if file != nil {
		if name, s.isEmptyFile, err = connectSQLite(c, list, file[1], mayCreate); err != nil {
			return nil, err
		}
		connector, scope = "sqlite", file[2]
	}
	found := list.Connector(connector)
	if found == nil {
		return nil, render.Usagef("%s is neither a connection of the agent, nor a connector, nor an SQLite file; see entente connector list", connector)
	}
	s.connector, s.side.Connection, s.scope = found, name, scope
	s.setOwner(list.Connection(name), settings[setup.KeyOwner])
	delete(settings, setup.KeyOwner)
	for key, value := range settings {
		if setting, ok := strings.CutPrefix(key, "scope."); ok {
			s.side.Scope[setting] = value
			delete(settings, key)
		}
	}
	if scope != "" && len(s.connector.Scope) == 0 {
		return nil, render.Usagef("%s has no projects or tables to choose from; write only %s", s.connector.Title, name)
	} else if scope != "" {
		s.side.Scope[s.connector.Scope[0].Key] = scope
	}
	switch {
	case known == nil && file == nil:
		printCautions(c.Command, s.connector, settings)
		settings["auth.method"] = cmp.Or(settings["auth.method"], fittingMethod(s.connector, settings))
		project, err := saveConnection(c, &adminv1.SaveConnectionRequest{Name: name, Connector: connector, Revision: list.Revision}, settings)
		if project != "" && s.side.Scope[s.connector.Scope[0].Key] == "" {
			s.scope, s.side.Scope[s.connector.Scope[0].Key] = project, project
		}
		return s, err
	case known != nil && settings["url"] != "" && !setup.IsAddressOf(specOf(list, connector), settings["url"], known.Settings["url"]):
		err = render.Usagef("%s is connected to another address; connect this system under a new name, with entente sync connect NAME --connector %s", name, connector)
	}
	return s, err
}

// specOf returns the spec of a connector. If the profiles beside the agent's file cannot be read, it has only the name.
func specOf(list *display.Catalog, connector string) connectors.Spec {
	specs, _ := all.SpecsFor(list.File)
	spec := specs[connector]
	spec.Name = connector
	return spec
}

// printCautions prints what the console shows beside the form of a new system.
func printCautions(c *cobra.Command, info *adminv1.ConnectorInfo, settings map[string]string) {
	if info.Tier == string(connectors.TierExperimental) {
		c.PrintErrf("%s is experimental. It was tested against %s.\n", info.Title, info.TestedAgainst)
	}
	if len(info.FileHosts) > 0 {
		c.PrintErrf("Besides the address of %s, Entente reaches these hosts for files: %s.\n", info.Title, strings.Join(info.FileHosts, ", "))
	}
	for _, s := range info.Settings {
		if s.Required && len(s.Values) == 1 && settings[s.Key] == "" {
			c.PrintErrf("The setting %s=%s %s; give it with --set.\n", s.Key, s.Values[0], s.Help)
		}
	}
}

// fittingMethod returns the first authentication method that needs exactly the user name and client ID that settings
// has, or else the connector's first.
func fittingMethod(c *adminv1.ConnectorInfo, settings map[string]string) string {
	for _, method := range c.Auth {
		fits := func(key string) bool {
			return lists.ContainsBy(method.Settings, (*adminv1.ConnectorSetting).GetKey, key) == (settings[key] != "")
		}
		if fits("auth.username") && fits("auth.client_id") && !method.Login {
			return method.Method
		}
	}
	return c.Auth[0].Method
}

// saveConnection completes req from the flags, and sends it. It returns the project in the address, or "".
func saveConnection(c *Session, req *adminv1.SaveConnectionRequest, settings map[string]string) (project string, err error) {
	if settings["url"] == "" {
		return "", render.Usagef("%s is not connected yet; run entente sync connect %[1]s --url ADDRESS --secret-file FILE, with --username USER or --client-id ID", req.Name)
	}
	if file := settings["secret_file"]; file != "" {
		if req.Secret, err = cmdutil.ReadSecret(c.Command, file); err != nil {
			return "", render.Usagef("--secret-file: %w", err)
		}
	}
	delete(settings, "secret_file")
	delete(settings, "connector")
	req.Settings = settings
	resp, err := c.SaveConnection(c.Ctx, req)
	switch {
	case err != nil:
		return "", err
	case len(resp.Problems) > 0:
		return "", settingError(c.Command, req.Name, resp.Problems[0])
	case resp.Test.GetSeverity() == problem.Critical:
		return "", render.EnvironmentError(fmt.Errorf("%s (%s); nothing was saved", resp.Test.Message, resp.Test.Detail))
	}
	return resp.Project, nil
}

// settingError names the flag that a problem is about.
func settingError(c *cobra.Command, name string, p *adminv1.Problem) error {
	of, prefix := " "+name, name+"."
	if c.Name() == "connect" { // its flags are for one system
		of, prefix = "", ""
	}
	flag, known := map[string]string{
		"url": "--url" + of, "auth.username": "--username" + of, "auth.client_id": "--client-id" + of,
		"secret": "--secret-file" + of, "allow_private": "--set " + prefix + "allow_private=true",
		"template": "--template", "label": "--label", "public": "--public", "name": "--name", "send_deletes": "--send-deletes", "": name, "prepare": name,
	}[p.Path]
	if p.Path == setup.KeyOwner && c.Name() == "create" {
		return render.Usagef("%s\nAnswer with --owner %[2]s=COMPANY, or with --owner %[2]s=own for your own company.", p.Message, name)
	}
	if c.Name() == "connect" && p.Path == "name" {
		flag = name
	}
	if !known {
		flag = name + ": " + p.Path
	}
	return render.Usagef("%s: %s", flag, p.Message)
}

// connectSQLite returns the name of the connection to a file. It adds one to the agent's file itself, because the
// admin API lets nobody name a path.
func connectSQLite(c *Session, list *display.Catalog, path string, mayCreate bool) (name string, isEmpty bool, err error) {
	if path, err = filepath.Abs(path); err != nil {
		return "", false, err
	}
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		if !mayCreate {
			return "", false, render.Usagef("%s: no such file; check the path, or create an empty file for a new database", path)
		}
		err = createDatabase(path, list.File)
	}
	if err != nil {
		return "", false, render.UsageError(err)
	}
	address := (&url.URL{Scheme: "file", Path: "/" + strings.TrimPrefix(filepath.ToSlash(path), "/")}).String()
	base := cmp.Or(builtin.ValidName(strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))), "sqlite")
	isEmpty = info == nil || info.Size() == 0
	if found := lists.Find(list.Connections, func(info *adminv1.ConnectionInfo) bool { return info.Settings["url"] == address }); found != nil {
		return found.Name, isEmpty, nil
	}
	name = display.FreeConnectionName(list.Connections, base)
	old, err := os.ReadFile(list.File)
	if err != nil {
		return "", false, render.EnvironmentError(err)
	}
	text, err := yamlfile.SetInFile(old, "{connector: sqlite, url: "+yamlfile.FormatText(address)+"}", "connections", name)
	if err != nil {
		return "", false, fmt.Errorf("%s: %w", list.File, err)
	}
	if err := atomicfile.Rewrite(list.File, text); err != nil {
		return "", false, render.EnvironmentError(err)
	}
	resp, err := c.ReloadConfig(c.Ctx, &adminv1.ReloadConfigRequest{})
	if err == nil && len(resp.Findings) > 0 {
		err = errors.Join(render.Usagef("%s:%d: %s", resp.Findings[0].File, resp.Findings[0].Line, resp.Findings[0].Message), atomicfile.Rewrite(list.File, old))
	}
	return name, isEmpty, err
}

// createDatabase creates an SQLite database without tables, which is an empty file. Under sudo, it belongs to the owner
// of the agent's file.
func createDatabase(path, agentFile string) error {
	info, err := os.Stat(agentFile)
	if err != nil {
		return err
	}
	if dir := filepath.Dir(path); os.Mkdir(dir, 0o700) == nil { // such as "files", which a new agent lacks
		if d, err := os.Open(dir); err == nil {
			atomicfile.CopyOwner(d, info)
			d.Close()
		}
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	atomicfile.CopyOwner(f, info)
	return f.Close()
}
