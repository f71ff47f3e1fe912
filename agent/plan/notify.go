package plan

import (
	"fmt"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
)

// NotificationWarnings returns one warning for each system that would notify its users of
// a backfill. in counts the writes to the named system, and out the writes that copy its
// records to each of the others. The warnings include untrusted text from other sites.
func NotificationWarnings(tx store.Tx, cfg *model.Config, system string, in, out model.WriteCount) ([]string, error) {
	notifiers, unknown, err := model.Notifiers(tx, cfg, cfg.Systems[system].Binding.Pact())
	if err != nil {
		return nil, err
	}
	var warnings []string
	for _, n := range notifiers {
		writes := n.Filter(out)
		if n.Site == cfg.Site && n.System == system {
			writes = n.Filter(in)
		}
		if writes.Total() > 0 {
			warning := fmt.Sprintf("%s/%s cannot suppress notifications, so its users may get an e-mail for %s. %.500s",
				n.Site, n.System, describeWrites(writes), n.Advice)
			warnings = append(warnings, strings.TrimSpace(warning))
		}
	}
	for _, site := range unknown {
		if out.Total() > 0 {
			warnings = append(warnings, fmt.Sprintf("%s has not connected yet; unless its system can suppress notifications, "+
				"its users may get an e-mail for %s.", site, describeWrites(out)))
		}
	}
	return warnings, nil
}

// describeWrites returns a text such as "each of about 4 writes (1 record, 3 comments)".
// The number is an estimate, because a status may take further writes.
func describeWrites(c model.WriteCount) string {
	var parts []string
	add := func(n uint64, noun string) {
		if n == 1 {
			parts = append(parts, "1 "+noun)
		} else if n > 1 {
			parts = append(parts, fmt.Sprintf("%d %ss", n, noun))
		}
	}
	add(c.Records, "record")
	add(c.Comments, "comment")
	add(c.Worklogs, "worklog")
	add(c.Attachments, "file")
	if c.Total() == 1 {
		return "1 write (" + parts[0] + ")"
	}
	return fmt.Sprintf("each of about %d writes (%s)", c.Total(), strings.Join(parts, ", "))
}
