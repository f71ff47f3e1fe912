package servicenow

import (
	"regexp"

	"github.com/entente-sync/entente/connectors"
)

func describeSetup() connectors.Setup {
	return connectors.Setup{
		Logo:       connectors.Logo{Color: "#37793c", Letters: "SN"},
		Pages:      regexp.MustCompile(`/(now/|api/now\b|[\w$]+\.do$)`),
		UsualScope: "incident",
		SignIn: map[connectors.AuthMethod]connectors.SignIn{
			connectors.AuthBasic: {Method: "User name and password", User: "User name", Secret: "Password"},
			connectors.AuthToken: {Method: "REST API key", Secret: "API key"},
		},
		AllFiles: "The file of a work note can then leave too. Without this, a file is sent only if it came with the ticket, " +
			"the caller attached it, or an additional comment names it.",
	}
}
