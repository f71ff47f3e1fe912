package setup

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// previewLifetime is how long a preview reuses what it has read from a system that waits for its start. The page is
// loaded again after each edit, which would use up the quota of a system such as Zendesk, with ten listings a minute.
const previewLifetime = 2 * time.Minute

// sampler reads from the systems for one request. It opens a system only if Service.recentReads lacks the answer.
type sampler struct {
	*proposal
	specs map[string]connectors.Spec
	// opened has the systems to close. The tables of a database share one.
	opened map[string]*config.System
}

func newSampler(c *proposal) sampler {
	return sampler{c, c.runtime().Specs, map[string]*config.System{}}
}

func (s sampler) specOf(b *binding.Binding) connectors.Spec { return s.specs[b.Connector()] }

func (s sampler) close() {
	for _, system := range s.opened {
		_ = system.Close() // it has only been read
	}
}

// openObject returns the loaded object of a binding, which is valid until s is closed.
func (s sampler) openObject(ctx context.Context, b *binding.Binding) (connectors.Object, error) {
	key := b.System()
	if system := s.opened[key]; system != nil {
		return system.Object, nil
	}
	if isDatabase(s.specOf(b)) { // each has one type of object
		key = "/" + b.Connection()
	}
	if system := s.opened[key]; system != nil {
		object, err := system.OpenScope(b.Scope())
		if err != nil {
			return nil, err
		}
		return connectors.Load(ctx, object)
	}
	system, err := OpenSystem(ctx, s.config.File, config.PartOf(b), s.runtime())
	if err != nil {
		return nil, err
	}
	s.opened[key] = system
	return system.Object, nil
}

// recall returns the result of read for a binding's object. For a system that waits for its start, it reuses a recent result
// with the same sync, account, scope and subject. Another sync reads again, because the first may have added records.
// The result must not be modified.
func recall[T any](ctx context.Context, s sampler, b *binding.Binding, subject string, read func(context.Context, connectors.Object) (T, error)) (T, error) {
	key, reads := s.keyOf(b, subject), &s.recentReads
	if !s.files.AwaitStart[b.System()] {
		reads.Delete(key)
	}
	cached, err := reads.Get(ctx, key, func(ctx context.Context) (any, error) {
		defer time.AfterFunc(previewLifetime, func() { reads.Delete(key) }) // records must not stay in memory
		ctx, cancel := context.WithTimeout(ctx, systemTimeout)
		defer cancel()
		object, err := s.openObject(ctx, b)
		if err != nil {
			return nil, err
		}
		return read(ctx, object)
	})
	result, _ := cached.(T)
	return result, err
}

func (s sampler) keyOf(b *binding.Binding, subject string) string {
	return revisionOf(appendAccount(nil, s.files, b.Connection())) + fmt.Sprintf("%q%q%q%q", b.Pact(), b.Object(), b.Scope(), subject)
}

// sampledSystem is a binding with what is known about its system.
type sampledSystem struct {
	*binding.Binding
	// fitted is the binding with the text formats and limits of the system.
	fitted *binding.Binding
	// object may be closed, so it must not be asked for anything that needs its system.
	object connectors.Object
	schema connectors.Schema
	// selection is what the records are read with. After an edit, it may have more than the binding needs.
	selection connectors.Selection
}

// describe reads the fields of a binding's system. It reads them again if the binding has begun to use another.
func (s sampler) describe(ctx context.Context, b *binding.Binding) (*sampledSystem, error) {
	parts := func(sel connectors.Selection) []string {
		return slices.Concat(sel.Fields, sel.Paths, lists.Strings(sel.Collections), []string{fmt.Sprint(sel.Fields == nil)})
	}
	if known, ok := s.recentReads.Peek(s.keyOf(b, "fields")).(sampledSystem); ok {
		if had := parts(known.selection); slices.ContainsFunc(parts(b.Selection()), func(part string) bool { return !slices.Contains(had, part) }) {
			s.recentReads.Delete(s.keyOf(b, "fields"))
		}
	}
	system, err := recall(ctx, s, b, "fields", func(ctx context.Context, object connectors.Object) (sampledSystem, error) {
		schema, err := schemaOf(ctx, object)
		return sampledSystem{object: object, schema: schema, selection: b.Selection()}, err
	})
	if err != nil {
		return nil, err
	}
	system.Binding, system.fitted = b, b.ForSystem(system.schema, system.object.Capabilities())
	return &system, nil
}

