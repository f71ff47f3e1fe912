package setup

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/run"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

const keyNotifyPrivate = "notifications/" + keyAllowPrivate

// OwnHub is a hub in the agent's process.
type OwnHub interface {
	// File returns the path of its configuration, relative to the agent's.
	File() string
	// Check validates the next text of that file.
	Check(text []byte) error
	// Reload applies the addresses, the storage limit and the backup schedule of that file.
	Reload(context.Context) error
	Describe() *adminv1.OwnHub
	// ParseAddress completes a public address, which may be empty, and returns the address to listen on for it.
	ParseAddress(text string) (public, listen string, err error)
	// TestAddress connects to the public address.
	TestAddress(context.Context) *adminv1.Problem
}

// Console is the web console of the agent's process.
type Console interface {
	// RedirectURL returns its redirect URI for single sign-on.
	RedirectURL() string
	// CheckIssuer returns why an identity provider cannot be used, or nil.
	CheckIssuer(ctx context.Context, issuer string) error
}

// Settings implements adminv1.SettingsServiceHandler. It is safe for concurrent use.
type Settings struct {
	agent      *Service
	hub        OwnHub
	console    Console
	downloaded atomic.Value // the path of the recovery file that was last returned
}

// NewSettings returns a service that writes through agent. hub may be nil.
func NewSettings(agent *Service, hub OwnHub, console Console) *Settings {
	return &Settings{agent: agent, hub: hub, console: console}
}

func (s *Settings) sections() ([]*section, error) {
	file, err := readSettingsFile(s.agent.config.File, func(text []byte) error {
		_, err := config.CheckAgent(s.agent.config.File, text, s.agent.runtime())
		return err
	})
	if err != nil {
		return nil, err
	}
	all := s.agentSections(file)
	if s.hub == nil {
		return all, nil
	}
	if file, err = readSettingsFile(s.agent.path(s.hub.File()), s.hub.Check); err != nil {
		return nil, err
	}
	file.reload = s.hub.Reload
	return slices.Insert(all, 1, s.hubSections(file)...), nil
}

// GetSettings implements SettingsService.
func (s *Settings) GetSettings(ctx context.Context, _ *adminv1.GetSettingsRequest) (*adminv1.GetSettingsResponse, error) {
	if adminrpc.CallerFrom(ctx).ReadOnly { // the address of an endpoint may contain a token
		return nil, adminrpc.ReadOnlyError()
	}
	sections, err := s.sections()
	if err != nil {
		return nil, err
	}
	resp := &adminv1.GetSettingsResponse{HasRecoveryFile: RecoveryFile(s.agent.config.File) != ""}
	resp.Sections = lists.Map(sections, (*section).describe)
	if s.hub != nil {
		resp.Hub = s.hub.Describe()
		resp.Hub.BackupDestination = backupDestination(sections)
	}
	return resp, nil
}

// UpdateSettings implements SettingsService.
func (s *Settings) UpdateSettings(ctx context.Context, req *adminv1.UpdateSettingsRequest) (*adminv1.UpdateSettingsResponse, error) {
	c, err := s.update(ctx, req)
	if err != nil {
		return nil, err
	}
	if len(c.problems) > 0 {
		return &adminv1.UpdateSettingsResponse{Problems: c.problems}, nil
	}
	s.agent.config.Audit.RecordCaller(ctx, "settings saved", "", append([]any{"section", c.title}, c.details...)...)
	resp := &adminv1.UpdateSettingsResponse{GeneratedSecret: c.generated}
	if c.test != nil && !req.Remove {
		resp.Test = c.test(ctx)
	}
	return resp, nil
}

// update plans a change, and saves it unless it has problems.
func (s *Settings) update(ctx context.Context, req *adminv1.UpdateSettingsRequest) (*sectionChange, error) {
	s.agent.mu.Lock()
	defer s.agent.mu.Unlock()
	sections, err := s.sections()
	if err != nil {
		return nil, err
	}
	found := lists.Find(sections, func(sec *section) bool { return sec.name == req.Section })
	if found == nil {
		return nil, adminrpc.Invalidf("this installation has no settings named %q; only one with a hub of its own has an address and backups", req.Section)
	}
	c, before := &sectionChange{section: found}, found.describe()
	if req.Revision != "" && req.Revision != before.Revision {
		return nil, bindingfile.ErrStale()
	}
	if req.Remove {
		c.planRemoval()
	} else {
		c.plan(req.Values, s.hub)
	}
	switch {
	case len(c.problems) > 0 || len(c.keys) == 0:
		return c, nil
	case before.Locked != "":
		return nil, adminrpc.Refusedf(codeFileOnly, "nothing was changed, because %s", before.Locked)
	}
	for _, sec := range sections { // turning one off can end others
		if key := sec.secretKey(); key != "" {
			defer s.agent.removeUnusedSecret(sec.file.get(key))
		}
	}
	return c, c.save(ctx, s.agent)
}

func (sec *section) secretKey() string {
	return lists.FindBy(sec.settings, (*adminv1.ConnectorSetting).GetType, typeSecret).GetKey()
}

// sectionChange is a validated UpdateSettingsRequest.
type sectionChange struct {
	*section
	keys []keyChange
	// secret goes into secretFile. Both are empty if the stored one is kept. generated repeats a secret that was made up.
	secret, secretFile, generated string
	details                       []any // for the audit log
	problems                      problems
}

func (c *sectionChange) set(key string, value any) {
	c.keys = append(c.keys, keyChange{path: strings.Split(key, "/"), value: value})
}

