package servicedeskplus

import (
	"net/url"
	"regexp"

	"github.com/entente-sync/entente/connectors"
)

func describeSetup() connectors.Setup {
	return connectors.Setup{
		Logo:           connectors.Logo{Color: "#a8560a", Letters: "SD"},
		Pages:          regexp.MustCompile(`/(app/|ui/|api/v3\b|\w+\.do$)`),
		ImpliedOptions: impliedOptions,
		SignIn: map[connectors.AuthMethod]connectors.SignIn{
			connectors.AuthClientCredentials: {Method: "Cloud: OAuth self client", User: technicianLabel, Secret: "Client secret"},
			connectors.AuthAuthorizationCode: {Method: "Cloud: OAuth sign-in", User: technicianLabel, Secret: "Client secret"},
			connectors.AuthToken:             {Method: "On-premises: technician key", User: technicianLabel, Secret: "Technician key"},
		},
		AllFiles: "The file of a private note can then leave too. Without this, a request's file is sent only if it came with the request, " +
			"the requester attached it, or a public note names it.",
	}
}

// technicianLabel asks for the account, because the API does not tell whose credentials they are.
const technicianLabel = "E-mail address of the technician"

var portalPage = regexp.MustCompile(`/app/([^/]+)`)

func impliedOptions(page *url.URL, method connectors.AuthMethod, _ string) map[string]string {
	if method == connectors.AuthToken {
		return map[string]string{"deployment": "onprem"}
	}
	if match := portalPage.FindStringSubmatch(page.Path); match != nil {
		return map[string]string{"portal": match[1]}
	}
	return nil
}
