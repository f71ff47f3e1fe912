package jira

import (
	"net/netip"
	"net/url"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/connectors"
)

func describeSetup() connectors.Setup {
	return connectors.Setup{
		Logo:  connectors.Logo{Color: "#0052cc", Icon: "jira"},
		Pages: pages, ImpliedOptions: impliedOptions,
		SignIn: map[connectors.AuthMethod]connectors.SignIn{
			connectors.AuthBasic: {Method: "Cloud: e-mail address and API token", User: "E-mail address", Secret: "API token"},
			connectors.AuthToken: {Method: "Data Center: personal access token", Secret: "Personal access token"},
			connectors.AuthClientCredentials: { // the defaults of Spec.OAuth are for the sign-in of a user
				Method: "Service account", Secret: "Client secret", ClientID: "of the service account's OAuth 2.0 credential",
				OAuth: &connectors.OAuthEndpoint{TokenURL: cloudTokenURL + ", and on Data Center the server's own", Scopes: []string{"WRITE; only for Data Center"}},
			},
		},
		AllFiles: "The file of a restricted comment can then leave too. Without this, a partner, a customer or the public gets only the files " +
			"that came with the issue, that its reporter attached, or that the description or a shared comment shows. Your own staff get all files anyway.",
	}
}

// pages matches the pages of Jira. Data Center may be installed under /jira, which Cloud puts before some of its pages.
var pages = regexp.MustCompile(`/(jira/(software|servicedesk|core|your-work|for-you)\b|(browse|projects)/[A-Z]|secure/.*\.jspa|issues/$|servicedesk/customer/|rest/api/)`)

var cloudPage = regexp.MustCompile(`^[^/]+\.(atlassian\.(net|com)|atlassian-us-gov-mod\.net|jira\.com)(/|$)|/jira/(software|servicedesk|core)/`)

func impliedOptions(page *url.URL, method connectors.AuthMethod, username string) map[string]string {
	_, err := netip.ParseAddr(page.Hostname())
	// Cloud can have a company's own domain, but then its users have e-mail addresses.
	isOwnServer := err != nil && page.Hostname() != "localhost" && !strings.Contains(username, "@")
	if !cloudPage.MatchString(page.Host+page.Path) && (isOwnServer || method == connectors.AuthToken) {
		return map[string]string{"deployment": "datacenter"}
	}
	return nil
}
