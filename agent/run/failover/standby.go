package failover

import (
	"fmt"
	"os"
	"strconv"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/health/metrics"
	"github.com/entente-sync/entente/agent/run/datadir"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pactrows"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// CountPurges notes how far this copy's store is purged, for the comparison with the other copy's.
// It does nothing if p is nil.
func (p *Pair) CountPurges(db store.Store) error {
	if p == nil {
		return nil
	}
	purged, err := store.Read(db, erasure.Progress)
	if err != nil {
		return err
	}
	p.purged.Store(&purged)
	return nil
}

// PurgeStandby empties the store and the spool of a standby if the active copy has purged more. A standby
// reads no feed, so it cannot tell which records are erased. A takeover rebuilds the store.
func (p *Pair) PurgeStandby(db *store.Badger) error {
	active, _ := p.file.Received() // the status reports an error
	if active == nil {
		return nil
	}
	behind := false
	for name, purged := range *p.purged.Load() {
		behind = behind || purged < active.Purged[name]
	}
	if !behind {
		return nil
	}
	c := p.config()
	if err := os.RemoveAll(datadir.Spool(c.Dir)); err != nil {
		return err
	}
	if err := store.RemoveDamaged(datadir.Store(c.Dir)); err != nil {
		return err
	}
	if err := pactrows.ResetForErasure(db); err != nil {
		return fmt.Errorf("remove erased records from the store in %s: %w", datadir.Store(c.Dir), err)
	}
	p.log.Info("the active copy has erased records; emptied this copy's store, which a takeover rebuilds")
	return p.CountPurges(db)
}

// StandbyStatus returns the status of a copy that runs no agent, without its problems, and the reports for them.
func (p *Pair) StandbyStatus() (status *adminv1.AgentStatus, reports []*adminv1.Problem) {
	c, last := p.config(), p.last.Load()
	status = &adminv1.AgentStatus{
		Site: string(c.Site), Agent: string(c.Name), Software: c.Software, ConfigFile: c.File,
		Hub: &adminv1.UplinkStatus{Connected: last.err == nil}, Failover: p.status(),
	}
	if last.err != nil {
		status.Hub.Error = last.err.Error()
		reports = append(reports, &adminv1.Problem{
			Code: admin.CodeHubDisconnected, Message: fmt.Sprintf("this standby cannot take over, because it cannot reach the hub's leader: %v", last.err),
		})
	}
	for i, line := range p.differences() {
		reports = append(reports, &adminv1.Problem{Code: admin.CodeCopiesDiffer, Instance: strconv.Itoa(i), Message: line})
	}
	return status, append(reports, p.checks.Load().problems()...)
}

// Role returns this copy's part of the metrics.
func (p *Pair) Role() metrics.Role {
	return metrics.Role{Active: p.IsActive(), Failover: !p.config().Alone}
}
