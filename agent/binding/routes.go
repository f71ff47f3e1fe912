package binding

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file handles the key `routes`, with which one binding covers several projects or queues. For example, a binding for the
// Jira project OPS may route some new tickets to the project SUP. Here, a scope is the set of settings that name such a project.
//
// Each scope is a system of its own, such as "jira" and "jira--sup". So each has its own schema, cursor and holds, and no
// connector has to know of routes.
//
// A document is a binding as the user wrote it, and a source is the text that is compiled for one system. The source of the
// binding's own system is the document. The source of a route's system is the document followed by a comment with the system's
// name. It therefore compiles like any other source, and keeps its line numbers.

const systemComment = "# This copy of the binding is that of system "

var systemLine = regexp.MustCompile(`^` + systemComment + `(\S+)\r?\n?\z`)

// The keys of a scope that divide the records of any connector. They are part of the meaning of a binding file, because they decide
// which bindings are peers, and name the systems of routes. A route may also replace the connector's own [connectors.Spec.DividingKey].
var (
	// projectKeys divide records of one kind, such as the tickets of two projects.
	projectKeys = []string{"project", "queue", "group", "repository", "pipeline", "brand_id", "site", "template"}
	// kindKeys choose the kind of record, such as incidents or problems.
	kindKeys     = []string{"table", "sobject", "type"}
	dividingKeys = slices.Concat(projectKeys, kindKeys)
)

// route is an element of the key routes.
type route struct {
	routeFile
	// system names the system that has the route's scope.
	system string
	// scope is that system's. earlier has the scopes of the binding's own system and of the routes before this one, by system.
	// Both are nil for a route without a scope.
	scope   map[string]string
	earlier map[string]map[string]string
}

// Split returns one source for each system of a file, which may have several documents.
func Split(src []byte) (sources [][]byte) {
	for _, document := range yamlfile.Split(src) {
		document = Document(document)
		sources = append(sources, document)
		if !bytes.Contains(document, []byte("routes")) {
			continue
		}
		if h, findings := readHeader("", document, nil); len(findings) == 0 {
			for _, system := range h.Systems()[1:] {
				sources = append(sources, SourceFor(document, system))
			}
		}
	}
	return sources
}

// Document returns the document of a source, without the comment that names a route's system.
func Document(source []byte) []byte {
	document, _ := cutSystem(source)
	return document
}

// cutSystem reverses SourceFor. system is "" unless the source belongs to a route's system.
func cutSystem(source []byte) (document []byte, system string) {
	last := bytes.LastIndexByte(bytes.TrimSuffix(source, []byte("\n")), '\n') + 1
	if m := systemLine.FindSubmatch(source[last:]); m != nil {
		source, system = source[:last], string(m[1])
	}
	return slices.Clip(source), system
}

// SourceFor returns the source of one of the systems that a document covers.
func SourceFor(document []byte, system string) []byte {
	document = Document(document)
	if !strings.Contains(system, model.RouteSeparator) {
		return document
	}
	if !bytes.HasSuffix(document, []byte("\n")) {
		document = append(document, '\n')
	}
	return append(document, systemComment+system+"\n"...)
}

// Systems returns the names of all systems that h's document covers. The binding's own system comes first, and then the systems
// of its routes.
func (h *Header) Systems() []string {
	names := []string{h.ownSystem}
	for _, r := range h.routes {
		names = lists.Add(names, r.system)
	}
	return names
}

// RouteKeys returns the keys of h's scope that a route can replace. spec is the binding's connector.
func (h *Header) RouteKeys(spec connectors.Spec) []string {
	return lists.Without(dividingKeysOf(spec), func(key string) bool { return h.scope[key] == "" })
}

func dividingKeysOf(spec connectors.Spec) []string {
	if key := spec.DividingKey(); key != "" && !IsQueryKey(key) {
		return lists.Add(slices.Clone(dividingKeys), key)
	}
	return dividingKeys
}

// CheckRoutes returns a finding for each route whose scope may select the same records as another system of the binding.
func (h *Header) CheckRoutes(spec connectors.Spec) (findings []Finding) {
	if h.System() != h.ownSystem { // the binding's own system reports them
		return nil
	}
	for i, r := range h.routes {
		for _, other := range lists.SortedKeys(r.earlier) {
			if other != r.system && len(differences(dividingKeysOf(spec), r.scope, r.earlier[other])) == 0 {
				findings = append(findings, h.doc.Finding("binding.invalid", fmt.Sprintf("/routes/%d/scope", i), overlapHint(spec, r.earlier[other]),
					"this route can have the same records as system %s, which would share them twice", other))
				break
			}
		}
	}
	return findings
}

// readRoutes reads the scopes of the routes. If src is the source of a route's system, h gets the name and the scope of that
// system.
func (h *Header) readRoutes(n yamlfile.Node, src []byte) {
	h.ownSystem = h.system.Name
	if strings.Contains(h.ownSystem, model.RouteSeparator) {
		h.doc.Fail("binding.invalid", "/system/name", "set name to one with single hyphens", "two hyphens in a row are reserved for the systems of routes")
	}
	scopes := map[string]map[string]string{h.ownSystem: h.scope}
	wantOptional(n, yamlfile.List)
	for _, item := range n.Items() {
		r := route{system: h.ownSystem}
		if !item.Decode(&r.routeFile) {
			continue
		}
		if !present(r.When) && (present(r.Set) || !present(r.Scope)) {
			item.Fail("binding.invalid", "add when", "a route without a condition gets no new records, so it needs a project or queue and cannot set values")
		}
		if present(r.Scope) {
			r.earlier = maps.Clone(scopes)
			r.system = h.addScope(r.Scope, scopes)
			r.scope = scopes[r.system]
		}
		h.routes = append(h.routes, r)
	}
	if _, system := cutSystem(src); system != "" {
		scope, covered := scopes[system]
		if !covered {
			h.doc.Fail("binding.invalid", "/routes", "change the agent's own binding file, which the agent reloads", "no route has the scope of system %s", system)
			return
		}
		h.system.Connection = h.Connection()
		h.system.Name, h.scope = system, scope
	}
}

