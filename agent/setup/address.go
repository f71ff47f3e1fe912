package setup

import (
	"maps"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
)

const keyURL = "url"

// serverAddress returns the address of a server as SaveConnection first tries it. It adds a missing scheme, and turns the
// address of a page that was copied from a browser into that of the API. It leaves invalid addresses for the validation
// to reject.
func serverAddress(spec connectors.Spec, text string) string {
	if text = strings.TrimSpace(text); text == "" || hasScheme(text, "file") || isLocal(spec) {
		return text
	}
	text = withScheme(spec, text)
	u, err := url.Parse(text)
	if err != nil || u.User != nil || !hasPages(spec, u) {
		return text
	}
	u.RawQuery, u.ForceQuery, u.Fragment = "", false, ""
	if hosted := hostedAddress(spec.Address, u); hosted != "" {
		return hosted
	}
	place := strings.ToLower(u.Host) + u.EscapedPath()
	for _, rule := range spec.Setup.APIs {
		if match := rule.Page.FindStringSubmatchIndex(place); match != nil {
			return u.Scheme + "://" + string(rule.Page.ExpandString(nil, rule.API, place, match))
		}
	}
	if page := spec.Setup.Pages; page != nil {
		if at := page.FindStringIndex(u.Path); at != nil {
			u.Path = u.Path[:at[0]]
		}
	}
	return u.String()
}

// isLocal reports whether an address without a scheme is a path on the agent's machine.
func isLocal(spec connectors.Spec) bool {
	return spec.Setup.Address == connectors.AddressDirectory || spec.Setup.Address == connectors.AddressDatabaseFile
}

func withScheme(spec connectors.Spec, text string) string {
	if text = strings.TrimPrefix(strings.TrimSpace(text), "jdbc:"); strings.Contains(text, "://") {
		return text
	}
	if scheme, _, _ := strings.Cut(spec.Address, "://"); spec.Setup.Address == connectors.AddressDatabase {
		return scheme + "://" + text
	}
	return "https://" + text
}

// hasPages reports whether an address may be that of a page. Otherwise each part of it is needed.
func hasPages(spec connectors.Spec, u *url.URL) bool {
	return (u.Scheme == "http" || u.Scheme == "https") && spec.Setup.Address == connectors.AddressWeb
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
func parentAddresses(spec connectors.Spec, address string) (parents []string) {
	u, err := url.Parse(address)
	if err != nil || !hasPages(spec, u) {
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
	return strings.TrimRight(address, "/") == stored || slices.Contains(parentAddresses(spec, address), stored)
}

// impliedSettings returns the settings that follow from the address that a user has entered, and from the way to sign in.
func impliedSettings(spec connectors.Spec, text string, method connectors.AuthMethod, username string) map[string]string {
	u, err := url.Parse(withScheme(spec, text))
	if err != nil || spec.Setup.ImpliedOptions == nil {
		return nil
	}
	settings := map[string]string{}
	for key, value := range spec.Setup.ImpliedOptions(u, method, username) {
		settings[optionPrefix+key] = value
	}
	return settings
}

// pageWords returns the parts of the address that a user has entered which follow the system's own address.
func pageWords(spec connectors.Spec, text, address string) []string {
	page, err := url.Parse(withScheme(spec, text))
	base, baseErr := url.Parse(address)
	if err != nil || baseErr != nil || !hasPages(spec, page) {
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
	if end := slices.Index(words, "-"); hasOwners && end > 1 { // a dash ends the path of a project with subgroups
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
