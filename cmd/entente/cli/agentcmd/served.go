package agentcmd

import (
	"context"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// served refuses the name of a "system" or "pact" that none of the agents has: an empty
// list for a mistyped name would look as if all were well. "" names all.
func served(ctx context.Context, clients map[string]*admin.Client, kind, name string) error {
	if name == "" {
		return nil
	}
	each, err := collect(ctx, clients, (*admin.Client).Status)
	var known []string
	for i := range each {
		for _, s := range each[i].Systems {
			known = append(known, map[string]string{"system": s.System, "pact": s.Pact}[kind])
		}
	}
	if err != nil || slices.Contains(known, name) {
		return err
	}
	slices.Sort(known)
	return render.Usagef("no %s %q (known: %s)", kind, name, strings.Join(slices.Compact(known), ", "))
}
