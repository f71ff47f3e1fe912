package model

import (
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Position is the agent's progress in a table, which the table's database is to keep so that a lost store can be rebuilt. It
// says how far the feed was written to the table, and how far the table's log was read.
type Position struct {
	// Resolved is true if the store knows the outcome of every write that has ended. Otherwise Encoded is not set.
	Resolved bool
	// Encoded is the position as an agentv1.TablePosition. It is nil while the table is too far behind.
	Encoded []byte
	// Settled is true if Encoded stays accurate until the table or its records change. Otherwise the driver soon asks again.
	Settled bool
}

// Recovery is the state of a table while the agent rebuilds its lost store from the table's position.
type Recovery struct {
	// Active is true while the store is being rebuilt.
	Active bool
	// Loaded is true if the position has been loaded from the database into the store.
	Loaded bool
	// Since is the cursor in the loaded position, or nil if the database had no position.
	Since connectors.Cursor
}

// CursorOf returns the cursor in an encoded position, or nil if the position cannot be decoded.
func CursorOf(position []byte) connectors.Cursor {
	var decoded agentv1.TablePosition
	if proto.Unmarshal(position, &decoded) != nil {
		return nil
	}
	return decoded.Cursor
}
