package web

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors/all"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestEachIconOfAConnectorExists(t *testing.T) {
	specs, err := all.Specs()
	shapes, readErr := staticFiles.ReadFile("static/vendor/logos.svg")
	if err != nil || readErr != nil {
		t.Fatal(err, readErr)
	}
	for name, spec := range specs {
		if icon := spec.Setup.Logo.Icon; icon != "" && !strings.Contains(string(shapes), `id="`+icon+`"`) {
			t.Errorf("there is no shape %q for %s", icon, name)
		}
	}
}

func TestTiles(t *testing.T) {
	for _, c := range []struct {
		logo       *adminv1.Logo
		name, want string
	}{
		{&adminv1.Logo{Icon: "jira"}, "Jira OPS", "logos.svg#jira"},
		{&adminv1.Logo{Letters: "SN", Color: "#37793c"}, "ServiceNow", `data-letters="SN"`},
		{&adminv1.Logo{Path: `M0 0"><x`, Color: "#ffe01b"}, "Mail", "bright"},
		{&adminv1.Logo{Color: `"><x`}, "<tracker>", `data-letters="Tr"`},
		{nil, "яндекс", `data-letters="Ян"`},
	} {
		if got, err := tile(c.logo, c.name); !strings.Contains(string(got), c.want) || strings.Contains(string(got), "<x") || strings.Contains(string(got), "style") {
			t.Errorf("%s: got %s and %v, want %s", c.name, got, err, c.want)
		}
	}
}
