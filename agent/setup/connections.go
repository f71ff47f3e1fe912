package setup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"crypto/tls"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/run"
	"github.com/entente-sync/entente/agent/run/check"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/auth"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/kit/tenant"
	"github.com/entente-sync/entente/connectors/kit/transport"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
	"github.com/entente-sync/entente/proto/problem"
)

const (
	keyUsername    = "auth.username"
	keyClientID    = "auth.client_id"
	keySecretFile  = "auth.secret_file"
	maxSecretBytes = 64 << 10
	reasonEnv      = "environment variables override its settings"
)

// ownSecretFile matches the secret files that this service has written, and may therefore delete.
var ownSecretFile = regexp.MustCompile(`^` + config.SecretsDir + `/[\w.-]+\.[A-Z2-7]{8}$`)

// ListConnections implements SetupService.
func (s *Service) ListConnections(context.Context, *adminv1.ListConnectionsRequest) (*adminv1.ListConnectionsResponse, error) {
	files, err := s.read()
	if err != nil {
		return nil, err
	}
	resp := &adminv1.ListConnectionsResponse{File: s.config.File, Revision: revisionOf(files.Source), ReadOnly: !s.isWritable()}
	for _, entry := range files.Document.Node("/connections").Entries() {
		if info, err := s.describeConnection(files, entry.Key); err == nil { // the agent's status reports an unknown connector
			resp.Connections = append(resp.Connections, info)
		}
	}
	slices.SortFunc(resp.Connections, func(a, b *adminv1.ConnectionInfo) int { return cmp.Compare(a.Name, b.Name) })
	return resp, nil
}

func (s *Service) describeConnection(files *config.AgentFiles, name string) (*adminv1.ConnectionInfo, error) {
	connector, _ := lookup(files.Document, name, "connector")
	spec, ok := s.runtime().Specs[connector]
	if !ok || !config.IsConnectionName(name) {
		return nil, notFoundf("there is no system %q", name)
	}
	c := s.describeConnector(spec)
	info := &adminv1.ConnectionInfo{Name: name, Connector: c.Name, Title: c.Title, FileOnly: c.FileOnly, Settings: map[string]string{keyMethod: methodNone}}
	info.Generic, info.SecretAddress = spec.Setup.IsGeneric, spec.Setup.Address == connectors.AddressSecretEndpoint
	if _, ok := lookup(files.Document, name, "auth"); ok {
		method, _ := lookup(files.Document, name, keyMethod)
		username, _ := lookup(files.Document, name, keyUsername)
		clientID, _ := lookup(files.Document, name, keyClientID)
		if fallback := config.DefaultAuthMethod(spec, username, clientID); fallback != connectors.AuthNone {
			info.Settings[keyMethod] = cmp.Or(method, string(fallback))
		}
	}
	for _, setting := range slices.Concat(c.Settings, commonSettings(), findAuth(c, info.Settings[keyMethod]).GetSettings()) {
		if text, _ := lookup(files.Document, name, setting.Key); text != "" {
			info.Settings[setting.Key] = text
		}
	}
	if address := storedAddress(s, files, name); address != "" {
		info.Settings[keyURL] = address
	}
	if u, err := url.Parse(info.Settings["url"]); err == nil && u.User != nil {
		info.Settings["url"] = u.Redacted()
	}
	if config.HasEnvOverride(yamlfile.Join("/connections", name)) {
		info.FileOnly = reasonEnv
	}
	_, info.HasSecret = lookup(files.Document, name, keySecretFile)
	info.ScopeTitles = knownTitles(files, name, spec)
	known, _ := tenant.Stored(stateOf(files, name)) // the connection's calls report a state that cannot be read
	info.TenantId, info.TenantName = known.ID, known.Name
	info.UsesLogin = info.Settings[keyMethod] == string(connectors.AuthAuthorizationCode)
	info.HasLogin = info.UsesLogin && auth.LoginID(connectors.Env{State: stateOf(files, name)}) != ""
	for _, b := range files.Bindings {
		if b.Connection() == name {
			info.Systems = append(info.Systems, b.System())
		}
	}
	return info, nil
}

