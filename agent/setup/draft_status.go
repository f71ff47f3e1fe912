package setup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// ExtrasFor returns the extras that a new built-in pact gets. first is the pact's first side, and specs are the
// connectors of this site's sides.
func ExtrasFor(builtinName string, first *adminv1.SetupSide, specs ...connectors.Spec) (extras []string) {
	if builtinName != builtin.Ticket {
		return nil
	}
	switch template := first.GetTemplate(); {
	case strings.HasPrefix(template, "track-"):
		return []string{"type", model.Parent, "resolution", "milestone"}
	case strings.HasPrefix(template, "escalate-"):
		extras = []string{model.StatusName}
	case template == "provider" || template == "customer":
		extras = []string{string(connectors.CategoryWaiting)} // the customer must see that a ticket waits for its answer
	case len(specs) > 0 && (template == "" || template == "mirror" || strings.HasPrefix(template, "copy-")):
		extras = lists.Filter(backlogFields, func(field string) bool {
			return !slices.ContainsFunc(specs, func(spec connectors.Spec) bool { return !keepsInBacklog(spec, field) })
		})
	}
	if first.GetShareChildren() {
		return lists.SortedSet(slices.Concat(extras, backlogFields))
	}
	return extras
}

// backlogFields are the extras that give a project of an issue tracker its structure.
var backlogFields = []string{"type", model.Parent}

// keepsInBacklog reports whether a connector is for an issue tracker whose ready binding has a field.
func keepsInBacklog(spec connectors.Spec, field string) bool {
	return spec.Group == connectors.GroupTrackers && builtin.StockTicketRules(spec, spec.Options).HasRule(field)
}

func hasStatusName(p *pact.Pact) bool {
	f, ok := p.Field(model.StatusName)
	return ok && f.Type == pact.TypeText && builtin.Identify(p) == builtin.Ticket
}

// addStatusName adds the rule that sends the system's own status and resolution, such as "Done (Won't Do)", if p has
// the field for them.
func (d *Source) addStatusName(out *Draft, p *pact.Pact) {
	rules := out.rules[0] // tickets have one record type
	local := rules.Local("status")
	if f, _ := p.Field(model.StatusName); !hasStatusName(p) || !f.MayWrite(d.Site) || local == "" || rules.Has("write_only") {
		return
	}
	status, _ := d.subject.Schema.Field(local)
	locals, read := []string{local}, labelExpression("value", status.ValueLabels)
	if resolution, ok := d.subject.Schema.Field(builtin.StockTicketRules(d.Spec, d.Env.Options).Local("resolution")); ok {
		locals = append(locals, resolution.Name)
		read = fmt.Sprintf(`%[1]s + (%[2]s in ["", %[1]s] ? "" : " (" + %[2]s + ")")`,
			labelExpression(local, status.ValueLabels), labelExpression(resolution.Name, resolution.ValueLabels))
	}
	out.addRule(rules, model.StatusName, yamlfile.Block{{Key: "fields", Value: locals}, {Key: "direction", Value: "send"}, {Key: "read", Value: read}})
	rules.RemoveTests()
}

// labelExpression returns the CEL expression for the text that users see for a member of it, which may hold a code.
func labelExpression(member string, labels map[string]string) string {
	text := fmt.Sprintf(`string(it[?%q].orValue(""))`, member)
	var entries []string
	for _, code := range lists.SortedKeys(labels) {
		if labels[code] != code {
			entries = append(entries, fmt.Sprintf("%q: %q", code, labels[code]))
		}
	}
	const maxBytes = 800 // an expression has a limit, and a rule repeats this one
	if table := strings.Join(entries, ", "); table != "" && len(table) <= maxBytes {
		return fmt.Sprintf("{%s}[?%[2]s].orValue(%[2]s)", table, text)
	}
	return text
}
