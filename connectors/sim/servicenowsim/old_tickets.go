package servicenowsim

import (
	"fmt"
	"maps"

	"github.com/entente-sync/entente/connectors"
)

// CopyTicket implements simkit.Archive.
func (in *Instance) CopyTicket(original connectors.Key, title string) {
	t := in.tables["incident"]
	r := maps.Clone(in.lookup(t, string(original)))
	in.numbers[t.prefix]++
	r["number"], r["short_description"] = fmt.Sprintf("%s%07d", t.prefix, 10000+in.numbers[t.prefix]), title
	in.store(t.name, r["sys_created_by"], r)
}
