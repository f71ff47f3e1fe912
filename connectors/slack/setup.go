package slack

import (
	"github.com/entente-sync/entente/connectors"
)

func describeSetup() connectors.Setup {
	return connectors.Setup{
		Logo: connectors.Logo{Color: "#611f69", Letters: "Sl"},
		APIs: []connectors.APIRule{
			connectors.APIAt(`(?:[\w.-]+\.)?(slack(?:-gov)?\.com)`, "$1"),
		},
	}
}
