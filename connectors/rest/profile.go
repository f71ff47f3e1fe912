package rest

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Profile describes a product, so that it becomes a connector with a name of its own.
type Profile struct {
	Name        string                       `yaml:"name,required" doc:"name of the connector, in lower-case letters and digits"`
	Title       string                       `yaml:"title,required" doc:"name of the product"`
	Summary     string                       `yaml:"summary" doc:"one sentence on the records that it syncs"`
	Group       string                       `yaml:"group" doc:"heading in the console's list of systems, such as Help desks or Issue trackers"`
	Address     string                       `yaml:"address" doc:"example of a connection's url"`
	Pages       string                       `yaml:"pages" doc:"regular expression for the place in a path at which a page of the product begins, so that users can paste its address"`
	Logo        connectors.Logo              `yaml:"logo" doc:"how the console draws the product"`
	Auth        []connectors.AuthMethod      `yaml:"auth" doc:"authentication methods, the most common first; default token"`
	SignIn      map[string]connectors.SignIn `yaml:"sign_in" doc:"the product's own words for its authentication methods, by method"`
	Preparation []string                     `yaml:"preparation" doc:"steps that an administrator takes in the product, which the console shows"`
	Scope       *Choice                      `yaml:"scope" doc:"the project, team or queue that a user picks; needed if the resources have parameters"`
	Options     Options                      `yaml:"options,required" doc:"the API, as in the options of a rest connection"`
	Bindings    map[string]ProfileBinding    `yaml:"bindings" doc:"ready bindings, by the name of a built-in pact such as ticket"`

	Tier          connectors.Tier `yaml:"tier" doc:"for built-in profiles: how it was tested; default experimental"`
	TestedAgainst string          `yaml:"tested_against" doc:"for built-in profiles: the details of that"`
	Notes         []string        `yaml:"notes" doc:"for built-in profiles: limits and advice for its page, in Markdown"`
}

// Choice is the setting with which a user selects a profile's records.
type Choice struct {
	Name    string  `yaml:"name,required" doc:"name of the setting, such as project; its value is those of the resource's parameters, joined by slashes"`
	Help    string  `yaml:"help,required" doc:"explanation of the value"`
	Choices *Lookup `yaml:"choices" doc:"listing of the values, which name selects; the console offers them, and the setup refuses another unless the resource's project finds it"`
}

// ProfileBinding is a ready binding.
type ProfileBinding struct {
	Resource string `yaml:"resource,required" doc:"name of the resource that it binds"`
	Rules    string `yaml:"rules,required" doc:"text of a binding file without its header, usually only fields"`

	// File and Line become those of the connectors.ReadyBinding. They are set for a user's profile.
	File string
	Line int
}

// exampleURL is the address of a connection that sends no request.
const exampleURL = "https://example.com"

var (
	profileName = regexp.MustCompile(`^[a-z][a-z0-9_]{0,30}$`)
	logoColor   = regexp.MustCompile(`^(#[0-9a-fA-F]{6})?$`)
)

// Validate compiles the profile. Its error is a *connectors.Error whose Field is the path of a key, joined by periods.
func (p *Profile) Validate() error {
	c := &compiler{}
	if !profileName.MatchString(p.Name) {
		c.fail("name", "use lower-case letters and digits")
	}
	if p.Scope != nil && !profileName.MatchString(p.Scope.Name) {
		c.fail("scope.name", "use lower-case letters and digits")
	}
	for _, method := range p.Auth {
		if !slices.Contains(Spec().Auth, method) {
			c.fail("auth", "unknown method %q; use one of %q", method, Spec().Auth)
		}
	}
	for _, method := range lists.SortedKeys(p.SignIn) {
		if !slices.Contains(p.methods(), connectors.AuthMethod(method)) {
			c.fail("sign_in."+method, "auth does not list this method")
		}
	}
	if _, err := regexp.Compile(p.Pages); err != nil {
		c.fail("pages", "%v", err)
	}
	if !logoColor.MatchString(p.Logo.Color) {
		c.fail("logo.color", "write six hexadecimal digits in quotes, such as \"#0052cc\"")
	}
	for _, name := range lists.SortedKeys(p.Options.Resources) {
		if hasParameters := len(p.Options.Resources[name].Parameters) > 0; hasParameters != (p.Scope != nil) {
			c.fail("options.resources."+name+".parameters", "a resource has parameters if, and only if, the profile has a scope")
		}
	}
	for _, pact := range lists.SortedKeys(p.Bindings) {
		if _, ok := p.Options.Resources[p.Bindings[pact].Resource]; !ok {
			c.fail("bindings."+pact+".resource", "options.resources has no entry %q", p.Bindings[pact].Resource)
		}
	}
	conn, err := p.connect(c, connectors.Env{URL: exampleURL}, p.Options)
	if err != nil {
		return err
	}
	return conn.Close()
}

// OfflineObject returns an object for one of a valid profile's resources, against which rules can be checked without a
// connection. Its Discover sends no request, and so lists no values of lookups. It must not be read or written.
func (p *Profile) OfflineObject(resource string) (connectors.Object, error) {
	conn, err := (&compiler{inProfile: true}).connection(connectors.Env{Name: p.Name, URL: exampleURL}, p.Options)
	if err != nil {
		return nil, err
	}
	conn.offline = true
	return conn.object(p.Name, resource+strings.Repeat("/example", len(p.Options.Resources[resource].Parameters)), nil)
}

