package postgres

import (
	"time"

	"github.com/entente-sync/entente/connectors"
)

// SetGuardInterval sets the time between two checks of Options.MaxWALMB.
func SetGuardInterval(c connectors.Connection, d time.Duration) { c.(*connection).guardInterval = d }

// ForgetLayout has the effect of sqlkit.LayoutTTL passing.
func ForgetLayout(o connectors.Object) { o.(*logicalTable).Layouts.Invalidate() }
