package github

import (
	"github.com/entente-sync/entente/connectors"
)

func describeSetup() connectors.Setup {
	return connectors.Setup{
		Logo: connectors.Logo{Color: "#24292f", Icon: "github"},
		APIs: []connectors.APIRule{
			connectors.APIAt(`(?:api\.)?([\w-]+\.ghe\.com)`, "api.$1"),
			connectors.APIAt(`(api\.[^/]+)`, "$1"),
			connectors.APIAt(`([^/]+)/api/v3`, "$1/api/v3"),
			connectors.APIAt(`([\w.-]+\.[a-z]+(?::\d+)?)`, "$1/api/v3"), // Enterprise Server
		},
	}
}