func stateOf(files *config.AgentFiles, name string) connectors.State {
	return config.ConnectionState(files.Dir, name, files.AtRest)
}

// findAuth returns nil if the connector does not have the method.
func findAuth(c *adminv1.ConnectorInfo, method string) *adminv1.ConnectorAuth {
	return lists.FindBy(c.Auth, (*adminv1.ConnectorAuth).GetMethod, method)
}

// connectionChange is a validated SaveConnectionRequest.
type connectionChange struct {
	name   string
	spec   connectors.Spec
	keys   []keyChange
	secret string // "" keeps the stored one
	// page is the address as it was entered, or "" if that is the stored one.
	page string
	// redirected means that the connection is new, or may reach another server than before.
	redirected bool
	// from and to are the targets before and after the change.
	from, to target
	// isUnused means that no sync has started with the connection, so that it may change its tenant.
	isUnused bool
	// tenant is the value of tenant.StateKey after the change; see trialState.
	tenant []byte
	// lacksDatabase means that the address names a database file that does not exist, and could be created.
	lacksDatabase bool
	problems      problems
}

func (c *connectionChange) set(key string, value any) {
	c.keys = append(c.keys, keyChange{path: settingPath(c.name, key), value: value})
}

// planChange validates a request without opening the connection.
func (s *Service) planChange(files *config.AgentFiles, req *adminv1.SaveConnectionRequest) (*connectionChange, error) {
	c := &connectionChange{name: req.Name, secret: strings.TrimFunc(req.Secret, isInvisible), redirected: req.Connector != ""}
	old := &adminv1.ConnectionInfo{Connector: req.Connector}
	if req.Connector == "" {
		var err error
		if old, err = s.describeConnection(files, req.Name); err != nil {
			return nil, err
		}
	} else if !config.IsConnectionName(req.Name) {
		c.problems.add("name", "use up to 63 letters, digits, '.', '_' and '-', and begin with a letter or digit")
	} else if hasConnection(files, req.Name) {
		c.problems.add("name", "another system has this name")
	} else if config.HasEnvOverride(yamlfile.Join("/connections", req.Name)) {
		c.problems.add("name", "Entente's environment has settings for a system with this name; choose another")
	}
	var ok bool
	if c.spec, ok = s.runtime().Specs[old.Connector]; !ok {
		return nil, adminrpc.Invalidf("there is no kind of system named %q", old.Connector)
	}
	connector := s.describeConnector(c.spec)
	if reason := cmp.Or(old.FileOnly, connector.FileOnly); reason != "" && (c.redirected || len(req.Settings) > 0 || reason == reasonEnv) {
		return nil, s.errFileOnly(reason)
	}
	fallback := connector.Auth[0].Method
	if fallback != methodNone {
		fallback = string(config.DefaultAuthMethod(c.spec, req.Settings[keyUsername], req.Settings[keyClientID]))
	}
	method := findAuth(connector, cmp.Or(req.Settings[keyMethod], old.Settings[keyMethod], fallback))
	if method == nil {
		return nil, adminrpc.Invalidf("%s does not have this authentication method", connector.Name)
	}
	if req.Connector != "" {
		c.set("connector", req.Connector)
	}
	known := lists.Map(slices.Concat(connector.Settings, commonSettings(), method.Settings), (*adminv1.ConnectorSetting).GetKey)
	for _, key := range lists.SortedKeys(req.Settings) {
		switch {
		case key == keyMethod || slices.Contains(known, key):
		case isFileOnly(c.spec, key):
			return nil, adminrpc.Refusedf(codeFileOnly, "%s can be set only in the agent's file", key).
				WithHint("write it under connections.%s in %s", c.name, s.config.File)
		case strings.HasPrefix(key, "auth."):
			c.problems.add(key, "the sign-in method %s has no such setting", method.Method)
		default:
			c.problems.add(key, "%s has no such setting; %s", c.spec.Title, yamlfile.DidYouMean(key, known))
		}
	}
	given := maps.Clone(req.Settings)
	if text, ok := given["url"]; ok && text != old.Settings["url"] {
		given["url"] = s.completeAddress(c.spec, text)
		c.page = text
		if path := missingDatabase(s, c.spec, given["url"]); path != "" && !req.CreateDatabase {
			c.lacksDatabase = true
		} else if path != "" {
			if err := createDatabase(path); err != nil {
				return nil, writeError(err)
			}
		}
	}
	for key, value := range impliedSettings(c.spec, cmp.Or(c.page, old.Settings[keyURL]), connectors.AuthMethod(method.Method), given[keyUsername]) {
		// A connection that works without the setting keeps working.
		if _, hasAddress := given[keyURL]; hasAddress && given[key] == "" && (req.Connector != "" || old.Settings[key] == value) {
			given[key] = value
		}
	}
	c.from = targetOf(c.spec, old.Settings)
	next := map[string]string{}
	maps.Copy(next, old.Settings)
	s.planSettings(c, slices.Concat(connector.Settings, commonSettings()), old.Settings, given)
	if method.Method != old.Settings[keyMethod] {
		maps.DeleteFunc(next, func(key, _ string) bool { return strings.HasPrefix(key, "auth.") })
		c.redirected, old.Settings = true, nil
		if c.set("auth", nil); method.Method != methodNone {
			c.set(keyMethod, method.Method)
		}
	}
	s.planSettings(c, method.Settings, old.Settings, given)
	for _, key := range []string{"client_cert", "webhook"} {
		if _, has := lookup(files.Document, c.name, key); has && c.redirected && req.Connector == "" {
			return nil, s.errFileOnly("the secret of its setting " + key + " would go to the changed address")
		}
	}
	maps.Copy(next, given)
	next[keyMethod] = method.Method
	started := lists.Without(old.Systems, func(system string) bool { return files.AwaitStart[system] })
	c.isUnused = len(started) == 0
	if c.to = targetOf(c.spec, next); !req.SameSystem {
		c.requireSameSystem(started)
	}
	switch {
	case method.SecretLabel == "":
		c.secret = ""
	case len(c.secret) > maxSecretBytes:
		c.problems.add(keySecret, "this is longer than 64 KiB")
	case c.secret != "":
	case c.redirected && old.HasSecret && (!method.Login || old.UsesLogin):
		c.problems.add(keySecret, "enter it again: the stored one is not sent to a system whose address or sign-in settings have changed")
	case !method.Login && (c.redirected || !old.HasSecret):
		c.problems.add(keySecret, "this field is required")
	}
	return c, nil
}

