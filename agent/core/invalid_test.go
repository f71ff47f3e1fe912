package core_test

import (
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
)

// failRead answers the next read of a record with a fault.
func (s *site) failRead(key connectors.Key, fault model.Fault) {
	s.step(event.Hinted{NowMillis: s.clock(), System: "desk", Keys: []connectors.Key{key}})
	s.tasks = nil
	s.step(event.ReadFailed{NowMillis: s.clock(), System: "desk", Key: key, Fault: fault})
}
