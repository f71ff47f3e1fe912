package woocommerce

import (
	"regexp"

	"github.com/entente-sync/entente/connectors"
)

func describeSetup() connectors.Setup {
	return connectors.Setup{
		Logo:  connectors.Logo{Color: "#873eff", Icon: "woo", Wide: true},
		Pages: regexp.MustCompile(`/wp-(admin|json)\b`),
	}
}
