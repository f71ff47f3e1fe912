package mailchimp

import (
	"github.com/entente-sync/entente/connectors"
)

func describeSetup() connectors.Setup {
	return connectors.Setup{
		Logo: connectors.Logo{Color: "#ffe01b", Icon: "mailchimp", Wide: true},
		APIs: []connectors.APIRule{
			connectors.APIAt(`(\w+)\.(?:admin|api)\.mailchimp\.com`, "$1.api.mailchimp.com"),
		},
	}
}
