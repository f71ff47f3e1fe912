package setup

import (
	"maps"
	"net/netip"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
)

const (
	keyURL        = "url"
	keyDeployment = optionPrefix + "deployment"
	keyPortal     = optionPrefix + "portal"
)

// jiraPage matches the pages of Jira. Data Center may be installed under /jira, which Cloud puts before some of its pages.
var jiraPage = regexp.MustCompile(`/(jira/(software|servicedesk|core|your-work|for-you)\b|(browse|projects)/[A-Z]|secure/.*\.jspa|issues/$|servicedesk/customer/|rest/api/)`)

// pagePaths matches, by connector, the place in a path at which a page of the product begins. The part before it is
// kept, because a system may be installed under a path. Other pages are found by trying; see parentAddresses.
var pagePaths = map[string]*regexp.Regexp{
	"azuredevops":     regexp.MustCompile(`/[^/]+/_(backlogs|boards|git|queries|sprints|workitems)\b`),
	"jira":            jiraPage,
	"jsm":             jiraPage,
	"redmine":         regexp.MustCompile(`/(projects/.|issues/\d|my/(account|api_key|page)$|login$)`),
	"rt":              regexp.MustCompile(`/((Admin|Dashboards|Prefs|Search|Ticket|REST)/|index\.html$)`),
	"servicedeskplus": regexp.MustCompile(`/(app/|ui/|api/v3\b|\w+\.do$)`),
	"servicenow":      regexp.MustCompile(`/(now/|api/now\b|[\w$]+\.do$)`),
	"woocommerce":     regexp.MustCompile(`/wp-(admin|json)\b`),
	"zendesk":         regexp.MustCompile(`/(agent|admin|hc|api/v2)(/|$)`),
}

// apiRule leads from the pages of a product to its API. The pattern is for a host and a path, and the template is
// that of regexp.Expand.
type apiRule struct {
	pattern  *regexp.Regexp
	template string
}

func apiAt(pattern, template string) apiRule {
	return apiRule{regexp.MustCompile(`^` + pattern + `(/|$)`), template}
}

// apiRules has, by connector, the rules that do not follow from connectors.Spec.Address. The first that matches applies.
var apiRules = map[string][]apiRule{
	"azuredevops": {
		apiAt(`dev\.azure\.com/([^/]+)`, "dev.azure.com/$1"),
		apiAt(`([\w-]+\.visualstudio\.com(?:/DefaultCollection)?)`, "$1"),
	},
	"caldav": {apiAt(`(.+?)(?:/index\.php)?/apps/calendar`, "$1/remote.php/dav")}, // Nextcloud
	"github": {
		apiAt(`(?:api\.)?([\w-]+\.ghe\.com)`, "api.$1"),
		apiAt(`(api\.[^/]+)`, "$1"),
		apiAt(`([^/]+)/api/v3`, "$1/api/v3"),
		apiAt(`([\w.-]+\.[a-z]+(?::\d+)?)`, "$1/api/v3"), // Enterprise Server
	},
	"hubspot":    {apiAt(`app(?:-\w+)?\.hubspot\.com`, "api.hubapi.com"), apiAt(`api\.hubapi\.com`, "api.hubapi.com")},
	"mailchimp":  {apiAt(`(\w+)\.(?:admin|api)\.mailchimp\.com`, "$1.api.mailchimp.com")},
	"salesforce": {apiAt(`([\w.-]+)\.(?:lightning\.force|my\.salesforce-setup)\.com`, "$1.my.salesforce.com")},
	"shopify":    {apiAt(`admin\.shopify\.com/store/([\w-]+)`, "$1.myshopify.com")},
	"slack":      {apiAt(`(?:[\w.-]+\.)?(slack(?:-gov)?\.com)`, "$1")},
}

