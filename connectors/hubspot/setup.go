package hubspot

import (
	"github.com/entente-sync/entente/connectors"
)

func describeSetup() connectors.Setup {
	return connectors.Setup{
		Logo: connectors.Logo{Color: "#ee5c35", Icon: "hubspot"},
		APIs: []connectors.APIRule{
			connectors.APIAt(`app(?:-\w+)?\.hubspot\.com`, "api.hubapi.com"),
			connectors.APIAt(`api\.hubapi\.com`, "api.hubapi.com"),
		},
		SignIn: map[connectors.AuthMethod]connectors.SignIn{
			connectors.AuthToken: {Method: "Service key", Secret: "Service key or access token"},
		},
		Tables: []string{"company", "contact", "deal"},
	}
}