// Spec returns the connector that a valid profile describes. Its objects are the profile's resources.
func (p *Profile) Spec() connectors.Spec {
	s := connectors.Spec{
		Name: p.Name, Title: p.Title, Summary: p.Summary, Group: p.Group, Address: p.Address, Preparation: p.Preparation, Auth: p.methods(),
		Tier: cmp.Or(p.Tier, connectors.TierExperimental), TestedAgainst: p.TestedAgainst, FileHosts: p.Options.FileHosts,
		Objects: lists.SortedKeys(p.Options.Resources), Open: p.open,
		Bindings: func(pact string, _ any) []connectors.ReadyBinding {
			if b, ok := p.Bindings[pact]; ok {
				return []connectors.ReadyBinding{{Object: b.Resource, Body: b.Rules, File: b.File, Line: b.Line}}
			}
			return nil
		},
	}
	s.Setup = connectors.Setup{Logo: p.Logo, SignIn: map[connectors.AuthMethod]connectors.SignIn{}}
	for method, words := range p.SignIn {
		s.Setup.SignIn[connectors.AuthMethod(method)] = words
	}
	if p.Pages != "" {
		s.Setup.Pages = regexp.MustCompile(p.Pages) // Validate has compiled it
	}
	options := []reflect.StructField{setting[[]string]("FileHosts", "file_hosts", "", "further hosts that store the system's files; they get no credentials")}
	if host := p.Options.SecretHost; host != "" {
		options = append(options, setting[string]("SecretHost", "secret_host,required", host, "approves that the secret is also sent to "+host+", to download files"))
		s.FileHosts = append([]string{host}, s.FileHosts...)
	}
	s.Options = reflect.Zero(reflect.StructOf(options)).Interface()
	if p.Scope != nil {
		s.Scope = reflect.Zero(reflect.StructOf([]reflect.StructField{setting[string]("Value", p.Scope.Name+",required", "", p.Scope.Help)})).Interface()
	}
	return s
}

func (p *Profile) methods() []connectors.AuthMethod {
	if len(p.Auth) == 0 {
		return []connectors.AuthMethod{connectors.AuthToken}
	}
	return p.Auth
}

// setting returns a field with the tags that connectors.Spec describes.
func setting[T any](name, key, enum, doc string) reflect.StructField {
	return reflect.StructField{Name: name, Type: reflect.TypeFor[T](), Tag: reflect.StructTag(fmt.Sprintf("yaml:%q enum:%q doc:%q", key, enum, doc))}
}

// settingOf returns the value of such a field, or zero if settings lacks it.
func settingOf[T any](settings any, name string) (zero T) {
	if v := reflect.ValueOf(settings); v.Kind() == reflect.Struct && v.FieldByName(name).IsValid() {
		return connectors.Settings[T](v.FieldByName(name).Interface())
	}
	return zero
}

func (p *Profile) open(env connectors.Env) (connectors.Connection, error) {
	// The approval is part of the connection, so that a changed profile cannot send the secret elsewhere.
	if host := p.Options.SecretHost; host != settingOf[string](env.Options, "SecretHost") {
		return nil, env.BadSetting("options.secret_host", "%s sends the secret to %s too; to approve that, set secret_host to this name", p.Title, host)
	}
	options := p.Options
	options.FileHosts = slices.Concat(options.FileHosts, settingOf[[]string](env.Options, "FileHosts"))
	return p.connect(&compiler{}, env, options)
}

func (p *Profile) connect(c *compiler, env connectors.Env, options Options) (connectors.Connection, error) {
	c.inProfile = true
	var choices *lookup
	if p.Scope != nil && p.Scope.Choices != nil {
		in := *p.Scope.Choices
		in.ID = cmp.Or(in.Name, "name")
		choices = c.lookup("scope.choices", in)
	}
	conn, err := c.connection(env, options)
	if err != nil {
		return nil, err
	}
	if conn.accountRequest == nil && choices == nil {
		return profileConnection{conn, p, nil}, nil
	}
	return testableConnection{profileConnection{conn, p, choices}}, nil
}

// profileConnection selects records by an object and the profile's scope, instead of a [Scope].
type profileConnection struct {
	*connection
	profile *Profile
	choices *lookup // may be nil
}

// Object implements connectors.Connection.
func (c profileConnection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	names := lists.SortedKeys(c.resources)
	name, choice := cmp.Or(cfg.Type, names[0]), c.profile.Scope
	if c.resources[name] == nil {
		return nil, c.env.BadSetting("object", "unknown object %q; use %s", name, strings.Join(names, " or "))
	}
	if choice == nil {
		return c.object(cfg.Name, name, nil)
	}
	chosen := settingOf[string](cfg.Scope, "Value")
	o, err := c.object(cfg.Name, name+"/"+chosen, &chosenScope{setting: choice.Name, value: chosen, choices: c.choices})
	if err != nil {
		return nil, c.env.BadSetting("scope."+choice.Name, "is %q, want the %s", chosen, choice.Help)
	}
	return o, nil
}

// testableConnection has a request that needs no scope, with which setup tests the credentials.
type testableConnection struct{ profileConnection }

// ListScopes implements connectors.ScopeLister.
func (c testableConnection) ListScopes(ctx context.Context) (map[string]string, error) {
	if _, err := c.self(ctx); err != nil {
		return nil, err
	}
	if c.choices == nil {
		return nil, nil
	}
	titles, err := c.listChoices(ctx, c.profile.Scope.Name, c.choices)
	if httpx.IsRefusal(err) && c.accountRequest != nil { // the credentials work, and the user can type the value
		return nil, nil
	}
	return titles, err
}