// serverAddress returns the address of a server as SaveConnection first tries it. It adds a missing scheme, and turns the
// address of a page that was copied from a browser into that of the API. It leaves invalid addresses for the validation
// to reject.
func serverAddress(spec connectors.Spec, text string) string {
	connector := spec.Name
	if text = strings.TrimSpace(text); text == "" || hasScheme(text, "file") || connector == "csv" || connector == "sqlite" {
		return text
	}
	text = withScheme(connector, text)
	u, err := url.Parse(text)
	if err != nil || u.User != nil || !hasPages(connector, u) {
		return text
	}
	u.RawQuery, u.ForceQuery, u.Fragment = "", false, ""
	if hosted := hostedAddress(spec.Address, u); hosted != "" {
		return hosted
	}
	place := strings.ToLower(u.Host) + u.EscapedPath()
	for _, rule := range apiRules[connector] {
		if match := rule.pattern.FindStringSubmatchIndex(place); match != nil {
			return u.Scheme + "://" + string(rule.pattern.ExpandString(nil, rule.template, place, match))
		}
	}
	if page := pagePaths[connector]; page != nil {
		if at := page.FindStringIndex(u.Path); at != nil {
			u.Path = u.Path[:at[0]]
		}
	}
	return u.String()
}

func withScheme(connector, text string) string {
	if text = strings.TrimPrefix(strings.TrimSpace(text), "jdbc:"); strings.Contains(text, "://") {
		return text
	}
	if connector == "mysql" || connector == "postgres" {
		return connector + "://" + text
	}
	return "https://" + text
}

// hasPages reports whether an address may be that of a page. Otherwise each part of it is needed.
func hasPages(connector string, u *url.URL) bool {
	return (u.Scheme == "http" || u.Scheme == "https") && !slices.Contains([]string{"webhook", "rest", "external"}, connector)
}

// tenantPlaceholder matches a host such as COMPANY.zendesk.com.
var tenantPlaceholder = regexp.MustCompile(`^[A-Z]+(\..+)$`)

// hostedAddress returns the address of the API if u is a page of the hosted service that example describes, or else "".
// So a profile needs no rules of its own.
func hostedAddress(example string, u *url.URL) string {
	api, err := url.Parse(example)
	if err != nil || api.Host == "" || api.Path != "" && strings.ToLower(api.Path) != api.Path { // the path has a placeholder
		return ""
	}
	host := strings.ToLower(u.Host)
	if match := tenantPlaceholder.FindStringSubmatch(api.Host); match != nil {
		if !strings.HasSuffix(host, match[1]) || api.Path != "" && isWithinAPI(u, api) {
			return ""
		}
		return u.Scheme + "://" + host + api.Path
	}
	label, domain, _ := strings.Cut(api.Host, ".")
	pageLabel, pageDomain, _ := strings.Cut(host, ".")
	isWebApp := host == domain || pageDomain == domain && slices.Contains([]string{"www", "app", "dashboard"}, pageLabel)
	switch {
	case host == api.Host && (label == "api" || api.Path != "" && isWithinAPI(u, api)): // perhaps another version of the API
		return ""
	case host == api.Host && (label == "app" || strings.Count(host, ".") == 1), label == "api" && isWebApp:
		return example
	}
	return ""
}

// isWithinAPI reports whether two addresses have the same first segment.
func isWithinAPI(u, api *url.URL) bool {
	return strings.SplitN(u.Path+"/", "/", 3)[1] == strings.SplitN(api.Path, "/", 3)[1]
}

// maxParents limits the addresses that one test of a system tries.
const maxParents = 8

// parentAddresses returns the addresses above one that may be a page, the nearest first. In that order, the credentials
// never reach another application above the system on the same host.
func parentAddresses(connector, address string) (parents []string) {
	u, err := url.Parse(address)
	if err != nil || !hasPages(connector, u) {
		return nil
	}
	for u.Path = strings.TrimRight(u.Path, "/"); u.Path != ""; {
		u.Path = strings.TrimRight(path.Dir(u.Path), "/")
		parents = append(parents, u.String())
	}
	return parents[max(0, len(parents)-maxParents):]
}

// IsAddressOf reports whether text is the address of the system that a connection with the address stored leads to, or
// that of one of its pages.
func IsAddressOf(spec connectors.Spec, text, stored string) bool {
	address, stored := serverAddress(spec, text), strings.TrimRight(serverAddress(spec, stored), "/")
	return strings.TrimRight(address, "/") == stored || slices.Contains(parentAddresses(spec.Name, address), stored)
}

