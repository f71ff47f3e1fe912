package service

import (
	"fmt"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// NotificationWarnings returns a warning for each system that would notify its users of
// a backfill. in counts the writes to the named system, and out the writes that copy its
// records to each of the others.
func NotificationWarnings(tx store.Tx, cfg *model.Config, system string, in, out intents.WriteCount) ([]*adminv1.NotificationWarning, error) {
	notifying, unknownSites, err := intents.ListNotifiers(tx, cfg, cfg.Systems[system].Binding.Pact())
	if err != nil {
		return nil, err
	}
	var warnings []*adminv1.NotificationWarning
	warn := func(n intents.Notifier, w intents.WriteCount) {
		if w.Total() > 0 {
			warnings = append(warnings, &adminv1.NotificationWarning{
				Site: string(n.Site), System: n.System, Advice: fmt.Sprintf("%.500s", n.Advice),
				Records: uint32(w.Records), Comments: uint32(w.Comments), Worklogs: uint32(w.Worklogs), Attachments: uint32(w.Attachments),
			})
		}
	}
	for _, n := range notifying {
		if n.Site == cfg.Site && n.System == system {
			warn(n, n.Filter(in))
		} else {
			warn(n, n.Filter(out))
		}
	}
	for _, site := range unknownSites {
		warn(intents.Notifier{Site: site}, out)
	}
	return warnings, nil
}
