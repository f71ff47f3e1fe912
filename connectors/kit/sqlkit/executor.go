package sqlkit

import (
	"context"
	"errors"

	"github.com/entente-sync/entente/connectors"
)

// Loaded is a pointer to a connector's own layout type, which embeds [Layout].
type Loaded interface {
	comparable
	Base() *Layout
}

// Base returns l. It makes a type that embeds Layout implement [Loaded].
func (l *Layout) Base() *Layout { return l }

// Executor runs the statements of one [Table]. Its methods return the errors of the driver.
type Executor[L Loaded] interface {
	// Load reads the definition of the table and its child tables.
	Load(ctx context.Context) (L, error)
	// SaveKey stores what the keys of the table mean, before a write returns one.
	SaveKey(ctx context.Context) error
	// CreateCorrelations creates the correlations table if it is missing.
	CreateCorrelations(ctx context.Context) error
	// Transact calls f with a context that is limited by Env.Timeout, and rolls back if f fails. It first
	// stores id, unless that is empty, under LastTransactionKey. The error of a COMMIT without a response is
	// ClassAmbiguous.
	Transact(ctx context.Context, l L, m Mode, id string, f func(context.Context, Tx) error) error
	// Classify converts any error. The result is new, and has no row values.
	Classify(err error) *Failure
	// Explain is Classify for the error of a statement that was rolled back. It may run queries.
	Explain(ctx context.Context, l L, st *Statement, err error) *Failure
	// InCycle reports whether the foreign key that f names is part of a cycle of NOT NULL columns through several
	// tables, and Statement.Unchecked is allowed.
	InCycle(ctx context.Context, l L, f *Failure) bool
}

// Mode is the kind of a transaction.
type Mode uint8

// Modes. Those from Locked on begin by waiting for any other such transaction of the object, also for one
// whose client has vanished.
const (
	ReadOnly Mode = iota // a row and its child rows are read from one snapshot
	DryRun               // writes rows, and is rolled back
	Locked               // writes only entries
	Commit               // writes rows and entries
)

// Tx is a transaction of an [Executor]. Its queries return the rows in scope, without their children and
// correlations. A key that no row can have is not an error in mode ReadOnly.
type Tx interface {
	// Select returns the rows that have one of the keys. It may also return other spellings of a key.
	Select(ctx context.Context, keys []connectors.Key, sel connectors.Selection) ([]*connectors.Record, error)
	// SelectAfter returns, in key order, the first rows after a key that match an SQL condition. The key ""
	// is the start. more means that others may follow; large rows may be fewer than limit even then.
	SelectAfter(ctx context.Context, after connectors.Key, condition string, limit int, sel connectors.Selection) (rows []*connectors.Record, more bool, err error)
	// SelectChildren returns the rows of Layout.Children[child] that belong to the parents, in their
	// order, and that table's key space. locked means that the parents were passed to Lock.
	SelectChildren(ctx context.Context, child int, parents []connectors.Key, locked bool) (rows []*connectors.Record, keySpace string, err error)
	// Lock locks and returns the rows that the statements update or delete.
	Lock(ctx context.Context, statements []*Statement, sel connectors.Selection) ([]*connectors.Record, error)
	// Send executes the statements, and sets Key in each one that matched a row. If one of them is at
	// fault, the error is a *StatementError or ErrGroupFailed. It may return the written rows with the fields of
	// o.Select, if it is certain that they are final. Otherwise it returns nil.
	Send(ctx context.Context, statements []*Statement, o SendOptions) (Records, error)

	// ForeignKeys reads the foreign keys that refer to a table from the catalog.
	ForeignKeys(ctx context.Context, table TableName) ([]ForeignKey, error)
	// Matching returns the keys of those locked rows of the table, or of a child table, that meet a condition on [RowAlias]. It first
	// keeps out new references to the columns targets of these rows.
	Matching(ctx context.Context, child *Child, keys []connectors.Key, targets []string, condition string) ([]connectors.Key, error)
	// Locate returns the name of a table that is spelled as in a scope.
	Locate(table string) TableName
	// ChangeKey sets key columns of a locked row, and returns its new key.
	ChangeKey(ctx context.Context, key connectors.Key, values []Assignment) (connectors.Key, error)
	// GenerateKey gives a locked row a new id from the table's sequence, after leaving out skip ids, and returns it. It also sets
	// that id in the followers.
	GenerateKey(ctx context.Context, key connectors.Key, skip int, followers []Follower) (connectors.Key, error)

	// Entries returns an owner's entries for the keys.
	Entries(ctx context.Context, owner string, keys []connectors.Key) (Entries, error)
	// ListEntries returns any limit entries of an owner.
	ListEntries(ctx context.Context, owner string, limit int) (Entries, error)
	// Correlated returns the row_key of an owner's entries that have one of the correlations.
	Correlated(ctx context.Context, owner string, correlations []string) ([]connectors.Key, error)
	// PutEntries adds or replaces entries. fresh means that few of the keys have an entry yet.
	PutEntries(ctx context.Context, owner string, entries Entries, fresh bool) error
	// DeleteEntries removes the entries of an owner and of its DeltaOwner for the keys.
	DeleteEntries(ctx context.Context, owner string, keys []connectors.Key) error
	// ExpireEntries removes an owner's entries whose row_key is less than before.
	ExpireEntries(ctx context.Context, owner, before string) error
}

// SendOptions are the options of Tx.Send.
type SendOptions struct {
	// Last means that no statements follow, so deferred triggers and constraints are due.
	Last bool
	// Grouped allows any order, and one SQL statement for several rows. It implies Last.
	Grouped bool
	Select  connectors.Selection
}

// Statement is a write to one row.
type Statement struct {
	Write *connectors.Write
	// Index locates, in its batch, Write or the write to the parent row that needs it.
	Index int
	// Child is nil unless the row is in a child table.
	Child *Child
	// Values are the columns to set. Those of an update include no key column.
	Values []Assignment
	// Revision, unless it is "", is the revision that the row must have to match. It is set only if
	// TableConfig.ComparesRevisions is.
	Revision string
	// Unchecked marks an insert whose foreign keys are not checked. No other way leads into a cycle of NOT NULL
	// columns, because each transaction writes to one table.
	Unchecked bool
	// Key is the key of the row, once the statement has matched one. For a new child row it is any text but "".
	Key connectors.Key

	// created is the create that this update completes, after the row that it replaces has got its key.
	created *connectors.Write
}

// StatementError is the error of a transaction that was rolled back because of one statement.
type StatementError struct {
	Statement *Statement
	Err       error
}

// Error omits the text of e.Err, which may have row values.
func (e *StatementError) Error() string { return "a write was rejected" }

// Unwrap returns e.Err.
func (e *StatementError) Unwrap() error { return e.Err }

// ErrGroupFailed is the error of a transaction that was rolled back because of an unknown row of an SQL
// statement for several rows.
var ErrGroupFailed = errors.New("a statement for several rows failed")

// Failure is an error of the database.
type Failure struct {
	// Err has no row values. It is ClassInvalid if a row is at fault.
	Err *connectors.Error
	// Constraint and Columns are what the database names as the cause, if anything.
	Constraint string
	Columns    []string
	// Locked means that another transaction has a row that the statement needs.
	Locked bool
	// Stale means that the statement does not fit the table's definition.
	Stale bool
}

// ConcernsStatement reports whether the statement that failed is at fault, and not the server or the
// connection.
func (f *Failure) ConcernsStatement() bool {
	return f.Locked || f.Err.Class != connectors.ClassUnavailable
}
