package agent

import (
	"github.com/entente-sync/entente/agent/core/children"
	"github.com/entente-sync/entente/agent/driver/transfer"
	"github.com/entente-sync/entente/agent/driver/transfer/spool"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// openFiles opens the spool and makes the courier, where a pact has attachments.
func (a *Agent) openFiles() (*spool.Spool, error) {
	c := &a.config
	wanted := false
	for _, p := range c.Pacts {
		for i := range p.Fields {
			wanted = wanted || p.Fields[i].Type == pact.TypeAttachments
		}
	}
	if !wanted {
		return nil, nil
	}
	files, err := spool.Open(c.spoolDir(), c.SpoolBytes, c.Now)
	if err != nil {
		return nil, err
	}
	files.CheckSpace = c.checkSpoolSpace
	systems := map[string]connectors.Object{}
	for _, s := range c.Systems {
		systems[s.Name] = s.Object
	}
	a.courier = transfer.New(transfer.Config{
		Addresses: c.Hub, Dial: c.Dial, Spool: files, Engine: a.engine, Store: attachments{a}, Systems: systems, Log: c.Log,
	})
	return files, nil
}

// attachments answers the courier by the bindings in force.
type attachments struct{ agent *Agent }

// LookupAttachment implements courier.Memory.
func (m attachments) LookupAttachment(entry crdt.Key, sum [32]byte, site crdt.Site) (at children.AttachmentLocation, ok bool, err error) {
	err = m.agent.store.View(func(tx store.Tx) error {
		at, ok, err = children.LocateAttachment(tx, m.agent.engine.Core(), entry, sum, site)
		return err
	})
	return at, ok, err
}