// schemaOf returns the fields of an object, or none if it cannot describe them.
func schemaOf(ctx context.Context, object connectors.Object) (connectors.Schema, error) {
	if d, ok := object.(connectors.Discoverer); ok {
		return d.Discover(ctx)
	}
	return connectors.Schema{}, nil
}

// query asks for up to limit records. They have only the comments and files that the binding's expressions need.
func (s *sampledSystem) query(limit int) connectors.Query {
	return connectors.Query{Limit: limit, Select: connectors.Selection{Fields: s.selection.Fields, Paths: s.selection.Paths, Collections: binding.ReadEntries(s.Binding)}}
}

// list returns the first records of a system that can be read. After an error, it returns those that it has read.
func (s sampler) list(ctx context.Context, system *sampledSystem) (service.Sample, error) {
	q := system.query(maxRead)
	return recall(ctx, s, system.Binding, fmt.Sprint(q), func(ctx context.Context, object connectors.Object) (service.Sample, error) {
		return service.ReadSample(ctx, object.(connectors.Source), object.Capabilities(), q)
	})
}

// enlarge returns a larger sample if the system has more records than its first one. A table is left to the database's own estimate.
func (s sampler) enlarge(ctx context.Context, system *sampledSystem, first service.Sample) service.Sample {
	// A sample that is short although there is more comes from a system that lists far more records than the scope has.
	if !first.More && first.Unread == 0 || isDatabase(s.specOf(system.Binding)) || len(first.Records)+first.Unread < maxRead {
		return first
	}
	q := system.query(maxCounted)
	larger, _ := recall(ctx, s, system.Binding, fmt.Sprint(q, system.Match()), func(ctx context.Context, object connectors.Object) (service.Sample, error) {
		source := &countedSource{Source: object.(connectors.Source), binding: system.fitted, deadline: time.Now().Add(countTime)}
		sample, _ := service.ReadSample(ctx, source, object.Capabilities(), q) // the records until an error still improve the estimate
		sample.Excluded, sample.More = source.excluded, sample.More || source.isCut
		return sample, nil
	})
	if len(larger.Records)+larger.Excluded+larger.Unread < maxRead {
		return first
	}
	return larger
}

// countedSource lists records until a deadline. It only counts those whose summaries show that a binding does not select
// them, because a help desk needs a call for each ticket, and few of its tickets are escalated.
type countedSource struct {
	connectors.Source
	binding  *binding.Binding
	deadline time.Time
	excluded int
	isCut    bool // an error or the deadline has ended the listing
}

// Scan implements connectors.Source. After an error, it returns an empty last page.
func (c *countedSource) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	ctx, cancel := context.WithDeadline(ctx, c.deadline)
	defer cancel()
	if !binding.SharesChildren(c.binding) {
		q.Summarize = binding.MatchFields(c.binding)
	}
	page, err := c.Source.Scan(ctx, q)
	if c.isCut = err != nil; c.isCut {
		page = connectors.Page{}
	}
	c.excluded += len(page.Items)
	page.Items = slices.DeleteFunc(page.Items, func(item connectors.Item) bool { return item.Summary != nil && c.binding.Excludes(item.Summary.Fields) })
	c.excluded -= len(page.Items)
	return page, nil
}

// readRecord reads one record.
func (s sampler) readRecord(ctx context.Context, system *sampledSystem, key connectors.Key, sel connectors.Selection) (connectors.Record, error) {
	return recall(ctx, s, system.Binding, fmt.Sprint(key, sel), func(ctx context.Context, object connectors.Object) (connectors.Record, error) {
		result := service.ReadRecords(ctx, object.(connectors.Source), []connectors.Key{key}, sel)[0]
		return result.Record, result.Err
	})
}
