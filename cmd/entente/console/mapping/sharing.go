package mapping

import (
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// templateTexts describes the part that each template gives a system.
var templateTexts = map[string]string{
	"escalate-from": "Escalates tickets. ", "escalate-to": "Works on the escalated tickets. ",
	"provider": "Serves the partner as its provider. ", "customer": "Is the partner's customer. ", "copy-from": "Only sends. ",
	"track-from": "Is the upstream tracker. ", "track-to": "Tracks the upstream issues. ",
	"track-linked-from": "Is the upstream tracker. ", "track-linked-to": "Tracks the upstream issues. ",
}

// Sharing returns sentences about the records that a system shares. They name the further projects of its routes, which share
// their records too.
func Sharing(d *adminv1.EditDraftResponse) string {
	var further []string
	for _, route := range d.Routes {
		for key, name := range route.Scope {
			further = append(further, key+" "+name)
		}
	}
	if len(further) == 0 {
		return whatIsShared(d)
	}
	return whatIsShared(d) + " The same goes for " + display.Join(lists.SortedSet(further)) + "."
}

func whatIsShared(d *adminv1.EditDraftResponse) string {
	text, which := templateTexts[d.Mapping.GetTemplate()], "records"
	if d.Trigger.GetExpression() != "" {
		which += " where " + (&editor{EditDraftResponse: d}).MatchConditions().text()
	}
	switch {
	case d.Trigger.GetNone(), d.Mapping.GetTemplate() == "copy-to":
		return text + "Shares none of its own records."
	case d.Switches["manual"] && d.Switches["notes/commands"] && d.Mapping.GetTemplate() != "escalate-to":
		return text + "Shares " + which + " only on request, such as /escalate in an internal note."
	case d.Switches["manual"]:
		return text + "Shares its own " + which + " only on request."
	}
	return text + "Shares all " + which + "."
}
