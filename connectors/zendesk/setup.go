package zendesk

import (
	"regexp"

	"github.com/entente-sync/entente/connectors"
)

func describeSetup() connectors.Setup {
	return connectors.Setup{
		Logo:  connectors.Logo{Color: "#03363d", Icon: "zendesk"},
		Pages: regexp.MustCompile(`/(agent|admin|hc|api/v2)(/|$)`),
		SignIn: map[connectors.AuthMethod]connectors.SignIn{
			connectors.AuthBasic: {Method: "Existing API token (until April 30, 2027)", User: "E-mail address", Secret: "API token"},
			connectors.AuthToken: {Method: "OAuth access token", Secret: "Access token"},
		},
	}
}