var (
	jiraCloud = regexp.MustCompile(`^[^/]+\.(atlassian\.(net|com)|atlassian-us-gov-mod\.net|jira\.com)(/|$)|/jira/(software|servicedesk|core)/`)
	portal    = regexp.MustCompile(`/app/([^/]+)`)
)

// impliedSettings returns the settings that follow from the address that a user has entered, and from the way to sign in.
func impliedSettings(connector, text string, method connectors.AuthMethod, username string) map[string]string {
	u, err := url.Parse(withScheme(connector, text))
	if err != nil {
		return nil
	}
	switch connector {
	case "jira", "jsm":
		_, err := netip.ParseAddr(u.Hostname())
		// Cloud can have a company's own domain, but then its users have e-mail addresses.
		isOwnServer := err != nil && u.Hostname() != "localhost" && !strings.Contains(username, "@")
		if !jiraCloud.MatchString(u.Host+u.Path) && (isOwnServer || method == connectors.AuthToken) {
			return map[string]string{keyDeployment: "datacenter"}
		}
	case "servicedeskplus":
		if method == connectors.AuthToken {
			return map[string]string{keyDeployment: "onprem"}
		}
		if match := portal.FindStringSubmatch(u.Path); match != nil {
			return map[string]string{keyPortal: match[1]}
		}
	}
	return nil
}

// pageWords returns the parts of the address that a user has entered which follow the system's own address.
func pageWords(connector, text, address string) []string {
	page, err := url.Parse(withScheme(connector, text))
	base, baseErr := url.Parse(address)
	if err != nil || baseErr != nil || !hasPages(connector, page) {
		return nil
	}
	rest := page.Path
	if strings.EqualFold(page.Host, base.Host) {
		rest = strings.TrimPrefix(rest, base.Path)
	}
	query, _ := url.QueryUnescape(page.RawQuery) // a damaged query has no words
	return strings.FieldsFunc(rest+"/"+query+"/"+page.Fragment, func(r rune) bool { return strings.ContainsRune("/?&=", r) })
}

// recordSuffix matches what follows the project in OPS-12, and the table in incident_list.do.
var recordSuffix = regexp.MustCompile(`(-\d+|(_list)?\.do)$`)

// projectIn returns the first of the scopes that the words of a page mention, or "". key is that of the connector's
// first scope setting, and titles a result of connectors.ScopeLister.
func projectIn(words []string, key string, titles map[string]string) string {
	for i := range words {
		for end := len(words); end > i; end-- { // a repository has several words
			name := strings.TrimSuffix(strings.Join(words[i:end], "/"), ".git")
			for _, value := range []string{name, recordSuffix.ReplaceAllString(name, "")} {
				if _, exists := titles[value]; exists {
					return value
				}
			}
		}
	}
	// The account's list lacks the public repositories of others.
	hasOwners := key == "repository" || slices.ContainsFunc(slices.Collect(maps.Keys(titles)), func(value string) bool { return strings.Index(value, "/") > 0 })
	if end := slices.Index(words, "-"); hasOwners && end > 1 { // as in GitLab
		return strings.Join(words[:end], "/")
	}
	if hasOwners && len(words) > 1 && !slices.Contains([]string{"api", "orgs", "org", "user", "users", "settings", "explore", "dashboard", "groups", "admin", "-"}, words[0]) {
		return words[0] + "/" + strings.TrimSuffix(words[1], ".git")
	}
	return ""
}

// completeAddress is like serverAddress, and also accepts a local path, which is relative to filesDir.
func (s *Service) completeAddress(spec connectors.Spec, text string) string {
	text = serverAddress(spec, text)
	if text == "" || strings.Contains(text, "://") || hasScheme(text, "file") {
		return text
	}
	if !filepath.IsAbs(text) {
		text = filepath.Join(s.path(filesDir), text)
	}
	return fileURL("/" + strings.TrimPrefix(filepath.ToSlash(text), "/"))
}

// fileURL escapes characters such as # and %, which directories may have.
func fileURL(path string) string { return (&url.URL{Scheme: "file", Path: path}).String() }
