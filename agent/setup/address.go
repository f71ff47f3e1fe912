package setup

import (
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
)

// jiraPage matches the pages of Jira. Data Center may be installed under /jira, which Cloud puts before some of its pages.
var jiraPage = regexp.MustCompile(`/(jira/(software|servicedesk|core|your-work|for-you)\b|(browse|projects)/[A-Z]|secure/.*\.jspa|issues/$|servicedesk/customer/|rest/api/)`)

// pagePaths matches, by connector, the place in a path at which a page of the product begins. The part before it is
// kept, because a system may be installed under a path.
var pagePaths = map[string]*regexp.Regexp{
	"azuredevops": regexp.MustCompile(`/[^/]+/_(backlogs|boards|git|queries|sprints|workitems)\b`),
	"jira":        jiraPage,
	"jsm":         jiraPage,
	"redmine":     regexp.MustCompile(`/(projects/.|issues/\d|my/(account|api_key|page)$|login$)`),
	"rt":          regexp.MustCompile(`/((Admin|Dashboards|Prefs|Search|Ticket|REST)/|index\.html$)`),
	"servicenow":  regexp.MustCompile(`/(now/|api/now\b|[\w$]+\.do$)`),
	"woocommerce": regexp.MustCompile(`/wp-(admin|json)\b`),
	"zendesk":     regexp.MustCompile(`/(agent|admin|hc|api/v2)(/|$)`),
}

// CompleteAddress returns the address of a server as SaveConnection stores it. It adds a missing scheme, and removes
// the page from an address that was copied from a browser. It leaves invalid addresses for the validation to reject.
func CompleteAddress(connector, text string) string {
	if text = strings.TrimSpace(text); text == "" || hasScheme(text, "file") || connector == "csv" || connector == "sqlite" {
		return text
	}
	if !strings.Contains(text, "://") {
		scheme := "https"
		if connector == "mysql" || connector == "postgres" {
			scheme = connector
		}
		text = scheme + "://" + text
	}
	u, err := url.Parse(text)
	page := pagePaths[connector]
	if err != nil || page == nil {
		return text
	}
	if strings.HasSuffix(u.Hostname(), ".atlassian.net") {
		u.Path = ""
	} else if at := page.FindStringIndex(u.Path); at != nil {
		u.Path = u.Path[:at[0]]
	}
	u.RawQuery, u.ForceQuery, u.Fragment = "", false, ""
	return u.String()
}

// completeAddress is like CompleteAddress, and also accepts a local path, which is relative to filesDir.
func (s *Service) completeAddress(connector, text string) string {
	text = CompleteAddress(connector, text)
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
