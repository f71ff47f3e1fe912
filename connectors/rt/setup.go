package rt

import (
	"regexp"

	"github.com/entente-sync/entente/connectors"
)

func describeSetup() connectors.Setup {
	return connectors.Setup{
		Logo:  connectors.Logo{Color: "#3d5c8c", Letters: "RT"},
		Pages: regexp.MustCompile(`/((Admin|Dashboards|Prefs|Search|Ticket|REST)/|index\.html$)`),
	}
}
