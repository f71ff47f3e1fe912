package conformance

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/recording"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	defaultListingDelay = 5 * time.Second
	// caseTimeout limits one case, in addition to the time it waits for listings.
	caseTimeout = 10 * time.Minute
)

// session is the state that the cases of one run share.
type session struct {
	Driver      // with its defaults, and with Fields chosen
	caps        connectors.Capabilities
	commentCaps connectors.CollectionCapabilities
	schema      map[string]connectors.FieldSchema // empty unless the object is a Discoverer
	instance

	// id appears in the records of this run, to distinguish them from those of earlier runs.
	id     string
	serial int
	// cursor is the latest cursor of Changes. The cases share it because an object
	// has only one caller of Changes, and starting over may invalidate old cursors.
	cursor connectors.Cursor
	// created maps the records of this run to whether they still exist.
	created map[connectors.Key]bool
}

// instance is an open connection with one object.
type instance struct {
	conn   connectors.Connection
	object connectors.Object
	source connectors.Source // nil if the object is not a Source
	sink   connectors.Sink   // nil if the object is not a Sink
}

func open(ctx context.Context, spec connectors.Spec, env connectors.Env, cfg connectors.ObjectConfig) (instance, error) {
	conn, err := spec.Open(env)
	if err != nil {
		return instance{}, fmt.Errorf("open the connection: %w", err)
	}
	in, err := openObject(ctx, conn, cfg)
	if err != nil {
		_ = conn.Close() // the first error explains more
		return in, err
	}
	recording.Register(env, in.object, cfg)
	return in, nil
}

func openObject(ctx context.Context, conn connectors.Connection, cfg connectors.ObjectConfig) (instance, error) {
	object, err := conn.Object(cfg)
	if err != nil {
		return instance{}, fmt.Errorf("open the object: %w", err)
	}
	if object, err = connectors.Load(ctx, object); err != nil {
		return instance{}, fmt.Errorf("load the object: %w", err)
	}
	in := instance{conn: conn, object: object}
	if source, ok := object.(connectors.Source); ok {
		in.source = recording.Source(source)
	}
	if sink, ok := object.(connectors.Sink); ok {
		in.sink = recording.Sink(sink)
	}
	if in.source == nil && in.sink == nil {
		return instance{}, fmt.Errorf("%T is neither a connectors.Source nor a connectors.Sink", object)
	}
	return in, nil
}

// readWhole reads all of one record from the source.
func (in *instance) readWhole(ctx context.Context, key connectors.Key) (connectors.Record, error) {
	return connectors.ReadOne(ctx, in.source, key, connectors.Selection{})
}

// close ignores the error of Close, which the case goroutine-leak checks.
func (in *instance) close() { _ = in.conn.Close() }

func newSession(ctx context.Context, d Driver) (*session, error) {
	if d.Spec.Open == nil {
		return nil, errors.New("the driver has no Spec.Open")
	}
	for _, name := range append(lists.SortedKeys(d.Except), lists.SortedKeys(d.Skip)...) {
		if !slices.ContainsFunc(allCases, func(tc testCase) bool { return tc.name == name }) {
			return nil, fmt.Errorf("the driver names the unknown case %q", name)
		}
	}
	d.ListingDelay = cmp.Or(d.ListingDelay, defaultListingDelay)
	s := &session{
		Driver: d, id: strings.ToLower(rand.Text()[:8]),
		schema: map[string]connectors.FieldSchema{}, created: map[connectors.Key]bool{},
	}
	s.Env = s.Env.WithDefaults()
	s.Env.Name = cmp.Or(s.Env.Name, d.Spec.Name)
	s.Scope.Object.Name = cmp.Or(s.Scope.Object.Name, "conformance")
	s.UnknownKey = cmp.Or(s.UnknownKey, "999999999")
	var err error
	if s.instance, err = open(ctx, d.Spec, s.Env, s.Scope.Object); err != nil {
		return nil, err
	}
	s.caps = s.object.Capabilities()
	s.commentCaps = s.caps.Collections[connectors.Comments]
	if err := s.loadSchema(ctx); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// loadSchema reads the schema, and picks the fields if the driver names none.
func (s *session) loadSchema(ctx context.Context) error {
	discoverer, ok := s.object.(connectors.Discoverer)
	if !ok {
		if s.Fields.Text == "" {
			return errors.New("the driver must set Fields.Text, because the object is not a Discoverer")
		}
		return nil
	}
	schema, err := recording.Discover(ctx, discoverer)
	if err != nil {
		return fmt.Errorf("discover the fields: %w", err)
	}
	for _, f := range schema.Fields {
		s.schema[f.Name] = f
	}
	if s.Fields.Text == "" {
		s.Fields, err = PickFields(schema)
	}
	return err
}

// finish deletes the records of this run if the driver asks for it, and counts
// the remaining ones.
func (s *session) finish(ctx context.Context, report *Report) {
	if s.Cleanup {
		s.execute(ctx, (*check).findUntracked) // best effort
	}
	for key, exists := range s.created {
		if exists && s.Cleanup && s.sink != nil && s.caps.Deletes {
			exists = len(s.executeWithRetry(ctx, func(c *check) {
				if err := c.tryWrite(deleteWrite(key)); connectors.ClassOf(err) != connectors.ClassNotFound {
					c.must("delete", err)
				}
			}).failures) > 0
		}
		report.Created++
		if exists {
			report.Remaining++
		}
	}
}

// findUntracked adds to c.created the records whose create response a case discarded. It recognizes
// them by the run's id.
func (c *check) findUntracked() {
	if c.source == nil {
		return
	}
	for key := range c.scan(c.source, connectors.Query{KeysOnly: true}) {
		if _, tracked := c.created[key]; tracked {
			continue
		}
		if rec, err := c.tryRead(key); err == nil && !rec.Deleted && strings.Contains(rec.Fields[c.Fields.Text].AsText(), c.id) {
			c.created[key] = true
		}
	}
}
