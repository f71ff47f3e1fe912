package rest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// memory recognizes fields that are empty because of a wrong setting, and that would otherwise be
// cleared at every partner. It lasts across restarts.
type memory struct {
	state connectors.State
	key   string

	mu            sync.Mutex
	loaded, dirty bool
	stored        struct {
		// Paths has, for each field that may be absent, the last path at which a record had a value.
		Paths map[string]string `json:"paths"`
		// Dropped has the fields that a create ignored and that have had no value since.
		Dropped map[connectors.Key][]string `json:"dropped"`
	}
}

// load needs m.mu.
func (m *memory) load() error {
	if m.loaded {
		return nil
	}
	m.stored.Paths, m.stored.Dropped = map[string]string{}, map[connectors.Key][]string{}
	b, err := m.state.Get(m.key)
	if err == nil && b != nil {
		err = json.Unmarshal(b, &m.stored)
	}
	m.loaded = err == nil
	return m.wrap(err)
}

func (m *memory) wrap(err error) error {
	if err == nil {
		return nil
	}
	return &connectors.Error{Class: connectors.ClassUnavailable, System: "rest", Op: "access " + m.key + " in the connection's directory", Err: err}
}

// save stores what has changed. Calls that change nothing, such as Check, do not call it.
func (m *memory) save() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.dirty {
		return nil
	}
	err := connectors.StoreJSON(m.state, m.key, m.stored)
	m.dirty = err != nil
	return m.wrap(err)
}

func (m *memory) setDropped(key connectors.Key, fields []string) error {
	m.mu.Lock()
	err := m.load()
	if err == nil {
		m.stored.Dropped[key], m.dirty = fields, true
	}
	m.mu.Unlock()
	if err != nil {
		return err
	}
	return m.save()
}

// observe notes the value of a field in a record. It fails if the value is empty and cannot be trusted.
func (m *memory) observe(key connectors.Key, f *field, v value.Value) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.load(); err != nil {
		return err
	}
	dropped, last := m.stored.Dropped[key], m.stored.Paths[f.name]
	i := slices.Index(dropped, f.name)
	switch {
	case v.IsNull() && i >= 0:
		return errDropped
	case v.IsNull() && f.mayBeAbsent() && last != "" && last != f.pathText():
		return mismatch(f.read.setting, "was changed from %s, and no record has had a value at the new path; "+
			"correct it, or fill in the field in one record", last)
	case v.IsNull():
		return nil
	}
	if i >= 0 {
		m.stored.Dropped[key], m.dirty = slices.Delete(dropped, i, i+1), true
		if len(dropped) == 1 {
			delete(m.stored.Dropped, key)
		}
	}
	if last != f.pathText() && (last != "" || f.mayBeAbsent()) {
		m.stored.Paths[f.name], m.dirty = f.pathText(), true
	}
	return nil
}

// mayBeAbsent reports whether a misspelled path would be read as an empty value.
func (f *field) mayBeAbsent() bool { return f.Optional || strings.Contains(f.Path, "=") }

func (f *field) pathText() string {
	return cmp.Or(f.Path, f.name)
}

// Warnings implements check.Warner.
func (o *object) Warnings(ctx context.Context) ([]string, error) {
	warnings, err := o.warnOfEmptyPaths(ctx)
	warnings = slices.Concat(warnings, o.warnOfUnverifiedScope(ctx), o.warnOfHiddenEntries(ctx))
	if o.missesComments() {
		warnings = append(warnings, "a new comment may not change its record, so records are read again in turn, about 30 a minute, and comments can be "+
			"that late; set options.resources."+o.name+".comments.changes, or comments.touches_record: true if it does")
	}
	return warnings, err
}

// warnOfEmptyPaths names the paths that may be misspelled, because none of the first records has a value there.
func (o *object) warnOfEmptyPaths(ctx context.Context) (warnings []string, err error) {
	const sample = 50
	empty := lists.Filter(o.sortedFields, (*field).mayBeAbsent)
	read, op := 0, o.op("list", "")
	if len(empty) == 0 {
		return nil, nil
	}
	err = o.conn.walk(ctx, op, o.list, o.vars, func(r row) (bool, error) {
		key, err := o.keyOf(ctx, r)
		if key == "" || err != nil {
			return true, err
		}
		if o.read != nil && !o.list.complete { // the listing may be abridged
			r.document, err = o.fetch(ctx, op, key)
		}
		if err == nil {
			r.document, err = o.withIncludes(ctx, key, r.document, connectors.Selection{})
		}
		if httpx.IsNotFound(err) {
			return true, nil
		}
		read++
		empty = slices.DeleteFunc(empty, func(f *field) bool {
			v, _ := f.read.get(r.document) // nil if it is missing
			return v != nil
		})
		return len(empty) > 0 && read < sample, err
	})
	if err != nil || read == 0 {
		return nil, err
	}
	for _, f := range empty {
		warnings = append(warnings, fmt.Sprintf("%s: no value in any record that was read (%d); check the spelling of %s", f.read.setting, read, f.pathText()))
	}
	return warnings, nil
}
