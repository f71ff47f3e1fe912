package setup

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/options"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	keyMethod       = "auth.method"
	keySecret       = "secret"
	keyAllowPrivate = "allow_private"
	// optionPrefix begins the keys of a connector's own settings.
	optionPrefix = "options."
	// methodNone stands for a connection without the key auth.
	methodNone = "none"
)

// ListConnectors implements SetupService.
func (s *Service) ListConnectors(context.Context, *adminv1.ListConnectorsRequest) (*adminv1.ListConnectorsResponse, error) {
	resp := &adminv1.ListConnectorsResponse{}
	for _, spec := range s.runtime().Specs {
		resp.Connectors = append(resp.Connectors, s.describeConnector(spec))
	}
	slices.SortFunc(resp.Connectors, func(a, b *adminv1.ConnectorInfo) int {
		return cmp.Compare(strings.ToLower(a.Title), strings.ToLower(b.Title))
	})
	return resp, nil
}

func (s *Service) describeConnector(spec connectors.Spec) *adminv1.ConnectorInfo {
	info := &adminv1.ConnectorInfo{
		Name: spec.Name, Title: spec.Title, Summary: spec.Summary, TestedAgainst: spec.TestedAgainst, Objects: spec.Objects,
		Pacts: builtin.Supported(spec), Scope: describeOptions("", spec.Scope), Preparation: spec.Preparation,
		Tier: string(spec.Tier), FileHosts: spec.FileHosts, WriteOnly: spec.WriteOnly, DefaultTables: spec.Setup.Tables,
		UsualScope: spec.Setup.UsualScope, AllFilesHelp: spec.Setup.AllFiles,
	}
	logo := spec.Setup.Logo
	info.Logo = &adminv1.Logo{Color: logo.Color, Letters: logo.Letters, Path: logo.Path, Icon: logo.Icon, Wide: logo.Wide}
	info.UntypedColumns, info.Group = hasUntypedColumns(spec), cmp.Or(spec.Group, "Other")
	info.Database, info.HelpDesk = isDatabase(spec), info.Group == connectors.GroupHelpDesks
	if len(info.Scope) > 0 {
		info.Scope[0].Advanced, info.Scope[0].Required = false, info.Scope[0].Required && !info.Database
	}
	if spec.OutOfProcess {
		info.FileOnly = "it runs a program on Entente's machine"
	} else if slices.ContainsFunc(options.Describe(spec.Options), func(o options.Option) bool { return o.Type == "mapping" && o.Required }) {
		info.FileOnly = "its settings describe a whole API"
	}
	address := &adminv1.ConnectorSetting{Key: "url", Label: "Address", Type: "text", Required: true, Help: s.addressHelp(spec)}
	info.Settings = append(info.Settings, address)
	if info.FileOnly == "" {
		info.Settings = append(info.Settings, describeOptions(optionPrefix, spec.Options)...)
		info.Settings = append(info.Settings, &adminv1.ConnectorSetting{
			Key: keyAllowPrivate, Label: "The system is in a private network", Type: "boolean", Advanced: true,
			Help: "allows its host name to resolve to a private address",
		})
	}
	methods := spec.Auth
	if len(methods) == 0 {
		methods = []connectors.AuthMethod{connectors.AuthNone}
	}
	for _, method := range methods {
		info.Auth = append(info.Auth, describeAuth(spec, method))
	}
	return info
}

// commonSettings returns the settings that every connection has besides those of its connector, such as poll and
// schedule. The form of a system does not show them.
func commonSettings() []*adminv1.ConnectorSetting {
	return lists.Without(describeOptions("", config.ConnectionPrototype()), func(s *adminv1.ConnectorSetting) bool {
		return slices.Contains([]string{"connector", "url", keyAllowPrivate}, s.Key)
	})
}

// isFileOnly reports whether a key that a request cannot set is a setting of the agent's file, or lies within one.
func isFileOnly(spec connectors.Spec, key string) bool {
	prototype := config.ConnectionPrototype()
	if option, ok := strings.CutPrefix(key, optionPrefix); ok {
		prototype, key = spec.Options, option
	} else if strings.HasPrefix(key, "auth.") {
		return key == keySecretFile
	}
	name, _, _ := strings.Cut(key, ".")
	return slices.ContainsFunc(options.Describe(prototype), func(o options.Option) bool { return o.Name == name })
}

func isDatabase(spec connectors.Spec) bool {
	return spec.Setup.Address == connectors.AddressDatabase || spec.Setup.Address == connectors.AddressDatabaseFile
}

