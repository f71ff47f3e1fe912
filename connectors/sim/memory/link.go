package memory

import (
	"context"
	"errors"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// CallSetLink is the call of [LinkConnector.SetLink].
const CallSetLink Call = "set link"

// LinkConnector is a Connector that is also a connectors.Linker; see Config.LinkSlots.
type LinkConnector struct{ *Connector }

// SetLink implements connectors.Linker. It does not change the record's revision.
func (c LinkConnector) SetLink(ctx context.Context, key connectors.Key, link connectors.Link) error {
	err := c.begin(ctx, CallSetLink, key)
	defer c.s.mu.Unlock()
	if err != nil {
		return err
	}
	r, err := c.find(CallSetLink, key)
	if err != nil {
		return err
	}
	others := lists.Without(r.links, func(l connectors.Link) bool { return l.ID == link.ID })
	if len(others) >= c.s.cfg.LinkSlots {
		return &connectors.Error{
			Class: connectors.ClassInvalid, System: c.s.name, Op: string(CallSetLink), Message: "all link slots are in use", Err: errors.ErrUnsupported,
		}
	}
	r.links = append(others, link)
	return nil
}

// Links returns the links of a record, in the order in which they were last set.
func (s *System) Links(key connectors.Key) []connectors.Link {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r := s.records[key]; r != nil {
		return slices.Clone(r.links)
	}
	return nil
}

// SetPairKey stores a pair key in a record, as a connectors.PairKeyWriter does. It does not change the record's revision.
func (s *System) SetPairKey(key connectors.Key, pairKey string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r := s.records[key]; r != nil {
		r.pairKey = pairKey
	}
}
