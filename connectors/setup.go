package connectors

import (
	"cmp"
	"net/url"
	"regexp"
)

// Setup describes how people connect a product. The console and the commands know nothing else about it. The zero value suits a web
// application with one address for its pages and its API.
type Setup struct {
	Logo Logo
	// IsGeneric means that the connector serves any product, so that users know a system by the name of its connection.
	IsGeneric bool

	Address AddressKind
	// AddressHelp replaces the usual help for the address. In it, {url} and {dir} stand for the directory with the agent's files.
	AddressHelp string
	// Pages matches the place in a path at which a page of the product begins, or is nil. The part before it is kept, because a system
	// may be installed under a path. Other pages are found by trying the addresses above them.
	Pages *regexp.Regexp
	// APIs has the ways from a page to the API that do not follow from Spec.Address. The first that matches applies.
	APIs []APIRule
	// ImpliedOptions, unless it is nil, returns the options that follow from the address that a user has entered, and from the way to
	// sign in. They are keyed as under options in the agent's file.
	ImpliedOptions func(page *url.URL, method AuthMethod, username string) map[string]string

	// SignIn has the product's own words for some of Spec.Auth.
	SignIn map[AuthMethod]SignIn

	// UsualScope is the value of the first scope setting that most users choose, or "".
	UsualScope string
	// Tables is set for a CRM whose objects a database can keep as tables. It has those that sync unless the user lists others.
	Tables []string
	// AllFiles is for a product that does not record the comment of a file. It says what may leave with the key all_files, and what
	// leaves without that key.
	AllFiles string
}

// Logo is how the console draws a product. It has Icon, Path or Letters, and otherwise gets the first letters of its name.
type Logo struct {
	Color   string `yaml:"color" doc:"background, such as #0052cc; default one that follows from the name"`
	Letters string `yaml:"letters" doc:"one or two letters, in place of a shape"`
	Path    string `yaml:"path" doc:"shape, as the data of an SVG path in a square of 24 units"`
	Icon    string `yaml:"icon" doc:"for built-in profiles: one of the console's shapes"`
	Wide    bool   `yaml:"wide" doc:"draw the shape larger, because it is flat or detailed"`
}

// AddressKind is what the address of a connection names.
type AddressKind uint8

// The kinds of address.
const (
	// AddressWeb is a web application. Users may paste the address of any of its pages.
	AddressWeb AddressKind = iota
	// AddressEndpoint is one resource on the web, so each part of the address is needed.
	AddressEndpoint
	// AddressSecretEndpoint is an endpoint whose address may be all that protects it.
	AddressSecretEndpoint
	// AddressDatabase is a database on a server. Spec.Address has its scheme.
	AddressDatabase
	// AddressDatabaseFile is a database in a local file.
	AddressDatabaseFile
	// AddressDirectory is a directory of files.
	AddressDirectory
)

// APIRule leads from the pages of a product to its API.
type APIRule struct {
	// Page matches a host and a path. API is a template of [regexp.Regexp.Expand] for the host and the path of the API.
	Page *regexp.Regexp
	API  string
}

// APIAt returns the rule for the pages at and below a pattern. It panics if the pattern is invalid.
func APIAt(pages, api string) APIRule {
	return APIRule{regexp.MustCompile(`^` + pages + `(/|$)`), api}
}

// SignIn has the name of a method, and the labels of the user and the secret that it needs. A label is empty if the method has no such
// value.
type SignIn struct {
	Method string `yaml:"method,required" doc:"name of this way to sign in"`
	User   string `yaml:"user" doc:"label of the user name, if it needs one"`
	Secret string `yaml:"secret" doc:"label of the secret"`
	// OAuth replaces Spec.OAuth as the description of the defaults, unless it is nil. ClientID says which client is meant.
	OAuth    *OAuthEndpoint
	ClientID string
}

var usualSignIn = map[AuthMethod]SignIn{
	AuthNone:              {Method: "No sign-in"},
	AuthToken:             {Method: "API token", Secret: "API token"},
	AuthBasic:             {Method: "User name and secret", User: "User name", Secret: "Password or API token"},
	AuthApp:               {Method: "Installed app", Secret: "Private key (PEM)"},
	AuthClientCredentials: {Method: "OAuth client", Secret: "Client secret"},
	AuthAuthorizationCode: {Method: "OAuth sign-in", Secret: "Client secret"},
	AuthJWTBearer:         {Method: "OAuth with a key", User: "User name", Secret: "Private key (PEM)"},
}

// SignInWith returns the words for a method. They are empty for an unknown method.
func (s Setup) SignInWith(method AuthMethod) SignIn {
	return cmp.Or(s.SignIn[method], usualSignIn[method])
}