// planRepeat returns an empty change if req asks to create a connection that exists with the same name, settings and secret.
func (s *Service) planRepeat(files *config.AgentFiles, req *adminv1.SaveConnectionRequest) (c *connectionChange, ok bool) {
	if connector, exists := lookup(files.Document, req.Name, "connector"); !exists || connector != req.Connector {
		return nil, false
	}
	spec, settings := s.runtime().Specs[req.Connector], maps.Clone(req.Settings)
	page := settings[keyURL]
	if address := storedAddress(s, files, req.Name); page != "" && IsAddressOf(spec, page, address) {
		settings[keyURL] = address
		for key, value := range impliedSettings(spec, page, connectors.AuthMethod(settings[keyMethod]), settings[keyUsername]) {
			settings[key] = cmp.Or(settings[key], value)
		}
	}
	c, err := s.planChange(files, &adminv1.SaveConnectionRequest{Name: req.Name, Settings: settings})
	if err != nil || len(c.keys)+len(c.problems) > 0 {
		return nil, false
	}
	c.page = page
	var stored []byte
	if name, has := lookup(files.Document, req.Name, keySecretFile); has {
		if stored, err = files.AtRest.ReadFile(s.path(name)); err != nil {
			return nil, false
		}
	}
	return c, subtle.ConstantTimeCompare(bytes.TrimSpace(stored), []byte(strings.TrimFunc(req.Secret, isInvisible))) == 1
}

