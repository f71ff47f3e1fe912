// Package lookup translates between the names and the ids of groups, versions, sprints and other items that
// tickets refer to, so that bindings can use names. See connectors.Lookup.
//
// A connector describes one list of items as a [Source], and gets a caching [Directory] for it from the [Cache] of its
// connection. A name that fits no item or several is a ClassInvalid error, for which the agent holds the field.
//
// Within connectors, it may import connectors, cache and httpx.
package lookup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// TTL is how long a name or an id is used without asking the system again.
	TTL = 10 * time.Minute
	// CreateWait is how long a create without a response may still take effect.
	CreateWait = 2 * time.Minute
	// MaxCreates is the most items that a process adds to one list within an hour, because a partner chooses their names.
	MaxCreates = 25
)

// ErrTooMany is the error of Source.List for a list that is too long to load.
var ErrTooMany = errors.New("too many items")

// Item is one group, version or the like.
type Item struct {
	ID, Name string
	// Retired means that old records may refer to the item, but that it cannot be chosen any more.
	Retired bool
}

// Source is the API of one list of items. Its functions make calls, and cache nothing.
type Source struct {
	// Noun is as in connectors.Lookup, and Owner is where the items are, as in "the project".
	Noun, Owner string
	// List returns all items. It may return ErrTooMany or be nil if Find is set.
	List func(ctx context.Context) ([]Item, error)
	// Find returns the items with a name, whatever its case, and perhaps others. The name is a partner's text, and must not
	// be interpreted as part of a query. If Find is nil, List is used.
	Find func(ctx context.Context, name string) ([]Item, error)
	// Get returns those of the items that exist. If it is nil, List is used.
	Get func(ctx context.Context, ids []string) ([]Item, error)
	// Create adds an item and returns its id. It is nil if the connector cannot.
	Create func(ctx context.Context, name string) (id string, err error)
	// Unique means that the system refuses to create a second item with a name.
	Unique bool
}

// Cache has the directories of one connection. The zero Cache is ready to use, and safe for concurrent use.
type Cache struct{ directories sync.Map }

// Directory returns the directory with a key, such as "versions/OPS". All objects that refer to the same items
// must use the same key, so that they do not both create one. source is used only in the first call.
func (c *Cache) Directory(env connectors.Env, key string, source Source) *Directory {
	if d, ok := c.directories.Load(key); ok {
		return d.(*Directory)
	}
	d := &Directory{env: env.WithDefaults(), key: key, source: source, creating: make(chan struct{}, 1)}
	cache.SetTTL(TTL, env.Now, &d.all, &d.found, &d.names)
	first, _ := c.directories.LoadOrStore(key, d)
	return first.(*Directory)
}

// Directory caches one list of items. It is safe for concurrent use.
type Directory struct {
	env    connectors.Env
	key    string
	source Source

	all      cache.Value[[]Item]
	found    cache.Map[search, []Item]
	names    cache.Map[string, string] // by id; "" if there is no such item
	creating chan struct{}             // a lock
	created  []time.Time               // the recent attempts to create an item; guarded by creating
	// generation is increased to forget all of found.
	generation atomic.Int64
}

type search struct {
	name       string
	generation int64
}

// Describe sets the Values, the ValueIDs and the Lookup of f from a new listing.
func (d *Directory) Describe(ctx context.Context, f *connectors.FieldSchema) error {
	var items []Item
	err := ErrTooMany
	if d.source.List != nil {
		items, err = d.all.GetFresh(ctx, 0, d.source.List)
	}
	unlisted := errors.Is(err, ErrTooMany) || httpx.IsRefusal(err)
	if err != nil && !unlisted {
		return err
	}
	Describe(f, d.source.Noun, items)
	f.Lookup.Unlisted, f.Lookup.Creatable = unlisted, d.source.Create != nil
	return nil
}

