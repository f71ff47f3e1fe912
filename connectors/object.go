package connectors

import (
	"context"
	"io"
	"time"
)

// Object is one record type within one scope. It implements [Source], [Sink] or
// both, unless it is [Deferred]. It never lists, reads or writes a record outside its
// scope, whatever key it is given.
type Object interface {
	// Capabilities returns the same value for the life of the object.
	Capabilities() Capabilities
}

// Deferred is an Object whose capabilities and optional interfaces are unknown until it has done
// I/O, such as one that another program implements. It is only good for [Load].
type Deferred interface {
	// Load returns the Object to use in its place. After a success it returns the same one at once.
	// After an error it may be called again.
	Load(ctx context.Context) (Object, error)
}

// Load returns o, or the Object that takes its place if it is [Deferred].
func Load(ctx context.Context, o Object) (Object, error) {
	if d, ok := o.(Deferred); ok {
		return d.Load(ctx)
	}
	return o, nil
}

// Source is an object that can be read.
type Source interface {
	// Scan lists one page of all records in scope. An empty cursor starts a new
	// scan, and the page with More unset ends it. A record that exists during the
	// whole scan is listed at least once. Scan has no side effects, and any number
	// of scans may run at once.
	Scan(ctx context.Context, q Query) (Page, error)

	// Changes lists one page of the records that changed since the cursor. An
	// empty cursor lists every record first, or those of Query.Since. Every change made after a cursor was
	// returned is listed at least once when the caller continues from that cursor,
	// except that changes made by the object's own writes may be left out. Records
	// may be listed more than once.
	//
	// A cursor comes from the system's responses, never from the local clock, and
	// stays valid across restarts. If the system no longer accepts it, Changes
	// returns ClassCursorExpired and the caller starts again with an empty cursor.
	// An object has only one caller of Changes, apart from those with Query.Until.
	Changes(ctx context.Context, q Query) (Page, error)

	// Read returns one result per key, in the same order. It accepts any number of
	// keys; see Capabilities.ReadBatch. A record reflects every write that
	// completed before the call. ClassNotFound means that the record is not
	// visible in this scope, which does not prove that it was deleted.
	Read(ctx context.Context, keys []Key, sel Selection) []ReadResult
}

// Sink is an object that can be written. If it is not also a Source, a
// successful result is the only confirmation of a write.
type Sink interface {
	// Write returns one result per write, in the same order. Writes are
	// independent: one may fail while others succeed, and no two name the same
	// record. It accepts any number of writes; see Capabilities.WriteBatch.
	//
	// A nil error means that the write took effect, ClassAmbiguous that it may
	// have, and any other class that it did not. There is one exception. If the
	// system applies only part of an update, the error is ClassInvalid or
	// ClassDenied and its Field names a field that was not applied. The other
	// fields may have been written, and writing them again is harmless.
	//
	// Only the fields that a write names are changed.
	Write(ctx context.Context, ws []Write) []WriteResult
}

// Acker is a Source whose system retains changes until they are acknowledged,
// such as a replication slot.
type Acker interface {
	// Ack is called after the page that returned cursor is on stable storage. The
	// system may then discard earlier changes. Calls may be skipped or repeated.
	Ack(ctx context.Context, cursor Cursor) error
}

// Watcher is a Source that can signal changes without being polled.
type Watcher interface {
	// Watch calls notify whenever Changes may have something new. notify does not
	// block. Lost or repeated signals only affect latency. Watch returns when ctx
	// ends or on an error, after which the caller calls it again.
	Watch(ctx context.Context, notify func()) error
}

// ScopeChecker is a Source whose Changes may not list a record when it leaves the scope, like a ticket that is
// passed to another group.
type ScopeChecker interface {
	// InScope returns those of up to ScopeBatch keys whose records are in scope, in any order. It costs about one
	// call, and may lag by Capabilities.MaxStaleness. The caller reads the other records to confirm that they have left.
	// The error is errors.ErrUnsupported if the connection's options rule out such a call.
	InScope(ctx context.Context, keys []Key) ([]Key, error)
}