// isInvisible reports whether r is white space or a mark such as that of the byte order. Web pages and editors add
// those to a copied secret.
func isInvisible(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) }

// hasConnection ignores case, as some file systems do for the connection's directory.
func hasConnection(files *config.AgentFiles, name string) bool {
	return slices.ContainsFunc(files.Document.Node("/connections").Entries(), func(e yamlfile.Entry) bool { return strings.EqualFold(e.Key, name) })
}

// planSettings adds the settings whose given text differs from the old one.
func (s *Service) planSettings(c *connectionChange, settings []*adminv1.ConnectorSetting, old, given map[string]string) {
	for _, setting := range settings {
		text, ok := given[setting.Key]
		if was := old[setting.Key]; (!ok || text == was || text == "" && was == "false") && (was != "" || !setting.Required) {
			continue
		}
		value, problem := parseSetting(setting, text)
		if problem == "" && setting.Key == "url" {
			if problem = s.checkAddress(text); problem == "" {
				problem = checkFileKind(s, c.spec, text)
			}
		}
		if problem != "" {
			c.problems.add(setting.Key, "%s", problem)
		}
		c.set(setting.Key, value)
		c.redirected = c.redirected || affectsDestination(setting)
	}
}

func (s *Service) errFileOnly(reason string) error {
	return adminrpc.Refusedf(codeFileOnly, "this system cannot be set up in the console, because %s", reason).
		WithHint("ask the person who runs Entente to add it to the configuration")
}

// SaveConnection implements SetupService.
func (s *Service) SaveConnection(ctx context.Context, req *adminv1.SaveConnectionRequest) (*adminv1.SaveConnectionResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	files, err := s.readForChange(req.Revision)
	if err != nil {
		return nil, err
	}
	c, isRepeated := s.planRepeat(files, req)
	if !isRepeated {
		if c, err = s.planChange(files, req); err != nil {
			return nil, err
		}
	}
	if len(c.problems) > 0 {
		return &adminv1.SaveConnectionResponse{Problems: c.problems, LacksDatabase: c.lacksDatabase}, nil
	}
	defer removeSecretsOf(s, files, c.name)
	addressFile, err := moveSecretAddress(s, files, c)
	defer s.removeUnusedSecret(addressFile)
	if err != nil {
		return nil, writeError(err)
	}
	if c.secret != "" {
		name := newSecretFile(c.name)
		defer s.removeUnusedSecret(name)
		if err := s.writeSecret(name, c.secret, files.AtRest); err != nil {
			return nil, writeError(err)
		}
		c.set(keySecretFile, name)
	}
	next, env, err := s.loadChange(files, c)
	if err != nil {
		return explainRejection(c.name, err)
	}
	resp := &adminv1.SaveConnectionResponse{}
	if !req.SkipTest {
		next, resp.Test = s.testChange(ctx, files, c, next, env)
		if s.recordTest(ctx, c.name, c.to, resp.Test); resp.Test.Severity == problem.Critical {
			if strings.Contains(resp.Test.Detail, "is a private address") { // as netguard reports it
				c.problems.add(keyAllowPrivate, "the host name leads to a private address; turn this on if the system is in your own network")
				return &adminv1.SaveConnectionResponse{Problems: c.problems}, nil
			}
			return resp, nil
		}
	}
	if c.redirected {
		if err := s.logOut(files, c.name); err != nil {
			return nil, err
		}
	}
	if c.isUnused && !isRepeated {
		if err := stateOf(files, c.name).Set(tenant.StateKey, c.tenant); err != nil {
			return nil, writeError(err)
		}
	}
	if err := s.replace(ctx, filepath.Base(s.config.File), files.Source, next); err != nil {
		return nil, err
	}
	var changed []string
	for _, k := range c.keys {
		changed = append(changed, strings.Join(k.path[2:], "."))
	}
	details := []any{"connection", c.name, "settings", strings.Join(changed, ", ")}
	if !maps.Equal(c.from, c.to) {
		details = slices.Concat(details, c.from.details("old "), c.to.details(""))
	}
	if req.SameSystem {
		details = append(details, "confirmed as the same system", true)
	}
	s.config.Audit.RecordCaller(ctx, "system saved", "", details...)
	if resp.Test.GetSeverity() == problem.Passed {
		resp.Project = s.findProject(ctx, c)
	}
	return resp, nil
}

