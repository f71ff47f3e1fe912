package shadow

import (
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
)

// OriginV02 returns the row of what a record has received through a sync that ended under version 0.2, which kept no traces. The
// upgrade has derived one from the record's last former link. It knows only the Lineage of its Source, has no fingerprints, and
// has the end of the sync as Updated. The row is not among those of the account, because the upgrade had only a hash of the key.
func (l Lineage) OriginV02(key connectors.Key) table.Row[Origin] {
	return origins.At("/"+string(l.Alone()), l.Alone().hash(key))
}
