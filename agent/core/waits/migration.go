package waits

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// NoteMigrated applies the action n. A change that waits to be checked begins a round, unless one is running.
func NoteMigrated(t *txn.Txn, system string, n plan.NoteMigrated) error {
	return UpdateSystemState(t, system, func(st *SystemState) {
		m := model.ActiveMigration(st.Schema, n.Field)
		m.Irreversible, m.Agreed = m.Irreversible || n.Irreversible, m.Agreed || n.Agreed
		if !n.Checked || m.Phase != agentv1.Migration_PHASE_CHECKING {
			return
		}
		if m.RoundMillis == 0 {
			m.RoundMillis = t.Now
		}
		if n.Rewritten {
			m.Rewritten++
		}
	})
}