// loadChange returns the text of the agent's file with a change, and what the connection would be opened with.
func (s *Service) loadChange(files *config.AgentFiles, c *connectionChange) ([]byte, connectors.Env, error) {
	next, err := setKeys(files.Source, c.keys...)
	if err != nil {
		return nil, connectors.Env{}, err
	}
	loaded, err := config.CheckAgent(s.config.File, next, s.runtime())
	if err != nil {
		return nil, connectors.Env{}, err
	}
	env := loaded.Envs[c.name]
	if c.redirected {
		env.State = &connectors.MemoryState{} // without the stored login
	}
	if c.tenant = nil; !c.isUnused {
		c.tenant, err = stateOf(files, c.name).Get(tenant.StateKey)
	}
	env.State = trialState{State: env.State, tenant: &c.tenant}
	return next, env, err
}

// testChange tests a change with the results of loadChange. If a new address has no API, it may be that of a page, and
// the first address above it that has one replaces it in c. testChange returns the text of the agent's file for that.
func (s *Service) testChange(ctx context.Context, files *config.AgentFiles, c *connectionChange, text []byte, env connectors.Env) ([]byte, *adminv1.Problem) {
	first, err := test(ctx, c.spec, env)
	if !lacksAPI(err) || c.page == "" || !c.redirected {
		return text, first
	}
	for _, address := range parentAddresses(c.spec, c.to[keyURL]) {
		other, setting := *c, keyChange{path: settingPath(c.name, keyURL), value: address}
		other.keys = append(lists.Without(c.keys, func(k keyChange) bool { return slices.Equal(k.path, setting.path) }), setting)
		otherText, otherEnv, err := s.loadChange(files, &other)
		if err != nil {
			break
		}
		if result, err := test(ctx, c.spec, otherEnv); !lacksAPI(err) {
			c.keys, c.tenant, c.to[keyURL] = other.keys, other.tenant, address
			return otherText, result
		}
	}
	return text, first
}

// lacksAPI reports whether a test has reached a server, which did not answer as the product's API does. It is false for
// rejected credentials, because further attempts could lock the account.
func lacksAPI(err error) bool {
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok {
		return false
	}
	return e.Status == http.StatusNotFound || e.Class == connectors.ClassNotFound || e.Class == connectors.ClassMalformed ||
		e.Class == connectors.ClassInvalid && (e.Status != 0 || e.Field == "" || e.Field == keyURL) ||
		e.Class == connectors.ClassUnavailable && e.Err == nil && e.Status < http.StatusInternalServerError
}

// findProject returns SaveConnectionResponse.Project for a saved change.
func (s *Service) findProject(ctx context.Context, c *connectionChange) string {
	words, keys := pageWords(c.spec, c.page, c.to[keyURL]), options.Describe(c.spec.Scope)
	if len(words) == 0 || len(keys) == 0 || !keys[0].Required { // a ticket's page is no reason to sync only its group
		return ""
	}
	titles, _ := s.listScopes(ctx, c.name) // without the list, the user is asked
	return projectIn(words, keys[0].Name, titles)
}

// newSecretFile returns an unused name, so that the running agent never sends a new secret to an old address.
func newSecretFile(owner string) string {
	return config.SecretsDir + "/" + owner + "." + rand.Text()[:8]
}

func (s *Service) writeSecret(name, secret string, atRest *credentials.FileKey) error {
	if err := atomicfile.MakePrivateDir(s.path(config.SecretsDir)); err != nil {
		return err
	}
	return atRest.WriteFile(s.path(name), []byte(secret+"\n"))
}

