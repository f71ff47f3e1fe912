package redmine

import (
	"regexp"

	"github.com/entente-sync/entente/connectors"
)

func describeSetup() connectors.Setup {
	return connectors.Setup{
		Logo:  connectors.Logo{Color: "#b32024", Letters: "Rm"},
		Pages: regexp.MustCompile(`/(projects/.|issues/\d|my/(account|api_key|page)$|login$)`),
	}
}
