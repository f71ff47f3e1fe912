package shopify

import (
	"github.com/entente-sync/entente/connectors"
)

func describeSetup() connectors.Setup {
	return connectors.Setup{
		Logo: connectors.Logo{Color: "#5e8e3e", Icon: "shopify"},
		APIs: []connectors.APIRule{
			connectors.APIAt(`admin\.shopify\.com/store/([\w-]+)`, "$1.myshopify.com"),
		},
	}
}