func (s *Service) addressHelp(spec connectors.Spec) string {
	switch example := spec.Address; {
	case spec.Setup.AddressHelp != "":
		return strings.NewReplacer("{url}", fileURL(s.filesURLPath()), "{dir}", s.path(filesDir)).Replace(spec.Setup.AddressHelp)
	case spec.Setup.Address == connectors.AddressWeb:
		return strings.TrimSuffix("paste the address of any page of "+spec.Title+", or enter one such as "+example, ", or enter one such as ")
	case example == "":
		return "the system's base address, without a user name or password"
	}
	return "such as " + spec.Address
}

// NewPeopleKey is the scope setting of a CRM that says whether a new person becomes a lead or a contact. Its first
// value is the default. The setup always shows it.
const NewPeopleKey = "new_people"

// acronyms matches the words of a key that a label has in upper case.
var acronyms = regexp.MustCompile(`\b(api|id|jql|mb|sku|url|wal|wiql)\b`)

// describeOptions returns the options that a request may set. It omits mappings, which a form cannot show.
func describeOptions(prefix string, prototype any) (all []*adminv1.ConnectorSetting) {
	for _, o := range options.Describe(prototype) {
		if o.Type == "mapping" || o.FileOnly {
			continue
		}
		label := acronyms.ReplaceAllStringFunc(strings.ReplaceAll(o.Name, "_", " "), strings.ToUpper)
		all = append(all, &adminv1.ConnectorSetting{
			Key: prefix + o.Name, Label: strings.ToUpper(label[:1]) + label[1:], Help: o.Doc, Type: o.Type, Required: o.Required, Values: o.Values,
			Advanced: !o.Required && o.Name != NewPeopleKey,
		})
	}
	return all
}

func describeAuth(spec connectors.Spec, method connectors.AuthMethod) *adminv1.ConnectorAuth {
	labels := spec.Setup.SignInWith(method)
	out := &adminv1.ConnectorAuth{
		Method: cmp.Or(string(method), methodNone), Title: labels.Method, SecretLabel: labels.Secret, Login: method == connectors.AuthAuthorizationCode,
	}
	add := func(key, label, help, vendorDefault string) {
		required := config.RequiresAuthKey(method, strings.TrimPrefix(key, "auth.")) && vendorDefault == ""
		if vendorDefault != "" {
			help = "default " + vendorDefault
		}
		setting := &adminv1.ConnectorSetting{Key: key, Label: label, Help: help, Type: "text", Required: required, Advanced: !required}
		if key == "auth.scopes" {
			setting.Type = "list"
		}
		out.Settings = append(out.Settings, setting)
	}
	if labels.User != "" && method != connectors.AuthJWTBearer {
		add("auth.username", labels.User, "use an account that only Entente uses", "")
		out.Settings[0].Required, out.Settings[0].Advanced = true, false
	}
	switch method {
	case connectors.AuthNone, connectors.AuthToken, connectors.AuthBasic:
	case connectors.AuthApp:
		out.SecretIsKey = true
		add("auth.client_id", "App ID", "", "")
	case connectors.AuthClientCredentials, connectors.AuthAuthorizationCode, connectors.AuthJWTBearer:
		if own := labels.OAuth; own != nil {
			add("auth.client_id", "Client ID", labels.ClientID, "")
			add("auth.token_url", "Token URL", "", own.TokenURL)
			add("auth.scopes", "OAuth scopes", "", strings.Join(own.Scopes, ", "))
			break
		}
		add("auth.client_id", "Client ID", "of the OAuth app that you have registered in "+spec.Title, "")
		if method == connectors.AuthJWTBearer {
			out.SecretIsKey = true
			add("auth.username", labels.User, "the account in whose name Entente acts", "")
			out.Settings[1].Advanced = false
		}
		if out.Login {
			out.Title = "Sign in with " + spec.Title
			add("auth.auth_url", "Authorization URL", "", spec.OAuth.AuthURL)
		}
		add("auth.token_url", "Token URL", "", spec.OAuth.TokenURL)
		scopes := strings.Join(spec.OAuth.Scopes, ", ")
		if spec.ObjectScopes != nil {
			scopes += " and those of the synced record types, or of all types if none is synced yet"
		}
		add("auth.scopes", "OAuth scopes", "", scopes)
		add("auth.audience", "OAuth audience", "", spec.OAuth.Audience)
	}
	return out
}