// removeUnusedSecret deletes a secret file of this service, unless the agent's file names it.
func (s *Service) removeUnusedSecret(name string) {
	text, err := os.ReadFile(s.config.File)
	if err != nil || !ownSecretFile.MatchString(name) || strings.Contains(string(yamlfile.UTF8(text)), name) {
		return
	}
	if err := os.Remove(s.path(name)); err != nil && !errors.Is(err, os.ErrNotExist) {
		s.config.Runtime.Log.Warn("cannot delete a secret file that is no longer used", "error", err)
	}
}

// removeSecretsOf deletes the secrets that a connection had in files, unless the agent's file still names them.
func removeSecretsOf(s *Service, files *config.AgentFiles, connection string) {
	for _, key := range []string{keySecretFile, keyURLFile} {
		name, _ := lookup(files.Document, connection, key)
		s.removeUnusedSecret(name)
	}
}

// explainRejection turns the findings about a connection into problems, and any others into an error.
func explainRejection(name string, err error) (*adminv1.SaveConnectionResponse, error) {
	var all problems
	for _, f := range run.FindingsOf(err) {
		rest, ok := strings.CutPrefix(f.Path+"/", yamlfile.Join("/connections", name)+"/")
		if !ok {
			continue
		}
		key := strings.ReplaceAll(strings.TrimSuffix(rest, "/"), "/", ".")
		if key == keySecretFile {
			key = keySecret
		}
		all.add(key, "%s", describeFinding(f))
	}
	if len(all) == 0 {
		return nil, invalidFiles(err)
	}
	return &adminv1.SaveConnectionResponse{Problems: all}, nil
}

// TestConnection implements SetupService.
func (s *Service) TestConnection(ctx context.Context, req *adminv1.TestConnectionRequest) (*adminv1.TestConnectionResponse, error) {
	c, info, err := s.openConnection(req.Name)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	result, _ := test(ctx, c.Spec, c.Env) // the result has the error
	s.recordTest(ctx, req.Name, targetOf(c.Spec, info.Settings), result)
	return &adminv1.TestConnectionResponse{Test: result}, nil
}

func (s *Service) openConnection(name string) (*config.Connection, *adminv1.ConnectionInfo, error) {
	files, err := s.read()
	if err != nil {
		return nil, nil, err
	}
	info, err := s.describeConnection(files, name)
	if err != nil {
		return nil, nil, err
	}
	c, err := config.OpenConnection(s.config.File, name, s.runtime())
	if err != nil {
		return nil, nil, invalidFiles(err)
	}
	return c, info, nil
}