// ScopeBatch is the most keys of one call of ScopeChecker.InScope.
const ScopeBatch = 100

// AbsenceChecker is a Source that can prove that a record does not exist. The agent checks all linked records
// after a start, an expired cursor and Page.UnlistedDeletes, and treats those that stay absent as deleted.
type AbsenceChecker interface {
	// Absent returns those of up to Capabilities.ReadBatch keys that name no record, in any order. It leaves out
	// a record that may only be outside the scope or hidden from the account.
	Absent(ctx context.Context, keys []Key) ([]Key, error)
}

// Finder is an object with Capabilities.Correlation.
type Finder interface {
	// Find returns the records that were created with the correlation key, which may include
	// deleted ones. An empty result proves that a create did not take effect only once
	// Capabilities.MaxStaleness has passed since that create.
	Find(ctx context.Context, correlation string) ([]Key, error)
}

// Downloader is an object with the Attachments collection.
type Downloader interface {
	// Download opens the content of one attachment. The content is streamed, and
	// the reader returns io.EOF only if all of it arrived. The caller closes it.
	Download(ctx context.Context, key Key, attachment string) (io.ReadCloser, error)
}

// Discoverer is an object that can describe its fields.
type Discoverer interface {
	Discover(ctx context.Context) (Schema, error)
}

// HeaderReader is an object in a file whose first line names the columns. A pact and a binding
// can be drafted from that line before the scope has the right key.
type HeaderReader interface {
	// ReadHeader returns the columns that can be synced, in the order of the file, and the names
	// of the scope's key columns. Unlike Discover, it succeeds if the file lacks those.
	ReadHeader(ctx context.Context) (columns []FieldSchema, key []string, err error)
}

// ScopeLister is a Connection that can list the values of its first scope setting, such as
// projects or tables, for a user to choose from.
type ScopeLister interface {
	// ListScopes returns the titles, which may be empty, by value. Other values may be valid too.
	ListScopes(ctx context.Context) (map[string]string, error)
}

// Checker is an object that can verify its address, credentials and permissions
// without changing anything. A Connection may implement it too, so that its address and
// credentials can be verified before it has a binding.
type Checker interface {
	Check(ctx context.Context) error
}

// Pinger is a Sink that is neither a Source nor a Checker, and can find out whether its system
// is reachable without changing anything. The agent calls Ping once a minute, for monitoring.
type Pinger interface {
	// Ping returns ClassUnavailable if the system is down. It need not verify the credentials.
	Ping(ctx context.Context) error
}

// DryRunner is a Sink whose system can validate a write without applying it.
// Implement it only if the system itself does the validation.
type DryRunner interface {
	// DryRun returns the error that a create or an update would return, and
	// changes nothing. It ignores IfRevision. Other kinds are ClassInvalid.
	DryRun(ctx context.Context, w Write) error
}

// Clocked is an object that can estimate its system's clock.
type Clocked interface {
	// ClockOffset returns how far the system's clock is ahead of the local one.
	// ok is false until the system has responded.
	ClockOffset() (offset time.Duration, ok bool)
}

// ReadOne reads a single record.
func ReadOne(ctx context.Context, s Source, key Key, sel Selection) (Record, error) {
	results := s.Read(ctx, []Key{key}, sel)
	if len(results) != 1 {
		return Record{}, &Error{Class: ClassMalformed, Op: "read", Message: "the connector returned the wrong number of results"}
	}
	return results[0].Record, results[0].Err
}

// WriteOne performs a single write.
func WriteOne(ctx context.Context, s Sink, w Write) WriteResult {
	results := s.Write(ctx, []Write{w})
	if len(results) != 1 {
		return WriteResult{Err: &Error{Class: ClassAmbiguous, Op: "write", Message: "the connector returned the wrong number of results"}}
	}
	return results[0]
}
