package caldav

import (
	"github.com/entente-sync/entente/connectors"
)

func describeSetup() connectors.Setup {
	return connectors.Setup{
		Logo: connectors.Logo{Color: "#c23b4b", Letters: "Ca"},
		APIs: []connectors.APIRule{
			connectors.APIAt(`(.+?)(?:/index\.php)?/apps/calendar`, "$1/remote.php/dav"), // Nextcloud
		},
		AddressHelp: "the system's base address, without a user name or password",
	}
}