// test verifies the address and the credentials of a connection. The result is set also if the test fails with an error.
func test(ctx context.Context, spec connectors.Spec, env connectors.Env) (*adminv1.Problem, error) {
	skipped := &adminv1.Problem{Severity: problem.Skipped, Message: "the system can be tested once you have signed in"}
	if env.Auth.Method == connectors.AuthAuthorizationCode && auth.LoginID(env) == "" {
		return skipped, nil
	}
	conn, err := tenant.Open(spec, env)
	if err != nil {
		return failedTest(spec, env, err), err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(ctx, systemTimeout)
	defer cancel()
	untested, err := check.Connection(ctx, agent.Connection{Name: env.Name, Connection: conn})
	if lister, ok := conn.(connectors.ScopeLister); ok && untested {
		_, err = lister.ListScopes(ctx)
		untested = false
	}
	switch {
	case err != nil:
		return failedTest(spec, env, err), err
	case untested:
		skipped.Message = spec.Title + " cannot be tested by itself; it is called when you choose the records to sync"
		return skipped, nil
	}
	message := "the access to " + spec.Title + " works"
	if env.Auth.Method != connectors.AuthNone {
		message += ", and the system accepts the credentials"
	}
	return &adminv1.Problem{Severity: problem.Passed, Message: message}, nil
}

func failedTest(spec connectors.Spec, env connectors.Env, err error) *adminv1.Problem {
	message, key := describeFailure(spec, err), keyURL
	e, _ := errors.AsType[*connectors.Error](err)
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	switch setting, _ := errors.AsType[*transport.Error](err); {
	case untrusted:
		message = spec.Title + " has a certificate that this machine does not trust; use the host name in the certificate, " +
			"and if your company has its own CA, install that on this machine and restart Entente"
	case setting != nil:
		message = spec.Title + " cannot be reached: " + setting.Message
	case e != nil && e.Class == connectors.ClassUnavailable && e.Message != "" && (e.Err == nil || e.Hint != ""): // the connector knows the cause
		message = strings.TrimSuffix(spec.Title+" cannot be reached: "+e.Message+"; "+e.Hint, "; ")
	case e == nil:
	case e.Field == tenant.Setting:
		message, key = e.Message, keySecret
	case e.Class == connectors.ClassInvalid && e.Status == 0 && e.Field != "": // see connectors.BadSetting
		message, key = message+": "+e.Message, e.Field
	case lacksAPI(err) && strings.HasPrefix(env.URL, "http"):
		message = "there is no " + spec.Title + " API at this address; open any page of " + spec.Title + " in your browser, and paste its address"
	case env.Auth.Method != connectors.AuthNone && (e.Class == connectors.ClassUnauthenticated || e.Class == connectors.ClassDenied):
		key = keySecret
	}
	if key == keySecretFile {
		key = keySecret
	}
	return &adminv1.Problem{Severity: problem.Critical, Path: key, Message: message, Detail: detailOf(err)}
}

// describeFailure returns what a failed call means, and what to do.
func describeFailure(spec connectors.Spec, err error) string {
	class := connectors.ClassOf(err)
	if e, ok := errors.AsType[*connectors.Error](err); ok && class == connectors.ClassDenied && e.Status == http.StatusNotFound {
		class = connectors.ClassNotFound // a wrong name is more likely than a missing permission
	}
	return spec.Title + " " + cmp.Or(map[connectors.Class]string{
		connectors.ClassUnauthenticated: "does not accept the credentials; check the account and its password, token or secret",
		connectors.ClassDenied:          "accepts the credentials, but the account lacks a permission",
		connectors.ClassThrottled:       "limits the account's requests at the moment; try again in a few minutes",
		connectors.ClassNotFound:        "does not find it; check the spelling, and that the account may see it",
		connectors.ClassInvalid:         "does not accept the settings",
		connectors.ClassMalformed:       "gives an unexpected answer; check that the address is not that of a login page or proxy",
	}[class], "cannot be reached; check the address, and that the system is running")
}

func detailOf(err error) string {
	if e, ok := errors.AsType[*connectors.Error](err); ok && e.Hint != "" && !strings.Contains(err.Error(), e.Hint) {
		return err.Error() + "; " + e.Hint
	}
	return err.Error()
}

// RemoveConnection implements SetupService.
func (s *Service) RemoveConnection(ctx context.Context, req *adminv1.RemoveConnectionRequest) (*adminv1.RemoveConnectionResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	files, err := s.readForChange(req.Revision)
	if err != nil {
		return nil, err
	}
	info, err := s.describeConnection(files, req.Name)
	if err != nil {
		return nil, err
	}
	if len(info.Systems) > 0 {
		return nil, adminrpc.Refusedf(codeInUse, "system %s cannot be removed, because %s uses it", req.Name, strings.Join(info.Systems, ", "))
	}
	next, err := s.withKeys(files.Source, keyChange{path: []string{"connections", req.Name}})
	if err != nil {
		return nil, err
	}
	if err := s.replace(ctx, filepath.Base(s.config.File), files.Source, next); err != nil {
		return nil, err
	}
	old := targetOf(s.runtime().Specs[info.Connector], info.Settings)
	s.config.Audit.RecordCaller(ctx, "system removed", "", append([]any{"connection", req.Name}, old.details("old ")...)...)
	removeSecretsOf(s, files, req.Name)
	for _, key := range []string{stateScopeTitles, tenant.StateKey} {
		if err := stateOf(files, req.Name).Set(key, nil); err != nil {
			s.config.Runtime.Log.Warn("cannot delete the state of a removed system", "key", key, "error", err)
		}
	}
	return &adminv1.RemoveConnectionResponse{}, s.logOut(files, req.Name)
}
