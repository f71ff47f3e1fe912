package run

import (
	"fmt"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/outdated"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// outdatedRules reports each sync that has rules with a known fault.
func outdatedRules(set *Systems) (all []*adminv1.Problem) {
	systems := map[string][]outdated.System{} // by pact
	for i := range set.Configured {
		c := &set.Configured[i]
		if h := c.BindingHeader(); !c.AwaitStart {
			systems[string(h.Pact())] = append(systems[string(h.Pact())], outdated.System{Header: h, Spec: c.Connector})
		}
	}
	for _, p := range set.config.Pacts {
		name := string(p.Name)
		for _, system := range outdated.FindBlindShippers(p, systems[name]) {
			all = append(all, &adminv1.Problem{
				Code: admin.CodeNoOrderHolds, Severity: problem.Warning, Subject: system, Pacts: []string{name},
				Message: fmt.Sprintf("system %s ships orders, but does not learn that an order was put on hold", system),
				Remedy:  "Add a column for yes or no, sync it with the field on_hold, and check it before you ship.",
			})
		}
		faults := lists.SortedSet(lists.Map(outdated.Find(p, systems[name]), func(c outdated.Correction) string { return c.Fault }))
		if len(faults) == 0 {
			continue
		}
		all = append(all, &adminv1.Problem{
			Code: admin.CodeOutdatedRules, Severity: problem.Warning, Subject: name, Pacts: []string{name},
			Message: fmt.Sprintf("sync %s has outdated rules: %s", name, strings.Join(faults, ", and ")),
			Remedy:  "Review the corrected rules. You see their effect on the records before anything changes.",
			Command: []string{"sync", "edit", name, "--correct"},
		})
	}
	return all
}
