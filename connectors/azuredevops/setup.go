package azuredevops

import (
	"regexp"

	"github.com/entente-sync/entente/connectors"
)

func describeSetup() connectors.Setup {
	return connectors.Setup{
		Logo:  connectors.Logo{Color: "#0a72b5", Letters: "Az"},
		Pages: regexp.MustCompile(`/[^/]+/_(backlogs|boards|git|queries|sprints|workitems)\b`),
		APIs: []connectors.APIRule{
			connectors.APIAt(`dev\.azure\.com/([^/]+)`, "dev.azure.com/$1"),
			connectors.APIAt(`([\w-]+\.visualstudio\.com(?:/DefaultCollection)?)`, "$1"),
		},
		SignIn: map[connectors.AuthMethod]connectors.SignIn{
			connectors.AuthToken: {Method: "Personal access token", Secret: "Personal access token"},
		},
	}
}