func (c *sectionChange) planRemoval() {
	c.details = []any{"turned off", true}
	for _, root := range c.roots {
		c.set(root, nil)
		// The key notifications is invalid without a destination.
		top, _, _ := strings.Cut(root, "/")
		parent := c.file.doc.Node("/" + top)
		if !slices.ContainsFunc(parent.Entries(), func(e yamlfile.Entry) bool { return top+"/"+e.Key != root && e.Key != keyAllowPrivate }) {
			c.set(top, nil)
		}
	}
}

func (c *sectionChange) plan(given map[string]string, hub OwnHub) {
	for key := range given {
		if !lists.ContainsBy(c.settings, (*adminv1.ConnectorSetting).GetKey, key) {
			c.problems.add("", "there is no setting %q here", key)
		}
	}
	next := func(key string) string {
		if text, ok := given[key]; ok {
			return text
		}
		return c.file.get(key)
	}
	for _, setting := range c.settings {
		text := next(setting.Key)
		switch {
		case setting.Type == typeSecret:
			c.planSecret(setting, strings.TrimFunc(given[setting.Key], isInvisible), next)
			continue
		case text == c.file.get(setting.Key) && (text != "" || !setting.Required):
			continue
		case setting.Key == admin.KeyPublicAddress:
			c.planAddress(hub, text)
		default:
			value, problem := parseSetting(setting, text)
			if d, err := time.ParseDuration(text); err == nil && d <= 0 && setting.Type == "duration" && setting.Required {
				problem = "enter a duration that is longer than zero"
			}
			if problem != "" {
				c.problems.add(setting.Key, "%s", problem)
			}
			c.set(setting.Key, value)
		}
		if u, err := url.Parse(text); err == nil && u.Host != "" { // viewers read the audit log, and the rest may be a token
			text = u.Host
		}
		c.details = append(c.details, setting.Label, text)
	}
}

func (c *sectionChange) planAddress(hub OwnHub, text string) {
	public, listen, err := hub.ParseAddress(text)
	if err != nil {
		c.problems.add(admin.KeyPublicAddress, "%v", err)
	}
	c.set("listen/agents", listen)
	c.set(admin.KeyPublicAddress, strings.Fields(public))
}

// planSecret stores, keeps, makes or removes the section's secret. next returns the new value of another key.
func (c *sectionChange) planSecret(setting *adminv1.ConnectorSetting, secret string, next func(key string) string) {
	isStored := c.file.get(setting.Key) != ""
	switch {
	case c.user != "" && next(c.user) == "":
		if secret != "" {
			c.problems.add(c.user, "a password needs a user name")
		} else if isStored {
			c.set(setting.Key, nil)
		}
	case len(secret) > maxSecretBytes:
		c.problems.add(setting.Key, "this is longer than 64 KiB")
	case secret != "":
		c.secret = secret
	case isStored && slices.ContainsFunc(c.receivers, func(key string) bool { return next(key) != c.file.get(key) }):
		c.problems.add(setting.Key, "enter it again: the stored one is not sent to another address")
	case isStored:
	case c.generates:
		c.generated = rand.Text() + rand.Text() // these 52 characters are also valid base64
		c.secret = c.generated
	case setting.Required || c.user != "":
		c.problems.add(setting.Key, "this field is required")
	}
	if c.secret != "" {
		c.secretFile = newSecretFile(c.name)
		c.set(setting.Key, c.secretFile)
		c.details = append(c.details, setting.Label, "replaced")
	}
}

// save writes the change, or adds the loader's findings to its problems.
func (c *sectionChange) save(ctx context.Context, writer *Service) error {
	if c.secret != "" {
		files, err := writer.read()
		if err != nil {
			return err
		}
		defer writer.removeUnusedSecret(c.secretFile)
		if err := writer.writeSecret(c.secretFile, c.secret, files.AtRest); err != nil {
			return writeError(err)
		}
	}
	next, err := setKeys(c.file.source, c.keys...)
	if err != nil {
		return invalidFiles(err)
	}
	if err = c.file.check(next); err == nil {
		return c.markListener(c.file.replace(ctx, writer, next))
	}
	for _, f := range run.FindingsOf(err) {
		c.addFinding(f)
	}
	if len(c.problems) == 0 {
		return invalidFiles(err)
	}
	return nil
}

// markListener turns the error of a commit that could not open the section's listener into a problem of that setting.
// It returns any other error.
func (c *sectionChange) markListener(err error) error {
	e, ok := errors.AsType[*net.OpError](err)
	if !ok || e.Op != "listen" || c.listener == "" {
		return err
	}
	c.problems.add(c.listener, "Entente cannot listen there (%v); choose an address of this machine, and a port that is free", e.Err)
	return nil
}

// addFinding adds a finding to the problems if it is about one of the section's keys, or about a key that contains them.
func (c *sectionChange) addFinding(f yamlfile.Finding) {
	message := describeFinding(f)
	if strings.HasPrefix(message, "is ") {
		message = "this " + message
	}
	isWithin := func(path, parent string) bool { return strings.HasPrefix(path+"/", parent+"/") }
	switch setting := lists.Find(c.settings, func(s *adminv1.ConnectorSetting) bool { return isWithin(f.Path, "/"+s.Key) }); {
	case setting.GetType() == typeSecret && c.generates: // the finding would advise a command that makes one
		c.problems.add(setting.Key, "this cannot be used as the secret; enter another, or leave the field empty")
	case setting != nil:
		c.problems.add(setting.Key, "%s", message)
	case f.Path != "" && slices.ContainsFunc(c.settings, func(s *adminv1.ConnectorSetting) bool { return isWithin("/"+s.Key, f.Path) }):
		c.problems.add("", "%s", message)
	}
}