// addScope returns the name of the system for the route's scope at n. scopes has the scopes that are known so far, by system,
// and addScope adds a new scope to it. [Header.CheckRoutes] reports a scope that may overlap another.
func (h *Header) addScope(n yamlfile.Node, scopes map[string]map[string]string) string {
	scope := map[string]string{}
	maps.Copy(scope, h.scope)
	maps.Copy(scope, readScope(n))
	for _, system := range lists.SortedKeys(scopes) {
		if maps.Equal(scope, scopes[system]) {
			return system
		}
	}
	values := differences(dividingKeys, scope, h.scope)
	if len(values) == 0 { // the connector's own key is among the others
		values = lists.Map(lists.Filter(lists.SortedKeys(scope), func(key string) bool { return scope[key] != h.scope[key] }), func(key string) string { return scope[key] })
	}
	system := routeSystem(h.ownSystem, strings.Join(values, " "))
	if _, err := crdt.ParseSite(system); err != nil || scopes[system] != nil {
		n.Fail("binding.invalid", "give this scope a binding of its own", "the system of this route would be named %q, which is too long or taken", system)
	}
	scopes[system] = scope
	return system
}

// overlapHint returns the advice for a route whose scope overlaps the scope other. The advice names the keys to change, because
// each connector has different keys.
func overlapHint(spec connectors.Spec, other map[string]string) string {
	keys := lists.Without(dividingKeysOf(spec), func(key string) bool { return other[key] == "" })
	switch own := spec.DividingKey(); {
	case len(keys) > 0:
		return "give the key " + strings.Join(keys, " or ") + " another value in this route; a type or an owner is a value to set"
	case own != "" && !IsQueryKey(own):
		return "set the key " + own + " for the system, and give it another value here; a type or an owner is a value to set"
	}
	return spec.Title + " has no projects or queues to choose from, so a route can only set values"
}

// differences returns the values of mine for the keys that both scopes set to different values. If the result is
// empty, the two scopes may have records in common.
func differences(keys []string, mine, theirs map[string]string) (values []string) {
	for _, key := range keys {
		if mine[key] != "" && theirs[key] != "" && !strings.EqualFold(mine[key], theirs[key]) {
			values = append(values, mine[key])
		}
	}
	return values
}

// routeSystem returns the name of the system of a route, such as "jira--sup". It depends only on the
// scope, so that the order of the routes can change.
func routeSystem(own, scope string) string {
	const maxSuffix = 32
	words := strings.FieldsFunc(strings.ToLower(scope), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	suffix := strings.Join(words, "-")
	if _, err := crdt.ParseSite("a" + suffix); err != nil || suffix == "" || len(suffix) > maxSuffix {
		suffix = fmt.Sprintf("%.4x", sha256.Sum256([]byte(strings.ToLower(scope))))
	}
	return own + model.RouteSeparator + suffix
}

// IsPeer reports whether the systems of h and other are peers, which means that a shared record gets a copy in only one of them.
// The caller must check that both are on one account and have the same record type.
//
// The systems of one binding's routes are always peers. Two bindings are peers if they select different projects or queries of
// the same kind of record, unless either binding names the other under sync_with.
func (h *Header) IsPeer(other *Header) bool {
	switch {
	case h.System() == other.System(), h.Pact() != other.Pact():
		return false
	case h.ownSystem == other.ownSystem:
		return true
	case slices.Contains(h.keys.SyncWith, other.ownSystem), slices.Contains(other.keys.SyncWith, h.ownSystem):
		return false
	case h.Object() != other.Object() && h.Object() != "" && other.Object() != "":
		return false
	}
	differs := func(key string) bool { return !strings.EqualFold(h.scope[key], other.scope[key]) }
	if slices.ContainsFunc(kindKeys, differs) {
		return false
	}
	keys := slices.AppendSeq(slices.Collect(maps.Keys(h.scope)), maps.Keys(other.scope))
	return slices.ContainsFunc(keys, func(key string) bool { return differs(key) && (slices.Contains(projectKeys, key) || IsQueryKey(key)) })
}

// CheckSyncWith returns a finding for each name under sync_with that is not among the agent's systems.
func (h *Header) CheckSyncWith(systems []string) (findings []Finding) {
	for _, name := range h.keys.SyncWith {
		if !slices.Contains(systems, name) && h.System() == h.ownSystem {
			findings = append(findings, h.doc.Finding("binding.invalid", "/sync_with", yamlfile.DidYouMean(name, systems), "there is no system %q", name))
		}
	}
	return findings
}

// CompetesWith reports whether h and other are peers that both accept every new record. One of the two systems would then never
// get a record.
func (h *Header) CompetesWith(other *Header) bool {
	takesEveryRecord := func(h *Header) bool { return h.takesAll && h.System() == h.ownSystem }
	return takesEveryRecord(h) && takesEveryRecord(other) && h.IsPeer(other)
}
