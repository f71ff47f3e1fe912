package salesforce

import (
	"github.com/entente-sync/entente/connectors"
)

func describeSetup() connectors.Setup {
	return connectors.Setup{
		Logo: connectors.Logo{Color: "#0b76b7", Letters: "Sf"},
		APIs: []connectors.APIRule{
			connectors.APIAt(`([\w.-]+)\.(?:lightning\.force|my\.salesforce-setup)\.com`, "$1.my.salesforce.com"),
		},
		Tables: []string{"Account", "Contact", "Lead", "Opportunity"},
	}
}
