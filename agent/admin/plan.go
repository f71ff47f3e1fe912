package admin

import (
	"cmp"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// planActionTexts is indexed by the kinds of journal entries.
var planActionTexts = map[string]string{
	"shared":          "newly shared",
	"edited":          "sent to the other sides",
	"writing":         "written to this system",
	"created":         "created in this system",
	"refused":         "rejected by this system",
	"left_scope":      "no longer shared",
	"reentered_scope": "shared again",
}

// PlanActionText describes an action of a plan without its code, such as "newly shared".
func PlanActionText(a *adminv1.PlanAction) string {
	return cmp.Or(planActionTexts[a.GetKind()], a.GetKind())
}
