package spec

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"reflect"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file keeps the ids of the groups and the like that a system's match names, so that the match follows a rename across
// restarts. Without the ids, the inbox asks for the new name.

// namesKey returns the key of the ids in the connection's state. The key depends on the address, because an id means another group
// in another account.
func (c *Config) namesKey(s *System) string {
	address := lists.FindBy(c.Connections, func(c Connection) string { return c.Name }, s.Connection).Address
	return fmt.Sprintf("names-%.16x", sha256.Sum256([]byte(address+"\x00"+s.Name)))
}

// StoredNames returns the ids that StoreNames has stored for a system, or nil.
func (c *Config) StoredNames(s *System) (ids binding.NameIDs, err error) {
	if s.State == nil {
		return nil, nil
	}
	stored, err := s.State.Get(c.namesKey(s))
	if err != nil {
		return nil, err
	}
	if len(stored) > 0 {
		err = json.Unmarshal(stored, &ids)
	}
	return ids, err
}

// StoreNames stores the ids of the names in a system's match, unless they are stored already.
func (c *Config) StoreNames(s *System, ids binding.NameIDs) error {
	if s.State == nil || len(ids) == 0 {
		return nil
	}
	if stored, err := c.StoredNames(s); err == nil && reflect.DeepEqual(stored, ids) {
		return nil
	}
	return connectors.StoreJSON(s.State, c.namesKey(s), ids)
}
