package mapping

import (
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// templateTexts describes the part that each template gives a system.
var templateTexts = map[string]string{
	"escalate-from": "Escalates tickets. ", "escalate-to": "Works on the escalated tickets. ",
	"provider": "Serves the partner as its provider. ", "customer": "Is the partner's customer. ", "copy-from": "Only sends. ",
	"track-from": "Is the upstream tracker. ", "track-to": "Tracks the upstream issues. ",
	"track-linked-from": "Is the upstream tracker. ", "track-linked-to": "Tracks the upstream issues. ",
}

// Sharing returns sentences about the records that a system shares.
func Sharing(d *adminv1.EditDraftResponse) string {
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
