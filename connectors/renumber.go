package connectors

import "context"

// Renumberer is a table that can give a row another id, so that the row no longer collides with a row of another database.
type Renumberer interface {
	// Renumber gives a row an id that the table generates, and returns it. The rows that refer to the row follow in the same
	// transaction. Changes lists all of this like a user's edit.
	Renumber(ctx context.Context, r Renumbering) (Key, error)
}

// Renumbering is the argument of Renumberer.Renumber.
type Renumbering struct {
	Key Key
	// References lists columns that hold the table's ids. The connector finds those with a constraint by itself.
	References []TableColumn
	// InUse reports whether a row of another database has an id.
	InUse func(Key) (bool, error)
}

// TableColumn is a column of a table of the same connection. Table is spelled as in a scope.
type TableColumn struct{ Table, Column string }