// Describe sets the Values, the ValueIDs and the Lookup of f, for a connector that has the items already. A name that several
// items have gets no id.
func Describe(f *connectors.FieldSchema, noun string, items []Item) {
	var active, retired []string
	ids := map[string]string{}
	for _, it := range items {
		switch {
		case it.Name == "":
		case it.Retired:
			retired = append(retired, it.Name)
		default:
			active = append(active, it.Name)
			if id, seen := ids[it.Name]; seen && id != it.ID {
				it.ID = ""
			}
			ids[it.Name] = it.ID
		}
	}
	maps.DeleteFunc(ids, func(_, id string) bool { return id == "" })
	if f.ValueIDs = nil; len(ids) > 0 {
		f.ValueIDs = ids
	}
	f.Values, f.Lookup = lists.SortedSet(active), &connectors.Lookup{Noun: noun, Retired: lists.SortedSet(retired)}
}

// Remember stores the name of an item from another response.
func (d *Directory) Remember(id, name string) { d.names.Put(id, name) }

var errNotCached = errors.New("not cached")

// Names returns the names of items by id, with at most one call. It leaves out those that do not exist, or that the
// account may not see.
func (d *Directory) Names(ctx context.Context, ids []string) (map[string]string, error) {
	names, missing := map[string]string{}, []string(nil)
	for _, id := range lists.SortedSet(ids) {
		name, err := d.names.Get(ctx, id, func(context.Context) (string, error) { return "", errNotCached })
		if name != "" {
			names[id] = name
		} else if err != nil && id != "" {
			missing = append(missing, id)
		}
	}
	if len(missing) == 0 {
		return names, nil
	}
	items, err := d.get(ctx, missing)
	if err != nil && !httpx.IsRefusal(err) {
		return nil, err
	}
	for _, it := range items {
		if d.Remember(it.ID, it.Name); it.Name != "" && slices.Contains(missing, it.ID) {
			names[it.ID] = it.Name
		}
	}
	for _, id := range missing {
		d.Remember(id, names[id])
	}
	return names, nil
}

func (d *Directory) get(ctx context.Context, ids []string) ([]Item, error) {
	if d.source.Get != nil {
		return d.source.Get(ctx, ids)
	}
	return d.all.GetFresh(ctx, 0, d.source.List)
}

// ID returns the id of the item that a write to field names, and creates the item if it is missing and create is
// set. After an error, the write must not be sent.
func (d *Directory) ID(ctx context.Context, field, name string, create bool) (string, error) {
	items, cached, err := d.find(ctx, name, false)
	if _, unusable := d.source.Choose(items, name); unusable != nil && cached { // an administrator may have put that right since
		items, _, err = d.find(ctx, name, true)
	}
	if err == nil && len(items) == 0 && create && d.source.Create != nil && strings.TrimSpace(name) != "" {
		items, err = d.create(ctx, name)
	}
	if err != nil {
		return "", writeError(err, field)
	}
	id, err := d.source.Choose(items, name)
	if err != nil {
		return "", &connectors.Error{Class: connectors.ClassInvalid, System: d.env.Name, Op: "write", Field: field, Message: err.Error()}
	}
	return id, nil
}

// Choose returns the id of the item with a name, for a connector that has the items already. The error has no class.
//
// An item that is in use takes precedence over retired ones. Case matters, because the agent would
// take another spelling in the record for an edit, and send it back.
func (s Source) Choose(items []Item, name string) (string, error) {
	similar := similarTo(items, name)
	same := lists.Without(similar, func(it Item) bool { return strings.TrimSpace(it.Name) != strings.TrimSpace(name) })
	switch active := lists.Without(same, func(it Item) bool { return it.Retired }); {
	case len(active) == 1:
		return active[0].ID, nil
	case len(active) > 1:
		return "", fmt.Errorf("the name is ambiguous: %s has more than one %s with it; rename all but one, or set the field by hand", s.Owner, s.Noun)
	case len(same) > 0:
		return "", fmt.Errorf("the %s with this name is closed or inactive; reopen it, or map the name to another", s.Noun)
	case len(similar) > 0:
		return "", fmt.Errorf("%s spells the name of this %s in another case; rename it, or map the name", s.Owner, s.Noun)
	case s.Create != nil:
		return "", fmt.Errorf("%s has no %s with this name; add it, map the name to another, or let the rule create missing items", s.Owner, s.Noun)
	}
	return "", fmt.Errorf("%s has no %s with this name; add it, or map the name to another", s.Owner, s.Noun)
}

// Invalidate makes the next write look its name up again.
func (d *Directory) Invalidate() {
	d.all.Invalidate()
	d.generation.Add(1)
}

