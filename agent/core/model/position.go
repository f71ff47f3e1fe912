package model

import (
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Position is what the database of a table is to keep, so that a lost store can be rebuilt.
type Position struct {
	// Resolved means that the store knows the outcome of every write that has ended. The other fields are unset otherwise.
	Resolved bool
	// Encoded is nil while the table is too far behind.
	Encoded []byte
	// Settled means that Encoded stays accurate until the table or its records change.
	Settled bool
}

// Recovery is the state of a table whose store is being rebuilt.
type Recovery struct {
	Active bool
	// Loaded means that the store has the position. Since is its cursor, or nil if the database had none.
	Loaded bool
	Since  connectors.Cursor
}

// CursorOf returns the cursor in an encoded position, or nil if that is invalid.
func CursorOf(position []byte) connectors.Cursor {
	var decoded agentv1.TablePosition
	if proto.Unmarshal(position, &decoded) != nil {
		return nil
	}
	return decoded.Cursor
}