// Refused returns the error of a call that used an id from d for a field. If the system has refused the call, the item may have been
// closed or deleted, so d forgets its ids.
func (d *Directory) Refused(err error, field string) error {
	if !httpx.IsRefusal(err) {
		return err
	}
	d.Invalidate()
	return writeError(err, field)
}

// IDs is like ID for the value of a field, which is null, a name or a set of names.
func (d *Directory) IDs(ctx context.Context, field string, v value.Value, create bool) (value.Value, error) {
	switch {
	case v.Kind() == value.KindList:
		ids := connectors.Elements(v)
		for i, name := range ids {
			var err error
			if ids[i], err = d.ID(ctx, field, name, create); err != nil {
				return v, err
			}
		}
		return connectors.SetOf(ids), nil
	case v.IsNull() || v.Equal(value.Text("")):
		return value.Null(), nil
	}
	id, err := d.ID(ctx, field, NameOf(v), create)
	return value.Text(id), err
}

// Rename is like the function [Rename], and looks up the names.
func (d *Directory) Rename(ctx context.Context, rec *connectors.Record, field string) error {
	names, err := d.Names(ctx, IDsIn(rec, field))
	if err != nil {
		return err
	}
	Rename(rec, field, names)
	return nil
}

// IDsIn returns the ids that a field of a record has now and in the history.
func IDsIn(rec *connectors.Record, field string) (ids []string) {
	values := []value.Value{rec.Fields[field]}
	for _, c := range rec.History {
		if c.Field == field {
			values = append(values, c.Old, c.New)
		}
	}
	for _, v := range values {
		ids = append(append(ids, v.AsText()), connectors.Elements(v)...)
	}
	return ids
}

// Rename replaces the ids in a field of a record and in its history by names. It removes a field whose name is unknown, because
// an id or an empty value would pass a condition such as "is not Database". The history keeps such an id.
func Rename(rec *connectors.Record, field string, names map[string]string) {
	if v, ok := rec.Fields[field]; ok {
		if rec.Fields[field], ok = translate(v, names); !ok {
			delete(rec.Fields, field)
		}
	}
	for i := range rec.History {
		if c := &rec.History[i]; c.Field == field {
			c.Old, _ = translate(c.Old, names)
			c.New, _ = translate(c.New, names)
		}
	}
}

// Alias repeats each change of a field in the history of a record for a path to the same reference, if that is selected.
func Alias(rec *connectors.Record, field, path string, sel connectors.Selection) {
	if !slices.Contains(sel.AllPaths(), path) {
		return
	}
	for i, c := range slices.Backward(rec.History) {
		if c.Field == field {
			c.ID, c.Field = c.ID+"/"+path, path
			rec.History = slices.Insert(rec.History, i, c)
		}
	}
}

// translate replaces the id or the set of ids in v by names. ok is false if an id is left.
func translate(v value.Value, names map[string]string) (_ value.Value, ok bool) {
	if v.Kind() == value.KindText {
		name, known := names[v.AsText()]
		return value.Text(cmp.Or(name, v.AsText())), known
	}
	elements := connectors.Elements(v)
	ok = true
	for i, id := range elements {
		elements[i], ok = cmp.Or(names[id], id), ok && names[id] != ""
	}
	return connectors.SetOf(elements), ok
}

// NameOf returns the name in a value. YAML reads an unquoted name such as 2026 as a number.
func NameOf(v value.Value) string {
	if v.Kind() == value.KindInt {
		return v.String()
	}
	return v.AsText()
}

// find returns the items with a similar name, and whether they come from the cache.
func (d *Directory) find(ctx context.Context, name string, fresh bool) (items []Item, cached bool, err error) {
	cached = true
	load := func(ctx context.Context) ([]Item, error) {
		if cached = false; d.source.Find == nil {
			return d.source.List(ctx)
		}
		items, err := d.source.Find(ctx, name)
		return similarTo(items, name), err
	}
	if fresh {
		d.forget(name)
	}
	if d.source.Find == nil {
		items, err = d.all.Get(ctx, load)
	} else {
		items, err = d.found.Get(ctx, search{name, d.generation.Load()}, load)
	}
	return similarTo(items, name), cached, err
}

func (d *Directory) forget(name string) {
	d.all.Invalidate()
	d.found.Delete(search{name, d.generation.Load()})
}

// similarTo returns the items with a name, regardless of case and surrounding space.
func similarTo(items []Item, name string) []Item {
	return lists.Without(items, func(it Item) bool {
		return it.Name == "" || !strings.EqualFold(strings.TrimSpace(it.Name), strings.TrimSpace(name))
	})
}

// create adds an item unless it exists by now, and returns the matches of its name.
func (d *Directory) create(ctx context.Context, name string) ([]Item, error) {
	select {
	case d.creating <- struct{}{}:
		defer func() { <-d.creating }()
	case <-ctx.Done():
		return nil, d.unavailable("it was canceled", ctx.Err())
	}
	if items, _, err := d.find(ctx, name, true); err != nil || len(items) > 0 {
		return items, err
	}
	d.created = slices.DeleteFunc(d.created, func(at time.Time) bool { return d.env.Now().Sub(at) >= time.Hour })
	if len(d.created) >= MaxCreates {
		return nil, &connectors.Error{Class: connectors.ClassInvalid, System: d.env.Name, Op: "write", Message: fmt.Sprintf(
			"%s has no %s with this name, and the limit of %d new ones an hour is reached; add it by hand, retry later, or skip the change",
			d.source.Owner, d.source.Noun, MaxCreates)}
	}
	undo, err := d.recordAttempt(name)
	if err != nil {
		return nil, err
	}
	id, err := d.source.Create(ctx, strings.TrimSpace(name))
	if err == nil || connectors.ClassOf(err) == connectors.ClassAmbiguous {
		d.created = append(d.created, d.env.Now())
	}
	switch class := connectors.ClassOf(err); {
	case err == nil && id != "":
		created := []Item{{ID: id, Name: strings.TrimSpace(name)}}
		d.all.Invalidate()
		d.found.Put(search{name, d.generation.Load()}, created)
		return created, nil
	case err == nil, class == connectors.ClassAmbiguous:
		return nil, d.unavailable("the outcome is unknown; Entente looks for it before it tries again", err)
	}
	undo()
	if items, _, _ := d.find(ctx, name, true); len(items) > 0 { // somebody else was faster
		return items, nil
	}
	return nil, err
}

// recordAttempt durably notes that an item is about to be created, and fails if an earlier attempt may still take
// effect or appear in listings. undo is for an attempt that has certainly failed.
func (d *Directory) recordAttempt(name string) (undo func(), err error) {
	if d.source.Unique {
		return func() {}, nil
	}
	key := fmt.Sprintf("lookup/%x", sha256.Sum256([]byte(d.key+"\x00"+strings.ToLower(strings.TrimSpace(name)))))
	stored, err := d.env.State.Get(key)
	if err != nil {
		return nil, d.unavailable("Entente's store cannot be read", err)
	}
	now := d.env.Now()
	if last, err := time.Parse(time.RFC3339, string(stored)); err == nil && now.Sub(last).Abs() < CreateWait {
		return nil, d.unavailable("an earlier attempt may still take effect; Entente waits for it", nil)
	}
	if err := d.env.State.Set(key, []byte(now.Format(time.RFC3339))); err != nil {
		return nil, d.unavailable("Entente's store cannot be written", err)
	}
	return func() { _ = d.env.State.Set(key, nil) }, nil // a failure only delays the next attempt
}

func (d *Directory) unavailable(message string, cause error) error {
	return &connectors.Error{Class: connectors.ClassUnavailable, System: d.env.Name, Op: "create " + d.source.Noun, Message: message, Err: cause}
}

// writeError makes the error of a lookup that of the record's write. A refusal concerns only the field, and does
// not mean that the record is gone or has changed.
func writeError(err error, field string) error {
	e, ok := errors.AsType[*connectors.Error](connectors.NotWritten(err))
	if !ok {
		return &connectors.Error{Class: connectors.ClassUnavailable, Op: "look up " + field, Err: err}
	}
	out := *e
	switch e.Class {
	case connectors.ClassNotFound, connectors.ClassConflict:
		out.Class = connectors.ClassInvalid
	case connectors.ClassInvalid, connectors.ClassDenied:
	default:
		return e
	}
	if out.Field = field; e.Op != "write" { // a hold shows only the message
		out.Message = e.Op + ": " + e.Message
	}
	return &out
}
